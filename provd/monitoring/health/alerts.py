"""Alerts, each with one proposed action, and the rules for those about nodes and quorum."""

from collections.abc import Collection, Iterator
from datetime import timedelta

from attrs import evolve, field, frozen

from provd.domain.activity import Event
from provd.domain.alarms import Alarm
from provd.domain.checks import Check
from provd.domain.guests.last_guests import describe_locations
from provd.domain.health import Contact, NodeState, Reading, Status, health_of
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.monitoring.health.nodes import NodeReport

REPLACE_DISK = "Replace the failed disk before another one fails."


@frozen(kw_only=True)
class Action:
    """The proposed next step for an alert, as a button and as a command."""

    label: str
    href: str
    """The page of the dashboard."""
    command: str
    advice: str = ""

    @property
    def in_words(self) -> str:
        """The advice, label and command as text, for a message, which has no button."""
        return f"{self.advice} {self.label.rstrip('…')}: `{self.command}`.".lstrip()


@frozen(kw_only=True)
class Alert:
    """A problem that needs a person, with one proposed action."""

    name: str
    """A stable name for programs, such as `offline` or `degraded`."""
    message: str
    action: Action
    host: Host | None = None
    report: NodeReport | None = None
    is_urgent: bool = False
    check: Check | None = None
    """The check that it comes from, if any, which has its own advice."""
    subject: str = field()
    """What tells alerts of one name apart. It is the name of the host by default."""
    facts: frozenset[str] = frozenset()
    """Stable words for what is wrong, without ages or error texts. A new one means that it is worse."""
    can_accept: bool = False
    """Whether the owner may decide to live with it."""
    event: Event | None = Event.ALERT_BEGAN
    """The event that notifies its beginning, or None if whoever has noticed it notifies it."""
    grace: timedelta = timedelta(minutes=5)
    """It is shown at once, and notified when it has lasted this long."""
    grace_if_worse: timedelta | None = None
    """The grace period for getting worse, or None if it is the same as `grace`."""

    @subject.default
    def _hostname(self) -> str:
        """Return the default subject: the name of the host, or an empty text."""
        return self.host.hostname if self.host is not None else ""

    @property
    def id(self) -> str:
        """The ID of the alert: `name:subject`, or only the name if it has no subject."""
        return f"{self.name}:{self.subject}" if self.subject else self.name

    @property
    def remedy(self) -> str:
        """What to do, as text: the advice of its check if that has one, else its action."""
        return self.check.advice if self.check is not None and self.check.advice else self.action.in_words


@frozen(kw_only=True)
class Unseen:
    """A finding that provd cannot tell now whether an alert exists.

    The alert is not shown, and neither begins nor ends.
    """

    name: str | None
    """The name of the alert, or None for all alerts."""
    subject: str | None = None
    """The subject of the alert, or None for all alerts of this name."""
    fact: str | None = None
    """If set, only an alert that was notified with this fact is meant."""

    def hides(self, alarm: Alarm) -> bool:
        """Whether the alarm matches this name, subject and fact, so it cannot count as improved or solved."""
        is_meant = self.name in (None, alarm.name) and self.subject in (None, alarm.subject)
        return is_meant and (self.fact is None or self.fact in alarm.facts)


Finding = Alert | Unseen


CHECK_CLUSTER = Action(label="Check the cluster", href="/cluster", command="provd cluster check")
CHECK_PROVD = Action(label="Check provd", href="/doctor", command="provd doctor")


def host_action(host: Host, label: str, command: str, part: str = "", advice: str = "") -> Action:
    """Return an action that opens the host's page at anchor `part`, or runs `provd host COMMAND HOSTNAME`."""
    return Action(
        label=label,
        href=f"/hosts/{host.id}{part}",
        command=f"provd host {command} {host.hostname}",
        advice=advice,
    )


def offline_action(
    host: Host | None, reading: Reading, *, was_rescued: bool = False, warning: str = ""
) -> Action:
    """Return the next step for a node that is not online. A `warning` replaces the advice to start it."""
    action = _next_step(host, reading, was_rescued=was_rescued, may_start=not warning)
    return evolve(action, advice=f"{warning} {action.advice}".strip())


