"""Reads the hardware, the disk contents and the installation layout of a running node."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from importlib.resources import files

from attrs import astuple, evolve, frozen

from provd.domain.baremetal.gpus import Gpu, parse_gpus
from provd.domain.baremetal.hardware import Disk, Link, hardware_name
from provd.domain.baremetal.identity import Identity, real_serials, real_uuid
from provd.domain.disks.contents import CEPH as CEPH
from provd.domain.disks.contents import KINDS, LVM, NOTHING, ZFS, Content, content
from provd.domain.disks.contents import RUNNING_SYSTEM as RUNNING_SYSTEM
from provd.domain.disks.pool_member import PoolMember
from provd.domain.disks.volumes import identifies
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.provisioning.layout import Layout
from provd.domain.text.wording import listed
from provd.proxmox.read.node.layout import READ_LAYOUT, parse_layout, pool_disks
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

OWN_DIRECTORIES = ("/boot", "/boot/efi", "[SWAP]")
EFI_PARTITION = ("vfat", "", "")
"""The type, label and mount point of an EFI partition that is not mounted, as on systems with ZFS."""

_VOLUME = r'FSTYPE="([^"]*)" LABEL="[^"]*" MOUNTPOINT="[^"]*" TYPE="(?:disk|part)" UUID="([^"]+)"'

# One paragraph each for the firmware, every NIC and every disk. A bond replaces the MAC addresses of its
# NICs. A line with UNREAD names a program that has failed.
_DESCRIBE = """\
r="${PROVD_ROOT:-}"
# field KEY TEXT: prints the lines of the text as one value, with semicolons between them.
field() {
    printf '%s=' "$1"
    printf %s "$2" | {
        while IFS= read -r row; do printf '%s;' "$row"; done
        printf '%s\\n' "$row"
    }
}
for name in product_uuid product_name product_serial board_serial chassis_serial; do
    printf '%s=%s\\n' "$name" "$(tr '\\r\\n' '  ' 2>/dev/null <"$r/sys/class/dmi/id/$name")"
done
records() {
    key=$1; shift
    said="$("$@")" || echo "UNREAD=$1"
    field "$key" "$said"
}
records ROOT findmnt --noheadings --output SOURCE /
if [ -e "$r/var/lib/vz/dump" ]; then
    dots="$(find -H "$r/var/lib/vz/dump" -name 'vzdump-*' ! -name '*.log' ! -name '*.notes' \\
        ! -name '*.protected' -printf .)" || echo UNCOUNTED=find
    echo "BACKUPS=${#dots}"
fi
echo "BACKUPS_ON=$(findmnt --noheadings --output SOURCE --target /var/lib/vz/dump 2>/dev/null)"
! command -v pvs >/dev/null || records VOLUME_GROUPS pvs --noheadings --options pv_name,vg_name
"""
_ZFS_LABEL = files("provd.baremetal.live_system").joinpath("guest/zfs-label.sh").read_text()
DESCRIBE_GPUS = files("provd.baremetal.live_system").joinpath("guest/gpus.sh").read_text()
"""Defines the shell function `describe_gpus`."""
_DEVICES = """\
echo "GPUS=$(describe_gpus)"
for device in "$r"/sys/class/net/*/device; do
    card="${device%/device}"
    echo
    echo "INTERFACE=${card##*/}"
    echo "MAC=$(cat "$card/bonding_slave/perm_hwaddr" 2>/dev/null || cat "$card/address")"
    ! grep -qsE '^(1$|usb:)' "$card/addr_assign_type" "$device/modalias" || echo VOLATILE=1
