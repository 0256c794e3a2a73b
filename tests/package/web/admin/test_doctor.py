"""The Doctor page and API."""

import re
from pathlib import Path
from typing import Any

import pytest
import trio
from quart import g
from quart_trio import QuartTrio

from deploy.lab.homelab import free_port
from provd.admin.doctor import doctor as doctors
from provd.admin.doctor.doctor import Doctor, DoctorReport, TooSoon
from provd.config.provisioning import Config, load_config
from provd.config.server_types import ServerTypes
from provd.domain.checks import Result, blocked, ok, unknown, warning
from provd.domain.errors import Conflict
from provd.monitoring.notifications.notifier import Notifier
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.store.host_changes import AppState
from provd.web.admin import doctor as pages
from provd.web.http import errors
from provd.web.http.auth import NOBODY
from provd.web.rendering import Pages

CONFIG = """
server: {{public_url: "http://127.0.0.1:1", listen: "127.0.0.1:{listen}", image_listen: "127.0.0.1:{images}"}}
pxe: {{enabled: false}}
proxmox: {{existing_node: 127.0.0.1, join_fingerprint: "{pin}", api_port: {api},
          installer_url: "http://127.0.0.1:{images}"}}
credentials: {{root_password_hash: "$6$salt${hash}"}}
"""
TYPES = "server_types: {c: {display_name: C, boot_disk: /dev/sda, hostname_prefix: pve}}\n"
EVIL = """<img src=x onerror="alert(1)">'"&"""


@pytest.fixture
def config(tmp_path: Path) -> Config:
    ports = {name: free_port() for name in ("listen", "images", "api")}
    text = CONFIG.format(pin=":".join(["AA"] * 32), hash="x" * 86, **ports)
    (tmp_path / "provisioning.yaml").write_text(text)
    (tmp_path / "server-types.yaml").write_text(TYPES)
    return load_config(tmp_path / "provisioning.yaml", {"STATE_DIRECTORY": str(tmp_path / "state")})


@pytest.fixture
def doctor(config: Config) -> Doctor:
    return Doctor(config, {}, loader_url=lambda: "http://127.0.0.1:1/loaders")


@pytest.fixture
def app(config: Config, store: Store, doctor: Doctor) -> QuartTrio:
    app = QuartTrio("test", static_folder=None)
    errors.install(app)

    @app.before_request
    async def before() -> None:
        """What the gate would say of a visitor."""
        g.visitor = NOBODY
        g.actor = "a test"
        g.auth_off = True

    notifier = Notifier(AppState(store, ChangeSignal()), (), config.dashboard_url)
    types = ServerTypes(config.paths.server_types)
    app.register_blueprint(pages.blueprint(doctor, notifier, Pages(types, store), list))
    return app


async def ask(app: QuartTrio, method: str, path: str, **more: Any) -> Any:
    return await app.test_client().open(path, method=method, **more)


async def test_before_the_first_run(app: QuartTrio) -> None:
    """The API does not report a healthy result."""
    answer = await ask(app, "GET", "/api/doctor")
    assert await answer.get_json() == {"at": None, "healthy": None, "checks": [], "busy": False}


async def test_a_run_on_request(app: QuartTrio) -> None:
    """GET returns the report of POST, with the most important finding first."""
    answer = await ask(app, "POST", "/api/doctor", json={})
    report = await answer.get_json()
    assert answer.status_code == 200
    assert report["healthy"] is False
    results = [finding["result"] for finding in report["checks"]]
    assert results == sorted(results, key=list(Result).index)
    kept = await ask(app, "GET", "/api/doctor")
    assert await kept.get_json() == report


async def test_limits_the_rate_of_runs(app: QuartTrio) -> None:
    """With 429 and the remaining time, because each run sends broadcasts."""
    await ask(app, "POST", "/api/doctor", json={})
    answer = await ask(app, "POST", "/api/doctor", json={})
    assert answer.status_code == 429
    assert 1 <= int(answer.headers["Retry-After"]) <= doctors.PAUSE + 1


async def test_rejects_a_second_run_at_the_same_time(doctor: Doctor) -> None:
    """A cancelled run does not block the next one."""
    async with trio.open_nursery() as nursery:
        nursery.start_soon(doctor.examine)
        for _ in range(2):  # after which the other has begun, and waits for its first thread
            await trio.lowlevel.checkpoint()
        assert doctor.busy
        with pytest.raises(Conflict):
            await doctor.examine()
        nursery.cancel_scope.cancel()
    assert not doctor.busy
    assert doctor.last is None
    with pytest.raises(TooSoon):
        await doctor.examine()


async def test_the_findings_are_escaped(app: QuartTrio, doctor: Doctor) -> None:
    """They contain text from other machines."""
    doctor.last = DoctorReport(
        now(),
        [ok("disk", "fine"), blocked("DHCP", EVIL, EVIL), warning("x", "y", "z"), unknown("s", "t")],
    )
    html = await (await ask(app, "GET", "/doctor")).get_data(as_text=True)
    assert "<img src=x" not in html
    assert html.count("&lt;img src=x") == 2
    assert re.findall(r'data-result="(\w+)"', html) == ["blocked", "unknown", "warning", "ok"]
    assert 'data-level="error"' in html


async def test_shows_router_settings(app: QuartTrio, doctor: Doctor) -> None:
    """With provd's addresses, on the page and in the API."""
    html = await (await ask(app, "GET", "/doctor")).get_data(as_text=True)
    routers = (await (await ask(app, "GET", "/api/doctor/routers")).get_json())["routers"]
    assert [router["key"] for router in routers][:2] == ["openwrt", "dnsmasq"]
    for router in routers:
        assert f"<summary>{router['router']}</summary>" in html
    assert "${mac:hexhyp}" in html


async def test_the_page_has_no_inline_scripts_or_styles(app: QuartTrio) -> None:
    """The Content-Security-Policy blocks them."""
    html = await (await ask(app, "GET", "/doctor")).get_data(as_text=True)
    assert re.findall(r'<script(?:[^>]* src="([^"]*)")?', html) == [
        f"/static/{name}.js"
        for name in ("common/page", "common/early-forms", "common/check", "doctor/notifications")
    ]
    assert not re.search(r"<style|style=|\son\w+=", html)
