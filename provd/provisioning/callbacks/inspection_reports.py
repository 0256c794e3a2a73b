"""Records what the live system of an inspection reports (provd/baremetal/live_system/guest/tasks/inspect.sh).

The machine repeats its report after the operation has ended. That is how it learns when to reboot into the
installer, so that nobody has to reboot it by hand.
"""

import hmac
from contextlib import suppress
from datetime import timedelta

import trio
from attrs import evolve, frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.installer.answer import ASSUMED_RELEASE
from provd.baremetal.installer.reports import LiveInfo, parse_live_info
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.hardware import Hardware, hardware_name
from provd.domain.disks.names import family
from provd.domain.errors import Invalid, MachineRefused
from provd.domain.hosts import Host, HostId, OperationId, StaticAddress
from provd.domain.lifecycle import Boots
from provd.domain.operations import Outcome
from provd.domain.text import input_parser
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import parse_json
from provd.provisioning.callbacks.wipe_reports import WipeReports
from provd.provisioning.hosts.hardware_history import replace_hardware
from provd.store import hosts, operations
from provd.store.baremetal import inspections
from provd.store.database import now
from provd.store.host_changes import AppState, Change

HARDWARE = "hardware"
WAIT = "wait\n"
BOOT = "boot\n"
WAITS_FOR = timedelta(hours=4)
"""How long an inspected machine waits for an operator."""

PARSER = input_parser.new_parser(strict=False)


@frozen(eq=False)
class InspectionReports:
    app_state: AppState
    installer_access: InstallerAccess
    wipe_reports: WipeReports

    async def report(self, host_id: HostId, token: Secret, body: bytes, address: str) -> str:
        """Authenticate an inspection report, record the first, and tell the live system to `wait` or `boot`.

        It boots once an installer or another live task is ready for it. Raises `MachineRefused`, which ends
        its task.
        """
        read = self.app_state.store.read
        operation_id = read(lambda db: inspections.latest(db, host_id))
        if operation_id is None or not hmac.compare_digest(
            self.installer_access.live_token(operation_id).digest(), token.digest()
        ):
            raise MachineRefused(f"not the token of the last inspection of host {host_id}")
        host = self.app_state.host(host_id)
        operation = read(lambda db: operations.get(db, operation_id))
        inspection = read(lambda db: inspections.get(db, operation_id))
        if (operation.outcome or operation.ending) not in (None, Outcome.DONE):
            raise MachineRefused(f"inspection {operation_id} has ended")
        info = parse_live_info(body)
        self.app_state.inspected[host_id] = trio.current_time()
        if inspection.machine is None:
            self.wipe_reports.check_machine(host, info, address)
            if not operation.paused:
                await self.app_state.change(
                    lambda change: _record(change, host, operation_id, info, parse_lease(body))
                )
            return WAIT
        if inspection.boot != hardware_name(info.boot):
            raise MachineRefused(f"another machine has answered inspection {operation_id}")
        if (
            self.app_state.boots(host) is Boots.INSTALLER
            or self.installer_access.live_task_of(host) is not None
        ):
            return BOOT
        if operation.finished_at is not None and now() - operation.finished_at > WAITS_FOR:
            raise MachineRefused("nobody has installed it")
        return WAIT


def parse_lease(body: bytes) -> StaticAddress | None:
    """Return the DHCP lease in a live system's report, or None if it lacks the gateway or a DNS server."""
    document = parse_json(body)
    with suppress(Invalid, input_parser.InputErrors):
        return input_parser.parse(
            StaticAddress, document.get("lease") if isinstance(document, dict) else None, PARSER
        )
    return None


def _record(
    change: Change, host: Host, operation_id: OperationId, info: LiveInfo, lease: StaticAddress | None
) -> None:
    """Store the reported machine, disks and lease as the inspection's result and as the host's hardware.

    It does nothing if the inspection has a result already, or has ended.
    """
    before = inspections.get(change.db, operation_id)
    if before.machine is not None or not operations.get(change.db, operation_id).active:
        return
    machine = evolve(info.identity, disks=tuple(disk.disk for disk in info.disks if family(disk.device)))
    after = evolve(
        before,
        machine=machine,
        boot=hardware_name(info.boot),
        memory_mib=info.memory_mib,
        lease=lease,
        gpus=info.gpus,
    )
    inspections.put(change.db, operation_id, after)
    hosts.set_found(change.db, host.id, None, info.memory_mib)
    hardware = Hardware(
        identity="",
        product=machine.product,
        installer=ASSUMED_RELEASE,
        links=machine.links,
        disks=machine.disks,
        memory_mib=info.memory_mib,
        bios=info.bios,
        gpus=info.gpus,
    )
    replace_hardware(change, host.id, hardware)
    disks = "; ".join(disk.detailed for disk in machine.disks) or "none"
    message = f"{info.described}; disks: {disks}"
    change.note(NewActivity(event=Event.HOST_INSPECTED, message=message, host_id=host.id))
