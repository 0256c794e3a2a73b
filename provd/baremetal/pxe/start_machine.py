"""Starts the machine of a rebuild so that it PXE-boots, and resets it once if it hangs.

Only a contact of the machine counts as success: some BMCs accept commands and ignore them. Until it comes,
provd tries one power driver after the other.
"""

from contextlib import suppress
from math import inf

import trio
from attrs import frozen

from provd.baremetal.power.control import ACTION_NEEDED, BY_HAND, PowerControl
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.domain.activity import Event, Level
from provd.domain.baremetal.power import (
    BootDeviceLocked,
    NotSupported,
    PowerAction,
    PowerDriver,
    PowerFailed,
    PowerState,
)
from provd.domain.errors import NotFound
from provd.domain.hosts import Host, HostId
from provd.domain.text.wording import duration
from provd.store import activity, operations
from provd.store.database import Db
from provd.store.host_changes import AppState

CONTACT_SECONDS = 5 * 60.0
"""How long to wait for the first contact. The firmware of a server can take minutes until it boots."""
HANG_SECONDS = 3 * 60.0
"""How long to wait after a missing step: firmware and iPXE first try again by themselves."""
INSPECTED_SECONDS = 15.0
"""An inspected machine that has reported this recently still runs the live system, which asks every 5 s."""
UNLOCK_SECONDS = (0.0, 3.0, 7.0)
"""The pauses before the attempts to set the boot device of a machine that was just switched off."""


