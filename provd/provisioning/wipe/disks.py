"""Erases disks with the live system, for a machine that is sold, returned or used for something else.

Nothing is written before provd has compared machine and disks with what the operator confirmed: see
`callbacks/wipe_reports.py`. The order to erase is given once, to one boot of the live system. If the machine
reboots later, it boots its local disk, and the operation fails.
"""

from datetime import timedelta

import trio
from attrs import evolve, frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.protection import Protection
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.domain.baremetal.wipe import DiskState, Wipe, WipedDisk, without_shared_names
from provd.domain.errors import Conflict, DeadlinePassed, WipeFailed
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import SETTLED
from provd.domain.operations import Operation
from provd.domain.text.wording import duration
from provd.provisioning.needs_live_system import LiveImages, no_report
from provd.provisioning.wipe.options import WipeOptions
from provd.proxmox.context import OperationContext
from provd.store import operations
from provd.store.baremetal import hardware, wipes
from provd.store.cluster import node_machines, rejoins
from provd.store.database import Db, now
from provd.store.host_changes import AppState, Change

DECIDE_WITHIN = timedelta(hours=20)
SILENT_FOR = timedelta(minutes=30)
"""How long a machine that erases its disks may send nothing: somebody may replace a switch."""
RESTARTED_FOR = timedelta(minutes=3)
"""How long it may send nothing after another PXE boot."""


@frozen(kw_only=True, eq=False)
class DiskWipe:
    """The actions of the wipe's steps in `steps.py`."""

    app_state: AppState
    network_start: NetworkStart
    deadlines: HostDeadlines
    installer_access: InstallerAccess
    live_images: LiveImages

    def prepare(self, change: Change, host: Host, operation: Operation, options: WipeOptions) -> None:
        """Store the live system's image and the selected disks for a new wipe, and forget any pending rejoin.

        Raises `Conflict` if the host cannot boot the live system.
        """
        operations.set_image(change.db, operation.id, self.live_images.require(change.db, host).id)
        wipes.put(change.db, operation.id, Wipe(disks=options.disks))
        rejoins.forget(change.db, host.id)

    def on_resume(self, change: Change, host: Host) -> None:
        """Renew the deadline for booting the live system, if it was offered and no erasure is ordered."""
        operation = operations.active_on(change.db, host.id)
        wipe = wipes.find(change.db, operation.id) if operation is not None else None
        if operation is not None and wipe is not None and wipe.offered_at and not wipe.ordered_at:
            self.offer(change, host, operation)

    def offer(self, change: Change, host: Host, operation: Operation) -> None:
        """Let the machine boot the live system, from now until the deadline."""
        until = self.deadlines.installer_end(host, operation, change.at)
        wipes.update(
            change.db, operation.id, lambda wipe: evolve(wipe, offered_at=change.at, offered_until=until)
        )

    async def boot(self, context: OperationContext) -> None:
        """PXE-boot the machine into the live system, and wait until it has reported its disks.

        Raises `DeadlinePassed` if it does not in time.
        """
        host = context.host
        if self._wipe(context).offered_at is None:
            await self.app_state.change(lambda change: self.offer(change, host, context.operation))
        wipe = self._wipe(context)
        if wipe.machine is not None or wipe.offered_until is None:
            return
        with trio.move_on_after(max(0.0, (wipe.offered_until - now()).total_seconds())):
            async with trio.open_nursery() as nursery:
                # Its reports are no contacts, so after a restart of provd this would reset a running machine.
                nursery.start_soon(self.network_start.run, host.id)
                await self.app_state.found(host.id, lambda db: wipes.get(db, context.operation.id).machine)
                nursery.cancel_scope.cancel()
            return
        reason = self.deadlines.passed(host, no_report(wipe.offered_until)).reason
        raise DeadlinePassed(f"{reason.cause} No disk was changed.", advice=reason.advice)

    async def decide(self, context: OperationContext) -> None:
        """Wait until the machine was told to erase its disks, which can need a decision of the operator.

        Raises `DeadlinePassed` after `DECIDE_WITHIN`.
        """
        with trio.move_on_after(DECIDE_WITHIN.total_seconds()):
            await self.app_state.found(
                context.host.id, lambda db: wipes.get(db, context.operation.id).ordered_at
            )
            return
        within = duration(DECIDE_WITHIN.total_seconds())
        raise DeadlinePassed(f"Nobody selected the disks within {within}. No disk was changed.")

    async def erase(self, context: OperationContext) -> None:
        """Wait until the machine has finished erasing its disks.

        Raises `WipeFailed` if a disk was not erased, or if the machine reboots or stops reporting. If no disk
        was kept, provd forgets which node the machine was.
        """
        began = now()
        while True:
            changed = self.app_state.change_signal.next()
            wipe = self._wipe(context)
            if wipe.is_over:
                break
            silent_since = max(began, wipe.last_contact_at or began)
            last = self.network_start.boot_tracker.last_of(context.host.mac)
            restarted = last is not None and last.at >= (wipe.last_contact_at or began)
            remaining = silent_since + (RESTARTED_FOR if restarted else SILENT_FOR) - now()
            if remaining <= timedelta():
                raise WipeFailed(
                    "The machine was rebooted before all disks were erased."
                    if restarted
                    else f"The machine has sent nothing for {duration(SILENT_FOR.total_seconds())}.",
                    evidence=list(unfinished(wipe)),
                    advice=["Erase the disks again. What was overwritten so far is lost."],
                )
            with trio.move_on_after(remaining.total_seconds()):
                await changed.wait()
        if failed := wipe.in_state(DiskState.FAILED, DiskState.MISSING):
            count = len(failed) + len(wipe.in_state(DiskState.ERASED))
            raise WipeFailed(
                f"{len(failed)} of {count} disks were not erased.",
                evidence=list(unfinished(wipe)),
                advice=["Try again, or destroy these disks. The certificate lists all of them."],
            )
        if not self._wipe(context).in_state(DiskState.KEPT):
            host = context.host
            await self.app_state.change(lambda change: node_machines.after_erasing(change.db, host))

    def _wipe(self, context: OperationContext) -> Wipe:
        return self.app_state.store.read(lambda db: wipes.get(db, context.operation.id))


def check_idle_and_unprotected(host: Host, protection: Protection) -> None:
    """Raise `Conflict` if the host is busy or protected, so it must not be inspected, wiped or removed."""
    if host.state not in SETTLED:
        raise Conflict(
            f"{host.hostname} is busy ({host.state}). Wait until its operation ends, or cancel it first"
        )
    if reason := protection.reason(host):
        raise Conflict(f"{reason}. Nothing was changed")


def known_disks(db: Db, host_id: HostId) -> tuple[WipedDisk, ...]:
    """Return the disks in the host's last hardware report, all marked to be erased."""
    reported = hardware.get(db, host_id)
    known = reported.hardware.disks if reported is not None else None
    return tuple(without_shared_names([WipedDisk.known(disk, DiskState.WAITING) for disk in known or ()]))


def unfinished(wipe: Wipe) -> list[str]:
    """Return one sentence for each disk that was to be erased, but was not."""
    phrases = {
        DiskState.MISSING: "was not found in the machine, and still has its data",
        DiskState.WAITING: "was not erased",
    }
    return [
        f"{disk.described} {phrases.get(disk.state, f'was erased to {disk.percent}%')}"
        + (f": {disk.detail}" if disk.detail else "")
        for disk in wipe.disks
        if disk.state not in (DiskState.ERASED, DiskState.KEPT, DiskState.UNDECIDED)
    ]
