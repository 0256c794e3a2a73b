"""provd manages the first node that it installs, and offers a cluster with the next one."""

import re
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from deploy.lab.cluster.node.machine import Machine as NodeRoot
from deploy.lab.cluster.services import adopt_standalone_node
from deploy.lab.machine.machine import Machine
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from provd.domain.activity import Event
from provd.domain.lifecycle import State
from scenarios.cluster.connecting import CONNECTION, access_in
from scenarios.recovery.faulty_programs import faulty
from scenarios.recovery.following_advice import follow
from scenarios.updates.small_clusters import dry_run
from support.daemon.command import provd
from support.daemon.world import Json, World, open_world

ROOT_PASSWORD = "lab-root-password"


@pytest.fixture
async def bare(tmp_path: Path) -> AsyncIterator[World]:
    """A running provd without a cluster."""
    async with open_world(tmp_path / "lab", nodes=0) as world:
        await world.start()
        yield world


async def install(world: World, host: Json, machine: Machine) -> None:
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)


async def cluster_check(world: World, host: Json) -> Json:
    check: Json = (await dry_run(world, f"/api/hosts/{host['id']}/rebuild"))[1]["cluster"]
    return check


def allow_login(world: World, machine: Machine, name: str) -> str:
    """Let root log in to the simulated API, which cannot use a password hash. Return its fingerprint."""
    adopt_standalone_node(NodeRoot(machine.root))
    with world.cluster.edit() as state:
        state.nodes[name].root_password = ROOT_PASSWORD
    return world.cluster.fingerprint(name)


def advised(text: str) -> list[str]:
    """Return the words of the first command in `text`."""
    return re.findall("`provd (.*?)`", text)[0].replace("NAME", "home").split()


async def test_the_first_node_is_managed_and_the_second_is_offered_a_cluster(bare: World) -> None:
    first = bare.machine(2)
    host = await bare.call("POST", "/api/hosts", {"mac": first.mac, "server_type": "nuc"}, expect=201)
    inspection = await bare.call("POST", f"/api/hosts/{host['id']}/inspect", expect=202)
    bare.power_on(first)
    await bare.until_over(inspection)
    done = await provd("host", "install", "nuc1", "--yes", "--wait", config=bare.lab.configuration)
    assert done.status == 0, done
    assert "provd manages nuc1 as a standalone node" in " ".join(done.err.split())
    [installation] = bare.rows("SELECT max(id) FROM operations")[0]
    assert Event.HOST_POWER not in await bare.events({"id": installation})  # It has rebooted by itself.
    assert bare.cluster.read().name is None

    offer_updates(first.root, KERNEL)
    await follow(bare, "host", "update", "nuc1", "--yes", "--wait")
    assert running_kernel(first.root) == NEW_KERNEL
    await follow(bare, "host", "apply-profile", "nuc1", "--yes", "--wait")
    await bare.call("POST", f"/api/hosts/{host['id']}/snapshots")
    assert "nuc1" in await follow(bare, "recovery", "check")
    await follow(bare, "host", "rebuild", "nuc1", "--yes", "--wait")

    second = bare.machine(3)
    other = await bare.register(second)
    check = await cluster_check(bare, other)
    assert check["result"] == "warning"
    assert "machine" not in (await dry_run(bare, f"/api/hosts/{host['id']}/rebuild"))[1]
    await follow(bare, *advised(check["advice"]), "--yes")
    await install(bare, other, second)
    assert bare.cluster.read().name == "home"
    assert bare.node_states() == {"nuc1": True, "nuc2": True}


async def test_an_unknown_machine_gets_no_access_until_the_owner_connects_it(bare: World) -> None:
    machine = bare.machine(1)
    request = {"hostname": "nuc1", "mac": machine.mac, "server_type": "nuc"}
    host = await bare.call("POST", "/api/hosts", request, expect=201)
    assert "does not manage it yet" in (await cluster_check(bare, host))["message"]
    await install(bare, host, machine)
    assert bare.rows("SELECT * FROM created_cluster") == []
    other = await bare.register(bare.machine(2))
    assert f"connect {machine.ip} --create-cluster" in (await cluster_check(bare, other))["advice"]

    await follow(bare, "host", "edit", "nuc2", "--cluster", "none")
    assert "cluster" not in (await dry_run(bare, f"/api/hosts/{other['id']}/rebuild"))[1]

    status = await follow(bare, "status")
    password = bare.lab.directory / "typed"
    password.write_text(ROOT_PASSWORD)
    login = ("--fingerprint", allow_login(bare, machine, "nuc1"), "--password-file", str(password))
    await follow(bare, *advised(" ".join(status.split())), *login)
    assert "does not manage" not in await follow(bare, "status")
    await follow(bare, "host", "apply-profile", "nuc1", "--yes", "--wait")


async def test_machines_that_are_installed_at_once_stay_standalone(bare: World) -> None:
    """A cancelled installation and a host with `cluster: none` do not count as the first."""
    machines = [bare.machine(number) for number in (1, 2, 3)]
    hosts = [await bare.register(machines[0], options={"cluster": "none"})]
    hosts += [await bare.register(machine) for machine in machines[1:]]
    cancelled = await bare.rebuild(hosts[2])
    await bare.client.post(f"/api/operations/{cancelled['id']}/cancel")
    await bare.until_over(cancelled)
    several = await bare.call(
        "POST", "/api/hosts/rebuild?dry_run=true", {"hosts": [host["id"] for host in hosts]}
    )
    said = [" ".join(check["message"] for check in host["checks"]) for host in several["hosts"]]
    assert ["provd manages" in text for text in said] == [False, True, False]
    steps = several["hosts"][1]["steps"]
    assert "Connect provd to the node" in steps
    operations = [await bare.rebuild(host) for host in hosts]
    for machine in machines:
        bare.power_on(machine)
    for operation in operations:
        assert (await bare.until_over(operation))["outcome"] == "done", await bare.messages(operation)
    cluster = await bare.call("POST", "/api/cluster")
    assert cluster["standalone"] is True
    assert [node["name"] for node in cluster["members"]] == ["nuc2"]

    login = {"address": machines[1].ip, "fingerprint": allow_login(bare, machines[1], "nuc2")}
    refusal = await bare.call("POST", CONNECTION, login | {"password": ROOT_PASSWORD}, expect=409)
    assert "Disconnect it first" in refusal["detail"]

    refusal = await bare.call("DELETE", f"/api/hosts/{hosts[1]['id']}?cluster=keep", expect=409)
    await follow(bare, *advised(refusal["detail"]), "--yes")
    assert "provd@pve" not in access_in(bare)[0]
    await follow(bare, "host", "remove", "nuc2", "--yes")


async def test_a_repair_connects_the_trusted_first_node(bare: World) -> None:
    machine = bare.machine(1)
    host = await bare.register(machine, serial=None)
    operation = await bare.rebuild(host, trust_first_machine=True)
    bare.power_on(machine)
    await bare.hold_at(machine, host, State.INSTALLED)
    with faulty(machine.root, "pvecm", "updatecerts*", "exit 1"):
        bare.release()
        assert (await bare.until_over(operation))["outcome"] == "failed"
    await follow(bare, "host", "repair", "nuc1", "--wait")
    assert (await bare.call("POST", "/api/cluster"))["standalone"] is True
