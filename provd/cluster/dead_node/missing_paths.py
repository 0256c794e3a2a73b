"""Names the bridges, devices and directories without which a guest cannot start, each with a next step."""

import re
import shlex

from provd.domain.failures import NoAnswer
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read import guests
from provd.proxmox.read.guest_config import GuestConfig, is_runtime_path
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import Probe


async def missing_paths(probe: Probe, guest: StoredGuest) -> list[str]:
    """Return a sentence with advice for each bridge, device or directory of the guest that its node lacks.

    If the node does not answer, the list is empty, because each start checks again.
    """
    if not (names := dict(guests.needed_paths(guest))):
        return []
    absent = await probe.ask([guest.node], guests.read_absent, tuple(names))
    if isinstance(absent, NoAnswer) or not absent:
        return []
    unmounted = await probe.ask([guest.node], guests.read_unmounted, tuple(absent))
    return [
        f"It cannot start, because {guest.node} lacks {one_line(name)}. "
        + _advice(guest, path, may_be_unmounted=isinstance(unmounted, NoAnswer) or path in unmounted)
        for path, name in names.items()
        if path in absent
    ]


def _advice(guest: StoredGuest, path: str, *, may_be_unmounted: bool) -> str:
    """Return what the owner can do about a bridge, device or directory that the guest's node lacks."""
    if path.startswith("/sys/class/net/"):
        return "Create it under System > Network in Proxmox VE, or give the guest another bridge."
    if path.startswith("/dev/"):
        step = "Connect that device and load its driver"
    elif may_be_unmounted:
        step = "Mount its disk or share"
    elif is_runtime_path(path):
        step = "Start the service that creates it"
    elif _is_mounted_directory(guest, path) and path == one_line(path):
        return (
            f"Run `mkdir -p {shlex.quote(path)}` on {guest.node}, and give it its former owner. "
            "If you have a copy of its data, put that back before the start."
        )
    else:
        step = "Put it back"
    return f"{step}, or remove its line from {guest.file_on(guest.node)}."


def _is_mounted_directory(guest: StoredGuest, path: str) -> bool:
    """Whether a container mounts the path with `lxc.mount.entry`, and nothing says that it is a file."""
    entries = tuple(
        (key, value)
        for key, value in guest.config.raw
        if key == "lxc.mount.entry" and not re.search(r"\bcreate=file\b", value)
    )
    return any(mount.path == path for mount in GuestConfig({}, False, entries).paths())
