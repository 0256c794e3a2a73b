"""apprise trusts the same certificates as the rest of provd, and keeps to the limits of a service."""

import gzip

import pytest
from attrs import evolve

from package.monitoring.notifications.receivers import MailServer, WebServer
from provd.domain.errors import NotificationFailed
from provd.domain.text.secrets import Secret
from provd.monitoring.notifications.apprise_client import send
from provd.monitoring.notifications.apprise_process import MOST_MEMORY
from provd.monitoring.notifications.messages import TEST
from provd.system.http.certificate import server_context
from support.own_authority import signed_by_an_owner


async def test_sends_only_to_servers_that_the_system_trusts(tmp_path, monkeypatch):
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    authority, certificate = signed_by_an_owner(tmp_path)
    ntfy = WebServer(tls=server_context(certificate))
    with ntfy.up():
        url = Secret(f"ntfys://127.0.0.1:{ntfy.port}/machines?mode=private")
        with pytest.raises(NotificationFailed):
            await send(url, TEST)
        monkeypatch.setenv("SSL_CERT_FILE", str(authority))
        await send(url, TEST)
        assert (await ntfy.received()).json["title"] == TEST.title


async def test_sends_mail_to_a_server_of_the_owners_authority(tmp_path, monkeypatch):
    authority, certificate = signed_by_an_owner(tmp_path)
    monkeypatch.setenv("SSL_CERT_FILE", str(authority))
    mail = MailServer(tls=server_context(certificate))
    with mail.up():
        addresses = "from=provd@example.org&to=owner@example.org"
        await send(Secret(f"mailtos://127.0.0.1:{mail.port}?{addresses}"), TEST)
        assert (await mail.received())["Subject"] == TEST.title


async def test_a_message_that_is_too_long_for_its_service_arrives_in_parts():
    """Of the services that can run on loopback, Mattermost has a limit like Discord's: 4,000 characters."""
    lines = [f"line {number} {'x' * 280}" for number in range(30)]
    chat = WebServer(refuses=lambda request: len(request.json["text"]) > 4000)
    with chat.up():
        await send(Secret(f"mmost://127.0.0.1:{chat.port}/token"), evolve(TEST, text="\n".join(lines)))
    parts = [request.json["text"] for request in chat.requests.queue]
    assert all(sum(line in part for part in parts) == 1 for line in lines)


async def test_a_reply_that_unpacks_to_more_than_the_memory_limit_fails_the_message():
    packed = gzip.compress(bytes(16 << 20)) * (2 * MOST_MEMORY >> 24)
    chat = WebServer(answer=packed, headers={"Content-Encoding": "gzip"})
    with chat.up(), pytest.raises(NotificationFailed):
        await send(Secret(f"mmost://127.0.0.1:{chat.port}/token"), TEST)
    assert chat.requests.qsize() == 1
