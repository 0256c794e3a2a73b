"""The operation steps that follow a machine from its PXE boot to the first contact of its new system.

The machine's requests change the state of the host, and only that state decides what it boots.
"""

from functools import partial

from attrs import evolve

from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.progress.timeline import MILESTONES
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.domain.activity import Event
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation
from provd.domain.provisioning.manual_install import ManualInstall
from provd.operations.context import Context, Services
from provd.operations.step import Step
from provd.store import hosts
from provd.store.baremetal import disk_selections, manual_installs
from provd.store.host_changes import Change


def offer_installer(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Record that the host gets the installer at its next PXE boot, until the operation's deadline."""
    message = f"the installer will be offered to {host.mac}"
    change.offer_installer(
        host.id, services[HostDeadlines].installer_end(host, operation, change.at), message
    )


async def _boot(context: Context) -> None:
    """Start the machine unless it has PXE-booted already, and wait until it has. Fails at the deadline."""
    with context.services[HostDeadlines].deadline(context.host_id, State.PXE_READY):
        if context.host.state is State.PXE_READY:
            await context.services[NetworkStart].run(context.host_id)
        await context.app_state.reached(context.host_id, State.PXE_BOOTED)


def _wait_while(name: str, state: State) -> Step:
    """Return a step that waits until the host leaves `state`, and fails at the deadline of that state."""

    async def wait(context: Context) -> None:
        await context.services[HostDeadlines].wait_while(context.host_id, state)

    return Step(name=name, title=MILESTONES[state].title, do=wait)


async def _install(context: Context) -> None:
    """Save the selected disks as an option of the host, and wait until the installer has finished.

    If it fails, the repetition must not take a disk that the owner has just spared.
    """
    await context.app_state.change(partial(_remember_disks, context))
    await context.services[HostDeadlines].wait_while(context.host_id, State.INSTALLING)


def _remember_disks(context: Context, change: Change) -> None:
    """Save the disks selected during this operation as the host's option `disks`, if they differ from it."""
    selection = disk_selections.find(change.db, context.operation.id)
    host = hosts.get(change.db, context.host_id)
    if selection is not None and selection.new_names not in ((), host.options.disks):
        hosts.set_options(change.db, host.id, evolve(host.options, disks=selection.new_names))
        message = f"{', '.join(selection.new_names)} was saved as the option `disks` of {host.hostname}"
        change.note(context.activity(Event.HOST_CONFIGURED, message))
    hosts.learn_installed(change.db, host.id)


BOOT = Step(name="boot", title=MILESTONES[State.PXE_READY].title, do=_boot, is_irreversible=True)
START_INSTALLER = evolve(_wait_while("start_installer", State.PXE_BOOTED), erases=True)
INSTALL = Step(name="install", title=MILESTONES[State.INSTALLING].title, do=_install)
START_SYSTEM = _wait_while("start_system", State.INSTALLED)

TAKE_OVER = "take_over"
NEW_SYSTEM_STEPS = (INSTALL.name, TAKE_OVER)
"""The names of the steps with which a host gets a new system."""


def manual_install_of(context: Context) -> ManualInstall | None:
    """Return the system that the owner has installed for this operation, or None if provd installs one."""
    return context.store.read(lambda db: manual_installs.of(db, context.operation.id))
