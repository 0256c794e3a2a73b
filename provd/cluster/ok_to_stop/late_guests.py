"""Checks for new guests before disks are erased.

A node can get guests after the gate, until it is offline.
"""

import trio

from provd.cluster.way_back.record import is_only_node
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.domain.text.wording import listed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext

ASK_SECONDS = 10.0
"""The time limit for listing the guests. The installer waits for its answer file meanwhile."""


async def require_no_new_guests(admin: ClusterAdmin, context: OperationContext) -> None:
    """Raises `CannotInstall` if the node has a guest that the gate has not seen.

    Raises `ClusterFailed` if that is unknown although other nodes list the node. provd does not strand one
    that it has removed: the removal has logged the guests that it found.
    """
    expected = context.safeguards.guests_at_gate
    if (departure := context.departure) is None or expected is None:
        return  # The host is no node, or nothing forbids its guests yet.
    guests = None
    problem = f"no response within {ASK_SECONDS:.0f} s"
    with trio.move_on_after(ASK_SECONDS):
        try:
            guests = await admin.guests(context.password, avoid=context.node)
        except ClusterFailed as exc:
            problem = str(exc)
    is_listed_by_others = (context.must_leave or departure.keep_entry) and not is_only_node(context)
    if guests is None and is_listed_by_others:
        raise ClusterFailed(f"provd could not check that {context.node} has no new guests: {problem}")
    here = (guest for guest in guests or () if guest.node.lower() == context.node.lower())
    if arrived := [guest.label for guest in here if guest.vmid not in expected]:
        raise CannotInstall(
            f"Nothing was erased. These guests came to {context.node} after the checks: {listed(arrived)}.",
            advice=["Start its old system, and migrate them or copy their disks. Then try again."],
        )
