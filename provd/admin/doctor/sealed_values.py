"""Finds the secrets in the database that the sealing key does not open, as after a restore without it.

It tells these from configuration backups that are damaged.
"""

from collections.abc import Sequence

from attrs import frozen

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
        """Whether the newest converted backup in `history` was encrypted with another sealing key."""
        try:
            for tree in [backup.tree for backup in history if backup.tree is not None][:1]:
                content.root(db, tree, self.seal)
        except (ContentDamaged, OtherSealingKey) as exc:
            return isinstance(exc, OtherSealingKey)
        return False

    def _opens(self, sealed: bytes, context: str) -> bool:
        """Whether the sealing key decrypts the value."""
        try:
            self.seal.open(sealed, context)
        except StoreError:
            return False
        return True
