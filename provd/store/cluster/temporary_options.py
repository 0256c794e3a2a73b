"""The temporary options that provd has to undo. Each guest with some is an unfinished step of a host."""

from collections.abc import Iterable

from attrs import astuple

from provd.domain.cluster.temporary_options import TemporaryOption
from provd.domain.hosts import HostId
from provd.domain.text.wording import capitalized
from provd.store import unfinished_steps
from provd.store.database import Db
from provd.store.guests import known_guests


def by_guest(db: Db) -> dict[int, list[TemporaryOption]]:
    options: dict[int, list[TemporaryOption]] = {}
    for vmid, *values in db.execute("SELECT vmid, key, name, value, original FROM temporary_options"):
        options.setdefault(vmid, []).append(TemporaryOption(*values))
    return options


def add(db: Db, host_id: HostId, vmid: int, options: Iterable[TemporaryOption]) -> None:
    """Record options before they are set. An earlier record stays, because it has the owner's value."""
    rows = [(vmid, *astuple(option)) for option in options]
    db.executemany("INSERT OR IGNORE INTO temporary_options VALUES (?, ?, ?, ?, ?)", rows)
    names = " and ".join(map(str, by_guest(db)[vmid]))
    guest = capitalized(known_guests.label(db, vmid))
    message = f"{guest} may still have {names}. provd undoes that as soon as it can change the guest."
    unfinished_steps.put(db, host_id, _step(vmid), message)


def forget(db: Db, vmid: int) -> None:
    """Delete the records of a guest's temporary options, and their unfinished step."""
    db.execute("DELETE FROM temporary_options WHERE vmid = ?", (vmid,))
    db.execute("DELETE FROM leftovers WHERE step = ?", (_step(vmid),))


def is_in_use(db: Db, vmid: int) -> bool:
    """Whether an operation runs on the host for which the guest has got its options."""
    query = "SELECT 1 FROM leftovers JOIN operations USING (host_id) WHERE step = ? AND outcome IS NULL"
    return db.execute(query, (_step(vmid),)).fetchone() is not None


def _step(vmid: int) -> str:
    """Return the name of the unfinished step for a guest's temporary options."""
    return f"options_{vmid}"
