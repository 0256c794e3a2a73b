"""provd's user in the cluster, and the token that has replaced one from a file."""

from provd.store.database import Db


def user(db: Db) -> str | None:
    """Return provd's user in the cluster, or None if that is derived from the sealing key.

    A recovered provd shares that key with the former one.
    """
    name: str | None = db.execute("SELECT user FROM own_access").fetchone()[0]
    return name


def set_user(db: Db, name: str) -> None:
    db.execute("UPDATE own_access SET user = ?", (name,))


def sealed_token(db: Db) -> bytes | None:
    """Return the encrypted API token that has replaced the one from a file, or None."""
    sealed: bytes | None = db.execute("SELECT sealed_token FROM own_access").fetchone()[0]
    return sealed


def set_sealed_token(db: Db, sealed: bytes | None) -> None:
    db.execute("UPDATE own_access SET sealed_token = ?", (sealed,))
