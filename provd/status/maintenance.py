"""Decides from the latest observations whether a node in maintenance can be shut down."""

from collections.abc import Iterator, Mapping
from functools import partial

from attrs import evolve

from provd.domain.checks import Check, Result, ok, unknown, warning
from provd.domain.health import Contact, Status
from provd.domain.text.wording import listed
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, Finding, Unseen, host_action
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.store import operations
from provd.store.cluster import maintenance

HAS_GUESTS = "guests_in_maintenance"


def shutdown_check(parts: Parts, name: str, reports: Mapping[str, NodeReport]) -> Check:
    """Return what the owner has to know before shutting this node down. It asks no node."""
    watch = parts.monitoring.node_watch
    contact = reports[name].reading.contact if name in reports else Contact.UNKNOWN
    listing = watch.guests.current
    if listing is not None and parts.store.read(
        partial(operations.has_ended_since, moment=listing.at, hostname=name)
    ):
        listing = None  # It can show guests that the operation has moved away.
    guests = [guest for guest in listing.guests if guest.node.lower() == name] if listing else []
    if contact is Contact.OFFLINE:
        left = listed([guest.label for guest in guests if not guest.template])
        message = f"{name} is offline, and so are its guests: {left}." if left else f"{name} is offline."
        return warning("offline", message, advice="When it runs again, you can end the maintenance.")
    if running := tuple(guest for guest in guests if guest.status not in ("stopped", "unknown")):
        names = listed([guest.label for guest in running])
        message = f"Do not shut {name} down: {names} {'run' if running[1:] else 'runs'} on it."
        advice = f"First migrate or stop {'those guests' if running[1:] else 'that guest'} in Proxmox VE."
        return Check(HAS_GUESTS, Result.WARNING, message, advice=advice, guests=running)
    cluster = watch.monitor.cluster
    is_known = listing is not None and all(guest.status == "stopped" for guest in guests)
    if cluster is None or contact is not Contact.ONLINE or not is_known:
        message = f"provd cannot tell now whether a guest runs on {name}."
        return unknown("guests", message, advice="Look in Proxmox VE before you shut it down.")
    online = {other for other, report in reports.items() if report.reading.contact is Contact.ONLINE}
    absent = {name, *(reports.keys() - online)}
    others = parts.store.read(maintenance.may_be_off) - absent
    spare_votes = cluster.with_back(online).spare_votes
    if len(cluster.nodes) > 1 and spare_votes(absent) < 0:
        message = f"Do not shut {name} down: the cluster would have no quorum."
        return warning("quorum", message, advice=CHECK_CLUSTER.in_words)
    if others and spare_votes(absent | others) < 0:
        also = f"{listed(sorted(others))}, which {'is' if len(others) == 1 else 'are'} also in maintenance"
        message = f"Do not shut {name} down: the cluster has no quorum without it and {also}."
        return warning("quorum", message, advice="End the other maintenance first.")
    # Only the operation can see a QDevice or a node that depends on this one.
    if warned := parts.store.read(partial(maintenance.warning_at_start, hostname=name)):
        message = f"When the maintenance began, provd warned: {warned}"
        return warning("quorum", message, advice="Make sure that this is solved before you shut it down.")
    return ok("guests", f"You can shut {name} down.")


def of_guests_in_maintenance(parts: Parts, reports: Mapping[str, NodeReport]) -> Iterator[Finding]:
    """Yield an alert for each idle node in maintenance on which a guest runs.

    A node whose move is prepared has an alert of its own when it runs.
    """
    busy = {operation.hostname for operation in parts.store.read_cached(operations.active)}
    for name, report in reports.items():
        if report.health.status is not Status.MAINTENANCE or report.has_outdated_move:
            continue
        check = shutdown_check(parts, name, reports)
        if name in busy or check.blocks:
            yield Unseen(name=HAS_GUESTS, subject=name)
        elif check.guests:
            host = report.host
            action = host_action(host, "Show the node", "show") if host else CHECK_CLUSTER
            yield Alert(
                name=HAS_GUESTS,
                subject=name,
                message=f"{check.message} The node is in maintenance.",
                action=evolve(action, advice=check.advice),
                host=host,
                facts=frozenset(str(guest.vmid) for guest in check.guests),
                can_accept=True,
            )
