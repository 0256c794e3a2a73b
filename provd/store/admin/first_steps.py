"""What the operator has chosen about the first steps."""

from enum import StrEnum

from provd.store.database import Db


class Guide(StrEnum):
    """Whether the guide to the first steps is open, leaves out PXE boot, or is closed."""

    OPEN = "open"
    WITHOUT_NETWORK_BOOT = "without_network_boot"
    CLOSED = "closed"


def chosen(db: Db) -> Guide:
    """Return the operator's choice for the guide. It is open by default."""
    row = db.execute("SELECT choice FROM guide").fetchone()
    return Guide(row["choice"]) if row else Guide.OPEN


def choose(db: Db, choice: Guide) -> None:
    """Store the operator's choice for the guide."""
    db.execute("INSERT OR REPLACE INTO guide (id, choice) VALUES (1, ?)", (choice,))
