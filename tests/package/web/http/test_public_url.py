"""HTTPS is the default, whatever `server.public_url` is."""

import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path

import pytest
import trio
from attrs import evolve
from quart import Response

from provd.admin.doctor.direct_https import update_direct_https
from provd.baremetal.installer.answer_server import AnswerServer, answer_server
from provd.config.provisioning import Config, load_config
from provd.system.http import certificate
from provd.web.app import create_app
from provd.web.http import auth
from provd.web.http.tls import fingerprint_to_compare, https_context, own_certificate
from provd.wiring import open_parts

NAME = "provd.test"
OTHER_MACHINE = "198.51.100.7"
REPORTS_HTTPS = {"X-Forwarded-Proto": "https"}
INDIRECT = ["http://192.0.2.5:9000", f"http://{NAME}", f"https://{NAME}", "http://127.0.0.1:8080"]


def configured(directory: Path, public_url: str, more: str = "") -> Config:
    """The configuration of a daemon that has started, and listens on port 8080."""
    file = directory / "provisioning.yaml"
    file.write_text(f"server: {{public_url: '{public_url}'}}\npxe: off\n{more}")
    config = load_config(file, {"STATE_DIRECTORY": str(directory)})
    return evolve(
        config, certificate_fingerprint=certificate.fingerprint(own_certificate(config).read_bytes())
    )


async def ask(config: Config, path: str = "/api/hosts", scheme: str = "http", **headers: str) -> Response:
    """Send an administrator's token from another machine."""
    async with open_parts(config, {}) as parts:
        token = await auth.create_token(parts.app_state, "test", by="test")
        headers |= {"Host": "192.0.2.5:8080", "Authorization": f"Bearer {token.reveal()}"}
        client = create_app(parts).test_client()
        response = await client.get(
            path, scheme=scheme, headers=headers, scope_base={"client": (OTHER_MACHINE, 1)}
        )
        await auth.end_token(parts.app_state, "test")
        return response


@pytest.mark.parametrize("public_url", INDIRECT)
async def test_plain_http_is_refused_and_each_step_of_the_refusal_works(
    tmp_path: Path, public_url: str
) -> None:
    config = configured(tmp_path, public_url)
    assert (await ask(config, "/")).status_code == 403, "a redirect to a proxy could repeat for ever"
    refusal = (await (await ask(config)).get_json())["detail"]
    assert "use https:// with the address and port of provd" in refusal
    assert (await ask(config, scheme="https")).status_code == 200
    assert (
        f"If {OTHER_MACHINE} is a reverse proxy with HTTPS, let it send `X-Forwarded-Proto: https`" in refusal
    )
    assert (await ask(config, **REPORTS_HTTPS)).status_code == 200
    assert "`https: off`" in refusal
    assert (await ask(configured(tmp_path, public_url, "https: off"))).status_code == 200


async def test_only_a_configured_proxy_counts_once_the_url_is_set(tmp_path: Path) -> None:
    for proxy, status in ((OTHER_MACHINE, 200), ("198.51.100.8", 403)):
        https = f"https: {{url: 'https://{NAME}', trusted_proxies: [{proxy}]}}"
        response = await ask(configured(tmp_path, f"https://{NAME}", https), **REPORTS_HTTPS)
        assert response.status_code == status


class Loopback(trio.abc.HostnameResolver):
    """Resolves each name to 127.0.0.1."""

    async def getaddrinfo(self, host, port, family=0, type=0, proto=0, flags=0):
        return [(trio.socket.AF_INET, trio.socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))]

    async def getnameinfo(self, sockaddr, flags):
        raise NotImplementedError


@asynccontextmanager
async def serving(context: Callable[[], ssl.SSLContext | None]) -> AsyncIterator[int]:
    """Yield the port of a web server that has the current `context`, or no TLS without one."""

    async def respond(tcp: trio.SocketStream) -> None:
        tls = context()
        stream = trio.SSLStream(tcp, tls, server_side=True, https_compatible=True) if tls else tcp
        with suppress(trio.BrokenResourceError):
            await stream.receive_some()
            await stream.send_all(b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n")
            await stream.receive_some()

    listeners = await trio.open_tcp_listeners(0, host="127.0.0.1")
    trio.socket.set_custom_hostname_resolver(Loopback())
    async with trio.open_nursery() as nursery:
        await nursery.start(trio.serve_listeners, respond, listeners)
        yield listeners[0].socket.getsockname()[1]
        nursery.cancel_scope.cancel()


async def test_a_name_and_port_with_the_certificate_of_provd_get_https(tmp_path: Path) -> None:
    """The installer, links and pages use it, also while that URL does not respond."""
    async with serving(lambda: https_context(config)) as port:
        config = configured(tmp_path, f"http://{NAME}:{port}")
        await update_direct_https(config)
    await update_direct_https(config)
    url = f"https://{NAME}:{port}"
    assert answer_server(config) == AnswerServer(url, config.certificate_fingerprint)
    assert config.dashboard_url == url
    assert fingerprint_to_compare(config) == config.certificate_fingerprint
    assert (await ask(config, "/updates")).headers["Location"] == f"{url}/updates"


@pytest.mark.parametrize("has_tls", [False, True])
async def test_the_installer_keeps_the_public_url_of_a_proxy(tmp_path: Path, has_tls: bool) -> None:
    """Also if that URL has led to provd itself before."""
    (tmp_path / "proxy").mkdir()
    proxy = https_context(configured(tmp_path / "proxy", f"http://{NAME}")) if has_tls else None
    async with serving(lambda: proxy) as port:
        config = configured(tmp_path, f"http://{NAME}:{port}")
        config.direct_https_url = f"https://{NAME}:{port}"
        await update_direct_https(config)
    assert answer_server(config) == AnswerServer(config.server.public_url)
    assert config.dashboard_url == config.server.public_url
