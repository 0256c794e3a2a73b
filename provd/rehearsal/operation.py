"""The steps of a rehearsal in their order, and what it records at its start and end."""

from attrs import evolve

from provd.baremetal.protection import Protection
from provd.domain.activity import Event, NewActivity
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.host_os.profile.apply import HostProfiles
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Step
from provd.provisioning.rebuild.operation import choose_image
from provd.provisioning.wipe.disks import check_idle_and_unprotected
from provd.rehearsal import steps
from provd.rehearsal.early_boot import despite_early_boot
from provd.rehearsal.options import RehearsalOptions
from provd.store import hosts
from provd.store.baremetal import rehearsals
from provd.store.host_changes import Change
from provd.updates.after_rehearsal import finished_after_reboot
from provd.updates.operation import DRAINING, PREPARE_REBOOT, RETURN_TO_SERVICE, if_restarted, record_node
from provd.updates.steps import prepare, reboot, restart


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: RehearsalOptions
) -> None:
    """Save what the boot needs. Raises `Conflict` if the host is busy or protected, or there is no image."""
    check_idle_and_unprotected(host, services[Protection])
    rehearsal = options.rehearsal
    if not services.config.proxmox.installer_url:
        image = choose_image(change, host, operation, services[HostProfiles].server_types.product_of(host))
        rehearsal = evolve(rehearsal, image=image.name)
    rehearsals.put(change.db, operation.id, rehearsal)
    hosts.set_needs(change.db, host.id, options.needs)
    if options.cluster_node is not None:
        record_node(change, operation, options)
    else:
        hosts.arm(change.db, host.id, change.at + steps.OFFERED_FOR)
    message = f"rehearsal started by {operation.started_by}: no disk is erased"
    change.note(NewActivity(event=Event.REHEARSAL_STARTED, message=message, host_id=host.id))


def _end_offer(services: Services, change: Change, host: Host, operation: Operation) -> None:
    hosts.disarm(change.db, host.id)


def _of_node(*listed: Step) -> list[Step]:
    return [step.only_if(lambda situation: situation.is_node) for step in listed]


REHEARSAL = Definition(
    phases=[
        Phase(
            "check",
            "Take the guests off the node",
            _of_node(prepare.WAIT_FOR_TURN, restart.CHECK_RESTART, *DRAINING),
        ),
        PREPARE_REBOOT,
        Phase(
            "live",
            "Boot the installer",
            [
                *if_restarted(despite_early_boot(steps.REBOOT_INTO_PXE)),
                steps.REACH_INSTALLER,
                *if_restarted(reboot.WAIT_FOR_BOOT),
            ],
        ),
        Phase("return", "Return to service", _of_node(*RETURN_TO_SERVICE)),
        Phase("report", "Report", [steps.REPORT]),
    ],
    options=RehearsalOptions,
    on_start=_start,
    on_failure=_end_offer,
    finished_later=finished_after_reboot,
    strict=True,
)
