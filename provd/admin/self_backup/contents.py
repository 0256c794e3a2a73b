"""Writes a backup of provd: the database, the sealing key, the YAML files and the credentials."""

import json
import os
from collections.abc import Iterator, Mapping
from contextlib import closing, suppress
from datetime import datetime
from pathlib import Path
from shutil import disk_usage

import trio
from attrs import frozen

from provd.admin.self_backup.file_format import BadCopy, Summary, verify, write_copy
from provd.admin.self_backup.file_settings import file_settings
from provd.admin.self_backup.key import CopyKey
from provd.admin.settings.settings import Settings
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.errors import ConfigError, StoreError
from provd.domain.text.wording import size
from provd.monitoring.notifications.notifier import Notifier
from provd.proxmox.access import ClusterAccess
from provd.proxmox.credentials.files import credentials_dir
from provd.store.backup import back_up
from provd.store.database import Store, connect
from provd.system.keys import CREDENTIAL_NAME, STATE_FILE_NAME, Seal
from provd.system.small_files import error_reason, read_file

DATABASE = "provd.db"
MANIFEST = "manifest.json"
FILES = "files"
LARGEST_FILE = 16 << 20
SPARE = 64 << 20
"""Bytes that stay free on provd's own disk."""


def require_free_space(directory: Path, needed: int) -> None:
    """Raise `StoreError` unless the directory has `needed` bytes free, plus `SPARE`."""
    if (free := disk_usage(directory).free) < needed + SPARE:
        raise StoreError(f"{directory} has {size(free)} free, but needs {size(needed + SPARE)}")


@frozen(eq=False)
class Contents:
    """The parts of the running provd from which a backup is made."""

    config: Config
    environ: Mapping[str, str]
    settings: Settings
    server_types: ServerTypes
    notifier: Notifier
    access: ClusterAccess
    store: Store
    seal: Seal

    @property
    def version(self) -> str:
        """A text that changes whenever a YAML file does: their modification times."""
        paths = (self.config.source, self.server_types.path)
        return " ".join(str(path.stat().st_mtime_ns) for path in paths if path.is_file())

    async def write(self, target: Path, key: CopyKey, at: datetime) -> None:
        """Write an encrypted backup of provd to `target` and verify it.

        It uses the directory of `target` for its work. Raises `StoreError`.
        """
        ssh_key = self.access.credentials.key
        summary = Summary(
            taken_at=at, cluster=self.access.cluster_name, ssh_key=ssh_key.seed if ssh_key else b""
        )
        database = target.with_name(DATABASE)

        def write(manifest: bytes) -> None:
            """Dump the database, write the encrypted backup with the other files, and verify it.

            It blocks.
            """
            stored = self.store.path.parent.glob(f"{self.store.path.name}*")
            require_free_space(target.parent, 2 * sum(path.stat().st_size for path in stored))
            # With a connection of its own, because this takes seconds for a long history.
            with closing(connect(self.store.path)) as db:
                back_up(db, database)
            files = {STATE_FILE_NAME: self.seal.master, MANIFEST: manifest, **dict(self._files())}
            with target.open("wb") as file:
                write_copy(file, key, summary, {DATABASE: database, **files})
            database.unlink()
            verify(target, key)

        try:
            await trio.to_thread.run_sync(write, self._manifest())
        except (OSError, BadCopy, ConfigError) as exc:
            raise StoreError(f"provd cannot create a backup: {exc}") from exc

    def _manifest(self) -> bytes:
        """Return the JSON manifest of a backup: the address and token for the cluster, and the settings that
        the YAML files set.
        """
        known = self.access.credentials
        section = self.access.section
        values, only_in_files = file_settings(
            self.settings.layers, self.config, self.server_types, self.notifier, credentials_dir(self.environ)
        )
        manifest = {
            "address": str(section.existing_node or ""),
            "fingerprint": section.join_fingerprint,
            "token": known.token.text.reveal() if known.token else "",
            "has_password": known.password is not None,
            "settings": values,
            "only_in_files": only_in_files,
        }
        return json.dumps(manifest, indent=2).encode()

    def _files(self) -> Iterator[tuple[str, bytes]]:
        """Yield the archive name and content of each YAML file, script and credential file.

        Each is under its own path below `FILES`. Raises `ConfigError` for one that exists and cannot be read.
        """
        named = self.config.credentials
        paths = [
            self.config.source,
            self.server_types.path,
            *self.server_types.path.parent.glob("scripts/*"),
            named.cluster_password_file,
            named.cluster_token_file,
            named.cluster_ssh_key_file,
            named.infrastructure_token_file,
            *(
                file
                for target in self.config.notify.values()
                for file in (target.url_file, target.secret_file)
            ),
            *(
                getattr(driver, "password_file", None)
                for server_type in self.server_types.from_file.values()
                for driver in server_type.power
            ),
        ]
        if (directory := credentials_dir(self.environ)) is not None:
            paths += [path for path in directory.iterdir() if path.name != CREDENTIAL_NAME]
        for path in {Path(os.path.abspath(file)) for file in paths if file is not None and not file.is_dir()}:
            try:
                with suppress(FileNotFoundError):
                    yield f"{FILES}{path}", read_file(path, LARGEST_FILE)
            except (OSError, ValueError) as exc:
                raise ConfigError(f"{path} cannot be read: {error_reason(exc)}") from exc
