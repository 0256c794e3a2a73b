"""From what a node reports about its installation to the answer file of its rebuild."""

import re
import tomllib
from datetime import UTC, datetime

import pytest
from attrs import evolve

from provd.baremetal.installer.answer_preview import preview_answer
from provd.baremetal.installer.plan import make_plan
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.hardware import Disk
from provd.domain.errors import ProvdError
from provd.domain.hosts import Host, HostOptions, Mac
from provd.domain.lifecycle import State
from provd.proxmox.read.node.layout import parse_layout
from support.example_config import example_config

GIB = 1 << 30
AT = datetime(2026, 1, 1, tzinfo=UTC)
HOST = Host(
    id=1,
    hostname="pve3",
    mac=Mac("02:00:00:00:00:03"),
    server_type="node",
    options=HostOptions(),
    state=State.READY,
    state_since=AT,
    registered_at=AT,
)


def layout(count=1, **values):
    disks = [Disk(device=f"/dev/sd{x}", serial=f"SERIAL{x}", size=500 * GIB, system=True) for x in "abcdef"]
    return parse_layout(values, disks[:count])


def pool(*vdevs, more=""):
    """Each vdev is its kind and its number of disks."""
    status = "  pool: rpool;config:;;\tNAME  STATE;\trpool  ONLINE;"
    for number, (kind, count) in enumerate(vdevs):
        status += f"\t  {kind}-{number}  ONLINE;" if kind else ""
        status += f"\t  {'  ' if kind else ''}/dev/disk/by-id/ata-X-part3  ONLINE;" * count
    properties = "compression\tzstd;checksum\tsha512;copies\t1;encryption\toff;"
    count = sum(count for _, count in vdevs)
    return layout(count, FILESYSTEM="zfs", POOL=status + more, ASHIFT="13;", PROPERTIES=properties)


def answer(tmp_path, old, settings=""):
    types = (
        f"server_types: {{node: {{display_name: N, boot_disk: /dev/sda, hostname_prefix: n, {settings}}}}}"
    )
    config = example_config(tmp_path, server_types=types)
    host = evolve(HOST, layout=old)
    plan = make_plan(config, ServerTypes(config.paths.server_types).of(host), host)
    preview = preview_answer(host, plan, None, (9, 2), "http://192.0.2.1")
    assert preview.wrong == ()
    return tomllib.loads(preview.masked)


@pytest.mark.parametrize(
    ("found", "raid"),
    [
        (pool(("", 1)), "raid0"),
        (pool(("", 2)), "raid0"),
        (pool(("mirror", 3)), "raid1"),
        (pool(("mirror", 2), ("mirror", 2)), "raid10"),
        (pool(("raidz2", 5)), "raidz-2"),
        (pool(("mirror", 3), ("mirror", 3)), None),
        (pool(("raidz1", 3), ("raidz1", 3)), None),
        (pool(("mirror", 2), ("", 1)), None),
        (pool(("", 1), more="\tcache;"), None),
        (pool(("mirror", 1), more="\t    4711  UNAVAIL;"), None),
        (layout(3, FILESYSTEM="zfs"), None),
        (layout(2, FILESYSTEM="btrfs", PROFILES="bytes_used;raid1;"), "raid1"),
        (layout(1, FILESYSTEM="btrfs", PROFILES="flags;single;"), "raid0"),
        (layout(3, FILESYSTEM="btrfs", PROFILES="raid5;"), None),
        (layout(2, FILESYSTEM="ext4"), None),
        (layout(), None),
    ],
)
def test_finds_the_raid_level_or_an_obstacle(found, raid):
    assert found.raid == raid
    assert bool(found.obstacle) == (raid is None)


def test_repeats_a_mirror_with_the_options_that_the_installer_has(tmp_path):
    old = pool(("mirror", 2))
    setup = answer(tmp_path, old, "zfs: {compress: off, arc_max: 2048}")["disk-setup"]
    assert setup["zfs"] == {"raid": "raid1", "ashift": 13, "compress": "off", "copies": 1, "arc-max": 2048}
    assert set(re.findall("SERIAL.", " ".join(setup["filter"].values()))) == {"SERIALa", "SERIALb"}
    assert "sha512" in old.differences[0]


