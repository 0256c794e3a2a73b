"""provd as a separate process with a configuration file, used only through its command line and REST API."""

import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import httpx
import trio
from attrs import define

from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.lan import INTERFACE, SERVER, SUBNET

HTTP_PORT = 8080
IMAGE_PORT = 8081

Json = dict[str, Any]


class Refused(RuntimeError):
    """provd has answered a request with an error."""


@define(eq=False, kw_only=True)
class Provd:
    directory: Path
    launcher: Sequence[str]
    """Starts a command in provd's network namespace."""
    client: httpx.AsyncClient
    """A client for provd, with `token`."""
    token: str
    daemon: trio.Process | None = None

    @property
    def configuration(self) -> Path:
        return self.directory / "provisioning.yaml"

    @property
    def log(self) -> Path:
        return self.directory / "provd.log"

    @property
    def gate_url(self) -> str:
        """Where this computer reaches provd."""
        return str(self.client.base_url).rstrip("/")

    @property
    def is_running(self) -> bool:
        return self.daemon is not None and self.daemon.poll() is None

    async def start_provd(self) -> None:
        """Start it and wait until it responds. Raises RuntimeError with its log if it ends."""
        self.daemon = await processes.start(
            self._command("serve"), self.log, environ={"PROVD_API_TOKEN": self.token}
        )
        while not await self._answers():
            if not self.is_running:
                raise RuntimeError(
                    f"provd ended with {self.daemon.returncode}: {self.log.read_text()[-2000:]}"
                )
            await trio.sleep(0.2)

    async def _answers(self) -> bool:
        with suppress(httpx.HTTPError):
            await self.client.get("/healthz")
            return True
        return False

    async def kill_provd(self) -> None:
        assert self.daemon is not None
        await processes.kill(self.daemon)

    async def stop_provd(self) -> None:
        if self.daemon is not None:
            await processes.end(self.daemon)

    async def provd(self, *words: str) -> str:
        """Run a provd command in provd's namespace. Returns its output."""
        done = await processes.run(self._command(*words))
        if done.returncode != 0:
            raise RuntimeError(f"provd {words[0]}: {done.stderr.strip()}")
        return done.stdout

    def _command(self, *words: str) -> list[str]:
        return [*self.launcher, sys.executable, "-m", "provd", *words, "--config", str(self.configuration)]

    async def call(self, method: str, path: str, body: object = None) -> Json:
        """Send a request to the API, and return the reply. Raises `Refused`."""
        response = await self.client.request(method, path, json=body)
        if response.is_error:
            raise Refused(f"{method} {path} answered {response.status_code}: {_problem(response)}")
        answer: Json = response.json() if response.content else {}
        return answer

    async def sign_in_link(self) -> str:
        """Return a link that signs one browser of this computer in to the dashboard."""
        link = httpx.URL((await self.call("POST", "/api/sign-in-links", {}))["url"])
        return str(link.copy_with(scheme="http", netloc=self.client.base_url.netloc))


def _problem(response: httpx.Response) -> str:
    with suppress(ValueError, KeyError):
        return str(response.json()["detail"])
    return response.text.strip()


def api_client(port: int, token: str, *, seconds: float) -> httpx.AsyncClient:
    """Return a client for the provd at this port of 127.0.0.1. `seconds` is the time limit of a request."""
    return httpx.AsyncClient(
        base_url=f"http://127.0.0.1:{port}",
        headers={"Authorization": f"Bearer {token}"},
        trust_env=False,
        timeout=seconds,
    )


def provisioning(directory: Path) -> Json:
    """Return provd's configuration for the lab's LAN, without a cluster or a root password."""
    return {
        "server": {
            "public_url": f"http://{SERVER}:{HTTP_PORT}",
            "listen": f"0.0.0.0:{HTTP_PORT}",
            "image_listen": f"0.0.0.0:{IMAGE_PORT}",
        },
        "pxe": {"enabled": True, "interface": INTERFACE, "subnet": SUBNET},
        "paths": {"state_dir": str(directory / "state")},
    }
