"""Decides which devices, directories and volumes a guest gets back on its node."""

import re
from collections.abc import Collection, Iterator, Mapping
from datetime import timedelta

from attrs import Factory, define, evolve, frozen

from provd.cluster.guests.restore_volumes.slots import is_cloud_init
from provd.domain.recovery.failback import Line, OldVolume, RescuedGuest, UnusedVolume
from provd.domain.recovery.old_volume_names import is_dated
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

CLOCKS_DIFFER = timedelta(minutes=5)

_SLOTS = {"mp": 256, "dev": 256, "unused": 256, "scsi": 31, "virtio": 16, "sata": 6, "ide": 4, "net": 32}
_SLOTS |= {"usb": 5, "hostpci": 16, "serial": 4, "parallel": 3, "virtiofs": 10}
_BY_POSITION = re.compile(r"/sys/bus/pci/|/dev/(sd[a-z]|nvme\d|disk/by-path/)")
"""Matches paths that name a device by position. On another machine, that can be its system disk or NIC."""


@frozen(kw_only=True)
class HomeNode:
    """The volumes, devices and shares that the original node of rescued guests has now."""

    node: str
    machine: str = ""
    storages: Mapping[str, StorageDefinition] = Factory(dict)
    listed: Mapping[str, Mapping[str, int]] = Factory(dict)
    """The volumes with their times, of each storage that has answered."""
    errors: Mapping[str, str] = Factory(dict)
    """The error of each storage that has not answered."""
    in_use: frozenset[str] = frozenset()
    """The volumes that a guest has, or that a replication job keeps current."""
    absent: frozenset[str] = frozenset()
    usb: frozenset[str] = frozenset()
    mappings: frozenset[str] = frozenset()
    shares: frozenset[tuple[str, str]] = frozenset()
    """Other nodes, each with a directory that is on a mounted share both there and here."""

    def has(self, volume: str) -> bool | None:
        """Whether the node has this volume, or None if its storage does not answer."""
        listed = self.listed.get(volume.partition(":")[0])
        return None if listed is None else volume in listed

    def why_silent(self, storage: str) -> str:
        """Return the error of a storage that has not answered, in parentheses. Empty without an error."""
        return f" ({self.errors[storage]})" if storage in self.errors else ""

    def verified(self, volume: OldVolume, guest: RescuedGuest) -> OldVolume | None:
        """Return an old volume, updated with whether it exists and whether it is newer than the rescue.

        None if it is gone or in use, so that its name no longer means an old volume.
        """
        if volume.name in self.in_use or self.has(volume.name) is False:
            return None
        if not self.has(volume.name):
            return volume
        if is_dated(volume.name, guest.at):  # Renaming a file changes its time.
            return evolve(volume, may_be_dead=False)
        at = self.listed[volume.name.partition(":")[0]][volume.name]
        return evolve(volume, may_be_dead=False, is_newer=at > (guest.at + CLOCKS_DIFFER).timestamp())


@define
class ReturnedDevices:
    """The devices, directories and volumes that a guest gets back on its node, and those that it does not."""

    lines: list[Line] = Factory(list)
    """The lines to add to its configuration."""
    returned: list[str] = Factory(list)
    """The keys that those lines had."""
    waiting: list[Line] = Factory(list)
    """The lines that a later failback can attach."""
    lacks: list[str] = Factory(list)
    """A sentence for each thing that it does not get back."""
    notes: list[str] = Factory(list)


def is_same_guest(guest: RescuedGuest, stored: StoredGuest) -> bool:
    """Whether the cluster's guest may be the one that was rescued, and not another one that reuses its ID."""
    return guest.kind == stored.kind and GuestConfig(guest.settings, False).is_of(stored.config) is not False


def config_of(line: Line) -> GuestConfig:
    """Parse one key and value as a guest configuration."""
    return GuestConfig.parse(f"{line[0]}: {line[1]}")


