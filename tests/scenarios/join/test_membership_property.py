"""Whatever happens while provd changes a cluster, the cluster keeps its quorum and its guests.

Seeded random plans follow the fixed ones. PROVD_EXAMPLES=N runs N of them, each about half a minute.
"""

import os
from pathlib import Path
from random import Random

import pytest

from scenarios.join.membership_plan import (
    JOIN_FAULTS,
    Cancel,
    CutPower,
    Decommission,
    Down,
    JoinFault,
    KillDaemon,
    Listen,
    LockBusy,
    Plan,
    Play,
    PowerOn,
    Rebuild,
    Rejoin,
    Renew,
    Step,
    Up,
)
from scenarios.join.membership_rules import check
from support.daemon.world import open_world
from support.simulator.simulation import SEED

EXAMPLES = int(os.environ.get("PROVD_EXAMPLES") or 2)


def random_step(random: Random) -> Step:
    machine = random.randrange(3)
    node = random.randrange(4)
    flag = random.random() < 0.5
    rebuild = Rebuild(machine, keep_entry=random.random() < 0.25, force=random.random() < 0.25, restart=flag)
    return random.choice(
        [
            *[rebuild, Listen(random.randint(1, 12))] * 3,  # Plans need many rebuilds and pauses.
            *(step(machine) for step in (Cancel, Rejoin, Decommission, CutPower, PowerOn)),
            Down(node),
            Up(node),
            Renew(flag),
            LockBusy(flag),
            KillDaemon(),
            JoinFault(random.choice(sorted(JOIN_FAULTS))),
        ]
    )


def random_plan(random: Random) -> Plan:
    nodes = random.randint(1, 4)
    node_machines = random.randint(0, 3)
    newcomers = random.randint(0 if node_machines else 1, 1 if node_machines < 3 else 0)
    steps = tuple(random_step(random) for _ in range(random.randint(6, 14)))
    trusted = random.random() < 0.5
    return Plan(nodes, node_machines, newcomers, trusted, steps, ceph=trusted and random.random() < 0.25)


async def play(plan: Plan, directory: Path) -> None:
    async with open_world(directory, nodes=plan.nodes, trusted=plan.trusted) as world:
        told = Play(world, plan)
        await told.run()
        check(told)


PLANS = {
    "killed before anything else": Plan(1, 0, 1, True, (KillDaemon(), Rebuild(0))),
    "a kept entry": Plan(1, 1, 0, True, (Rebuild(0, keep_entry=True, force=True), Listen(12))),
    "nodes go down while the daemon is away": Plan(
        3, 0, 1, True, (Rebuild(0), Listen(12), KillDaemon(), Down(1), Listen(9), Up(1), Rejoin(0))
    ),
    "cancelled when disarmed and offline": Plan(
        4, 1, 0, True, (LockBusy(True), Rebuild(0), Listen(9), KillDaemon(), Cancel(0), Listen(6), Rebuild(0))
    ),
    "a join that fails and is tried again": Plan(
        1, 0, 1, False, (JoinFault("corosync"), Rebuild(0), Listen(12), JoinFault("none"), Rejoin(0))
    ),
    "a power cut beside a rebuild": Plan(
        2, 2, 0, True, (Down(2), Rebuild(0), CutPower(1), Listen(4), PowerOn(1), Rebuild(1))
    ),
    "killed while a cluster of two has no quorum": Plan(
        1, 1, 0, True, (Rebuild(0), Listen(3), KillDaemon(), Listen(12))
    ),
    "a renewal with a power cut": Plan(
        2,
        2,
        0,
        True,
        (Renew(), Listen(12), KillDaemon(), Listen(12), CutPower(1), Listen(4), PowerOn(1)),
    ),
    "killed after a rebuild was accepted": Plan(
        3, 3, 0, True, (Rebuild(0), Rebuild(1), KillDaemon(), Listen(4), Rebuild(2))
    ),
    **{f"random {number}": random_plan(Random(f"{SEED} {number}")) for number in range(EXAMPLES)},
}


@pytest.mark.parametrize("plan", PLANS.values(), ids=PLANS)
async def test_the_cluster_keeps_its_quorum_and_guests(plan: Plan, tmp_path: Path) -> None:
    """See `membership_rules` for all rules."""
    await play(plan, tmp_path)
