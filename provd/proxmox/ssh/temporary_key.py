"""The temporary SSH key of each operation: provd logs in to the new system with it."""

from datetime import datetime, timedelta
from functools import partial
from importlib.resources import files

from attrs import frozen

from provd.config.provisioning import SshSection
from provd.domain.activity import Event
from provd.domain.errors import ConfigError, SshFailed, StoreError
from provd.domain.hosts import Host, IPAddress, OperationId
from provd.domain.operations import Operation
from provd.domain.provisioning.manual_install import ManualInstall
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.host import HostSsh
from provd.proxmox.ssh.shell import shell
from provd.store import activity, hosts, operations
from provd.store.cluster import rejoins
from provd.store.database import Db, Store, now
from provd.store.host_changes import Change
from provd.store.operations import SealedKey
from provd.system.keys import RESTORE_KEY, KeyPair, Seal

KEY_LIVES = timedelta(days=1)
"""How long a new host accepts the key, in case it cannot be removed."""

KEY_IS_LOST = (
    "If the key is lost, stop provd and run `provd backup FILE` and `provd restore FILE`, "
    "which pause all operations"
)
"""The advice for an operation whose key cannot be decrypted."""


@frozen(eq=False)
class TemporaryKeys:
    """The key of each operation, encrypted in the database while the operation runs."""

    _section: SshSection
    _seal: Seal

    def create(self, change: Change, operation: Operation, seed: bytes = b"") -> None:
        """Generate the operation's SSH key and store it encrypted.

        `seed` is that of a key which the new system has already.
        """
        comment = _comment(operation.id)
        key = KeyPair(seed, comment) if seed else KeyPair.generate(comment)
        sealed = self._seal.seal(key.seed, _seal_context(operation.id))
        operations.keep_key(change.db, operation.id, SealedKey(public_line=key.public_line, sealed=sealed))

    def check_all(self, store: Store) -> None:
        """Raise `ConfigError` if a running operation's key is encrypted with another database key."""
        for operation in store.read(operations.active):
            sealed = store.read(partial(operations.key, operation_id=operation.id))
            if sealed is None or operation.paused or operation.cleaning_up:
                continue
            try:
                self._seal.open(sealed.sealed, _seal_context(operation.id))
            except StoreError as exc:
                started = f"{operation.noun} {operation.id} of {operation.hostname} was started"
                raise ConfigError(
                    f"{started} with another database key", advice=[RESTORE_KEY, KEY_IS_LOST]
                ) from exc

    def check(self, context: OperationContext) -> None:
        """Raise `StoreError` if the operation's key cannot be decrypted, making the host inaccessible."""
        sealed = context.store.read(lambda db: operations.key(db, context.operation.id))
        if sealed is not None:
            self._seal.open(sealed.sealed, _seal_context(context.operation.id))

    def ssh(self, context: OperationContext) -> HostSsh:
        """Return SSH access to the operation's host with its temporary key.

        A rejoin uses the key of the failed rebuild that it continues. Raises `SshFailed` if the host has not
        called home yet.
        """
        host_keys = context.store.read(lambda db: hosts.host_keys(db, context.host_id))
        return self._ssh(context, context.host.ip, self._section.port, host_keys)

    def ssh_to(self, context: OperationContext, system: ManualInstall) -> HostSsh:
        """Return SSH access to a manually installed system, at the address and port of its installation."""
        return self._ssh(context, system.ip, system.ssh_port, system.host_keys)

    def _ssh(
        self, context: OperationContext, address: IPAddress | None, port: int, host_keys: tuple[str, ...]
    ) -> HostSsh:
        """Return SSH access to this address with the operation's key, or that of the rebuild it continues.

        Raises `SshFailed` if the address, the key or the host keys are missing.
        """
        host = context.host
        read = context.store.read
        owner = context.operation.id
        sealed = read(lambda db: operations.key(db, context.operation.id))
        if sealed is None and (retry := read(lambda db: rejoins.of(db, host.id, now()))) is not None:
            owner = retry.operation_id
            sealed = retry.key
        if address is None or sealed is None or not host_keys:
            raise SshFailed(f"{host.hostname} called home without an address or its host keys")
        return HostSsh(
            address=address,
            port=port,
            user=self._section.user,
            key=self._open(sealed, owner),
            host_keys=host_keys,
            key_expires=self.expiry(context),
        )

    def kept_ssh(self, db: Db, host: Host) -> HostSsh | None:
        """Return SSH access to the system of a failed rebuild, or None if no key was kept for a retry."""
        retry = rejoins.of(db, host.id, now())
        host_keys = hosts.host_keys(db, host.id)
        if retry is None or host.ip is None or not host_keys:
            return None
        key = self._open(retry.key, retry.operation_id)
        section = self._section
        return HostSsh(address=host.ip, port=section.port, user=section.user, key=key, host_keys=host_keys)

    def _open(self, sealed: SealedKey, owner: OperationId) -> KeyPair:
        return KeyPair(seed=self._seal.open(sealed.sealed, _seal_context(owner)), comment=_comment(owner))

    def expiry(self, context: OperationContext) -> datetime | None:
        """Return when the host stops accepting the temporary key, or None if provd has removed it."""
        operation = context.operation

        def read(db: Db) -> datetime | None:
            if activity.has_in(db, operation.id, [Event.KEY_REMOVED]):
                return None
            retry = rejoins.of(db, context.host.id, operation.started_at)
            return retry.expires_at if retry is not None else key_expiry(db, operation)

        return context.store.read(read)


def add_key_command(key: KeyPair, at: datetime, lives: timedelta = KEY_LIVES) -> str:
    """Return the command that lets root log in with `key` for the time `lives`, and no longer.

    That counts from `at`, or from the host's own time if it is later.
    """
    script = files(__package__).joinpath("temporary_key.sh").read_text()
    return shell(script, key.public_line, str(int(at.timestamp())), str(int(lives.total_seconds())))


def key_expiry(db: Db, operation: Operation) -> datetime:
    """Return when the operation's key expires.

    That counts from the answer file, because a rebuild can wait for days before that.
    """
    answer = operations.answer(db, operation.id)
    return (answer.at if answer is not None else operation.started_at) + KEY_LIVES


def _comment(operation_id: OperationId) -> str:
    return f"provd-operation-{operation_id}"


def _seal_context(operation_id: OperationId) -> str:
    """Return the encryption context that makes a stored key valid for this operation only."""
    return f"operations/{operation_id}/key"
