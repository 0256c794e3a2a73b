"""The sizes of an old system on a new disk, as the simulator's installer then creates them."""

from types import SimpleNamespace

import pytest
from attrs import asdict, evolve

from deploy.lab.machine.volumes import GIB, system_partition, volumes_in
from package.provisioning.preflight.rebuild_facts import GOOD, found, with_facts
from provd.baremetal.installer.sizes import with_fitted_sizes
from provd.config.server_types import ServerType
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.selection import DiskSelection
from provd.domain.provisioning.disk_options import BtrfsOptions, LvmOptions, ZfsOptions, options_key
from provd.domain.provisioning.layout import Layout

SMALL, LARGE = 238.47, 1863.02
ADDED = LARGE - SMALL


def lvm(root, pool, hdsize=None, swap=8):
    options = LvmOptions(hdsize=hdsize, maxroot=root, swapsize=swap, maxvz=pool, minfree=0)
    return Layout(filesystem="ext4", disks=("OLD123456",), disk_size=int(SMALL * GIB), lvm=options)


USUAL = lvm(69.37, 144.1)
GROWN_ROOT = lvm(120, 109.4)
ONLY_ROOT = lvm(229.4, 0)
CHOSEN = lvm(20, 60, hdsize=100)
OWN_VOLUMES = lvm(30, 0)
LAYOUTS = {"usual": USUAL, "grown": GROWN_ROOT, "root": ONLY_ROOT, "chosen": CHOSEN, "own": OWN_VOLUMES}


def options_on(old, size, serial="NEW123456", **server_type):
    """The options of the answer file for a disk of `size` GiB. 0: only its serial number is known."""
    chosen = (Disk(device="/dev/sda", serial=serial, size=int(size * GIB)),) if size else ()
    key = options_key(old.filesystem)
    plan = evolve(GOOD.plan, filesystem=old.filesystem, disk_options=server_type.get(key, getattr(old, key)))
    selection = DiskSelection(names=(serial,), chosen=chosen)
    return with_fitted_sizes(
        plan,
        old,
        ServerType(display_name="NUC", boot_disk="auto", hostname_prefix="nuc", **server_type),
        selection,
    ).disk_options


def installed(options, size):
    """The GiB of root, thin pool and unused space, once the root volume has grown."""
    sizes = {key: value for key, value in asdict(options).items() if value is not None}
    _, space = system_partition(SimpleNamespace(disks=[SimpleNamespace(size=int(size * GIB))], sizes=sizes))
    rows = {
        name: (row[0] + 2 * sum(row[1:])) / GIB for name, row in volumes_in(space, sizes, 32 * GIB).items()
    }
    root = min(max(options.maxroot or 0, rows["root"]), rows["root"] + rows["free"])
    pool = rows.get("data", 0)
    return pytest.approx((root, pool, size - 1 - rows["swap"] - root - pool), abs=1)


@pytest.mark.parametrize("has_size", [True, False])
@pytest.mark.parametrize("size", [SMALL, 0])
@pytest.mark.parametrize("name", LAYOUTS)
def test_the_same_disk_keeps_its_sizes(name, size, has_size):
    old = LAYOUTS[name] if has_size else evolve(LAYOUTS[name], disk_size=0)
    assert options_on(old, size, "OLD123456") == old.lvm


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("usual", (96, 1742, 16)),
        ("grown", (120, 109.4 + ADDED, 0)),
        ("root", (229.4 + ADDED, 0, 0)),
        ("chosen", (20, 60 + ADDED, 149.5)),
        ("own", (30, 0, 199.5 + ADDED)),
    ],
)
def test_a_larger_disk_adds_its_space_and_keeps_what_the_owner_has_left_free(name, expected):
    assert installed(options_on(LAYOUTS[name], LARGE), LARGE) == expected
    assert options_on(LAYOUTS[name], SMALL) == LAYOUTS[name].lvm


@pytest.mark.parametrize(
    ("name", "expected"),
    [("usual", (96, 1742, 16)), ("root", (1838, 0, 16)), ("chosen", (20, 60, 1774)), ("own", (30, 0, 1824))],
)
def test_a_layout_without_the_size_of_its_disk_grows_on_another_one(name, expected):
    assert installed(options_on(evolve(LAYOUTS[name], disk_size=0), LARGE), LARGE) == expected


@pytest.mark.parametrize(("size", "expected"), [(LARGE, (96, 1742, 16)), (SMALL, (69.4, 144.1, 16))])
def test_the_installer_fills_another_disk_of_unknown_size(size, expected):
    assert installed(options_on(USUAL, 0), size) == expected


def test_a_grown_root_has_room_on_another_disk_of_unknown_size():
    assert installed(options_on(GROWN_ROOT, 0), SMALL) == (120, 109.4, 0)


@pytest.mark.parametrize("old", [CHOSEN, GROWN_ROOT])
def test_own_sizes_stay_on_a_disk_that_may_be_smaller(old):
    assert options_on(old, 0) == old.lvm


def test_a_small_disk_is_not_filled_with_the_old_swap():
    assert installed(options_on(lvm(50, 100, swap=64), 64), 64) == (26, 30, -0.5)


@pytest.mark.parametrize(("filesystem", "kind"), [("zfs", ZfsOptions), ("btrfs", BtrfsOptions)])
def test_zfs_and_btrfs_get_the_added_space(filesystem, kind):
    options = kind(hdsize=200, compress="zstd")
    old = evolve(USUAL, filesystem=filesystem, **{filesystem: options})
    assert options_on(old, SMALL) == options
    assert options_on(old, LARGE) == evolve(options, hdsize=round(200 + ADDED, 2))
    assert options_on(old, 0) == options_on(evolve(old, disk_size=0), LARGE) == options
    assert options_on(old, LARGE, **{filesystem: options}) == options


def test_the_sizes_of_a_server_type_win():
    assert options_on(USUAL, LARGE, lvm=USUAL.lvm) == USUAL.lvm


def test_the_plan_names_the_new_sizes():
    disk = Disk(device="/dev/sda", serial="NEW123456", size=int(LARGE * GIB), contents=())
    facts = with_facts(
        GOOD,
        host=evolve(GOOD.host, layout=USUAL),
        plan=evolve(GOOD.plan, filesystem="ext4", disk_options=USUAL.lvm, disks=(disk.serial,)),
        hardware=evolve(GOOD.hardware, disks=(disk,)),
    )
    assert "root volume gets up to 96 GiB, and the thin pool up to 1742 GiB" in found(facts, "layout").message
