"""The first page, the commands, the API, the metrics and the notifications agree on the health of a node."""

import json
import resource
from contextlib import asynccontextmanager
from datetime import date
from functools import partial

import pytest
import trio

from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.state import Guest
from deploy.lab.machine import packages
from deploy.lab.machine.root_directory import write_file
from package.monitoring.notifications.receivers import WebServer
from package.monitoring.notifications.webhook_key import SECRET
from provd.domain.activity import Event
from provd.domain.notifications import TOPICS
from provd.domain.updates import support
from provd.monitoring.health import watch
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.node_health import health
from scenarios.updates.small_clusters import cluster_of, run
from support.daemon.command import provd
from support.daemon.world import patch_daemons

STATE = "proc/spl/kstat/zfs/rpool/state"


@asynccontextmanager
async def all_online(cluster):
    """A test begins when provd has seen all nodes online. It may have reported one that was not yet on."""
    async with cluster as (world, machines, hosts):
        nodes, _ = await health(world)
        assert {node["online"] for node in nodes.values()} == {True}
        [(world.activity_before,)] = world.rows("SELECT max(id) FROM activity")
        yield world, machines, hosts


def notified(world):
    rows = world.rows(f"SELECT event FROM activity WHERE id > {world.activity_before} ORDER BY id")
    return [event for (event,) in rows if event.startswith("node.") and event in TOPICS]


async def until_notified(world, *events):
    async def look():
        return notified(world)

    assert await world.when(look, lambda found: len(found) >= len(events)) == list(events)


async def test_a_dead_node_is_noticed_and_notified_once_and_so_is_its_return(tmp_path):
    async with all_online(cluster_with(tmp_path, 2, 3, nodes=1)) as (world, [_, machine], [_, host]):
        config = world.lab.configuration
        await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=102, node="pve3", name="photos"))
        before = await world.host(host)
        nodes, attention = await health(world)
        assert {node["status"] for node in nodes.values()} == {"well"}
        assert nodes["pve3"]["settings_saved_at"]
        assert nodes["pve2"]["settings_saved_at"] is None
        assert nodes["pve1"]["host_id"] is None
        assert "offline" not in attention

        await world.power_off(machine)
        await until_notified(world, Event.NODE_OFFLINE)
        await world.restart_killed()
        nodes, attention = await health(world)
        after = await world.host(host)
        assert after["state"] == before["state"]
        assert after["attention"] is None
        assert after["health"] == nodes["pve3"]
        assert nodes["pve3"]["status"] == "offline"
        assert nodes["pve3"]["online"] is False
        assert next(iter(attention.values()))["action"]["command"] == "provd host recover pve3"
        [(told,)] = world.rows("SELECT message FROM activity WHERE event = 'node.offline' ORDER BY id")[-1:]
        assert all("102 (photos)" in text for text in (told, attention["offline"]["message"]))
        assert "`provd host recover pve3`" in told
        assert attention["offline"]["since"] == nodes["pve3"]["since"] is not None

        page = (await world.client.get("/")).text
        assert page.index('data-concern="offline"') < page.index('id="hosts"')
        assert page.index(">pve3</a></h3>") < page.index(">pve2</a></h3>")
        metrics = (await world.client.get("/metrics")).text
        assert 'provd_node_health{node="pve3",status="offline"} 1.0' in metrics
        assert 'provd_node_health{node="pve3",status="well"} 0.0' in metrics
        status = await provd("status", config=config)
        assert status.status == 0
        assert "provd host recover pve3" in " ".join(status.out.split())
        assert "; 1 of them offline" in status.out
        assert "offline for" in (await provd("host", "list", config=config)).out
        checked = json.dumps(await world.call("GET", "/api/cluster"))
        assert "provd host replace pve3" in checked
        assert "delnode" not in checked

        await world.power_on_node(machine)
        await until_notified(world, Event.NODE_OFFLINE, Event.NODE_BACK)
        assert (await health(world))[0]["pve3"]["status"] == "well"


