"""Whether a node still boots after it has lost as many disks as its root file system survives."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import timedelta
from importlib.resources import files

from attrs import evolve, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.health import BootGap, UnbootableDisk
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.host_os.apt.replies import named_facts
from provd.host_os.restore.kernel.drivers import LOADER
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport
from provd.proxmox.ssh.shell import shell
from provd.system.ssh import Completed

ESP = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b"
SMALLEST = 256 << 20
"""The type and the size that proxmox-boot-tool requires of a partition."""
AGAIN, GRACE = timedelta(minutes=40), timedelta(hours=1)
"""A gap is read again before it is notified, because a kernel may have been half installed."""

_MANUAL = "Follow “Boot disks” in `provd manual monitoring`."
_SCRIPT = files(__package__).joinpath("boot_disks.sh").read_text()
COMMAND = shell('r="${PROVD_ROOT:-}"\n' + LOADER + _SCRIPT, ESP)


@frozen
class _Device:
    path: str
    parent: str
    size: int
    type: str
    filesystem: str
    uuid: str
    partition_id: str


def parse_boot_gap(done: Completed) -> BootGap | None:
    """None: enough disks can boot. Raises `ClusterFailed`."""
    found = named_facts(done)
    if not found["needed"]:
        return None
    layers, devices = _pairs(found["layer"]), [_device(line) for line in dict.fromkeys(found["device"])]
    disks = sorted(path for path, kind in layers.items() if kind == "disk")
    if not disks or not all(map(str.isdecimal, found["needed"])):
        raise ClusterFailed("it does not name the disks of its root file system")
    synced = _pairs(found["synced"])
    states = _pairs(found["plain"]) | synced
    # Of cloned partitions with one UUID, only one gets the new kernels.
    sound = {one.uuid: one.parent for one in reversed(devices) if states.get(one.uuid) == "sound"}
    plain = set(_pairs(found["loader_on"])) - {one.parent for one in devices if one.uuid in synced}
    bootable = {*sound.values(), *plain}
    needed = min(len(disks), *map(int, found["needed"]))
    if len(bootable) >= needed:
        return None
    usable = [one for one in devices if one.path not in layers and _is_usable(one, devices, states)]
    return BootGap(
        bootable=tuple(sorted(bootable)),
        needed=needed,
        others=tuple(_unbootable(disk, usable, devices) for disk in disks if disk not in bootable),
        uses_grub=bool(found["grub"]),
        uses_boot_tool=bool(synced),
    )


def _pairs(lines: Sequence[str]) -> dict[str, str]:
    return {key: value for key, _, value in (one_line(line).partition(" ") for line in lines)}


def _device(line: str) -> _Device:
    match [one_line(word) for word in line.split(" ")]:
        case [path, parent, size, kind, filesystem, uuid, partition_id] if (size or "0").isdecimal():
            return _Device(path, parent, int(size or 0), kind, filesystem, uuid, partition_id)
    raise ClusterFailed("provd does not understand its list of disks")


def _is_usable(device: _Device, devices: Sequence[_Device], states: Mapping[str, str]) -> bool:
    """It is meant for booting, and is blank or has a file system of its own that can be mounted."""
    if device.type != ESP or device.size < SMALLEST or any(one.parent == device.path for one in devices):
        return False
    is_unique = sum(one.uuid == device.uuid for one in devices) == 1
    return not device.filesystem or (
        device.filesystem == "vfat" and is_unique and states.get(device.uuid) != ""
    )


def _unbootable(disk: str, usable: Sequence[_Device], devices: Sequence[_Device]) -> UnbootableDisk:
    """The advice may be followed after a restart, when /dev/sdb2 is another partition."""
    for one in usable:
        if one.parent == disk and sum(other.partition_id == one.partition_id for other in devices) == 1:
            path = f"/dev/disk/by-partuuid/{one.partition_id}"
            return UnbootableDisk(name=disk, partition=path, is_blank=not one.filesystem)
    return UnbootableDisk(name=disk)


def of_boot_disks(reports: Collection[NodeReport]) -> Iterator[Finding]:
    for report in reports:
        name, reading, gap = report.name, report.reading, report.reading.boot_gap
        if reading.degraded or reading.pools_error:
            yield Unseen(name="boot_disks", subject=name)
        elif gap is not None:
            lack = "provd finds none of them ready to boot it"
            if gap.bootable:
                lack = f"only {listed(gap.bootable)} can boot it"
            message = f"The system of {name} is on redundant disks, but {lack}."
            # Names of disks change with a restart, so the facts only count them.
            facts = [f"at most {count}" for count in range(len(gap.bootable), gap.needed)]
            yield Alert(
                name="boot_disks",
                subject=name,
                host=report.host,
                message=message,
                action=evolve(CHECK_CLUSTER, advice=_repair(name, gap)),
                facts=frozenset(facts),
                can_accept=True,
                grace=GRACE,
            )


def _repair(name: str, gap: BootGap) -> str:
    """Without --force, `format` refuses a partition that has got a file system since."""
    if not gap.uses_boot_tool:  # After its first `init`, it writes no pin to the menu of the other disks.
        return (
            f"{name} boots without proxmox-boot-tool, so install its own boot loader on each disk. {_MANUAL}"
        )
    commands = []
    for disk in gap.others:
        if disk.is_blank:
            commands.append(f"`proxmox-boot-tool format {disk.partition}`")
        if disk.partition:
            commands.append(f"`proxmox-boot-tool init {disk.partition}{' grub' if gap.uses_grub else ''}`")
    if commands:
        return f"On {name}, run {', then '.join(commands)}."
    return (
        f"There is no usable boot partition on {listed([one.name for one in gap.others])}. Format nothing "
        f"there, because that can erase data. {_MANUAL}"
    )
