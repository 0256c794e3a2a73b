"""Sorts the nodes into those with updates, those without, and those whose update status is uncertain."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import evolve, frozen

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import GuestPlan
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.text.wording import counted, listed
from provd.domain.updates.packages import Obstacle, Updates
from provd.host_os.apt.checks import check_obstacle
from provd.monitoring.health.alerts import Alert
from provd.monitoring.health.nodes import NodeReport
from provd.updates.failed_kernels import check_kernel
from provd.updates.kernel_alerts import pin_alert
from provd.updates.pending import UPDATES

OBSTACLES: Mapping[Obstacle, str] = {
    Obstacle.SUBSCRIPTION: "No subscription for the enterprise repository",
    Obstacle.REPOSITORY: "A repository fails",
    Obstacle.APT: "apt fails",
    Obstacle.NO_REPOSITORY: "No repository of Proxmox VE",
}


@frozen(kw_only=True)
class UpdateRow:
    """The pending updates of a node that has answered the check."""

    host: Host
    found: Updates
    checked_at: datetime
    pin: Alert | None = None
    warnings: Sequence[str] = ()

    @property
    def is_current(self) -> bool:
        """Whether the node is up to date: no pending or held-back package, due reboot or kernel pin."""
        return not (self.found.packages or self.found.restart_due or self.found.held_back or self.pin)

    @property
    def new_kernel(self) -> str:
        """The kernel that the node runs after its updates and a reboot. Empty if it is the running one."""
        return self.found.expected_kernel if self.found.expected_kernel != self.found.kernel else ""

    @property
    def summary(self) -> str:
        """The node's update status in a few words, like `3 packages, new kernel` or `Up to date`."""
        updates = self.found
        if updates.packages:
            return counted(updates.packages, "package") + (", new kernel" if self.new_kernel else "")
        if updates.restart_due:
            return "Reboot due"
        if self.pin:
            return "Kernel held back"
        return f"{counted(updates.held_back, 'package')} held back" if updates.held_back else "Up to date"


@frozen(kw_only=True)
class Unchecked:
    """A group of nodes whose update status is uncertain, with the same cause and the same remedy."""

    cause: str
    advice: str
    label: str = ""
    href: str = ""
    lacks_repository: bool = False
    """Whether the no-subscription repository would help."""
    names: tuple[str, ...] = ()
    evidence: tuple[str, ...] = ()


@frozen
class Pending:
    """The update status of all nodes."""

    rows: Sequence[UpdateRow]
    """The nodes with a usable result. Those that need something come first."""
    unchecked: Sequence[Unchecked]
    total: int

    @property
    def updatable(self) -> int:
        """The number of nodes that have packages to update."""
        return sum(bool(row.found.packages) for row in self.rows)

    @property
    def restarting(self) -> list[Host]:
        """The hosts that need a reboot now or after their updates."""
        return [row.host for row in self.rows if row.found.restart_expected]

    @property
    def checked_at(self) -> datetime | None:
        """The time of the oldest check among the nodes, or None if none has a result."""
        return min((row.checked_at for row in self.rows), default=None)

    @property
    def sentence(self) -> str:
        """The summary of which nodes have updates, need a reboot, hold updates back or are unchecked.

        If there are none, it says that all are up to date.
        """
        idle = [row for row in self.rows if not row.found.packages and not row.is_current]
        groups = (
            ([row.host.hostname for row in self.rows if row.found.packages], "has", "have", "updates"),
            ([row.host.hostname for row in idle if row.found.restart_due], "needs", "need", "a reboot"),
            (
                [row.host.hostname for row in idle if not row.found.restart_due],
                "holds",
                "hold",
                "updates back",
            ),
            ([name for group in self.unchecked for name in group.names], "may", "may", "be missing updates"),
        )
        sentences = [
            f"{len(names)} nodes {plural} {what}." if names[1:] else f"{names[0]} {singular} {what}."
            for names, singular, plural, what in groups
            if names
        ]
        if sentences or not self.rows:
            return " ".join(sentences)
        who = f"All {self.total} nodes are" if self.total > 1 else f"{self.rows[0].host.hostname} is"
        return f"{who} up to date."


