"""Which node takes which guest of pve3."""

import pytest
from attrs import evolve

from provd.cluster.drain.placement import MigrationMode, plan, plan_return
from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.guests.migration import Affinity, Capacity, CpuModel, Migration, Migrations, Needs

NODES = ["pve1", "pve2"]
HOOK = "local:snippets/hook.sh"
BARE = Capacity(memory=10, processor=CpuModel(vendor="AuthenticAMD", model="21/2"))
FULL = Capacity(
    memory=10,
    processor=CpuModel(vendor="GenuineIntel", model="6/190", flags={"avx2"}),
    interfaces={"vmbr1"},
    snippets={HOOK},
)


def guest(vmid=100, status="running", **needs):
    listed = Guest(vmid=vmid, kind="qemu", node="pve3", name="", status=status)
    return Migration(guest=listed, nodes=frozenset(NODES), needs=Needs(**needs))


def cluster(*guests, pve1=BARE, **more):
    return Migrations(each=guests, room={}, capacities={"pve1": pve1, "pve2": FULL, "pve3": FULL}, **more)


def targets(found, **options):
    return {placement.guest.vmid: placement.target for placement in plan(found, NODES, **options)}


@pytest.mark.parametrize(
    ("migration", "way", "reason"),
    [
        (guest(bridges={"vmbr1"}), MigrationMode.STAYS, "pve1 lacks the bridge vmbr1"),
        (guest(status="paused", bridges={"vmbr1"}), MigrationMode.STAYS, "vmbr1"),
        (guest(hook_script=HOOK, snippets={HOOK}), MigrationMode.STAYS, HOOK),
        (evolve(guest(snippets={HOOK}), shutdown="it uses usb0"), MigrationMode.STAYS, HOOK),
        (guest(cpu_type="host"), MigrationMode.RESTARTS, "pve1 has another processor"),
        (guest(status="paused", cpu_type="host"), MigrationMode.STAYS, "resume it"),
        (guest(cpu_type="x86-64-v3"), MigrationMode.STAYS, "x86-64-v3"),
        (guest(cpu_type="Skylake-Client"), MigrationMode.STAYS, "Skylake"),
        (guest(storages={"nas"}), MigrationMode.STAYS, "nas is not active on pve1"),
    ],
)
def test_a_guest_goes_where_it_can_run(migration, way, reason):
    found = cluster(migration, inactive={("pve1", "nas")})
    assert targets(found) == {100: "pve2"}
    [only] = plan(found, ["pve1"])
    assert only.way is way
    assert reason in only.reason


@pytest.mark.parametrize("migration", [guest(status="stopped", bridges={"vmbr1"}), guest(snippets={HOOK})])
def test_a_guest_may_wait_where_it_cannot_start_but_does_not_return_there(migration):
    assert targets(cluster(migration)) == {100: "pve2"}
    [away] = plan(cluster(migration), ["pve1"])
    [back] = plan_return(cluster(migration), "pve1")
    assert away.way == MigrationMode.MOVES
    assert back.way == MigrationMode.STAYS
    assert back.reason == f"pve1 lacks {away.missing}"


@pytest.mark.parametrize(
    ("sizes", "expected"),
    [
        ([2, 2], ["pve1", "pve2"]),
        ([5, 5, 4, 3, 3], ["pve1", "pve1", "pve2", "pve2", "pve2"]),
        ([6, 6, 6], ["pve1", "pve2", ""]),
    ],
)
def test_guests_share_the_free_memory(sizes, expected):
    found = cluster(*(guest(vmid, memory=size) for vmid, size in enumerate(sizes)))
    assert targets(found) == dict(enumerate(expected))


def test_a_node_that_is_unknown_or_has_refused_takes_nothing():
    found = cluster(guest(), pve1=NoAnswer("no route"))
    [placement] = plan(found, NODES, refusals={(100, "pve2"): "it does not start"})
    assert placement.way == MigrationMode.STAYS
    assert placement.reason == "provd could not ask pve1 (no route), pve2: it does not start"


@pytest.mark.parametrize(
    ("affinity", "target"),
    [
        (Affinity(), ""),
        (Affinity(priorities={"pve2": 2, "pve1": 1}), "pve2"),
        (Affinity(priorities={"pve3": 0}, strict=True), ""),
        (Affinity(apart={1}), "pve2"),
        (Affinity(apart={1, 2}), ""),
        (Affinity(together={2}), "pve2"),
    ],
)
def test_every_node_that_ha_may_choose_must_suit(affinity, target):
    services = {100: affinity, 1: Affinity(node="pve1"), 2: Affinity(node="pve2")}
    assert targets(cluster(guest(bridges={"vmbr1"}), services=services), by_ha={100}) == {100: target}


def test_a_stopped_service_may_leave_the_nodes_of_its_rule():
    services = {100: Affinity(priorities={"pve3": 0}, strict=True)}
    assert targets(cluster(guest(status="stopped"), services=services)) == {100: "pve1"}
