"""The nodes that get no updates. Those with the same cause share a concern."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from datetime import datetime, timedelta

from attrs import evolve

from provd.domain.text.wording import listed
from provd.domain.updates.packages import Obstacle, Updates
from provd.domain.updates.support import support_of
from provd.host_os.apt.checks import check_obstacle
from provd.monitoring.health.alerts import CHECK_CLUSTER, Action, Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport

PATIENCE: Mapping[Obstacle, timedelta] = {
    Obstacle.SUBSCRIPTION: timedelta(),
    Obstacle.NO_REPOSITORY: timedelta(),
    Obstacle.REPOSITORY: timedelta(hours=36),
    Obstacle.APT: timedelta(hours=1),
}
"""A mirror can be down for a day, and apt reports errors while the owner installs something."""
PATIENCE_IF_WORSE = timedelta(hours=13)
"""provd asks three times meanwhile."""

_REPOSITORY = re.compile(r"https?://[^\s']+?(?=/dists/|[\s']|$)")


def of_updates(reports: Collection[NodeReport]) -> Iterator[Finding]:
    nodes: defaultdict[Obstacle, dict[str, Updates]] = defaultdict(dict)
    lasting, is_hidden = set(), False
    for report in reports:
        if (last := report.updates) is None or last.hindered_for is None:
            continue
        if isinstance(last.updates, str) or (obstacle := last.updates.obstacle) is None:
            is_hidden = True
            continue
        nodes[obstacle][report.name] = last.updates
        if last.hindered_for >= PATIENCE[obstacle]:
            lasting.add(obstacle)
    yield from (_no_updates(obstacle, nodes[obstacle]) for obstacle in sorted(lasting))
    # A silent node or an outage of its network hides an earlier obstacle, and solves none.
    if is_hidden or nodes.keys() - lasting:
        yield Unseen(name="no_updates")


def _no_updates(obstacle: Obstacle, nodes: Mapping[str, Updates]) -> Alert:
    worst, found = max(nodes.items(), key=lambda one: len(_failing(one[1])))
    checks = [check_obstacle(worst, found)]
    if found.repository_errors and found.apt_errors:
        checks.append(check_obstacle(worst, evolve(found, repository_errors=())))
    return Alert(
        name="no_updates",
        subject=obstacle,
        message=f"{listed(list(nodes))} cannot get all updates. {' '.join(one.message for one in checks)}",
        action=Action(
            label="Check for updates",
            href="/updates",
            command="provd cluster updates --refresh",
            advice=" ".join(one.advice for one in checks),
        ),
        facts=frozenset(nodes) | {f"{name} {part}" for name, one in nodes.items() for part in _failing(one)},
        can_accept=True,
        grace=timedelta(hours=1),
        grace_if_worse=PATIENCE_IF_WORSE,
    )


def _failing(found: Updates) -> set[str]:
    """Whoever accepts one dead repository still has to hear of the next."""
    repositories = {url for error in found.repository_errors for url in _REPOSITORY.findall(error)}
    return repositories | ({"apt"} if found.apt_errors else set())


def of_support(reports: Collection[NodeReport], at: datetime) -> Iterator[Finding]:
    supports = {one.name: support_of(one.reading.release) for one in reports}
    for support in dict.fromkeys(filter(None, supports.values())):
        names = [name for name, one in supports.items() if one == support]
        if support.has_ended(at):
            yield Alert(
                name="support",
                subject=str(support.major),
                message=support.message(listed(names)),
                action=evolve(CHECK_CLUSTER, advice=support.advice),
                facts=frozenset(names),
                can_accept=True,
            )
        else:  # A clock that is set back solves nothing.
            yield Unseen(name="support", subject=str(support.major))