done
for device in "$r"/sys/class/block/[!fs]*/device "$r"/sys/class/block/sd*/device; do
    [ -e "$device" ] || continue
    disk="${device%/device}"
    echo
    echo "SECTORS=$(cat "$disk/size")"
    echo "ROTATIONAL=$(cat "$disk/queue/rotational")"
    if ! udevadm info --query=property --name="/dev/${disk##*/}"; then
        # The hidden paths of an NVMe disk have no device file.
        [ ! -e "$r/dev/${disk##*/}" ] || echo UNREAD=udevadm
        continue
    fi
    records CONTENT lsblk --pairs --output NAME,FSTYPE,LABEL,MOUNTPOINT,TYPE,UUID "/dev/${disk##*/}"
    echo "ROOT_POOL=$(lsblk --raw --output KNAME,FSTYPE,LABEL "/dev/${disk##*/}" |
        sed -n 's/ zfs_member rpool$//p' | while read -r part; do pool_member "$r/dev/$part"; done | xargs)"
done
"""


def describe_command() -> str:
    """Return the command that prints a node's firmware IDs, installation layout, GPUs, NICs and disks."""
    return shell(_DESCRIBE + READ_LAYOUT + _ZFS_LABEL + DESCRIBE_GPUS + _DEVICES)


@frozen
class Machine:
    """What a running node reports. The names are untrusted text."""

    identity: Identity
    contents: Mapping[str, Sequence[Content]]
    """What is on each disk, by its device."""
    backups: int = 0
    """How many backups of guests are on the file systems of the running system."""
    layout: Layout | None = None
    unread: str = ""
    """Why provd does not know what is on its disks. Then it only has an identity."""
    gpus: tuple[Gpu, ...] | None = None


def parse_machine(done: Completed) -> Machine:
    """Parse the result of `describe_command`.

    If it failed, disks can be missing, so only the identity is kept.
    """
    machine = parse_description(done.stdout)
    if done.exit_status != 0:
        return Machine(machine.identity, {}, unread=f"its description ended with status {done.exit_status}")
    return machine


def parse_description(output: str) -> Machine:
    """Parse the output of `describe_command` into the node's identity, disk contents and layout."""
    firmware, *devices = (
        dict(line.partition("=")[::2] for line in paragraph.splitlines())
        for paragraph in output.split("\n\n")
    )
    serials = (firmware.get(f"{part}_serial", "") for part in ("product", "board", "chassis"))
    disks = (_disk(device) for device in devices if "CONTENT" in device)
    identity = Identity(
        uuid=real_uuid(firmware.get("product_uuid", "")) or "",
        serials=real_serials(map(hardware_name, serials)),
        product=hardware_name(firmware.get("product_name", "")),
        links=tuple(_links(devices)),
        disks=tuple(disk for disk in disks if disk.device),
    )
    names = _volume_groups(firmware.get("VOLUME_GROUPS", ""))
    root = firmware.get("ROOT", "")
    place = firmware.get("BACKUPS_ON", "")
    root_pool = root.partition("/")[0]
    same_group = root.startswith("/dev/mapper/") and place.partition("-")[0] == root.partition("-")[0]
    same_pool = root_pool and place.partition("/")[0] == root_pool
    erased = place in (root, "") or same_group or same_pool
    if erased and "UNCOUNTED" in firmware:  # Backups on a share or a data disk need no count.
        firmware["UNREAD"] = firmware["UNCOUNTED"]
    if failed := _failed_programs(firmware, devices):
        return Machine(identity, {}, unread=f"{listed(failed)} failed")
    members = firmware.get("MEMBERS", "").split(";")  # lsblk shows only one device of a btrfs as mounted.
    # A disk that has left the root pool, or is from an older one, has the same label.
    in_pool = pool_disks(firmware.get("POOL", ""), identity.disks)
    contents = {
        name: _contents(
            device["CONTENT"], names, root_pool if in_pool is None or name in in_pool else None, members
        )
        for device in devices
        if "CONTENT" in device and (name := hardware_name(device.get("DEVNAME")))
    }
    marked = [evolve(disk, system=RUNNING_SYSTEM in contents.get(disk.device, ())) for disk in identity.disks]
    layout = parse_layout(firmware, marked) if any(disk.system for disk in marked) else None
    backups = int(firmware.get("BACKUPS") or 0) if erased else 0
    return Machine(identity, contents, backups, layout, gpus=parse_gpus(firmware.get("GPUS")))


