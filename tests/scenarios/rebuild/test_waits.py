"""A script learns from an operation alone what it waits for, how to answer, and what it has left."""

import json
from functools import partial
from pathlib import Path

import trio

from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from provd.domain.lifecycle import State
from scenarios.rebuild.disk_setups import drives, erased
from support.daemon.command import provd
from support.daemon.world import Json, World, open_world
from support.timeouts import TIMEOUT


async def waiting_for(world: World, operation: Json, reason: str, attention: str = "") -> Json:
    """Return the operation's wait once it has this reason. The list and the host must agree."""
    found = await world.when(
        partial(world.operation, operation), lambda now: (now["waiting_for"] or {}).get("reason") == reason
    )
    [listed] = (await world.call("GET", "/api/operations"))["operations"]
    assert listed["waiting_for"] == found["waiting_for"]
    assert (await world.host({"id": operation["host_id"]}))["attention"] == (attention or reason)
    wait: Json = found["waiting_for"]
    return wait


async def answer(world: World, wait: Json, *, expect: int = 200, **values: object) -> None:
    request = wait["request"]
    await world.call(request["method"], request["path"], request["body"] | values, expect=expect)


async def warnings(world: World, operation: Json) -> list[str]:
    return [line["event"] for line in await world.activity(operation) if line["level"] == "warning"]


async def confirmation_check(world: World, host: Json, **body: object) -> Json | None:
    plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", body)
    assert plan["verdict"] != "blocked"
    return next((check for check in plan["checks"] if check["name"] == "confirmation"), None)


async def test_the_plain_request_names_each_wait_and_its_answer(world: World) -> None:
    await world.start()
    machine = world.machine()
    host = await world.register(machine, serial=None)
    assert (await confirmation_check(world, host) or {})["result"] == "warning"
    assert await confirmation_check(world, host, trust_first_machine=True) is None

    operation = await world.rebuild(host)
    power = await waiting_for(world, operation, "power")
    assert (power["request"], power["command"]) == (None, None)
    world.power_on(machine)
    await world.hold_at(machine, host, State.INSTALLING)
    wait = await waiting_for(world, operation, "machine")
    assert machine.serial in wait["message"]
    assert wait["command"] == f"provd machine confirm {wait['request']['body']['key']}"
    assert await warnings(world, operation) == [Event.HOST_POWER, Event.HOST_MACHINE_UNCONFIRMED]

    await answer(world, wait)
    assert (await world.operation(operation))["waiting_for"] is None
    world.release()
    over = await world.until_over(operation)
    assert (over["outcome"], over["waiting_for"], over["unfinished_steps"]) == ("done", None, [])
    assert Event.HOST_MACHINE_NEW not in await world.events(operation)


async def test_a_machine_can_be_confirmed_before_it_is_erased(world: World) -> None:
    """The question about its disks holds it after the inspection."""
    await world.start()
    machine = world.machine(disks=drives(2))
    for disk in machine.hardware.disks:
        write_data(machine, disk.slot, Kind.ZFS, f"tank-{disk.slot}")
    host = await world.register(machine, serial=None)
    operation = await world.rebuild(host)
    world.power_on(machine)
    wait = await waiting_for(world, operation, "disks")
    await answer(world, wait, expect=422)

    [asked] = (await world.call("GET", "/api/machines"))["machines"]
    path = f"/api/hosts/{host['id']}/machine"
    await world.call("DELETE", path, {"key": asked["key"]}, expect=409)  # That would not stop it.
    await world.call("POST", path, {"key": asked["key"]})
    assert erased(machine) == {}
    disks = (await world.call("GET", wait["request"]["path"]))["disks"]
    await answer(world, wait, disks=[disks[0]["key"]])
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)


