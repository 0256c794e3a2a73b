"""Finds what another node lacks to run a guest, apart from its disks."""

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import takewhile

from attrs import evolve

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.migration import Capacity, Needs
from provd.domain.recovery.rescue import Loss
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.rescue.facts import RescueFacts

_PORT = re.compile(r"(usb|hostpci|serial|parallel)\d+")
_NAMES_ONE_DEVICE = re.compile(r"/dev/\w+/by-id/")
"""Another node only has such a path if the owner has plugged the same device into it."""
_VENDORS = {"AuthenticAMD": "EPYC|Opteron|phenom", "GenuineIntel": "well|lake|Bridge|Rapids|Forest"}
_LEVEL_FLAGS = frozenset({"sse4_2", "aes", "avx2", "avx512f"})


def lacking(facts: RescueFacts, config: GuestConfig, node: str, has: Capacity) -> Iterator[Loss]:
    """Yield a loss for each setting, such as a passed-through device, that cannot work on `node`.

    The guest can be rescued without these settings. A key can occur more than once.
    """
    found = list(_lacking_lines(facts, config, node, has))
    yield from (loss for _, loss in found)
    lost = {line for line, _ in found}
    kept = config.without([loss.key for _, loss in found]).raw
    for key, value in (line for line in config.raw if line not in lost and line not in kept):
        yield Loss(key, f"{value.split()[0]} is dropped too")


def _lacking_lines(
    facts: RescueFacts, config: GuestConfig, node: str, has: Capacity
) -> Iterator[tuple[tuple[str, str], Loss]]:
    """Yield each configuration line that cannot work on `node`, as (key, value), together with its loss."""
    for key, value in dict.fromkeys((*config.settings.items(), *config.raw)):
        line, needs = _parsed(key, value)
        reasons = [f"{node} lacks {feature}" for feature in needs.missing(has.processor, has, live=False)]
        reasons += [
            *_ports(facts, line, key, node),
            *_paths(facts, line, node, has),
            *_drives(facts, line, node),
        ]
        yield from (((key, value), Loss(key, reason)) for reason in reasons)


@lru_cache(maxsize=256)
def _parsed(key: str, value: str) -> tuple[GuestConfig, Needs]:
    """Parse one configuration line, and return it with what it needs of a node, except CPU type and paths.

    It is cached, because each line is compared with each node.
    """
    line = GuestConfig.parse(f"{key}: {value}")
    return line, evolve(line.needs(0), cpu_type="", paths=frozenset())


def _ports(facts: RescueFacts, line: GuestConfig, key: str, node: str) -> Iterator[str]:
    """Yield why a passed-through USB, PCI, serial or parallel device is not available on `node`.

    Only mapped devices can move. The same address on another node is another device, which can be the
    controller of its own disks.
    """
    if (port := _PORT.fullmatch(key)) is None:
        return
    options = line.options(key, "host")
    if mapping := options.get("mapping"):
        if (node, f"{port[1].removeprefix('host')}:{mapping}") not in facts.offers.mappings:
            yield f"the mapping {mapping} has no device on {node}"
    elif (device := options.get("host", "")).lower() not in ("spice", "socket"):
        yield f"{device} is a device of {facts.node}"


def _paths(facts: RescueFacts, line: GuestConfig, node: str, has: Capacity) -> Iterator[str]:
    """Yield why each host path or directory mapping in this line is not available on `node`."""
    for path in line.paths():
        if path.is_mapped:
            if (node, path.path) not in facts.offers.mappings:
                yield f"the mapping {path.path.removeprefix('dir:')} has no directory on {node}"
        elif not path.is_common and not _NAMES_ONE_DEVICE.match(path.path):
            yield f"{path.path} belongs to {facts.node}"
        elif path.path not in has.paths and not (path.optional and path.is_common):
            yield f"{node} lacks {path.path}"


def _drives(facts: RescueFacts, line: GuestConfig, node: str) -> Iterator[str]:
    """Yield why each CD drive, CD image or cloud-init drive in this line is not available on `node`."""
    for drive in line.volumes():
        if not drive.is_cdrom or drive.name == "none":
            continue
        if not drive.storage:
            yield f"{drive.name} is a drive or file of {facts.node}"
        elif ":iso/" in drive.name:
            if (node, drive.name) not in facts.present:
                yield f"{node} cannot read the CD image {drive.name}, so that drive is empty"
        elif not facts.is_active(node, drive.storage):
            yield f"{node} lacks the storage {drive.storage} of its cloud-init drive"


def idle_images(guest: StoredGuest) -> set[str]:
    """Return the keys of the drives with a CD image that the guest does not try before its boot disk."""
    if not (disk := boot_disk(guest)):
        return set()
    drives = {volume.key for volume in guest.config.volumes() if volume.is_cdrom and ":iso/" in volume.name}
    boot = guest.config.options("boot", "legacy")
    if "order" in boot:
        return drives.difference(takewhile(lambda key: key != disk, boot["order"].split(";")))
    # In the old notation, `c` is the disk, and `d` each CD drive.
    return set() if "d" in boot.get("legacy", "").partition("c")[0] else drives


def why_cpu_unfit(facts: RescueFacts, config: GuestConfig, node: str, has: Capacity) -> str:
    """Return why the node's CPU cannot run this VM (cores or features), or an empty string if it can.

    Containers need no such check: they simply get fewer cores.
    """
    sockets, cores = (config.settings.get(key, "1") for key in ("sockets", "cores"))
    needed = int(sockets) * int(cores) if (sockets + cores).isdecimal() else 1
    if needed > facts.offers.cores.get(node, needed):
        return f"{node} has too few cores ({facts.offers.cores[node]}, {needed} needed)"
    if not has.processor.flags or not is_true(config.settings.get("kvm", "1")):
        return ""
    # The guest has run on the dead node, so its CPU type tells enough about that processor.
    needs = Needs(cpu_type=config.needs(0).cpu_type)
    vendors = (name for name, types in _VENDORS.items() if re.search(types, needs.cpu_type))
    old = evolve(has.processor, vendor=next(vendors, has.processor.vendor), flags=_LEVEL_FLAGS)
    return "".join(f"{node} lacks {feature}" for feature in needs.missing(old, has, live=False))
