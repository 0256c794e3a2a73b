"""Gives installers their answer file and their first-boot script.

Machines are untrusted: a MAC address names a host, but proves nothing. An answer file is sent only if an
operator has started a rebuild of this host, and all later requests need the machine token in that file. Other
requests raise `MachineRefused`, always with the same response, and change nothing.

The answer file makes the installer erase disks. **Disarm first, send second**: it is sent only after the
transaction that changes the host to `installing` is on disk, and in that state no machine gets an installer.
After a crash in between, the machine waits with an unchanged disk.
"""

from collections.abc import Callable
from datetime import timedelta

import trio
from attrs import evolve

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.installer.answer import build_answer, management_mac
from provd.baremetal.installer.answer_schema import validation_errors
from provd.baremetal.installer.answer_server import answer_server
from provd.baremetal.installer.first_boot import build_first_boot_script
from provd.baremetal.installer.plan import make_plan
from provd.baremetal.installer.reports import (
    SystemInfo,
    parse_system_info,
)
from provd.baremetal.installer.sizes import with_fitted_sizes
from provd.baremetal.progress.diagnosis import REBOOT
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.config.provisioning import Config
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.boot_loaders import Refusal
from provd.domain.baremetal.identity import best_label, model_name
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import CannotInstall, Invalid, MachineRefused
from provd.domain.hosts import Host, HostId, Mac
from provd.domain.lifecycle import Boots, Fact, State
from provd.domain.operations import Kind
from provd.domain.text import wording
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import (
    ActiveHost,
    active_host,
    authenticated_host,
    registered_host,
)
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.provisioning.callbacks.erase_check import EraseCheck
from provd.provisioning.callbacks.identity_check import MachineIdentity
from provd.provisioning.callbacks.lease_check import Sender
from provd.provisioning.callbacks.machine_tokens import MachineTokens, answer_context
from provd.provisioning.callbacks.new_machines import NewMachineQuestions, announce, record_answered
from provd.provisioning.callbacks.new_system_reports import NewSystemReports
from provd.provisioning.callbacks.rehearsal_reports import RehearsalReports
from provd.proxmox.context import OperationContext
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.proxmox.ssh.temporary_key import KEY_LIVES
from provd.store import hosts, operations
from provd.store.baremetal import disk_selections, first_networks, hardware, installed_systems
from provd.store.database import now
from provd.store.host_changes import MESSAGE_LIMIT, AppState, Change
from provd.store.operations import ServedAnswer
from provd.system.keys import Seal
from provd.system.rate_limit import RateLimit

INSTALLER_WAITS_SECONDS = 57.0
"""The installer gives up after 60 s. A later answer would remove the node, and install nothing."""

RESEND_FOR = timedelta(minutes=2)
RESEND_TIMES = 3
"""How often the answer file is sent at most, because the response can get lost.

The installer requests it once, but an operator can restart it.
"""

SCRIPT_FOR = timedelta(minutes=5)
"""How long after the answer file the installer can download the first-boot script. It does so at once, and
shows the URL on its console."""


