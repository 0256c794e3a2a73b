"""What a step works with."""

from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial

from attrs import evolve, field, frozen

from provd.baremetal.protection import Protection
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.cluster.create.create import ClusterCreation
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.join.join import ClusterJoin
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.config.provisioning import Config
from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation, Outcome
from provd.domain.provisioning.manual_install import ManualInstall
from provd.domain.recovery.last_node import Revival
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.restore.plan import Plan
from provd.operations.progress.deadlines import HostDeadlines
from provd.provisioning.preflight.last_check import LastCheck
from provd.provisioning.selftest.machines import SelftestMachines
from provd.provisioning.wipe.disks import DiskWipe
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.credentials.own_token import OwnToken
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.ssh.host import RECONNECT_SECONDS, HostSsh, report_lost
from provd.proxmox.ssh.kept_login import KeptLogins, LogIn
from provd.proxmox.ssh.temporary_key import TemporaryKeys
from provd.recovery.rescue.collect import RescueReader
from provd.store import operations, steps, unfinished_steps
from provd.store.baremetal import manual_installs
from provd.store.host_changes import Fleet
from provd.store.host_os import config_backup
from provd.store.updates import pending
from provd.system.polling import Pauses
from provd.system.ssh import AuthRefused, Completed
from provd.updates.checks import NodeChecks
from provd.updates.restart import Restart

ASK_SECONDS = 90.0

INSTALLED = (State.FIRST_BOOT, State.JOINING)
"""The new system runs, and has got the temporary SSH key."""


@frozen(kw_only=True, eq=False)
class Services:
    """The parts of the daemon that steps use."""

    config: Config
    fleet: Fleet
    access: ClusterAccess
    admin: ClusterAdmin
    keys: TemporaryKeys
    ssh_logins: KeptLogins
    passwords: ClusterPasswords
    protection: Protection
    network_start: NetworkStart
    deadlines: HostDeadlines
    leave: ClusterLeave
    join: ClusterJoin
    create: ClusterCreation
    profiles: HostProfiles
    old_system: SystemReader
    old_machines: OldMachines
    rescue_reader: RescueReader
    replication: ReplicationGuard
    own_token: OwnToken
    gate: Gate
    last_check: LastCheck
    node_checks: NodeChecks
    membership_lock: MembershipLock
    disk_wipe: DiskWipe
    selftest_machines: SelftestMachines
    remove_from_inventory: Callable[[Host], Awaitable[str]]
    """Returns what to report. Raises `InventoryFailed`."""

    def context(self, operation: Operation) -> "Context":
        password = self.passwords.of(operation.id)
        return Context(fleet=self.fleet, operation=operation, password=password, services=self)


@frozen(kw_only=True)
class Context(OperationContext):
    services: Services = field(repr=False)
    keeps_login: bool = False
    """False: each command of `run` has a login of its own."""

    async def with_password(self) -> "Context":
        """Wait until provd can change the cluster: after a restart, an operator may have to help."""
        return evolve(self, password=(await self.services.passwords.add_to(self)).password)

    @property
    def ending(self) -> Outcome | None:
        """The outcome of the operation, if that is decided."""
        return self.fleet.store.read(lambda db: operations.get(db, self.operation.id)).ending

    def has_done(self, step: str) -> bool:
        rows = self.fleet.store.read(lambda db: steps.of(db, self.operation.id))
        return any(row.name == step and row.outcome is Outcome.DONE for row in rows)

    def plans(self, step: str) -> bool:
        return any(
            row.name == step for row in self.fleet.store.read(lambda db: steps.of(db, self.operation.id))
        )

    async def include(self, *names: str) -> None:
        """Add steps to the plan, if this kind of operation has them."""
        await self.fleet.change(lambda change: steps.include(change.db, self.operation.id, *names))

    def has_unfinished(self, step: str) -> bool:
        """Whether the host has a leftover that this step resolves."""
        return step in self.fleet.store.read(lambda db: unfinished_steps.steps(db, self.host_id))

    async def mark_unfinished(self, step: str, message: str) -> None:
        """Show `message` on the host until `step` has succeeded. Call this before making the change."""
        await self.fleet.change(lambda change: unfinished_steps.put(change.db, self.host_id, step, message))

    async def resolve(self, step: str) -> None:
        await self.fleet.change(lambda change: unfinished_steps.resolve(change.db, self.host_id, step))

    @property
    def ssh(self) -> HostSsh:
        """SSH to the new system with the temporary key."""
        return self.services.keys.ssh(self)

    @property
    def onto(self) -> ManualInstall | None:
        return self.fleet.store.read(lambda db: manual_installs.of(db, self.operation.id))

    @property
    def has_temporary_key(self) -> bool:
        return self.host.state in INSTALLED and self.ending is not Outcome.DONE

    async def restore_plan(self) -> Plan | None:
        """None: no files were saved, or the host's identity is not verified because it joins no cluster."""
        old_system, snapshot = self.services.old_system, self.snapshot
        if snapshot is None or not self.services.access.joins(self.host):
            return None
        old = await old_system.settings(self, snapshot)
        if old is None:
            return None
        return old_system.plan(self.host, old, snapshot.facts.restore, self.safeguards.archive_room)

    @property
    def revival(self) -> Revival | None:
        """Not None: the host comes back as the last node of its cluster."""
        pinned = self.fleet.store.read(lambda db: config_backup.pinned(db, self.host_id))
        return pinned.facts.revival if pinned is not None else None

    @property
    def is_first_node(self) -> bool:
        """Whether it has no cluster to join, because it makes one."""
        return self.services.access.creates(self.host) or self.revival is not None

    @property
    def update_progress(self) -> pending.Progress:
        return self.fleet.store.read(lambda db: pending.progress(db, self.operation.id))

    @property
    def avoided_node(self) -> str:
        """For `avoid` in a question about a running member."""
        return self.services.admin.node_to_avoid(self.node)

    @property
    def run_name(self) -> str:
        """For the files of this operation on its host. A restored database uses the same numbers again."""
        return f"{self.operation.id}-{self.operation.started_at:%Y%m%d%H%M%S}"

    def forget_logins(self) -> None:
        """Make the next command on the host prove that provd can still log in."""
        self.services.ssh_logins.forget(self.node)

    @contextmanager
    def separate_logins(self) -> Iterator[None]:
        """Share no login to the host between this block and what comes before or after it."""
        self.forget_logins()
        try:
            yield
        finally:
            self.forget_logins()

    async def ask(self, command: str, stdin: bytes = b"", /, *, seconds: float = ASK_SECONDS) -> Completed:
        """Run a command once on a member. Raises `ClusterFailed`, and `HostKeyMismatch`."""
        return await self.services.admin.ask(self.node, command, stdin, seconds=seconds)

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        """Run a command on the host, and again if the connection is lost. The caller sets the deadline.

        It uses the temporary key while the new system has it, and provd's key for the cluster otherwise.
        """
        is_new = self.has_temporary_key
        log_in: LogIn = partial(self.services.admin.open_node, self.node)
        if is_new:
            ssh = self.ssh
            log_in = partial(self.services.ssh_logins.lend, self.node, ssh.key, ssh, ssh.open)
        pauses = Pauses(RECONNECT_SECONDS)
        while True:
            try:
                with nullcontext() if self.keeps_login else self.separate_logins():
                    async with log_in() as session:
                        return await session.run(command, stdin)
            except (AuthRefused, HostKeyMismatch):
                raise
            except SshFailed as exc:
                if is_new:
                    await report_lost(self, exc)
                await pauses.wait()


def restart_of(context: Context) -> Restart:
    return Restart(context.ask, context.run_name, context.node)
