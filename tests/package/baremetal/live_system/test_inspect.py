"""The live system's inspection, with busybox and blkid. It only reads the files that serve as disks."""

import shutil
import subprocess
from contextlib import ExitStack

import pytest

from package.baremetal.live_system.loop_disks import SIZE, Machine
from package.baremetal.live_system.loop_disks import pytestmark as pytestmark
from provd.baremetal.installer.reports import parse_live_info
from provd.domain.baremetal.hardware import BootedHardware
from provd.domain.disks.contents import CEPH, DATA_FILES, GUEST_VOLUMES, LUKS, LVM, MORE_VOLUMES, Content
from provd.domain.disks.pool_member import PoolMember
from provd.domain.hosts import Mac
from support.debian_packages import live_programs
from support.timeouts import TIMEOUT
from support.zfs_label import vdev, zfs_label


@pytest.fixture
def machine(tmp_path):
    with ExitStack() as stack:
        machine = Machine(tmp_path, stack)
        (machine.root / "bin/blkid").unlink(missing_ok=True)
        shutil.copy(live_programs() / "bin/blkid", machine.root / "bin")
        for name in ("lib", "lib64"):
            shutil.copytree(live_programs() / name, machine.root / name)
        yield machine


def describe(machine, sleep=":"):
    script = f"""
        sleep() {{ {sleep}; }}; load_drivers() {{ :; }}
        . /inspect.sh; wait_for_disks; describe_machine
    """
    command = [shutil.which("chroot"), machine.root, "/bin/sh", "-c", script]
    output = subprocess.check_output(command, env={"PATH": "/bin"}, timeout=TIMEOUT)
    return parse_live_info(output)


def inspect(machine, sleep=":", field="contents"):
    return {disk.device: getattr(disk.disk, field) for disk in describe(machine, sleep).disks}


def add(machine, name, start=b"", end=b""):
    file = machine.add_disk(name, writable=False)
    file.write_bytes(start.ljust(SIZE - len(end), b"\0") + end)
    return file


def test_only_a_disk_that_was_read_and_has_nothing_is_blank(machine):
    add(machine, "sda")
    subprocess.run([shutil.which("mke2fs"), "-text4", "-qFL", 'my "photos"', add(machine, "sdb")], check=True)
    add(machine, "sdc", b"LUKS\xba\xbe\0\1")
    add(machine, "sdd", end=b"metadata of a controller")
    add(machine, "sde")
    (machine.root / "dev/sde").unlink()
    assert inspect(machine) == {
        "/dev/sda": (),
        "/dev/sdb": (Content("ext4", "my photos"),),
        "/dev/sdc": (Content(LUKS),),
        "/dev/sdd": (Content("unknown"),),
        "/dev/sde": (Content("unknown"),),
    }


def test_names_a_volume_group_by_its_newest_metadata(machine):
    machine.add_program("blkid", "echo TYPE=LVM2_member")
    version = b'\0%b {\nid = "x"\nseqno = %d\n\nphysical_volumes {\n}\n}\n'
    add(machine, "sda", version % (b"data", 10) + version % (b"pve", 9))
    add(machine, "sdb", version % (b"ceph-67f6a633", 2))
    assert inspect(machine) == {"/dev/sda": (Content(LVM, "data"),), "/dev/sdb": (CEPH,)}


def test_ignores_the_metadata_of_a_removed_volume_group(machine):
    machine.add_program("blkid", "echo TYPE=LVM2_member")
    version = b'\0%b {\nid = "%b"\nseqno = %d\n}\ncreation_time = %d\t# a date\n'
    add(machine, "sda", version % (b"pve", b"new", 3, 2000) + version % (b"gone", b"old", 9, 1000))
    assert inspect(machine) == {"/dev/sda": (Content(LVM, "pve"),)}


def test_finds_the_volumes_of_guests_in_the_newest_metadata(machine):
    machine.add_program("blkid", "echo TYPE=LVM2_member")
    head = b'\0pve {\nid = "x"\nseqno = %d\nlogical_volumes {\n\nroot {\nid = "r"\n}\n'
    guest = b'\nvm-100-disk-0 {\nid = "v"\n}\n'
    add(machine, "sda", head % 4 + head % 5 + guest)
    add(machine, "sdb", head % 4 + guest + head % 5)
    add(machine, "sdc", guest + head % 4 + head % 5)
    add(machine, "sdd", guest + head % 5 + head % 3)
    group = Content(LVM, "pve")
    assert list(inspect(machine).values()) == [
        (group, GUEST_VOLUMES),
        (group,),
        (group, GUEST_VOLUMES),
        (group,),
    ]


def test_counts_the_volumes_of_a_group_without_swap(machine):
    machine.add_program("blkid", "echo TYPE=LVM2_member")
    head = b'\0vg {\nid = "x"\nseqno = %d\nlogical_volumes {\n'
    volume = b'\n%b {\nid = "v"\nsegment_count = 1\n\nsegment1 {\n}\n}\n'
    system = volume % b"root" + volume % b"swap_1"
    add(machine, "sda", head % 4 + system + volume % b"data" + head % 5 + system)
    add(machine, "sdb", head % 4 + system + head % 5 + system + volume % b"data")
    add(machine, "sdc", volume % b"data" + head % 4 + system + head % 5 + system)
    group = Content(LVM, "vg")
    assert list(inspect(machine).values()) == [(group,), (group, MORE_VOLUMES), (group, MORE_VOLUMES)]


