"""The one list of conditions for every kind: in a dry run, at the start and at the last look."""

from collections.abc import Callable, Sequence

from attrs import evolve

from provd.cluster.final_backup import checks as sit_out
from provd.cluster.ok_to_stop import ceph, guests, protected_volumes, quorum, replication, storage, tasks
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.domain.checks import Check, Result
from provd.domain.operations import Safeguards

Condition = Callable[[StopRequest, StopFacts], Check | None]
"""It is pure. None: it does not apply, or has nothing to say."""

CONDITIONS: tuple[Condition, ...] = (
    quorum.maintenance,
    quorum.quorum,
    quorum.without_quorum,
    quorum.qdevice,
    guests.guests,
    guests.stopped_guests,
    guests.shut_down_guests,
    sit_out.final_backup,
    sit_out.left_out,
    guests.ha,
    storage.storage,
    storage.shares,
    tasks.tasks,
    replication.replication,
    protected_volumes.set_aside,
    ceph.ceph,
)

VOTES = ("quorum", "qdevice")
"""The names of the checks that count votes."""


def check(stop_request: StopRequest, facts: StopFacts) -> list[Check]:
    """Only a rebuild can be forced."""
    found = [one for condition in CONDITIONS if (one := condition(stop_request, facts)) is not None]
    if stop_request.purpose is Purpose.MAINTENANCE:
        found = [_keep_on(one) if one.name in VOTES and (one.blocks or one.waits) else one for one in found]
    return (
        found if stop_request.purpose is Purpose.REBUILD else [evolve(one, final=one.blocks) for one in found]
    )


def obstacles(checks: Sequence[Check], safeguards: Safeguards) -> list[Check]:
    """Those for which a running operation waits."""
    return [one for one in checks if (one.blocks or one.waits) and not is_overridden(one, safeguards)]


def is_overridden(check: Check, safeguards: Safeguards) -> bool:
    """Whoever has accepted a finding has not accepted a failed read, nor the other way round.

    The conditions leave out the guests that the operator has given up, so a finding that still names one is
    about another.
    """
    if check.name not in safeguards.overridden or check.final or check.waits:
        return False
    if safeguards.unread is None:
        return True
    if check.result is Result.UNKNOWN:
        return check.name in safeguards.unread
    return check.name not in safeguards.unread and not check.guests


def explained(check: Check) -> str:
    """For a place without a list of checks."""
    is_said = check.evidence in check.message
    message = check.message if is_said else f"{check.message.removesuffix('.')} ({check.evidence})."
    return f"{message} {check.advice}".rstrip()


def _keep_on(one: Check) -> Check:
    """A maintenance costs no vote until an operator switches the node off."""
    advice = f"{one.advice} Until then, keep it on.".lstrip()
    return evolve(one, result=Result.WARNING, advice=advice, final=False, waits=False)
