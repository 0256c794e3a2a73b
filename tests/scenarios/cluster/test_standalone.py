"""A node without a cluster stays that way, until its owner adds a second one."""

import re
from functools import partial

import pytest
import trio

from deploy.lab.cluster.node import certificates
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from deploy.lab.machine.root_directory import write_file
from scenarios.cluster.connecting import CONNECTION, connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.recovery.following_advice import check_whole, follow, write
from scenarios.replace.lost_nodes import add_container, destroy, install
from scenarios.self_backup.provd_backups import PATH, copies_on, lose_provd, restore, turn_on, until
from scenarios.updates.small_clusters import SHUT_DOWN, dry_run, run, running
from support.daemon.command import provd


def dissolve(world, node):
    """Make the lab's only node standalone."""
    machine = Machine(world.cluster.machine_root(node))
    with world.cluster.edit() as state:
        state.name = None
        state.nodes[node].nodeid = 0
        state.profile = "pve92"
    with machine.edit() as own:
        own.corosync = False
    for file in ("corosync.conf", ".members"):
        (world.cluster.pve / file).unlink()
    for file in (*machine.root.glob("etc/corosync/*"), *machine.database.glob("corosync.conf")):
        file.unlink()


def login(world, machine):
    return {
        "address": machine.ip,
        "fingerprint": world.cluster.fingerprint("pve2"),
        "password": world.password,
    }


@pytest.fixture
async def standalone(unconnected):
    """The connected standalone node pve2 with container 101. Returns the world, its machine and its host."""
    world = unconnected
    machine = unconnected.node_machine(2)
    await world.power_on_node(machine)
    await world.node_down("pve1")
    with world.cluster.edit() as state:
        del state.nodes["pve1"]
    dissolve(world, "pve2")
    add_container(world, 101, "pve2")
    write(world, "marker")
    imported = await world.call("POST", CONNECTION, login(world, machine), expect=201)
    assert imported["cluster"] == ""
    assert imported["problem"] == ""
    return world, machine, (await hosts_of(world))["pve2"]


async def check_standalone(world, machine, host, data="marker"):
    await check_whole(world, f"/api/hosts/{host['id']}", data)
    assert world.cluster.read().name is None
    assert [*machine.root.glob("etc/corosync/*")] == []
    cluster = await world.call("POST", "/api/cluster")
    assert cluster["standalone"] is True
    assert cluster["name"] is None
    assert cluster["healthy"] is True
    assert [check for check in cluster["checks"] if check["result"] != "ok"] == []
    assert (await world.host(host))["health"]["status"] == "well"


async def test_it_is_watched_saved_forecast_updated_and_rebooted_as_it_is(standalone):
    world, machine, host = standalone
    path = f"/api/hosts/{host['id']}"
    boots = machine.boots
    unsaved = {gap["name"] for gap in (await world.call("POST", "/api/recovery/check", {}))["gaps"]}
    assert unsaved & {"snapshot", "cluster", "member"} == {"snapshot"}
    assert (await world.call("POST", f"{path}/snapshots"))["snapshots"]
    [node] = (await world.call("POST", "/api/recovery/check", {}))["nodes"]
    assert [guest["vmid"] for guest in node["scenarios"][0]["guests"]] == [101], node
    offer_updates(machine.root, KERNEL)
    for kind in ("update", "restart"):
        assert (await run(world, f"{path}/{kind}", SHUT_DOWN))["detail"] == ""
    assert running_kernel(machine.root) == NEW_KERNEL
    assert machine.boots == boots + 2
    await check_standalone(world, machine, host)
    status = await follow(world, "cluster", "status")
    assert "standalone node" in status
    assert "quorum" not in status
    assert await world.call("DELETE", CONNECTION) == {"left": []}


