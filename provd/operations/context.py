"""The context that each step gets: its operation, the daemon's services, and SSH to its host."""

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from functools import partial
from typing import cast

import trio
from attrs import evolve, field, frozen

from provd.config.provisioning import Config
from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.domain.lifecycle import State
from provd.domain.operations import Operation, Outcome
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.credentials.own_token import OwnToken
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read_limit import note_response, note_silence
from provd.proxmox.ssh.host import RECONNECT_SECONDS, HostSsh, report_lost
from provd.proxmox.ssh.kept_login import KeptLogins, LogIn
from provd.proxmox.ssh.temporary_key import TemporaryKeys
from provd.store import operations, steps, unfinished_steps
from provd.store.database import Store
from provd.store.host_changes import AppState
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import AuthRefused, Completed

INSTALLED = (State.FIRST_BOOT, State.JOINING)
"""The states of a host whose new system runs, and has got the temporary SSH key."""


@frozen(kw_only=True, eq=False)
class Services:
    """The objects that steps use.

    The fields are those of the layers below the engine. A package above it adds its own at the start, and a
    step gets one by its class, as in `services[Gate]`. So the import rules decide what a step can reach.
    """

    config: Config
    app_state: AppState
    access: ClusterAccess
    admin: ClusterAdmin
    keys: TemporaryKeys
    ssh_logins: KeptLogins
    passwords: ClusterPasswords
    own_token: OwnToken
    by_class: dict[type, object] = field(factory=dict, init=False, repr=False)

    @property
    def store(self) -> Store:
        return self.app_state.store

    def add(self, *services: object) -> None:
        """Register objects, so that steps can get each of them by its class."""
        self.by_class.update({type(service): service for service in services})

    def __getitem__[T](self, kind: type[T]) -> T:
        """Return the object that was added for exactly this class. Raises `KeyError` if there is none."""
        return cast(T, self.by_class[kind])

    def context(self, operation: Operation) -> Context:
        """Return the context for the steps of an operation, with the root password if provd has it."""
        password = self.passwords.of(operation.id)
        return Context(app_state=self.app_state, operation=operation, password=password, services=self)


@frozen(kw_only=True)
class Context(OperationContext):
    """What a step works with: its operation and host, the services, and ways to run commands on the host."""

    services: Services = field(repr=False)
    keeps_login: bool = False
    """Whether the commands of `run` share an SSH login. Otherwise each has a login of its own."""

    async def with_password(self) -> Context:
        """Return a copy of the context with the cluster's root password, if provd needs one.

        After a restart of provd, it may wait until an operator has entered the password again.
        """
        return evolve(self, password=(await self.services.passwords.add_to(self)).password)

    @property
    def ending(self) -> Outcome | None:
        """The outcome of the operation, or None while that is not decided."""
        return self.store.read(lambda db: operations.get(db, self.operation.id)).ending

    def has_done(self, step: str) -> bool:
        """Whether the step with this name has succeeded in this operation."""
        rows = self.store.read(lambda db: steps.of(db, self.operation.id))
        return any(row.name == step and row.outcome is Outcome.DONE for row in rows)

    def plans(self, step: str) -> bool:
        """Whether the step with this name is in the operation's plan, whether or not it has run."""
        return any(row.name == step for row in self.store.read(lambda db: steps.of(db, self.operation.id)))

    async def include(self, *names: str) -> None:
        """Add steps to the plan, if this kind of operation has them."""
        await self.app_state.change(lambda change: steps.include(change.db, self.operation.id, *names))

    def has_unfinished(self, step: str) -> bool:
        """Whether the host has an unfinished step with this name."""
        return step in self.store.read(lambda db: unfinished_steps.steps(db, self.host_id))

    async def mark_unfinished(self, step: str, message: str) -> None:
        """Record an unfinished step, so that the host shows `message` until `step` has succeeded.

        Call this before making the change.
        """
        await self.app_state.change(
            lambda change: unfinished_steps.put(change.db, self.host_id, step, message)
        )

    async def resolve(self, step: str) -> None:
        """Remove the step with this name from the host's unfinished steps."""
        await self.app_state.change(lambda change: unfinished_steps.resolve(change.db, self.host_id, step))

    @property
    def ssh(self) -> HostSsh:
        """The SSH client for the newly installed system, which logs in with the temporary key."""
        return self.services.keys.ssh(self)

    @property
    def has_temporary_key(self) -> bool:
        """Whether the host runs a newly installed system that still has the operation's temporary SSH key."""
        return self.host.state in INSTALLED and self.ending is not Outcome.DONE

    @property
    def avoided_node(self) -> str:
        """The node to avoid in queries about this host: the host itself, or empty if it is the only node."""
        return self.services.admin.node_to_avoid(self.node)

    @property
    def run_name(self) -> str:
        """A unique name for the files of this operation on its host, made of its ID and its start time.

        The ID is not enough, because a restored database uses the same numbers again.
        """
        return f"{self.operation.id}-{self.operation.started_at:%Y%m%d%H%M%S}"

    def forget_logins(self) -> None:
        """Drop the kept SSH logins to the host, so the next command proves that provd can still log in."""
        self.services.ssh_logins.forget(self.node)

    @contextmanager
    def separate_logins(self) -> Iterator[None]:
        """Share no login to the host between this block and what comes before or after it."""
        self.forget_logins()
        try:
            yield
        finally:
            self.forget_logins()

    async def ask(self, command: str, stdin: bytes = b"", /, *, seconds: float | None = None) -> Completed:
        """Run a command over SSH on the operation's node, once, within `seconds` or else `deadlines.read`.

        Raises `ClusterFailed` and `HostKeyMismatch`.
        """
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
            note_silence(trio.current_time())
            try:
                with nullcontext() if self.keeps_login else self.separate_logins():
                    async with log_in() as session:
                        note_response()
                        return await session.run(command, stdin)
            except AuthRefused, HostKeyMismatch:
                raise
            except SshFailed as exc:
                if is_new:
                    await report_lost(self, exc)
                await pauses.wait()
