"""Lets the kinds that set up a system take one that the owner has installed."""

from collections.abc import Callable, Iterator

from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.last_node import steps
from provd.operations.definition import Definition, Phase
from provd.operations.step import Situation, Step
from provd.provisioning.manual_install.adapt_steps import ADAPT
from provd.provisioning.manual_install.steps import TAKE_OVER
from provd.provisioning.rebuild.steps import offline_install, set_up, start_servers

When = Callable[[Situation], bool]

_NETWORK_BOOT = {
    one.name
    for one in (boot_steps.BOOT, boot_steps.START_INSTALLER, boot_steps.INSTALL, boot_steps.START_SYSTEM)
}


def with_manual_install(kind: Definition) -> Definition:
    adapt = [evolve(steps.while_old_system_is_off(one), when=TAKE_OVER.when) for one in ADAPT]
    first, *rest = _phases(kind, TAKE_OVER.when, adapt)
    return evolve(kind, phases=[first, Phase(TAKE_OVER.name, TAKE_OVER.title, [TAKE_OVER]), *rest])


def continuing_manual_install(kind: Definition) -> Definition:
    """A step that has adapted the system does not run again, because it would undo restored files."""

    def was_taken(it: Situation) -> bool:
        return TAKE_OVER.name in it.done

    def once(step: Step) -> Step:
        return evolve(step, when=lambda it: was_taken(it) and step.name not in it.done)

    return evolve(kind, phases=_phases(kind, was_taken, list(map(once, ADAPT))))


def _phases(kind: Definition, is_manual_install: When, adapt: list[Step]) -> list[Phase]:
    wait = evolve(
        offline_install.AWAIT, when=lambda it: is_manual_install(it) or offline_install.AWAIT.name in it.owed
    )

    def instead_of(step: Step) -> Iterator[Step]:
        if step.name in _NETWORK_BOOT:
            yield evolve(step, when=lambda it: step.when(it) and not is_manual_install(it))
        elif step.name == set_up.LOG_IN.name:
            yield from (*adapt, step, evolve(offline_install.LOOK, when=is_manual_install))
        elif step.name == start_servers.CHECK_RESTART.name:
            yield from (offline_install.CATCH_UP, step, wait)
        else:
            yield step

    return [evolve(one, steps=[new for step in one.steps for new in instead_of(step)]) for one in kind.phases]
