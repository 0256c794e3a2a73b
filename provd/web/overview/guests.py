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
    """The state that a guest's chip shows. The chips are sorted in this order."""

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
    """The small label for one guest on the tile of a node."""

    vmid: int
    name: str
    state: GuestState
    is_at_risk: bool = False
    moved_to: str = ""
    is_lost: bool = False

    @property
    def remark(self) -> str:
        """The text beside the guest's name: its new node, or its state and risk.

        Empty if it runs and is not at risk.
        """
        if self.moved_to:
            return f"now on {self.moved_to}"
        if self.is_lost and self.state is not GuestState.RUNNING:
            return "lost"
        words = [self.state.value] if self.state is not GuestState.RUNNING else []
        return ", ".join([*words, "at risk"] if self.is_at_risk else words)


@frozen
class NodeGuests:
    """The guests on the tile of one node."""

    node: str
    chips: tuple[Chip, ...]
    """Those in trouble come first, so that they are shown."""
    is_known: bool
    """Whether the list is current. Otherwise the node may have other guests."""

    @property
    def shown(self) -> Sequence[Chip]:
        """The first chips, as many as fit on the tile."""
        return self.chips[:MOST_CHIPS]


def guests_by_node(
    reports: Mapping[str, NodeReport],
    listing: Listing | None,
    *,
    known: Sequence[Guest],
    at_risk: Collection[int],
    failed: Collection[int],
    at: datetime,
    lost: Collection[int] = (),
) -> dict[str, NodeGuests]:
    """Return the chips for each node's tile, from the cluster's list of guests or else the last readings.

    A guest that has left a dead node appears on both nodes. `known` has the names that the cluster has
    forgotten. `failed` has the guests that HA has given up on, and `lost` those without
    disk and backup.
    """
    last_known_guests = [guest for report in reports.values() for guest in report.reading.guests]
    names = {guest.vmid: guest.name for guest in last_known_guests} | {
        guest.vmid: guest.name for guest in known if guest.name
    }
    guests = {
        guest.vmid: guest
        for guest in (listing.guests if listing is not None else _last_known_guests(reports))
    }
    is_current = listing is not None and listing.is_current(at)
    orphans = {
        guest.vmid: (name, guest)
        for name, report in reports.items()
        if _is_dead(report)
        for guest in report.reading.guests
    }
    should_run = {*failed, *(vmid for vmid, (_, guest) in orphans.items() if not guest.was_off)}
    chips: dict[str, list[Chip]] = {name: [] for name in reports}
    for vmid, guest in guests.items():
        if guest.template or (node := reports.get(guest.node.lower())) is None:
            continue
        name = guest.name or names.get(vmid) or str(vmid)
        state = _guest_state(guest.status if is_current else "", node)
        if state is GuestState.STOPPED and vmid in should_run:
            state = GuestState.DOWN
        chips[node.name].append(Chip(vmid, name, state, vmid in at_risk, is_lost=vmid in lost))
        if vmid in orphans and (home := orphans[vmid][0]) != node.name:
            chips[home].append(Chip(vmid, name, GuestState.MOVED, moved_to=node.name))
    return {
        name: NodeGuests(name, tuple(sorted(own, key=_chip_order)), is_current) for name, own in chips.items()
    }


def _last_known_guests(reports: Mapping[str, NodeReport]) -> Iterator[Guest]:
    """Yield the guests that were last seen on each node, with the status `unknown`."""
    for name, report in reports.items():
        for guest in report.reading.guests:
            yield Guest(
                vmid=guest.vmid, kind="", node=guest.moved_to or name, name=guest.name, status="unknown"
            )


def _is_dead(node: NodeReport) -> bool:
    """Whether the node is offline, and no operation or maintenance explains that."""
    return node.reading.contact is Contact.OFFLINE and node.health.is_trouble


def _guest_state(status: str, node: NodeReport) -> GuestState:
    """Return the state to show for a guest, from its Proxmox VE status and from the contact with its node.

    It is unknown unless the node is offline, or online with quorum: a node that is cut off or silent may
    still run its guests, and without quorum a list can be old.
    """
    if node.reading.contact is Contact.OFFLINE:
        return GuestState.DOWN if _is_dead(node) else GuestState.STOPPED
    if node.reading.contact is Contact.ONLINE and node.reading.quorate:
        return _OF_STATUS.get(status, GuestState.UNKNOWN)
    return GuestState.UNKNOWN


def _chip_order(chip: Chip) -> tuple[bool, bool, int, int]:
    """Return the sort key of a chip: down guests first, then those at risk, then by state and VMID."""
    return (
        chip.state is not GuestState.DOWN,
        not chip.is_at_risk,
        list(GuestState).index(chip.state),
        chip.vmid,
    )
