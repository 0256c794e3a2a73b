"""provd's web application with a simulated cluster of three nodes, and browsers that sign in."""

import html
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
import trio
from attrs import define, field
from quart import Quart, Response

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.api import https_server
from deploy.lab.cluster.state import Account
from package.proxmox.served_cluster import NET, PASSWORD, served_cluster
from package.web.page_lab import config_in
from provd.config.provisioning import load_config
from provd.domain.activity import Event
from provd.domain.health import Contact, Reading
from provd.parts import Parts
from provd.store import activity
from provd.store.monitoring import node_readings
from provd.web.app import create_app
from provd.web.http import account_sign_in, auth, first_access
from provd.wiring import open_parts

ROOT_PASSWORD = PASSWORD.reveal()
ANNA = "anna@pve"
ANNAS_PASSWORD = "pässword & more+"
HOST = "127.0.0.1:8080"


@define
class Browser:
    app: Quart
    address: str
    scheme: str = "https"
    cookies: dict[str, str] = field(factory=dict)

    async def send(self, method: str, path: str, origin: str = "", **more: Any) -> Response:
        headers = {"Host": HOST, "Origin": origin or f"{self.scheme}://{HOST}"}
        headers["Cookie"] = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        response = await self.app.test_client(use_cookies=False).open(
            path,
            method=method,
            headers=headers,
            scheme=self.scheme,
            scope_base={"client": (self.address, 1)},
            **more,
        )
        self.cookies |= dict(
            cookie.split(";")[0].split("=") for cookie in response.headers.getlist("Set-Cookie")
        )
        return response

    async def sign_in(
        self, user: str = "root", password: str = ROOT_PASSWORD, realm: str = "pam"
    ) -> Response:
        return await self.send(
            "POST", "/sign-in", form={"username": user, "password": password, "realm": realm}
        )

    async def enter(self, code: str) -> Response:
        return await self.send("POST", "/sign-in", form={"code": code})

    async def status(self, path: str = "/api/hosts") -> int:
        return (await self.send("GET", path)).status_code


@define
class Lab:
    cluster: Cluster
    parts: Parts
    app: Quart
    logins: list[tuple[str, str]]
    """The node and the account of each request for a ticket."""

    def browser(self, number: int = 1, scheme: str = "https") -> Browser:
        return Browser(self.app, f"198.51.100.{number}", scheme)

    async def with_link(self, name: str = "owner") -> Browser:
        link = await auth.create_sign_in_link(self.parts.store, "", user=auth.User(name=name))
        browser = self.browser()
        await browser.send("POST", "/sign-in", form={"token": link.reveal().partition("=")[2]})
        return browser

    async def give(self, account: str, role: str) -> None:
        response = await (await self.with_link()).send("PUT", f"/api/accounts/{account}", json={"role": role})
        assert response.status_code == 200

    async def history(self, event: Event, count: int) -> list[str]:
        """Waits until there are `count` rows."""
        while True:
            changed = self.parts.app_state.change_signal.next()
            rows = self.parts.store.read(lambda db: activity.after(db, 0, 1000))
            if len(found := [row.message for row in rows if row.event == event]) >= count:
                return found
            await changed.wait()


async def alert(response: Response) -> str:
    [found] = re.findall(r'role="alert">([^<]*)', await response.get_data(as_text=True))
    return html.unescape(found)


async def has_form(response: Response) -> bool:
    return 'type="password"' in await response.get_data(as_text=True)


@asynccontextmanager
async def started(directory: Path, cluster: Cluster, fingerprint: str) -> AsyncIterator[Parts]:
    """Like a start of the daemon, whose configuration names pve1 with this certificate."""
    file = config_in(directory, auth="on")
    named = (
        f'existing_node: {NET}.1\n  api_port: {cluster.read().api_port}\n  join_fingerprint: "{fingerprint}"'
    )
    file.write_text(re.sub(r"existing_node: .*\n.*", named if fingerprint else "", file.read_text()))
    config = load_config(file, {"STATE_DIRECTORY": str(directory / "state")})
    async with open_parts(config, {}) as parts, trio.open_nursery() as nursery:
        await first_access.follow_configured_cluster(parts.app_state, parts.proxmox.connection)
        nursery.start_soon(parts.app_state.serve)
        yield parts
        nursery.cancel_scope.cancel()


@asynccontextmanager
async def open_lab(directory: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Lab]:
    logins: list[tuple[str, str]] = []
    answer = https_server.answer

    async def watched(view: Any, **request: Any) -> Any:
        if request["path"].endswith("/access/ticket"):
            logins.append((view.node, request["parameters"]["username"]))
        return await answer(view, **request)

    monkeypatch.setattr(https_server, "answer", watched)
    monkeypatch.setattr(account_sign_in, "REFUSAL_SECONDS", 0)
    async with (
        served_cluster(directory) as cluster,
        started(directory, cluster, cluster.fingerprint("pve1")) as parts,
    ):
        with cluster.edit() as state:
            state.accounts[ANNA] = Account(password=ANNAS_PASSWORD)
        await parts.proxmox.connection.api_client(PASSWORD)
        readings = {f"pve{number}": Reading(contact=Contact.ONLINE) for number in (1, 2, 3)}
        await parts.store.write(lambda db: node_readings.replace_all(db, readings))
        logins.clear()
        yield Lab(cluster, parts, create_app(parts), logins)
