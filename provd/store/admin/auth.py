"""API tokens, one-time sign-in links and browser sessions.

Only hashes are stored. `provd/web/http/auth.py` defines the format and lifetime of the secrets.
"""

import sqlite3
from collections.abc import Iterable
from datetime import datetime, timedelta

from attrs import frozen

from provd.domain.activity import Event
from provd.domain.errors import Conflict, NotFound
from provd.domain.roles import Role
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.rows import from_row

TOKEN_COLUMNS = "id, name, role, created_at, expires_at, last_used_at, revoked_at"  # noqa: S105  # no token
SESSION_COLUMNS = "id, user, role, account, address, browser, created_at, last_seen_at"


@frozen(kw_only=True)
class Token:
    """An API token, without its secret."""

    id: int
    name: str
    role: Role
    created_at: datetime
    expires_at: datetime | None = None
    last_used_at: datetime | None = None
    revoked_at: datetime | None = None

    def state(self, at: datetime) -> str:
        """Return "valid", "expired" or "revoked", as of `at`."""
        if self.revoked_at is not None:
            return "revoked"
        return "expired" if self.expires_at is not None and self.expires_at <= at else "valid"


@frozen(kw_only=True)
class User:
    """The person who gets a session."""

    name: str = ""
    """Empty: the session has no name."""
    role: Role = Role.ADMIN
    account: str | None = None
    """The Proxmox VE account that has signed in. None for a link, whatever its name."""


@frozen(kw_only=True)
class BrowserSession:
    """A browser that is signed in."""

    id: int
    user: User
    address: str
    """The address that signed in."""
    browser: str
    created_at: datetime
    last_seen_at: datetime

    @property
    def name(self) -> str:
        """The user's name, or else the role and the number of the session."""
        return self.user.name or f"{self.user.role} (browser {self.id})"


# --- tokens ---


def add_token(
    db: Db,
    name: str,
    hash: bytes,
    at: datetime,
    *,
    role: Role = Role.ADMIN,
    expires_at: datetime | None = None,
) -> None:
    """Store an API token.

    Raises `Conflict` if a valid token has this name. A revoked or expired one with this name is replaced.
    """
    if any(token.name == name and token.state(at) == "valid" for token in tokens(db)):
        raise Conflict(f"the token {name!r} already exists. Revoke it first or use another name")
    db.execute("DELETE FROM tokens WHERE name = ?", (name,))
    db.execute(
        "INSERT INTO tokens (name, hash, role, created_at, expires_at) VALUES (?, ?, ?, ?, ?)",
        (name, hash, role, timestamp(at), timestamp(expires_at) if expires_at is not None else None),
    )


def replace_token(db: Db, name: str, hash: bytes, at: datetime) -> None:
    """Like `add_token`, but replaces an existing token with this name."""
    db.execute("DELETE FROM tokens WHERE name = ?", (name,))
    add_token(db, name, hash, at)


def tokens(db: Db) -> list[Token]:
    """Return all tokens, including revoked and expired ones, oldest first."""
    return [from_row(row, Token) for row in db.execute(f"SELECT {TOKEN_COLUMNS} FROM tokens ORDER BY id")]


def token_of(db: Db, hash: bytes) -> Token | None:
    """Return the token with this hash, or None. It may be revoked or expired: the caller must check."""
    row = db.execute(f"SELECT {TOKEN_COLUMNS} FROM tokens WHERE hash = ?", (hash,)).fetchone()
    return from_row(row, Token) if row is not None else None


def revoke_token(db: Db, name: str, at: datetime) -> None:
    """Mark a token as revoked. Raises `NotFound` if no active token has this name."""
    changed = db.execute(
        "UPDATE tokens SET revoked_at = ? WHERE name = ? AND revoked_at IS NULL", (timestamp(at), name)
    )
    if changed.rowcount == 0:
        raise NotFound(f"no active token {name!r} found")


def delete_token(db: Db, name: str) -> None:
    """Delete an active token, as if it had never existed."""
    db.execute("DELETE FROM tokens WHERE name = ? AND revoked_at IS NULL", (name,))


def touch_token(db: Db, token_id: int, at: datetime) -> None:
    """Record when the token was last used."""
    db.execute("UPDATE tokens SET last_used_at = ? WHERE id = ?", (timestamp(at), token_id))


# --- sign-in links ---


