"""A replacement finds a backup or replica that its plan could not show."""

from functools import partial

import pytest
import trio

from deploy.lab.cluster.storage import contents
from scenarios.homelabs.builder import build
from scenarios.homelabs.generator import HOUR, Backup, Disk, Guest, Homelab
from scenarios.homelabs.owner import Owner
from scenarios.recovery.faulty_programs import faulty
from support.daemon.command import provd

COMPLETE = Backup("nas", 2 * HOUR)
NEWER_ON_DATA_DISK = Backup("dump", HOUR, lacks="mp0")
"""Only the new node can read it."""


def homelab(*backups, mp0="local-zfs", **replica):
    nodes = ("pve1", "pve2", "pve3")
    disks = (Disk("rootfs", "local-zfs"), Disk("mp0", mp0))
    app = Guest(vmid=100, name="app", node="pve3", kind="lxc", disks=disks, backups=backups, **replica)
    storages = dict.fromkeys(("local", "local-zfs", "tank", "dump", "nas"), nodes)
    return Homelab(
        nodes=nodes, storages=storages, system="zfs", victim="pve3", failure="system_disk", guests=(app,)
    )


async def owner_of_dead_node(site):
    owner = Owner(site)
    await owner.connect()
    await owner.forecast()
    await site.kill()
    return owner


async def choose(owner, *order, advice):
    """Check that the replacement gives this advice, follow it, and return the guest."""
    world = owner.world
    [unfinished] = (await world.call("GET", f"{owner.path}/leftovers"))["leftovers"]
    assert f"`provd host guests pve3` {advice}" in unfinished["message"]
    listed = await provd("host", "guests", "pve3", config=world.lab.configuration)
    assert "--restore-guest 100" in listed.out
    assert "--from-replica 100" in listed.out
    done = await provd("host", "guests", "pve3", *order, "--yes", "--wait", config=world.lab.configuration)
    assert done.status == 0, done.err
    [guest] = world.cluster.read().guests
    return guest


async def test_a_backup_with_fewer_volumes_than_the_replica_is_left_to_the_owner(tmp_path):
    home = homelab(COMPLETE, NEWER_ON_DATA_DISK, replica="pve1", replica_age=3 * HOUR)
    async with build(tmp_path, home) as site:
        cluster = site.world.cluster
        replica = contents.owned_by(cluster.read(), "pve1", 100)
        owner = await owner_of_dead_node(site)
        await owner.replace()

        guest = await choose(owner, "--from-replica", "100", advice="offers both")
        assert guest.status == "running"
        assert "mp0" in guest.config
        assert contents.owned_by(cluster.read(), guest.node, 100) == replica


async def test_a_newer_replica_with_fewer_volumes_is_left_to_the_owner(tmp_path):
    async with build(tmp_path, homelab(COMPLETE, mp0="local", replica="pve1", replica_age=HOUR)) as site:
        world = site.world
        replica = contents.owned_by(world.cluster.read(), "pve1", 100)
        assert len(replica) == 1
        owner = await owner_of_dead_node(site)
        async with trio.open_nursery() as nursery:
            with faulty(site.machines["pve1"].root, "zfs", "list*snapshot*", "exit 1"):
                nursery.start_soon(owner.replace)
                await world.when(lambda: world.call("GET", owner.path), lambda host: host["operation_id"])
        assert not contents.owned_by(world.cluster.read(), "pve3", 100)

        guest = await choose(owner, "--from-replica", "100", "--accept-missing", advice="offers that replica")
        assert (guest.node, guest.lost) == ("pve1", [])
        assert contents.owned_by(world.cluster.read(), "pve1", 100) == replica


async def test_a_newer_replica_that_was_out_of_reach_for_the_restore_can_be_chosen_later(tmp_path):
    async with build(tmp_path, homelab(COMPLETE, mp0="local", replica="pve1", replica_age=HOUR)) as site:
        world = site.world
        replica = contents.owned_by(world.cluster.read(), "pve1", 100)
        owner = await owner_of_dead_node(site)
        read_host = partial(world.call, "GET", owner.path)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(partial(owner.replace, newer_replicas={}))
            await world.when(read_host, lambda host: host["operation_id"])
            with faulty(site.machines["pve1"].root, "zfs", "list?-H?-t?snapshot?-o?name", "exit 1"):
                await world.when(read_host, lambda host: host["operation_id"] is None, pause=2)
        assert "no longer finds it" in str(await world.call("GET", f"{owner.path}/leftovers"))
        assert not contents.owned_by(world.cluster.read(), "pve3", 100)

        guest = await choose(owner, "--from-replica", "100", "--accept-missing", advice="searches again")
        assert guest.status == "running"
        assert contents.owned_by(world.cluster.read(), guest.node, 100) == replica


async def test_a_guest_stays_off_whose_newer_backup_lacks_a_volume_of_the_shown_one(tmp_path):
    async with build(tmp_path, homelab(COMPLETE, NEWER_ON_DATA_DISK)) as site:
        world = site.world
        before = {storage.storage: storage.backups for storage in world.cluster.read().storages}
        owner = await owner_of_dead_node(site)
        await owner.replace(start_restored=True)

        state = world.cluster.read()
        assert [guest.status for guest in state.guests] == ["stopped"]
        assert {storage.storage: storage.backups for storage in state.storages} == before
        [task] = (await owner.post(f"{owner.path}/guests/check"))["guests"]
        assert task["came_without"] == ["mp0"]
        [shown] = before["nas"]
        assert f"{shown} has mp0. Protect it from pruning" in str(await world.call("GET", "/api/activity"))


@pytest.mark.simulated
@pytest.mark.parametrize("is_in_plan", [False, True])
async def test_the_command_only_declines_a_replica_of_which_it_has_warned(tmp_path, is_in_plan):
    async with build(tmp_path, homelab(COMPLETE, mp0="local", replica="pve1", replica_age=HOUR)) as site:
        world = site.world
        replica = contents.owned_by(world.cluster.read(), "pve1", 100)
        owner = await owner_of_dead_node(site)
        command = ("host", "replace", "pve3", "--restore-guest", "100", "--old-system-is-off", "--yes")
        # The dry run reads the replicas first, and then the start. One of them fails.
        fault = f'mkdir "$PROVD_ROOT/was-read" 2>/dev/null {"||" if is_in_plan else "&&"} exit 1'
        with faulty(site.machines["pve1"].root, "zfs", "list?-H?-t?snapshot?-o?name", fault):
            started = await provd(*command, config=world.lab.configuration)
        assert started.status == 0, started.err
        assert ("Its replica is newer" in " ".join(started.err.split())) == is_in_plan

        read_host = partial(world.call, "GET", owner.path)
        await world.when(read_host, lambda host: host["state"] == "pxe_ready", pause=0.4)
        world.power_on(site.machines["pve3"])
        await world.when(read_host, lambda host: host["operation_id"] is None, pause=2)
        if not is_in_plan:
            assert not contents.owned_by(world.cluster.read(), "pve3", 100)
            guest = await choose(owner, "--restore-guest", "100", advice="offers that replica")
            assert (guest.node, guest.lost) == ("pve3", [])
            assert contents.owned_by(world.cluster.read(), "pve1", 100) == replica
        assert len(contents.owned_by(world.cluster.read(), "pve3", 100)) == 2