async def test_a_timeout_ends_only_the_waiting(world: World) -> None:
    await world.start()
    machine = world.machine()
    name = (await world.register(machine, serial=None))["hostname"]
    command = partial(provd, config=world.lab.configuration)
    ended = await command("host", "rebuild", name, "--yes", "--timeout", "2s", "-o", "json")
    operation = json.loads(ended.out)
    assert (ended.status, operation["active"]) == (124, True)
    assert f"{operation['id']} of {name} continues" in ended.err
    await waiting_for(world, operation, "power")
    assert "waiting: power" in (await command("status")).out

    world.power_on(machine)
    await world.reported(operation, Event.HOST_MACHINE_NEW)
    ended = await command("operation", "log", "-f", name, "--timeout", "16")  # It begins with the stream.
    assert ended.status == 124
    assert Event.HOST_MACHINE_NEW in await warnings(world, operation)
    advice = ended.err.partition("To answer: provd ")[2].splitlines()[0]
    assert (await command(*advice.split())).status == 0
    assert (await command("operation", "log", "-f", name, "--timeout", "1h")).status == 0


async def test_an_inspection_prints_its_operation_at_the_timeout(world: World) -> None:
    await world.start()
    name = (await world.register(world.machine(), serial=None))["hostname"]
    ended = await provd(
        "host", "inspect", name, "--timeout", "1s", "-o", "json", config=world.lab.configuration
    )
    assert (ended.status, json.loads(ended.out)["active"]) == (124, True)


async def test_the_advice_of_the_dry_run_avoids_the_confirmation(world: World) -> None:
    await world.start()
    machine = world.machine()
    host = await world.register(machine, serial=None)
    advice = (await confirmation_check(world, host) or {})["advice"]
    assert f"`provd host edit {host['hostname']} --serial NUMBER`" in advice
    await world.call("POST", f"/api/hosts/{host['id']}/edit", {"serial": machine.serial})
    assert await confirmation_check(world, host) is None


async def test_a_refused_machine_is_the_wait_of_its_operation(world: World) -> None:
    await world.start()
    machine = world.machine()
    operation = await world.rebuild(await world.register(machine, serial="G6TN001"))
    world.power_on(machine)
    with trio.fail_after(TIMEOUT):
        await machine.wait_phase(Phase.INSTALLER_SHELL)
    wait = await waiting_for(world, operation, "other_machine", attention="machine")
    assert "provd erases its disk" in wait["message"]
    assert (wait["request"], wait["command"]) == (None, None)
    advice = wait["message"].split("`")[1].split()[1:]
    assert (await provd(*advice, config=world.lab.configuration)).status == 0
    assert "Reboot the machine" in (await waiting_for(world, operation, "refused"))["message"]


async def test_a_failed_step_is_a_field_of_the_operation_and_fails_a_profile_change(tmp_path: Path) -> None:
    async with open_world(tmp_path, trusted=True) as world:
        await world.start()
        machine = world.machine()
        host = await world.register(machine, options={"profile": {"packages": ["no-such-package"]}})
        path = f"/api/hosts/{host['id']}"
        operation = await world.rebuild(host)
        world.power_on(machine)
        installed = await world.until_over(operation)
        assert installed["outcome"] == "done"
        assert installed["unfinished_steps"] == (await world.call("GET", f"{path}/leftovers"))["leftovers"]
        [step] = installed["unfinished_steps"]
        assert "no-such-package" in step["message"]
        command = partial(provd, config=world.lab.configuration)
        assert (await command("operation", "log", "-f", host["hostname"])).status == 6

        ended = await command("host", "apply-profile", host["hostname"], "--yes", "--wait", "-o", "json")
        applied = json.loads(ended.out)
        assert (ended.status, applied["outcome"]) == (1, "failed")
        assert [entry["step"] for entry in applied["unfinished_steps"]] == [step["step"]]
        assert (await world.host(host))["state"] == "ready"

        await world.call("PATCH", path, {"options": {"profile": {"packages": ["htop"]}}})
        repaired = await world.until_over(await world.call("POST", f"{path}/repair", expect=202))
        assert (repaired["outcome"], repaired["unfinished_steps"]) == ("done", [])
        assert await world.operation(operation) == installed
