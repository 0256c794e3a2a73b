"""From a provd without a cluster to a new node."""

import json
import re
import sqlite3
from contextlib import closing

import pytest
from attrs import evolve

from deploy.lab.cluster.api.web_shell import HANGS_UP_ONCE
from deploy.lab.cluster.state import Guest
from deploy.lab.homelab import CLUSTER_IP
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.hardware import Disk
from deploy.lab.machine.machine import Phase
from provd.cluster.guests.temporary_options import OPTION
from provd.domain.activity import Event
from provd.domain.cluster.temporary_options import TemporaryOption
from provd.domain.hosts import HostOptions, Mac
from provd.store import hosts
from provd.store.database import now
from provd.store.json_columns import to_json
from scenarios.cluster.connecting import CONNECTION, access_in, connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from support.daemon.command import provd
from support.daemon.world import open_world


async def test_connects_with_a_second_factor_imports_nodes_and_leaves_nothing(unconnected, tmp_path):
    world = unconnected
    config = unconnected.lab.configuration
    node = world.node_machine(2)
    late = world.node_machine(3)
    (node.root / "etc/hosts").write_text(f"{node.ip} pve2.lab.example pve2\n")
    world.cluster.repair_configuration("pve2")
    await world.power_on_node(node)
    with world.cluster.edit() as state:
        state.tfa = "totp"
        state.users["provd@pve"] = {}
    before = access_in(world)

    assert (await connect(world, 422, fingerprint="AB" * 32))["field"] == "fingerprint"
    assert (await connect(world, 422, password="wrong"))["field"] == "password"
    assert (await connect(world, 422))["field"] == "second_factor"
    assert (await connect(world, 422, second_factor="654321"))["field"] == "second_factor"
    assert access_in(world) == before

    (tmp_path / "password").write_text(f"{world.password}\n")
    command = (
        "cluster",
        "connect",
        f"https://{CLUSTER_IP}/#v1",
        "--password-file",
        str(tmp_path / "password"),
    )
    asked = await provd(*command, config=config)
    fingerprint = world.cluster.fingerprint("pve1")
    assert asked.status == 2
    assert fingerprint in asked.err
    assert access_in(world) == before
    done = await provd(
        *command, "--fingerprint", fingerprint, "--second-factor", "123 456", "-o", "json", config=config
    )
    assert done.status == 0, done
    assert {node["name"]: node["problem"] for node in json.loads(done.out)["members"]}[
        "pve3"
    ] == "it is offline"
    await connect(world, 409)
    for file in (world.log, *world.database.parent.glob("provd.db*")):
        assert world.password.encode() not in file.read_bytes()

    pve2 = (await hosts_of(world))["pve2"]
    assert pve2["state"] == "ready"
    assert pve2["mac"] == node.mac
    assert pve2["ip"] == node.ip
    [hardware] = (await world.call("GET", f"/api/hosts/{pve2['id']}/hardware"))["hardware"]
    assert [disk["serial"] for disk in hardware["disks"]] == [disk.serial for disk in node.hardware.disks]
    assert hardware["memory_mib"]
    assert world.rows("SELECT value FROM settings WHERE key = 'install.domain'") == [('"lab.example"',)]
    await world.call("POST", f"/api/hosts/{pve2['id']}/inspect", expect=409)
    report = await world.call("POST", f"/api/hosts/{pve2['id']}/rebuild?dry_run=true")
    [address] = [check["message"] for check in report["checks"] if check["name"] == "address"]
    assert f"keeps {node.ip}" in address

    # A node that appears later is imported by itself, and one whose host was removed is not.
    await world.call("DELETE", f"/api/hosts/{pve2['id']}?cluster=keep", expect=204)
    await world.power_on_node(late)
    await world.restart_killed()
    found = await world.when(lambda: hosts_of(world), lambda now: "pve3" in now)
    assert found["pve3"]["state"] == "ready"
    assert "pve2" not in found
    assert (await provd("cluster", "import", config=config)).status == 0
    assert "pve2" in await hosts_of(world)

    ended = await provd("cluster", "disconnect", "--yes", config=config)
    assert ended.status == 0, ended
    assert access_in(world) == before, ended
    assert (await world.call("POST", f"/api/hosts/{found['pve3']['id']}/rebuild?dry_run=true"))[
        "verdict"
    ] == "blocked"


