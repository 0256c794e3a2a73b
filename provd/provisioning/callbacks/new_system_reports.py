"""Handles the reports about a new system: that of its installer, and that of its first boot.

Both need the machine token from the answer file. Without it, they raise `MachineRefused` and change nothing.
"""

from collections.abc import Callable

import trio
from attrs import evolve, frozen

from provd.baremetal.installer.reports import (
    parse_install_report,
    parse_phone_home,
    report_token,
)
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import CannotInstall
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import Fact, State
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import (
    authenticated_host,
)
from provd.provisioning.callbacks.disk_reports import DiskReports, wrong_disks
from provd.provisioning.callbacks.machine_tokens import MachineTokens
from provd.provisioning.hosts.hardware_history import record_hardware
from provd.store import hosts, operations
from provd.store.baremetal import hardware, identities
from provd.store.host_changes import AppState, Change

NO_KEYS = (
    "the installer's report has no SSH host keys, so it could not read the new system, which may not boot. "
    "Check the machine's screen. With ZFS, the usual cause is another disk with a pool rpool"
)
NO_REPORT = (
    "the installer's report never came, so provd could not verify which disks it has erased. The installer "
    "shows the error of its webhook on the machine's screen"
)


@frozen(eq=False)
class NewSystemReports:
    app_state: AppState
    runner: Operations
    tokens: MachineTokens
    disks: DiskReports
    on_contact: Callable[[BootContact], None]
    parsers: trio.CapacityLimiter

    async def installed(self, host_id: HostId, token: Secret, body: bytes) -> None:
        """Handle the installer's final report: mark the host installed and store its SSH host keys and disks.

        It fails the operation if the installer used the wrong disks or management NIC. Since Proxmox VE 9.2
        the token is in the report, before that in the URL.
        """
        token = token or await trio.to_thread.run_sync(report_token, body, limiter=self.parsers)
        active = authenticated_host(self.app_state, host_id, token, self.tokens.machine)
        report = await trio.to_thread.run_sync(parse_install_report, body, limiter=self.parsers)
        wanted = self.app_state.store.read(lambda db: operations.management_mac(db, active.operation.id))
        selection = self.app_state.store.read(lambda db: self.disks.selection(db, active))
        reported = selection.installed(report.disks).disks
        disks = tuple(disk.without_contents() for disk in reported)
        names_disks = any(disk.system for disk in disks)

        def write(change: Change) -> Host:
            """Advance the host's state; on the first report, store keys and hardware, log what is missing."""
            before = hosts.get(change.db, host_id).state
            host = change.fact(
                host_id,
                Fact.INSTALL_REPORTED,
                f"installed as {one_line(report.fqdn)}; {len(report.host_keys)} SSH host keys pinned",
            )
            if before is not host.state:
                hosts.set_host_keys(change.db, host_id, report.host_keys)
                hardware.update(
                    change.db,
                    host_id,
                    lambda known: evolve(
                        known,
                        disks=disks,
                        processor=report.processor,
                        secure_boot=report.secure_boot,
                    ),
                    change.at,
                )
                identities.update(change.db, host_id, lambda known: known.after_installation(report.disks))
                if not report.host_keys:
                    change.note(
                        NewActivity(
                            event=Event.DISKS_UNREADABLE,
                            message=NO_KEYS,
                            level=Level.WARNING,
                            host_id=host_id,
                        )
                    )
                if not names_disks:
                    change.note(
                        NewActivity(
                            event=Event.DISKS_UNVERIFIED,
                            message="the installer's report does not say which disks it has erased",
                            level=Level.WARNING,
                            host_id=host_id,
                        )
                    )
            return host

        host = await self.app_state.change(write)
        self.on_contact(BootContact(mac=host.mac, hop=Hop.REPORT, message="the installer has finished"))
        managed = report.management.mac if report.management is not None else None
        if names_disks and (error := wrong_disks(selection, report.disks)):
            await self.runner.fail(active.operation.id, error)
        elif managed is not None and wanted is not None and managed != wanted:
            await self.runner.fail(
                active.operation.id,
                CannotInstall(
                    f"The system was installed, but its management interface is {managed} instead of "
                    f"{wanted}. With DHCP, the installer takes the one that has the default route.",
                    advice=[
                        f"Set a static address, or connect only {wanted} to a network with a gateway. Then "
                        "rebuild the host."
                    ],
                ),
            )

    async def phoned_home(self, host_id: HostId, token: Secret, body: bytes) -> None:
        """Handle the first-boot script's report: advance the host's state, and store address and hardware."""
        active = authenticated_host(self.app_state, host_id, token, self.tokens.machine)
        call = await trio.to_thread.run_sync(parse_phone_home, body, limiter=self.parsers)

        def write(change: Change) -> None:
            """Advance the host's state; on the first report store address, hardware and missing host keys."""
            before = hosts.get(change.db, host_id).state
            host = change.fact(host_id, Fact.PHONED_HOME, f"the new system reported from {call.ip}")
            if before is host.state:
                return
            hosts.set_address(change.db, host_id, call.ip, call.hardware_id, call.memory_mib)
            if host.options.address is not None and host.options.address.cidr.ip == call.ip:
                hosts.use_address(change.db, host_id, change.at)
            record_hardware(
                change,
                host_id,
                lambda known: evolve(
                    known, memory_mib=call.memory_mib, firmware=call.firmware, gpus=call.gpus
                ),
            )
            if before is State.INSTALLING:
                change.note(
                    NewActivity(
                        event=Event.DISKS_UNVERIFIED, message=NO_REPORT, level=Level.WARNING, host_id=host_id
                    )
                )
            # Keep the keys reported by the installer. These are for a lost report, or one without keys.
            if before is State.INSTALLING or not hosts.host_keys(change.db, host_id):
                hosts.set_host_keys(change.db, host_id, call.host_keys)

        await self.app_state.change(write)
        message = "the new system reported"
        self.on_contact(
            BootContact(mac=active.host.mac, hop=Hop.PHONE_HOME, message=message, address=str(call.ip))
        )
