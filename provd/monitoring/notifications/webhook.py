"""Sends events to programs as signed JSON (Standard Webhooks, standardwebhooks.com)."""

import base64
import binascii
import hashlib
import hmac

from provd.domain.errors import Invalid, NotificationFailed
from provd.domain.text.secrets import Secret, without
from provd.system import clock
from provd.system.http.http_client import AsyncClient, HTTPError, InvalidURL, describe_failure

PREFIX = "whsec_"
KEY_BYTES = range(24, 65)
REFUSALS = frozenset({400, 409, 413, 415, 422, 500})
"""The statuses that can depend on the event. The others are about the webhook as a whole."""


class EventRefused(NotificationFailed):
    """The webhook has refused this event, and may take others."""


def parse_key(secret: Secret) -> bytes:
    """Decode a webhook's signing key. Raises `Invalid` unless it is 24 to 64 bytes in base64."""
    try:
        key = base64.b64decode(secret.reveal().removeprefix(PREFIX), validate=True)
    except binascii.Error, ValueError:
        key = b""
    if len(key) not in KEY_BYTES:
        raise Invalid(
            f"must be 24 to 64 bytes in base64. Create one: echo {PREFIX}$(openssl rand -base64 32)"
        )
    return key


def signature(key: bytes, message_id: str, timestamp: int, body: bytes) -> str:
    """Return the Standard Webhooks signature: `v1,` and the base64 HMAC-SHA256 of ID, timestamp and body."""
    signed = b".".join([message_id.encode(), str(timestamp).encode(), body])
    return f"v1,{base64.b64encode(hmac.digest(key, signed, hashlib.sha256)).decode()}"


async def send(client: AsyncClient, url: Secret, key: bytes, message_id: str, body: bytes) -> None:
    """POST a signed JSON body to a webhook. Raises `NotificationFailed`.

    A repeated message has the same ID, so that the receiver can ignore it.
    """
    timestamp = int(clock.time())
    headers = {
        "Content-Type": "application/json",
        "webhook-id": message_id,
        "webhook-timestamp": str(timestamp),
        "webhook-signature": signature(key, message_id, timestamp, body),
    }
    try:
        async with client.stream("POST", url.reveal(), content=body, headers=headers) as response:
            if not response.is_success:
                kind = EventRefused if response.status_code in REFUSALS else NotificationFailed
                raise kind(f"the webhook answered {response.status_code}")
    except (HTTPError, InvalidURL) as exc:
        raise NotificationFailed(
            without(url, f"the webhook cannot be reached: {describe_failure(exc)}")
        ) from exc
