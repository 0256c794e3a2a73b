"""Guests as popular scripts and guides set them up, on their way out and home."""

import shlex

import pytest
from attrs import evolve

from package.recovery.failback.rescued_guests import HOME, given, rescued, stored
from package.recovery.rescue.rescue_facts import LOCAL, ON_NAS, facts, guest, rows
from provd.cluster.guests import move_config
from provd.cluster.guests.restore_volumes import recipe
from provd.cluster.guests.restore_volumes.slots import backup_of
from provd.cluster.rescued_guests import observe as collect
from provd.cluster.rescued_guests import storage_route
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed
from provd.domain.recovery.rescue import RescueRequest
from provd.proxmox.commands.leave import migrate_command
from provd.proxmox.read import backups, guests
from provd.proxmox.read.placement.migrations import _container
from provd.proxmox.read.probe import Probe
from provd.recovery.rescue.decide import decide
from support.fake_root import FakeRoot

STICK = "lxc.mount.entry: /dev/ttyUSB0   dev/ttyUSB0   none bind,optional,create=file"
TUNNEL = "lxc.mount.entry = /dev/net/tun dev/net/tun none bind,create=file"
GRAPHICS = "lxc.mount.entry: /dev/dri dev/dri none bind,optional,create=dir"


async def test_a_container_that_leaves_a_stick_keeps_its_tunnel_and_graphics(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("hostname", "echo pve2")
    node.put("var/lock/.keep", "")
    node.put("etc/pve/nodes/pve3/lxc/101.conf", f"rootfs: nas:a\n{STICK}\n{TUNNEL}\n{GRAPHICS}\n")
    [old] = await guests.read_guests(node.run, "pve3")
    await node.run(move_config.take_over_command(old, ["lxc.mount.entry"]))
    [new] = await guests.read_guests(node.run, "pve2")
    assert [path.path for path in new.config.paths()] == ["/dev/net/tun", "/dev/dri"]
    assert new.config.without(["lxc.mount.entry"]) == new.config


def test_each_mount_that_goes_with_the_stick_is_named():
    card = "lxc.mount.entry: /dev/dri/card0 dev/dri/card0 none bind,create=file"
    [loss] = rows(facts(guest(100, "rootfs: nas:a", STICK, card), memory=(0, 8)))[100].losses
    assert "/dev/dri/card0" in loss.reason


def test_a_restore_brings_the_cloud_init_drive_to_another_storage():
    affected = guest(100, LOCAL, "ide2: gone:vm-100-cloudinit,media=cdrom", backup=1)
    assert rows(facts(affected))[100].verdict == "needs_consent"  # This backup is older than the drive.
    content = backups.BackupContent(config=affected.stored.config, holds=frozenset({"scsi0"}))
    backup = backup_of(affected.stored, affected.backups[0], content)
    row = rows(
        facts(evolve(affected, found=evolve(affected.found, guest=evolve(affected.guest, backup=backup))))
    )[100]
    made = recipe.for_machine(affected.stored, backup, row.storages, ())
    assert row.losses == ()
    assert made.taken["ide2"] == "ide2"
    assert made.words[-2:] == ["--storage", "lvm"]


@pytest.mark.parametrize(("image", "returns"), [("iso/debian.iso", False), ("vm-100-cloudinit", True)])
def test_no_return_waits_for_a_cd_that_has_died_with_the_node(image, returns):
    found = given(("ide2", f"lvm:{image},media=cdrom"), stored())
    assert found.waiting == []
    assert bool(found.lines) == returns
    assert (not found.lacks) == returns


def test_a_container_that_took_its_share_along_has_a_way_home():
    def obstacle(mount):
        there = stored(mp0=mount)
        listed = Guest(vmid=100, kind="lxc", node="pve1", name="", status="running")
        asked = _container(listed, there.config, [], ())
        return storage_route.route_migration(asked, rescued(), there, HOME, [], {})[0].obstacle

    words = shlex.split(obstacle("/mnt/pve/nas/my films,mp=/media,shared=0").split("`")[1])
    assert words[:4] == ["pct", "set", "100", "--mp0"]
    assert obstacle(words[4]) == ""


@pytest.mark.parametrize(
    ("here", "there", "is_share"), [("nfs4", "nfs4", True), ("ext4", "nfs4", False), ("ext4", "ext4", False)]
)
async def test_a_bare_mount_point_is_no_share(tmp_path, here, there, is_share):
    nodes = {name: FakeRoot(tmp_path / name) for name in ("pve3", "pve1")}
    for node, file_system in zip(nodes.values(), (here, there), strict=True):
        node.program("findmnt", f"echo {file_system}")
        node.put("films/one", "")
    probe = Probe(lambda name, command: nodes[name].run(command))
    assert await collect._is_share_of_both(probe, "pve3", ("pve1", "/films")) is is_share


async def test_a_failed_migration_leaves_no_mark_on_a_share(tmp_path):
    node = FakeRoot(tmp_path)
    text = "mp1: /a,mp=/a\nmp10: /b,mp=/b,shared=1\n\n[old]\nmp1: /c,mp=/c\n"
    conf = node.put("etc/pve/nodes/pve1/lxc/100.conf", text)
    node.put("var/lock/.keep", "")
    node.program("pct", f'[ "$1" != migrate ] || {{ cat "{conf}"; exit 1; }}; echo "status: stopped"')
    listed = Guest(vmid=100, kind="lxc", node="pve1", name="", status="stopped")
    done = await node.run(migrate_command(listed, "pve3", shutdown=None, shares=["mp1"]))
    assert done.exit_status == 1
    assert done.stdout == text.replace("mp=/a", "mp=/a,shared=1")
    assert conf.read_text() == text


async def test_the_plan_names_the_backup_jobs_that_have_died_with_the_node(tmp_path):
    node = FakeRoot(tmp_path)
    with pytest.raises(ClusterFailed):  # /etc/pve is not mounted.
        await backups.read_bound_jobs(node.run, "pve3")
    node.put("etc/pve/nodes/pve3/config", "")
    assert await backups.read_bound_jobs(node.run, "pve3") == ()
    jobs = {"a": "node pve3", "b": "node pve33", "c": "enabled 0\n\tnode pve3", "d": "comment node pve3"}
    node.put("etc/pve/jobs.cfg", "".join(f"vzdump: {job}\n\tall 1\n\t{jobs[job]}\n\n" for job in jobs))
    found = await backups.read_bound_jobs(node.run, "pve3")
    check = decide(facts(guest(100, ON_NAS), backup_jobs=found), RescueRequest()).checks[-1]
    assert found == ("a",)
    assert check.name == "backup jobs"
    assert check.blocks is False


@pytest.mark.parametrize(
    ("content", "placed"),
    [("vm-vol,iso", [100]), ("ct-vol", [101]), ("images,rootdir", [100, 101]), ("vm-state", [])],
)
def test_a_storage_takes_guests_by_the_content_types_of_each_release(content, placed):
    found = facts(
        guest(100, "scsi0: gone:a,size=1G", backup=1), guest(101, "rootfs: gone:b,size=1G", backup=1)
    )
    storages = {name: evolve(storage, content=content) for name, storage in found.storages.items()}
    assert [vmid for vmid, row in rows(evolve(found, storages=storages)).items() if row.target] == placed
