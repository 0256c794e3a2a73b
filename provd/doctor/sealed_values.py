"""Finds the secrets in the database that the sealing key does not open, as after a restore without it."""

from attrs import field, frozen

from provd.domain.checks import Check, ok, warning
from provd.domain.errors import StoreError
from provd.store import settings as stored
from provd.store.cluster import snapshots
from provd.store.database import Db
from provd.store.machines import power
from provd.system.keys import RESTORE_KEY, Seal

NAME = "Sealing key"


@frozen(eq=False)
class SealedValues:
    seal: Seal
    _archives: dict[int, bool] = field(init=False, factory=dict)
    """Whether each opens. They are large and never change."""

    def check(self, db: Db) -> Check:
        passwords = {
            host for host, context, sealed in power.all_passwords(db) if not self._opens(sealed, context)
        }
        settings = {
            host for host, one in snapshots.newest_by_host(db).items() if not self._archive_opens(db, one)
        }
        lost = {"power passwords": passwords, "saved settings": settings}
        names = [f"the {what} of {', '.join(sorted(hosts))}" for what, hosts in lost.items() if hosts]
        names += [
            f"the secrets of {one.key}"
            for one in stored.everything(db)
            if one.sealed is not None and not self._opens(one.sealed, stored.seal_context(one.key))
        ]
        if not names:
            return ok(NAME, "It opens all power passwords and saved settings.")
        return warning(
            NAME,
            f"provd cannot read {' and '.join(names)}: they were encrypted with another sealing key.",
            advice=f"{RESTORE_KEY}, and restart provd. If the key is lost, enter passwords and URLs again; "
            "the next rebuild of a member saves its settings again.",
        )

    def _archive_opens(self, db: Db, snapshot_id: int) -> bool:
        if snapshot_id not in self._archives:
            try:
                self._archives[snapshot_id] = bool(snapshots.archive(db, snapshot_id, self.seal))
            except StoreError:
                self._archives[snapshot_id] = False
        return self._archives[snapshot_id]

    def _opens(self, sealed: bytes, context: str) -> bool:
        try:
            self.seal.open(sealed, context)
        except StoreError:
            return False
        return True
