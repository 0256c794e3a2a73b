"""apprise trusts the same certificates as the rest of provd."""

import pytest

from package.monitoring.notifications.receivers import WebServer
from provd.domain.errors import NotificationFailed
from provd.domain.text.secrets import Secret
from provd.monitoring.notifications.apprise_client import send
from provd.monitoring.notifications.messages import TEST
from provd.system.http.certificate import own_certificate, server_context


async def test_sends_only_to_servers_that_the_system_trusts(tmp_path, monkeypatch):
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    certificate = own_certificate(tmp_path, "127.0.0.1")
    ntfy = WebServer(tls=server_context(certificate))
    with ntfy.up():
        url = Secret(f"ntfys://127.0.0.1:{ntfy.port}/machines?mode=private")
        with pytest.raises(NotificationFailed):
            await send(url, TEST)
        monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
        await send(url, TEST)
        assert (await ntfy.received()).json["title"] == TEST.title
