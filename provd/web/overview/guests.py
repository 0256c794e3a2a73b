"""The guests of each node, for its tile."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.health import Contact
from provd.monitoring.health.guest_list import Listing
from provd.monitoring.health.nodes import NodeReport

MOST_CHIPS = 6


class GuestState(StrEnum):
    """In the order of the chips."""

    DOWN = "down"
    UNKNOWN = "unknown"
    RUNNING = "running"
    PAUSED = "paused"
    STOPPED = "stopped"
    MOVED = "moved"
    """It has left a node that is offline, and has another chip on its new one."""


_OF_STATUS = {
    "running": GuestState.RUNNING,
    "stopped": GuestState.STOPPED,
    **dict.fromkeys(("paused", "suspended"), GuestState.PAUSED),
    **dict.fromkeys(("io-error", "internal-error", "guest-panicked"), GuestState.DOWN),
}


@frozen
class Chip:
    vmid: int
    name: str
    state: GuestState
    is_at_risk: bool = False
    moved_to: str = ""

    @property
    def remark(self) -> str:
        """Empty: it runs, and no gap is known."""
        if self.moved_to:
            return f"now on {self.moved_to}"
        words = [self.state.value] if self.state is not GuestState.RUNNING else []
        return ", ".join([*words, "at risk"] if self.is_at_risk else words)


@frozen
class NodeGuests:
    node: str
    chips: tuple[Chip, ...]
    """Those in trouble come first, so that they are shown."""
    is_known: bool
    """Otherwise the node may have others."""

    @property
    def shown(self) -> Sequence[Chip]:
        return self.chips[:MOST_CHIPS]


def guests_by_node(
    reports: Mapping[str, NodeReport],
    listing: Listing | None,
    *,
    known: Sequence[Guest],
    at_risk: Collection[int],
    failed: Collection[int],
    at: datetime,
) -> dict[str, NodeGuests]:
    """`known` has the names that the cluster has forgotten. HA has given up on those in `failed`."""
    last_known_guests = [one for report in reports.values() for one in report.reading.guests]
    names = {one.vmid: one.name for one in last_known_guests} | {
        one.vmid: one.name for one in known if one.name
    }
    guests = {one.vmid: one for one in (listing.guests if listing is not None else _remembered(reports))}
    is_current = listing is not None and listing.is_current(at)
    orphans = {
        one.vmid: (name, one) for name, it in reports.items() if _is_dead(it) for one in it.reading.guests
    }
    should_run = {*failed, *(vmid for vmid, (_, one) in orphans.items() if not one.was_off)}
    chips: dict[str, list[Chip]] = {name: [] for name in reports}
    for vmid, guest in guests.items():
        if guest.template or (node := reports.get(guest.node.lower())) is None:
            continue
        name = guest.name or names.get(vmid) or str(vmid)
        state = _state(guest.status if is_current else "", node)
        if state is GuestState.STOPPED and vmid in should_run:
            state = GuestState.DOWN
        chips[node.name].append(Chip(vmid, name, state, vmid in at_risk))
        if vmid in orphans and (home := orphans[vmid][0]) != node.name:
            chips[home].append(Chip(vmid, name, GuestState.MOVED, moved_to=node.name))
    return {
        name: NodeGuests(name, tuple(sorted(found, key=_place)), is_current) for name, found in chips.items()
    }


def _remembered(reports: Mapping[str, NodeReport]) -> Iterator[Guest]:
    for name, report in reports.items():
        for one in report.reading.guests:
            yield Guest(vmid=one.vmid, kind="", node=one.moved_to or name, name=one.name, status="unknown")


def _is_dead(node: NodeReport) -> bool:
    return node.reading.contact is Contact.OFFLINE and node.health.is_trouble


def _state(status: str, node: NodeReport) -> GuestState:
    """A node that is cut off or silent may still run its guests. Without quorum, a list can be old."""
    if node.reading.contact is Contact.OFFLINE:
        return GuestState.DOWN if _is_dead(node) else GuestState.STOPPED
    if node.reading.contact is Contact.ONLINE and node.reading.quorate:
        return _OF_STATUS.get(status, GuestState.UNKNOWN)
    return GuestState.UNKNOWN


def _place(chip: Chip) -> tuple[bool, bool, int, int]:
    return (
        chip.state is not GuestState.DOWN,
        not chip.is_at_risk,
        list(GuestState).index(chip.state),
        chip.vmid,
    )
