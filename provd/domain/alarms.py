"""What provd remembers of an alert that it has sent, or that the owner has accepted."""

from datetime import datetime

from attrs import frozen


@frozen(kw_only=True)
class Acceptance:
    by: str
    at: datetime


@frozen(kw_only=True)
class Alarm:
    """The stored state of an alert. It is stored as JSON, so each new field needs a default."""

    name: str
    subject: str
    hostname: str
    message: str
    remedy: str
    facts: frozenset[str]
    """The facts of the alert that the owner already knows."""
    is_notified: bool = False
    accepted: Acceptance | None = None