def add_link(db: Db, hash: bytes, at: datetime, expires_at: datetime, user: User) -> None:
    """Store a one-time sign-in link, and delete used and expired ones."""
    db.execute("DELETE FROM sign_in_links WHERE used_at IS NOT NULL OR expires_at <= ?", (timestamp(at),))
    db.execute(
        "INSERT INTO sign_in_links (hash, created_at, expires_at, user, role) VALUES (?, ?, ?, ?, ?)",
        (hash, timestamp(at), timestamp(expires_at), user.name, user.role),
    )


def use_link(db: Db, hash: bytes, at: datetime) -> User | None:
    """Mark a sign-in link as used, and return its user.

    None if it does not exist, was used before, or has expired.
    """
    row = db.execute(
        """UPDATE sign_in_links SET used_at = :at
            WHERE hash = :hash AND used_at IS NULL AND expires_at > :at RETURNING user, role""",
        {"hash": hash, "at": timestamp(at)},
    ).fetchone()
    return User(name=row["user"], role=Role(row["role"])) if row is not None else None


def links_longer_than(db: Db, lifetime: timedelta) -> list[bytes]:
    """Return the hashes of the unused sign-in links that were created with more than this lifetime."""
    rows = db.execute("SELECT hash, created_at, expires_at FROM sign_in_links WHERE used_at IS NULL")
    return [
        row["hash"]
        for row in rows
        if parse_timestamp(row["expires_at"]) - parse_timestamp(row["created_at"]) > lifetime
    ]


def delete_links(db: Db, hashes: Iterable[bytes]) -> None:
    db.executemany("DELETE FROM sign_in_links WHERE hash = ?", [(hash,) for hash in hashes])


# --- sessions ---


def was_used(db: Db) -> bool:
    """Whether anybody has signed in, as far as the activity log goes back."""
    query = "SELECT EXISTS (SELECT 1 FROM sessions) OR EXISTS (SELECT 1 FROM activity WHERE event = ?)"
    return bool(db.execute(query, (Event.ACCESS_SIGNED_IN,)).fetchone()[0])


def add_session(
    db: Db, hash: bytes, at: datetime, user: User, address: str = "", browser: str = ""
) -> BrowserSession:
    row = db.execute(
        f"""INSERT INTO sessions (hash, user, role, account, address, browser, created_at, last_seen_at)
            VALUES (:hash, :user, :role, :account, :address, :browser, :at, :at)
            RETURNING {SESSION_COLUMNS}""",
        {
            "hash": hash,
            "user": user.name,
            "role": user.role,
            "account": user.account,
            "address": address,
            "browser": browser,
            "at": timestamp(at),
        },
    ).fetchone()
    return _session(row)


def sessions(db: Db) -> list[BrowserSession]:
    """Return all sessions, including expired ones, oldest first."""
    return [_session(row) for row in db.execute(f"SELECT {SESSION_COLUMNS} FROM sessions ORDER BY id")]


def session(db: Db, hash: bytes) -> BrowserSession | None:
    """Return the session with this hash, even if it has expired, or None."""
    row = db.execute(f"SELECT {SESSION_COLUMNS} FROM sessions WHERE hash = ?", (hash,)).fetchone()
    return _session(row) if row is not None else None


def touch_session(db: Db, hash: bytes, at: datetime) -> None:
    """Record when the session was last seen."""
    db.execute("UPDATE sessions SET last_seen_at = ? WHERE hash = ?", (timestamp(at), hash))


def end_session(db: Db, session_id: int) -> BrowserSession:
    """Delete a session and return it. Raises `NotFound`."""
    row = db.execute(
        f"DELETE FROM sessions WHERE id = ? RETURNING {SESSION_COLUMNS}", (session_id,)
    ).fetchone()
    if row is None:
        raise NotFound(f"there is no session {session_id}")
    return _session(row)


def sign_out_everyone(db: Db) -> None:
    """Delete all sessions and sign-in links. API tokens stay."""
    db.execute("DELETE FROM sessions")
    db.execute("DELETE FROM sign_in_links")


def forget_sessions(db: Db, *, created_before: datetime, seen_before: datetime) -> None:
    """Delete the sessions that are too old or have been idle for too long."""
    db.execute(
        "DELETE FROM sessions WHERE created_at < ? OR last_seen_at < ?",
        (timestamp(created_before), timestamp(seen_before)),
    )


def _session(row: sqlite3.Row) -> BrowserSession:
    return from_row(
        row, BrowserSession, user=User(name=row["user"], role=Role(row["role"]), account=row["account"])
    )