def paths_of(line: Line) -> Iterator[str]:
    """Yield the paths of the bridges, devices and directories that a node needs for this line."""
    (key, value) = line
    config = config_of(line)
    needs = config.needs(0)
    yield from (f"/sys/class/net/{name}" for name in needs.bridges)
    yield from needs.paths - needs.optional_paths
    yield from (volume.name for volume in config.volumes() if volume.name.startswith("/"))
    if key.startswith(("serial", "parallel")) and value.startswith("/"):
        yield value
    if key.startswith("hostpci"):
        for address in filter(None, config.options(key, "host").get("host", "").lower().split(";")):
            domain = "0000:" if address.count(":") < 2 else ""
            function = ".0" if "." not in address else ""
            yield f"/sys/bus/pci/devices/{domain}{address}{function}"


def volumes_of(line: Line) -> list[str]:
    """Return the IDs of the volumes and snippets that this configuration line refers to."""
    config = config_of(line)
    return [*(volume.name for volume in config.volumes() if volume.storage), *config.needs(0).snippets]


def mapping_of(line: Line) -> str:
    """Return the resource mapping that this configuration line uses, like `usb:zigbee`, or ""."""
    key = line[0]
    config = config_of(line)
    if name := config.options(key).get("mapping"):
        return f"{'usb' if key.startswith('usb') else 'pci'}:{name}"
    return next((device.path for device in config.paths() if device.is_mapped), "")


def returned_devices(guest: RescuedGuest, stored: StoredGuest, home: HomeNode) -> ReturnedDevices:
    """Decide which of the lines that a rescued guest has left it gets back now, later or never.

    `guest` must have only verified volumes.
    """
    devices = ReturnedDevices()
    now = dict(stored.config.settings)
    unused = [(volume.key, volume.name) for volume in guest.volumes if volume.key.startswith("unused")]
    for line in dict.fromkeys([*guest.left, *unused]):
        key, value = line
        if _has_already(stored, line, home):
            continue
        title = f"{key} ({value.partition(',')[0]})"
        slot = _slot(line, now)
        if why := _why_never(guest, line, home):
            devices.lacks.append(f"{title} is not attached, because {why}.")
        elif why := _why_not_now(line, home, now) or ("" if slot else "its place is taken"):
            devices.lacks.append(
                f"{title} is not attached, because {why}. Correct that, and return it again. To do without "
                f"it, run `provd host return {home.node.lower()} --stay {guest.vmid}` when the guest is home."
            )
            devices.waiting.append(line)
        else:
            now[slot] = value
            devices.lines.append((slot, value))
            devices.returned.append(key)
            devices.notes.append(f"It gets {title} back{f' as {slot}' if slot != key else ''}.")
            devices.notes += _cautions(line, home)
    return evolve(devices, lacks=_escaped(devices.lacks), notes=_escaped(devices.notes))


def _escaped(sentences: list[str]) -> list[str]:
    """Return the sentences as single lines that are safe to print, each of a limited length."""
    return [one_line(sentence, 2000) for sentence in sentences]


def lines_to_swap_in(unused_volumes: Collection[UnusedVolume], stored: StoredGuest) -> list[Line]:
    """Return the configuration lines that put these old volumes back into their slots.

    A volume that is in such a slot becomes an unused disk.
    """
    lines: dict[str, str] = {}
    current = {
        volume.key: volume.name
        for volume in stored.config.volumes()
        if volume.storage and not volume.is_cdrom
    }
    for unused in unused_volumes:
        key, value = line = unused.volume.key, unused.guest.settings[unused.volume.key]
        lines[key if key in current else _slot(line, {**stored.config.settings, **lines}) or key] = value
    for name in [current[key] for key in lines if key in current]:
        lines[_slot(("unused0", name), {**stored.config.settings, **lines})] = name
    return list(lines.items())


def _is_local(volume: str, home: HomeNode) -> bool:
    """Whether the volume's storage is not shared, or is unknown."""
    storage = home.storages.get(volume.partition(":")[0])
    return storage is None or not storage.is_shared


def _disk_of(line: Line) -> str:
    """Return the volume ID of the disk in this configuration line, or an empty string if it has none."""
    return next(
        (volume.name for volume in config_of(line).volumes() if volume.storage and not volume.is_cdrom), ""
    )


