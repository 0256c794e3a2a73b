"""What the page of a rescue says first: which guests run again, which do not, and what comes next."""

from collections.abc import Mapping, Sequence

from attrs import evolve

from provd.domain.guests.guest_orders import GuestTask
from provd.domain.guests.guest_progress import NOT_STARTED, GuestProgress, GuestStage
from provd.domain.guests.recovery_options import RecoveryOption
from provd.domain.text.wording import guest_label, listed
from provd.web.operations.result import Result

_NOT_RESCUED = "Not rescued: {}."


def partly_rescued(guests: Sequence[GuestProgress], names: Mapping[int, str]) -> Result | None:
    """A rescue counts as failed even if only those guests stay behind for which its plan had no place."""

    def named(some: Sequence[GuestProgress]) -> str:
        return listed([guest_label(one.vmid, names.get(one.vmid, "")) for one in some])

    left = [one for one in guests if one.stage is not GuestStage.DONE]
    if len(left) in (0, len(guests)) or any(one.node for one in left):
        return None
    started = [one for one in guests if one not in left and one.detail != NOT_STARTED]
    return Result(
        f"Guests rescued: {len(guests) - len(left)} of {len(guests)}",
        [_NOT_RESCUED.format(named(left))],
        achieved=f"Running again: {named(started)}." if started else "",
    )


def with_what_is_left(result: Result, node: str, tasks: Sequence[GuestTask]) -> Result:
    """For the latest rescue of a node that is still offline. `tasks` include guests that were left out."""
    lost = [one for one in tasks if one.finding.fate is RecoveryOption.LOST and not one.finding.actions]
    if not lost:
        return result
    names = listed([guest_label(one.vmid, one.finding.name) for one in lost])
    others = [one for one in result.problems if one != _NOT_RESCUED.format(names)]
    warning = f"Not rescued: {names}, of which provd found no copy. Keep the old disks of {node}."
    return evolve(result, problems=[*others, warning], is_final=len(lost) == len(tasks))
