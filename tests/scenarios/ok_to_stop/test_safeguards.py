"""A node stays as it is if something that its rebuild relies on is missing."""

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.data_disks import Kind, write_data
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.join.membership_plan import _disks
from support.daemon.world import open_world
from support.fake_root import FakeRoot


async def test_a_node_stays_if_its_settings_cannot_be_saved(tmp_path):
    """A Ceph node stays even if its rebuild is forced, and it cannot be removed."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, disks=_disks(3))
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        # Only the snapshot asks for the units, so the checks pass.
        full = "[ ! -e run/provd-settings-*/provd/units ] || { echo 'No space left on device' >&2; exit 2; }"
        FakeRoot(machine.root).program("tar", f'{full}\nexec /bin/tar "$@"\n')
        plain = await world.until_over(await world.rebuild(host))

        write_data(machine, "sdb", Kind.OSD, "ceph-3")
        (world.cluster.pve / "ceph.conf").touch()
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve3"]
        forced = await world.until_over(await world.rebuild(host, force="pve3"))

        for over in (plain, forced):
            assert over["outcome"] == "failed"
            assert "No space left on device" in over["detail"]
        refused = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=409)
        assert "pve3 runs Ceph" in refused["detail"]
        assert machine.wipes() == 0
        assert world.node_states()["pve3"] is True


async def test_a_node_does_not_leave_with_a_guest_that_arrived_after_the_checks(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1, trusted=False) as (world, _, hosts):
        first = await world.rebuild(hosts[0])
        await world.until(hosts[0], "pxe_ready")
        second = await world.rebuild(hosts[1])
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=4711, node="pve3"))
        await world.call("POST", f"/api/operations/{first['id']}/cancel")
        await world.reported(second, Event.OPERATION_WAITS, "4711")
        assert (await world.host(hosts[1]))["state"] == "registered"


async def test_ceph_nodes_stop_one_at_a_time(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, machines, hosts):
        (world.cluster.pve / "ceph.conf").touch()
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve1", "pve2", "pve3"]
            state.ceph_objection = "it recovers"
        for machine, host in zip(machines, hosts, strict=True):
            monitor = machine.root / f"var/lib/ceph/mon/ceph-{host['hostname']}"
            monitor.mkdir(parents=True)
            operation = await world.rebuild(host, force=host["hostname"])
        await world.reported(operation, Event.OPERATION_WAITS, "pve2")
        assert monitor.exists()
