"""Decides which devices, directories and volumes a guest gets back on its node."""

import re
from collections.abc import Collection, Iterator, Mapping
from datetime import timedelta

from attrs import Factory, define, evolve, frozen

from provd.cluster.guests.restore_volumes.slots import is_cloud_init
from provd.domain.recovery.failback import Line, OldVolume, RescuedGuest, Spare
from provd.domain.recovery.old_volume_names import is_dated
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

CLOCKS_DIFFER = timedelta(minutes=5)

_SLOTS = {"mp": 256, "dev": 256, "unused": 256, "scsi": 31, "virtio": 16, "sata": 6, "ide": 4, "net": 32}
_SLOTS |= {"usb": 5, "hostpci": 16, "serial": 4, "parallel": 3, "virtiofs": 10}
_BY_POSITION = re.compile(r"/sys/bus/pci/|/dev/(sd[a-z]|nvme\d|disk/by-path/)")
"""On another machine, such a path can be its system disk or its network card."""


@frozen(kw_only=True)
class HomeNode:
    """What the node has now."""

    node: str
    machine: str = ""
    storages: Mapping[str, StorageDefinition] = Factory(dict)
    listed: Mapping[str, Mapping[str, int]] = Factory(dict)
    """The volumes with their times, of each storage that has answered."""
    errors: Mapping[str, str] = Factory(dict)
    """Of the other storages."""
    in_use: frozenset[str] = frozenset()
    """Those that a guest has, or that a replication job keeps current."""
    absent: frozenset[str] = frozenset()
    usb: frozenset[str] = frozenset()
    mappings: frozenset[str] = frozenset()
    shares: frozenset[tuple[str, str]] = frozenset()
    """Other nodes, each with a directory that is on a mounted share both there and here."""

    def has(self, volume: str) -> bool | None:
        """None: its storage does not answer."""
        listed = self.listed.get(volume.partition(":")[0])
        return None if listed is None else volume in listed

    def why_silent(self, storage: str) -> str:
        return f" ({self.errors[storage]})" if storage in self.errors else ""

    def verified(self, volume: OldVolume, guest: RescuedGuest) -> OldVolume | None:
        """None: it is gone or in use, so its name no longer means an old volume."""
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
    lines: list[Line] = Factory(list)
    """For its configuration."""
    returned: list[str] = Factory(list)
    """The keys that those lines had."""
    waiting: list[Line] = Factory(list)
    """A later return can attach them."""
    lacks: list[str] = Factory(list)
    """A sentence for each thing that it does not get back."""
    notes: list[str] = Factory(list)


def is_same_guest(guest: RescuedGuest, stored: StoredGuest) -> bool:
    """IDs are used again."""
    return guest.kind == stored.kind and GuestConfig(guest.settings, False).is_of(stored.config) is not False


def config_of(line: Line) -> GuestConfig:
    return GuestConfig.parse(f"{line[0]}: {line[1]}")


def paths_of(line: Line) -> Iterator[str]:
    """What the node must have for this line."""
    (key, value), config = line, config_of(line)
    needs = config.needs(0)
    yield from (f"/sys/class/net/{name}" for name in needs.bridges)
    yield from needs.paths - needs.optional_paths
    yield from (one.name for one in config.volumes() if one.name.startswith("/"))
    if key.startswith(("serial", "parallel")) and value.startswith("/"):
        yield value
    if key.startswith("hostpci"):
        for one in filter(None, config.options(key, "host").get("host", "").lower().split(";")):
            yield f"/sys/bus/pci/devices/{'0000:' * (one.count(':') < 2)}{one}{'.0' * ('.' not in one)}"


def volumes_of(line: Line) -> list[str]:
    config = config_of(line)
    return [*(one.name for one in config.volumes() if one.storage), *config.needs(0).snippets]


def mapping_of(line: Line) -> str:
    """Like `usb:zigbee`."""
    key, config = line[0], config_of(line)
    if name := config.options(key).get("mapping"):
        return f"{'usb' if key.startswith('usb') else 'pci'}:{name}"
    return next((one.path for one in config.paths() if one.is_mapped), "")


def returned_devices(guest: RescuedGuest, stored: StoredGuest, home: HomeNode) -> ReturnedDevices:
    """`guest` has only verified volumes."""
    found, now = ReturnedDevices(), dict(stored.config.settings)
    unused = [(one.key, one.name) for one in guest.volumes if one.key.startswith("unused")]
    for line in dict.fromkeys([*guest.left, *unused]):
        key, value = line
        if _has_already(stored, line, home):
            continue
        title, slot = f"{key} ({value.partition(',')[0]})", _slot(line, now)
        if why := _why_never(guest, line, home):
            found.lacks.append(f"{title} is not attached, because {why}.")
        elif why := _why_not_now(line, home, now) or ("" if slot else "its place is taken"):
            found.lacks.append(
                f"{title} is not attached, because {why}. Correct that, and return it again. To do without "
                f"it, run `provd host return {home.node.lower()} --stay {guest.vmid}` when the guest is home."
            )
            found.waiting.append(line)
        else:
            now[slot] = value
            found.lines.append((slot, value))
            found.returned.append(key)
            found.notes.append(f"It gets {title} back{f' as {slot}' if slot != key else ''}.")
            found.notes += _cautions(line, home)
    return evolve(found, lacks=_escaped(found.lacks), notes=_escaped(found.notes))


