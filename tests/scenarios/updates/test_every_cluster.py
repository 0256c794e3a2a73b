"""Updates and restarts with guests that cannot move, and in clusters of one and two nodes."""

import json

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from deploy.lab.runtime import true_time
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from scenarios.cluster.rollouts import until
from scenarios.updates.small_clusters import SHUT_DOWN, cluster_of, dry_run, moments, run, running, with_gpu
from scenarios.updates.update_results import UPDATE, blockers, places, result_of, returned
from support.daemon.command import provd


async def test_exactly_the_guests_that_ran_start_again_in_their_order(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests += [
                with_gpu(100, "pve3", name="media", config={"startup": "order=2"}),
                with_gpu(101, "pve3", name="zigbee", config={"startup": "order=1"}),
                with_gpu(102, "pve3", status="stopped", config={"onboot": "1"}),
                Guest(vmid=103, node="pve3"),
                Guest(vmid=104, node="pve3", type="lxc", name="wiki"),
            ]
            state.ha_resources += [HaResource(sid=f"vm:{vmid}", node="pve3") for vmid in (100, 103)]
        before = places(world)
        path = f"/api/hosts/{host['id']}/update"
        offer_updates(machine.root, KERNEL)
        _, problems = await dry_run(world, path, {"restart_guests": True})
        assert "--shut-down-guests" in problems["guests"]["advice"]
        report, problems = await dry_run(world, path, SHUT_DOWN)
        assert problems == {}
        assert report["outlook"]["summary"] == (
            "2 updates. It reboots. Guests that restart: CT 104 (wiki). Off meanwhile: "
            "VM 100 (media), VM 101 (zigbee)."
        )

        over = await run(world, path, SHUT_DOWN)
        state = world.cluster.read()
        said = await world.messages(over)
        assert places(world) == before
        assert running(world) == {100, 101, 103, 104}
        assert [vmid for vmid in state.starts if vmid != 104] == [101, 100]
        assert {resource.state for resource in state.ha_resources} == {"started"}
        assert running_kernel(machine.root) == NEW_KERNEL
        guests = (await result_of(world, over))["guests"]
        assert [
            (guest["vmid"], guest["interruption"], guest["off_seconds"] is not None) for guest in guests
        ] == [
            (100, "off", True),
            (101, "off", True),
            (104, "restarted", False),
            (103, "migrated", False),
        ]
        first = next(line.split()[0] for line in said if line.startswith(("migrating", "Unpacking")))
        assert first == "migrating", "guests migrate from old packages to new ones"
        assert never_below_quorum(world)
        assert not any(moment.down or 103 in moment.stopped for moment in moments(world))
        assert world.rows("SELECT * FROM leftovers") == []
        assert not list(machine.root.glob("etc/systemd/system/pve-guests.service.d/*"))


async def test_a_guest_that_does_not_shut_down_keeps_its_node_on(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests += [with_gpu(100, "pve3"), with_gpu(101, "pve3", shuts_down=False)]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        boots = machine.boots
        over = await run(world, f"/api/hosts/{host['id']}/restart", SHUT_DOWN, outcome="failed")
        assert "was not rebooted, because these guests did not shut down: 101" in over["cause"]
        state = world.cluster.read()
        assert machine.boots == boots
        assert running(world) == {100, 101}
        assert state.starts == [100]
        assert state.ha_maintenance == []
        assert state.ha_resources[0].state == "started"
        assert world.rows("SELECT step FROM leftovers") == [("wait_for_boot",)]


async def test_a_guest_that_does_not_start_is_no_success(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, [host]):
        with world.cluster.edit() as state:
            state.guests += [with_gpu(100, "pve3"), with_gpu(101, "pve3", starts_on=["pve1"])]
        over = await run(world, f"/api/hosts/{host['id']}/restart", SHUT_DOWN, outcome="failed")
        assert "VM 101 (guest101) did not start" in over["cause"]
        assert "101 (guest101) was not back at the end" in (await result_of(world, over))["summary"]

        # The owner has shut 100 down since, and has given 101 its device back.
        with world.cluster.edit() as state:
            state.guests[0].status = "stopped"
            state.guests[1].starts_on = []
        await run(world, f"/api/hosts/{host['id']}/repair")
        assert running(world) == {101}
        assert world.rows("SELECT * FROM leftovers") == []


async def test_two_nodes_are_updated_while_no_watchdog_is_active(tmp_path):
    async with cluster_of(tmp_path, 2, 3) as (world, machines, hosts):
        with world.cluster.edit() as state:
            state.guests += [
                with_gpu(100, "pve2"),
                Guest(vmid=101, node="pve2"),
                Guest(vmid=102, node="pve3"),
            ]
            state.ha_resources += [
                HaResource(sid=f"vm:{guest.vmid}", node=guest.node) for guest in state.guests
            ]
            state.profile = "pve91"
        before = places(world)
        for machine in machines:
            offer_updates(machine.root, KERNEL)
        assert await blockers(world, UPDATE, SHUT_DOWN) == ["fencing"]
        with world.cluster.edit() as state:
            state.profile = "pve92"
        _, problems = await dry_run(world, f"/api/hosts/{hosts[0]['id']}/update", SHUT_DOWN)
        assert list(problems) == ["quorum"]
        assert "pve3 has no quorum for the minutes" in problems["quorum"]["message"]

        await world.call("POST", UPDATE, SHUT_DOWN, expect=202)
        assert [host["state"] for host in (await until(world, "ended_at"))["hosts"]] == ["done", "done"]
        without_quorum = [moment for moment in moments(world) if not moment.quorate]
        assert without_quorum
        assert not any(moment.watched for moment in without_quorum)
        assert {moment.expected_votes for moment in moments(world)} == {2}
        assert {running_kernel(machine.root) for machine in machines} == {NEW_KERNEL}
        state = world.cluster.read()
        assert places(world) == before
        assert running(world) == set(before)
        assert state.ha_disarmed is False
        assert {resource.state for resource in state.ha_resources} == {"started"}
        assert world.rows("SELECT * FROM leftovers") == []


async def test_two_nodes_that_cannot_disarm_ha_are_updated_once_it_has_no_services(tmp_path):
    async with cluster_of(tmp_path, 2, 3) as (world, machines, hosts):
        with world.cluster.edit() as state:
            state.profile = "pve91"
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve3")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve2", state="ignored"))
        before = places(world)
        path = f"/api/hosts/{hosts[0]['id']}/update"
        for machine in machines:
            offer_updates(machine.root, KERNEL)
        _, problems = await dry_run(world, path)
        assert "`mv /etc/pve/ha/resources.cfg " in problems["fencing"]["advice"]

        with world.cluster.edit() as state:
            state.ha_resources = []
            state.ha_idle_at = true_time() + 900
        first = await world.call("POST", path, {}, expect=202)
        await world.reported(first, Event.OPERATION_WAITS, "watchdog")
        with world.cluster.edit() as state:
            state.ha_idle_at = idle_since = true_time() - 1
        assert (await world.until_over(first))["outcome"] == "done"
        await run(world, f"/api/hosts/{hosts[1]['id']}/update")

        assert {running_kernel(machine.root) for machine in machines} == {NEW_KERNEL}
        assert {moment.watched for moment in moments(world) if not moment.quorate} == {()}
        assert places(world) == before
        assert world.cluster.read().ha_idle_at == idle_since
        assert world.rows("SELECT * FROM leftovers") == []


