"""The roles of Proxmox VE accounts, and the certificates of the cluster that they belong to.

Proxmox VE gives a cluster no unique id. So provd recognizes it by the certificates that it has listed.
"""

from collections.abc import Iterable

from provd.domain.accounts import ROOT
from provd.domain.roles import Role
from provd.store.database import Db


def roles(db: Db) -> dict[str, Role]:
    """By account, with root@pam first. Empty without a cluster."""
    if not certificates(db):
        return {}
    rows = db.execute("SELECT name, role FROM accounts ORDER BY name")
    return {ROOT: Role.ADMIN} | {row["name"]: Role(row["role"]) for row in rows}


def put(db: Db, name: str, role: Role) -> None:
    """Its open sessions get the role too."""
    db.execute("INSERT OR REPLACE INTO accounts (name, role) VALUES (?, ?)", (name, role))
    db.execute("UPDATE sessions SET role = ? WHERE account = ?", (role, name))


def remove(db: Db, name: str) -> None:
    """Its sessions end."""
    db.execute("DELETE FROM accounts WHERE name = ?", (name,))
    db.execute("DELETE FROM sessions WHERE account = ?", (name,))


def sign_out(db: Db) -> None:
    """End the sessions of all accounts."""
    db.execute("DELETE FROM sessions WHERE account IS NOT NULL")


def certificates(db: Db) -> frozenset[str]:
    return frozenset(row["fingerprint"] for row in db.execute("SELECT fingerprint FROM cluster_certificates"))


def add_certificates(db: Db, fingerprints: Iterable[str]) -> None:
    """The same cluster has listed them."""
    db.executemany("INSERT OR IGNORE INTO cluster_certificates VALUES (?)", [(one,) for one in fingerprints])


def renew_certificate(db: Db, old: str, new: str) -> None:
    """A node has confirmed that it has replaced its certificate."""
    if old in certificates(db):
        add_certificates(db, [new])


def belong_to(db: Db, fingerprint: str) -> bool:
    """Whether the accounts are those of the cluster with this certificate. Empty: provd has no cluster."""
    known = certificates(db)
    return fingerprint in known if fingerprint else not known


def follow_cluster(db: Db, fingerprint: str) -> None:
    """provd now has the cluster with this certificate, or none. Another cluster inherits nothing."""
    if not belong_to(db, fingerprint):
        db.execute("DELETE FROM accounts")
        sign_out(db)
        db.execute("DELETE FROM cluster_certificates")
        add_certificates(db, filter(None, [fingerprint]))
