"""Reads from a running node how it was installed.

Source of partition numbers, names and sizes: `partition_bootable_disk` and `create_lvm_volumes` of the
Proxmox installer 9.2.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress

from attrs import evolve

from provd.domain.baremetal.hardware import Disk, hardware_name
from provd.domain.disks.names import BY_ID
from provd.domain.disks.recognition import is_called, stable_name
from provd.domain.errors import Invalid
from provd.domain.provisioning.disk_options import BtrfsOptions, LvmOptions, ZfsOptions
from provd.domain.provisioning.install_plan import RAIDS, parse_domain, parse_timezone
from provd.domain.provisioning.layout import Layout
from provd.domain.text import wording
from provd.domain.text.input_parser import InputErrors, new_parser, parse

PARSER = new_parser(strict=False)
GIB = 1 << 30
SYSTEM_PARTITION = 3

# This continues the first paragraph of the description in machine.py. Each value is one line.
READ_LAYOUT = """\
line() { key=$1; shift; printf '%s=%s\\n' "$key" "$("$@" 2>/dev/null | tr '\\n' ';')"; }
name="$(cut -d . -f 1 "$r/etc/hostname" 2>/dev/null)"
echo "DOMAIN=$(sed 's/#.*//' "$r/etc/hosts" 2>/dev/null | tr -s ' \\t' '\\n' |
    sed -n "s/^$name\\.//Ip" | head -n 1)"
echo "ZONE=$(readlink "$r/etc/localtime" || head -n 1 "$r/etc/timezone" 2>/dev/null)"
filesystem="$(findmnt --noheadings --output FSTYPE /)"
echo "FILESYSTEM=$filesystem"
[ -d "$r/sys/firmware/efi" ] && echo FIRMWARE=uefi || echo FIRMWARE=bios
# The installer never encrypts the top dataset, so people encrypt those below it.
properties() {
    zfs get -H -o property,value compression,checksum,copies,encryption "$pool"
    zfs get -H -o property,value encryption "$dataset" "$pool/data" "$pool/var-lib-vz"
}
partitions() {
    for part in "$r"/sys/class/block/*/partition; do
        [ -e "$part" ] || continue
        part="${part%/partition}"
        extent="$(cat "$part/start" "$part/size")" || return
        echo "${part##*/}" $extent
    done
}
extents="$(partitions)" || echo "UNREAD=cat /sys/class/block/*/size"
field PARTITIONS "${extents:+$extents;}"
case "$filesystem" in
    zfs)
        dataset="$(findmnt --noheadings --output SOURCE /)"
        pool="${dataset%%/*}"
        line POOL zpool status -LP "$pool"
        line ASHIFT zpool get -H -o value ashift "$pool"
        line PROPERTIES properties;;
    btrfs)
        uuid="$(findmnt --noheadings --output UUID /)"
        line PROFILES ls "$r/sys/fs/btrfs/$uuid/allocation/data"
        line MEMBERS ls "$r/sys/fs/btrfs/$uuid/devices"
        line OPTIONS findmnt --noheadings --output OPTIONS /;;
    *) line VOLUMES lvs --noheadings --units b --nosuffix --options lv_name,lv_size,lv_metadata_size pve;;