class InstallerRequests:
    def __init__(
        self,
        config: Config,
        server_types: ServerTypes,
        app_state: AppState,
        runner: Operations,
        seal: Seal,
        installer_access: InstallerAccess,
        on_contact: Callable[[BootContact], None],
        mac_of: Callable[[str], Mac | None],
        other_sender: Callable[[str, Mac], Mac | None],
        node_machines: NodeMachines,
        disks: DiskReports,
        erase_check: EraseCheck,
        records: LoaderRecords,
        new_machines: NewMachineQuestions,
    ) -> None:
        """`mac_of` returns the MAC that uses an address, if known."""
        self._erase_check = erase_check
        self._records = records
        self._new_machines = new_machines
        self._config = config
        self._server_types = server_types
        self._app_state = app_state
        self._runner = runner
        self._seal = seal
        self._installer_access = installer_access
        self._on_contact = on_contact
        self._mac_of = mac_of
        self._refusals = RateLimit(burst=5, seconds=60)
        """Limits the activity rows, because machines can cause any number of them."""
        self.identity = MachineIdentity(app_state, config.server.public_url, other_sender, node_machines)
        self.disks = disks
        self.rehearsals = RehearsalReports(app_state, disks.plan_of)
        self._parsers = trio.CapacityLimiter(1)
        """One thread parses untrusted JSON, so that any number of large bodies cannot block the daemon."""
        self.tokens = MachineTokens(seal)
        self.reports = NewSystemReports(app_state, runner, self.tokens, disks, on_contact, self._parsers)

    async def answer(self, body: bytes, address: str, authorization: str | None = None) -> bytes:
        """Verify the machine that sent its system information in `body`, and return its answer file.

        The installer is no longer offered when this returns. New installers send the token from the ISO of
        the operation in `authorization`. Raises `BadDocument`, and `MachineRefused` if the machine is not
        waiting for an installation.
        """
        asked_at = trio.current_time()
        machine = await trio.to_thread.run_sync(parse_system_info, body, limiter=self._parsers)
        host = registered_host(self._app_state, [link.mac for link in machine.links])
        if host is None:
            for link in machine.links[:1]:
                message = "an installer requested an answer file"
                label = best_label(*machine.serials, machine.dmi.uuid)
                self._on_contact(
                    BootContact(
                        mac=link.mac,
                        hop=Hop.ANSWER,
                        message=message,
                        address=address,
                        label=label,
                        model=model_name("", machine.model),
                    )
                )
            raise MachineRefused("no registered host has one of these MACs")
        active = active_host(self._app_state, host.id)
        if not self._installer_access.has_iso_token(active.operation, authorization):
            reason = "it lacks the token of this operation, so it runs an installer from an earlier boot"
            self._log_refusal(host, f"{address} requested an answer file", reason)
            raise MachineRefused(f"not the bearer token of operation {active.operation.id}")
        if sender := self.identity.foreign_sender(host, [link.mac for link in machine.links], address):
            reason = f"the request came from the network card {sender}, which is not in {host.hostname}"
            self._log_refusal(host, f"{address} requested an answer file", reason)
            raise MachineRefused(reason)
        self._installer_access.stuck_live_systems.set_stuck(host, False)
        if active.operation.kind is Kind.REHEARSAL:
            if self._app_state.offers_installer(host):
                await self.rehearsals.asked(active, machine)
            raise MachineRefused("a rehearsal gets no answer file")
        served = self._app_state.store.read(lambda db: operations.answer(db, active.operation.id))
        if served is not None and served.machine != machine.digest:
            await self.identity.refuse_second(host, served, machine.identity, address)
        if self._may_be_answered(host, State.INSTALLING):
            return await self._answer_again(active, served, address)
        if self._may_be_answered(host, State.PXE_BOOTED):
            await self.identity.check_known(host, machine.identity, address)
            return await self._answer_once(active, machine, address, asked_at)
        self._log_refusal(host, f"{address} requested an answer file")
        raise MachineRefused(f"{host.hostname} is {host.state}")

    async def _answer_once(
        self, active: ActiveHost, machine: SystemInfo, address: str, asked_at: float
    ) -> bytes:
        """Build the answer file for the first request, change the host to `installing`, and return the file.

        Raises `MachineRefused` if no valid file can be built, or if the host has stopped waiting for it.
        """
        host = active.host
        operation = active.operation
        server = answer_server(self._config)
        api = f"{server.url}/api/hosts/{host.id}"
        selection = await self.disks.selection_for_answer(active)
        try:
            options = evolve(host.options, disks=selection.names)
            name = OperationContext(app_state=self._app_state, operation=operation).node
            server_type = self._server_type(host)
            plan = make_plan(self._config, server_type, evolve(host, hostname=name, options=options))
            plan = with_fitted_sizes(plan, host.layout, server_type, selection)
            nic = management_mac(plan, machine, host.mac)
            answer = build_answer(
                plan,
                machine,
                boot_mac=host.mac,
                webhook_url=f"{api}/installed",
                webhook_token=self.tokens.machine(operation),
                first_boot_url=f"{api}/first-boot-script?token={self.tokens.script(operation).reveal()}",
                fingerprint=server.fingerprint,
                disks=selection,
            )
            if wrong := validation_errors(answer, machine.installer):
                raise CannotInstall(f"the installer would reject the answer file: {'; '.join(wrong)}")
        except (CannotInstall, Invalid) as exc:
            # The rebuild goes on: anyone can send a request with this MAC.
            raise self._refuse(host, machine, address, str(exc)) from exc

        sender = Sender(address, nic, [link.mac for link in machine.links])
        if not (verdict := await self._erase_check.may_erase(active, None if plan.address else sender)):
            raise self._refuse(host, machine, address, verdict.objection)
        if trio.current_time() - asked_at > INSTALLER_WAITS_SECONDS:
            raise self._refuse(host, machine, address, "the checks took longer than the installer waits")
        doubt = route_warning(machine, nic, self._mac_of(address)) if plan.address is None else None
        must_confirm = self._new_machines.must_confirm(host)

        def disarm(change: Change) -> None:
            """Record that the answer file is sent, which ends the installer offer, and store it encrypted."""
            self._erase_check.require_armed(change.db, active)
            if self.disks.selection(change.db, active).seen != selection.seen:
                raise MachineRefused(f"the disks of {host.hostname} have just changed")
            disk_selections.put(change.db, operation.id, selection)
            if doubt is not None:
                change.note(
                    NewActivity(
                        event=Event.HOST_ROUTE_DOUBTFUL, message=doubt, level=Level.WARNING, host_id=host.id
                    )
                )
            change.fact(
                host.id,
                Fact.ANSWER_SENT,
                f"answer file sent to {address}: {describe_machine(machine)}",
            )
            hardware.keep(change.db, host.id, machine.hardware, change.at)
            record_answered(change.db, host, operation.id, machine.identity)
            installed_systems.note_root_hash(change.db, plan.root_password_hash.reveal())
            announce(change, host, must_confirm=must_confirm)
            operations.keep_answer(
                change.db,
                operation.id,
                sealed=self._seal.seal(answer.encode(), answer_context(operation)),
                address=address,
                machine=machine.digest,
                management_mac=nic,
                at=change.at,
            )

        await self._app_state.change(disarm)
        self._records.set_refusal(host, None)
        self._report(host, Hop.ANSWER, "the installer got its answer file", address)
        return answer.encode()

    def _refuse(self, host: Host, machine: SystemInfo, address: str, reason: str) -> MachineRefused:
        """Log why the host's own installer gets no answer file, and remember it for the next plan."""
        self._log_refusal(host, f"{address} requested an answer file", reason)
        links = machine.hardware.links
        self._records.set_refusal(host, Refusal(reason=one_line(reason, MESSAGE_LIMIT), links=links))
        return MachineRefused(reason)

    async def _answer_again(self, active: ActiveHost, served: ServedAnswer | None, address: str) -> bytes:
        """Return the stored answer file again, in case the first response was lost.

        Raises `MachineRefused` for another address, after `RESEND_TIMES` responses, or after `RESEND_FOR`.
        """
        operation = active.operation
        if (
            served is None
            or served.address != address
            or served.times >= RESEND_TIMES
            or abs(now() - served.at) > RESEND_FOR  # the clock may have changed
        ):
            self._log_refusal(active.host, f"{address} requested an answer file again")
            raise MachineRefused(f"{active.host.hostname} already has its answer file")

        def count(change: Change) -> None:
            """Count and log the repeated response.

            Raises `MachineRefused` unless the host is still installing.
            """
            if not self._may_be_answered(hosts.get(change.db, active.host.id), State.INSTALLING):
                raise MachineRefused(f"{active.host.hostname} is no longer being installed")
            operations.count_answer(change.db, operation.id)
            change.fact(active.host.id, Fact.ANSWER_SENT, "the same answer sent once more")

        await self._app_state.change(count)
        return self._seal.open(served.sealed, answer_context(operation))

    def first_boot_script(self, host_id: HostId, token: Secret, address: str) -> bytes:
        """Return the first-boot script, which the installer downloads before it changes the disk.

        It contains the machine token, so it is sent only to the address that got the answer file, for a short
        time. Other requests raise `MachineRefused`.
        """
        active = authenticated_host(self._app_state, host_id, token, self.tokens.script)
        answer = self._app_state.store.read(lambda db: operations.answer(db, active.operation.id))
        key = self._app_state.store.read(lambda db: operations.key(db, active.operation.id))
        if (
            active.host.state is not State.INSTALLING
            or answer is None
            or answer.address != address
            or abs(now() - answer.at) > SCRIPT_FOR
            or key is None
        ):
            self._log_refusal(active.host, f"{address} requested the first-boot script")
            raise MachineRefused(
                "only the installer that has just got its answer file can get the first-boot script"
            )
        self._report(
            active.host, Hop.FIRST_BOOT_SCRIPT, "the installer fetched the first-boot script", address
        )
        return build_first_boot_script(
            phone_home_url=f"{self._config.server.public_url}/api/hosts/{host_id}/phone-home",
            token=self.tokens.machine(active.operation),
            public_key_line=key.public_line,
            key_expires=answer.at + KEY_LIVES,
            hostname=active.host.hostname,
            network_entries=self.disks.network_entries(active),
            ssh_port=self._config.ssh.port,
            network=self._app_state.store.read(lambda db: first_networks.of(db, active.operation.id)),
        )

    def _report(self, host: Host, hop: Hop, message: str, address: str = "") -> None:
        self._on_contact(BootContact(mac=host.mac, hop=hop, message=message, address=address))

    def _may_be_answered(self, host: Host, state: State) -> bool:
        """Whether the host is in `state` and may still get an answer file, as its operation has not ended."""
        if state is State.PXE_BOOTED and self._app_state.boots(host) is not Boots.INSTALLER:
            return False
        return host.state is state and not self._app_state.withholds(host.id)

    def _log_refusal(self, host: Host, what: str, reason: str = "") -> None:
        """Log a rate-limited warning that the request `what` was rejected.

        The default reason is the host's state. `diagnose` reads its first sentence as the cause.
        """
        if not self._refusals.allows(host.id):
            return
        reason = reason.removesuffix(".") or f"{host.hostname} is {host.state}"
        again = f". {REBOOT}" if self._app_state.offers_installer(self._app_state.host(host.id)) else ""
        self._app_state.note_soon(
            NewActivity(
                event=Event.MACHINE_TURNED_AWAY,
                message=f"{what} and was rejected: {reason}{again}",
                level=Level.WARNING,
                host_id=host.id,
            )
        )

    def _server_type(self, host: Host) -> ServerType:
        """Return the host's server type. Raises `CannotInstall` if it does not exist."""
        server_type = self._server_types.of(host)
        if server_type is None:
            raise CannotInstall(f"server type {host.server_type!r} not found in server-types.yaml")
        return server_type


def route_warning(machine: SystemInfo, wanted: Mac, asked_from: Mac | None) -> str | None:
    """Return a warning if the installer's request came from another of its NICs than the management NIC.

    With DHCP, the installer uses the NIC with the default route. That is often the one that sent the request,
    but provd cannot know.
    """
    if asked_from is None or asked_from == wanted:
        return None
    names = {link.mac: one_line(f"{link.name} ({link.mac})", 60) for link in machine.links}
    if asked_from not in names:
        return None  # the address of a router
    return (
        f"the installer asked from {names[asked_from]}, not from the management NIC {names[wanted]}: if "
        f"the default route is not on {names[wanted]}, this rebuild fails after the installation. Give the "
        "host a static address, or connect only that NIC to a network with a gateway"
    )


def describe_machine(machine: SystemInfo) -> str:
    """Return the machine's model and its installer's product and release, as one line for the log."""
    release = wording.release(machine.release)
    return one_line(f"{machine.dmi.product_name or 'a machine'}, {machine.product} {release}")
