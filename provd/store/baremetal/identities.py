"""The identity of each host's machine."""

import sqlite3
from collections.abc import Callable, Iterator
from functools import lru_cache

from provd.domain.baremetal.identity import HostIdentity, Identity, Question
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostId
from provd.store import hosts
from provd.store.database import ROWS_KNOWN, Db
from provd.store.json_columns import from_json, to_json

Waiting = tuple[Host, Question, Identity, Identity | None]
"""A host, the question, the machine that it is about, and the known machine."""


def get(db: Db, host_id: HostId) -> HostIdentity:
    """Return what is known about the host's machine. The identity is empty if nothing is stored."""
    row = db.execute("SELECT * FROM identities WHERE host_id = ?", (host_id,)).fetchone()
    return _identity_from_row(row) if row is not None else HostIdentity()


def put(db: Db, host_id: HostId, identity: HostIdentity) -> None:
    db.execute(
        """INSERT OR REPLACE INTO identities (host_id, known, confirmed, undecided, trusts_first)
           VALUES (?, ?, ?, ?, ?)""",
        (
            host_id,
            _text(identity.known),
            identity.confirmed,
            _text(identity.undecided),
            identity.trusts_first,
        ),
    )


def update(db: Db, host_id: HostId, step: Callable[[HostIdentity], HostIdentity]) -> HostIdentity:
    """Apply `step` to the host's identity, then store and return the result."""
    identity = step(get(db, host_id))
    put(db, host_id, identity)
    return identity


def everyone(db: Db) -> dict[HostId, HostIdentity]:
    """Return the stored identities by host."""
    return {HostId(row["host_id"]): _identity_from_row(row) for row in db.execute("SELECT * FROM identities")}


def undecided(db: Db) -> dict[HostId, HostIdentity]:
    """Return the identities of the hosts with a machine that is not confirmed."""
    rows = db.execute("SELECT * FROM identities WHERE undecided IS NOT NULL ORDER BY host_id")
    return {HostId(row["host_id"]): _identity_from_row(row) for row in rows}


def questions(db: Db, must_confirm: Callable[[Host], bool]) -> Iterator[Waiting]:
    """Yield each host whose unconfirmed machine waits for the decision of an operator."""
    for host_id, identity in undecided(db).items():
        host = hosts.get(db, host_id)
        question = identity.question(host.state, must_confirm=must_confirm(host))
        if question is not None and identity.undecided is not None:
            yield host, question, identity.undecided, identity.known


def decide(db: Db, host_id: HostId, key: str, *, accept: bool) -> Identity:
    """Accept the undecided machine as this host, or forget it, and return that machine.

    Raises `Conflict` if it is not `key`.
    """
    before = get(db, host_id)
    machine = before.undecided
    if machine is None or machine.key != key:
        raise Conflict("this machine no longer waits for a decision: reload the page")
    put(
        db,
        host_id,
        HostIdentity(
            known=machine if accept else before.known,
            confirmed=accept or before.confirmed,
            trusts_first=before.trusts_first,
        ),
    )
    return machine


def _text(identity: Identity | None) -> str | None:
    return to_json(identity) if identity is not None else None


@lru_cache(maxsize=ROWS_KNOWN)
def _identity_from_row(row: sqlite3.Row) -> HostIdentity:
    def parsed(text: str | None) -> Identity | None:
        return from_json(text, Identity) if text is not None else None

    return HostIdentity(
        known=parsed(row["known"]),
        confirmed=bool(row["confirmed"]),
        undecided=parsed(row["undecided"]),
        trusts_first=bool(row["trusts_first"]),
    )
