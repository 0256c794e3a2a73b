"""Restores provd from a backup while the daemon runs. Nothing is replaced before the backup is verified."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from tempfile import TemporaryDirectory

import trio
from attrs import define, field, frozen

from provd.admin.self_backup import swap
from provd.admin.self_backup.contents import DATABASE, Contents, require_free_space
from provd.admin.self_backup.file_format import BadCopy, OtherKey, Summary, owner_of, unpack
from provd.admin.self_backup.history import BackupHistory
from provd.admin.self_backup.key import FIELD, CopyKey, KeyText, parse_recovery_key
from provd.admin.self_backup.prepare_restore import UnpackedBackup
from provd.admin.self_backup.search import sources_without_quorum
from provd.admin.self_backup.sources import BackupSources, Fetched
from provd.admin.self_backup.write import BackupWriter
from provd.cluster.connect.connect import ClusterConnector, ConnectRequest
from provd.domain.errors import (
    ClusterFailed,
    Conflict,
    Invalid,
    OutsideFailed,
    Refused,
    StoreDamaged,
    StoreError,
)
from provd.proxmox.credentials.files import credentials_dir
from provd.store.cluster import nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.database import now, open_store
from provd.system.keys import CREDENTIAL_NAME, STATE_FILE_NAME, KeyPair
from provd.system.small_files import exists

LOGIN_SECONDS = 30.0


@frozen(kw_only=True)
class RestoreRequest:
    recovery_key: KeyText
    """Or the whole file that has it."""
    login: ConnectRequest | None = None
    """For a provd that is not connected yet. It also works without quorum."""
    uploaded: bool = False
    """Use the uploaded file instead of the backups on the nodes."""
    replace: bool = False
    """Also if this provd has hosts, a history or backups of its own."""


@frozen(kw_only=True)
class Restored:
    at: datetime
    taken_at: datetime
    source: str
    notes: Sequence[str]


@frozen(kw_only=True)
class _Found:
    """Where the backups for a restore are, and which cluster provd has reached."""

    sources: BackupSources | None = None
    """The places with backups, or None if the owner has uploaded a file."""
    cluster: str = ""
    """The name of the cluster that provd has reached."""
    contact: KnownNode | None = None


@define(eq=False)
class Restorer:
    """Receives or fetches a backup of provd, and replaces the present state with it."""

    contents: Contents
    copies: BackupWriter
    connector: ClusterConnector
    _is_decided: bool = field(init=False, default=False)

    @property
    def _work(self) -> Path:
        """The directory for temporary files, which the next start deletes."""
        return swap.work_dir(self.contents.config.paths.state_dir)

    async def receive(self, offset: int, data: bytes) -> int:
        """Append a piece to the uploaded backup file, and return the file's size.

        Offset 0 begins a new file. Raises `Conflict` and `StoreError`.
        """
        path = trio.Path(self._work / "upload")
        async with self.copies.lock:
            if offset and (not await path.exists() or (await path.stat()).st_size != offset):
                raise Conflict("the upload was interrupted. Begin it again")
            require_free_space(self._work, offset + 2 * len(data))
            async with await path.open("ab" if offset else "wb") as file:
                await file.write(data)
        return offset + len(data)

    async def restore(self, request: RestoreRequest, by: str, busy: Callable[[], str]) -> Restored:
        """Fetch, verify and prepare a backup, and make the daemon start again with its state.

        `busy` says what would be interrupted. Raises `Refused`, `OutsideFailed` and `StoreError`. After an
        error, nothing has changed except perhaps a new connection to the cluster.
        """
        key = parse_recovery_key(request.recovery_key)
        async with self.copies.lock:
            self._require_idle(busy)
            try:
                with TemporaryDirectory(dir=self._work) as work:
                    adoption = await self._choose(await self._find(request, key, by), key, Path(work), by)
                    notes = await adoption.prepare(replace=request.replace)
                    self._place_sealing_key(adoption.unpacked / STATE_FILE_NAME)
                    # No other task runs from here on.
                    self._require_idle(busy)
                    swap.commit(adoption.unpacked, swap.kept_dir(self._work.parent, adoption.at))
                    self._is_decided = True
                    self.contents.settings.request_rebuild()
            except StoreDamaged as exc:
                raise Conflict(f"this provd cannot use the backup: {exc}") from exc
            except OSError as exc:
                raise StoreError(f"provd cannot prepare the backup, nothing has changed: {exc}") from exc
        taken_at = adoption.summary.taken_at
        return Restored(at=adoption.at, taken_at=taken_at, source=adoption.source, notes=notes)

    def _require_idle(self, busy: Callable[[], str]) -> None:
        """Raise `Conflict` if `busy` names running work, or another restore is about to take effect."""
        what = "the end of another recovery" if self._is_decided else busy()
        if what:
            raise Conflict(f"a recovery has to wait for {what}")

    async def _find(self, request: RestoreRequest, key: CopyKey, by: str) -> _Found:
        """Return where this request's backups are: in the upload, or on the nodes and in the directory.

        With a login, it first connects the cluster, or without quorum uses the SSH key in a backup's header.
        Raises `Conflict` if there is no file or no access.
        """
        access = self.contents.access
        upload = self._work / "upload"
        if request.uploaded and not exists(upload):
            raise Conflict("no file was uploaded")
        if request.login is not None and access.credentials.key is None:
            async with self.connector.log_in(request.login) as login:
                if login.status.quorate:
                    await self.connector.connect(login, by)
                else:
                    name = login.status.name or ""
                    contact = login.cluster_node(now())
                    if request.uploaded:
                        return _Found(cluster=name, contact=contact)
                    sources = await sources_without_quorum(login, key, self.contents.config.ssh)
                    return _Found(sources=sources, cluster=name, contact=contact)
        if request.uploaded:
            return _Found(cluster=access.cluster_name)
        state = self.copies.state
        if not state.is_outdated and (not access.exists or access.credentials.key is None):
            raise Conflict("provd has no access to a cluster. Give the address of a node, or a file")
        if access.exists:
            try:
                await self.copies.connection.api_client()  # It learns the other nodes.
            except ClusterFailed:
                if not state.is_outdated:  # Its API token may be outdated too, and SSH is enough.
                    raise
        sources = BackupSources(self.copies.admin.open_node, self.copies.nodes, state.directory)
        return _Found(sources=sources, cluster=access.cluster_name)

    async def _choose(self, found: _Found, key: CopyKey, work: Path, by: str) -> UnpackedBackup:
        """Unpack the backup to restore: the uploaded file, or else the newest usable one.

        An outdated state gives way to the backups that it has not written, whatever their names say.
        """
        if (sources := found.sources) is None:
            return await self._unpack(found, None, key, work / "state", by)

        async def take(name: str, newer_than: BackupHistory | None) -> tuple[Fetched, UnpackedBackup]:
            """Fetch the newest usable backup, and unpack it into the work folder `name`."""
            fetched = await sources.fetch_newest(key, work / "copy", newer_than)
            return fetched, await self._unpack(found, fetched, key, work / name, by)

        fetched, adoption = await take(
            "state", self.copies.history if self.copies.state.is_outdated else None
        )
        if not self.copies.state.is_outdated:
            with open_store(adoption.unpacked / DATABASE) as store:
                history = store.read(lambda db: BackupHistory.read(db, owner_of(fetched.name)))
            if history.state.is_outdated:
                with suppress(Refused):  # The recovered provd goes on offering them.
                    _, adoption = await take("newer", history)
        return adoption

    async def _unpack(
        self, found: _Found, fetched: Fetched | None, key: CopyKey, directory: Path, by: str
    ) -> UnpackedBackup:
        """Unpack the fetched backup, or else the uploaded file, into `directory`.

        Raises `Invalid` if it is unusable, and `Conflict` if it is for another cluster.
        """
        await trio.Path(directory).mkdir(mode=0o700)
        file = fetched.file if fetched else self._work / "upload"
        try:
            summary = await trio.to_thread.run_sync(unpack, file, key, directory)
        except BadCopy as exc:
            field = FIELD if isinstance(exc, OtherKey) else "file"
            raise Invalid(f"provd cannot use this file: {exc}", field) from exc
        if found.cluster and summary.cluster not in ("", found.cluster):
            raise Conflict(
                f"the backup is for the cluster {summary.cluster}, but provd has reached {found.cluster}"
            )
        is_from_node = (
            fetched is not None and found.sources is not None and fetched.place != found.sources.share
        )
        if not is_from_node and not (found.cluster and summary.cluster):
            await self._require_same_system(found, summary, directory)
        return UnpackedBackup(
            present=self.contents,
            unpacked=directory,
            summary=summary,
            source=fetched.place if fetched else "a file",
            skipped=fetched.skipped if fetched else [],
            passed=fetched.passed if fetched else [],
            contact=found.contact,
            at=now(),
            by=by,
        )

    async def _require_same_system(self, found: _Found, summary: Summary, directory: Path) -> None:
        """Raise `Conflict` if provd has reached other nodes than those of the backup in `directory`.

        A standalone node has no cluster name, and a new installation can have its host name and address.
        """
        access = self.contents.access
        reached = (
            [found.contact] if found.contact else self.copies.connection.remembered() if access.exists else []
        )
        with open_store(directory / DATABASE) as store:
            known = {node.fingerprint for node in store.read(nodes.everyone)}
        if not known or not reached or any(node.fingerprint in known for node in reached):
            return
        node = reached[0]
        key = KeyPair(summary.ssh_key, "of the former provd") if summary.ssh_key else None
        try:
            with trio.fail_after(LOGIN_SECONDS):  # Only its certificate may be new.
                if key is not None and await self.connector.verifier.accepts_key(node, key):
                    return
            problem = f"the backup is not for the system on {node.name}, which refuses its SSH key"
        except (OutsideFailed, trio.TooSlowError) as exc:
            cause = str(exc) or "no response"
            problem = f"provd cannot tell whether the backup is for {node.name} ({cause}), so try again"
        if found.contact:
            first = "give no address of a node"
        elif access.created:
            first = "run `provd cluster disconnect`"
        else:
            first = "remove proxmox.existing_node from the configuration, and restart provd"
        raise Conflict(
            f"{problem}. The backup does not know its certificate",
            advice=[
                f"If Proxmox VE was installed there again, {first}. Then recover from a file, and bring the "
                f"node back with `provd host replace NAME --onto {node.address}`"
            ],
        )

    def _place_sealing_key(self, copied: Path) -> None:
        """Delete the backup's sealing key file if a systemd credential has the same key. Raises `Conflict` if
        it has another.

        A systemd credential wins over the file, and provd cannot change it.
        """
        directory = credentials_dir(self.contents.environ)
        if directory is None or not exists(directory / CREDENTIAL_NAME):
            return
        if copied.read_bytes() != self.contents.seal.master:
            raise Conflict(
                f"the backup has its own database key. Remove the credential {CREDENTIAL_NAME} from the "
                "systemd "
                "unit, restart provd, and recover again"
            )
        copied.unlink()
