"""Whether HA resets a node that loses its quorum (pve-ha-manager 5.2, API2/HA/Status.pm)."""

import re
from enum import Enum, auto

from provd.proxmox.api.client import HA_STATUS, ApiClient
from provd.proxmox.api.responses import unexpected
from provd.proxmox.read.survey_parse import ha_rows

# The second form is that of releases before 9.2. An empty node in maintenance has closed its watchdog.
_WATCHED = re.compile(r"watchdog active|\(active, (?!watchdog)")


class Fencing(Enum):
    UNUSED = auto()
    ARMED = auto()
    """Also while it is being disarmed."""
    ALWAYS_ARMED = auto()
    """Before Proxmox VE 9.2, it cannot be disarmed."""
    GOING_IDLE = auto()
    """It cannot be disarmed, but has no services. Its watchdogs close within 15 minutes."""
    DISARMED = auto()


async def read_fencing(member: ApiClient, node: str, ha_reply: object = None) -> Fencing:
    """`node` is about to restart, so its own watchdog does not count once HA is disarmed.

    `ha_reply` is what `member` has just said. Raises `ClusterFailed`.
    """
    asked = f"{member.name}{HA_STATUS}"
    found = ha_rows(ha_reply or await member.get(HA_STATUS), asked)
    if any(row["type"] in ("master", "lrm") and not row.get("status") for row in found):
        raise unexpected(asked, "a manager without a status")
    state = next((row.get("armed-state") for row in found if row.get("type") == "fencing"), None)
    watched = [row for row in found if _WATCHED.search(str(row.get("status")))]
    if state == "disarmed":
        # The master stays active without its watchdog.
        late = [row for row in watched if row.get("type") == "lrm" and row.get("node") != node]
        return Fencing.ARMED if late else Fencing.DISARMED
    # Ignored services also keep the master active (CRM.pm, `allowed_to_get_idle`).
    has_services = any(row.get("type") == "service" for row in found)
    if not watched and not has_services:
        return Fencing.UNUSED
    if state is not None:
        return Fencing.ARMED
    return Fencing.ALWAYS_ARMED if has_services else Fencing.GOING_IDLE
