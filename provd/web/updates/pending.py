"""Sorts the nodes into those with updates, those without, and those that provd cannot vouch for."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import evolve, frozen

from provd.cluster.drain.placement import Way
from provd.cluster.drain.plan import GuestPlan
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.text.wording import counted, listed
from provd.domain.updates.packages import Obstacle, Updates
from provd.host_os.apt.checks import check_obstacle
from provd.monitoring.health.alerts import Alert
from provd.monitoring.health.nodes import NodeReport
from provd.updates.failed_kernels import check_kernel
from provd.updates.kernel_alerts import of_pin
from provd.updates.pending import UPDATES

OBSTACLES: Mapping[Obstacle, str] = {
    Obstacle.SUBSCRIPTION: "No subscription for the enterprise repository",
    Obstacle.REPOSITORY: "A repository fails",
    Obstacle.APT: "apt fails",
    Obstacle.NO_REPOSITORY: "No repository of Proxmox VE",
}


@frozen(kw_only=True)
class Row:
    """A node that has answered."""

    host: Host
    found: Updates
    checked_at: datetime
    pin: Alert | None = None
    warnings: Sequence[str] = ()

    @property
    def is_current(self) -> bool:
        return not (self.found.packages or self.found.restart_due or self.found.held_back or self.pin)

    @property
    def new_kernel(self) -> str:
        return self.found.expected_kernel if self.found.expected_kernel != self.found.kernel else ""

    @property
    def summary(self) -> str:
        found = self.found
        if found.packages:
            return counted(found.packages, "package") + (", new kernel" if self.new_kernel else "")
        if found.restart_due:
            return "Restart due"
        if self.pin:
            return "Kernel held back"
        return f"{counted(found.held_back, 'package')} held back" if found.held_back else "Up to date"


@frozen(kw_only=True)
class Unchecked:
    """Nodes with the same cause and the same remedy."""

    cause: str
    advice: str
    label: str = ""
    href: str = ""
    lacks_repository: bool = False
    """The free repository would help."""
    names: tuple[str, ...] = ()
    evidence: tuple[str, ...] = ()


@frozen
class Pending:
    rows: Sequence[Row]
    """Those that need something come first."""
    unchecked: Sequence[Unchecked]
    total: int

    @property
    def updatable(self) -> int:
        return sum(bool(one.found.packages) for one in self.rows)

    @property
    def restarting(self) -> list[Host]:
        return [one.host for one in self.rows if one.found.restart_expected]

    @property
    def checked_at(self) -> datetime | None:
        return min((one.checked_at for one in self.rows), default=None)

    @property
    def sentence(self) -> str:
        idle = [one for one in self.rows if not one.found.packages and not one.is_current]
        groups = (
            ([one.host.hostname for one in self.rows if one.found.packages], "has", "have", "updates"),
            ([one.host.hostname for one in idle if one.found.restart_due], "needs", "need", "a restart"),
            (
                [one.host.hostname for one in idle if not one.found.restart_due],
                "holds",
                "hold",
                "updates back",
            ),
            ([name for one in self.unchecked for name in one.names], "may", "may", "be missing updates"),
        )
        said = [
            f"{len(names)} nodes {many} {what}." if names[1:] else f"{names[0]} {one} {what}."
            for names, one, many, what in groups
            if names
        ]
        if said or not self.rows:
            return " ".join(said)
        who = f"All {self.total} nodes are" if self.total > 1 else f"{self.rows[0].host.hostname} is"
        return f"{who} up to date."


def pending_of(nodes: Sequence[NodeReport], failed_kernels: Mapping[str, str], at: datetime) -> Pending:
    rows, apart = [], dict[Unchecked, Unchecked]()
    for node in nodes:
        if (doubt := _doubt(node, at)) is not None:
            key = evolve(doubt, evidence=())
            group = apart.get(key, key)
            apart[key] = evolve(
                group, names=(*group.names, node.name), evidence=group.evidence + doubt.evidence
            )
        if node.host is None or node.updates is None or isinstance(found := node.updates.updates, str):
            continue
        # What such a node has found can still be installed.
        is_partial = not found.repository_errors and not found.apt_errors and not _is_away(node)
        if doubt is None or (is_partial and (found.packages or found.restart_due)):
            rows.append(
                Row(
                    host=node.host,
                    found=found,
                    checked_at=node.updates.at,
                    pin=of_pin(node.host, pin, failed_kernels) if (pin := found.pin) else None,
                    warnings=[one.message for one in check_kernel(node.name, found, failed_kernels)],
                )
            )
    rows.sort(key=lambda one: (one.is_current, not (one.pin or one.warnings)))
    return Pending(rows, list(apart.values()), len(nodes))


def _is_away(node: NodeReport) -> bool:
    return node.reading.contact is not Contact.ONLINE and node.health.is_trouble


def _doubt(node: NodeReport, at: datetime) -> Unchecked | None:
    last = node.updates
    if node.host is None:
        advice = "provd checks and updates only the nodes that you have imported."
        return Unchecked(cause="Not imported", advice=advice, label="Import…", href="/cluster#import-form")
    if _is_away(node):
        href = f"/hosts/{node.host.id}"
        return Unchecked(cause="No contact", advice=node.health.message, label=f"Open {node.name}", href=href)
    if last is None:
        return Unchecked(cause="Not checked yet", advice="provd checks within a few minutes.")
    if isinstance(last.updates, str):
        return Unchecked(cause="No answer", advice=UPDATES.advice, evidence=(f"{node.name}: {last.updates}",))
    if last.obstacle is not None:
        check = check_obstacle(node.name, last.updates)
        found = Unchecked(cause=OBSTACLES[last.obstacle], advice=check.advice, evidence=(check.message,))
        if last.obstacle in (Obstacle.SUBSCRIPTION, Obstacle.NO_REPOSITORY):
            return evolve(
                found, label="How to change it", href="/manual/no-subscription", lacks_repository=True
            )
        return found
    if (ended := node.ended_support) is not None:
        return Unchecked(cause="Support has ended", advice=ended.advice, evidence=(ended.message(node.name),))
    if last.at - at > UPDATES.overdue_after:
        advice = "Correct the clock of provd's machine if it is wrong, and check for updates."
        return Unchecked(cause="The last check has a date in the future", advice=advice)
    if at - last.at > UPDATES.overdue_after:
        return Unchecked(cause=f"Not checked for {(at - last.at).days} days", advice=UPDATES.advice)
    return None


def guest_words(plan: GuestPlan | str) -> str:
    """What the restart of a node does to its guests, the worst first."""
    if isinstance(plan, str):
        return f"What happens to its guests is unknown. {plan}"
    stuck = [*plan.left, *(one.guest for one in plan.moves if one.way is Way.STAYS)]
    groups = (
        (stuck, "cannot migrate", "cannot migrate"),
        (plan.shut_down, "must shut down", "must shut down"),
        ([one for one in plan.restarted if one not in stuck], "restarts", "restart"),
        (
            [one.guest for one in plan.moves if one.guest not in plan.interrupted],
            "migrates live",
            "migrate live",
        ),
        (plan.busy, "is busy with a task", "are busy with tasks"),
    )
    said = [
        f"{listed([guest.name or str(guest.vmid) for guest in guests], 4)} {many if guests[1:] else one}"
        for guests, one, many in groups
        if guests
    ]
    return f"Guests: {' · '.join(said)}" if said else "No guest is interrupted"