async def test_a_failed_connection_is_undone_and_an_unreachable_cluster_keeps_provd_connected(unconnected):
    world = unconnected
    before = access_in(world)
    pveum = world.nodes["pve1"].root / "usr/local/bin/pveum"
    working = pveum.read_text()
    first, rest = working.split("\n", 1)
    pveum.write_text(f'{first}\n[ "$2" != token ] || {{ echo "got lock timeout" >&2; exit 255; }}\n{rest}')
    failed = await connect(world, 502)
    assert "got lock timeout. Nothing of provd is left" in failed["detail"]
    assert access_in(world) == before

    pveum.write_text(working)
    (world.nodes["pve1"].root / HANGS_UP_ONCE).touch()
    await connect(world)
    [user] = world.cluster.read().users
    await world.node_down("pve1")
    await world.call("DELETE", CONNECTION, expect=502)
    assert f"pveum user delete {user}" in (await world.call("DELETE", f"{CONNECTION}?force=true"))["left"][0]

    # The next connection replaces what was left.
    await world.node_up("pve1")
    await connect(world)
    assert await world.call("DELETE", CONNECTION) == {"left": []}
    assert access_in(world) == before


async def test_it_finds_the_ssh_port_unless_the_file_names_another(unconnected):
    world = unconnected
    before = access_in(unconnected)
    port = unconnected.nodes["pve1"].ssh_port
    world.configure(lambda document: document["ssh"].update(port=1))
    await world.restart_killed()
    assert f"its SSH port is {port}" in (await connect(world, 502))["detail"]
    assert access_in(world) == before

    world.configure(lambda document: document["ssh"].pop("port"))
    await world.restart_killed()
    await connect(world)
    assert world.rows("SELECT value FROM settings WHERE key = 'ssh.port'") == [(f'"{port}"',)]
    assert await world.call("DELETE", CONNECTION) == {"left": []}


async def test_a_single_node_becomes_a_cluster_if_the_request_names_one(unconnected, tmp_path):
    world = unconnected
    with world.cluster.edit() as state:
        state.name = None
        state.guests.append(Guest(vmid=100, node="pve1"))
    for more in ({}, {"create_cluster": "home"}):
        assert "corosync does not run" in (await connect(world, 409, **more))["detail"]
    (world.cluster.pve / "corosync.conf").unlink()
    before = access_in(world)

    assert (await connect(world, 422, create_cluster="-a b"))["field"] == "create_cluster"
    ip = world.nodes["pve1"].root / "usr/local/bin/ip"
    working = ip.read_text()
    ip.write_text(f"#!/bin/sh\necho '2: vmbr0 inet {CLUSTER_IP}0/24'\n")
    assert "Correct /etc/hosts" in (await connect(world, 502, create_cluster="home"))["detail"]
    assert world.cluster.read().name is None
    assert access_in(world) == before

    ip.write_text(working)
    with world.cluster.edit() as state:
        state.timings.pmxcfs_connects = 1
    (tmp_path / "password").write_text(world.password)
    login = (
        "--fingerprint",
        world.cluster.fingerprint("pve1"),
        "--password-file",
        str(tmp_path / "password"),
    )
    done = await provd(
        "cluster", "connect", CLUSTER_IP, *login, "--create-cluster", "home", config=world.lab.configuration
    )
    assert done.status == 0, done
    state = world.cluster.read()
    assert state.name == "home"
    assert state.nodes["pve1"].links == {"0": CLUSTER_IP}
    assert [guest.status for guest in state.guests] == ["running"]
    assert (await world.call("GET", "/api/cluster"))["name"] == "home"


