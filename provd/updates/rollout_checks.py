"""The one condition that a rollout adds to the gate: nothing has become worse since it began.

A new trouble may come from the rollout itself, which would bring it to the next node too.
"""

from collections.abc import Collection, Iterator

from attrs import frozen

from provd.domain.cluster.cluster import Survey
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.updates.rollout import RolloutNode
from provd.store import unfinished_steps

_AT_REST = ("started", "stopped", "disabled", "ignored")


@frozen
class Trouble:
    key: str
    """It identifies the trouble in the database."""
    clause: str
    advice: str
    node: str = ""
    ended_by: str = ""
    """The name of the step that ends it, if provd has caused it."""


def troubles(survey: Survey) -> Iterator[Trouble]:
    if (cluster := survey.cluster) is None or not cluster.quorate:
        yield Trouble("quorum", "the cluster has no quorum", "Look at `pvecm status`")
    for name in cluster.offline if cluster is not None else ():
        yield Trouble(f"offline {name}", f"{name} is offline", f"Start {name}. {MAY_STAY_OFF}", name)
    if cluster is not None and cluster.qdevice_votes and not cluster.qdevice_online:
        yield Trouble("qdevice", "the QDevice is not connected", "Start corosync-qnetd on its server")
    if survey.ha_maintenance is None or survey.ha_services is None:
        yield Trouble("ha", "provd could not read the state of HA", "Run `provd cluster check`")
    for name in sorted(survey.ha_maintenance or ()):
        yield Trouble(f"maintenance {name}", f"{name} is in HA maintenance", "End that maintenance", name)
    for one in survey.ha_services or ():
        if one.state not in _AT_REST:
            yield Trouble(
                f"service {one.sid} {one.state}",
                f"the HA service {one.sid} is in state {one.state}",
                "Look at `ha-manager status`, and correct that",
                ended_by=unfinished_steps.ARM_HA,
            )


def worsened(
    survey: Survey, accepted: Collection[str], turn: RolloutNode, owed: Collection[str]
) -> list[Trouble]:
    """What a failed attempt has left, like the `owed` steps, is for the next attempt and its gate."""
    return [
        one
        for one in troubles(survey)
        if one.key not in accepted and one.ended_by not in owed
        if not (turn.is_retry and one.node.lower() == turn.hostname)
    ]
