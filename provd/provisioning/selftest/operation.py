"""A test installation. Its virtual machine is a host that no list shows, and that ends with the operation."""

from collections.abc import Mapping

from attrs import evolve

from provd.baremetal import boot_steps
from provd.baremetal.progress.failures import RETRY
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.identity import HostIdentity, Identity
from provd.domain.disks.selection import DiskSelection, Listing
from provd.domain.errors import Conflict, Reason
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation, Outcome
from provd.domain.provisioning.boot_mode import BootChoice
from provd.operations.context import Context, Services
from provd.operations.definition import Definition, Phase
from provd.provisioning.rebuild.operation import REBUILD
from provd.provisioning.rebuild.sequence import in_state
from provd.provisioning.rebuild.steps import set_up
from provd.provisioning.selftest import steps as selftest
from provd.provisioning.selftest.machines import describe_machine
from provd.provisioning.selftest.options import SelftestOptions
from provd.provisioning.wipe.disks import DiskWipe
from provd.store import hosts, images, operations, steps
from provd.store.baremetal import disk_selections, identities, selftests
from provd.store.host_changes import Change

CAUSES: Mapping[str, str] = {
    selftest.CREATE_MACHINE.name: "the storage is full or offline, or the cluster has lost its quorum",
    selftest.START_MACHINE.name: "too little free memory on the node, or its bridge is down",
}
"""The usual causes of a failure before the machine boots, by the step that has failed."""


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: SelftestOptions
) -> None:
    """Record the start of a test: its image, layout, machine identity, disks and temporary SSH key.

    Raises `Conflict` if another test has just started.
    """
    db = change.db
    test = options.order.test
    if any(other.kind is operation.kind and other != operation for other in operations.active(db)):
        raise Conflict("another test installation has just started")
    image = images.get(db, test.image_id) if test.image_id is not None else None
    if image is not None:
        operations.set_image(db, operation.id, image.id)
    selftests.put(db, operation.id, test)
    hosts.set_layout(db, host.id, options.order.layout)
    machine = Identity(uuid=test.vm.uuid, serials=(test.vm.serial,))
    identities.put(db, host.id, HostIdentity(known=machine, confirmed=True))
    mode = services[DiskWipe].installer_access.boot_mode(image, host.options.boot_mode or BootChoice.AUTO)
    selection = DiskSelection(names=test.vm.system_disks(test.model.disks), listing=Listing.of(mode))
    disk_selections.put(db, operation.id, selection)
    services.keys.create(change, operation)
    message = f"test installation of {test.image} for {test.model.name} started by {operation.started_by}"
    change.note(NewActivity(event=Event.SELFTEST_STARTED, message=message, host_id=host.id))


def _explain(context: Context, reason: Reason) -> Reason:
    """Extend the reason why a test has ended with the failed step, what to try and the machine's state.

    A test cannot be continued, unlike the installation of a real host.
    """
    record = selftest.record_of(context)
    operation = context.operation
    rows = context.store.read(lambda db: steps.of(db, operation.id))
    failed = next((row for row in rows if row.outcome is Outcome.FAILED), None)
    if failed is None or context.ending is not Outcome.FAILED:
        return evolve(reason, evidence=[*reason.evidence, describe_machine(record)])
    advice = [text for text in reason.advice if text != RETRY]
    if failed.name in CAUSES and not record.has_ended:
        advice = [f"Usual causes: {CAUSES[failed.name]}."]
    return Reason(
        reason.cause,
        evidence=[f"It failed in the step “{failed.title}”.", *reason.evidence, describe_machine(record)],
        advice=[*advice, f"For a fault report: `provd report {operation.id}`."],
    )


def _remove_test_host(services: Services, change: Change, host: Host, operation: Operation) -> None:
    hosts.remove(change.db, host.id)


SELFTEST = Definition(
    phases=[
        Phase("create", "Create the virtual machine", [selftest.CREATE_MACHINE]),
        in_state(State.PXE_READY, selftest.START_MACHINE, selftest.watched(selftest.BOOT_MACHINE)),
        in_state(State.PXE_BOOTED, selftest.watched(selftest.REACH_INSTALLER)),
        in_state(State.INSTALLING, selftest.watched(boot_steps.INSTALL)),
        in_state(State.INSTALLED, selftest.watched(boot_steps.START_SYSTEM)),
        in_state(State.FIRST_BOOT, selftest.watched(set_up.LOG_IN), selftest.VERIFY),
        Phase("destroy", "Destroy the virtual machine", [selftest.DESTROY_MACHINE]),
    ],
    options=SelftestOptions,
    on_start=_start,
    on_run=REBUILD.on_run,
    on_resume=REBUILD.on_resume,
    on_success=_remove_test_host,
    on_failure=_remove_test_host,
    explain=_explain,
)