def _next_step(host: Host | None, reading: Reading, *, was_rescued: bool, may_start: bool) -> Action:
    """Return the action for a node that is not online: check the cluster, rescue its guests, or replace it.

    `may_start` allows the advice to start it.
    """
    contact = reading.contact
    if host is None or contact in (Contact.CUT_OFF, Contact.UNKNOWN):
        return CHECK_CLUSTER
    name = host.hostname
    if contact is Contact.UNLISTED:
        advice = "If no machine will take its place, remove the host instead."
    elif reading.is_locked_out:
        advice = f"The old system of {name} is locked out of the cluster. Finish its replacement."
    elif contact is not Contact.OFFLINE or not any(guest.is_down for guest in reading.guests):
        advice = (
            f"Start {name}, or replace it if it is dead." if may_start else f"Replace {name} if it is dead."
        )
        if was_rescued and may_start and contact is Contact.OFFLINE:
            advice = f"The rescue is done. Fix or replace {name}."
    elif was_rescued:
        why = f"`provd host rescue {name} --dry-run` shows what the remaining guests need."
        advice = f"{why} Keep the disks of {name} when you fix or replace it."
        # Those disks may have the only copy of a guest, so the button does not open the dialog that erases.
        return host_action(host, "Bring the node back", "recover", "#outage", advice)
    else:
        start = f"Start {name}. If it" if may_start else f"If {name}"
        return _rescue(host, f"{start} is dead, rescue its guests now, and replace it later.")
    return host_action(host, "Replace…", "recover", "#replace", advice)


def _rescue(host: Host, advice: str) -> Action:
    return host_action(host, "Rescue its guests…", "recover", "#rescue", advice)


def with_guests(message: str, reading: Reading) -> str:
    """Return the message, followed by what has become of the node's guests if it is offline.

    A node that is only cut off, or that provd cannot see, may still run its guests.
    """
    is_offline = reading.contact is Contact.OFFLINE
    return f"{message} {describe_locations(reading.guests)}".rstrip() if is_offline else message


def _way_to_quorum(reports: Collection[NodeReport]) -> Action:
    """Return the action for a lost quorum: rescue or replace the one dead node, else check the cluster.

    A rescue can lower the votes if only those of one dead node are missing.
    """
    away = [node for node in reports if node.reading.contact is not Contact.ONLINE]
    if len(away) != 1 or any(node.reading.qdevice for node in reports):
        return CHECK_CLUSTER
    [dead] = away
    if dead.host is None or dead.reading.contact is not Contact.OFFLINE or not dead.health.is_trouble:
        return CHECK_CLUSTER
    if dead.reading.is_locked_out:
        return offline_action(dead.host, dead.reading, warning=dead.warning)
    if dead.warning:
        return _rescue(dead.host, f"{dead.warning} A rescue can give the quorum back.")
    return _rescue(dead.host, f"Start {dead.name}. If it is dead, a rescue can give the quorum back.")


def lacks_only_quorum(readings: Collection[Reading]) -> bool:
    """Whether all nodes count as online but none has quorum, as when corosync has stopped on the only one."""
    return bool(readings) and all(node.contact is Contact.ONLINE and not node.quorate for node in readings)


def of_nodes(reports: Collection[NodeReport]) -> Iterator[Finding]:
    """Yield alerts for missing, degraded or unchecked nodes, for outdated moves, and for a lost quorum.

    A host whose operation has failed is left out, because that failure explains more than its absence.
    """
    troubled = [node for node in map(_despite_maintenance, reports) if node.health.is_trouble]
    # Worse trouble can take the place of this alert.
    yield from (
        Unseen(name=Status.UNKNOWN, subject=node.name) for node in reports if node.reading.pools_error
    )
    for contact in (Contact.SILENT, Contact.UNKNOWN):
        if len(alike := [node for node in troubled if node.reading.contact is contact]) > 1:
            yield _of_all(alike)
            troubled = [node for node in troubled if node not in alike]
    for report in troubled:
        if report.host is None or report.host.state is not State.FAILED or report.has_old_system_back:
            yield _of_node(report)
    yield from _of_outdated_moves(reports)
    away = {node.health.status for node in reports if node.reading.contact is not Contact.ONLINE}
    readings = [node.reading for node in reports]
    missing_statuses = away & {Status.OFFLINE, Status.MAINTENANCE}
    misses_votes = any(not reading.quorate for reading in readings) and missing_statuses
    has_old_list = any(
        reading.contact is Contact.UNKNOWN and not (reading.quorate or reading.expected)
        for reading in readings
    )
    if misses_votes or has_old_list or lacks_only_quorum(readings):
        message = "The cluster has no quorum: no guest can start, and its configuration is read-only."
        if has_old_list:
            message = "No node that provd reaches has quorum, so no guest can start on those."
        # The notification of the last missing node says so, unless a maintenance has taken the last vote.
        is_told = any(reading.announced for reading in readings) and Status.MAINTENANCE not in away
        event = None if is_told else Event.ALERT_BEGAN
        action = _way_to_quorum(reports)
        yield Alert(name="quorum", message=message, action=action, is_urgent=True, event=event)
    elif readings and not any(reading.contact is Contact.ONLINE and reading.quorate for reading in readings):
        yield Unseen(name="quorum")


