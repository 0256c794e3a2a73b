"""The wipe of the disks of a host."""

from provd.baremetal.protection import Protection
from provd.domain.activity import Event, NewActivity
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.provisioning.wipe import steps
from provd.provisioning.wipe.disks import DiskWipe, check_idle_and_unprotected
from provd.provisioning.wipe.options import WipeOptions
from provd.store.host_changes import Change


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: WipeOptions
) -> None:
    """Begin a wipe: store the selected disks, and let the machine boot the live system.

    Raises `Conflict` if the host is busy or protected.
    """
    check_idle_and_unprotected(host, services[Protection])
    services[DiskWipe].prepare(change, host, operation, options)
    services[DiskWipe].offer(change, host, operation)
    message = f"disk erasure started by {operation.started_by}"
    change.note(NewActivity(event=Event.WIPE_STARTED, message=message, host_id=host.id))


def _resume(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Renew the deadline for booting the live system when a paused wipe resumes."""
    services[DiskWipe].on_resume(change, host)


WIPE = Definition(
    phases=[
        Phase("live", "Boot the live system", [steps.BOOT_LIVE, steps.CONFIRM_DISKS]),
        Phase("erase", "Erase the disks", [steps.ERASE]),
    ],
    options=WipeOptions,
    on_start=_start,
    on_resume=_resume,
)
