"""Handles the reports of the live system (see provd/baremetal/live_system/__init__.py)."""

import hmac
from collections.abc import Callable
from enum import StrEnum

import trio
from attrs import evolve, frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.installer.reports import parse_live_info, parse_udev_info
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import LiveTaskFailed, MachineRefused
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import ANSWERED, Boots
from provd.domain.operations import Kind
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import ActiveHost, authenticated_host
from provd.provisioning.callbacks.disk_reports import ERASE, INSTALL, WAIT, DiskReports
from provd.provisioning.callbacks.erase_check import EraseCheck
from provd.provisioning.callbacks.inspection_reports import HARDWARE, InspectionReports, parse_lease
from provd.provisioning.callbacks.installer_log_reports import INSTALLER_LOG, InstallerLogReports
from provd.provisioning.callbacks.lease_check import Sender
from provd.provisioning.callbacks.new_machines import NewMachineQuestions
from provd.provisioning.callbacks.rehearsal_reports import RehearsalReports
from provd.provisioning.callbacks.wipe_reports import WipeReports
from provd.provisioning.progress.last_attempt import RECENT
from provd.store import activity, operations
from provd.store.baremetal import wipes
from provd.store.cluster import way_back
from provd.store.host_changes import AppState, Change

LONGEST_REPORT = 400
NO_ANSWER = "no-answer"
"""The kind of the report with which the relay asks what to do, while the installer has no answer file."""


class LiveReport(StrEnum):
    """The kinds of reports that the live system sends before an installation."""

    PROGRESS = "progress"
    INSPECTION = "inspection"
    INSTALLER_DISKS = "installer-disks"
    PASSED = "passed"
    GAVE_UP = "gave-up"
    """The live system could not start the installer, so the next boot starts it directly."""
    FAILED = "failed"
    """A task of the live system has failed, which ends the operation."""


@frozen(eq=False)
class LiveReports:
    app_state: AppState
    runner: Operations
    installer_access: InstallerAccess
    on_contact: Callable[[BootContact], None]
    wipe_reports: WipeReports
    disks: DiskReports
    log_reports: InstallerLogReports
    rehearsals: RehearsalReports
    erase_check: EraseCheck
    new_machines: NewMachineQuestions
    records: LoaderRecords

    async def report(self, host_id: HostId, token: Secret, kind: str, body: bytes, address: str = "") -> str:
        """Authenticate a report of the live system, handle it according to `kind`, and return the response.

        Raises `MachineRefused` if the host does not run the live system for its operation.
        """
        if kind == HARDWARE:
            inspections = InspectionReports(self.app_state, self.installer_access, self.wipe_reports)
            order = await inspections.report(host_id, token, body, address)
            host = self.app_state.host(host_id)
            self.installer_access.stuck_live_systems.set_stuck(host, False)
            self._note_hardware(host, body)
            return order
        if kind == NO_ANSWER:
            if self._is_withdrawn(host_id, token):
                return "reboot\n"
            self.app_state.last_contact_at[host_id] = trio.current_time()
            return "wait\n"
        token_of = self.installer_access.live_token
        active = authenticated_host(self.app_state, host_id, token, lambda operation: token_of(operation.id))
        self.installer_access.stuck_live_systems.set_stuck(active.host, kind == LiveReport.GAVE_UP)
        if self.app_state.store.read(lambda db: wipes.find(db, active.operation.id)) is not None:
            return await self.wipe_reports.report(active, kind, body, address)
        if kind == INSTALLER_LOG:
            await self.log_reports.report(active, body, address)
            return "noted\n"
        if self.app_state.boots(active.host) is not Boots.INSTALLER or kind not in list(LiveReport):
            raise MachineRefused(f"{active.host.hostname} is {active.host.state}")
        # The installer uses all NICs, the live system only the one that has booted.
        udev = parse_udev_info(body) if kind == LiveReport.INSTALLER_DISKS else None
        if sender := self.wipe_reports.identity.foreign_sender(
            active.host, udev.nics if udev else (), address
        ):
            raise MachineRefused(f"{sender} is no network card of {active.host.hostname}")
        self.app_state.last_contact_at[host_id] = trio.current_time()
        if kind == LiveReport.INSPECTION:
            self._note_hardware(active.host, body)
        elif udev is not None and (driver := udev.drivers.get(active.host.mac)):
            self.records.set_hardware(
                active.host, evolve(self.records.of(active.host).hardware, driver=driver)
            )
        is_rehearsal = active.operation.kind is Kind.REHEARSAL
        if is_rehearsal and kind == LiveReport.INSPECTION:
            await self.rehearsals.inspected(active, body)
            return f"{INSTALL}\n"
        if kind == LiveReport.INSPECTION:
            await self.new_machines.inspected(active.host, parse_live_info(body).identity)
            order = await self.disks.inspected(active, body)
            self.erase_check.leases.note(active, parse_lease(body))
            if order.startswith(ERASE) and not await self._record_order(active, order, address):
                order = WAIT
            return f"{order}\n"
        if udev is not None:
            await (self.rehearsals if is_rehearsal else self.disks).listed(active, udev)
            return "noted\n"
        text = one_line(body.decode(errors="replace"), LONGEST_REPORT)
        self.on_contact(BootContact(mac=active.host.mac, hop=Hop.LIVE_SYSTEM, message=text))
        if kind == LiveReport.FAILED and is_rehearsal:
            await self.rehearsals.failed(active, text)
        elif kind == LiveReport.FAILED:
            await self.runner.fail(active.operation.id, LiveTaskFailed(text))
        return "noted\n"

    def _note_hardware(self, host: Host, body: bytes) -> None:
        self.records.set_hardware(host, parse_live_info(body).booted_hardware(host.mac))

    async def _record_order(self, active: ActiveHost, order: str, address: str) -> bool:
        """Run the last checks before an order to erase, and record the order if they pass."""
        host = active.host
        operation = active.operation
        plan = self.disks.plan_of(host)
        keeps_lease = isinstance(plan, InstallPlan) and plan.address is None
        # The live system knows no names of NICs, so the one that boots counts as the management NIC.
        sender = Sender(address, host.mac, [host.mac])
        if not (verdict := await self.erase_check.may_erase(active, sender if keeps_lease else None)):
            await self.disks.withhold(active, verdict.objection)
            return False

        def record(change: Change) -> None:
            self.erase_check.require_armed(change.db, active)
            way_back.update(change.db, host.id, obstacle="the live system was told to erase one of its disks")
            if not activity.has_in(change.db, operation.id, [Event.DISKS_ERASING]):
                message = f"the live system gets the order: {order}"
                change.note(NewActivity(event=Event.DISKS_ERASING, message=message, host_id=host.id))

        await self.app_state.change(record)
        return True

    def _is_withdrawn(self, host_id: HostId, token: Secret) -> bool:
        """Whether the installer with this token will get no answer file. Raises `MachineRefused`.

        Its operation can have ended, and others can have begun.
        """
        for operation in self.app_state.store.read(lambda db: operations.latest(db, RECENT, host_id=host_id)):
            if hmac.compare_digest(self.installer_access.live_token(operation.id).digest(), token.digest()):
                host = self.app_state.host(host_id)
                return not (
                    operation.active and (host.state in ANSWERED or self.app_state.offers_installer(host))
                )
        raise MachineRefused(f"not a token of host {host_id}")
