"""Another machine with the MAC address of a host is not erased, and does not join the cluster."""

import trio

from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from support.daemon.command import provd
from support.daemon.world import World
from support.timeouts import TIMEOUT


async def test_a_new_machine_joins_after_an_operator_confirmed_it(world: World) -> None:
    """Until then it gets no secret of the cluster, also after a restart of provd."""
    await world.start()
    machine = world.machine()
    operation = await world.rebuild(await world.register(machine, serial=None))
    world.power_on(machine)
    await world.reported(operation, Event.HOST_MACHINE_NEW, machine.serial)
    await world.restart_killed()
    assert len(world.node_states()) == 1
    assert not (machine.root / "etc/corosync/authkey").exists()

    listed = await provd("machine", "list", config=world.lab.configuration)
    assert machine.serial in listed.out
    key = listed.out.split()[0]
    await world.reported(operation, Event.HOST_MACHINE_NEW, f"`provd machine confirm {key}`")
    confirmed = await provd("machine", "confirm", key, config=world.lab.configuration)
    assert confirmed.status == 0, confirmed.err
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)


async def test_other_hardware_is_erased_only_if_an_operator_accepts_it(world: World) -> None:
    await world.start()
    machine = world.machine()
    host = await world.register(machine, serial="G6TN001")
    operation = await world.rebuild(host)
    world.power_on(machine)
    with trio.fail_after(TIMEOUT):
        await machine.wait_phase(Phase.INSTALLER_SHELL)
    assert machine.wipes() == 0
    [asked] = (await world.call("GET", "/api/machines"))["machines"]
    await world.call("POST", f"/api/hosts/{host['id']}/machine", {"key": asked["key"]})
    await world.power_off(machine)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    assert machine.wipes() == 1


async def test_a_trusted_first_machine_joins_without_a_question(world: World) -> None:
    await world.start()
    machine = world.machine()
    host = await world.register(machine, serial=None)
    started = await provd(
        "host", "rebuild", host["hostname"], "--trust-first-machine", "--yes", config=world.lab.configuration
    )
    assert started.status == 0, started.err
    await world.restart_killed()
    world.power_on(machine)
    [operation] = (await world.call("GET", "/api/operations"))["operations"]
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    assert Event.HOST_MACHINE_NEW not in await world.events(operation)
