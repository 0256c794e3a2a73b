"""Caddy in front of provd, with the example of the documentation."""

import re
import shutil
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import httpx
import pytest
import trio

from deploy.lab.homelab import free_port
from deploy.lab.vm_lab import processes
from support.daemon.world import World
from support.namespaces import appears
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real

DOCUMENT = Path(__file__).parents[3] / "deploy" / "docs" / "security.md"


@pytest.mark.skipif(shutil.which("caddy") is None, reason="needs caddy")
async def test_sign_in_and_live_updates_through_caddy(world: World, tmp_path: Path) -> None:
    """provd knows the browser's address and that it uses HTTPS."""
    port = free_port()
    url = f"https://localhost:{port}"
    world.configure(lambda document: document.update(https={"url": url, "trusted_proxies": ["127.0.0.1"]}))
    await world.start()
    async with (
        running_caddy(tmp_path, port, world.lab.ports.daemon) as trusted,
        httpx.AsyncClient(base_url=url, verify=trusted, trust_env=False, timeout=TIMEOUT) as browser,
    ):
        link = (await world.call("POST", "/api/sign-in-links", {}, expect=201))["url"]
        assert link.startswith(f"{url}/sign-in?token=")
        form = {"token": link.partition("=")[2]}
        signed_in = await browser.post("/sign-in", data=form, headers={"Origin": url})
        assert signed_in.status_code == 303
        assert "Secure" in signed_in.headers["Set-Cookie"]
        cookie = f"Cookie: provd_session={signed_in.cookies['provd_session']}"
        request = f"GET /events HTTP/1.1\r\nHost: localhost\r\n{cookie}\r\nLast-Event-ID: 0\r\n\r\n"
        received = b""
        with trio.fail_after(TIMEOUT):
            async with await trio.open_ssl_over_tcp_stream("localhost", port, ssl_context=trusted) as events:
                await events.send_all(request.encode())
                while b"signed in" not in received:
                    received += await events.receive_some()


@asynccontextmanager
async def running_caddy(directory: Path, port: int, provd: int) -> AsyncIterator[ssl.SSLContext]:
    """Yields a context that trusts its certificate."""
    [example] = re.findall(r"```\n(provd\.example\.org \{.*?)```", DOCUMENT.read_text(), re.DOTALL)
    site = example.replace("provd.example.org", f"localhost:{port}").replace("8080", str(provd))
    options = "{\n  admin off\n  skip_install_trust\n  auto_https disable_redirects\n}\n"
    configuration = directory / "Caddyfile"
    log = directory / "caddy.log"
    configuration.write_text(options + site)
    command = ["caddy", "run", "--adapter", "caddyfile", "--config", str(configuration)]
    environ = {"XDG_DATA_HOME": str(directory), "XDG_CONFIG_HOME": str(directory)}
    async with processes.started(command, log, environ=environ) as caddy:
        await appears(caddy, log, "serving initial configuration")
        root = directory / "caddy" / "pki" / "authorities" / "local" / "root.crt"
        yield ssl.create_default_context(cafile=root)