def _has_already(stored: StoredGuest, line: Line, home: HomeNode) -> bool:
    """Whether the guest already has the disk, NIC or device of this line, perhaps under another key."""
    key, value = line
    if disk := _disk_of(line):
        # A restored volume of another slot can have got its name.
        is_there = any((volume.key, volume.name) == (key, disk) for volume in stored.config.volumes())
        is_there = is_there or (key in stored.config.settings and value in stored.config.settings.values())
        return is_there and (stored.node == home.node or not _is_local(disk, home))
    own = config_of(line).addresses
    bus = key.rstrip("0123456789")
    return bool(own & stored.config.addresses) or any(
        (other.rstrip("0123456789"), set(text.split(","))) == (bus, set(value.split(",")))
        for other, text in (*stored.config.settings.items(), *stored.config.raw)
    )


def _why_never(guest: RescuedGuest, line: Line, home: HomeNode) -> str:
    """Return why the guest can never get this configuration line back, or an empty string."""
    if guest.machine != home.machine and any(_BY_POSITION.match(path) for path in paths_of(line)):
        return f"{home.node} is another machine now, on which it can be another device. Add it in Proxmox VE"
    if any(":iso/" in volume and home.has(volume) is False for volume in volumes_of(line)):
        return f"{home.node} no longer has that CD image"
    if not (disk := _disk_of(line)):
        return ""
    old = next((volume for volume in guest.volumes if volume.name == disk), None)
    if disk in home.in_use or home.has(disk) is False or (old is None and _is_local(disk, home)):
        return f"{home.node} no longer has that volume, or you have discarded it"
    return "the volume with that name is newer than the rescue" if old and old.is_newer else ""


def _why_not_now(line: Line, home: HomeNode, now: Mapping[str, str]) -> str:
    """Return what has to be corrected before the guest can get this line back, or an empty string."""
    if absent := sorted(home.absent.intersection(paths_of(line))):
        return f"{' and '.join(absent)} is missing or not mounted on {home.node}"
    if (mapping := mapping_of(line)) and mapping not in home.mappings:
        return f"{home.node} lacks the mapping {mapping}"
    for volume in (name for name in volumes_of(line) if not home.has(name)):
        if home.has(volume) is None:
            storage = volume.partition(":")[0]
            return f"the storage {storage} does not answer on {home.node}{home.why_silent(storage)}"
        if not any(map(is_cloud_init, config_of(line).volumes())):  # A start creates that drive.
            return f"{home.node} lacks {volume}"
    if path := _mount_point(line):
        return next(
            (f"{other[0]} is mounted at {path} now" for other in now.items() if _mount_point(other) == path),
            "",
        )
    return ""


def _mount_point(line: Line) -> str:
    """Return the path at which an `mpN` line is mounted in its container. Empty for any other line."""
    return config_of(line).options(line[0]).get("mp", "").rstrip("/") if line[0].startswith("mp") else ""


def _slot(line: Line, now: Mapping[str, str]) -> str:
    """Return the key under which a line can be added: its own, or a free one on its bus.

    Empty without one.
    """
    key = line[0]
    bus = line[0].rstrip("0123456789")
    if key.startswith("lxc.") or now.get(key, "none").partition(",")[0] == "none":
        return key
    return next((f"{bus}{n}" for n in range(_SLOTS.get(bus, 0)) if f"{bus}{n}" not in now), "")


def _cautions(line: Line, home: HomeNode) -> Iterator[str]:
    """Yield warnings for attaching this line: a mount point hides files, or a USB device is unplugged."""
    if path := _mount_point(line):
        yield f"That hides the files which it has written to {path} since its rescue. They are not deleted."
    device = config_of(line).options(line[0], "host").get("host", "").lower().replace("0x", "")
    if line[0].startswith("usb") and device not in ("", "spice", *home.usb):
        yield f"The USB device {device} is not plugged into {home.node}. The guest starts without it."
