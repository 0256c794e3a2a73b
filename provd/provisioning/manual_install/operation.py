"""Extends the operations that install a system, so that they can use a manual installation instead."""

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
    step.name
    for step in (boot_steps.BOOT, boot_steps.START_INSTALLER, boot_steps.INSTALL, boot_steps.START_SYSTEM)
}


def with_manual_install(kind: Definition) -> Definition:
    """Return the operation's definition with the steps that take over and adapt a manual installation.

    For such an installation, they run instead of the PXE boot and the installer.
    """
    adapt = [evolve(steps.while_old_system_is_off(step), when=TAKE_OVER.when) for step in ADAPT]
    first, *rest = _phases(kind, TAKE_OVER.when, adapt)
    return evolve(kind, phases=[first, Phase(TAKE_OVER.name, TAKE_OVER.title, [TAKE_OVER]), *rest])


def continuing_manual_install(kind: Definition) -> Definition:
    """Return the definition of a retry, with the adapt steps that a manual installation still needs.

    A step that has adapted the system does not run again, because it would undo restored files.
    """

    def was_taken(situation: Situation) -> bool:
        """Whether an earlier attempt has taken over a manually installed system."""
        return TAKE_OVER.name in situation.done

    def once(step: Step) -> Step:
        """Return the step, planned only if the system was taken over and the step is not done yet."""
        return evolve(step, when=lambda situation: was_taken(situation) and step.name not in situation.done)

    return evolve(kind, phases=_phases(kind, was_taken, list(map(once, ADAPT))))


def _phases(kind: Definition, is_manual_install: When, adapt: list[Step]) -> list[Phase]:
    """Return the phases of `kind` with the changes for a manual installation.

    It skips the PXE boot steps, runs `adapt` before the login, and adds the steps for a system without
    internet access.
    """
    wait = evolve(
        offline_install.AWAIT,
        when=lambda situation: (
            is_manual_install(situation) or offline_install.AWAIT.name in situation.unfinished
        ),
    )

    def instead_of(step: Step) -> Iterator[Step]:
        """Yield the steps that replace `step`: itself, perhaps made conditional, and those inserted around
        it.
        """
        if step.name in _NETWORK_BOOT:
            yield evolve(
                step, when=lambda situation: step.when(situation) and not is_manual_install(situation)
            )
        elif step.name == set_up.LOG_IN.name:
            yield from (*adapt, step, evolve(offline_install.CHECK_INTERNET, when=is_manual_install))
        elif step.name == start_servers.CHECK_RESTART.name:
            yield from (offline_install.CATCH_UP, step, wait)
        else:
            yield step

    return [
        evolve(phase, steps=[new for step in phase.steps for new in instead_of(step)])
        for phase in kind.phases
    ]