def test_reports_the_partitions_by_which_provd_knows_a_system(machine):
    machine.add_program(
        "blkid",
        """case $4 in
            /dev/sda) printf 'PTUUID=0a1b2c3d\\nPTTYPE=dos\\n';;
            /dev/sda1) printf 'TYPE=ntfs\\nUUID=A1\\nPART_ENTRY_TYPE=0x7\\nPART_ENTRY_FLAGS=0x80\\n';;
            /dev/sda2) printf 'TYPE=ntfs\\nUUID=B2\\nPART_ENTRY_TYPE=0x7\\n';;
        esac""",
    )
    add(machine, "sda", b"a partition table")
    for name, sectors in (("sda1", 1 << 20), ("sda2", 1 << 28)):
        (machine.root / "sys/block/sda" / name).mkdir()
        (machine.root / "sys/block/sda" / name / "size").write_text(f"{sectors}\n")
    [disk] = (reported.disk for reported in describe(machine).disks)
    assert (disk.table, disk.uuids, disk.has_other_system) == ("0a1b2c3d", ("A1", "B2"), True)


def test_tells_a_file_system_with_data_from_that_of_a_system(machine):
    for name, directory in (("sda", "/"), ("sdb", "/mnt/pve/backup"), ("sdc", "/boot")):
        subprocess.run([shutil.which("mke2fs"), "-text4", "-qFM", directory, add(machine, name)], check=True)
    plain = Content("ext4")
    assert list(inspect(machine).values()) == [
        (plain,),
        (plain, Content(DATA_FILES, "/mnt/pve/backup")),
        (plain,),
    ]


def test_waits_for_a_disk_whose_controller_still_starts(machine):
    add(machine, "nvme0n1")
    (machine.root / "sys/block/nvme0n1").rename(machine.root / "tmp/late")
    (machine.root / "sys/class/nvme/nvme0").mkdir(parents=True)
    (machine.root / "sys/class/nvme/nvme0/state").write_text("connecting\n")
    appear = "mv /tmp/late /sys/block/nvme0n1; echo live >/sys/class/nvme/nvme0/state"
    assert inspect(machine, f"[ $((clock += 1)) != 20 ] || {{ {appear}; }}") == {"/dev/nvme0n1": ()}


def test_reads_how_many_disks_an_old_root_pool_needs(machine):
    machine.add_program("blkid", "echo TYPE=zfs_member; echo LABEL=rpool")
    add(machine, "sda", zfs_label(vdev("raidz", 5, nparity=2)))
    add(machine, "sdb", zfs_label(vdev("mirror", 3)))
    add(machine, "sdc", zfs_label({"type": "disk"}))
    add(machine, "sdd", zfs_label(vdev("mirror", 2), txg=0))
    add(machine, "sde", b"damaged")
    pool = (f"{7:016x}", f"{8:016x}", 1)
    assert list(inspect(machine, field="root_pool").values()) == [
        (PoolMember(*pool, needed=3),),
        (PoolMember(*pool),),
        (PoolMember(*pool),),
        (PoolMember(detached=True),),
        (PoolMember(),),
    ]


def test_loads_the_driver_of_a_device_without_the_file_modalias(machine):
    (machine.root / "sys/devices/mmc0:0001").mkdir(parents=True)
    (machine.root / "sys/devices/mmc0:0001/uevent").write_text("MMC_TYPE=MMC\nMODALIAS=mmc:block\n")
    script = ". /functions.sh; xargs() { cat; }; load_drivers"
    command = [shutil.which("chroot"), machine.root, "/bin/sh", "-c", script]
    assert b"mmc:block" in subprocess.check_output(command, env={"PATH": "/bin"}, timeout=TIMEOUT).split()


def test_reports_processor_firmware_memory_and_network_driver(machine):
    mac = "02:00:00:00:00:07"
    for path, text in {
        "proc/cpuinfo": "model\t\t: 107\nmodel name\t: Intel(R) N100 @ 0.80GHz\n\n" * 2,
        "proc/meminfo": "MemTotal: 8388608 kB\n",
        "sys/class/dmi/id/bios_version": '"F12"\n',
        "sys/class/dmi/id/bios_date": "10/12/2023\n",
        "sys/class/net/eth7/address": f"{mac}\n",
        "sys/class/net/eth7/device/uevent": "DRIVER=virtio_net\nMODALIAS=virtio:d00000001\n",
    }.items():
        (machine.root / path).parent.mkdir(parents=True, exist_ok=True)
        (machine.root / path).write_text(text)
    assert describe(machine).booted_hardware(Mac.parse(mac)) == BootedHardware(
        processor="Intel(R) N100 @ 0.80GHz", firmware="F12 10/12/2023", memory_mib=8192, driver="virtio_net"
    )
