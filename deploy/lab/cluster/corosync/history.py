"""The history of a cluster: one line of JSON per change of nodes or votes.

It is written under the cluster's lock, so it is complete. Tests use it to check that quorum was never lost,
and that nodes changed one at a time.
"""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from attrs import asdict, evolve, field, frozen

from deploy.lab.cluster.state import ClusterState

WATCHDOG_SECONDS = 50
"""It expires 60 s after its last update, which can be 10 s before quorum is lost (pve-ha-manager)."""
MASTER_IDLE_SECONDS = 900
"""So long does the master keep its watchdog without services."""

ONLINE = "online"
OFFLINE = "offline"
ENTERED = "entered"
"""The node is listed and its votes count, but it has not joined completely."""


@frozen(kw_only=True)
class Moment:
    time: float  # Unix time
    what: tuple[str, ...]  # descriptions of the changes
    config_version: int
    expected_votes: int
    online_votes: int
    quorum: int
    quorate: bool
    nodes: Mapping[str, str]  # name to `online`, `offline` or `entered`
    down: tuple[str, ...] = ()  # guests that should run, but whose node is offline or removed: `100 on pve1`
    stopped: tuple[int, ...] = ()  # guests that were shut down
    watched: tuple[str, ...] = field(default=(), eq=False)  # nodes with an active watchdog

    @property
    def entering(self) -> frozenset[str]:
        """Nodes with an incomplete join."""
        return frozenset(name for name, condition in self.nodes.items() if condition == ENTERED)


def moment_of(state: ClusterState, now: float) -> Moment:
    return Moment(
        time=now,
        what=(),
        config_version=state.config_version,
        expected_votes=state.expected_votes,
        online_votes=state.online_votes,
        quorum=state.quorum,
        quorate=state.quorate,
        nodes={
            name: ENTERED if node.root is None else ONLINE if node.online else OFFLINE
            for name, node in state.nodes.items()
        },
        down=tuple(
            f"{guest.vmid} on {guest.node}"
            for guest in state.guests
            if guest.status == "running" or guest.vmid in state.halted
            if not ((node := state.nodes.get(guest.node)) and node.online)
        ),
        stopped=tuple(
            guest.vmid
            for guest in state.guests
            if guest.status == "stopped" and guest.vmid not in state.halted
        ),
        watched=_with_master(state, now),
    )


def ha_master(state: ClusterState, now: float) -> str | None:
    """Ignored services also keep it active (CRM.pm, `allowed_to_get_idle`)."""
    if not state.ha_resources and now >= state.ha_idle_at:
        return None
    return next((name for name, node in state.nodes.items() if node.online), None)


def _with_master(state: ClusterState, now: float) -> tuple[str, ...]:
    master = None if state.ha_disarmed else ha_master(state, now)
    return tuple(name for name in state.nodes if name == master or name in watched_nodes(state))


def watched_nodes(state: ClusterState) -> tuple[str, ...]:
    """The running nodes with an HA service. They update their watchdog only while they have quorum."""
    busy = {
        resource.node
        for resource in state.ha_resources
        if resource.state != "ignored" and not state.ha_disarmed
    }
    return tuple(name for name, node in state.nodes.items() if node.online and name in busy)


def watchdog_resets(moments: Sequence[Moment], until: float) -> set[str]:
    """The nodes whose watchdog expires by the Unix time `until`, if nothing changes any more."""
    reset: set[str] = set()
    starving: dict[str, float] = {}
    for moment in [*moments, evolve(moments[-1], time=until)]:
        reset |= {name for name, since in starving.items() if moment.time - since > WATCHDOG_SECONDS}
        starving = {name: starving.get(name, moment.time) for name in moment.watched if not moment.quorate}
    return reset


def record(log: Path, before: Moment, after: Moment) -> None:
    """Append `after` if it differs from the last entry. The caller holds the cluster's lock."""
    if evolve(after, time=before.time) == before:
        return
    line = json.dumps(asdict(evolve(after, what=_differences(before, after))))
    with log.open("a") as file:
        file.write(f"{line}\n")


def read(log: Path) -> list[Moment]:
    """Return the entries of the history log, oldest first."""
    if not log.exists():
        return []
    lines: list[dict[str, Any]] = [json.loads(line) for line in log.read_text().splitlines()]
    for line in lines:
        line.update({name: tuple(line.get(name, ())) for name in ("what", "down", "stopped", "watched")})
    return [Moment(**line) for line in lines]


def _differences(before: Moment, after: Moment) -> tuple[str, ...]:
    said = [f"{name} was removed" for name in before.nodes if name not in after.nodes]
    for name, condition in after.nodes.items():
        if condition != before.nodes.get(name):
            said.append(f"{name} is {condition}")
    if after.expected_votes != before.expected_votes:
        said.append(f"{after.expected_votes} votes are expected")
    if after.online_votes != before.online_votes and not said:
        said.append(f"{after.online_votes} votes are present")
    if after.quorate != before.quorate:
        said.append("quorum is reached" if after.quorate else "quorum is lost")
    said += [f"guest {guest} is down" for guest in after.down if guest not in before.down]
    said += [f"guest {vmid} was shut down" for vmid in after.stopped if vmid not in before.stopped]
    return tuple(said) or (f"the configuration is version {after.config_version}",)