@pytest.mark.parametrize("way", ["rebuild", "move", "replace"])
async def test_it_comes_back_standalone_with_its_configuration_and_guest(standalone, way):
    world, machine, host = standalone
    path = f"/api/hosts/{host['id']}"
    files = {"priv/storage/nas.pw": "secret"}
    files["nodes/pve/config"] = "# left from a former name\n"
    for name, text in files.items():
        write_file(world.cluster.pve / name, text)
    if way == "replace":
        await trio.sleep(2)  # The name of a backup has only seconds, and the container has one already.
        assert run_program(machine.root, "vzdump", "101", "--storage", "nas") == 0
        await world.call("POST", f"{path}/snapshots")
        await destroy(world, machine)
        machine = world.machine(4)
        body = {"mac": machine.mac, "serial": machine.serial, "old_system_is_off": True}
        body |= {"restore_guests": [101], "start_restored": True}
        body |= {"cards": {"enp2s0": machine.mac}}
        over = await install(
            world, host, machine, await world.call("POST", f"{path}/replace", body, expect=202)
        )
        assert over["outcome"] == "done", await world.messages(over)
        assert over["detail"] == "", await world.messages(over)
    else:
        await follow(world, "host", way, "pve2", "--back-up-guests", "-y", "--wait")
    if way == "move":
        await destroy(world, machine)
        began = world.rows("SELECT max(at) FROM activity")[0][0]
        assert (await run(world, f"{path}/replace", {"onto": await world.install_by_hand(machine)}))[
            "detail"
        ] == ""
        assert [at for (at,) in world.rows("SELECT asked_at FROM pending_updates") if at <= began] == []
    await check_standalone(world, machine, host)
    assert {name: (world.cluster.pve / name).read_text() for name in files} == files
    await run(world, f"{path}/restart", SHUT_DOWN)


async def test_a_second_node_joins_after_the_advised_creation_of_a_cluster(standalone):
    world, machine, host = standalone
    second = world.machine(3)
    other = await world.register(second, server_type="default", hostname="pve3")
    report, checks = await dry_run(world, f"/api/hosts/{other['id']}/rebuild")
    assert checks["cluster"]["result"] == "blocked"
    assert report["overridable"] is False
    assert "pve2 is a standalone node" in (await world.client.get("/add")).text
    assert (
        "its own provd" in (await world.call("POST", CONNECTION, login(world, machine), expect=409))["detail"]
    )
    create = re.search("`provd (.*?)`", checks["cluster"]["advice"])[1].replace("NAME", "home").split()
    unconfirmed = await provd(*create, config=world.lab.configuration)
    assert unconfirmed.status != 0
    assert world.cluster.read().name is None

    await follow(world, *create, "-y")
    await world.call("POST", f"{CONNECTION}/convert", {"name": "again"}, expect=409)
    operation = await world.rebuild(other)
    world.power_on(second)
    assert (await world.until_over(operation))["outcome"] == "done"
    assert world.cluster.read().name == "home"
    assert running(world) == {101}
    assert world.node_states() == {"pve2": True, "pve3": True}
    assert "machine" not in (await dry_run(world, f"/api/hosts/{host['id']}/rebuild"))[1]


async def test_a_cluster_that_the_owner_has_created_is_noticed_and_comes_back(standalone):
    world, machine, host = standalone
    path = f"/api/hosts/{host['id']}"
    await world.call("POST", f"{path}/snapshots")
    assert run_program(machine.root, "pvecm", "create", "mine") == 0
    cluster = await world.when(partial(world.call, "GET", "/api/cluster"), lambda found: found["name"])
    assert cluster["name"] == "mine"
    assert cluster["standalone"] is False
    await destroy(world, machine)
    operation = await world.call("POST", f"{path}/replace", {"old_system_is_off": True}, expect=202)
    assert (await install(world, host, machine, operation))["outcome"] == "done"
    assert world.cluster.read().name == "mine"


async def test_a_join_by_the_owner_is_noticed_and_the_advice_connects_that_cluster(standalone):
    world, machine, host = standalone
    assert run_program(machine.root, "pvecm", "create", "theirs") == 0
    certificates.create_authority(world.cluster.pve)
    world.cluster.renew_certificate("pve2", days=700)
    (world.cluster.pve / "priv/authorized_keys").write_text("")
    with world.cluster.edit() as state:
        state.users = {}
        state.tokens = {}
    health = await world.when(partial(world.call, "GET", "/api/health"), lambda found: "joined" in str(found))
    await follow(world, *re.search("joined a cluster.*?`provd (.*?)`", str(health))[1].split(), "-y")
    assert (await world.call("POST", CONNECTION, login(world, machine), expect=201))["cluster"] == "theirs"
    await run(world, f"/api/hosts/{host['id']}/restart", SHUT_DOWN)
    with world.cluster.edit() as state:
        assert contents.read(state, "pve2", "local-lvm:vm-101-disk-0") == "marker"