esac
"""


def parse_layout(values: Mapping[str, str], disks: Sequence[Disk]) -> Layout:
    """Return the installer settings that reproduce a node's system, from the output of `READ_LAYOUT`.

    `disks` are all disks of the machine, with those of the system marked. The result also names what the
    installer cannot reproduce.
    """
    system = [disk for disk in disks if disk.system]
    zone = re.sub(r"^(.*zoneinfo/)?(Etc/(?=UTC))?", "", values.get("ZONE", ""))
    filesystem = hardware_name(values.get("FILESYSTEM"))
    layout = Layout(
        domain=_valid(parse_domain, values.get("DOMAIN", "")),
        timezone=_valid(parse_timezone, zone),
        filesystem=filesystem if filesystem in RAIDS else None,
        disks=tuple(stable_name(disk, disks) or disk.device for disk in system),
        disk_size=min((disk.size for disk in system), default=0),
        bios={"bios": True, "uefi": False}.get(values.get("FIRMWARE", "")),
        unhealthy=_unhealthy(values.get("POOL", ""), system),
    )
    if zone and layout.timezone is None:
        layout = _with_difference(layout, f"The installer does not know the time zone {hardware_name(zone)}.")
    if layout.filesystem is None:
        return evolve(layout, obstacle=f"its root file system is {filesystem or 'unknown'}")
    partitions = [part for disk in system for part in _partitions(values.get("PARTITIONS", ""), disk)]
    ends = [end for _, number, _, end in partitions if number == SYSTEM_PARTITION]
    has_room = bool(ends) and all(disk.size > max(ends) + GIB for disk in system)
    read = {"zfs": _with_zfs, "btrfs": _with_btrfs}.get(filesystem, _with_lvm)
    layout = read(layout, values, round(max(ends) / GIB, 2) if has_room else None)
    added = (
        f"{name} ({wording.size(size)})"
        for name, number, size, _ in partitions
        if ends and number > SYSTEM_PARTITION and size >= GIB
    )
    return evolve(layout, other_partitions=tuple(added))


def pool_disks(status: str, disks: Sequence[Disk]) -> set[str] | None:
    """Return the disk devices in the output of `zpool status`, or None if provd cannot identify them all."""
    rows = _pool_rows(status, disks)
    if not rows or any(disk is None and state != "UNAVAIL" for disk, state, _ in rows):
        return None
    return {disk.device for disk, _, _ in rows if disk}


def _unhealthy(status: str, system: Sequence[Disk]) -> tuple[str, ...]:
    """Return the devices of the system disks for which `zpool status` shows a bad state or errors.

    A bad device that provd cannot identify may be any of the disks, unless it is missing.
    """
    bad: set[Disk] = set()
    for disk, state, errors in _pool_rows(status, system):
        if state not in ("ONLINE", "AVAIL", "INUSE") or set(errors.split()) - {"0"}:
            if disk:
                bad.add(disk)
            elif state not in ("UNAVAIL", "REMOVED"):
                bad.update(system)
    return tuple(disk.device for disk in system if disk in bad)


def _pool_rows(status: str, disks: Sequence[Disk]) -> list[tuple[Disk | None, str, str]]:
    """Return the disk, the state and the error counts of each device in the output of `zpool status`.

    The disk is None if it is not among `disks`. A lost device has a GUID for a name.
    """

    def find(path: str) -> Disk | None:
        """Return the disk that has this device path or this partition, or None."""
        is_link = path.startswith(BY_ID)
        name = re.sub(
            r"-part\d+$" if is_link else r"(?<=\d)p\d+$|(?<=d[a-z])\d+$|(?<=d[a-z]{2})\d+$", "", path
        )
        return next((disk for disk in disks if name.startswith("/") and is_called(disk, name)), None)

    rows = re.findall(
        r";\t +(/dev/\S+|\d+) +([A-Z]+)((?: +[\d.]+[KMG]?){3})?(?:[^;]* was (/dev/[^\s;]+))?", status
    )
    return [(find(was or path), state, errors) for path, state, errors, was in rows]


def _partitions(text: str, disk: Disk) -> Iterator[tuple[str, int, int, int]]:
    """Yield the device, the number, and the size and end in bytes of each partition of `disk`."""
    name = re.escape(disk.device.removeprefix("/dev/")) + ("p" if disk.device[-1].isdigit() else "")
    for device, number, start, size in re.findall(rf"\b({name}(\d{{1,3}})) (\d{{1,15}}) (\d{{1,15}});", text):
        yield f"/dev/{device}", int(number), int(size) * 512, (int(start) + int(size)) * 512


def _with_lvm(layout: Layout, values: Mapping[str, str], hdsize: float | None) -> Layout:
    """Add the installer's LVM sizes to the layout, or an obstacle if the system is on several disks."""
    if len(layout.disks) > 1:
        return evolve(layout, obstacle=f"its {layout.filesystem} is spread over {len(layout.disks)} disks")
    rows = re.findall(r"(\S+) +(\d{1,18}) *(\d{0,18}) *;", values.get("VOLUMES", ""))
    # A thin pool has a spare copy of its metadata, and the installer keeps 4 MiB for rounding.
    sizes = {name: int(size) + (2 * int(meta) + (4 << 20) if meta else 0) for name, size, meta in rows}
    if "root" not in sizes:
        return _with_difference(
            layout, "provd found no volume pve/root. The new system gets the default volumes."
        )
    root, swap, data = (sizes.get(name, 0) / GIB for name in ("root", "swap", "data"))
    wanted = {"hdsize": hdsize, "maxroot": root, "swapsize": swap, "maxvz": data, "minfree": 0}
    options, layout = _options(LvmOptions, wanted, layout)
    return evolve(layout, lvm=options)


