"""The sizes and storages with which the restore of a container fits."""

import json
from types import SimpleNamespace

import pytest
from attrs import evolve

from package.cluster.guests.restore_volumes.archives import ARCHIVE, CONTAINER, opened
from provd.cluster.guests.restore_retry import RestoreFailed, restore_with_retries
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.guests import StorageDefinition

SERVER = "pbs:backup/ct/101/x"
ON_ZFS = "rootfs: tank:subvol-101-disk-1,size="
DEFINED = {
    name: StorageDefinition(storage=name, type=kind, content="rootdir")
    for name, kind in {"ssd": "lvmthin", "tank": "zfspool", "pool": "zfspool", "usb": "dir"}.items()
}


def fitting(config, storages, archive=SERVER, data=0, **free):
    """Sizes are in GiB."""
    guest, backup = opened(config, volume=archive)
    backup = evolve(backup, size=data << 30)
    free = {name: size << 30 for name, size in free.items()}
    return RestoreCandidate(
        guest=guest, backup=backup, storages=storages, node="pve3", defined=DEFINED, free=free
    )


@pytest.mark.parametrize(
    ("quota", "data", "expected"),
    [
        ("8G", 2, "ssd:8.0"),
        ("8G", 12, "ssd:15.0"),
        ("8G", 12, "pool:8.0"),
        ("0T", 12, "ssd:15.0"),
        ("0T", 0, "usb:4.0"),
        ("0T", 12, "pool:0.0"),
    ],
)
def test_a_volume_that_leaves_zfs_gets_the_size_of_its_data(quota, data, expected):
    assert fitting(ON_ZFS + quota, {"rootfs": expected.split(":")[0]}, data=data).best().words[-1] == expected


@pytest.mark.parametrize(
    ("archive", "paths", "free", "sizes"),
    [
        (ARCHIVE, ["/srv2/a"], 999, {"rootfs": 16}),
        (ARCHIVE, ["/srv/a"], 999, {"mp0": 200}),
        (ARCHIVE, ["/srv/a"], 138, {"mp0": 130}),
        (ARCHIVE, ["/srv/a"], 108, {}),
        (SERVER, [], 999, {"rootfs": 16}),
    ],
)
def test_only_a_full_volume_grows_and_only_into_free_space(archive, paths, free, sizes):
    config = f"{ON_ZFS}8G\nmp0: tank:subvol-101-disk-0,mp=/srv,size=100G"
    restore = fitting(config, {"rootfs": "ssd", "mp0": "ssd"}, archive, data=40, ssd=free)
    assert restore.larger_sizes(restore.best(), paths) == {key: size << 30 for key, size in sizes.items()}


@pytest.mark.parametrize(
    ("data", "free", "storage", "words"),
    [
        (3000, {"tank": 4000, "pool": 4000}, "tank", "None"),
        (100, {"tank": 1024}, "tank", "None"),
        (3000, {"tank": 1024, "ssd": 3075, "usb": 4000}, "usb", "None"),
        (3000, {"tank": 1024}, "tank", "3072 GiB on tank, which lacks 2048 GiB"),
        (3000, {"usb": 4000}, "tank", "3072 GiB on tank, whose free space is unknown"),
    ],
)
def test_a_temporary_copy_goes_where_it_has_room(data, free, storage, words):
    restore = fitting(CONTAINER, {"rootfs": "ssd"}, data=data, **free)
    assert restore.best().words[-1] == f"{storage}:3072.0,mp=/srv"
    assert words in str(restore.missing_room())


def test_without_limits_the_data_of_a_survivor_does_not_count_for_the_lost_volume():
    config = f"{ON_ZFS}0T\nmp0: tank:subvol-101-disk-0,mp=/srv,size=0T"
    recipe = fitting(config, {"rootfs": "ssd"}, data=800).best()
    assert recipe.needs("ssd") == 4 << 30
    assert recipe.needs("tank") == 1000 << 30


UNLIMITED = f"{ON_ZFS}0T\nmp0: tank:subvol-101-disk-0,mp=/srv,size=0T"


@pytest.mark.parametrize("storage", ["ssd", "usb"])
def test_thin_volumes_without_a_limit_can_each_take_the_backup_which_counts_once(storage):
    recipe = fitting(UNLIMITED, {"rootfs": storage, "mp0": storage}, data=304, **{storage: 600}).best()
    assert [volume.size >> 30 for volume in recipe.allocations] == [380, 380]
    assert recipe.needs(storage) == 380 << 30


def test_a_large_survivor_makes_no_volume_larger_than_the_free_space():
    assert "ssd:100.0" in fitting(UNLIMITED, {"rootfs": "ssd"}, data=8000, ssd=100).best().words


def test_thin_volumes_do_not_compete_for_room_if_the_whole_backup_fits():
    restore = fitting(UNLIMITED.replace("0T", "200G"), {"rootfs": "ssd", "mp0": "ssd"}, data=304, ssd=400)
    assert restore.larger_sizes(restore.best(), []) == {"rootfs": 400 << 30, "mp0": 400 << 30}


async def restore_with_missing_room(causes):
    """Each attempt fails with `causes` until the root disk has grown. The copy of mp0 may not fit."""
    restore = fitting(f"{ON_ZFS}8G\nmp0: tank:subvol-101-disk-0,mp=/a,size=3T", {"rootfs": "ssd"}, data=900)

    async def run(command):
        storages = [{"storage": name, "type": storage.type} for name, storage in DEFINED.items()]
        room = "storage " + json.dumps([{"active": 1, "avail": 1 << 40}])
        defined = f"/storage {json.dumps(storages)}"
        return SimpleNamespace(exit_status=0, stdout=room if "--storage" in command else defined)

    async def attempt(recipe):
        if "ssd:16.0" not in recipe.words:
            raise RestoreFailed("it failed", causes)
        return "restored"

    return await restore_with_retries(run, restore, attempt)


async def test_a_full_volume_grows_although_a_temporary_copy_may_lack_room():
    assert await restore_with_missing_room("cause full") == "restored"


@pytest.mark.parametrize("causes", ["", "cause stopped", "cause full\ncause stopped"])
async def test_only_a_lack_of_space_gets_the_advice_to_make_room(causes):
    with pytest.raises(ClusterFailed, match="it failed") as failure:
        await restore_with_missing_room(causes)
    assert ("Make that room on tank" in str(failure.value)) == bool(causes)