@pytest.mark.parametrize("can_undo", [True, False])
async def test_a_failed_creation_is_undone(unconnected, can_undo):
    world = unconnected
    root = unconnected.nodes["pve1"].root
    with world.cluster.edit() as state:
        state.name = None
        state.faults.corosync_fails = True
        state.guests.append(Guest(vmid=100, node="pve1"))
    for file in (world.cluster.pve / "corosync.conf", *root.glob("etc/corosync/*")):
        file.unlink()
    if not can_undo:
        (root / "usr/local/bin/pmxcfs").write_text("#!/bin/sh\nexit 255\n")
        world.expected_violations = ["I4"]  # Without corosync and pmxcfs, no command helps.
    before = access_in(world)
    said = (await connect(world, 502, create_cluster="home"))["detail"]
    assert (root / "etc/pve/nodes/pve1/qemu-server/100.conf").exists()
    if not can_undo:
        assert "could not be undone" in said
        assert (root / "etc/corosync/authkey").exists()
        return
    assert "pve1 is a single node again" in said
    assert world.cluster.read().name is None
    assert [*root.glob("etc/corosync/*")] == []
    assert access_in(world) == before
    world.set_faults(corosync_fails=False)
    await connect(world, create_cluster="home")
    assert [guest.status for guest in world.cluster.read().guests] == ["running"]


async def test_only_the_inspected_machine_and_the_selected_disk_are_erased(unconnected):
    world = unconnected
    config = unconnected.lab.configuration
    await connect(world)
    disks = tuple(Disk(name=f"nvme{n}n1", size=1 << 40, serial=f"S6B0NX{n}", model="Lab SSD") for n in (0, 1))
    machine = world.machine(2, disks=disks)
    write_data(machine, "nvme0n1", Kind.ZFS, "tank")
    await world.call("POST", f"/api/sightings/{machine.mac}/inspect", expect=404)
    assert (await world.request_script(machine.mac)).status_code == 404
    await world.when(lambda: world.call("GET", "/api/sightings"), lambda now: now["sightings"])

    inspection = await world.call("POST", f"/api/sightings/{machine.mac}/inspect", expect=202)
    await world.restart_killed()
    world.power_on(machine)
    assert (await world.until_over(inspection))["outcome"] == "done"
    path = f"/api/hosts/{inspection['host_id']}"
    found = await world.call("GET", f"{path}/inspection")
    assert [(disk["key"], disk["contents"], disk["selected"]) for disk in found["disks"]] == [
        ("S6B0NX0", ["ZFS pool tank"], False),
        ("S6B0NX1", [], True),
    ]
    assert found["address"]["cidr"] == f"{machine.ip}/24"

    request = {"inspection": inspection["id"], "hostname": "new", "disks": ["S6B0NX1"]}
    taken = {"cidr": f"{CLUSTER_IP}/24", "gateway": "127.77.0.254", "dns": "127.77.0.254"}
    for wrong in ({"hostname": "PVE1"}, {"disks": ["/dev/sda"]}, {"disks": []}, {"address": taken}):
        await world.call("POST", f"{path}/install", request | wrong, expect=422)
    for wrong in ({"inspection": 99}, {"new_cluster": "second"}):
        await world.call("POST", f"{path}/install", request | wrong, expect=409)
    assert (await world.call("GET", path))["hostname"] == found["hostname"]
    assert machine.phase is Phase.LIVE_SYSTEM

    # It restarts by itself, and joins without another confirmation.
    done = await provd(
        "host", "install", found["hostname"], "--name", "new", "--yes", "--wait", config=config
    )
    assert done.status == 0, done
    assert machine.wipes("nvme0n1") == 0
    assert machine.wipes("nvme1n1") == 1
    assert world.node_states() == {"pve1": True, "new": True}
    await world.call("POST", f"{path}/install", request | {"hostname": "again"}, expect=409)