def _of_outdated_moves(reports: Collection[NodeReport]) -> Iterator[Finding]:
    """Yield an alert for each online node that has run again since its move to new hardware was prepared."""
    for report in reports:
        if report.host is None or not report.has_outdated_move:
            continue
        if report.reading.contact is not Contact.ONLINE:  # Its absence is the alert then.
            yield Unseen(name="outdated_move", subject=report.name)
            continue
        action = host_action(report.host, "Go back to the old disk", "move")
        yield Alert(
            name="outdated_move",
            message=f"{report.name} runs again, so its prepared move is outdated.",
            action=evolve(action, command=f"{action.command} --back"),
            host=report.host,
        )


def _despite_maintenance(report: NodeReport) -> NodeReport:
    """Return the report of an online node in maintenance with the health that it would have without it. Other
    reports stay as they are.

    A maintenance explains that a node is off, but no trouble with its pools.
    """
    if report.health.status is Status.MAINTENANCE and report.reading.contact is Contact.ONLINE:
        return evolve(report, health=health_of(NodeState(name=report.name, reading=report.reading)))
    return report


def outdated(reason: str) -> Alert:
    """Return the urgent alert that provd cannot save what it observes about the nodes."""
    message = f"provd still watches the nodes, but cannot save what it sees: {reason}."
    return Alert(name="outdated", message=message, action=CHECK_PROVD, is_urgent=True)


def _of_node(report: NodeReport) -> Alert:
    """Return the alert for a node that is not online, is degraded or cannot be checked, with its action."""
    host = report.host
    reading = report.reading
    status = report.health.status
    if reading.contact is not Contact.ONLINE:
        action = offline_action(host, reading, was_rescued=report.was_rescued, warning=report.warning)
    elif status is Status.DEGRADED and host is not None:
        action = host_action(host, "Show the node", "show", advice=REPLACE_DISK)
    else:
        action = CHECK_CLUSTER
    # The watch notifies a node that is missing or degraded.
    is_unread = reading.contact is Contact.ONLINE and status is Status.UNKNOWN
    is_removed = reading.contact is Contact.UNLISTED and reading.announced is None
    return Alert(
        name=status,
        subject=report.name,
        can_accept=is_unread,
        event=Event.ALERT_BEGAN if is_unread or is_removed else None,
        grace=timedelta(hours=1),
        message=with_guests(report.health.message, reading),
        action=action,
        host=host,
        report=report,
        is_urgent=status is not Status.UNKNOWN,
    )


def _of_all(reports: Collection[NodeReport]) -> Alert:
    """Return a single alert for several nodes that all do not respond, or all cannot be checked.

    Its action is for the node with the latest configuration backup, which has the newest configuration of the
    cluster.
    """
    first = max(reports, key=lambda node: node.saved_at.timestamp() if node.saved_at else 0)
    warning = " ".join(node.warning for node in reports if node.warning)
    action = offline_action(first.host, first.reading, warning=warning)
    if first.reading.contact is Contact.UNKNOWN:
        message = f"provd cannot check the nodes: {first.reading.refusal}."
        return Alert(name=Status.UNKNOWN, message=message, action=action, report=first, event=None)
    return Alert(
        name=Status.OFFLINE,
        message=f"None of the {len(reports)} nodes answers. Check their power, and provd's network.",
        action=action,
        host=first.host,
        report=first,
        event=None,
        is_urgent=True,
    )
