"""The step that ends a move to new hardware which the owner has called off."""

from provd.domain.activity import Event
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store.recovery import move


async def _end(context: Context) -> None:
    """Log that the node stays on its old disk. The step changes nothing on the node."""
    await context.report(Event.MOVE_ENDED, f"{context.node} stays on its old disk")


KEEP_OLD_DISK = Step(
    name=move.WAITS,
    title="Keep its old disk",
    do=_end,
    when=lambda situation: move.WAITS in situation.unfinished,
)
