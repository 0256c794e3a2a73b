"""Erasing disks, from the request to the certificate, with machines that boot the live system."""

import json
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path

import pytest

from deploy.lab.machine.data_disks import Kind, read_data, write_data
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from support.daemon.command import provd
from support.daemon.world import Json, World, open_world

STANDALONE = {"cluster": "none"}


@pytest.fixture
async def world(tmp_path: Path) -> AsyncIterator[World]:
    async with open_world(tmp_path / "lab") as world:
        await world.start()
        yield world


async def wipe(world: World, host: Json, **body: object) -> Json:
    request = {"hostname": host["hostname"], **body}
    return await world.call("POST", f"/api/hosts/{host['id']}/wipe", request, expect=202)


async def certificate(world: World, operation: Json) -> Json:
    return await world.call("GET", f"/api/operations/{operation['id']}/certificate")


async def test_an_installed_host_is_erased(world: World) -> None:
    """Once. The certificate is kept when the host is deleted."""
    machine = world.machine()
    host = await world.register(machine, options=STANDALONE)
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    await world.power_off(machine)

    refused = {"hostname": "another"}, {"hostname": host["hostname"], "disks": []}
    for body in refused:
        await world.call("POST", f"/api/hosts/{host['id']}/wipe", body, expect=422)
    operation = await wipe(world, host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    await machine.wait_phase(Phase.OFF)
    assert (await world.host(host))["state"] == "registered"
    assert machine.wipes() == 2  # by the installer before
    assert not machine.has_system

    world.power_on(machine)
    await machine.wait_phase(Phase.FIRMWARE)
    await machine.wait_phase(Phase.OFF)
    assert machine.wipes() == 2
    await world.call("DELETE", f"/api/hosts/{host['id']}", expect=204)
    [listed] = (await world.call("GET", "/api/certificates"))["certificates"]
    assert listed == await certificate(world, operation)
    assert machine.serial in listed["machine"]["serials"]
    [disk] = listed["disks"]
    assert disk["state"] == "erased"
    assert disk["method"] == "overwrite"
    assert disk["device"] == "/dev/nvme0n1"


async def test_unknown_disks_need_a_decision(world: World) -> None:
    """Only selected disks are erased. A disk that fails does not stop the others. This uses the commands."""
    run = partial(provd, config=world.lab.configuration)
    machine = world.machine(hardware=gpu_node("02:00:00:00:01:01", "127.77.1.1"))
    machine.faults.broken_disk = "sda"
    write_data(machine, "nvme0n1", Kind.ZFS, "erased")
    kept = write_data(machine, "sdb", Kind.ZFS, "kept")
    host = await world.register(machine, options=STANDALONE)
    started = await run("host", "erase", "nuc1", "--yes", "-o", "json")
    assert started.status == 0, started.err
    operation = json.loads(started.out)
    world.power_on(machine)
    await world.reported(operation, Event.WIPE_UNDECIDED)
    assert (await world.host(host))["attention"] == "disks"
    [waiting] = (await world.call("GET", "/api/operations?limit=1"))["operations"]
    assert waiting["waiting_for"]["request"]["path"] == f"/api/operations/{waiting['id']}/disks"
    wrong = await run("host", "erase", "nuc1", "--disk", "/dev/sdz", "--yes")
    assert "no disk /dev/sdz" in wrong.err
    assert machine.wipes() == 0

    nvme, broken, other = (disk.serial for disk in machine.hardware.disks)
    ended = await run("host", "erase", "nuc1", "--disk", "/dev/nvme0n1", "--disk", broken, "--yes", "--wait")
    assert ended.status == 1
    assert "1 of 2 disks were not erased." in ended.err
    states = {disk["serial"]: disk["state"] for disk in (await certificate(world, operation))["disks"]}
    assert states == {nvme: "erased", broken: "failed", other: "kept"}
    assert machine.wipes("nvme0n1") == 1
    assert machine.wipes("sdb") == 0
    assert read_data(machine, "nvme0n1") == b""
    assert read_data(machine, "sdb") == kept
    shown = await run("operation", "certificate", "nuc1")
    assert "3 write errors" in shown.out


async def test_erasing_continues_after_a_kill_and_stops_after_a_cancel(world: World) -> None:
    """The machine is switched off, and can be erased again."""
    machine = world.machine()
    machine.faults.disk_stalls = True
    host = await world.register(machine, options=STANDALONE)
    operation = await wipe(world, host)
    world.power_on(machine)
    await world.reported(operation, Event.WIPE_UNDECIDED)
    [disk] = (await certificate(world, operation))["disks"]
    body = {"hostname": host["hostname"], "disks": [disk["key"]]}
    await world.call(
        "POST", f"/api/operations/{operation['id']}/disks", body | {"keep": body["disks"]}, expect=422
    )
    await world.call("POST", f"/api/operations/{operation['id']}/disks", body)
    await world.reported(operation, Event.WIPE_DISK)
    await world.restart_killed()
    refused = await world.call("POST", f"/api/hosts/{host['id']}/power", {"action": "off"}, expect=409)
    assert "being erased" in refused["detail"]
    progress = await world.call("GET", f"/api/operations/{operation['id']}/progress")
    assert progress["undo"][0].startswith("Partly erased, so its data is lost: /dev/nvme0n1")
    over = await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    assert over["outcome"] == "cancelled"
    await machine.wait_phase(Phase.OFF)
    assert machine.wipes() == 0
    again = await wipe(world, host)
    assert again["active"]


async def test_another_machine_with_the_same_address_is_not_erased(world: World) -> None:
    """provd knows the serial number of the right one."""
    machine = world.machine()
    host = await world.register(machine, serial="ANOTHER-1", options=STANDALONE)
    operation = await wipe(world, host)
    world.power_on(machine)
    await world.reported(operation, Event.HOST_OTHER_MACHINE)
    await machine.wait_phase(Phase.OFF)
    assert machine.wipes() == 0
    assert (await world.operation(operation))["active"]


async def test_a_cluster_node_is_erased_only_after_it_has_left(tmp_path: Path) -> None:
    """As the last step of its removal."""
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        path = f"/api/hosts/{host['id']}"
        refused = await world.call("POST", f"{path}/wipe", {"hostname": host["hostname"]}, expect=409)
        assert [check["name"] for check in refused["checks"]] == ["cluster"]

        await world.call("DELETE", f"{path}?cluster=remove&wipe=true", expect=422)
        removal = f"{path}?cluster=remove&wipe={host['hostname']}"
        operation = await world.call("DELETE", removal, expect=202)
        await world.reported(operation, Event.INVENTORY_REMOVED)
        await machine.wait_phase(Phase.OFF)
        assert machine.wipes() == 0
        world.power_on(machine)
        await world.reported(operation, Event.WIPE_UNDECIDED)
        keys = [disk["key"] for disk in (await certificate(world, operation))["disks"]]
        body = {"hostname": host["hostname"], "disks": keys}
        await world.call("POST", f"/api/operations/{operation['id']}/disks", body)
        over = await world.until_over(operation)
        assert over["outcome"] == "done", over
        assert over["host_id"] is None, over
        assert machine.wipes() == 1
        assert host["hostname"] not in world.node_states()