@pytest.mark.simulated
async def test_a_restart_and_a_maintenance_are_normal(tmp_path):
    async with all_online(cluster_with(tmp_path, 3, nodes=2)) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=102, node="pve3"))
        await health(world)
        await world.call("POST", f"{path}/snapshots")
        machine.pace = 20  # Its reboot outlasts the grace period.
        restart = await world.call("POST", f"{path}/restart", {}, expect=202)
        assert (await world.host(host))["health"]["status"] == "restarting"
        assert (await world.until_over(restart))["outcome"] == "done"

        over = await run(world, f"{path}/maintenance")
        [newest, *_] = (await world.call("POST", f"{path}/snapshots"))["snapshots"]
        assert not any("guests" in line for line in newest["changes"])
        page = (await world.client.get(f"/ops/{over['id']}")).text
        assert "End maintenance" in page
        assert "Dismiss" not in page
        await world.power_off(machine)
        await trio.sleep(watch.GRACE.total_seconds() + 2 * watch.EVERY)
        nodes, attention = await health(world)
        assert nodes["pve3"]["status"] == "maintenance"
        assert nodes["pve3"]["online"] is False
        assert not attention.keys() & {"offline", "leftovers"}
        assert 'data-group="maintenance">\n' in (await world.client.get("/")).text
        assert notified(world) == []


async def test_a_degraded_pool_counts_and_one_that_cannot_be_read_is_not_well(tmp_path):
    async with all_online(cluster_with(tmp_path, 3, nodes=2)) as (world, [machine], _):
        write_file(machine.root / STATE, "DEGRADED\n")
        for _ in range(2):
            nodes, attention = await health(world)
        assert nodes["pve3"]["status"] == "degraded"
        assert "rpool" in attention["degraded"]["message"]
        write_file(machine.root / STATE, "ONLINE\n")
        assert (await health(world))[0]["pve3"]["status"] == "well"
        assert notified(world) == [Event.NODE_DEGRADED, Event.NODE_WHOLE]

        (machine.root / STATE).unlink()
        (machine.root / STATE).mkdir()
        for _ in range(2):
            nodes, attention = await health(world)
        assert nodes["pve3"]["status"] == "unknown"
        assert "unknown" in attention
        command = partial(provd, config=world.lab.configuration)
        assert (await command("attention", "accept", "unknown:pve3")).status == 0
        assert "unknown:pve3 (accepted by" in (await command("attention", "list")).out
        assert (await command("cluster", "status")).status == 0
        assert (await command("attention", "reopen", "unknown:pve3")).status == 0
        assert (await command("cluster", "status")).status == 3


def end_support_of_8(patch):
    patch.setattr(support, "_ANNOUNCED", [support.Support(8, date(2025, 8, 31))])


async def test_a_lost_vote_and_a_refusing_repository_need_attention_until_they_are_repaired(
    tmp_path, monkeypatch
):
    patch_daemons(monkeypatch, end_support_of_8)
    async with all_online(cluster_with(tmp_path, 3, nodes=1)) as (world, [machine], _):
        qdevice.set_up(world.cluster)
        with world.cluster.edit() as state:
            state.nodes["pve1"].qdevice = False
        packages.lose_subscription(machine.root)
        await world.call("POST", "/api/cluster/updates")
        checked = await world.call("POST", "/api/cluster")
        assert checked["expected_votes"] == 3
        assert [check["result"] for check in checked["checks"] if check["name"] == "QDevice"] == ["warning"]
        nodes, attention = await health(world, look=False)
        assert attention["qdevice"]["advice"] == "On pve1, run `systemctl restart corosync-qdevice`."
        assert nodes["pve3"]["updates_obstacle"] == "subscription"
        assert "It cannot get all updates" in (await world.client.get("/")).text

        (machine.root / packages.OFFER / "failure").unlink()
        await provd(*attention["no_updates"]["action"]["command"].split()[1:], config=world.lab.configuration)
        with world.cluster.edit() as state:
            state.nodes["pve1"].qdevice = True
            state.qdevice["State"] = "Connect failed"
        assert "corosync-qnetd" in (await health(world))[1]["qdevice"]["advice"]
        with world.cluster.edit() as state:
            state.qdevice["State"] = "Connected"
            state.nodes["pve3"].profile = "pve84"
        nodes, attention = await health(world)
        assert not attention.keys() & {"qdevice", "no_updates"}

        [pending] = (await world.call("GET", "/api/cluster/updates"))["hosts"]
        assert "support" in attention
        assert nodes["pve3"]["support_ended"]
        assert pending["summary"] == "Support ended"


