"""Two nodes with a QDevice and replication."""

from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob, Storage
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from scenarios.cluster.rollouts import ROLLOUT, until


async def test_two_nodes_with_a_qdevice_and_replication_are_renewed(tmp_path):
    """A job that fails pauses the rollout until a repair has completed it. A disabled one stays disabled."""
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], [host]):
        qdevice.set_up(world.cluster)
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="tank", type="zfspool", free={"pve1": 1 << 30}))
            state.guests += [
                Guest(vmid=100, node="pve2", config={"scsi0": "tank:vm-100-disk-0,size=64G"}),
                Guest(vmid=101, node="pve1"),
                Guest(vmid=102, node="pve1"),
            ]
            state.guests[0].replicas = {"pve1": {"tank:vm-100-disk-0": 1.0}}
            state.ha_resources.append(HaResource(sid="vm:101", node="pve1"))
            state.replication = [
                ReplicationJob(id="100-0", guest=100, source="pve2", target="pve1"),
                ReplicationJob(id="101-0", guest=101, source="pve1", target="pve2", error="out of space"),
                ReplicationJob(id="102-0", guest=102, source="pve1", target="pve2", disable=True),
            ]
        removal = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=409)
        assert "pvecm qdevice remove" in removal["detail"]
        [checked] = (await world.call("POST", f"{ROLLOUT}?dry_run=true", {}))["hosts"]
        assert checked["verdict"] == "blocked"
        assert checked["untested"] == ["replication"]
        await world.call("POST", ROLLOUT, {"accept_untested": ["ceph"]}, expect=409)
        await world.call("POST", ROLLOUT, {"accept_untested": ["replication"]}, expect=202)

        await world.until(host, "installing", "installed", "first_boot")
        await world.kill()
        assert all(job.disable for job in world.cluster.read().replication)
        await world.start()
        assert "Complete the replication" in (await until(world, "paused"))["paused"]
        [left] = (await world.call("GET", f"/api/hosts/{host['id']}/leftovers"))["leftovers"]
        assert "101-0 (pve1 to pve2) failed: out of space" in left["message"]

        with world.cluster.edit() as state:
            state.replication[1].error = ""
        repair = await world.call("POST", f"/api/hosts/{host['id']}/repair", expect=202)
        assert (await world.until_over(repair))["outcome"] == "done"
        await world.call("POST", f"{ROLLOUT}/resume")
        await until(world, "ended_at")
        after = world.cluster.read()
        assert [(job.source, job.disable, job.complete) for job in after.replication] == [
            ("pve2", False, True),
            ("pve1", False, True),
            ("pve1", True, False),
        ]
        assert after.nodes["pve2"].qdevice
        assert never_below_quorum(world)
        assert machine.wipes() == 1
        assert "private key of the cluster" not in world.log.read_text()


async def test_a_node_with_replicas_is_removed_only_if_it_is_offline(tmp_path):
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.profile = "pve93"  # It refuses HA maintenance for a node that is offline.
            state.guests.append(Guest(vmid=100, node="pve1"))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
            state.replication.append(ReplicationJob(id="100-0", guest=100, source="pve1", target="pve2"))
        path = f"/api/hosts/{host['id']}?cluster=remove"
        assert "100-0" in (await world.call("DELETE", path, expect=409))["detail"]
        qdevice.set_up(world.cluster)
        await world.power_off(machine)
        over = await world.until_over(await world.call("DELETE", path, expect=202))
        log = " ".join(await world.messages(over))
        assert over["outcome"] == "done"
        assert world.node_states() == {"pve1": True}
        assert "`pvesr delete 100-0 --force`" in log
        assert "`pvecm qdevice remove`" in log
        assert never_below_quorum(world)
