"""Handles the reports of the live system (see provd/baremetal/live_system/__init__.py)."""

from collections.abc import Callable
from enum import StrEnum

from attrs import frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.installer.reports import parse_udev_info
from provd.domain.baremetal.machine_contacts import Contact, Hop
from provd.domain.errors import LiveTaskFailed, MachineRefused
from provd.domain.hosts import HostId
from provd.domain.lifecycle import Boots
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import authenticated_host
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.provisioning.callbacks.inspection_reports import HARDWARE, InspectionReports
from provd.provisioning.callbacks.installer_log_reports import INSTALLER_LOG, InstallerLogReports
from provd.provisioning.callbacks.wipe_reports import WipeReports
from provd.store.baremetal import wipes
from provd.store.host_changes import Fleet

LONGEST_REPORT = 400


class Report(StrEnum):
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
    fleet: Fleet
    runner: Operations
    installer_access: InstallerAccess
    heard: Callable[[Contact], None]
    wipe_reports: WipeReports
    disks: DiskReports
    log_reports: InstallerLogReports

    async def report(self, host_id: HostId, token: Secret, kind: str, body: bytes, address: str = "") -> str:
        """Authenticate a report of the live system, handle it according to `kind`, and return the response.

        Raises `MachineRefused` if the host does not run the live system for its operation.
        """
        if kind == HARDWARE:
            inspections = InspectionReports(self.fleet, self.installer_access, self.wipe_reports)
            return await inspections.report(host_id, token, body, address)
        token_of = self.installer_access.live_token
        active = authenticated_host(self.fleet, host_id, token, lambda operation: token_of(operation.id))
        if self.fleet.store.read(lambda db: wipes.find(db, active.operation.id)) is not None:
            return await self.wipe_reports.report(active, kind, body, address)
        if kind == INSTALLER_LOG:
            await self.log_reports.report(active, body, address)
            return "noted\n"
        if self.fleet.boots(active.host) is not Boots.INSTALLER or kind not in list(Report):
            raise MachineRefused(f"{active.host.hostname} is {active.host.state}")
        # The installer uses all NICs, the live system only the one that has booted.
        udev = parse_udev_info(body) if kind == Report.INSTALLER_DISKS else None
        if sender := self.wipe_reports.identity.foreign_sender(
            active.host, udev.nics if udev else (), address
        ):
            raise MachineRefused(f"{sender} is no network card of {active.host.hostname}")
        if kind == Report.GAVE_UP:
            self.installer_access.stuck_live_systems.add(active.operation.id)
        else:
            self.installer_access.stuck_live_systems.discard(active.operation.id)
        if kind == Report.INSPECTION:
            return f"{await self.disks.inspected(active, body)}\n"
        if udev is not None:
            await self.disks.listed(active, udev)
            return "noted\n"
        text = one_line(body.decode(errors="replace"), LONGEST_REPORT)
        self.heard(Contact(mac=active.host.mac, hop=Hop.LIVE_SYSTEM, message=text))
        if kind == Report.FAILED:
            await self.runner.fail(active.operation.id, LiveTaskFailed(text))
        return "noted\n"
