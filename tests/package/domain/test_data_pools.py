"""The pools that a profile can ask for, and the disks that they get."""

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import ZFS, Content
from provd.domain.disks.data_pools import plan_pools
from provd.domain.provisioning.profile import Profile
from provd.domain.text.input_parser import InputErrors, new_parser, parse

SYSTEM = Disk(device="/dev/sda", serial="SYS", size=9, system=True, contents=())
SMALL = Disk(device="/dev/sdb", serial="SMALL", size=1, contents=())
FIRST = Disk(device="/dev/sdc", serial="FIRST", size=4, contents=())
SECOND = Disk(device="/dev/sdd", serial="SECOND", size=4, contents=())
DISKS = [SYSTEM, SMALL, FIRST, SECOND]
THIN = {"pool": None, "vgname": "fast", "thinpool": "fast"}


def storages(*changes):
    rows = [
        {"id": f"tank{number}", "pool": f"tank{number}", "content": ["images"]} | change
        for number, change in enumerate(changes)
    ]
    return parse(Profile, {"storage": rows}, new_parser(strict=True)).storage


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"disks": ["AAA", "BBB"]}, "raid: must be one of raid1"),
        ({"disks": ["AAA", "BBB"], "raid": "raid0"}, "raid: must be one of raid1"),
        ({"disks": ["AAA", "BBB"], "raid": "raidz"}, "at least 3 for raidz-1"),
        ({"disks": ["AAA", "BBB", "CCC", "DDD", "EEE"], "raid": "raid10"}, "even number"),
        ({"disks": ["AAA", "AAA"], "raid": "mirror"}, "AAA is named twice"),
        ({"raid": "raid1"}, "needs disks"),
        ({"disks": ["AAA"], "pool": "tank/vms"}, "name of a new pool"),
        ({"disks": ["AAA"], "pool": "rpool"}, "name of a new pool"),
        ({"disks": ["system disk"]}, "must not have the system disk"),
        ({"disks": ["/dev/sdb1"]}, "is a partition"),
        ({"disks": ["AAA"], "content": ["backup"]}, "only the disks of guests"),
        ({"disks": ["AAA"], "pool": None, "path": "/mnt/data"}, "are for a ZFS pool or a thin pool"),
        (THIN | {"disks": ["AAA"], "thinpool": "data"}, "thinpool: must be fast"),
        (THIN | {"disks": ["AAA", "BBB"]}, "must be one disk"),
        ({"pool": None, "server": "nas"}, "needs export"),
        ({"pool": None, "server": "nas", "export": "volume1"}, "not the path of an export"),
        ({"server": "nas", "export": "/x"}, "needs one of"),
    ],
)
def test_a_storage_that_cannot_work_is_refused(change, words):
    with pytest.raises(InputErrors, match=words):
        storages(change)


@pytest.mark.parametrize(
    ("names", "devices", "to_confirm"),
    [
        (["first", "SECOND"], ["/dev/sdc", "/dev/sdd"], ()),
        (["/dev/disk/by-id/ata-X_FIRST", "/dev/sdb"], ["/dev/sdc", "/dev/sdb"], ("SMALL",)),
        (["largest disk", "largest disk"], ["/dev/sdc", "/dev/sdd"], ("FIRST", "SECOND")),
    ],
)
def test_only_a_serial_number_needs_no_confirmation(names, devices, to_confirm):
    [plan] = plan_pools(storages({"disks": names, "raid": "raid1"}), DISKS).values()
    assert ([disk.device for disk in plan.disks], plan.to_confirm, plan.obstacle) == (devices, to_confirm, "")


@pytest.mark.parametrize(
    ("name", "small", "words"),
    [
        ("/dev/sda", SMALL, "is a system disk"),
        ("SYS", SMALL, "is a system disk"),
        ("largest disk", SMALL, "several disks of the same size"),
        ("GONE", SMALL, "has no disk GONE"),
        ("smallest disk", evolve(SMALL, contents=(Content("ext4"),)), "is not blank: it has ext4"),
        ("SMALL", evolve(SMALL, contents=None), "is not blank: it has unknown data"),
    ],
)
def test_an_unclear_or_used_disk_is_an_obstacle(name, small, words):
    [plan] = plan_pools(storages({"disks": [name]}), [SYSTEM, small, FIRST, SECOND]).values()
    assert words in plan.obstacle


def test_a_rule_leaves_the_disks_of_other_pools_alone_before_and_after_their_creation():
    wanted = storages({"disks": ["largest disk"]}, {"disks": ["FIRST"]}, THIN | {"disks": ["largest disk"]})
    assert [plan.disks for plan in plan_pools(wanted, DISKS).values()] == [(SECOND,), (FIRST,), (SMALL,)]

    created = [SYSTEM, SMALL, FIRST, evolve(SECOND, contents=(Content(ZFS, "tank0"),))]
    assert [plan.disks for plan in plan_pools(wanted, created).values()] == [(FIRST,), (SMALL,)]


def test_two_names_of_one_disk_give_it_to_one_pool():
    first, second = plan_pools(storages({"disks": ["FIRST"]}, {"disks": ["/dev/sdc"]}), DISKS).values()
    assert not first.obstacle
    assert "a disk of another pool" in second.obstacle


@pytest.mark.parametrize(
    ("raid", "mebibytes", "is_refused"),
    [
        ("raid1", (0, 16), False),
        ("raid1", (0, 17), True),
        ("raidz-1", (0, 0, 24_000), True),
        ("raid10", (0, 0, 24_000, 24_000), False),
        ("raid10", (0, 24_000, 0, 24_000), True),
    ],
)
def test_the_disks_of_each_vdev_have_one_size(raid, mebibytes, is_refused):
    disks = [
        Disk(device=f"/dev/sd{letter}", serial=letter * 4, size=10**12 + (more << 20), contents=())
        for letter, more in zip("wxyz", mebibytes, strict=False)
    ]
    [plan] = plan_pools(storages({"raid": raid, "disks": [disk.serial for disk in disks]}), disks).values()
    assert ("differ in size" in plan.obstacle) == is_refused