async def test_an_inspected_machine_creates_a_cluster_and_its_twin_is_refused(tmp_path):
    """The twin has the same MAC address and the same disk. The server type names the management card."""
    async with open_world(tmp_path / "lab", nodes=0) as world:
        await world.start()
        machine = world.machine(2)
        twin = world.machine(3)
        twin.mac = machine.mac
        twin.hardware = evolve(twin.hardware, nics=machine.hardware.nics, disks=machine.hardware.disks)
        host = await world.call("POST", "/api/hosts", {"mac": machine.mac, "server_type": "nuc"}, expect=201)
        inspection = await world.call("POST", f"/api/hosts/{host['id']}/inspect", expect=202)
        world.power_on(machine)
        await world.until_over(inspection)
        await world.power_off(machine)

        [disk] = machine.hardware.disks
        request = {
            "inspection": inspection["id"],
            "hostname": "one",
            "disks": [disk.serial],
            "new_cluster": "lab",
        }
        operation = await world.call("POST", f"/api/hosts/{host['id']}/install", request, expect=202)
        world.power_on(twin)
        await world.reported(operation, Event.HOST_OTHER_MACHINE)
        await world.power_off(twin)
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "done"
        assert twin.wipes(disk.slot) == 0
        assert machine.wipes(disk.slot) == 1
        assert world.cluster.read().name == "lab"
        assert world.node_states() == {"one": True}
        assert await world.call("DELETE", CONNECTION) == {"left": []}


async def test_only_an_administrator_forgets_a_connected_cluster(unconnected):
    """The history names what stays in the cluster."""
    world = unconnected
    await connect(world)
    token = await provd("token", "create", "script", config=world.lab.configuration)
    path = f"/api/cluster/create?name={world.cluster.read().name}"
    refused = await world.client.delete(path, headers={"Authorization": f"Bearer {token.out.strip()}"})
    assert refused.status_code == 403
    assert "needs admin" in refused.json()["detail"]
    assert world.rows("SELECT count(*) FROM created_cluster") == [(1,)]

    await world.call("DELETE", path, expect=204)
    query = f"SELECT level, message FROM activity WHERE event = '{Event.CLUSTER_FORGOTTEN}'"
    [(level, message)] = world.rows(query)
    [user] = [name for name in world.cluster.read().users if name.startswith("provd-")]
    assert level == "warning"
    assert f"pveum user delete {user}" in message
    assert "SSH key may remain" in message


async def test_no_ssh_login_stays_open_after_a_disconnection(unconnected, simulation):
    world = unconnected
    await connect(world)
    server = simulation.ssh_servers[world.nodes["pve1"].root]
    assert (kept := set(server.sessions))
    await world.call("DELETE", CONNECTION)
    assert not kept & server.sessions


async def test_a_disconnection_names_the_temporary_changes_that_stay(unconnected):
    world = unconnected
    job = {"id": "100-0", "target": "pve3", "was_enabled": True, "is_removed": True}
    await connect(world)
    await world.stop()
    with world.cluster.edit() as state:
        config = {"mp0": "local-lvm:vm-100-disk-1,backup=0", "lock": "create"}
        state.guests.append(Guest(vmid=100, node="pve1", type="lxc", status="stopped", config=config))
    with closing(sqlite3.connect(world.database)) as db, db:
        record = json.dumps({"vmid": 100, "settings": {}, "jobs": [job]})
        db.execute("INSERT INTO paused_replication VALUES (100, ?)", [record])
        db.row_factory = sqlite3.Row
        host = hosts.register(db, "pve9", Mac("02:00:00:00:00:09"), "nuc", HostOptions(), now())
        option = to_json(TemporaryOption("mp0", "backup", "0", "1"))
        OPTION.put(db, host.id, {"100 mp0 backup": option}, "options_100")
    await world.start()
    said = (await provd("cluster", "disconnect", "--yes", config=world.lab.configuration)).err
    assert "guest 100 to pve3 stays paused" in said
    assert re.search(r"(Guest|CT) 100( \(\w+\))? may still have backup=0 in mp0", said)
    assert world.rows("SELECT * FROM holds") == []
