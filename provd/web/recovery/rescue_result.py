"""What the page of a rescue says first: which guests run again, which do not, and what comes next."""

from collections.abc import Mapping, Sequence

from attrs import evolve

from provd.domain.guests.guest_orders import GuestTask
from provd.domain.guests.guest_progress import NOT_RESCUED, NOT_STARTED, GuestProgress, GuestStage
from provd.domain.guests.last_guests import LastGuest
from provd.domain.guests.recovery_options import RecoveryOption
from provd.domain.text.wording import listed
from provd.web.operations.result import OperationResult


def partly_rescued(guests: Sequence[GuestProgress], known: Mapping[int, LastGuest]) -> OperationResult | None:
    """Return the result of a rescue that saved some guests, and had no target node for the others.

    None if it saved all or none, or if a guest with a target node failed.
    """

    def named(some: Sequence[GuestProgress]) -> str:
        return listed([known[guest.vmid].label for guest in some])

    left = [guest for guest in guests if guest.stage is not GuestStage.DONE]
    if len(left) in (0, len(guests)) or any(guest.node for guest in left):
        return None
    started = [guest for guest in guests if guest not in left and guest.detail != NOT_STARTED]
    return OperationResult(
        f"Guests rescued: {len(guests) - len(left)} of {len(guests)}",
        [NOT_RESCUED.format(named(left))],
        achieved=f"Running again: {named(started)}." if started else "",
    )


def with_lost_guests(result: OperationResult, node: str, tasks: Sequence[GuestTask]) -> OperationResult:
    """Add a warning about the guests without any backup or replica to the result of a rescue.

    It is for the latest rescue of a node that is still offline. `tasks` include guests that were left out.
    The result is final if all of them are lost.
    """
    lost = [
        task
        for task in tasks
        if task.finding.recovery_option is RecoveryOption.LOST and not task.finding.actions
    ]
    if not lost:
        return result
    names = listed([task.label for task in lost])
    others = [problem for problem in result.problems if problem != NOT_RESCUED.format(names)]
    warning = (
        f"Not rescued: {names}, of which provd found no backup or replica. Keep the old disks of {node}."
    )
    return evolve(result, problems=[*others, warning], is_final=len(lost) == len(tasks))
