"""Holds an operation at its last check."""

from functools import partial

import pytest
import trio
from attrs import evolve

from provd import operation_registry
from provd.domain.activity import Event
from support.daemon.world import patch_daemons

LAST_LOOKS = ("release", "restart_member", "confirm_empty", "confirm_dead")
HOLDS = "the test holds this step"


def hold_last_looks(file, names=LAST_LOOKS, *, patch):
    """A step with the last look begins once `file` is gone."""

    async def take(step, context):
        if file.exists():
            await context.report(Event.OPERATION_WAITS, HOLDS)
        while file.exists():
            await trio.sleep(0.02)
        return await step.do(context)

    def held(phase):
        steps = [evolve(step, do=partial(take, step)) if step.name in names else step for step in phase.steps]
        return evolve(phase, steps=steps)

    for kind, definition in operation_registry.KINDS.items():
        patch.setitem(
            operation_registry.KINDS,
            kind,
            evolve(definition, phases=[held(phase) for phase in definition.phases]),
        )


@pytest.fixture
def hold(tmp_path, monkeypatch):
    file = tmp_path / "hold"
    file.touch()
    patch_daemons(monkeypatch, hold_last_looks, file)
    return file