async def test_ha_that_the_owner_has_disarmed_stays_so(tmp_path):
    async with cluster_of(tmp_path, 2, 3) as (world, _, [host, _other]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
            state.ha_disarmed = True
            state.profile = "pve93"
        over = await run(world, f"/api/hosts/{host['id']}/restart")
        assert world.cluster.read().ha_disarmed
        assert Event.HA_ARMED not in await world.events(over)


async def test_the_only_node_is_updated_and_restarted(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve2", type="lxc")]
            state.guests.append(Guest(vmid=102, node="pve2", status="stopped", config={"onboot": "1"}))
        offer_updates(machine.root, KERNEL)
        boots = machine.boots
        config = world.lab.configuration
        refused = await provd("host", "update", "pve2", "-y", config=config)
        assert refused.status == 3
        assert "--shut-down-guests" in refused.err
        await run(world, f"/api/hosts/{host['id']}/update", SHUT_DOWN)
        assert running_kernel(machine.root) == NEW_KERNEL
        assert running(world) == {100, 101}

        started = await provd(
            "host", "restart", "pve2", "--shut-down-guests", "-y", "-o", "json", config=config
        )
        assert "pve2: It reboots. Off meanwhile: VM 100 (guest100), CT 101 (guest101)." in started.err
        assert (await world.until_over(json.loads(started.out)))["outcome"] == "done"
        assert machine.boots == boots + 2
        assert running(world) == {100, 101}


async def test_a_cluster_is_restarted_one_node_at_a_time(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, machines, _):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve3")]
        before = places(world)
        boots = [machine.boots + 1 for machine in machines]
        offer_updates(machines[0].root, KERNEL)
        started = await provd("cluster", "restart", "-y", config=world.lab.configuration)
        assert started.status == 0, started.err
        ended = await until(world, "ended_at")
        assert ended["kind"] == "restart"
        assert [host["state"] for host in ended["hosts"]] == ["done", "done"]
        await returned(world, before)
        assert [machine.boots for machine in machines] == boots
        assert running_kernel(machines[0].root) != NEW_KERNEL, "a reboot installs nothing"
        assert never_below_quorum(world)
        assert not any(moment.down or moment.stopped for moment in moments(world))
