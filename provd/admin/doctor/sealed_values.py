"""Finds the secrets in the database that the sealing key does not open, as after a restore without it.

It tells these from configuration backups that are damaged.
"""

from collections.abc import Sequence

from attrs import field, frozen

from provd.domain.checks import Check, ok, warning
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ContentDamaged, OtherSealingKey, StoreError
from provd.store.admin import settings as stored
from provd.store.baremetal import power
from provd.store.database import Db
from provd.store.host_os import config_backup, content
from provd.system.keys import RESTORE_KEY, Seal

NAME = "Database key"


@frozen(eq=False)
class SealedValues:
    """Checks that the encrypted values in the database can be read with the sealing key."""

    seal: Seal
    _archives: dict[int, bool] = field(init=False, factory=dict)
    """Whether each configuration backup of an earlier release opens. They are large and never change."""

    def check(self, db: Db) -> Check:
        """Return a warning that names the power passwords, configuration backups and settings that were
        encrypted with another key, or OK if there are none.
        """
        passwords = {
            host for host, context, sealed in power.all_passwords(db) if not self._opens(sealed, context)
        }
        settings = {
            host
            for host, history in config_backup.history_by_host(db).items()
            if self._has_other_key(db, history)
        }
        lost = {"power passwords": passwords, "configuration backups": settings}
        names = [f"the {what} of {', '.join(sorted(hosts))}" for what, hosts in lost.items() if hosts]
        names += [
            f"the secrets of {row.key}"
            for row in stored.everything(db)
            if row.sealed is not None and not self._opens(row.sealed, stored.seal_context(row.key))
        ]
        if not names:
            return ok(NAME, "It opens all power passwords and configuration backups.")
        return warning(
            NAME,
            f"provd cannot read {' and '.join(names)}: they were encrypted with another database key.",
            advice=f"{RESTORE_KEY}, and restart provd. If the key is lost, enter passwords and URLs again; "
            "the next rebuild of a node makes a new configuration backup.",
        )

    def check_damage(self, db: Db) -> Check | None:
        """Return a warning that names the damaged configuration backups, or None if no damage is known.

        `SavedFilesCleanup` searches for damage.
        """
        names = []
        for host, history in config_backup.history_by_host(db).items():
            ids = [backup.id for backup in history if backup.damaged]
            if history[0].tree is None and not self._has_other_key(db, history):
                ids += [] if self._archive_opens(db, history[0].id) else [history[0].id]
            names += [f"{backup_id} of {host}" for backup_id in ids]
        if not names:
            return None
        return warning(
            "Snapshots",
            f"These configuration backups are damaged: {', '.join(names)}. "
            "A replacement names what it cannot read.",
            advice="Check the disk of provd's machine, and run `provd host saved-settings HOST --take`.",
        )

    def _has_other_key(self, db: Db, history: Sequence[ConfigBackup]) -> bool:
        """Whether the newest configuration backup in `history` was encrypted with another sealing key.

        Earlier releases did not record the key. If such a backup does not open, an older one has to tell.
        """
        for backup in history:
            if backup.tree is None:
                if self._archive_opens(db, backup.id):
                    return False
                continue
            try:
                content.root(db, backup.tree, self.seal)
            except (ContentDamaged, OtherSealingKey) as exc:
                return isinstance(exc, OtherSealingKey)
            return False
        return True

    def _archive_opens(self, db: Db, backup_id: int) -> bool:
        """Whether the sealing key opens a configuration backup in the format of an earlier release.

        The result is cached.
        """
        if backup_id not in self._archives:
            files = config_backup.files(db, backup_id)
            self._archives[backup_id] = isinstance(files, int) or self._opens(*files)
        return self._archives[backup_id]

    def _opens(self, sealed: bytes, context: str) -> bool:
        """Whether the sealing key decrypts the value."""
        try:
            self.seal.open(sealed, context)
        except StoreError:
            return False
        return True
