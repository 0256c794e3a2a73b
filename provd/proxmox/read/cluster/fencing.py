"""Reads whether HA resets a node that loses its quorum (pve-ha-manager 5.2, API2/HA/Status.pm)."""

import re
from enum import Enum, auto

from provd.proxmox.api.client import HA_STATUS, ApiClient
from provd.proxmox.api.responses import unexpected
from provd.proxmox.read.cluster.survey_parse import ha_rows

# The second form is that of releases before 9.2. An empty node in maintenance has closed its watchdog.
_WATCHED = re.compile(r"watchdog active|\(active, (?!watchdog)")


class Fencing(Enum):
    """The state of the HA watchdogs, which reset a node that loses its quorum."""

    UNUSED = auto()
    ARMED = auto()
    """The watchdogs are active, or are still being disarmed."""
    ALWAYS_ARMED = auto()
    """HA has services and cannot be disarmed, as before Proxmox VE 9.2."""
    GOING_IDLE = auto()
    """HA cannot be disarmed, but has no services. Its watchdogs close within 15 minutes."""
    DISARMED = auto()


async def read_fencing(api: ApiClient, node: str, ha_reply: object = None) -> Fencing:
    """Return the state of the cluster's HA watchdogs before a reboot of `node`.

    The watchdog of `node` does not count once HA is disarmed. `ha_reply` is an HA status that was just read,
    and saves the request. Raises `ClusterFailed`.
    """
    asked = f"{api.name}{HA_STATUS}"
    status = ha_rows(ha_reply or await api.get(HA_STATUS), asked)
    if any(row["type"] in ("master", "lrm") and not row.get("status") for row in status):
        raise unexpected(asked, "a manager without a status")
    state = next((row.get("armed-state") for row in status if row.get("type") == "fencing"), None)
    watched = [row for row in status if _WATCHED.search(str(row.get("status")))]
    if state == "disarmed":
        # The master stays active without its watchdog.
        late = [row for row in watched if row.get("type") == "lrm" and row.get("node") != node]
        return Fencing.ARMED if late else Fencing.DISARMED
    # Ignored services also keep the master active (CRM.pm, `allowed_to_get_idle`).
    has_services = any(row.get("type") == "service" for row in status)
    if not watched and not has_services:
        return Fencing.UNUSED
    if state is not None:
        return Fencing.ARMED
    return Fencing.ALWAYS_ARMED if has_services else Fencing.GOING_IDLE