@frozen(eq=False)
class NetworkStart:
    app_state: AppState
    power: PowerControl
    boot_tracker: BootTracker

    async def run(self, host_id: HostId) -> None:
        """Switch on or reset the host for a PXE boot.

        Returns at its first contact, or when no power driver is left.
        """
        starting = self.app_state.starting
        starting.add(host_id)
        try:
            await self._start(host_id)
        finally:
            starting.discard(host_id)

    async def select_network_boot(self, host: Host) -> None:
        """Let the host's power drivers select PXE boot for a reboot that its own system makes."""
        for driver in self.power.drivers(host):
            await self._prepare_network_boot(host, driver)

    async def _start(self, host_id: HostId) -> None:
        """Try each power driver to start the host for a PXE boot, until the machine contacts provd.

        If the operation has already rebooted or switched the host, or an inspected machine reboots by
        itself, it first waits for that boot. If no driver leads to a contact, it resets the machine once.
        """
        began = trio.current_time()
        host = self.app_state.host(host_id)
        if reboots_itself := began - self.app_state.inspected.get(host_id, -inf) < INSPECTED_SECONDS:
            await self.select_network_boot(host)
        # The log also has what happened before a restart of provd.
        if reboots_itself or self._was_logged(host, Event.HOST_RESTARTED, Event.HOST_POWER):
            with trio.move_on_after(CONTACT_SECONDS):
                await self.boot_tracker.wait_for_contact(host.mac, began)
                return
        if self._was_logged(host, Event.HOST_OLD_SYSTEM_BOOTED):
            return
        drivers = self.power.drivers(host)
        if not drivers:
            await self.power.note(host, ACTION_NEEDED, Level.WARNING)
        for driver in drivers:
            is_last = driver is drivers[-1]
            try:
                state = await self.power.state(host, driver)
                is_locked = await self._prepare_network_boot(host, driver)
                if self.boot_tracker.has_contacted(host.mac, began):
                    return  # somebody was faster: a reset now could hit the installer
                if state is PowerState.ON and self._must_not_reset(host):
                    await self.power.note(host, ACTION_NEEDED, Level.WARNING)
                    return
                action = PowerAction.RESET if state is PowerState.ON else PowerAction.ON
                await self._send(host, driver, action, is_locked=is_locked)
            except PowerFailed as exc:
                advice = f". {ACTION_NEEDED}" if is_last else ""
                await self.power.note(host, f"{exc}{advice}", Level.WARNING)
                continue
            advice = f". If it does not boot from the network, {BY_HAND}" if is_last else ""
            await self.power.note(host, f"{action.label} sent through {driver.name}{advice}")
            with trio.move_on_after(CONTACT_SECONDS):
                async with trio.open_nursery() as nursery:
                    nursery.start_soon(self._warn_unless_confirmed, host, driver, action)
                    await self.boot_tracker.wait_for_contact(host.mac, began)
                    nursery.cancel_scope.cancel()
                return
            silence = (
                f"the machine sent nothing within {duration(CONTACT_SECONDS)} after {driver.name} started it"
            )
            await self.power.note(host, silence, Level.WARNING)
        await self._reset_once(host)

    async def _warn_unless_confirmed(self, host: Host, driver: PowerDriver, action: PowerAction) -> None:
        """Log a warning if the driver does not report the power state that should follow `action`.

        The machine keeps its time to boot, because the state that a driver reports can be wrong.
        """
        try:
            await self.power.confirm(host, driver, action)
        except PowerFailed as exc:
            await self.power.note(host, str(exc), Level.WARNING)

    async def _prepare_network_boot(self, host: Host, driver: PowerDriver) -> bool:
        """Select PXE boot for the next start. Returns True if that fails because the boot device is locked.

        Other failures are only logged: the firmware may try the network first anyway.
        """
        try:
            await self.power.perform(host, driver, PowerAction.NETWORK_BOOT)
        except NotSupported:
            pass
        except BootDeviceLocked:
            return True
        except PowerFailed as exc:
            await self.power.note(host, f"{PowerAction.NETWORK_BOOT.label}: {exc}", Level.WARNING)
        return False

    async def _send(self, host: Host, driver: PowerDriver, action: PowerAction, *, is_locked: bool) -> None:
        """Switch on or reset the machine.

        If its boot device is locked, select PXE boot first, while it is off.
        """
        if not is_locked:
            await self.power.send(host, driver, action)
            return
        if action is PowerAction.RESET:
            await self.power.perform(host, driver, PowerAction.OFF)
        for pause in UNLOCK_SECONDS:
            await trio.sleep(pause)
            if not await self._prepare_network_boot(host, driver):
                break
        else:
            await self.power.note(host, f"{driver.name} keeps refusing the PXE boot", Level.WARNING)
        await self.power.send(host, driver, PowerAction.ON)

    # --- machines that hang ---

    async def watch(self) -> None:
        """Reset machines that stop during their PXE boot, until cancelled."""
        async with trio.open_nursery() as nursery:
            async for host in self.boot_tracker.stopped:
                nursery.start_soon(self.recover, host)

    async def recover(self, host: Host) -> None:
        """Wait `HANG_SECONDS` for a stalled PXE boot to continue, and otherwise reset the machine once."""
        since = trio.current_time()
        with trio.move_on_after(HANG_SECONDS):
            await self.boot_tracker.wait_for_contact(host.mac, since)
            return
        await self._reset_once(host)

    async def _reset_once(self, host: Host) -> None:
        """Reset a machine that hangs in its PXE boot, if it has a power driver.

        That happens at most once in an operation, and never after the installer has its answer file.
        """
        was_reset = self._was_logged(host, Event.HOST_RESET_AFTER_HANG)
        if not self.power.drivers(host) or was_reset or self._must_not_reset(host):
            return
        # The installer gets no answer file meanwhile, so a reset cannot hit a disk that is being written.
        self.app_state.resetting.add(host.id)
        try:
            with suppress(NotFound):  # it was removed meanwhile
                if self.app_state.offers_installer(self.app_state.host(host.id)):
                    await self._reset(host)
        finally:
            self.app_state.resetting.discard(host.id)

    def _must_not_reset(self, host: Host) -> bool:
        """Whether the machine may run a system that is to stay usable, also out of provd's sight."""
        has_way_back = self._was_logged(host, Event.REBUILD_WAY_BACK, Event.HOST_OLD_SYSTEM_BOOTED)
        return has_way_back or self.app_state.rehearses(host.id)

    def _was_logged(self, host: Host, *events: Event) -> bool:
        """Whether the host's running operation has logged one of these events."""

        def read(db: Db) -> bool:
            operation = operations.active_on(db, host.id)
            return operation is not None and activity.has_in(db, operation.id, events)

        return self.app_state.store.read(read)

    async def _reset(self, host: Host) -> None:
        """Reset the machine for a PXE boot with the first working driver that does not report it off."""
        for driver in self.power.drivers(host):
            try:
                if await self.power.state(host, driver) is PowerState.OFF:
                    continue
                is_locked = await self._prepare_network_boot(host, driver)
            except PowerFailed:
                continue  # it was tried before, and the log says why it failed
            try:
                await self._send(host, driver, PowerAction.RESET, is_locked=is_locked)
            except NotSupported:
                continue
            except PowerFailed as exc:
                await self.power.note(host, f"the reset may have failed: {exc}", Level.WARNING)
                continue
            message = f"the machine stopped while booting, and was reset once through {driver.name}"
            await self.power.note(host, message, Level.WARNING, Event.HOST_RESET_AFTER_HANG)
            return