def _failed_programs(firmware: Mapping[str, str], devices: Sequence[Mapping[str, str]]) -> list[str]:
    """Return the names of the programs that failed or are missing, so that the disk contents are unknown.

    A card reader without a card holds nothing. A system without physical volumes needs no pvs.
    """
    failed = {
        part["UNREAD"] for part in (firmware, *devices) if "UNREAD" in part and part.get("SECTORS") != "0"
    }
    if "VOLUME_GROUPS" not in firmware and any(
        '"LVM2_member"' in device.get("CONTENT", "") for device in devices
    ):
        failed.add("pvs")
    return sorted(f"`{hardware_name(program)}`" for program in failed)


def _volume_groups(text: str) -> Mapping[str, str]:
    """Return the volume group of each physical volume, from the output of pvs.

    The keys are the names that lsblk uses, also for devices in /dev/mapper. A spare volume has an empty
    group.
    """
    rows = (record.strip().partition(" ") for record in text.split(";"))
    return {path.rpartition("/")[2]: group.strip() for path, _, group in rows}


def _disk(device: Mapping[str, str]) -> Disk:
    """Build a `Disk` from its paragraph in the output of `describe_command`."""
    sectors = device.get("SECTORS", "")
    size = int(sectors) * 512 if re.fullmatch("[0-9]{1,15}", sectors) else 0
    labels = tuple(map(PoolMember.parse, device.get("ROOT_POOL", "").split()))
    # The live system does not look into the volumes of a group.
    volumes = re.findall(_VOLUME, device["CONTENT"])
    return evolve(
        Disk.of_udev(device),
        size=size,
        rotational=device.get("ROTATIONAL") != "0",
        root_pool=labels,
        uuids=tuple(hardware_name(uuid) for kind, uuid in volumes if identifies(kind)),
    )


def _contents(
    text: str, groups: Mapping[str, str], root_pool: str | None, members: Sequence[str]
) -> Sequence[Content]:
    """Return what is on a disk, from the output of lsblk(8), without duplicates and empty entries."""
    found = (
        Content(*map(hardware_name, astuple(entry)))
        for entry in _file_systems(text, groups, root_pool, members)
    )
    return tuple(dict.fromkeys(entry for entry in found if entry != NOTHING))


def _file_systems(
    text: str, groups: Mapping[str, str], root_pool: str | None, members: Sequence[str]
) -> Iterator[Content]:
    """Yield the content of each device in the output of lsblk, except the boot and swap partitions.

    The root file system, the btrfs devices in `members` and the parts of `root_pool` count as
    `RUNNING_SYSTEM`.
    """
    pattern = r'NAME="(.*?)" FSTYPE="(.*?)" LABEL="(.*?)" MOUNTPOINT="(.*?)"'
    for name, kind, label, mounted in re.findall(pattern, text):
        if (
            mounted == "/"
            or (kind == "btrfs" and name in members)
            or (kind == ZFS and label and label == root_pool)
        ):
            yield RUNNING_SYSTEM
        elif kind == LVM:
            yield content(kind, groups.get(name, ""))
        elif kind in KINDS:
            yield content(kind, label)
        elif mounted not in OWN_DIRECTORIES and (kind, label, mounted) != EFI_PARTITION:
            yield Content(kind, mount_point=mounted) if mounted else Content(kind, label)


def _links(devices: Iterable[Mapping[str, str]]) -> Iterator[Link]:
    """Yield the name and MAC address of each NIC among the paragraphs.

    Those without a valid MAC are skipped.
    """
    for device in devices:
        with suppress(Invalid):
            yield Link(
                hardware_name(device.get("INTERFACE", "")),
                Mac.parse(device.get("MAC", "")),
                "VOLATILE" in device,
            )
