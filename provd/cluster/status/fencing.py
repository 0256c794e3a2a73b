"""Whether HA resets a node that loses its quorum (pve-ha-manager 5.2, API2/HA/Status.pm)."""

import re
from enum import Enum, auto

from provd.cluster.api.member import Member
from provd.cluster.api.responses import rows

# The last two words are those of a node before release 9.2.
_WATCHED = re.compile(r"watchdog active|\((active|maintenance mode), (?!watchdog)")


class Fencing(Enum):
    UNUSED = auto()
    ARMED = auto()
    """Also while it is being disarmed."""
    ALWAYS_ARMED = auto()
    """Before Proxmox VE 9.2, it cannot be disarmed."""
    DISARMED = auto()


async def read_fencing(member: Member, node: str) -> Fencing:
    """`node` is about to restart, so its own watchdog does not count once HA is disarmed.

    Raises `ClusterFailed`.
    """
    path = "/cluster/ha/status/current"
    found = rows(await member.get(path), f"{member.name}{path}")
    state = next((row.get("armed-state") for row in found if row.get("type") == "fencing"), None)
    watched = [row for row in found if _WATCHED.search(str(row.get("status")))]
    if state == "disarmed":
        # The master stays active without its watchdog.
        late = [row for row in watched if row.get("type") == "lrm" and row.get("node") != node]
        return Fencing.ARMED if late else Fencing.DISARMED
    # The watchdog stays open for ten minutes after the last service was removed.
    if not watched and not any(
        row.get("type") == "service" and row.get("state") != "ignored" for row in found
    ):
        return Fencing.UNUSED
    return Fencing.ALWAYS_ARMED if state is None else Fencing.ARMED
