"""A guest migrates live by default. For each other one, the first refusal names all that is missing."""

import json
import re

import pytest

from deploy.lab.cluster.state import Guest, HaResource, Storage
from deploy.lab.cluster.storage import contents
from scenarios.cluster.clusters import cluster_with

pytestmark = pytest.mark.simulated

REBUILD = "/api/hosts/1/rebuild"
POOL_VOLUME = "tank:vm-104-disk-0"
STORAGES = (
    {"storage": "local-lvm", "type": "lvmthin"},
    {"storage": "tank", "type": "zfspool"},
    {"storage": "nas", "type": "nfs", "content": "images,backup", "shared": True},
)
ON_A_NAS = {"vmid": 100, "config": {"scsi0": "nas:100/vm-100-disk-0.qcow2"}}
UNUSED_DISK = {
    "vmid": 101,
    "config": {"scsi0": "local-lvm:vm-101-disk-0", "unused0": "local-lvm:vm-101-disk-1"},
}
CONTAINER = {"vmid": 102, "type": "lxc", "config": {"rootfs": "local-lvm:vm-102-disk-0"}}
LOCAL_ISO = {
    "vmid": 103,
    "config": {"scsi0": "local-lvm:vm-103-disk-0", "ide2": "local:iso/a.iso,media=cdrom"},
}
ON_A_POOL = {"vmid": 104, "config": {"scsi0": POOL_VOLUME}}
SNAPSHOT = {"vmid": 105, "config": {"scsi0": "local-lvm:vm-105-disk-0"}, "snapshots": ["before"]}
UNDER_HA = {"vmid": 106, "type": "lxc", "config": {"rootfs": "nas:106/vm-106-disk-0.raw"}}


def add_guests(world, *guests, storages=STORAGES):
    with world.cluster.edit() as state:
        state.storages += [Storage(**storage) for storage in storages]
        state.guests += [Guest(node="pve3", **guest | {"config": dict(guest["config"])}) for guest in guests]
        contents.realize(state)
        if UNDER_HA in guests:
            state.ha_resources.append(HaResource(sid="ct:106", node="pve3"))
        if ON_A_POOL in guests:
            contents.find(state, "pve3", POOL_VOLUME).foreign_snapshots = ["autosnap_2026-01-04"]


async def refusal(world, body=None):
    """Return the text of a refusal, and the fields that it says to go on with."""
    detail = (await world.call("POST", REBUILD, body or {}, expect=409))["detail"]
    return detail, json.loads("{" + "".join(re.findall(r"To go on, [^`]*`(.*?)`", detail)) + "}")


async def rebuild(world, **body):
    """Rebuild pve3, and check that its guests run there again."""
    over = await world.until_over(await world.rebuild({"id": 1}, **body))
    assert (over["outcome"], over["unfinished_steps"]) == ("done", []), over["detail"]
    assert {(guest.node, guest.status) for guest in world.cluster.read().guests} == {("pve3", "running")}


async def test_guests_that_migrate_live_need_no_option(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_guests(world, ON_A_NAS, UNUSED_DISK)
        await rebuild(world)


async def test_each_restart_needs_consent_and_keeps_the_snapshots_of_other_tools(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_guests(world, CONTAINER, ON_A_POOL, UNDER_HA)
        plan = await world.call("POST", f"{REBUILD}?dry_run=true")
        assert sorted(name.split()[0] for name in plan["restarting"]) == ["102", "104", "106"]
        detail, fields = await refusal(world)
        assert fields == {"restart_guests": True}
        assert "would drop the ZFS snapshots" in detail
        assert not re.search("force|discard", detail)
        assert "must restart" in (await refusal(world, {"force": "pve3"}))[0]

        await rebuild(world, **fields)

        assert contents.find(world.cluster.read(), "pve3", POOL_VOLUME).foreign_snapshots


async def test_one_refusal_names_all_options_also_if_migration_is_turned_off(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_guests(world, ON_A_NAS, CONTAINER, LOCAL_ISO)

        async def named_options():
            detail, fields = await refusal(world)
            assert "because it is a container" in detail
            assert not re.search("force|resolve the other", detail)
            return fields

        options = await named_options()
        assert options == {"restart_guests": True, "back_up_guests": True}
        assert (await world.call("POST", f"{REBUILD}?dry_run=true", options))["verdict"] != "blocked"
        await world.call("PATCH", "/api/settings", {"settings": {"proxmox.drain": False}})
        await world.stop()
        await world.start()
        assert await named_options() == options | {"drain": True}

        await rebuild(world, **options, drain=True)


async def test_the_first_refusal_names_the_snapshots_that_a_backup_would_lose(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_guests(world, SNAPSHOT)
        detail, fields = await refusal(world)
        assert fields == {"back_up_guests": True}
        assert "lose the earlier states" in detail
        assert detail.endswith('also send `"force": "pve3"`.')

        await rebuild(world, **fields, force="pve3")


async def test_no_option_is_named_that_cannot_help_or_that_the_request_has_declined(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_guests(world, LOCAL_ISO, storages=STORAGES[:1])
        detail, fields = await refusal(world)
        assert fields == {}
        assert re.search("No storage can take the backups.*force.*That discards VM 103", detail)
        detail, fields = await refusal(world, {"drain": False})
        assert fields == {}
        assert "force" in detail


async def test_disarmed_ha_blocks_a_rebuild_before_it_starts(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_guests(world, UNDER_HA)
        with world.cluster.edit() as state:
            state.profile = "pve93"
            state.ha_disarmed = True
        detail, _ = await refusal(world)
        assert "ha-manager crm-command arm-ha" in detail
        assert "force" not in detail
