"""Which disks can boot a redundant root, and that the advised repair helps and erases nothing."""

import re

import pytest

from package.monitoring.health.reports import report
from provd.domain.errors import ClusterFailed
from provd.monitoring.health.alerts import Unseen
from provd.monitoring.health.boot_disks import COMMAND, ESP, of_boot_disks, parse_boot_gap
from support.fake_root import FakeRoot

KERNEL = "6.17.2-1-pve"
FILES = (f"vmlinuz-{KERNEL}", f"initrd.img-{KERNEL}")
GB = 1 << 30
MIRROR = "mirror-0 a b"

LSBLK = """\
for last; do :; done
case "$* " in
    "-nrpb "*) cat devices/*;;
    "-nrs "*) echo raid1;;
    *"/md0 ") printf '/dev/%s\\n' 'md0 raid1' 'sda3 part' 'sda disk' 'sdb3 part' 'sdb disk';;
    *) printf '%s\\n' "$last part" "${last%?} disk";;
esac
"""
# Like the real one, it formats no file system, and initializes only an ESP with vfat.
BOOT_TOOL = f"""\
row="devices/${{2##*/}}"
case "$1" in
    format) grep -q '{ESP}   ' "$row" && sed -i "s/   / vfat ${{2##*/}}0${{2##*/}}0-0000 /" "$row";;
    init)
        uuid="$(grep '{ESP} vfat ' "$row" | cut -d ' ' -f 6 | grep .)" || exit
        mkdir -p "dev/disk/by-uuid/$uuid" etc/kernel && cp -r boot/. "dev/disk/by-uuid/$uuid"
        echo "$uuid" >>etc/kernel/proxmox-boot-uuids;;
esac
"""


def partition(node, disk, *, size=GB, kind=ESP, filesystem="", uuid=""):
    """The second one of /dev/sdX. Its PARTUUID is X."""
    node.put(f"devices/{disk}", f"/dev/sd{disk}2 /dev/sd{disk} {size} {kind} {filesystem} {uuid} {disk}\n")


async def node_with(directory, layout, bootable="a", filesystem="zfs"):
    """`layout` has the rows of `zpool list -v`, with a letter for each disk."""
    node = FakeRoot(directory)
    rows = layout.split()
    source = {"zfs": "rpool/ROOT/pve-1", "btrfs": "/dev/sda3", "ext4": "/dev/md0"}[filesystem]
    node.program(
        "findmnt", f'case "$3" in FSTYPE) echo {filesystem};; UUID) echo 5e1f;; *) echo {source};; esac'
    )
    for name, body in {"lsblk": LSBLK, "proxmox-boot-tool": BOOT_TOOL, "zpool": "cat pool"}.items():
        node.program(name, body)
    names = [f"/dev/sd{row}3" if len(row) == 1 else row for row in rows]
    node.put("pool", "rpool\t1T\tONLINE\n" + "".join(f"\t{name}\t1T\tONLINE\n" for name in names))
    node.put("boot/grub/grub.cfg", f"menuentry 'Proxmox VE' {{\nlinux /vmlinuz-{KERNEL}\n}}\n")
    for name in FILES:
        node.put(f"boot/{name}", "complete")
    for disk in (row for row in rows if len(row) == 1):
        node.put(f"devices/{disk}3", f"/dev/sd{disk}3 /dev/sd{disk} {GB} 6a898cc3 zfs_member 77 {disk}3\n")
        node.put(f"dev/sd{disk}", "")
        partition(node, disk)
    for disk in bootable:
        await node.run(f"proxmox-boot-tool format {disk} && proxmox-boot-tool init {disk}")
    return node


async def alerts(node):
    return list(of_boot_disks([report("pve1", boot_gap=parse_boot_gap(await node.run(COMMAND)))]))


async def repair(node):
    """Follows the advice, and returns its commands."""
    [alert] = await alerts(node)
    commands = re.findall(r"`proxmox-boot-tool (.*?)`", alert.action.advice)
    for command in commands:
        assert (await node.run(f"proxmox-boot-tool {command}")).exit_status == 0
    assert await alerts(node) == ([] if commands else [alert])
    return [command.replace("/dev/disk/by-partuuid/", "") for command in commands]


@pytest.mark.parametrize(
    ("layout", "bootable"),
    [
        ("a b", "a"),
        ("a logs mirror-1 b c", "a"),
        ("mirror-0 a b cache c", "ab"),
        ("mirror-0 a b mirror-1 c d", "ab"),
        ("mirror-0 a replacing-1 b c", "ab"),
        ("raidz1-0 a b c", "ac"),
    ],
)
async def test_booting_is_as_redundant_as_the_pool(tmp_path, layout, bootable):
    assert await alerts(await node_with(tmp_path, layout, bootable)) == []


