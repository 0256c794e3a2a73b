"""Which disks the plan has on an inspected machine, and where its values come from."""

from datetime import UTC, datetime

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD
from provd.admin.settings.layers import Layers, no_file
from provd.baremetal.installer.plan import draft_plan, make_plan
from provd.config.server_types import ServerType
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.inspection import Inspection
from provd.domain.disks.contents import Content
from provd.domain.errors import Invalid
from provd.domain.hosts import HostOptions
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.plan_rows import plan_rows
from provd.domain.provisioning.profile import Profile
from provd.domain.provisioning.profile_storage import ProfileStorage

CONFIG = Layers(no_file(), {}).checked_config({})
HOST = evolve(GOOD.host, options=HostOptions(), layout=None)
TYPE = ServerType(key="nuc", display_name="NUC", boot_disk="/dev/sda", hostname_prefix="nuc")
MIRROR = {"filesystem": "zfs", "raid": "raid1"}
TANK = ProfileStorage(id="new", pool="new", disks=("/dev/sdb",), content=("images",))
DISKS = (
    Disk(device="/dev/nvme0n1", size=100, contents=()),
    Disk(device="/dev/sda", size=500, contents=()),
    Disk(device="/dev/sdb", size=500, contents=()),
    Disk(device="/dev/sdc", size=900, contents=(Content("zfs_member", "tank"),)),
    Disk(device="/dev/sdd", size=500, contents=(), usb=True),
    Disk(device="/dev/sde", size=400, contents=None),
)
NOW = datetime(2026, 1, 1, tzinfo=UTC)
INSPECTION = Inspection(offered_at=NOW, offered_until=NOW, machine=Identity(disks=DISKS))


@pytest.mark.parametrize(
    ("values", "disks", "note"),
    [
        ({}, "sda", ""),
        ({"boot_disk": "smallest nvme"}, "nvme0n1", ""),
        ({"boot_disk": "system disk"}, "nvme0n1", ""),
        (MIRROR, "sda sdb", ""),
        (MIRROR | {"profile": Profile(storage=(TANK,))}, "sda", ""),
        (MIRROR | {"boot_disk": "system disk"}, "sda sdb", ""),
        (MIRROR | {"boot_disk": "/dev/nvme0n1"}, "nvme0n1", ""),
        (MIRROR | {"disks": ("/dev/sda", "/dev/sdc")}, "", "tank"),
        ({"boot_disk": "largest disk"}, "", "tank"),
        ({"boot_disk": "/dev/sdd"}, "", "is a USB drive"),
        ({"boot_disk": "/dev/sde"}, "", "may hold data"),
        ({"boot_disk": "SERIAL9"}, "", "(server type nuc), but the machine has no disk SERIAL9"),
    ],
)
def test_proposes_the_blank_disks_of_the_type_or_says_why_not(values, disks, note):
    draft = draft_plan(CONFIG, evolve(TYPE, **values), HOST, INSPECTION)
    assert draft.plan.disks == tuple(f"/dev/{name}" for name in disks.split())
    assert note in draft.note
    assert bool(draft.note) is bool(note)


def test_a_mirror_like_the_other_nodes_has_the_disk_of_the_type():
    nodes = [Layout(**MIRROR)]
    rows = plan_rows(draft_plan(CONFIG, evolve(TYPE, boot_disk="/dev/sdb"), HOST, INSPECTION, nodes).plan)
    assert [(row["value"], row["source"]) for row in rows[1:3]] == [
        ("ZFS mirror on 2 disks", "like the other nodes"),
        ("/dev/sdb, /dev/sda", "server type nuc and inspection"),
    ]
    alone = draft_plan(CONFIG, evolve(TYPE, boot_disk="/dev/nvme0n1"), HOST, INSPECTION, nodes).plan
    assert (alone.raid, alone.disks) == ("raid0", ("/dev/nvme0n1",))


def test_each_value_has_its_source():
    host = evolve(
        HOST,
        options=HostOptions(keyboard="de", disks=("SERIAL1",)),
        declared=HostOptions(keyboard="de"),
        learned=HostOptions(disks=("SERIAL1",)),
        layout=Layout(domain="old.example"),
    )
    rows = plan_rows(make_plan(CONFIG, evolve(TYPE, timezone="Europe/Vienna"), host))
    assert {row["label"]: row["source"] for row in rows} == {
        "Address": "default",
        "File system": "default",
        "Disk": "learned by provd",
        "Domain": "as installed",
        "Time zone": "server type nuc",
        "Keyboard": "host option",
    }


def test_an_error_names_the_type_and_the_next_step():
    with pytest.raises(Invalid, match=r"needs at least 2 disks.*server type nuc.*provd host edit"):
        make_plan(CONFIG, evolve(TYPE, **MIRROR), HOST)


def test_the_only_blank_disk_is_left_to_its_pool():
    server_type = evolve(TYPE, boot_disk="system disk", profile=Profile(storage=(TANK,)))
    draft = draft_plan(CONFIG, server_type, HOST, evolve(INSPECTION, machine=Identity(disks=DISKS[2:4])))
    assert (draft.plan.disks, [*draft.candidates]) == ((), [])
