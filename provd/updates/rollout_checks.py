"""The one condition that a rollout adds to the gate: nothing has become worse since it began.

A new problem may come from the rollout itself, which would bring it to the next node too.
"""

from collections.abc import Collection, Iterator
from datetime import datetime

from attrs import frozen

from provd.domain.cluster.cluster import Survey
from provd.domain.operations import BY_PROVD
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.updates.rollout import RolloutNode
from provd.store import operations, unfinished_steps
from provd.store.cluster import way_back
from provd.store.database import Db

_AT_REST = ("started", "stopped", "disabled", "ignored")
"""The states of an HA service that are no problem."""


@frozen
class Trouble:
    """A problem of the cluster that can hold a rollout back."""

    key: str
    """Identifies the problem in the database."""
    clause: str
    """The problem in words, like `pve2 is offline`."""
    advice: str
    node: str = ""
    """The node that has the problem, or empty."""
    ended_by: str = ""
    """The name of the step that ends it, if provd has caused it."""


def troubles(survey: Survey) -> Iterator[Trouble]:
    """Yield the problems of the cluster that can hold a rollout back.

    These are a lost quorum, an offline node or QDevice, a node in HA maintenance, an HA service that is not
    at rest, and an HA state that could not be read.
    """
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
    for service in survey.ha_services or ():
        if service.state not in _AT_REST:
            yield Trouble(
                f"service {service.sid} {service.state}",
                f"the HA service {service.sid} is in state {service.state}",
                "Look at `ha-manager status`, and correct that",
                ended_by=unfinished_steps.ARM_HA,
            )


def new_troubles(
    survey: Survey, accepted: Collection[str], node: RolloutNode, unfinished: Collection[str]
) -> list[Trouble]:
    """Return the cluster's problems that are not `accepted`, and so hold back the next node of a rollout.

    What a failed attempt on this node has left does not count, like the problems that its unfinished steps
    end. That is for the next attempt and its gate.
    """
    return [
        trouble
        for trouble in troubles(survey)
        if trouble.key not in accepted and trouble.ended_by not in unfinished
        if not (node.is_retry and trouble.node.lower() == node.hostname)
    ]


def own_work(db: Db, node: RolloutNode, since: datetime) -> list[Trouble]:
    """Return a problem to wait for while provd works on the node by itself, or has done so after `since`."""
    name = node.hostname
    record = way_back.of(db, node.host_id)
    for last in operations.latest(db, 1, host_id=node.host_id):
        is_own = last.started_by == BY_PROVD and (last.finished_at or since) >= since
        if is_own or (last.active and record is not None and not record.obstacle):  # It finishes the return.
            return [Trouble("", f"{last.noun} {last.id} of {name} runs", f"Run `provd host show {name}`")]
    if record is None or record.obstacle or record.is_back:
        return []
    return [Trouble("", f"{name} is not back from its last rebuild", f"Run `provd host unfinished {name}`")]
