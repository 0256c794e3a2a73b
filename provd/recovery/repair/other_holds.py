"""The step of a repair that releases the holds which have no step of their own."""

from functools import partial

import trio

from provd.domain.activity import Event
from provd.domain.errors import OutsideFailed
from provd.operations import holds
from provd.operations.context import Context
from provd.operations.holds import Holds
from provd.operations.step import Step
from provd.operations.unfinished import failure_message
from provd.store import unfinished_steps
from provd.store.host_changes import Change


async def _release(context: Context) -> None:
    """Try each release once, and raise `Incomplete` if a hold stays. One release can settle others."""
    problems = []
    tried = set[str]()
    while waiting := [
        held
        for held in context.store.read(lambda db: holds.without_step(db, context.host_id))
        if held.step not in tried
    ]:
        held = waiting[0]
        tried.add(held.step)
        try:
            with trio.fail_after(held.kind.seconds):
                await holds.release(context, held)
        except (OutsideFailed, trio.TooSlowError) as exc:
            problems.append(str(exc) or f"{held.step} was not undone in time")
            await context.app_state.change(partial(_note_failure, context, held, problems[-1]))
    if problems:
        raise context.incomplete(Event.CLUSTER_UNDO, "; ".join(problems))


def _note_failure(context: Context, held: Holds, problem: str, change: Change) -> None:
    """Add the error to the unfinished step of these holds, so that the result of the repair lists that."""
    if held.step in unfinished_steps.steps(change.db, held.host_id):
        failure = failure_message(RELEASE_HOLDS.title, problem)
        unfinished_steps.put_failure(change.db, held.host_id, held.step, failure, context.operation.id)


RELEASE_HOLDS = Step(
    name="release_holds",
    title="Undo its temporary changes",
    do=_release,
    when=lambda situation: situation.has_other_holds,
    stays_unfinished=False,
)
