"""Saves the installer's log, reports its progress, and fails the rebuild if the installer has failed."""

from attrs import evolve, field, frozen

from provd.baremetal.installer.log import InstallerLog, clean_log, parse_log
from provd.baremetal.progress.diagnosis import Diagnosis, diagnose
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import CannotInstall, MachineRefused
from provd.domain.hosts import HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.provisioning.callbacks.identity_check import MachineIdentity
from provd.provisioning.callbacks.rehearsal_reports import RehearsalReports
from provd.store import operations
from provd.store.baremetal import installer_logs
from provd.store.host_changes import AppState
from provd.system.rate_limit import RateLimit

INSTALLER_LOG = "installer-log"
"""The kind of the report."""
PERCENT_PER_ROW = 10


@frozen(eq=False)
class InstallerLogReports:
    app_state: AppState
    runner: Operations
    identity: MachineIdentity
    rehearsals: RehearsalReports
    boot_tracker: BootTracker
    _rows: RateLimit = field(init=False, factory=lambda: RateLimit(burst=20, seconds=60))
    """Limits the activity rows, because machines can cause any number of them."""

    async def report(self, active: ActiveHost, body: bytes, address: str) -> None:
        """Store the uploaded installer log, log its progress, and fail the operation if it shows an error.

        Raises `MachineRefused` if the sender does not run the installer of this operation.
        """
        host = active.host
        operation = active.operation
        if not self._is_installer(active, address):
            raise MachineRefused(f"{address} does not run the installer of {host.hostname}")
        text = clean_log(body)
        log = parse_log(text)
        before = parse_log(self.app_state.store.read(lambda db: installer_logs.of(db, operation.id)))
        await self.app_state.change(lambda change: installer_logs.put(change.db, operation.id, text))
        if (row := _progress_entry(host.id, before, log)) is not None and self._rows.allows(operation.id):
            await self.app_state.note(row)
        if log.lacks_answer and operation.kind is Kind.REHEARSAL:
            diagnosis = self._diagnose(active, log)
            await self.rehearsals.failed(active, diagnosis.cause, diagnosis.advice)
        elif (log.lacks_answer and host.state is State.PXE_BOOTED) or (
            log.error and host.state is State.INSTALLING
        ):
            diagnosis = self._diagnose(active, log)
            evidence = [_state_of_disks(host.hostname, log)]
            failure = CannotInstall(diagnosis.cause, evidence=evidence, advice=diagnosis.advice)
            await self.runner.fail(operation.id, failure)

    def _diagnose(self, active: ActiveHost, log: InstallerLog) -> Diagnosis:
        seen = self.boot_tracker.observed(active.host, active.operation)
        return diagnose(
            evolve(seen, installer_error=log.error, lacks_answer=log.lacks_answer, has_ended=True)
        )

    def _is_installer(self, active: ActiveHost, address: str) -> bool:
        """Whether the request from `address` comes from the machine that runs this operation's installer.

        Anyone with the host's MAC address can get the relay's token, but only one machine got the answer
        file.
        """
        if active.host.state is State.PXE_BOOTED or active.operation.kind is Kind.REHEARSAL:
            return self.identity.foreign_sender(active.host, (), address) is None
        answer = self.app_state.store.read(lambda db: operations.answer(db, active.operation.id))
        is_running = active.host.state in (State.INSTALLING, State.INSTALLED)
        return is_running and answer is not None and answer.address == address


def _progress_entry(host_id: HostId, before: InstallerLog, log: InstallerLog) -> NewActivity | None:
    """Return an activity entry if the installer has reached the next 10 percent since `before`, else None."""
    if _row_number(log) <= _row_number(before):
        return None
    message = f"installer at {log.percent}%: {log.step}".removesuffix(": ")
    return NewActivity(event=Event.INSTALLER_PROGRESS, message=message, host_id=host_id)


def _row_number(log: InstallerLog) -> int:
    """Return the installer's progress in whole steps of `PERCENT_PER_ROW`, or -1 if the log shows none."""
    return -1 if log.percent is None else log.percent // PERCENT_PER_ROW


def _state_of_disks(hostname: str, log: InstallerLog) -> str:
    """Return a sentence on whether a failed installer has written to the disks."""
    if log.lacks_answer:
        return f"The installer itself has not touched any disk of {hostname}."
    if log.wrote_nothing:
        return f"It stopped before it wrote to a disk of {hostname}."
    if log.percent:
        return f"It stopped at {log.percent}%, after it began to erase the selected disks of {hostname}."
    return f"Its log does not show whether it has changed the selected disks of {hostname}."
