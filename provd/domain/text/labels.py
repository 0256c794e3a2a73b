"""The words that pages and commands use for the states, checks and saved files of the API."""

from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootChoice

STATES: dict[str, str] = {
    State.PXE_READY: "waiting for boot",
    State.PXE_BOOTED: "starting installer",
    State.FIRST_BOOT: "setting up",
    "maintenance": "in maintenance",
    "restarting": "rebooting",
    "well": "healthy",
}
"""The labels for the states of hosts, and for the health of nodes."""

BOOT_MODES = (
    (BootChoice.AUTO.value, "Auto: with provd's live system"),
    (BootChoice.ORIGINAL.value, "Original: needs the disk's serial number"),
)
"""The values of the setting `boot_mode`, with their labels."""

CHECKS = {
    "leftovers": "unfinished",
    "member": "node",
    "members": "nodes",
    "snapshot": "configuration backup",
    "cards": "network cards",
    "network-boot": "PXE boot",
    "network boot": "PXE boot",
    "secure boot": "Secure Boot",
    "restart": "reboot",
    "restore room": "capacity",
    "set aside": "protected volumes",
    "nic": "network card",
}


def state_words(state: str) -> str:
    """Return the label that people read for a state, or the state itself if it has none."""
    return STATES.get(state, state)


def check_words(name: str) -> str:
    """Return the label that people read for the name of a check, or the name itself if it has none."""
    return CHECKS.get(name, name)


def source_label(name: str) -> str:
    """Return the name of a configuration backup as people read it: `settings-12` for `snapshot-12`.

    The API accepts both.
    """
    return name.replace("snapshot", "settings")
