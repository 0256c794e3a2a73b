"""Alerts about guests that provd has taken from HA, and that are off. Without provd, HA would start them."""

from collections.abc import Iterator, Mapping
from datetime import timedelta

from attrs import frozen

from provd.domain.cluster.cluster import program_of
from provd.domain.guests.last_guests import LastGuest
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, Finding, Unseen, host_action
from provd.monitoring.health.nodes import NodeReport
from provd.operations import holds
from provd.store import hosts, operations, unfinished_steps
from provd.store.cluster import maintenance, paused_replication, way_back
from provd.store.database import Db
from provd.store.guests import final_backup, guest_orders

NAME = "guest_off"


@frozen(kw_only=True)
class _Taken:
    """A guest that HA would keep running, if provd had not made it ignore the service."""

    vmid: int
    host: Host | None
    """The host whose unfinished step gives it back to HA."""
    awaits_repair: bool = False
    """provd has shut it down, and a repair checks its disks before it starts."""


def of_guests_without_ha(db: Db, reports: Mapping[str, NodeReport]) -> Iterator[Finding]:
    """Yield an urgent alert for each such guest on an online node, unless an operation may have stopped it.

    The alert of an offline node names its guests already.
    """
    places = {
        guest.vmid: (guest, report)
        for report in reports.values()
        if report.reading.contact is Contact.ONLINE
        for guest in report.reading.guests
        if not guest.moved_to
    }
    busy = {operation.host_id for operation in operations.active(db)}
    for taken in {taken.vmid: taken for taken in _taken_from_ha(db)}.values():
        guest, report = places.get(taken.vmid, (None, None))
        if (
            guest is None
            or report is None
            or any(host and host.id in busy for host in (taken.host, report.host))
        ):
            yield Unseen(name=NAME, subject=str(taken.vmid))
        elif guest.was_off:
            yield _alert(db, taken, guest, report.name)


def _taken_from_ha(db: Db) -> Iterator[_Taken]:
    listed_on = {vmid: name for name, vmid in sorted(unfinished_steps.guests_with_paused_replication(db))}
    for vmid, paused in paused_replication.by_guest(db).items():
        if paused.ignored_service and paused.former_ha_state == "started":
            yield _Taken(vmid=vmid, host=hosts.named(db, listed_on[vmid]) if vmid in listed_on else None)
    for host in hosts.some(db, unfinished_steps.hosts(db)):
        if not maintenance.is_on(db, host.id):
            yield from _held_for(db, host)


def _held_for(db: Db, host: Host) -> Iterator[_Taken]:
    """Yield the guests that HA ignores because of a hold of the host, except those that were off."""
    backed_up = final_backup.of(db, host.id)
    for held in holds.of_host(db, host.id):
        for sid, state in held.originals.items() if held.kind.takes_from_ha else ():
            if state == "started":
                vmid = int(sid.partition(":")[2])
                yield _Taken(vmid=vmid, host=host, awaits_repair=vmid in backed_up)


def _alert(db: Db, taken: _Taken, guest: LastGuest, node: str) -> Alert:
    host = taken.host
    remedy = f"To start it, run `{program_of(guest.kind)} start {guest.vmid}` on {node}."
    if host is not None and taken.awaits_repair:
        repair = f"provd host repair {host.hostname}"
        needs_mark = host.state is State.FAILED and not way_back.has_failed_early(db, host)
        remedy = f"To start it, run {f'`{repair} --mark-ready`, and then ' if needs_mark else ''}`{repair}`."
    elif host is not None and guest_orders.of(db, host.id, guest.vmid):  # Its disks may be missing or old.
        remedy = f"`provd host guests {host.hostname}` shows the command that starts it."
    return Alert(
        name=NAME,
        subject=str(guest.vmid),
        message=f"{guest.label} is off. provd has taken it from HA, so HA does not start it. {remedy}",
        action=host_action(host, "See why", "unfinished", "#leftovers") if host else CHECK_CLUSTER,
        is_urgent=True,
        can_accept=True,
        grace=timedelta(minutes=1),
    )
