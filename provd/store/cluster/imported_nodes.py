"""The nodes that have had a host. If an operator has removed it, provd does not import them again."""

from collections.abc import Iterable

from provd.store.database import Db


def names(db: Db) -> set[str]:
    """Return the names of the nodes that have had a host, in lower case."""
    return {row["name"] for row in db.execute("SELECT name FROM hosted_members")}


def replace_all(db: Db, nodes: Iterable[str]) -> None:
    db.execute("DELETE FROM hosted_members")
    db.executemany("INSERT INTO hosted_members (name) VALUES (?)", [(name,) for name in nodes])
