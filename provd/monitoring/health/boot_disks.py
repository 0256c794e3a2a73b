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
from provd.system.ssh.ssh_client import Completed

ESP = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b"
SMALLEST = 256 << 20
"""The type and the size that proxmox-boot-tool requires of a partition."""
# When a lack of bootable disks is read again, and when it is notified. A kernel may have been half installed.
AGAIN = timedelta(minutes=40)
GRACE = timedelta(hours=1)


_MANUAL = "Follow `provd manual boot-disks`."
_SCRIPT = files(__package__).joinpath("boot_disks.sh").read_text()
COMMAND = shell('r="${PROVD_ROOT:-}"\n' + LOADER + _SCRIPT, ESP)


@frozen
class _Device:
    """A block device of the node, as boot_disks.sh lists it."""

    path: str
    parent: str
    size: int
    type: str
    filesystem: str
    uuid: str
    partition_id: str


def parse_boot_gap(done: Completed) -> BootGap | None:
    """Parse the output of boot_disks.sh into which disks of the root file system can boot and which cannot.

    Return None if enough can. Raises `ClusterFailed`.
    """
    facts = named_facts(done)
    if not facts["needed"]:
        return None
    layers = _pairs(facts["layer"])
    devices = [_device(line) for line in dict.fromkeys(facts["device"])]
    disks = sorted(path for path, kind in layers.items() if kind == "disk")
    if not disks or not all(map(str.isdecimal, facts["needed"])):
        raise ClusterFailed("it does not name the disks of its root file system")
    synced = _pairs(facts["synced"])
    states = _pairs(facts["plain"]) | synced
    # Of cloned partitions with one UUID, only one gets the new kernels.
    sound = {device.uuid: device.parent for device in reversed(devices) if states.get(device.uuid) == "sound"}
    plain = set(_pairs(facts["loader_on"])) - {device.parent for device in devices if device.uuid in synced}
    bootable = {*sound.values(), *plain}
    needed = min(len(disks), *map(int, facts["needed"]))
    if len(bootable) >= needed:
        return None
    usable = [
        device for device in devices if device.path not in layers and _is_usable(device, devices, states)
    ]
    return BootGap(
        bootable=tuple(sorted(bootable)),
        needed=needed,
        others=tuple(_unbootable(disk, usable, devices) for disk in disks if disk not in bootable),
        uses_grub=bool(facts["grub"]),
        uses_boot_tool=bool(synced),
    )


def _pairs(lines: Sequence[str]) -> dict[str, str]:
    """Split each line at its first space, and return the rest by the first word."""
    return {key: value for key, _, value in (one_line(line).partition(" ") for line in lines)}


def _device(line: str) -> _Device:
    """Parse one line of the script's list of block devices. Raises `ClusterFailed`."""
    match [one_line(word) for word in line.split(" ")]:
        case [path, parent, size, kind, filesystem, uuid, partition_id] if (size or "0").isdecimal():
            return _Device(path, parent, int(size or 0), kind, filesystem, uuid, partition_id)
    raise ClusterFailed("provd does not understand its list of disks")


def _is_usable(device: _Device, devices: Sequence[_Device], states: Mapping[str, str]) -> bool:
    """Whether the partition can become a boot partition: a large enough ESP that is blank, or has a FAT file
    system of its own that can be mounted.
    """
    if device.type != ESP or device.size < SMALLEST or any(other.parent == device.path for other in devices):
        return False
    is_unique = sum(other.uuid == device.uuid for other in devices) == 1
    return not device.filesystem or (
        device.filesystem == "vfat" and is_unique and states.get(device.uuid) != ""
    )


def _unbootable(disk: str, usable: Sequence[_Device], devices: Sequence[_Device]) -> UnbootableDisk:
    """Describe a disk that cannot boot, with a partition on it that could be set up for booting, if any.

    The partition is named by its PARTUUID: the advice may be followed after a reboot, when /dev/sdb2 is
    another one.
    """
    for device in usable:
        if device.parent == disk and sum(other.partition_id == device.partition_id for other in devices) == 1:
            path = f"/dev/disk/by-partuuid/{device.partition_id}"
            return UnbootableDisk(name=disk, partition=path, is_blank=not device.filesystem)
    return UnbootableDisk(name=disk)


def of_boot_disks(reports: Collection[NodeReport]) -> Iterator[Finding]:
    """Yield an alert for each node with redundant system disks of which too few can boot.

    It is undecided while the node's pools are degraded or unreadable.
    """
    for report in reports:
        name = report.name
        reading = report.reading
        gap = report.reading.boot_gap
        if reading.degraded or reading.pools_error:
            yield Unseen(name="boot_disks", subject=name)
        elif gap is not None:
            lack = "provd finds none of them ready to boot it"
            if gap.bootable:
                lack = f"only {listed(gap.bootable)} can boot it"
            message = f"The system of {name} is on redundant disks, but {lack}."
            # Names of disks change with a reboot, so the facts only count them.
            facts = [f"at most {count}" for count in range(len(gap.bootable), gap.needed)]
            yield Alert(
                name="boot_disks",
                subject=name,
                host=report.host,
                message=message,
                action=evolve(CHECK_CLUSTER, advice=_repair_advice(name, gap)),
                facts=frozenset(facts),
                can_accept=True,
                grace=GRACE,
            )


def _repair_advice(name: str, gap: BootGap) -> str:
    """Return the advice for making the other disks of the node bootable, with the commands if there are any.

    Without --force, `format` refuses a partition that has got a file system since.
    """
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
        f"There is no usable boot partition on {listed([disk.name for disk in gap.others])}. Format nothing "
        f"there, because that can erase data. {_MANUAL}"
    )