LVM = layout(
    FILESYSTEM="xfs",
    DOMAIN="Old.Example",
    ZONE="../usr/share/zoneinfo/Asia/Tokyo",
    VOLUMES=f"  data {100 * GIB} {GIB};  root {40 * GIB}   ;  vm-1-disk-0 {GIB} ;",
    PARTITIONS=f"sda2 2048 2097152;sda3 {1 << 21} {199 << 21};sda4 {200 << 21} {9 << 21};sdaa5 1 {9 << 21};",
)


def test_repeats_volumes_domain_and_time_zone(tmp_path):
    found = answer(tmp_path, LVM)
    sizes = {"hdsize": 200, "maxroot": 40, "swapsize": 0, "maxvz": 102 + 4 / 1024, "minfree": 0}
    assert found["disk-setup"] == {"filesystem": "xfs", "disk-list": ["/dev/sda"], "lvm": sizes}
    assert found["global"]["fqdn"] == "pve3.old.example"
    assert found["global"]["timezone"] == "Asia/Tokyo"
    assert LVM.other_partitions == ("/dev/sda4 (9 GiB)",)


@pytest.mark.parametrize(
    ("old", "settings", "expected"),
    [
        (LVM, "lvm: {swapsize: 0, maxvz: 0}", {"filesystem": "xfs", "lvm": {"swapsize": 0, "maxvz": 0}}),
        (None, "lvm: {swapsize: 0.5}", {"filesystem": "ext4", "lvm": {"swapsize": 0.5}}),
        (LVM, "filesystem: zfs, raid: raid0", {"filesystem": "zfs", "zfs": {"raid": "raid0"}}),
        (pool(("mirror", 2)), "filesystem: ext4", {"filesystem": "ext4"}),
    ],
)
def test_the_server_type_wins(tmp_path, old, settings, expected):
    assert answer(tmp_path, old, settings)["disk-setup"] == {"disk-list": ["/dev/sda"], **expected}


@pytest.mark.parametrize(
    "settings",
    [
        "lvm: {maxvz: -1}",
        "lvm: {hdsize: 8, swapsize: 5}",
        "zfs: {ashift: 4096}",
        "zfs: {copies: 2}, filesystem: xfs",
    ],
)
def test_refuses_wrong_options(tmp_path, settings):
    with pytest.raises(ProvdError, match=settings[:3]):
        answer(tmp_path, None, settings)


@pytest.mark.parametrize(
    ("row", "unhealthy"),
    [
        ("/dev/sdb3  ONLINE       0     0     0", ()),
        ("/dev/sdb3  OFFLINE      0     0     0", ("/dev/sdb",)),
        ("/dev/sdb3  ONLINE       0     0 1.20K", ("/dev/sdb",)),
        ("/dev/disk/by-id/ata-X_SERIALb-part3  FAULTED  9  0  0  too many errors", ("/dev/sdb",)),
        ("4711  UNAVAIL  0  0  0  was /dev/disk/by-id/ata-X_SERIALb-part3", ("/dev/sdb",)),
        ("4711  UNAVAIL  0  0  0  was /dev/disk/by-id/ata-X_GONE-part3", ()),
        ("/dev/dm-1  OFFLINE  0  0  0", ("/dev/sda", "/dev/sdb")),
    ],
)
def test_names_the_disks_of_a_mirror_that_are_not_healthy(row, unhealthy):
    status = f";\t  mirror-0  DEGRADED  0 0 0;\t    /dev/sda3  ONLINE  0 0 0;\t    {row};"
    assert layout(2, FILESYSTEM="zfs", POOL=status).unhealthy == unhealthy


def test_an_encrypted_dataset_below_the_top_is_an_obstacle():
    properties = "encryption\toff;encryption\taes-256-gcm;encryption\toff;"
    assert "encrypted" in layout(FILESYSTEM="zfs", PROPERTIES=properties).obstacle
