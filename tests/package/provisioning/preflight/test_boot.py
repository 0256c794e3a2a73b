"""The checks of the disks that stay, and of the state of the system disks."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, with_facts
from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Result
from provd.domain.disks.contents import LUKS, LVM, RUNNING_SYSTEM, ZFS, Content
from provd.domain.disks.pool_member import PoolMember
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.provisioning.layout import Layout
from provd.provisioning.preflight.checks.data.boot import boot
from provd.provisioning.preflight.checks.data.disks import disks
from provd.provisioning.preflight.checks.data.layout import layout
from support.install_plan import PLAN

POOL = Content(ZFS, "rpool")
GROUP = Content(LVM, "pve")
RAIDZ = PoolMember("p", "v", 1, 2)
MIRROR = PoolMember("p", "v", 1, 1)
SYSTEM = [RUNNING_SYSTEM]
LVM_SYSTEM = [GROUP, RUNNING_SYSTEM]


def cluster_node(*held, filesystem="zfs", **state):
    """It is installed on its first disk. `held` has the contents of each disk, or its label of an rpool."""
    labels = [(content,) if isinstance(content, PoolMember) else () for content in held]
    found = tuple(
        Disk(device=f"/dev/nvme{n}n1", serial=f"DISK{n}", root_pool=label) for n, label in enumerate(labels)
    )
    return with_facts(
        GOOD,
        host=evolve(GOOD.host, layout=Layout(**{"bios": False, **state})),
        machine=evolve(GOOD.machine, disks=found),
        contents={
            disk.device: [POOL] if disk.root_pool else content
            for disk, content in zip(found, held, strict=True)
        },
        plan=evolve(
            PLAN, disks=("DISK0",), filesystem=filesystem, raid="raid0" if filesystem == "zfs" else None
        ),
        boot_mode=BootMode.LIVE,
    )


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        (cluster_node(SYSTEM, RAIDZ), "holds the rest"),
        (cluster_node(SYSTEM, [POOL]), "may hold the rest"),
        (cluster_node(SYSTEM, SYSTEM), "may hold the rest"),
        (cluster_node(SYSTEM, PoolMember("p", "v", 2), PoolMember("p", "v", 2)), "holds the rest"),
        (cluster_node(SYSTEM, RAIDZ, evolve(RAIDZ, pool="other")), "holds the rest"),
        (cluster_node(LVM_SYSTEM, [GROUP], filesystem="ext4"), "both hold"),
        (cluster_node([], LVM_SYSTEM, bios=True), "BIOS"),
        (cluster_node(LVM_SYSTEM, [Content(LVM, "pve-OLD-1A")], bios=True), "BIOS"),
    ],
)
def test_a_node_that_would_not_come_back_is_blocked(facts, words):
    assert boot(facts).result == Result.BLOCKED
    assert words in boot(facts).message
    assert "renames" not in disks(facts).message or words == "BIOS"
    alone = evolve(facts, survey=None)
    assert boot(alone).result is Result.WARNING
    assert boot(with_facts(alone, boot_mode=BootMode.RELAY)).result is Result.BLOCKED
    assert boot(with_facts(alone, is_live_stuck=True)).result is Result.BLOCKED


@pytest.mark.parametrize(
    ("facts", "renamed"),
    [
        (cluster_node(SYSTEM, MIRROR), True),
        (cluster_node(SYSTEM, RAIDZ, RAIDZ), True),
        (cluster_node(SYSTEM, PoolMember("p", "v", 2), PoolMember("p", "w", 2)), True),
        (cluster_node(SYSTEM, PoolMember(detached=True)), False),
        (cluster_node(SYSTEM, RAIDZ, filesystem="ext4"), False),
        (cluster_node(SYSTEM, [GROUP], bios=True), False),
    ],
)
def test_an_old_system_that_is_not_in_the_way_is_a_warning(facts, renamed):
    assert boot(facts) is None
    assert "old system stays" in disks(facts).message
    assert ("renames" in disks(facts).message) is renamed


def test_only_disks_that_were_read_are_ok():
    assert boot(cluster_node(SYSTEM, [Content(ZFS, "tank")])).result is Result.OK
    assert boot(evolve(GOOD, machine=None)).result is Result.WARNING


@pytest.mark.parametrize("name", ["/dev/mmcblk0", "/dev/disk/by-id/mmc-DA4064_0x1234abcd"])
def test_an_emmc_cannot_get_the_system(name):
    check = disks(evolve(GOOD, hardware=None, plan=evolve(PLAN, disks=(name,))))
    assert check.final is True
    assert "eMMC" in check.message


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        (cluster_node(SYSTEM, SYSTEM, unhealthy=("/dev/nvme0n1",)), "out of use"),
        (cluster_node(SYSTEM, obstacle="it is encrypted", is_encrypted=True), "encrypted"),
        (cluster_node([Content(LUKS), *LVM_SYSTEM], filesystem="ext4"), "encrypted"),
    ],
)
def test_the_state_of_the_system_disks_blocks_whichever_file_system_is_chosen(facts, words):
    chosen = evolve(facts, host=evolve(facts.host, options=evolve(facts.host.options, filesystem="zfs")))
    assert layout(chosen).result == Result.BLOCKED
    assert words in layout(chosen).message


def test_an_unhealthy_disk_that_is_left_out_does_not_block():
    assert not layout(cluster_node(SYSTEM, SYSTEM, unhealthy=("/dev/nvme1n1",))).blocks