def _with_zfs(layout: Layout, values: Mapping[str, str], hdsize: float | None) -> Layout:
    """Add the root pool's RAID level and ZFS options to the layout, or an obstacle such as encryption."""
    status = values.get("POOL", "")
    count = len(layout.disks)
    # zpool-status(8) indents each top-level vdev by two spaces.
    vdevs = [re.sub(r"-\d+$|^/.*", "", name) for name in re.findall(r";\t  (\S+)", status)]
    levels = {"": "raid0", "mirror": "raid1" if len(vdevs) == 1 else "raid10"}
    levels |= {f"raidz{number}": f"raidz-{number}" for number in (1, 2, 3) if len(vdevs) == 1}
    raid = levels.get(vdevs[0]) if len(set(vdevs)) == 1 else None
    devices = len(re.findall(r";\t +/dev/", status))
    if not vdevs and count in (1, 2):
        raid = "raid0" if count == 1 else "raid1"
        layout = _with_difference(layout, f"provd could not read the layout of the pool, and assumes {raid}.")
        layout = evolve(layout, is_raid_assumed=True)
    elif (
        re.search(r";\t(logs|cache|spares|special|dedup)\b", status)
        or devices != count
        or (raid == "raid10" and count != 2 * len(vdevs))
    ):
        raid = None
    properties = re.findall(r"(\w+)\t([^;]*);", values.get("PROPERTIES", ""))
    by_name = dict(properties)
    if any(name == "encryption" and value != "off" for name, value in properties):
        return evolve(layout, obstacle="its root pool is encrypted", is_encrypted=True)
    if "encryption" not in by_name:
        layout = _with_difference(
            layout, "provd could not read whether the pool is encrypted. The new one is not."
        )
    wanted = {
        "hdsize": hdsize,
        "ashift": _number(values.get("ASHIFT", "").rstrip(";")),
        "compress": by_name.get("compression"),
        "checksum": by_name.get("checksum"),
        "copies": _number(by_name.get("copies", "")),
    }
    options, layout = _options(ZfsOptions, wanted, layout)
    return _with_raid(evolve(layout, zfs=options), raid)


def _with_btrfs(layout: Layout, values: Mapping[str, str], hdsize: float | None) -> Layout:
    """Add the RAID level and the options of a btrfs root file system to the layout."""
    profiles = re.findall(r"\b(single|dup|raid\w+);", values.get("PROFILES", ""))
    compress = re.search(r"\bcompress(?:-force)?=(\w+)", values.get("OPTIONS", ""))
    options, layout = _options(BtrfsOptions, {"hdsize": hdsize, "compress": compress and compress[1]}, layout)
    raid = profiles[0].replace("single", "raid0") if len(profiles) == 1 else None
    return _with_raid(evolve(layout, btrfs=options), raid)


def _with_raid(layout: Layout, raid: str | None) -> Layout:
    """Set the layout's RAID level, or an obstacle if the installer does not offer it for these disks."""
    fewest = RAIDS[layout.filesystem or ""].get(raid or "")
    if fewest is None or len(layout.disks) < fewest:
        obstacle = f"its {layout.filesystem} lacks a disk, or has a RAID that the installer does not offer"
        return evolve(layout, obstacle=obstacle)
    return evolve(layout, raid=raid)


def _options[T](kind: type[T], wanted: Mapping[str, object], layout: Layout) -> tuple[T, Layout]:
    """Build `kind` from those of the wanted options that the installer accepts.

    Also returns the layout, with a difference noted for each of the others.
    """
    accepted: dict[str, object] = {}
    for key, value in wanted.items():
        try:
            parse(kind, {**accepted, key: value}, PARSER)
            accepted[key] = value
        except InputErrors:
            layout = _with_difference(
                layout, f"The installer does not offer {key} {hardware_name(str(value))}."
            )
    return parse(kind, accepted, PARSER), layout


def _with_difference(layout: Layout, sentence: str) -> Layout:
    return evolve(layout, differences=(*layout.differences, sentence))


def _number(text: str) -> int | None:
    """Return the number in `text` if it is from 1 to 99, or else None."""
    return int(text) if re.fullmatch("[1-9][0-9]?", text) else None


def _valid(parse_text: Callable[[str], str], text: str) -> str | None:
    """Return the result of `parse_text`, or None if it rejects the text."""
    with suppress(Invalid):
        return parse_text(text)
    return None
