"""provd starts few of Proxmox's programs while the owner waits, and still notices what changes."""

from unittest.mock import patch

import pytest
import trio

from deploy.lab.cluster.state import Guest
from deploy.lab.runtime import SIMULATOR
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, died_with, share
from scenarios.recovery.faulty_programs import held
from support.daemon.command import provd
from support.daemon.new_machine import inspect
from support.simulator.charges import charged, in_series


def machines(state, vmids):
    state.storages.append(share("nas", []))
    for vmid in vmids:
        config = {"scsi0": f"nas:{vmid}/vm-{vmid}-disk-0.qcow2,size=1G", "memory": "64"}
        state.guests.append(Guest(vmid=vmid, node="pve3", config=config))


async def test_between_two_migrations_no_other_program_of_proxmox_starts(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        with world.cluster.edit() as state:
            machines(state, range(100, 105))
        with charged(SIMULATOR.get()) as starts:
            operation = await world.call("POST", "/api/hosts/1/maintenance", {}, expect=202)
            assert (await world.until_over(operation))["outcome"] == "done"
        moves = [index for index, start in enumerate(starts) if start.words[:2] == ("qm", "migrate")]
        assert moves == list(range(moves[0], moves[0] + 5)), starts


async def test_a_guest_that_gets_a_device_during_the_drain_stays(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        with world.cluster.edit() as state:
            machines(state, (100, 101))
        async with held([machine.root], "qm", "migrate*") as migrating:
            operation = await world.call("POST", "/api/hosts/1/maintenance", {}, expect=202)
            await migrating()
            with world.cluster.edit() as state:
                state.guests[1].config["hostpci0"] = "0000:01:00.0"
        with charged(SIMULATOR.get()) as starts:
            ended = await world.until_over(operation)
        assert ended["outcome"] == "failed"
        assert "hostpci0" in ended["detail"]
        assert [start for start in starts if start.words[:3] == ("qm", "migrate", "101")] == []


@pytest.mark.parametrize("count", [2, 30])
async def test_the_plan_of_a_recovery_needs_the_same_starts_for_any_number_of_backups(tmp_path, count):
    vmids = range(100, 100 + count)
    async with died_with(tmp_path, map(container, vmids), share("nas", vmids)) as (world, _):
        with charged(SIMULATOR.get()) as starts:
            shown = await provd("host", "recover", "pve3", "--dry-run", config=world.lab.configuration)
        assert shown.status == 0, shown
        assert all(str(vmid) in shown.out for vmid in vmids)
        assert in_series(starts) <= 3, starts


async def test_the_address_of_a_stopped_guest_is_found_although_a_node_hangs(world):
    await world.start()
    await inspect(world, world.machine())
    with world.cluster.edit() as state:
        state.guests.append(container(100, net0="name=eth0,bridge=vmbr0,ip=192.0.2.77/24"))
        state.guests[-1].node, state.guests[-1].status = "pve1", "stopped"
    address = {"address": "192.0.2.77/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
    simulation = SIMULATOR.get()

    async def execute(server, command, stdin, real=simulation.execute):
        if "*/qemu-server/*.conf" in command:
            await trio.sleep_forever()
        return await real(server, command, stdin)

    with patch.object(simulation, "execute", execute):
        options = [word for name, value in address.items() for word in (f"--{name}", value)]
        plan = await provd("host", "install", "new", *options, "--dry-run", config=world.lab.configuration)
    assert plan.status != 0
    assert "192.0.2.77 is the address of" in " ".join((plan.out + plan.err).split())


async def test_a_guest_returns_whose_storage_was_enabled_while_others_returned(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        with world.cluster.edit() as state:
            machines(state, (100, 101))
            state.storages.append(share("second", []))
            state.guests[1].config["scsi1"] = "second:101/vm-101-disk-0.qcow2,size=1G"
        path = "/api/hosts/1/maintenance"
        await world.until_over(await world.call("POST", path, {}, expect=202))
        with world.cluster.edit() as state:
            state.storages[-1].nodes = ["pve1", "pve2"]
            state.guests[0].node = state.guests[1].node = "pve1"
        async with held([world.nodes["pve1"].root], "qm", "migrate*") as migrating:
            operation = await world.call("DELETE", path, expect=202)
            await migrating()
            with world.cluster.edit() as state:
                state.storages[-1].nodes = []
        await world.until_over(operation)
        assert [guest.node for guest in world.cluster.read().guests] == ["pve3", "pve3"]


async def test_a_machine_that_starts_just_before_its_migration_is_planned_again(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        with world.cluster.edit() as state:
            machines(state, [100])
            state.guests[0].status = "stopped"
        async with held([machine.root], "qm", "migrate*") as migrating:
            operation = await world.call("POST", "/api/hosts/1/maintenance", {}, expect=202)
            await migrating()
            with world.cluster.edit() as state:
                state.guests[0].status = "running"
        ended = await world.until_over(operation)
        assert ended["outcome"] == "done"
        first, why, second = [line for line in await world.messages(ended) if "VM 100" in line]
        assert first.startswith("migrating")
        assert "has started since the plan" in why
        assert second == first
        assert [(guest.node != "pve3", guest.status) for guest in world.cluster.read().guests] == [
            (True, "running")
        ]
