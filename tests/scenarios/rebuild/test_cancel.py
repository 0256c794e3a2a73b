"""Cancelled rebuilds: the host is not erased, has no temporary key, and can be rebuilt again."""

import pytest

from provd.domain.activity import Event
from provd.domain.lifecycle import REBUILD_STATES, State
from scenarios.rebuild.boot_scripts import script_of
from support.daemon.world import World


@pytest.mark.parametrize("state", REBUILD_STATES[:-1])
async def test_cancel_in_every_state(world: World, state: State) -> None:
    """When the response arrives, the operation has ended and a new rebuild can start."""
    if state is State.FIRST_BOOT:
        # After a restart the password is unknown, and the host stays in this state until somebody enters it.
        world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
    if state is State.JOINING:
        world.set_faults(udp_blocked=True)
    await world.start()
    machine = world.machine()
    host = await world.register(machine)
    operation = await world.rebuild(host, cluster_password=world.password)
    if state is State.FIRST_BOOT:
        await world.restart_killed()
    if state is not State.PXE_READY:
        world.power_on(machine)
    if state is State.FIRST_BOOT:
        await world.reported(operation, Event.JOIN_NEEDS_LOGIN)
    elif state is State.JOINING:
        await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
    else:
        await world.hold_at(machine, host, state)
        await world.proxy.close()  # the machine stays where it is

    over = await world.call("POST", f"/api/operations/{operation['id']}/cancel")

    assert over["outcome"] == "cancelled"
    assert over["cause"] == "cancelled by token 'environment'"
    assert (await world.host(host))["state"] == "failed"
    assert world.rows("SELECT * FROM locks") == []
    assert world.rows("SELECT sealed_key, sealed_answer FROM operations") == [(None,) * 2]
    assert "proxmox-start-auto-installer" not in await script_of(world, host)
    if state in (State.FIRST_BOOT, State.JOINING):
        assert not (machine.root / "root/.ssh/authorized_keys2").exists()
    refused = await world.call("POST", f"/api/operations/{operation['id']}/cancel", expect=409)
    assert "already ended" in refused["detail"]
    assert "nuc1" not in world.node_states()
    assert world.cluster.read().quorate
    again = await world.rebuild(host, cluster_password=world.password)
    assert "proxmox-start-auto-installer" in await script_of(world, host)
    assert (await world.call("POST", f"/api/operations/{again['id']}/cancel"))["outcome"] == "cancelled"


async def test_cancel_withdraws_the_answer_file(world: World) -> None:
    """A machine that already has its boot script is not erased."""
    world.use_installer_url()
    await world.start()
    machine = world.machine()
    host = await world.register_with_disk(machine)
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, State.PXE_BOOTED)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    await machine.wait_phase(machine.phase.INSTALLER_SHELL)
    assert machine.wipes() == 0


async def test_a_timeout_names_what_was_missing_and_what_to_check(world: World) -> None:
    """For example if the machine is never powered on."""
    world.configure(lambda document: document.update(deadlines={"pxe_ready": "0.3s"}))
    await world.start()
    machine = world.machine()
    machine.faults.never_powers_on = True
    host, operation = await world.whole_rebuild(machine)
    assert host["state"] == "failed"
    assert operation["outcome"] == "failed"
    assert operation["cause"].startswith("Timed out")
    check, *_, rehearse = operation["advice"]
    assert check.startswith("Check that the machine is on")
    assert "--rehearse" in rehearse
