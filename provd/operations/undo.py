"""Undoes a step of an operation that has failed or was cancelled, and says beforehand what that will do."""

from collections.abc import Iterator, Sequence

import trio

from provd.domain.activity import Event, Level
from provd.domain.errors import Incomplete, StoreUnavailable
from provd.operations import holds
from provd.operations.context import Context
from provd.operations.holds import Holds
from provd.operations.registry import Registry
from provd.operations.runner import explain
from provd.operations.step import Step
from provd.store import steps

NOTHING_UNDONE = "provd is outdated or locked out, so it undoes nothing on the host or in the cluster."


def is_forbidden(context: Context, step: Step) -> bool:
    """Whether the step's undo must be skipped: it changes machines, and provd is outdated or locked out."""
    changes_machines = (step.undo is not None and not step.undo.is_harmless) or any(
        held.kind.release for held in _taken_in(context, step)
    )
    return changes_machines and bool(context.app_state.authority.refusal)


def left_by(context: Context, skipped: Sequence[Step]) -> list[str]:
    """Return the sentences about what stays because these steps may not be undone."""
    left = [step.undo.if_skipped(context) for step in skipped if step.undo is not None]
    return [NOTHING_UNDONE, *filter(None, left)] if skipped else []


def effects(context: Context, step: Step) -> Iterator[str]:
    """Yield the sentences for the cancel dialog about a step and its holds. Some can be empty."""
    definition = context.services[Registry].kinds[context.operation.kind]
    later = context.store.read(lambda db: definition.finished_later(db, context.operation))
    for held in _taken_in(context, step):
        kind = held.kind
        kept = _why_kept(context, step, held)
        if held.step in later and (kept or kind.release is None):
            yield f"{_describe(context, held)} provd undoes that when {held.node} is back from its reboot."
        elif kept:
            yield kept
        elif kind.on_cancel is not None:
            yield kind.on_cancel(context, held)
        else:
            ahead = "provd undoes that." if kind.release else f"That stays until you repair {held.node}."
            yield f"{_describe(context, held)} {ahead}"
    yield from step.on_cancel(context)


async def undo(context: Context, step: Step) -> list[str]:
    """Release the holds that the step has taken, and run its undo. Return what has failed."""
    taken = _taken_in(context, step)
    problems = await _release(context, step) if taken else []
    if step.undo is not None:
        try:
            with trio.fail_after(step.undo.seconds):
                problems.append(await step.undo.do(context) or "")
        except StoreUnavailable:
            raise
        except Exception as exc:
            problems.append(await _report(context, step, exc))
    if (taken or step.undo is not None) and not any(problems) and not _taken_in(context, step):
        await context.app_state.change(
            lambda change: steps.set_undone(change.db, context.operation.id, step.name)
        )
    return list(filter(None, problems))


async def _release(context: Context, step: Step) -> list[str]:
    """Try each release once, within its time limit. One release can settle the other holds of its step."""
    problems = []
    tried = set[str]()
    while held := next((held for held in _taken_in(context, step) if held.step not in tried), None):
        tried.add(held.step)
        if held.kind.release is None or _why_kept(context, step, held):
            continue
        try:
            with trio.fail_after(held.kind.seconds):
                if not held.kind.needs_node or await context.services[Registry].has_node(context):
                    await holds.release(context, held)
        except Incomplete as exc:
            problems.append(str(exc))
        except StoreUnavailable:
            raise
        except Exception as exc:
            problems.append(await _report(context, step, exc))
    return problems


def _why_kept(context: Context, step: Step, held: Holds) -> str:
    """Return a sentence about holds that stay although their kind could release them, or an empty text."""
    if held.kind.release is not None and held.kind.needs_node and context.has_lost_old_system:
        return f"{_describe(context, held)} That stays until {held.node} is installed and repaired."
    return step.keeps_holds(context)


def _taken_in(context: Context, step: Step) -> list[Holds]:
    own = (context.operation.id, step.name)
    found = context.store.read(lambda db: holds.of_host(db, context.host_id))
    return [held for held in found if any((row.operation_id, row.taken_in) == own for row in held.rows)]


def _describe(context: Context, held: Holds) -> str:
    return context.store.read(lambda db: held.kind.describe(db, held))


async def _report(context: Context, step: Step, error: Exception) -> str:
    """Log and return the error of an undo, which must not keep the other steps from being undone."""
    cause = "no answer in time" if isinstance(error, trio.TooSlowError) else explain(error, context.operation)
    message = f"“{step.title}” could not be undone: {cause}"
    await context.report(Event.CLUSTER_UNDO, message, Level.WARNING)
    return message
