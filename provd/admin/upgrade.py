"""The second stage of a migration: converts the files that need the sealing key or an ISO.

Each new file is written and verified before the old one goes, so provd can stop at any point. A file that
cannot be converted stays as it is, raises an alert, and is tried again.
"""

import json
import logging
from collections.abc import Awaitable, Callable, Iterable
from functools import partial
from importlib import import_module

import trio
from attrs import define, field

from provd.baremetal.images.library import ImageLibrary
from provd.domain.checks import Check, warning
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ContentDamaged, ProvdError
from provd.domain.text.wording import listed
from provd.host_os.config_backup.browse.diff_versions import MACHINE
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.config_backup.storage.tar import Entry, in_order, unpack
from provd.store.host_os import config_backup
from provd.system.keys import RESTORE_KEY

log = logging.getLogger("provd.store")

START_SECONDS = 30.0
"""How long a start waits for the configuration backups, which a resumed operation can need at once."""
RETRY_SECONDS = 600.0

_DRIVERS = "the drivers of an image"
_with_content_fields = import_module("provd.store.migrations.0103_old_forms").with_content_fields


@define(eq=False)
class Conversions:
    """Converts the configuration backups and the images of earlier releases."""

    backup_files: ConfigBackupFiles
    images: ImageLibrary
    _problems: dict[str, str] = field(init=False, factory=dict)
    """Why the last attempt has failed, by what it was to convert."""

    async def convert_backups(self) -> None:
        backups = {
            f"configuration backup {backup.id}": backup
            for backup in self.backup_files.store.read(config_backup.with_old_form)
        }
        # A backup can have expired since its failure.
        self._problems = {name: why for name, why in self._problems.items() if name in (*backups, _DRIVERS)}
        for name, backup in backups.items():
            await self._attempt(name, partial(self._convert, backup))

    async def serve(self) -> None:
        """Convert all that is left, and repeat that until nothing fails."""
        await self.convert_backups()
        await self._attempt(_DRIVERS, self.images.add_missing_drivers)
        # An operation can have copied an old backup meanwhile.
        while self._problems or any(self.backup_files.store.read(config_backup.with_old_form)):
            await trio.sleep(RETRY_SECONDS if self._problems else 0)
            await self.convert_backups()
            if _DRIVERS in self._problems:
                await self._attempt(_DRIVERS, self.images.add_missing_drivers)

    def check(self) -> Check | None:
        """Return a warning that names what provd could not convert, or None."""
        if not self._problems:
            return None
        return warning(
            "Upgrade",
            f"provd could not convert {listed(self._problems)} of an earlier release, and cannot use that "
            f"meanwhile: {next(iter(self._problems.values()))}. It keeps the old data, and tries again.",
            advice=f"Check the free space of the state directory. If the key is another one: {RESTORE_KEY}.",
        )

    async def _attempt(self, subject: str, convert: Callable[[], Awaitable[None]]) -> None:
        try:
            await convert()
        except (ProvdError, OSError) as exc:
            if subject not in self._problems:
                log.warning("cannot convert %s: %s", subject, exc)
            self._problems[subject] = str(exc)
        else:
            self._problems.pop(subject, None)

    async def _convert(self, backup: ConfigBackup) -> None:
        """Store a backup as a tree of chunks, with today's words for the contents of its disks."""
        files = self.backup_files
        tree = backup.tree
        if tree is not None and not await trio.to_thread.run_sync(self._has_old_words, backup):
            await files.store.write(partial(config_backup.set_tree, config_backup_id=backup.id, tree=tree))
            return
        old = await trio.to_thread.run_sync(lambda: files.load(self._entries(backup)))
        new = SystemFiles({**old.entries, **_converted_machine(old)})
        async with files.saving(new) as tree:
            if await trio.to_thread.run_sync(lambda: files.load(files.entries_of_tree(tree))) != new:
                raise ContentDamaged("its new copy differs from the old one")
            await files.store.write(partial(config_backup.set_tree, config_backup_id=backup.id, tree=tree))

    def _entries(self, backup: ConfigBackup) -> Iterable[tuple[str, Entry]]:
        """Return what a backup has, also if that is one tar.gz file, as up to 0.4. Blocks."""
        files = self.backup_files
        if backup.tree is not None:
            return files.entries_of_tree(backup.tree)
        read = partial(config_backup.sealed_archive, config_backup_id=backup.id)
        return in_order(unpack(files.seal.open(*trio.from_thread.run_sync(files.store.read, read))))

    def _has_old_words(self, backup: ConfigBackup) -> bool:
        """Whether the backup is whole, and its description of its machine needs a conversion. Blocks."""
        try:
            is_old = _converted_machine(SystemFiles(dict(self._entries(backup))))
            return bool(is_old and self.backup_files.load(self._entries(backup)).entries)
        except ContentDamaged:
            return False  # That has its own alert, and no further attempt would help.


def _converted_machine(system: SystemFiles) -> dict[str, Entry]:
    """Return the converted description of the machine by its path, or nothing if it needs no conversion."""
    text = system.read(MACHINE) or "{}"
    new = json.loads(text, object_hook=_with_content_fields)
    return {} if new == json.loads(text) else {MACHINE: Entry.of(json.dumps(new))}
