"""Which copies are set aside, and what the gate does about them."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from package.cluster.ok_to_stop.stop_facts import REBUILD, REMOVAL, RESTART, blocked, disk, found, guest
from package.cluster.ok_to_stop.stop_facts import read as read
from provd.cluster.drain.migrate import GuestMigration
from provd.cluster.drain.placement import MigrationMode, Placement
from provd.cluster.drain.plan import plan_guests
from provd.cluster.ok_to_stop import protected_volumes
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.cluster.ok_to_stop.unavailable import Away
from provd.cluster.replication.steps import JOB_SUSPENDED
from provd.domain.cluster.cluster import HaService, ReplicationJob
from provd.domain.errors import ClusterFailed
from provd.domain.guests.migration import Affinity
from provd.domain.hosts import HostOptions, Mac
from provd.domain.recovery.failback import OldVolume
from provd.proxmox.read.placement.affinity import AffinityRow, StatusRow, affinities
from provd.store import hosts, unfinished_steps
from provd.store.database import now

JOB = ReplicationJob(id="100-0", guest=100, source="pve1", target="pve3", disabled=True)
RECORDED = Away(set_aside=frozenset({("pve3", 100)}))


@pytest.mark.parametrize(
    ("stop_request", "storage", "jobs", "away", "advice"),
    [
        (REBUILD, "fast", [JOB], RECORDED, "pvesr enable 100-0"),
        (REBUILD, "fast", [JOB], Away(), "pvesr enable 100-0"),
        (evolve(REBUILD, discarded=None), "fast", [JOB], RECORDED, "pvesr enable 100-0"),
        (REMOVAL, "tank", [JOB], RECORDED, "pvesr enable 100-0"),
        (REBUILD, "fast", [], RECORDED, "pve3 --dismiss replication_100"),
        (REBUILD, "fast", None, RECORDED, "pve3 --dismiss replication_100"),
        (REBUILD, "fast", [], Away(), ""),
        (REBUILD, "fast", [], evolve(RECORDED, without_copy=RECORDED.set_aside), ""),
        (REBUILD, "tank", [JOB], RECORDED, ""),
        (RESTART, "fast", [JOB], RECORDED, ""),
        (REBUILD, "fast", [evolve(JOB, disabled=False)], RECORDED, ""),
        (REBUILD, "fast", [JOB], Away(suspended_jobs=frozenset({"100-0"})), ""),
    ],
)
async def test_a_copy_is_only_lost_once_it_is_given_up(read, stop_request, storage, jobs, away, advice):
    facts = evolve(
        await read(stop_request, guest(100, disk(storage), on="pve1"), replication=jobs), away=away
    )
    assert (protected_volumes.NAME in blocked(stop_request, facts)) == bool(advice)
    if advice:
        check = found(stop_request, facts, protected_volumes.NAME)
        assert check.final is True
        assert advice in check.advice


async def test_the_check_does_not_promise_to_complete_a_disabled_job(read):
    facts = await read(RESTART, replication=[JOB, evolve(JOB, id="101-0", guest=101, disabled=False)])
    assert "off: 101-0." in found(RESTART, facts, "replication").message


def test_the_record_of_release_0_6_counts_and_a_suspended_job_stays_disabled(db):
    host = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "nuc", HostOptions(), now())
    unfinished_steps.put(db, host.id, "replication_100", "")
    JOB_SUSPENDED.put(db, host.id, {"101-0": "enabled", "102-0": "enabled"})
    unfinished_steps.list_paused_replication(db, host.id, 101, ["101-0"], "")
    assert [copy.vmid for copy in protected_volumes.copies_on("pve3", None, Away.read(db))] == [100, 101]
    assert unfinished_steps.suspended_jobs(db) == {"102-0"}


@pytest.mark.parametrize(("displaced", "priorities"), [({100}, {}), (set(), {"pve3": 2, "pve1": 1})])
async def test_a_maintenance_does_not_end_if_ha_would_bring_the_guest(store, displaced, priorities):
    admin = AsyncMock()
    admin.replication_jobs.return_value = [JOB]
    admin.services.return_value = [HaService(sid="vm:100", node="pve1", state="started")]
    admin.displaced_from.return_value = set()
    admin.affinities.return_value = {}
    gate = Gate(None, StopFactsReader(admin), None)
    context = SimpleNamespace(node="pve3", password=None, store=store)
    await gate.require_safe_return(context)
    admin.displaced_from.return_value = displaced
    admin.affinities.return_value = {100: Affinity(priorities=priorities)}
    with pytest.raises(ClusterFailed, match="pvesr enable 100-0"):
        await gate.require_safe_return(context)


@pytest.mark.parametrize(
    ("failback", "rule", "moves"),
    [
        (True, AffinityRow(resources="vm:100", nodes="pve3"), True),
        (False, AffinityRow(resources="vm:100", nodes="pve3"), False),
        (False, AffinityRow(resources="vm:100", nodes="pve3", strict=True), True),
        (True, AffinityRow(resources="vm:100", nodes="pve3,pve1"), False),
        (True, AffinityRow(group="home", nodes="pve3:2,pve1:1", nofailback=True), False),
        (False, AffinityRow(group="home", nodes="pve3:2,pve1:1"), True),
    ],
)
def test_without_failback_a_service_stays_where_its_rule_allows_it(failback, rule, moves):
    rules = affinities([StatusRow(sid="vm:100", group="home", failback=failback)], [rule])
    check = protected_volumes.preferred_by_ha(
        protected_volumes.replicas_of_disabled_jobs([JOB], Away()), {100: "pve1"}, rules
    )
    assert (check is not None) == moves


async def test_nobody_is_told_to_make_the_migration_that_provd_refuses():
    moves = AsyncMock(
        return_value=[Placement(guest(100)[0], MigrationMode.STAYS, "it would overwrite its copy")]
    )
    with pytest.raises(ClusterFailed, match="overwrite") as failure:
        await GuestMigration(None).move_away(AsyncMock(), moves)
    assert "qm migrate" not in " ".join(failure.value.reason.advice)


@pytest.mark.parametrize(
    ("storage", "name", "is_parked"),
    [("local", "disk-0", False), ("local", "disk-020260301000000", True), ("tank", "disk-0", True)],
)
async def test_a_guest_is_not_parked_where_that_could_delete_its_old_volume(read, storage, name, is_parked):
    old = OldVolume(key="scsi0", name=f"{storage}:100/vm-100-{name}.raw")
    away = Away(old_volumes=frozenset({("pve1", 100, old)}))
    facts = evolve(await read(RESTART, guest(100, disk(storage))), away=away)
    [move] = plan_guests(RESTART, facts).moves
    assert (move.target == "pve1") == is_parked
    assert ("`provd host return pve1`" in move.reason) == (not is_parked)
    services = [HaService(sid="vm:100", node="pve3", state="started")]
    by_ha = evolve(facts, survey=evolve(facts.survey, ha_services=services))
    assert (protected_volumes.moved_by_ha(evolve(REBUILD, discarded=None), by_ha) is None) == is_parked


def test_the_refusal_does_not_read_as_a_permission():
    check = protected_volumes.erased([protected_volumes.ProtectedCopy(100, "pve3", "pvesr enable 100-0")])
    assert check.message.startswith("Protected data is at risk of being erased: ")
