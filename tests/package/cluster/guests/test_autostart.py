"""What a guest needs from its node before provd starts it."""

import pytest

from provd.cluster.guests.autostart import absent_command, needed_paths
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StoredGuest
from support.fake_root import FakeRoot


async def test_a_directory_counts_only_if_its_share_is_mounted(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("mountpoint", 'case "$2" in */up) ;; *) exit 32;; esac\n')
    node.put(
        "etc/fstab", "/dev/a / ext4\nnas:/a /mnt/up nfs\nnas:/b /mnt/my\\040films/ nfs\n#nas:/c /srv nfs\n"
    )
    for name in ("mnt/up", "mnt/my films", "srv", "sys/class/net/vmbr0"):
        (tmp_path / name).mkdir(parents=True)
    config = GuestConfig.parse(
        "rootfs: local:100/disk.raw\tmp0: /mnt/up,mp=/a\tmp1: /mnt/my films,mp=/b\tmp2: /srv,mp=/c\t"
        "net0: name=eth0,bridge=vmbr0\tnet1: name=eth1,bridge=vnet1\t"
    )
    needs = dict(needed_paths(StoredGuest(vmid=100, kind="lxc", node="pve1", config=config, checksum="")))
    absent = (await node.run(absent_command(needs))).stdout.splitlines()
    assert [needs[path] for path in absent] == ["the bridge vnet1", "/mnt/my films"]


STORAGES = "etc/pve/storage.cfg"
UNIT = "etc/systemd/system/mnt-pve-a.mount"
DIRECTORY = "dir: a\n\tpath /mnt/pve/a\n"


@pytest.mark.parametrize(
    ("file", "text", "is_mount"),
    [
        (STORAGES, "nfs: b\n\tpath /mnt/pve/a\n\ndir: local\n\tpath /var/lib/vz\n", True),
        (STORAGES, "cifs: a\n\tshare films\n", True),
        (STORAGES, "cephfs: a\n\tpath /mnt/pve/a\n", True),
        (STORAGES, DIRECTORY + "\tis_mountpoint 1\n\tnodes pve2,Pve1\n", True),
        (STORAGES, "dir: a\n\tpath /mnt/pve/a/vz\n\tis_mountpoint /mnt/pve/a\n", True),
        (STORAGES, "zfspool: a\n\tpool exported\n\tmountpoint /mnt/pve/a\n", True),
        (STORAGES, DIRECTORY, False),
        (STORAGES, DIRECTORY + "\tis_mountpoint no\n", False),
        (STORAGES, DIRECTORY + "\tis_mountpoint 1\n\tnodes pve2\n", False),
        (STORAGES, "nfs: ab\n\tpath /mnt/pve/ab\n", False),
        (UNIT, "[Mount]\nWhere = /mnt/pve/a\n", True),
        ("datasets", "tank\tnoauto\t/mnt\ntank/locked\ton\t/mnt/pve/a\n", True),
        ("datasets", "rpool/ROOT/pve-1\ton\t/\ntank\toff\t/mnt/pve/a\ntank/b\ton\tlegacy\n", False),
    ],
)
async def test_an_empty_mount_point_is_not_its_file_system(tmp_path, file, text, is_mount):
    node = FakeRoot(tmp_path)
    paths = ["/mnt/pve/a/films", "/link"]
    node.put("mnt/pve/a/films/written-to-the-root-disk", "")
    (tmp_path / "link").symlink_to("mnt/pve/a")
    node.put("etc/hostname", "Pve1\n")
    node.put(file, text)
    node.program("zfs", "cat datasets\n")
    node.program("mountpoint", "exit 32\n")
    done = await node.run(absent_command(paths))
    assert done.exit_status == 0
    assert done.stdout.splitlines() == (paths if is_mount else [])
    node.program("mountpoint", 'case "$2" in */mnt/pve/a) ;; *) exit 32;; esac\n')
    assert (await node.run(absent_command(paths))).stdout == ""


async def test_the_check_fails_if_zfs_does_not_list_its_datasets(tmp_path):
    node = FakeRoot(tmp_path)
    node.put("sys/module/zfs/version", "")
    node.program("zfs", "exit 1\n")
    assert (await node.run(absent_command(["/sys"]))).exit_status != 0
