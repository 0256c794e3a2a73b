"""The inspection of a machine: it boots the live system, which only reads."""

import trio

from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.protection import Protection
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.inspection import Inspection
from provd.domain.errors import DeadlinePassed
from provd.domain.hosts import Host
from provd.domain.operations import Operation, OperationOptions
from provd.domain.provisioning.boot_mode import BootChoice, edit_command
from provd.operations.context import Context, Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Step
from provd.provisioning.needs_live_system import no_report, without_inspection
from provd.provisioning.wipe.disks import DiskWipe, check_idle_and_unprotected
from provd.store import operations
from provd.store.baremetal import inspections
from provd.store.database import now
from provd.store.host_changes import Change


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: OperationOptions
) -> None:
    """Begin an inspection: choose the image of the live system, and let the machine boot it.

    Raises `Conflict` if the host is busy or protected, or cannot boot the live system.
    """
    check_idle_and_unprotected(host, services[Protection])
    image = services[DiskWipe].live_images.require(change.db, host, without_inspection(host.hostname))
    operations.set_image(change.db, operation.id, image.id)
    _offer(services, change, host, operation)
    message = f"inspection started by {operation.started_by}"
    change.note(NewActivity(event=Event.INSPECTION_STARTED, message=message, host_id=host.id))


def _offer(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Let the machine boot the live system until a new deadline, unless it has reported already."""
    until = services[HostDeadlines].installer_end(host, operation, change.at)
    offer = Inspection(offered_at=change.at, offered_until=until)
    before = inspections.find(change.db, operation.id)
    if before is None or before.machine is None:
        inspections.put(change.db, operation.id, offer)


async def _wait_for_report(context: Context) -> str:
    """PXE-boot the machine, wait for its hardware report, and return a description of the machine.

    Raises `DeadlinePassed` if no report comes in time.
    """
    app_state = context.app_state
    host = context.host
    operation = context.operation
    inspection = app_state.store.read(lambda db: inspections.get(db, operation.id))
    machine = inspection.machine
    if machine is None:
        with trio.move_on_after(max(0.0, (inspection.offered_until - now()).total_seconds())):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(context.services[NetworkStart].run, host.id)
                machine = await app_state.found(host.id, lambda db: inspections.get(db, operation.id).machine)
                nursery.cancel_scope.cancel()
    if machine is None:
        reason = context.services[HostDeadlines].passed(host, no_report(inspection.offered_until)).reason
        original = edit_command(host.hostname, BootChoice.ORIGINAL)
        ways = [without_inspection(host.hostname), f"If the installer does not start either, run {original}."]
        raise DeadlinePassed(reason.cause, advice=[*reason.advice, *ways])
    return machine.described


INSPECTION = Definition(
    phases=[
        Phase(
            "live",
            "Boot the live system",
            [Step(name="inspect", title="Read hardware and disks", do=_wait_for_report)],
        )
    ],
    on_start=_start,
    on_resume=_offer,
)
