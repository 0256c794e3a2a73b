"""The owner accepts a lasting condition, and names a heartbeat service."""

from functools import partial

from playwright.sync_api import expect

from package.monitoring.notifications.receivers import WebServer
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert
from provd.status import alerts
from support.browser.homelab import open_homelab
from support.browser.pages import open_page
from support.daemon.world import patch_daemons


def with_alerts(patch):
    lasting = partial(Alert, name="pinned", action=CHECK_CLUSTER, can_accept=True)
    patch.setattr(
        alerts,
        "findings_of",
        lambda _: [
            Alert(name="quorum", message="The cluster has no quorum.", action=CHECK_CLUSTER, is_urgent=True),
            *(
                lasting(subject=name, message=f"{name} is pinned to an old kernel.")
                for name in ("pve1", "pve2")
            ),
        ],
    )


def test_an_owner_prepares_to_look_away(tmp_path, monkeypatch, visit, screenshots):
    patch_daemons(monkeypatch, with_alerts)
    with open_homelab(tmp_path / "lab") as lab:
        lab.start()
        page = visit(lab, motion="reduce")
        accept_and_reopen(page, screenshots)
        set_try_and_remove_heartbeat(page)


def accept_and_reopen(page, screenshots):
    open_page(page, "/")
    page.locator("#concern-pinned-pve1 summary").click()
    page.locator("#concern-pinned-pve1").get_by_role("button", name="Accept").click()
    page.locator("#accepted summary").click()
    expect(page.locator("#attention [data-concern=pinned]")).to_have_count(1)
    screenshots.observe(page, "open and accepted conditions")
    page.get_by_role("button", name="Reopen").click()
    expect(page.locator("#attention [data-concern=pinned]")).to_have_count(2)


def set_try_and_remove_heartbeat(page):
    service = WebServer(answer=b"OK")
    open_page(page, "/settings")
    card = page.locator("#heartbeat")
    with service.up():
        card.get_by_label("Ping or push URL").fill(f"http://127.0.0.1:{service.port}/ping/t0ken")
        card.get_by_role("button", name="Save").click()
        card.get_by_role("button", name="Call it now").click()
        expect(card).to_contain_text("has accepted the call")
    assert service.requests.get_nowait().path == "/ping/t0ken"
    card.get_by_role("button", name="Remove").click()
    page.locator("dialog[open]").get_by_role("button", name="Remove").click()
    expect(page.locator("#heartbeat-state")).to_have_count(0)
