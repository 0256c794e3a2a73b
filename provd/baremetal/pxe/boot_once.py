"""Lets a host boot a program from the library once: a memory test, a rescue system, an installer.

This never interferes with an operation: it cannot be set while one runs, and the start of an operation
deletes it. provd does not reboot machines for it.
"""

from contextlib import suppress
from datetime import timedelta

from attrs import frozen

from provd.baremetal.images.tool_access import ToolAccess
from provd.baremetal.images.tools import ToolKind
from provd.baremetal.power.control import BY_HAND, PowerControl
from provd.baremetal.pxe.ipxe.scripts import tool_script
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.boot_once import LONGEST_MINUTES, BootOnce
from provd.domain.baremetal.power import PowerAction, PowerFailed
from provd.domain.errors import Conflict, Invalid, NotFound
from provd.domain.hosts import Host, HostId, LocalBoot
from provd.store import hosts, operations
from provd.store.baremetal import boot_once
from provd.store.database import now
from provd.store.host_changes import AppState, Change


@frozen(eq=False)
class ToolStarter:
    app_state: AppState
    tool_access: ToolAccess
    power: PowerControl

    def find(self, host_id: HostId) -> BootOnce | None:
        """Return the tool that the host is set to boot at its next PXE boot, or None."""
        boot = self.app_state.store.read(lambda db: boot_once.find(db, host_id))
        return boot if boot is not None and boot.is_offered(now()) else None

    async def set(
        self, host_id: HostId, program: str, *, initrd: str | None, arguments: str, minutes: int, by: str
    ) -> BootOnce:
        """Set a tool that the host boots once, if it PXE-boots within `minutes`.

        Raises `Conflict` while an operation runs on the host, and `NotFound` or `Invalid` for bad arguments.
        """
        if not 1 <= minutes <= LONGEST_MINUTES:
            raise Invalid(f"must be between 1 and {LONGEST_MINUTES}", "minutes")
        self.tool_access.tools.get(program, ToolKind.PROGRAM)
        if initrd is not None:
            self.tool_access.tools.get(initrd, ToolKind.INITRD)

        await self.app_state.authority.require()

        def save(change: Change) -> BootOnce:
            host = hosts.get(change.db, host_id)
            if (busy := operations.busy(change.db, host)) is not None:
                raise Conflict(busy)
            boot = BootOnce(
                host_id=host_id,
                program=program,
                initrd=initrd,
                arguments=arguments,
                set_by=by,
                set_at=change.at,
                until=change.at + timedelta(minutes=minutes),
            )
            boot_once.put(change.db, boot)
            message = f"{by} set {program} for the next PXE boot, until {boot.until:%H:%M} UTC"
            change.note(NewActivity(event=Event.HOST_BOOT_ONCE, message=message, host_id=host_id))
            return boot

        return await self.app_state.change(save)

    async def cancel(self, host_id: HostId, by: str) -> None:
        """Cancel the tool that is set for the host's next PXE boot. Raises `NotFound` if none is set."""

        def forget(change: Change) -> None:
            boot = boot_once.find(change.db, host_id)
            if boot is None or not boot.is_offered(change.at):
                raise NotFound("no tool is set for the next PXE boot of this host")
            boot_once.remove(change.db, host_id)
            message = f"{by} cancelled {boot.program} for the next PXE boot"
            change.note(NewActivity(event=Event.HOST_BOOT_ONCE, message=message, host_id=host_id))

        await self.app_state.change(forget)

    async def switch_on(self, host_id: HostId, by: str) -> str:
        """Select PXE boot and switch the machine on. Never resets one that runs.

        Returns a message for the operator, also if it has failed.
        """
        with suppress(PowerFailed, Conflict):  # the firmware may try the network first anyway
            await self.power.act(host_id, PowerAction.NETWORK_BOOT, by)
        try:
            done = await self.power.act(host_id, PowerAction.ON, by)
        except (PowerFailed, Conflict) as exc:
            return f"provd cannot switch it on: {exc}. Action needed: {BY_HAND}"
        return f"{done}. If it was on already, reboot it"

    async def script(self, host: Host, address: str) -> str | None:
        """Return the iPXE script that boots the host's one-time tool, or None if nothing is set.

        It marks the boot as started, so only the first request gets the script.
        """
        if self.find(host.id) is None or self.app_state.withholds(host.id):
            return None

        def start(change: Change) -> BootOnce | None:
            # Checked again inside the transaction: an operation may have started.
            boot = boot_once.find(change.db, host.id)
            if boot is None or not boot.is_offered(change.at):
                return None
            boot_once.start(change.db, host.id, change.at)
            message = f"{address} fetched its boot script: {boot.program}, once"
            change.note(NewActivity(event=Event.HOST_BOOT_ONCE, message=message, host_id=host.id))
            return boot

        boot = await self.app_state.change(start)
        if boot is None:
            return None
        return tool_script(
            hostname=host.hostname,
            base_url=self.tool_access.base_url(boot),
            program=boot.program,
            has_initrd=boot.initrd is not None,
            arguments=boot.arguments,
            local_boot=host.options.local_boot or LocalBoot.EXIT,
        )
