"""The conditions for stopping a node for any purpose: in a dry run, at the start and in the final check."""

from collections.abc import Callable, Sequence

from attrs import evolve

from provd.cluster.final_backup import checks as final_backup
from provd.cluster.ok_to_stop import ceph, guests, protected_volumes, quorum, replication, storage, tasks
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.domain.checks import Check, Result
from provd.domain.operations import Safeguards

Condition = Callable[[StopRequest, StopFacts], Check | None]
"""A pure function that checks one condition. It returns None if it does not apply, or has nothing to say."""

CONDITIONS: tuple[Condition, ...] = (
    quorum.maintenance,
    quorum.quorum,
    quorum.without_quorum,
    quorum.qdevice,
    guests.guests,
    guests.stopped_guests,
    guests.shut_down_guests,
    final_backup.final_backup,
    final_backup.left_out,
    guests.ha,
    storage.storage,
    storage.shares,
    tasks.tasks,
    replication.replication,
    protected_volumes.check_protected_volumes,
    ceph.ceph,
)

VOTES = ("quorum", "qdevice")
"""The names of the checks that count votes."""


def check(stop_request: StopRequest, facts: StopFacts) -> list[Check]:
    """Evaluate all conditions for stopping the node, and return their checks.

    Only a rebuild can be forced. For a maintenance, a lack of votes is only a warning.
    """
    checks = [check for condition in CONDITIONS if (check := condition(stop_request, facts)) is not None]
    if stop_request.purpose is Purpose.MAINTENANCE:
        checks = [
            _keep_on(check) if check.name in VOTES and (check.blocks or check.waits) else check
            for check in checks
        ]
    if stop_request.purpose is Purpose.REBUILD:
        return checks
    return [evolve(check, final=check.blocks) for check in checks]


def obstacles(checks: Sequence[Check], safeguards: Safeguards) -> list[Check]:
    """Return the checks that hold an operation back: those that block or wait, and are not overridden."""
    return [
        check for check in checks if (check.blocks or check.waits) and not is_overridden(check, safeguards)
    ]


def is_overridden(check: Check, safeguards: Safeguards) -> bool:
    """Whether the operator's override at the start of the operation covers this check as it is now.

    Whoever has accepted a finding has not accepted a failed read, nor the other way round. The conditions
    leave out the guests that the operator has discarded, so a finding that still names one is about another.
    """
    if check.name not in safeguards.overridden or check.final or check.waits:
        return False
    if check.result is Result.UNKNOWN:
        return check.name in safeguards.unread
    return check.name not in safeguards.unread and not check.guests


def explained(check: Check) -> str:
    """Return a check's message, evidence and advice as one text, for a place without a list of checks."""
    is_said = check.evidence in check.message
    message = check.message if is_said else f"{check.message.removesuffix('.')} ({check.evidence})."
    return f"{message} {check.advice}".rstrip()


def _keep_on(check: Check) -> Check:
    """Turn a failed check of votes into a warning that advises to keep the node on.

    A maintenance costs no vote until an operator switches the node off.
    """
    advice = f"{check.advice} Until then, keep it on.".lstrip()
    return evolve(check, result=Result.WARNING, advice=advice, final=False, waits=False)
