"""The API of notifications: the targets, whether they were reached, and test messages."""

from collections.abc import Sequence
from typing import TypedDict

from quart import Blueprint

from provd.monitoring.notifications.notifier import Notifier
from provd.web.http.endpoints import endpoint
from provd.web.json_views import Time, rfc3339


class TargetView(TypedDict):
    name: str
    webhook: bool
    events: Sequence[str]
    delivered_at: Time | None
    error: str
    """Of the last message. Empty if it was delivered."""


class TargetList(TypedDict):
    targets: Sequence[TargetView]


def blueprint(notifier: Notifier) -> Blueprint:
    """Return the API routes that list the notification targets and send a test message."""
    api = Blueprint("notifications", __name__, url_prefix="/api/notifications")

    @api.get("")
    @endpoint
    async def list_notifications() -> TargetList:
        """List where notifications are sent to, without secrets."""
        return {"targets": targets_view(notifier)}

    @api.post("/<name>/test")
    @endpoint
    async def test_notification(name: str) -> None:
        """Send a test message.

        The response comes when the service has accepted the message.
        """
        await notifier.test(name)

    return api


def targets_view(notifier: Notifier) -> list[TargetView]:
    """Return the notification targets with their last delivery.

    It omits their URLs, which contain secrets.
    """
    progress = notifier.progress()
    return [
        {
            "name": target.name,
            "webhook": target.key is not None,
            "events": sorted(target.topics),
            "delivered_at": rfc3339(last.delivered_at) if last is not None and last.delivered_at else None,
            "error": last.error if last is not None else "",
        }
        for target in notifier.targets.values()
        for last in [progress.get(target.name)]
    ]