@pytest.mark.parametrize(("layout", "bootable"), [(MIRROR, "a"), ("raidz2-0 a b c", "ac")])
async def test_a_blank_boot_partition_is_formatted(tmp_path, layout, bootable):
    assert await repair(await node_with(tmp_path, layout, bootable)) == ["format b", "init b grub"]


@pytest.mark.parametrize(
    ("file", "text"),
    [(f"dev/disk/by-uuid/b0b0-0000/{FILES[1]}", "cut"), ("etc/kernel/proxmox-boot-uuids", "a0a0-0000\n")],
)
async def test_a_neglected_one_is_only_initialized(tmp_path, file, text):
    node = await node_with(tmp_path, MIRROR, "ab")
    node.put(file, text)
    assert await repair(node) == ["init b grub"]


@pytest.mark.parametrize(
    "second",
    [
        pytest.param({"size": 8 << 20, "kind": "6a945a3b"}, id="attached as a whole disk"),
        pytest.param({"kind": "0fc63daf"}, id="data without a signature"),
        pytest.param({"filesystem": "zfs_member", "uuid": "78"}, id="a pool in an ESP"),
        pytest.param({"filesystem": "vfat", "uuid": "a0a0-0000"}, id="cloned"),
        pytest.param({"size": 100 << 20}, id="too small"),
    ],
)
async def test_no_other_partition_is_touched(tmp_path, second):
    node = await node_with(tmp_path, MIRROR)
    partition(node, "b", **second)
    assert await repair(node) == []


@pytest.mark.parametrize("filesystem", ["btrfs", "ext4"])
async def test_a_plain_grub_boots_btrfs_and_mdadm(tmp_path, filesystem):
    node = await node_with(tmp_path, "a b", "", filesystem)
    for name in ("devices/sda3", "devices/sdb3", "allocation/data/raid1/used_bytes"):
        node.put(f"sys/fs/btrfs/5e1f/{name}", "")
    node.put("sys/block/md0/md/level", "raid1\n")
    [worse] = await alerts(node)
    node.put("dev/sda", "GRUB \0Geom")
    assert (await alerts(node))[0].facts < worse.facts
    assert await repair(node) == [], "proxmox-boot-tool would write no more pins to the menu of sda"
    node.put("dev/sdb", "GRUB \0Geom")
    assert await alerts(node) == []

    partition(node, "b", filesystem="vfat", uuid="b0b0-0000")
    for name in ("sys/firmware/efi/systab", "dev/disk/by-uuid/b0b0-0000/EFI/proxmox/grubx64.efi"):
        node.put(name, "")
    partition(node, "f", filesystem="vfat", uuid="f0f0-0000")  # A guest has this disk.
    node.put("dev/disk/by-uuid/f0f0-0000/EFI/debian/grubx64.efi", "")
    assert "only /dev/sdb" in (await alerts(node))[0].message, "UEFI ignores the boot sector"
    partition(node, "a", filesystem="vfat", uuid="a0a0-0000")
    node.put("dev/disk/by-uuid/a0a0-0000/EFI/proxmox/grubx64.efi", "")
    assert await alerts(node) == []


async def test_mdadm_can_mirror_the_boot_partition_too(tmp_path):
    node = await node_with(tmp_path, "a b", "", "ext4")
    node.put("sys/block/md0/md/level", "raid1\n")
    node.put("sys/firmware/efi/systab", "")
    for disk in "ab":
        partition(node, disk, filesystem="linux_raid_member", uuid="79")
    assert await repair(node) == []
    node.put("boot/efi/EFI/debian/grubx64.efi", "")
    assert await alerts(node) == []


@pytest.mark.parametrize("loader", ["ZBM/VMLINUZ.EFI", "zbm/zfsbootmenu.EFI", "refind/refind_x64.efi"])
async def test_another_boot_loader_counts_and_is_not_overwritten(tmp_path, loader):
    node = await node_with(tmp_path, MIRROR, "")
    node.put("sys/firmware/efi/systab", "")
    for disk in "ab":
        assert await repair(node) == []
        partition(node, disk, filesystem="vfat", uuid=f"{disk}000-0000")
        node.put(f"dev/disk/by-uuid/{disk}000-0000/EFI/{loader}", "")
    assert await alerts(node) == []


@pytest.mark.parametrize("program", ["zpool", "lsblk", "findmnt"])
async def test_what_cannot_be_read_is_not_sound(tmp_path, program):
    node = await node_with(tmp_path, MIRROR, "ab")
    node.program(program, "exit 1")
    with pytest.raises(ClusterFailed):
        await alerts(node)


def test_a_dead_disk_is_one_alarm():
    found = of_boot_disks([report("pve1", degraded=("the ZFS pool rpool is degraded",))])
    assert list(found) == [Unseen(name="boot_disks", subject="pve1")]
