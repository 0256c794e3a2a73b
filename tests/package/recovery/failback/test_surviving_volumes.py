"""Volumes that Proxmox VE hides, or would delete by mistake."""

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import lab as lab
from package.provisioning.preflight.rebuild_facts import cluster
from package.recovery.failback.rescued_guests import HOME, OLD, PHOTOS, STORAGES, given, rescued, stored
from provd.cluster.old_volumes.rename_command import rename_command
from provd.cluster.rescued_guests import commands, storage_route
from support.fake_root import FakeRoot


async def test_a_volume_that_its_storage_does_not_list_is_not_lost(lab):
    lab.storages["tank"] = {"type": "zfspool", "pool": "tank", "content": "images"}
    lab.has("tank")
    lab.view = evolve(lab.view, cluster=cluster(3))
    found = await lab.recovery("rootfs: tank:subvol-100-disk-0\n", kind="lxc")
    assert found.recovery_option == "unknown"
    assert "content “Container”" in found.message


async def test_an_old_dataset_counts_although_its_storage_does_not_list_it(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("pvesh", "echo []")
    node.program("zfs", r"printf '%s\t7\n' tank tank/subvol-100-disk-0 tank/copy/subvol-100-disk-1")
    found = await commands.read_times(node.run, "pve3", evolve(STORAGES["tank"], pool="tank"))
    assert found == {"tank:subvol-100-disk-0": 7}


@pytest.mark.parametrize(
    ("arriving", "way", "old", "is_renamed"),
    [
        (OLD, storage_route.Route(), OLD, True),
        ("lvm:vm-100-disk-10", storage_route.Route(), OLD, False),
        ("lvm:base-100-disk-1", storage_route.Route(), OLD, True),
        ("lvm:base-100-disk-1", storage_route.Route(), "lvm:base-100-disk-1", False),
        ("other:vm-100-disk-1", storage_route.Route(), OLD, False),
        ("other:100/vm-100-disk-1.raw", storage_route.Route(mapped={"other": "lvm"}), OLD, True),
        ("pool:subvol-100-disk-0", storage_route.Route(hops={"rootfs": "lvm"}), OLD, True),
        ("pool:subvol-100-disk-0", storage_route.Route(), "pool:subvol-100-disk-0", False),
    ],
)
def test_a_volume_is_renamed_if_a_failed_migration_would_free_it(arriving, way, old, is_renamed):
    home = evolve(HOME, listed={"other": {}, old.partition(":")[0]: {old: 1}})
    assert storage_route.conflicting_volumes(stored(rootfs=arriving), home, way, {old}) == (
        [old] if is_renamed else [],
        "",
    )
    # Without a record, it can be the disk in use, on a share that is not marked.
    assert storage_route.conflicting_volumes(stored(rootfs=arriving), home, way, ()) == ([], "")


def test_a_guest_stays_away_if_its_name_cannot_be_made_free():
    def why(volume, **changes):
        return storage_route.conflicting_volumes(
            stored(rootfs=volume), evolve(HOME, **changes), storage_route.Route(), {volume}
        )[1]

    assert "which a guest on pve3 uses" in why(OLD, in_use=frozenset({OLD}))
    assert "does not answer on pve3 (no pool)" in why(OLD, listed={}, errors={"lvm": "no pool"})
    base = "lvm:100/base-100-disk-0.raw"
    storages = {"lvm": evolve(STORAGES["lvm"], type="dir")}
    assert f"`pvesm free {base}`" in why(base, storages=storages, listed={"lvm": {base: 1}})


@pytest.mark.parametrize("copied", [{}, {OLD: 2**32}])
def test_a_renamed_volume_is_found_although_provd_was_killed_before_it_saved_that(copied):
    new = f"{OLD}20260301000000"
    found = given(PHOTOS, stored(), listed={"lvm": {new: 2**32, **copied}})
    assert found.lines == [("mp0", f"{new},mp=/photos")]
    guest = rescued(mp0=f"mp=/a,volume={OLD}", mp1=f"{OLD}0").with_name(OLD, new)
    assert guest.settings == {"mp0": f"mp=/a,volume={new}", "mp1": f"{OLD}0"}


LIBRARY = """package PVE::Storage;
sub PVE::Cluster::cfs_update {} sub config {} sub parse_volname {} sub get_image_dir { "." }
sub parse_volume_id { split /:/, shift } sub storage_config { +{ type => $_[1], vgname => "pve" } }
sub PVE::Storage::LVMPlugin::lvm_list_volumes { +{ pve => { map { ($_, 1) } glob "*" } } }
sub rename_volume { PVE::RPCEnvironment->is_worker or die "got timeout"; print $_[3] } 1;
"""


@pytest.mark.parametrize(
    ("volume", "files", "by_plugin"),
    [
        ("lvmthin:vm-100-disk-{}", ["snap_vm-100-disk-{}_a_b"], "vm-100-disk-12026"),
        ("btrfs:100/vm-100-disk-{}.raw", ["vm-100-disk-{}@a"], "vm-100-disk-12026.raw"),
        (
            "btrfs:100/subvol-100-disk-{}.subvol",
            ["subvol-100-disk-{}.subvol" + suffix for suffix in ("", "@a")],
            "",
        ),
    ],
)
async def test_a_renamed_volume_takes_only_its_own_snapshots_along(tmp_path, volume, files, by_plugin):
    node = FakeRoot(tmp_path)
    node.put("PVE/Storage.pm", LIBRARY)
    node.put("var/lock/.keep", "")
    node.program("lvrename", 'mv "$2" "$3"')
    for name in (file.format(number) for file in files for number in (1, 10)):
        node.put(f"images/{name}", "")
    command = rename_command(100, volume.format(1), volume.format(12026))
    done = await node.run(f'cd "$PROVD_ROOT/images" && export PERL5LIB="$PROVD_ROOT" && {command}')
    assert done.exit_status == 0, done.stderr
    assert done.stdout == by_plugin, done.stderr
    expected = {file.format(number) for file in files for number in (12026, 10)}
    assert {path.name for path in (node.root / "images").iterdir()} == expected


def test_a_disk_that_the_guest_found_on_its_target_is_no_old_volume():
    guest = evolve(rescued(), data_at=None)
    assert guest.taken_along == {OLD}
    assert not evolve(guest, data_at=guest.at).taken_along
    assert not evolve(guest, left=(PHOTOS,)).taken_along