async def test_a_new_provd_takes_over(standalone):
    world, machine, host = standalone
    key = await turn_on(world)
    before = set(world.cluster.authorized_keys())
    await lose_provd(world)
    await restore(world, key, login=login(world, machine))
    await until(world, lambda _: len(before - set(world.cluster.authorized_keys())) == 1)
    await check_standalone(world, machine, host)


@pytest.mark.parametrize("has_only_a_new_certificate", [False, True])
async def test_a_new_installation_is_not_taken_for_the_node_of_a_copy(standalone, has_only_a_new_certificate):
    world, machine, host = standalone
    path = f"/api/hosts/{host['id']}"
    key = await turn_on(world)
    await world.call("POST", f"{path}/snapshots")
    await world.call("POST", f"{PATH}/copies")
    copy = copies_on(world, "pve2")[-1].read_bytes()
    await lose_provd(world)
    world.cluster.renew_certificate("pve2", days=700)
    if not has_only_a_new_certificate:
        (world.cluster.pve / "priv/authorized_keys").write_text("")
    await world.call("POST", CONNECTION, login(world, machine), expect=201)
    headers = {"Upload-Offset": "0", "Content-Type": "application/octet-stream"}
    assert (await world.client.patch(f"{PATH}/upload", content=copy, headers=headers)).is_success
    if has_only_a_new_certificate:
        await restore(world, key, uploaded=True)
        await check_standalone(world, machine, host)
        return
    refusal = await world.call("POST", f"{PATH}/restore", {"recovery_key": key, "uploaded": True}, expect=409)
    await follow(world, *re.search("`provd (.*?)`", refusal["detail"])[1].split(), "-y")
    await restore(world, key, uploaded=True, replace=True)
    await destroy(world, machine)
    assert (
        await run(
            world,
            f"{path}/replace",
            {"onto": await world.install_by_hand(machine), "old_system_is_off": True},
        )
    )["outcome"] == "done"
    assert (world.cluster.pve / "nodes/pve2/lxc/101.conf").exists()


async def test_it_comes_back_standalone_after_the_owner_has_dissolved_its_cluster(standalone):
    world, machine, host = standalone
    path = f"/api/hosts/{host['id']}"
    await world.call("POST", f"{CONNECTION}/convert", {"name": "home"})
    await world.call("POST", f"{path}/snapshots")
    dissolve(world, "pve2")
    assert (await world.call("POST", "/api/cluster"))["standalone"]
    await destroy(world, machine)
    report, _ = await dry_run(world, f"{path}/replace", {"old_system_is_off": True})
    assert "pve2 comes back as a standalone node." in [check["message"] for check in report["checks"]]


async def test_a_node_that_has_left_a_larger_cluster_is_not_taken_for_all_of_it(unconnected):
    world = unconnected
    await world.more_nodes(2)
    await connect(world)
    await world.node_down("pve2")
    with world.cluster.edit() as state:
        del state.nodes["pve2"]
    dissolve(world, "pve1")
    cluster = await world.call("POST", "/api/cluster")
    assert cluster["standalone"] is False
    assert cluster["healthy"] is False
    assert [node["name"] for node in cluster["remembered"]] == ["pve1", "pve2"]
    [advice] = (check["advice"] for check in cluster["checks"] if check["name"] == "cluster")
    await follow(world, *re.search("`provd (.*?)`", advice)[1].replace("NAME", "pve2").split())
    assert (await world.call("POST", "/api/cluster"))["standalone"]


async def test_a_maintenance_is_refused_before_it_begins(standalone):
    world, _, host = standalone
    with world.cluster.edit() as state:
        state.guests.clear()
    await world.call("POST", "/api/cluster")
    refused = await world.call("POST", f"/api/hosts/{host['id']}/maintenance", {}, expect=409)
    assert "pve2 is the only node" in refused["detail"]
    assert 'id="why-not-maintenance"' in (await world.client.get(f"/hosts/{host['id']}")).text
    assert world.rows("SELECT id FROM operations") == []
