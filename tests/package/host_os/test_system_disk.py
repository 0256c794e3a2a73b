"""What provd says about unused space on a system disk."""

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Storage
from provd.domain.disks.contents import RUNNING_SYSTEM
from provd.domain.provisioning.disk_options import BtrfsOptions, LvmOptions, ZfsOptions
from provd.domain.provisioning.layout import Layout
from provd.host_os.system_disk import unused_space
from provd.proxmox.read.node.machine import Machine

THIN = Layout(filesystem="ext4", disks=("A",), disk_size=500 << 30, lvm=LvmOptions(maxroot=96, maxvz=100))
NO_POOL = evolve(THIN, lvm=LvmOptions(maxroot=96, maxvz=0))
SHORT = evolve(THIN, lvm=evolve(THIN.lvm, hdsize=200))
EXTEND = "echo ,+ | sfdisk --no-reread --no-tell-kernel -N 3 /dev/nvme0n1 && partx -u /dev/nvme0n1 && "


def said(layout, free=0, *storages):
    machine = Machine(Identity(), {"/dev/nvme0n1": [RUNNING_SYSTEM], "/dev/sda": []}, layout=layout)
    return "".join(unused_space("pve2", machine, free, storages))


@pytest.mark.parametrize(
    ("layout", "free", "command"),
    [
        (THIN, 300, "lvextend --extents +95%FREE pve/data"),
        (NO_POOL, 300, "lvextend --resizefs --extents +100%FREE pve/root"),
        (SHORT, 0, f"{EXTEND}pvresize /dev/nvme0n1p3 && lvextend"),
        (evolve(THIN, filesystem="zfs", zfs=ZfsOptions(hdsize=200)), 0, f"{EXTEND}zpool online -e rpool"),
        (evolve(THIN, filesystem="btrfs", btrfs=BtrfsOptions(hdsize=200)), 0, f"{EXTEND}btrfs filesystem"),
    ],
)
def test_much_unused_space_comes_with_its_command(layout, free, command):
    assert said(layout, free).startswith(
        f"300 GiB of the 500 GiB on the system disk of pve2 are unused. To use them, run `{command}"
    )


def test_a_thin_pool_that_the_cluster_expects_gets_the_space():
    storage = Storage(id="fast", kind="lvmthin", pool="pve", thinpool="guests")
    assert "`lvcreate --type thin-pool --extents 95%FREE --name guests pve`" in said(NO_POOL, 300, storage)
    assert said(THIN, 300, storage) == said(NO_POOL, 300, storage)


def test_the_command_names_the_disk_so_that_it_holds_after_a_reboot():
    link = "/dev/disk/by-id/ata-SSD_S6EWNX0R"
    identity = Identity(disks=(Disk(device="/dev/sda", serial="S6EWNX0R", links=(link,)),))
    [text] = unused_space("pve2", Machine(identity, {"/dev/sda": [RUNNING_SYSTEM]}, layout=SHORT), 0, ())
    assert f"-N 3 {link} && partx -u {link} && pvresize {link}-part3 " in text


def test_space_with_a_purpose_needs_no_word():
    assert said(THIN, 16) == ""
    assert said(NO_POOL, 300, Storage(id="thick", kind="lvm", pool="pve")) == ""
    assert said(evolve(SHORT, other_partitions=("/dev/nvme0n1p4 (300 GiB)",))) == ""
