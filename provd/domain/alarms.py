"""What provd remembers of a concern that it has notified, or that the owner has accepted."""

from datetime import datetime

from attrs import frozen


@frozen(kw_only=True)
class Acceptance:
    by: str
    at: datetime


@frozen(kw_only=True)
class Alarm:
    """It is stored as JSON, so each new field needs a default."""

    name: str
    subject: str
    hostname: str
    message: str
    remedy: str
    facts: frozenset[str]
    """Those that the owner knows."""
    is_notified: bool = False
    accepted: Acceptance | None = None
