"""What provd could not read or date is neither safe nor a certain loss."""

import pytest
from attrs import evolve

from package.recovery.forecast.forecast_lab import gaps, ways
from package.recovery.forecast.forecast_lab import lab as lab
from provd.cluster.dead_node import query
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.guests import read_recoveries
from provd.domain.errors import ClusterFailed
from provd.domain.guests.infrastructure_guests import InfrastructureRole, Service
from provd.proxmox.read.probe import ClusterObservation
from provd.store.guests.future_dates import FutureDates


@pytest.mark.parametrize("where", ["pve2", "other nodes"])
async def test_an_unread_replica_may_have_what_the_backup_leaves_out(lab, where):
    lab.guest(100, "mp0: tank:vm-100-disk-1,mp=/data", on="tank")
    lab.back_up(100, "nas", 5)
    lab.replicate(100, 1)
    lab.nodes["pve2"].program("zfs", "exit 1")
    if where != "pve2":
        lab.survey = evolve(lab.survey, replication=None)
    assert gaps(await lab.observe()) == [("unread", f"the replicas on {where}", "unknown", (100,))]


async def test_a_backup_on_a_node_that_is_off_is_not_lost(lab):
    lab.guest(100)
    lab.back_up(100, "local", 5, node="pve1")
    assert gaps(await lab.observe()) == []
    lab.survey = evolve(lab.survey, cluster=lab.survey.cluster.with_off(["pve1"]))
    assert gaps(await lab.observe())[0] == ("unread", "local of pve1", "unknown", (100,))


async def test_a_node_that_does_not_list_its_ceph_daemons_may_have_all(lab):
    lab.survey = evolve(lab.survey, ceph_nodes=frozenset(), ceph_unread={"pve3": "no answer"})
    lab.storages["pool"] = {"type": "rbd", "shared": 1}
    lab.guest(100, on="pool")
    assert ways(await lab.observe()) == ["none unknown"] * 2


async def test_a_backup_from_the_future_is_not_recent(lab):
    lab.guest(100)
    lab.back_up(100, "nas", -9000)
    assert gaps(await lab.observe()) == [("clock", "", "outdated", (100,))]


@pytest.mark.parametrize("field", ["guests", "ha_services"])
async def test_a_list_that_is_refused_is_not_empty(lab, field):
    lab.survey = evolve(lab.survey, **{field: None})
    with pytest.raises(ClusterFailed, match="does not list"):
        await lab.observe()


async def test_a_node_that_has_just_gone_offline_gets_no_result(lab):
    lab.survey = evolve(lab.survey, cluster=lab.survey.cluster.with_off(["pve3"]))
    assert (await lab.observe()).problem == "the node is offline"


async def test_a_backup_on_an_unknown_disk_may_not_survive(lab):
    lab.guest(100)
    lab.back_up(100, "local", 5)
    lab.settings = None
    assert ways(await lab.observe()) == ["none unknown", "none nothing"]


async def test_backups_are_also_found_beyond_the_first_listing(lab, monkeypatch):
    monkeypatch.setattr(query, "LISTED_TOGETHER", 2)
    for vmid in (100, 101, 102):
        lab.guest(vmid)
        lab.back_up(vmid, "nas", 5)
    assert gaps(await lab.observe()) == []


async def test_a_real_plan_does_not_trust_a_mount_from_the_dead_node(lab):
    lab.uses(
        *(
            Service(role=InfrastructureRole.STORAGE, host="10.0.0.3", path="/srv", node=node)
            for node in ("pve1", "pve2")
        )
    )
    lab.guest(100, "mp0: /srv,mp=/srv,shared=1", on="nas")
    lab.nodes["pve1"].program("findmnt", "echo nfs4")
    await lab.observe()
    view = ClusterObservation.of(
        evolve(lab.survey, cluster=lab.survey.cluster.with_off(["pve3"])), FutureDates()
    )
    dead = DeadNode(lab.settings, None, frozenset({"10.0.0.3"}))
    [recovery_option] = await read_recoveries(
        lambda node, command: lab.nodes[node].run(command), view, "pve3", dead=dead
    )
    assert [volume.key for volume in recovery_option.guest.volumes if volume.is_found] == ["rootfs"]
