"""The steps that only a test installation has: those of its virtual machine, and the check of the result."""

from collections.abc import Iterator
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve

from provd.baremetal.boot_steps import BOOT, START_INSTALLER, offer_installer
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.progress.diagnosis import REBOOT
from provd.baremetal.progress.observation import REFUSALS
from provd.domain.activity import Event
from provd.domain.errors import CannotInstall, Incomplete
from provd.domain.lifecycle import State, has_reached
from provd.domain.operations import Outcome
from provd.domain.provisioning.selftest import SelftestRecord
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.provisioning.selftest import machine, verify
from provd.provisioning.selftest.machines import (
    DESTROY_SECONDS,
    DESTROYED,
    SelftestMachines,
    describe_machine,
)
from provd.proxmox.read.node.machine import describe_command, parse_machine
from provd.store import activity, hosts, images
from provd.store.baremetal import disk_selections, selftests
from provd.store.database import Db
from provd.store.host_changes import Change

BOOT_SECONDS = 600.0
"""Time limit for the PXE boot. Nobody has to switch the machine on, and its firmware starts at once."""


def record_of(context: Context) -> SelftestRecord:
    """Return the stored record of the operation's test installation."""
    return context.store.read(lambda db: selftests.get(db, context.operation.id))


async def _create(context: Context) -> str:
    """Create the test's virtual machine on its node, and return its description."""
    record = record_of(context)
    await context.services[SelftestMachines].run(record.test.place.node, machine.create_command(record.test))
    return record.machine


async def _keep_or_destroy(context: Context) -> None:
    """Destroy the test's virtual machine, or keep it for the requested time after a failure.

    A cancelled test keeps nothing, and neither does one whose machine has nothing to show.
    """
    record = record_of(context)
    machines = context.services[SelftestMachines]
    has_screen = context.has_done(START_MACHINE.name) and record.proof is None
    keeps = record.test.keep_minutes and has_screen and context.ending is Outcome.FAILED
    if not keeps or await machines.state(record) == DESTROYED:
        await machines.destroy(record.operation_id)
    elif record.keep_until is None:
        await context.app_state.change(partial(_keep, record))


def _keep(record: SelftestRecord, change: Change) -> None:
    """Record until when the machine of a failed test is kept."""
    selftests.keep(change.db, record.operation_id, change.at + timedelta(minutes=record.test.keep_minutes))


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence that says that a cancellation destroys the test's virtual machine."""
    yield f"provd destroys the {record_of(context).machine}."


async def _start(context: Context) -> None:
    """Offer the installer, and then start the test's virtual machine.

    The offer comes first, because the firmware asks only once.
    """

    def offer(change: Change) -> None:
        """Offer the installer to the test's host, unless that has happened already."""
        if (host := hosts.get(change.db, context.host_id)).state is State.REGISTERED:
            offer_installer(context.services, change, host, context.operation)

    test = record_of(context).test
    await context.app_state.change(offer)
    await context.services[SelftestMachines].run(test.place.node, machine.start_command(test))


async def _boot(context: Context) -> None:
    """Wait until the test machine fetches its boot script. Raises `DeadlinePassed` after `BOOT_SECONDS`."""
    with trio.move_on_after(BOOT_SECONDS):
        return await context.services[HostDeadlines].wait_while(context.host_id, State.PXE_READY)
    timeout = f"The machine did not fetch its boot script within {duration(BOOT_SECONDS)}."
    raise context.services[HostDeadlines].passed(context.host, timeout)


async def _start_installer(context: Context) -> None:
    """Wait until the installer runs, or raise `CannotInstall` for unclear disks or a refused machine.

    A real installation would wait for an operator after a question or a refusal. Here, both are faults.
    """

    def obstacle(db: Db) -> str | None:
        """Return why the installation cannot begin, an empty text once it has, or None to keep waiting."""
        if has_reached(hosts.get(db, context.host_id).state, State.INSTALLING):
            return ""
        selection = disk_selections.find(db, context.operation.id)
        if selection is not None and selection.question:
            return f"provd could not select the disks of the machine: {selection.question}."
        refusals = activity.milestones(db, context.operation.id, REFUSALS)
        reasons = (row.message.removesuffix(f". {REBOOT}") for row in refusals)
        return next((f"provd sent no answer file: {reason}." for reason in reasons), None)

    with context.services[HostDeadlines].deadline(context.host_id, State.PXE_BOOTED):
        problem = await context.app_state.found(context.host_id, obstacle)
    if problem:
        raise CannotInstall(problem)


async def _verify(context: Context) -> str:
    """Verify the firmware mode, disk layout and untouched data disk of the new system, and record the result.

    Raises `CannotInstall` if something is wrong or could not be read. A wrong result is recorded for the
    image.
    """
    test = record_of(context).test
    with context.services[HostDeadlines].deadline(context.host_id, State.FIRST_BOOT):
        layout = parse_machine(await context.run(describe_command())).layout
        installed = verify.parse_installed(await context.run(verify.installed_command(test)), layout)
    digest = await trio.to_thread.run_sync(machine.data_digest, test.vm)
    if faults := list(verify.faults(test, installed, digest)):
        await context.app_state.change(
            lambda change: images.set_tested(change.db, context.operation.id, is_wrong=True)
        )
        raise CannotInstall(" ".join(faults), advice=["Do not rebuild a node with this image."])
    if unread := list(verify.unread(installed)):
        raise CannotInstall(f"provd could not read from the new system: {', '.join(unread)}.")

    def passed(change: Change) -> None:
        """Save and log what the test has proven, and mark its image as tested."""
        seen = {
            Event(row.event) for row in activity.milestones(change.db, context.operation.id, verify.EVENTS)
        }
        shown = verify.proof_of(test, seen)
        selftests.set_proof(change.db, context.operation.id, shown)
        images.set_tested(change.db, context.operation.id, is_wrong=False)
        message = f"proven: {'; '.join(shown.proven)}. Not proven: {'; '.join(shown.unproven)}"
        change.note(context.activity(Event.SELFTEST_PASSED, message))

    await context.app_state.change(passed)
    return f"{test.model.firmware}, {test.model.layout}. The data disk is unchanged"


async def _destroy(context: Context) -> None:
    """Destroy the test's virtual machine. Raises `Incomplete` if it remains.

    The test has passed, also if its machine has to wait, for example for the end of a backup.
    """
    if (record := await context.services[SelftestMachines].destroy(context.operation.id)).note:
        raise Incomplete(describe_machine(record))


def watched(step: Step) -> Step:
    """Return the step so that it fails at once if the test's virtual machine stops or is destroyed."""

    async def do(context: Context) -> str | None:
        """Run the step while a background task watches the test's virtual machine."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(context.services[SelftestMachines].watch, record_of(context))
            detail = await step.do(context)
            nursery.cancel_scope.cancel()
        return detail

    return evolve(step, do=do)


CREATE_MACHINE = Step(
    name="create_machine",
    title="Create the virtual machine",
    do=_create,
    undo=Undo(_keep_or_destroy, DESTROY_SECONDS + 10, is_harmless=True),
    on_cancel=_on_cancel,
)
START_MACHINE = Step(name="start_machine", title="Start the virtual machine", do=_start)
BOOT_MACHINE = Step(name=BOOT.name, title=BOOT.title, do=_boot)
REACH_INSTALLER = Step(name=START_INSTALLER.name, title=START_INSTALLER.title, do=_start_installer)
VERIFY = Step(name="verify_installation", title="Compare the system and the data disk", do=_verify)
DESTROY_MACHINE = Step(name="destroy_machine", title="Destroy the virtual machine", do=_destroy)