def pending_of(nodes: Sequence[NodeReport], failed_kernels: Mapping[str, str], at: datetime) -> Pending:
    """Return the nodes' update status: a row for each usable result, and the uncertain ones by cause."""
    rows = []
    unchecked = dict[Unchecked, Unchecked]()
    for node in nodes:
        if (doubt := _why_unchecked(node, at)) is not None:
            key = evolve(doubt, evidence=())
            group = unchecked.get(key, key)
            unchecked[key] = evolve(
                group, names=(*group.names, node.name), evidence=group.evidence + doubt.evidence
            )
        if node.host is None or node.updates is None or isinstance(updates := node.updates.updates, NoAnswer):
            continue
        # What such a node has found can still be installed.
        is_partial = not updates.repository_errors and not updates.apt_errors and not _is_away(node)
        if doubt is None or (is_partial and (updates.packages or updates.restart_due)):
            rows.append(
                UpdateRow(
                    host=node.host,
                    found=updates,
                    checked_at=node.updates.at,
                    pin=pin_alert(node.host, pin, failed_kernels) if (pin := updates.pin) else None,
                    warnings=[check.message for check in check_kernel(node.name, updates, failed_kernels)],
                )
            )
    rows.sort(key=lambda row: (row.is_current, not (row.pin or row.warnings)))
    return Pending(rows, list(unchecked.values()), len(nodes))


def _is_away(node: NodeReport) -> bool:
    """Whether the node is not online, and that counts as a problem."""
    return node.reading.contact is not Contact.ONLINE and node.health.is_trouble


def _why_unchecked(node: NodeReport, at: datetime) -> Unchecked | None:
    """Return why the node's update status is uncertain, with advice, or None if it is reliable."""
    last = node.updates
    if node.host is None:
        advice = "provd checks and updates only the nodes that you have imported."
        return Unchecked(cause="Not imported", advice=advice, label="Import…", href="/cluster#import-form")
    if _is_away(node):
        href = f"/hosts/{node.host.id}"
        return Unchecked(cause="No contact", advice=node.health.message, label=f"Open {node.name}", href=href)
    if last is None:
        return Unchecked(cause="Not checked yet", advice="provd checks within a few minutes.")
    if isinstance(last.updates, NoAnswer):
        return Unchecked(cause="No answer", advice=UPDATES.advice, evidence=(f"{node.name}: {last.updates}",))
    if last.obstacle is not None:
        check = check_obstacle(node.name, last.updates)
        unchecked = Unchecked(cause=OBSTACLES[last.obstacle], advice=check.advice, evidence=(check.message,))
        if last.obstacle in (Obstacle.SUBSCRIPTION, Obstacle.NO_REPOSITORY):
            return evolve(
                unchecked,
                label="How to change it",
                href="/manual/updates#updates-without-a-subscription",
                lacks_repository=True,
            )
        return unchecked
    if (ended := node.ended_support) is not None:
        return Unchecked(cause="Support has ended", advice=ended.advice, evidence=(ended.message(node.name),))
    if last.at - at > UPDATES.overdue_after:
        advice = "Correct the clock of provd's machine if it is wrong, and check for updates."
        return Unchecked(cause="The last check has a date in the future", advice=advice)
    if at - last.at > UPDATES.overdue_after:
        return Unchecked(cause=f"Not checked for {(at - last.at).days} days", advice=UPDATES.advice)
    return None


def guest_words(plan: GuestPlan | NoPlan) -> str:
    """Return a line that says what the reboot of a node does to its guests, the worst first.

    A text in place of a plan is the reason why that is unknown.
    """
    if isinstance(plan, NoPlan):
        return f"What happens to its guests is unknown. {plan}"
    stuck = [*plan.left, *(move.guest for move in plan.moves if move.way is MigrationMode.STAYS)]
    groups = (
        (stuck, "cannot migrate", "cannot migrate"),
        (plan.shut_down, "must shut down", "must shut down"),
        ([guest for guest in plan.restarted if guest not in stuck], "restarts", "restart"),
        (
            [move.guest for move in plan.moves if move.guest not in plan.interrupted],
            "migrates live",
            "migrate live",
        ),
        (plan.busy, "is busy with a task", "are busy with tasks"),
    )
    phrases = [
        f"{listed([guest.label for guest in guests], 4)} {many if guests[1:] else single}"
        for guests, single, many in groups
        if guests
    ]
    return f"Guests: {' · '.join(phrases)}" if phrases else "No guest is interrupted"
