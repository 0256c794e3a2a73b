"""The step of a repair that releases the holds which have no step of their own."""

import trio

from provd.domain.activity import Event
from provd.domain.errors import OutsideFailed
from provd.operations import holds
from provd.operations.context import Context
from provd.operations.step import Step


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
    if problems:
        raise context.incomplete(Event.CLUSTER_UNDO, "; ".join(problems))


RELEASE_HOLDS = Step(
    name="release_holds",
    title="Undo its temporary changes",
    do=_release,
    when=lambda situation: situation.has_other_holds,
    stays_unfinished=False,
)
