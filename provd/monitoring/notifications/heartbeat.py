"""Calls a service such as Healthchecks or Uptime Kuma, which raises the alarm when the calls stop."""

from datetime import timedelta

from provd.baremetal.images.fetch import body_of
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import NotificationFailed
from provd.domain.text.secrets import Secret, without
from provd.monitoring.notifications.notifier import deadline
from provd.system.http.http_client import HTTPError, InvalidURL, Response, describe_failure, open_client

HEARTBEAT = BackgroundJob(
    name="heartbeat",
    done="called the heartbeat service",
    every=timedelta(minutes=5),
    retry=timedelta(minutes=1),
    deadline=timedelta(minutes=2),
    overdue_after=timedelta(hours=6),
    covered_by=("database", "disk", "clock", "judge", "watch"),
    advice="Unless provd withholds the call, check its URL, and that the service runs.",
    label="Try the heartbeat",
    command="provd settings test heartbeat.url",
    href="/settings#heartbeat",
)

IGNORED = {
    b"OK (not found)": "knows no check with this URL",
    b"OK (rate limited)": "has ignored the call, because it gets too many",
}
"""The replies that mean a failure, although healthchecks.io sends them with the status 200."""
LONGEST_ANSWER = 64


async def call(url: Secret) -> None:
    """Send a GET request to the heartbeat URL. Raises `NotificationFailed` if it fails, is ignored, or leads
    to a web page.
    """
    try:
        with deadline():
            async with (
                open_client() as client,
                client.stream("GET", url.reveal(), headers={"Accept-Encoding": "identity"}) as response,
            ):
                if not response.is_success:
                    raise NotificationFailed(f"the heartbeat service answered {response.status_code}")
                answer = await _beginning(response)
    except (HTTPError, InvalidURL) as exc:
        reason = without(url, describe_failure(exc))
        raise NotificationFailed(f"the heartbeat service cannot be reached: {reason}") from exc
    if answer in IGNORED:
        raise NotificationFailed(f"the heartbeat service {IGNORED[answer]}")
    if answer.lower().startswith((b"<!doctype html", b"<html")):
        raise NotificationFailed("the heartbeat URL leads to a web page. Use the ping or push URL")


async def _beginning(response: Response) -> bytes:
    """Return the start of the response body, stripped.

    It stops reading once it has `LONGEST_ANSWER` bytes.
    """
    body = b""
    async with body_of(response) as chunks:
        async for chunk in chunks:
            if len(body := body + chunk) >= LONGEST_ANSWER:
                break
    return body.strip()
