"""What differs in the rebuild of the only node: it leaves no cluster, and comes back as the last node."""

from collections.abc import Iterator

from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.last_node import steps
from provd.cluster.leave import steps as leave
from provd.domain.errors import Reason
from provd.operations.context import Context
from provd.operations.definition import Definition
from provd.operations.step import Step
from provd.provisioning.rebuild.options import is_only_node
from provd.provisioning.rebuild.steps import only_node

_INSTEAD = {leave.RELEASE.name: only_node.RELEASE, leave.LEAVE.name: only_node.RESTART}


def _adapt_step(step: Step) -> Iterator[Step]:
    """Yield the steps that take the place of `step` in a rebuild that also supports the only node.

    The steps that release a node and leave the cluster get an alternative for the only node. The boot steps
    end if the old system answers. All others stay as they are.
    """
    if step.name in _INSTEAD:
        yield evolve(step, when=lambda situation: step.when(situation) and not is_only_node(situation))
        yield _INSTEAD[step.name]
    elif step.name in (boot_steps.BOOT.name, boot_steps.START_INSTALLER.name):
        yield steps.while_old_system_is_off(step)
    else:
        yield step


def with_only_node(rebuild: Definition) -> Definition:
    """Return the rebuild, extended with the steps and advice for the only node of a cluster."""

    def explain(context: Context, reason: Reason) -> Reason:
        """Explain a failure as the rebuild does, with added advice on how to continue with the only node."""
        advice = only_node.advice_after_failure(context) if context.plans(only_node.RELEASE.name) else ()
        return rebuild.explain(context, evolve(reason, advice=[*reason.advice, *advice]))

    phases = [
        evolve(phase, steps=[new for old in phase.steps for new in _adapt_step(old)])
        for phase in rebuild.phases
    ]
    return evolve(rebuild, phases=phases, explain=explain)