async def test_nodes_that_refuse_provd_are_unknown_and_silent_ones_are_offline(tmp_path):
    async with all_online(cluster_of(tmp_path, 2, 3)) as (world, machines, _):
        assert (await health(world))[0].keys() == {"pve2", "pve3"}
        world.set_faults(broken_paths=["/cluster/status"])
        await until_notified(world, *[Event.NODE_UNCHECKED] * 2)
        nodes, attention = await health(world, look=False)
        assert {(node["status"], node["online"]) for node in nodes.values()} == {("unknown", None)}
        assert attention["unknown"]["action"]["command"] == "provd cluster check"

        for machine in machines:
            await world.power_off(machine)
        await until_notified(world, *[Event.NODE_UNCHECKED] * 2, *[Event.NODE_OFFLINE] * 2)
        names = [alert["name"] for alert in (await world.call("GET", "/api/health"))["attention"]]
        assert names.count("offline") == 1
        assert names[0] == "offline"


async def test_a_single_node_confirms_its_new_certificate_over_ssh(tmp_path):
    async with all_online(cluster_of(tmp_path, 2)) as (world, _, _):
        with world.cluster.edit() as state:
            state.faults.peer_other_cert = ["pve2"]
        await world.call("POST", "/api/cluster")
        assert (await health(world))[0]["pve2"]["status"] == "well"
        [node] = (await world.call("GET", "/api/cluster"))["members"]
        assert node["fingerprint"] == world.cluster.fingerprint("pve2")
        assert (node["fingerprint"],) in world.rows("SELECT * FROM cluster_certificates"), "for the sign-in"


async def test_a_single_node_without_quorum_needs_attention(tmp_path):
    async with all_online(cluster_of(tmp_path, 2)) as (world, _, _):
        await health(world)
        with world.cluster.edit() as state:
            state.faults.peer_no_quorum = True
        await world.when(partial(health, world, look=False), lambda found: "quorum" in found[1])
        await world.when(partial(world.call, "GET", "/api/cluster"), lambda found: found["quorate"] is False)


@pytest.mark.real
async def test_a_death_that_cannot_be_saved_is_shown_and_notified(tmp_path):
    hook = WebServer()

    async def news_of_node():
        while not (request := await hook.received()).json["type"].startswith("node."):
            pass
        return request.path, request.json["type"], request.json["data"]["hostname"]

    async def add_target(name):
        target = {"webhook": f"http://127.0.0.1:{hook.port}/{name}", "secret": SECRET}
        await world.call("PATCH", "/api/settings", {"settings": {f"notify.{name}": target}})

    async with all_online(cluster_with(tmp_path, 3, nodes=2)) as (world, [machine], [host]):
        with hook.up():
            await add_target("old")
            assert (await provd("settings", "test", "notify.old", config=world.lab.configuration)).status == 0
            resource.prlimit(world.daemon.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
            await world.power_off(machine)
            assert await news_of_node() == ("/old", Event.NODE_OFFLINE, "pve3")
            nodes, attention = await health(world, look=False)
            assert attention.keys() >= {"outdated", "offline"}
            assert nodes["pve3"]["status"] == (await world.host(host))["health"]["status"] == "offline"

            resource.prlimit(world.daemon.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
            found = await world.when(partial(health, world, look=False), lambda now: "outdated" not in now[1])
            assert found[0]["pve3"]["status"] == "offline"
            await until_notified(world, Event.NODE_OFFLINE)
            await add_target("new")
            assert await news_of_node() == ("/new", Event.NODE_OFFLINE, "pve3")


async def test_a_maintenance_does_not_excuse_a_lost_quorum(tmp_path):
    async with all_online(cluster_with(tmp_path, 3, nodes=1)) as (world, [machine], _):
        await run(world, "/api/hosts/1/maintenance")
        await world.power_off(machine)
        nodes, attention = await health(world)
        assert nodes["pve3"]["status"] == "maintenance"
        assert "quorum" in attention


async def test_a_node_without_corosync_does_not_vouch_for_a_dead_one(tmp_path):
    async with all_online(cluster_with(tmp_path, 3, nodes=1)) as (world, [machine], _):
        with world.cluster.edit() as state:
            state.stop_corosync("pve1")
        await world.power_off(machine)
        nodes, attention = await health(world)
        assert nodes["pve3"]["status"] == "unknown"
        assert "quorum" in attention
        assert nodes["pve1"]["status"] == "offline"
        await world.call("POST", "/api/cluster")
        assert "<dt>Cluster</dt><dd>Unknown" in (await world.client.get("/hosts/1")).text
