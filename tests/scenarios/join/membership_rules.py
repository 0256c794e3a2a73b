"""Rules for the history of a cluster after a plan. Each raises `AssertionError`.

provd must not cause a loss of quorum. There are two exceptions: it cannot know of a power cut less than
`HASTE` before its change, and a cluster without a spare vote loses its quorum until provd lowers the expected
votes.
"""

import re
from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

from deploy.lab.cluster.corosync.history import ENTERED, OFFLINE, ONLINE, Moment
from deploy.lab.machine.data_disks import is_in_use, read_data
from scenarios.join.membership_plan import Play, turns

HASTE = 5.0
"""Seconds between provd's check of the cluster and its change, on a busy machine."""

WAY_ON = re.compile(r"`[^`]+`|\b(proxmox|credentials|deadlines|ssh)\.\w+|“Finish the setup”|\brebuild\b")


def check(play: Play) -> None:
    quorum_is_never_lost_by_provd(play)
    nodes_change_one_at_a_time(play)
    every_failure_can_be_retried(play)
    guests_keep_running(play)
    guests_restart_only_if_allowed(play)
    data_disks_are_intact(play)
    nothing_is_locked(play)
    disks_are_wiped_only_when_asked(play)
    ready_hosts_are_nodes(play)
    assert "Traceback" not in play.world.log.read_text()


def quorum_is_never_lost_by_provd(play: Play) -> None:
    history = play.world.cluster.history()[play.world.begun :]
    for number, (before, after) in enumerate(pairwise(history), start=2):
        if before.quorate and not after.quorate:
            is_short = _only_one_left(before, after) and _comes_back(play, history[number:])
            assert is_short or _is_deferred(play, before, after), (
                f"provd cost the cluster its quorum: {after.what}, {dict(before.nodes)} became"
                f" {dict(after.nodes)}, {after.online_votes} of {after.expected_votes} votes"
            )


def _is_deferred(play: Play, before: Moment, after: Moment) -> bool:
    gone = {name for name in before.nodes if before.nodes[name] == ONLINE != after.nodes.get(name)}
    entered = {name for name in after.nodes if after.nodes[name] == ENTERED != before.nodes.get(name)}
    if _is_caused_by_plan(play, after):
        return True
    if entered and len(after.nodes.keys() - entered) == 1:
        return True  # a cluster of one has no quorum until the second node is online
    decided = min([after.time, *(_released(play, name, after.time) for name in gone)]) - HASTE
    unforeseen = {event.node for event in play.events if decided <= event.over <= after.time}
    missing = [name for name in unforeseen if after.nodes.get(name) == OFFLINE]
    return after.online_votes + len(missing) >= after.quorum


def _is_caused_by_plan(play: Play, moment: Moment) -> bool:
    return any(event.begun <= moment.time <= event.over + 0.5 for event in play.events)


def _only_one_left(before: Moment, after: Moment) -> bool:
    """Whether all other nodes are online, so that provd may lower the expected votes."""
    gone = [name for name in before.nodes if before.nodes[name] == ONLINE != after.nodes.get(name)]
    return len(gone) == 1 and all(after.nodes[name] == ONLINE for name in after.nodes if name not in gone)


def _comes_back(play: Play, later: Sequence[Moment]) -> bool:
    return bool(later) and (later[0].quorate or _is_caused_by_plan(play, later[0]))


def _released(play: Play, node: str, before: float) -> float:
    """When provd let `node` leave: its operation got the lock for the first time."""
    own = [turn for turn in turns(play.world) if turn.hostname == node and turn.begun <= before]
    return min((turn.begun for turn in own if turn.operation == own[-1].operation), default=before)


def nodes_change_one_at_a_time(play: Play) -> None:
    """While their operation holds the membership lock, until they are online."""
    seen = turns(play.world)
    for earlier, later in pairwise(seen):
        assert earlier.over <= later.begun, seen
    for before, after in pairwise(play.world.cluster.history()[play.world.begun :]):
        changed = {name for name in before.nodes if name not in after.nodes}
        for name, now in after.nodes.items():
            was = before.nodes.get(name)
            if now == ENTERED != was or (was, now) == (ENTERED, ONLINE):
                changed.add(name)
        for name in changed:
            assert any(
                turn.hostname == name and turn.begun - 0.2 <= after.time <= turn.over + 0.2 for turn in seen
            ), f"{after.what} at {after.time}, while the turns were {seen}"


def every_failure_can_be_retried(play: Play) -> None:
    query = "SELECT hostname, outcome, cause, evidence || advice FROM operations"
    for hostname, outcome, cause, rest in play.world.rows(query):
        assert outcome is not None
        assert outcome == "done" or cause, hostname
        assert "Internal error" not in cause
        if outcome == "failed":
            assert WAY_ON.search(cause + rest), f"no next step for {hostname}: {cause} {rest}"


def guests_keep_running(play: Play) -> None:
    """Unless the plan switched their node off, or the operator forced the rebuild."""
    for before, after in pairwise(play.world.cluster.history()[play.world.begun :]):
        for guest in set(after.down) - set(before.down):
            node = guest.partition(" on ")[2]
            cut = any(event.node == node and event.begun <= after.time for event in play.events)
            assert cut or node in play.forced, f"provd stopped guest {guest}: {after.what}"


def guests_restart_only_if_allowed(play: Play) -> None:
    """And they run again at the end, unless the plan cut the power."""
    history = play.world.cluster.history()[play.world.begun :]
    for before, after in pairwise(history):
        for vmid in set(after.stopped) - set(before.stopped):
            assert play.homes[vmid] in play.may_restart, f"provd shut down guest {vmid} without permission"
    assert play.events or not history[-1].stopped, f"guests {history[-1].stopped} do not run any more"


def data_disks_are_intact(play: Play) -> None:
    """The new system of a node uses them again."""
    ready = {hostname for (hostname,) in play.world.rows("SELECT hostname FROM hosts WHERE state = 'ready'")}
    nodes = [host["hostname"] for host in play.hosts[: play.plan.node_machines]]
    machines = dict(zip([host["hostname"] for host in play.hosts], play.machines, strict=True))
    for (name, disk), data in play.data.items():
        assert read_data(machines[name], disk) == data, f"the data on {disk} of {name} is lost"
        if name in ready and name in nodes:
            assert is_in_use(machines[name], disk), f"{name} does not use its data on {disk}"
    assert play.world.cluster.read().ceph_noout == []


def nothing_is_locked(play: Play) -> None:
    assert play.world.rows("SELECT * FROM locks") == []


def disks_are_wiped_only_when_asked(play: Play) -> None:
    wipes = Counter(
        {host["hostname"]: machine.wipes() for host, machine in zip(play.hosts, play.machines, strict=True)}
    )
    assert not wipes - Counter(play.accepted), f"{wipes}, requested: {play.accepted}"


def ready_hosts_are_nodes(play: Play) -> None:
    """All ready hosts and all nodes without an operation are online."""
    online = play.world.node_states()
    for hostname, state, touched in play.world.rows(
        "SELECT hostname, state, (SELECT count(*) FROM operations WHERE host_id = hosts.id) FROM hosts"
    ):
        was_node = hostname in {host["hostname"] for host in play.hosts[: play.plan.node_machines]}
        if state == "ready" or (was_node and not touched):
            assert online.get(hostname), f"{hostname} is {state}, and the cluster has {online}"
    for name in play.world.nodes:
        assert online.get(name), f"{name} is no node any more: {online}"
