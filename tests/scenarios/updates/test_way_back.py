"""An update that breaks something stops there, and a bad kernel strands no node."""

import re
from functools import partial

import pytest

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine.kernels import FIRST_KERNEL, Defect, break_kernel, install_kernel, use_systemd_boot
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, OFFER, TOOLS, offer_updates, running_kernel
from deploy.lab.machine.root_directory import write_file
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.cluster.rollouts import ROLLOUT, until
from scenarios.recovery.faulty_programs import held
from scenarios.steps.faults import install
from scenarios.updates.small_clusters import SHUT_DOWN, run, running, with_gpu
from scenarios.updates.update_results import UPDATE, calls, places
from scenarios.updates.update_windows import last_run, open_window
from support.bmc.emulators import open_redfish
from support.daemon.command import provd
from support.daemon.long_waits import skipping_waits
from support.daemon.world import patch_daemons

PVESM = """#!/bin/sh
grep -qs "confold dist-upgrade" "{root}/var/log/programs.log" && state=inactive || state=active
echo "san zfs $state 100 10 90 10%"
"""


async def failed_update(world):
    """The first node of a rolling update, which has paused."""
    first, second = (await until(world, "paused"))["hosts"]
    assert first["state"] == "failed"
    assert second["state"] == "waiting"
    return await world.operation({"id": first["operation_id"]})


async def test_a_kernel_without_network_is_given_up(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, install, tmp_path)
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], hosts):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), with_gpu(101, "pve2")]
        for machine in (two, three):
            offer_updates(machine.root, KERNEL)
        break_kernel(two.root, Defect.NO_NETWORK)
        before = places(world)
        boots = two.boots
        (order := tmp_path / "check_kernel").write_text("cancel before")
        await world.call("POST", UPDATE, SHUT_DOWN, expect=202)

        # A cancellation does not hide the result of the restart.
        begun = "SELECT operation_id FROM steps WHERE name = 'check_kernel' AND started_at NOTNULL"
        read = partial(world.call, "GET", ROLLOUT)
        await world.when(read, lambda _: world.rows(begun))
        await world.call("POST", f"/api/operations/{world.rows(begun)[0][0]}/cancel")
        order.unlink(missing_ok=True)
        await until(world, "paused")
        await world.call("POST", f"{ROLLOUT}/resume")
        over = await failed_update(world)
        assert f"kernel {NEW_KERNEL} did not work, so pve2 has returned to {FIRST_KERNEL}" in over["cause"]
        assert "bridge port does not exist" in (await until(world, "paused"))["paused"]
        assert Event.UPDATE_FELL_BACK in await world.events(over)
        assert two.boots == boots + 2
        assert running_kernel(two.root) == FIRST_KERNEL
        assert places(world) == before
        assert running(world) == {100, 101}

        # A new schedule accepts earlier failures, but not their kernel.
        await world.call("DELETE", ROLLOUT, expect=204)
        await open_window(world, 5)
        refusal = f"pve3 would boot kernel {NEW_KERNEL}, which did not work on pve2."
        assert refusal in (await last_run(world, "not_started"))["last_run"]["message"]
        assert not calls(three, "--force-confold")
        update = f"/api/hosts/{hosts[1]['id']}/update"
        checks = (await world.call("POST", f"{update}?dry_run=true", {}))["checks"]
        assert [check["result"] for check in checks if check["message"] == refusal] == ["warning"]
        assert refusal in await world.messages(await run(world, update))
        assert running_kernel(three.root) == NEW_KERNEL

        # The pin stays visible until a newer kernel has passed. The failed one is then among the old ones.
        path = f"/api/hosts/{hosts[0]['id']}"
        assert "did not work on pve2" in (await world.call("GET", f"{path}/updates"))["pin"]["message"]
        for release in (newer := ["6.17.9-1-pve", "6.17.13-1-pve"]):
            install_kernel(two.root, release)
        await run(world, f"{path}/restart", SHUT_DOWN | {"unpin_kernel": True})
        pending = await world.call("GET", f"{path}/updates")
        assert pending["summary"] == "Up to date"
        assert pending["kernel"] == newer[-1]
        assert pending["pin"] is None
        assert {path.name for path in two.root.glob("usr/lib/modules/*")} == {FIRST_KERNEL, *newer}


