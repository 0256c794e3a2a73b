"""The roles of Proxmox VE accounts, and the certificates of the cluster that they belong to.

Proxmox VE gives a cluster no unique id. So provd recognizes it by the certificates that it has listed.
"""

from collections.abc import Iterable

from provd.domain.accounts import ROOT
from provd.domain.roles import Role
from provd.store.database import Db


def roles(db: Db) -> dict[str, Role]:
    """Return the role of each account, with root@pam first. Empty without a cluster."""
    if not certificates(db):
        return {}
    rows = db.execute("SELECT name, role FROM accounts ORDER BY name")
    return {ROOT: Role.ADMIN} | {row["name"]: Role(row["role"]) for row in rows}


def put(db: Db, name: str, role: Role) -> None:
    """Set the role of an account, and of its open sessions."""
    db.execute("INSERT OR REPLACE INTO accounts (name, role) VALUES (?, ?)", (name, role))
    db.execute("UPDATE sessions SET role = ? WHERE account = ?", (role, name))


def remove(db: Db, name: str) -> None:
    """Delete the role of an account, and end its sessions."""
    db.execute("DELETE FROM accounts WHERE name = ?", (name,))
    db.execute("DELETE FROM sessions WHERE account = ?", (name,))


def sign_out(db: Db) -> None:
    """End the sessions of all accounts."""
    db.execute("DELETE FROM sessions WHERE account IS NOT NULL")


def certificates(db: Db) -> frozenset[str]:
    """Return the fingerprints of the certificates by which provd recognizes the accounts' cluster."""
    return frozenset(row["fingerprint"] for row in db.execute("SELECT fingerprint FROM cluster_certificates"))


def add_certificates(db: Db, fingerprints: Iterable[str]) -> None:
    """Remember more certificate fingerprints that the same cluster has listed."""
    db.executemany(
        "INSERT OR IGNORE INTO cluster_certificates VALUES (?)",
        [(fingerprint,) for fingerprint in fingerprints],
    )


def renew_certificate(db: Db, old: str, new: str) -> None:
    """Add the fingerprint `new` if `old` is known. The node must have confirmed the replacement."""
    if old in certificates(db):
        add_certificates(db, [new])


def belong_to(db: Db, fingerprint: str) -> bool:
    """Whether the accounts are those of the cluster with this certificate.

    An empty fingerprint means that provd has no cluster.
    """
    known = certificates(db)
    return fingerprint in known if fingerprint else not known


def follow_cluster(db: Db, fingerprint: str) -> None:
    """Switch to the cluster with this certificate, or to none if it is empty.

    Unless that is the known cluster, all accounts, their sessions and the known certificates are deleted.
    """
    if not belong_to(db, fingerprint):
        db.execute("DELETE FROM accounts")
        sign_out(db)
        db.execute("DELETE FROM cluster_certificates")
        add_certificates(db, filter(None, [fingerprint]))
