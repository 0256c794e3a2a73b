"""Which steps are recorded as idle."""

from types import SimpleNamespace
from unittest.mock import Mock

from package.operations.step_lab import context_on
from provd.domain.activity import Event, Level
from provd.domain.errors import Incomplete
from provd.domain.steps import Idle, StepRow
from provd.operations.registry import Registry
from provd.operations.sequence import Sequencer
from provd.operations.step import Step
from provd.store import steps
from support.fake_root import FakeRoot


async def has_nothing_to_do(context):
    return Idle("there are none")


async def says_the_same_in_plain_text(context):
    return "there are none"


async def warns(context):
    context.app_state.note_soon(context.activity(Event.UPDATE_NOTE, "it is newer", Level.WARNING))
    return Idle("there are none")


async def fails(context):
    raise Incomplete(Idle("there are none"))


async def test_a_step_is_idle_only_if_it_says_so_without_a_warning(parts, tmp_path):
    """The first step of a run is never idle: it may have done its work before provd was restarted."""
    actions = {
        "repeated": has_nothing_to_do,
        "plain": says_the_same_in_plain_text,
        "warns": warns,
        "fails": fails,
        "idle": has_nothing_to_do,
    }
    context = await context_on(parts, FakeRoot(tmp_path))
    operation, services = context.operation, context.services
    known = {name: Step(name=name, title=name, do=do) for name, do in actions.items()}
    kind = SimpleNamespace(steps=known, on_run=Mock(), warns=False, strict=False)
    services[Registry] = SimpleNamespace(kinds={operation.kind: kind})
    vars(services).update(
        app_state=parts.app_state, store=parts.store, context=lambda _: context, ssh_logins=Mock()
    )

    def plan(change):
        change.db.execute("DELETE FROM steps")
        steps.put(change.db, operation.id, [StepRow(name=name, title=name, phase="") for name in known])
        steps.start_next(change.db, operation.id, change.at)

    await parts.app_state.change(plan)
    await Sequencer(services).run(operation)
    rows = parts.store.read(lambda db: steps.of(db, operation.id))
    assert [(row.name, row.detail) for row in rows if row.idle] == [("idle", "there are none")]
