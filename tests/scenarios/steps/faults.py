"""Breaks steps inside the daemon. A file with the name of a step says how, and is deleted when it happens."""

from functools import partial

import trio
from attrs import evolve

from provd.domain.errors import Incomplete, OutsideFailed
from provd.operation_registry import KINDS

CAUSE = "the test broke this step"
ERRORS = {"fail": OutsideFailed, "incomplete": Incomplete}


def install(directory, patch):

    def breakable(phase):
        return evolve(phase, steps=[evolve(step, do=partial(_take, directory, step)) for step in phase.steps])

    for kind, definition in KINDS.items():
        patch.setitem(
            KINDS, kind, evolve(definition, phases=[breakable(phase) for phase in definition.phases])
        )


async def _take(directory, step, context):
    order = directory / step.name
    if not order.exists():
        return await step.do(context)
    fault, moment = order.read_text().split()
    if moment == "after":
        await step.do(context)
    order.unlink()
    if fault in ERRORS:
        raise ERRORS[fault](CAUSE)
    return await trio.sleep_forever()  # The test cancels the operation, or kills the daemon.