@pytest.mark.simulated
async def test_a_node_that_hangs_is_reset_into_the_old_kernel(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        world.time_limit = 3600

        class Power:
            on = True

            async def power_on(self):
                world.power_on(machine)

            async def power_off(self):
                await world.power_off(machine)

        use_systemd_boot(machine.root)
        offer_updates(machine.root, KERNEL)
        break_kernel(machine.root, Defect.HANGS)
        async with open_redfish(tmp_path / "bmc", Power()) as bmc:
            path = f"/api/hosts/{host['id']}"
            await world.call("PATCH", path, {"options": {"power": [bmc.settings]}})
            async with skipping_waits(world):
                over = await run(world, f"{path}/update", outcome="failed")
        assert bmc.orders == ["reset 1"]
        assert running_kernel(machine.root) == FIRST_KERNEL
        assert f"kernel {NEW_KERNEL} did not work" in over["cause"]


@pytest.mark.simulated
async def test_a_storage_that_apt_has_broken_pauses_the_rest(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], _):
        world.time_limit = 3600
        for machine in (two, three):
            offer_updates(machine.root, TOOLS)
        (pvesm := two.root / "usr/local/bin/pvesm").unlink(missing_ok=True)
        pvesm.write_text(PVESM.format(root=two.root))
        pvesm.chmod(0o755)
        await world.call("POST", UPDATE, {}, expect=202)
        async with skipping_waits(world):
            assert "this worked before the update: storage san" in (await failed_update(world))["cause"]
        assert not calls(three, "--force-confold")


async def test_all_nodes_download_at_once_and_a_failure_moves_no_guest(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], _):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve2"))
        for machine in (two, three):
            offer_updates(machine.root, KERNEL)
        write_file(two.root / OFFER / "download-failure", "E: Failed to fetch a.deb  Hash Sum mismatch\n")
        await world.call("POST", UPDATE, {}, expect=202)
        over = await failed_update(world)
        assert "Hash Sum mismatch" in over["cause"]
        assert not [line for line in await world.messages(over) if line.startswith("migrating")]
        assert len(calls(three, "--download-only")) == 1
        assert calls(three, "--force-confold") == []


async def test_a_wait_shows_its_reason_at_once(tmp_path):
    """The service that had failed before the rollout is no reason."""
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, _], _hosts):
        offer_updates(two.root, TOOLS)
        with world.cluster.edit() as state:
            for vmid, wanted in ((100, "started"), (101, "error")):
                state.guests.append(Guest(vmid=vmid, node="pve1"))
                state.ha_resources.append(HaResource(sid=f"vm:{vmid}", node="pve1", state=wanted))
        async with held([two.root], "apt-get", "*--download-only*") as reached:
            await world.call("POST", UPDATE, {}, expect=202)
            await reached()
            with world.cluster.edit() as state:
                state.ha_resources[0].state = "error"
        assert (await until(world, "waiting"))["waiting"] == "the HA service vm:100 is in state error"
        with world.cluster.edit() as state:
            state.ha_resources[0].state = "started"
        await until(world, "ended_at")
        assert (await world.call("GET", ROLLOUT))["renewal"]["waiting"] is None


@pytest.mark.simulated
@pytest.mark.parametrize("flag", ["--unpin-kernel", "--dismiss"])
async def test_a_repair_that_needs_a_restart_names_commands_that_end_the_step(tmp_path, flag):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        offer_updates(machine.root, KERNEL)
        break_kernel(machine.root, Defect.NO_NETWORK)
        await run(world, f"{path}/update", outcome="failed")
        install_kernel(machine.root, newer := "6.17.9-1-pve")
        refusal = (await world.call("GET", f"{path}/leftovers"))["cannot_repair"]
        [command] = re.findall(f"`provd ([^`]*{flag}[^`]*)`", refusal)
        is_restart = "restart" in command.split()
        done = await provd(
            *command.split(), *(["-y", "--wait"] if is_restart else []), config=world.lab.configuration
        )
        assert done.status == 0, done
        assert (await world.call("GET", f"{path}/leftovers"))["leftovers"] == []
        assert running_kernel(machine.root) == (newer if is_restart else FIRST_KERNEL)
