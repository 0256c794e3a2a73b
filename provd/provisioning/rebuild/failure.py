"""Completes the result of a rebuild that has failed or was cancelled."""

import re

from attrs import evolve

from provd.cluster.way_back.record import own_record
from provd.domain.activity import Event
from provd.domain.errors import Reason
from provd.domain.lifecycle import BOOTS, Boots
from provd.domain.operations import Outcome
from provd.operations.context import Context
from provd.provisioning.progress.last_attempt import describe_boot
from provd.provisioning.rebuild.steps import only_node
from provd.store import activity

NOTHING_ERASED = "Nothing was erased"


def explain_failure(context: Context, reason: Reason) -> Reason:
    """Add how far the boot has got, whether anything was erased, where the node is, and what to try next."""
    read = context.store.read
    operation = context.operation
    evidence = list(reason.evidence)
    advice = list(reason.advice)
    is_noteworthy = context.ending is Outcome.FAILED or context.departure is not None
    if BOOTS[context.host.state] is Boots.INSTALLER and is_noteworthy and not context.was_paused:
        facts = [read(lambda db: describe_boot(db, operation.id, reason.cause))]
        if read(lambda db: activity.has_in(db, operation.id, [Event.DISKS_ERASING, Event.DISKS_ERASED])):
            facts.append("The live system was told to erase a disk, which the log names.")
            reason = evolve(reason, cause=re.sub(f"^{NOTHING_ERASED}(\\.|, and) ", "", reason.cause))
        elif NOTHING_ERASED not in reason.cause:
            facts.append(f"{NOTHING_ERASED}.")
        if (record := own_record(context)) is not None and record.is_back:
            facts.append(f"{context.node} runs its old system, and is in its cluster.")
        elif record is None and context.must_leave:
            facts.append(f"provd has not removed {context.node} from its cluster. Start it from its disk.")
        evidence = [*filter(None, facts), *evidence]
        if context.ending is Outcome.FAILED:
            advice.append(
                f"To test the boot alone, run `provd host rebuild {operation.hostname} --rehearse`."
            )
    if context.plans(only_node.RELEASE.name):
        advice += only_node.advice_after_failure(context)
    return evolve(reason, evidence=evidence, advice=advice)
