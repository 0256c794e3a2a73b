"""Which disks count as blank and unused. The real wipefs reads files in place of disks."""

import random
from importlib.resources import files

import pytest

from provd.domain.baremetal.hardware import Disk
from provd.domain.errors import ProfileFailed
from provd.host_os.profile.disk_users import DiskUsers
from provd.host_os.scripts import read_script, run_script
from support.fake_root import FakeRoot
from support.tiers import needs

FUNCTIONS = files("provd.host_os.profile").joinpath("pool-disks.sh").read_text()
LINK = "/dev/disk/by-id/ata-WDC_WD40_WX123"
DISK = Disk(device="/dev/sdb", serial="WX123")
SATA = "/sys/devices/pci0000:00/0000:00:17.0/ata2/host1/target1:0:0/1:0:0:0/block/sdb"
USB = "/sys/devices/pci0000:00/0000:00:14.0/usb2/2-3/2-3:1.0/host4/target4:0:0/4:0:0:0/block/sdb/152d:0578"
MIB = 1 << 20


@pytest.fixture
def host(tmp_path):
    host = FakeRoot(tmp_path)
    host.put("etc/pve/nodes/pve1/config", "")
    host.put("dev/sdb", "").write_bytes(bytes(8 * MIB))
    return host


async def contents(host):
    return await run_script(host.run, FUNCTIONS + "contents_of /dev/sdb")


@needs("wipefs")
@pytest.mark.parametrize(
    ("data", "found"),
    [
        (bytes(8 * MIB), ""),
        (b"\xff" * 8 * MIB, ""),
        (bytes(7 * MIB) + b"left by an erasure".ljust(MIB), ""),
        (random.Random(1).randbytes(8 * MIB), "unknown data"),
        (bytes(MIB - 1) + b"x" + bytes(MIB), "unknown data"),
        (
            bytes(8 * MIB - 65536) + b"\xfc\x4e\x2b\xa9".ljust(65536, b"\0"),
            "a signature of linux_raid_member",
        ),
    ],
    ids=["zeros", "ones", "erased", "encrypted", "one byte", "RAID at the end"],
)
async def test_what_is_blank(host, data, found):
    (host.root / "dev/sdb").write_bytes(data)
    assert await contents(host) == found


@needs("wipefs", "mkswap")
async def test_swap_and_partitions_are_not_blank(host):
    host.put("sys/class/block/sdb/sdb1/partition", "1")
    assert await contents(host) == "partitions"
    (host.root / "sys/class/block/sdb/sdb1/partition").unlink()
    await host.run("mkswap -q dev/sdb")
    assert await contents(host) == "a signature of swap"


@needs("wipefs")
async def test_a_disk_that_cannot_be_read_is_not_blank(host):
    (host.root / "dev/sdb").write_bytes(bytes(4096))
    with pytest.raises(ProfileFailed, match="cannot read"):
        await contents(host)


@pytest.mark.parametrize(
    ("file", "line", "attachment", "user"),
    [
        ("pve/nodes/pve1/qemu-server/100.conf", f"scsi1: {LINK},size=4T", SATA, "VM 100"),
        ("pve/nodes/pve2/qemu-server/100.conf", f"scsi1: {LINK}-part1", SATA, "VM 100"),
        ("pve/nodes/pve1/qemu-server/100.conf", "[old]\nsata0: /dev/sdb", SATA, "VM 100"),
        (
            "pve/nodes/pve1/qemu-server/100.conf",
            "args: -drive file=/dev/disk/by-path/p2,if=none",
            SATA,
            "VM 100",
        ),
        ("pve/nodes/pve1/lxc/101.conf", "dev0: /dev/sdb1", SATA, "CT 101"),
        ("pve/nodes/pve1/qemu-server/100.conf", "hostpci0: 00:17,pcie=1", SATA, "VM 100"),
        ("pve/nodes/pve1/qemu-server/100.conf", "hostpci0: host=0000:00:17.0", SATA, "VM 100"),
        ("pve/nodes/pve1/qemu-server/100.conf", "usb0: host=152d:0578", USB, "VM 100"),
        ("pve/nodes/pve1/qemu-server/100.conf", "usb1: host=2-3,usb3=1", USB, "VM 100"),
        (
            "pve/mapping/pci.cfg",
            "\tmap id=8086:a352,node=pve1,path=0000:00:17.0",
            SATA,
            "/etc/pve/mapping/pci.cfg",
        ),
        ("pve/storage.cfg", f"\tpath {LINK}", SATA, "/etc/pve/storage.cfg"),
        ("fstab", "/dev/sdb /mnt/data ext4 nofail", SATA, "/etc/fstab"),
        ("fstab", "", "/sys/devices/platform/host5/session1/target5:0:0/block/sdb", "an iSCSI storage"),
        ("pve/nodes/pve2/qemu-server/100.conf", "sata0: /dev/sdb\nhostpci0: 00:17", SATA, ""),
        ("pve/nodes/pve1/qemu-server/100.conf", "#was on /dev/sdb\nsata0: /dev/sdba", SATA, ""),
        ("pve/nodes/pve1/qemu-server/100.conf", "hostpci0: 01:00\nnet0: virtio=BC:24:00:17:00:01", SATA, ""),
        ("pve/mapping/pci.cfg", "\tmap id=8086:a352,node=pve10,path=0000:00:17.0", SATA, ""),
    ],
)
async def test_who_refers_to_a_disk(host, file, line, attachment, user):
    host.put(f"etc/{file}", f"{line}\n")
    (host.root / "dev/disk/by-path").mkdir(parents=True)
    (host.root / "dev/disk/by-path/p2").symlink_to("../../sdb")

    users = DiskUsers.parse(await read_script(host.run, FUNCTIONS + "references"), "pve1")

    assert users.of_disk(DISK, attachment) == user


async def test_without_the_files_of_the_cluster_no_disk_counts_as_unused(tmp_path):
    (tmp_path / "etc/pve").mkdir(parents=True)
    with pytest.raises(ProfileFailed, match="not mounted"):
        await read_script(FakeRoot(tmp_path).run, FUNCTIONS + "references")