def _escaped(sentences: list[str]) -> list[str]:
    return [one_line(sentence, 2000) for sentence in sentences]


def swapped(spares: Collection[Spare], stored: StoredGuest) -> list[Line]:
    """Each old volume takes its slot again. The one that was there becomes an unused disk."""
    lines: dict[str, str] = {}
    current = {one.key: one.name for one in stored.config.volumes() if one.storage and not one.is_cdrom}
    for one in spares:
        key, value = line = one.volume.key, one.guest.settings[one.volume.key]
        lines[key if key in current else _slot(line, {**stored.config.settings, **lines}) or key] = value
    for name in [current[key] for key in lines if key in current]:
        lines[_slot(("unused0", name), {**stored.config.settings, **lines})] = name
    return list(lines.items())


def _is_local(volume: str, home: HomeNode) -> bool:
    storage = home.storages.get(volume.partition(":")[0])
    return storage is None or not storage.is_shared


def _disk_of(line: Line) -> str:
    return next((one.name for one in config_of(line).volumes() if one.storage and not one.is_cdrom), "")


def _has_already(stored: StoredGuest, line: Line, home: HomeNode) -> bool:
    key, value = line
    if disk := _disk_of(line):
        # A restored volume of another slot can have got its name.
        is_there = any((one.key, one.name) == (key, disk) for one in stored.config.volumes())
        is_there = is_there or (key in stored.config.settings and value in stored.config.settings.values())
        return is_there and (stored.node == home.node or not _is_local(disk, home))
    own, bus = config_of(line).addresses, key.rstrip("0123456789")
    return bool(own & stored.config.addresses) or any(
        (other.rstrip("0123456789"), set(text.split(","))) == (bus, set(value.split(",")))
        for other, text in (*stored.config.settings.items(), *stored.config.raw)
    )


def _why_never(guest: RescuedGuest, line: Line, home: HomeNode) -> str:
    if guest.machine != home.machine and any(_BY_POSITION.match(one) for one in paths_of(line)):
        return f"{home.node} is another machine now, on which it can be another device. Add it in Proxmox VE"
    if any(":iso/" in one and home.has(one) is False for one in volumes_of(line)):
        return f"{home.node} no longer has that CD image"
    if not (disk := _disk_of(line)):
        return ""
    old = next((one for one in guest.volumes if one.name == disk), None)
    if disk in home.in_use or home.has(disk) is False or (old is None and _is_local(disk, home)):
        return f"{home.node} no longer has that volume, or you have given it up"
    return "the volume with that name is newer than the rescue" if old and old.is_newer else ""


def _why_not_now(line: Line, home: HomeNode, now: Mapping[str, str]) -> str:
    if absent := sorted(home.absent.intersection(paths_of(line))):
        return f"{' and '.join(absent)} is missing or not mounted on {home.node}"
    if (mapping := mapping_of(line)) and mapping not in home.mappings:
        return f"{home.node} lacks the mapping {mapping}"
    for volume in (one for one in volumes_of(line) if not home.has(one)):
        if home.has(volume) is None:
            storage = volume.partition(":")[0]
            return f"the storage {storage} does not answer on {home.node}{home.why_silent(storage)}"
        if not any(map(is_cloud_init, config_of(line).volumes())):  # A start creates that drive.
            return f"{home.node} lacks {volume}"
    if path := _mount_point(line):
        return next(
            (f"{it[0]} is mounted at {path} now" for it in now.items() if _mount_point(it) == path), ""
        )
    return ""


def _mount_point(line: Line) -> str:
    return config_of(line).options(line[0]).get("mp", "").rstrip("/") if line[0].startswith("mp") else ""


def _slot(line: Line, now: Mapping[str, str]) -> str:
    """Empty: there is none."""
    key, bus = line[0], line[0].rstrip("0123456789")
    if key.startswith("lxc.") or now.get(key, "none").partition(",")[0] == "none":
        return key
    return next((f"{bus}{n}" for n in range(_SLOTS.get(bus, 0)) if f"{bus}{n}" not in now), "")


def _cautions(line: Line, home: HomeNode) -> Iterator[str]:
    if path := _mount_point(line):
        yield f"That hides the files which it has written to {path} since its rescue. They are not deleted."
    device = config_of(line).options(line[0], "host").get("host", "").lower().replace("0x", "")
    if line[0].startswith("usb") and device not in ("", "spice", *home.usb):
        yield f"The USB device {device} is not plugged into {home.node}. The guest starts without it."
