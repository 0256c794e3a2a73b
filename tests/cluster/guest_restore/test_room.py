"""The sizes and storages with which the restore of a container fits."""

import pytest
from attrs import evolve

from cluster.guest_restore.test_recipe import ARCHIVE, CONTAINER, opened
from provd.cluster.guest_restore.room import Fitting
from provd.cluster.replace.remains import StorageDefinition

SERVER, ON_ZFS = "pbs:backup/ct/101/x", "rootfs: tank:subvol-101-disk-1,size="
DEFINED = {
    name: StorageDefinition(storage=name, type=kind, content="rootdir")
    for name, kind in {"ssd": "lvmthin", "tank": "zfspool", "pool": "zfspool", "usb": "dir"}.items()
}


def fitting(config, storages, archive=SERVER, data=0, **free):
    """Sizes are in GiB."""
    guest, backup = opened(config, volume=archive)
    backup, free = evolve(backup, size=data << 30), {name: size << 30 for name, size in free.items()}
    return Fitting(guest=guest, backup=backup, storages=storages, node="pve3", defined=DEFINED, free=free)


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
    assert (recipe.needs("ssd"), recipe.needs("tank")) == (4 << 30, 1000 << 30)
