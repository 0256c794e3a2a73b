"""Finds the secrets in the database that the sealing key does not open, as after a restore without it.

It tells these from snapshots that are damaged.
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
    seal: Seal
    _archives: dict[int, bool] = field(init=False, factory=dict)
    """Whether each snapshot of an earlier release opens. They are large and never change."""

    def check(self, db: Db) -> Check:
        passwords = {
            host for host, context, sealed in power.all_passwords(db) if not self._opens(sealed, context)
        }
        settings = {
            host
            for host, history in config_backup.history_by_host(db).items()
            if self._has_other_key(db, history)
        }
        lost = {"power passwords": passwords, "saved settings": settings}
        names = [f"the {what} of {', '.join(sorted(found))}" for what, found in lost.items() if found]
        names += [
            f"the secrets of {one.key}"
            for one in stored.everything(db)
            if one.sealed is not None and not self._opens(one.sealed, stored.seal_context(one.key))
        ]
        if not names:
            return ok(NAME, "It opens all power passwords and saved settings.")
        return warning(
            NAME,
            f"provd cannot read {' and '.join(names)}: they were encrypted with another database key.",
            advice=f"{RESTORE_KEY}, and restart provd. If the key is lost, enter passwords and URLs again; "
            "the next rebuild of a node saves its settings again.",
        )

    def check_damage(self, db: Db) -> Check | None:
        """None: no damage is known. `Upkeep` looks for it."""
        names = []
        for host, history in config_backup.history_by_host(db).items():
            ids = [one.id for one in history if one.damaged]
            if history[0].tree is None and not self._has_other_key(db, history):
                ids += [] if self._archive_opens(db, history[0].id) else [history[0].id]
            names += [f"{one} of {host}" for one in ids]
        if not names:
            return None
        return warning(
            "Snapshots",
            f"These saved settings are damaged: {', '.join(names)}. A replacement names what it cannot read.",
            advice="Check the disk of provd's machine, and run `provd host saved-settings HOST --take`.",
        )

    def _has_other_key(self, db: Db, history: Sequence[ConfigBackup]) -> bool:
        """Of the newest one. Earlier releases did not record the key, so there an older one has to tell."""
        for snapshot in history:
            if snapshot.tree is None:
                if self._archive_opens(db, snapshot.id):
                    return False
                continue
            try:
                content.root(db, snapshot.tree, self.seal)
            except (ContentDamaged, OtherSealingKey) as exc:
                return isinstance(exc, OtherSealingKey)
            return False
        return True

    def _archive_opens(self, db: Db, snapshot_id: int) -> bool:
        if snapshot_id not in self._archives:
            files = config_backup.files(db, snapshot_id)
            self._archives[snapshot_id] = isinstance(files, int) or self._opens(*files)
        return self._archives[snapshot_id]

    def _opens(self, sealed: bytes, context: str) -> bool:
        try:
            self.seal.open(sealed, context)
        except StoreError:
            return False
        return True
