"""The alerts about nodes that get no updates. Nodes with the same cause share one alert."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from datetime import datetime, timedelta

from attrs import evolve

from provd.domain.failures import NoAnswer
from provd.domain.text.wording import listed
from provd.domain.updates.packages import Obstacle, Updates
from provd.domain.updates.support import support_of
from provd.host_os.apt.checks import check_obstacle
from provd.monitoring.health.alerts import CHECK_CLUSTER, Action, Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport

ALERT_AFTER: Mapping[Obstacle, timedelta] = {
    Obstacle.SUBSCRIPTION: timedelta(),
    Obstacle.NO_REPOSITORY: timedelta(),
    Obstacle.REPOSITORY: timedelta(hours=36),
    Obstacle.APT: timedelta(hours=1),
}
"""How long each obstacle to updates may last before it raises an alert.

A mirror can be down for a day, and apt reports errors while the owner installs something.
"""
GRACE_IF_WORSE = timedelta(hours=13)
"""The grace period for an alert that has become worse. provd asks the node three times meanwhile."""

_REPOSITORY = re.compile(r"https?://[^\s']+?(?=/dists/|[\s']|$)")


def update_alerts(reports: Collection[NodeReport]) -> Iterator[Finding]:
    """Yield an alert for each obstacle that has kept a node from its updates for too long.

    It also yields `Unseen` if a node's obstacle is unknown or still too recent, so that no alert ends.
    """
    nodes: defaultdict[Obstacle, dict[str, Updates]] = defaultdict(dict)
    lasting = set()
    is_hidden = False
    for report in reports:
        if (last := report.updates) is None or last.hindered_for is None:
            continue
        if isinstance(last.updates, NoAnswer) or (obstacle := last.updates.obstacle) is None:
            is_hidden = True
            continue
        nodes[obstacle][report.name] = last.updates
        if last.hindered_for >= ALERT_AFTER[obstacle]:
            lasting.add(obstacle)
    yield from (_obstacle_alert(obstacle, nodes[obstacle]) for obstacle in sorted(lasting))
    # A node that does not answer, or an outage of its network, hides an earlier obstacle but does not solve
    # it.
    if is_hidden or nodes.keys() - lasting:
        yield Unseen(name="no_updates")


def _obstacle_alert(obstacle: Obstacle, nodes: Mapping[str, Updates]) -> Alert:
    """Build the alert that this obstacle keeps these nodes from updates.

    Its details and advice are those of the node with the most failing sources.
    """
    worst, updates = max(nodes.items(), key=lambda entry: len(_failing_sources(entry[1])))
    checks = [check_obstacle(worst, updates)]
    if updates.repository_errors and updates.apt_errors:
        checks.append(check_obstacle(worst, evolve(updates, repository_errors=())))
    details = " ".join(check.message for check in checks)
    sources = {f"{name} {source}" for name, state in nodes.items() for source in _failing_sources(state)}
    return Alert(
        name="no_updates",
        subject=obstacle,
        message=f"{listed(list(nodes))} cannot get all updates. {details}",
        action=Action(
            label="Check for updates",
            href="/updates",
            command="provd cluster updates --refresh",
            advice=" ".join(check.advice for check in checks),
        ),
        facts=frozenset(nodes) | sources,
        can_accept=True,
        grace=timedelta(hours=1),
        grace_if_worse=GRACE_IF_WORSE,
    )


def _failing_sources(updates: Updates) -> set[str]:
    """Return the URLs of the repositories that fail, plus `apt` if apt itself reports errors.

    They are the facts of the alert: an owner who accepts one dead repository still has to hear of the next.
    """
    repositories = {url for error in updates.repository_errors for url in _REPOSITORY.findall(error)}
    return repositories | ({"apt"} if updates.apt_errors else set())


def support_alerts(reports: Collection[NodeReport], at: datetime) -> Iterator[Finding]:
    """Yield an alert for each Proxmox VE release on the nodes whose support has ended by `at`.

    A release whose announced end is still ahead yields `Unseen`.
    """
    supports = {report.name: support_of(report.reading.release) for report in reports}
    for support in dict.fromkeys(filter(None, supports.values())):
        names = [name for name, other in supports.items() if other == support]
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
