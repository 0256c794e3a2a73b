"""Paused operations and protected hosts in a browser."""

import re
from shutil import rmtree

from playwright.sync_api import Page, expect

from support.browser.browser_errors import BrowserErrors
from support.browser.homelab import Homelab
from support.browser.pages import choose, never_loaded_again, open_page, tile
from support.daemon.world import Json


def test_paused_operations_are_resumed_or_cancelled(lab: Homelab, page: Page) -> None:
    """After a restart of provd's machine, which deletes its runtime directory. Then a host is protected."""
    hosts = [lab.register(lab.machine(number)) for number in (1, 2, 3)]
    operations = [lab.rebuild(host) for host in hosts]
    lab.stop()
    rmtree(lab.world.lab.directory / "run")
    lab.start()
    refusal = lab.call("POST", f"/api/hosts/{hosts[0]['id']}/repair", expect=409)
    assert f"provd operation resume {operations[0]['id']}" in refusal["detail"]
    open_page(page, "/")
    with never_loaded_again(page):
        expect(page.get_by_role("heading", name="3 operations are paused")).to_be_visible()
        page.get_by_role("button", name=re.compile("Resume and erase ?: installation of nuc1")).click()
        expect(page.get_by_role("heading", name="2 operations are paused")).to_be_visible()
        page.get_by_role("button", name="Cancel installation of nuc2").click()
        expect(page.get_by_role("heading", name="1 operation is paused")).to_be_visible()
        expect(tile(page, hosts[0])).not_to_contain_text("Paused")
    open_page(page, f"/ops/{operations[2]['id']}")
    page.get_by_role("button", name="Resume and erase").click()
    expect(page.get_by_role("heading", name="Paused")).to_have_count(0)
    assert lab.call("GET", f"/api/hosts/{hosts[2]['id']}")["armed_until"]

    open_page(page, f"/hosts/{hosts[1]['id']}")
    choose(page, "Protect…")
    page.get_by_label("Reason").fill("it has the photos")
    page.get_by_role("dialog").get_by_role("button", name="Protect").click()
    expect(page.locator("#why-rebuild")).to_contain_text("nuc2 is protected: it has the photos.")
    choose(page, "Remove protection")
    expect(page.locator("#more summary")).to_be_focused()
    expect(page.locator("#why-rebuild")).to_have_count(0)


def test_a_confirmation_is_only_for_the_checked_selection(lab: Homelab, page: Page) -> None:
    """Other hosts get a new plan."""

    def without_cluster(document: Json) -> None:
        del document["proxmox"]["existing_node"], document["proxmox"]["join_fingerprint"]
        del document["credentials"]["cluster_password_file"]

    lab.stop()
    lab.configure(without_cluster)
    lab.start()
    for number in (1, 2):
        lab.register(lab.machine(number))
    open_page(page, "/cluster")
    page.get_by_role("textbox", name="Name").fill("home")
    for name in ("nuc1", "nuc2"):
        page.get_by_label(name).check()
    page.get_by_role("button", name="Check the hosts").click()
    confirm = page.get_by_role("button", name="and create the cluster")
    expect(confirm).to_have_text("Erase 2 hosts and create the cluster")
    page.keyboard.press("Escape")
    page.get_by_label("nuc2").uncheck()
    expect(confirm).to_have_count(0)
    page.get_by_role("button", name="Check the hosts").click()
    expect(confirm).to_have_text("Erase 1 host and create the cluster")


def test_the_dialog_can_trust_the_first_machine(lab: Homelab, page: Page) -> None:
    host = lab.register(lab.machine(1), serial=None)
    open_page(page, f"/hosts/{host['id']}")
    choose(page, "Install without inspection…")
    expect(page.locator("#plan-go")).to_be_enabled()
    page.get_by_text("Options", exact=True).click()
    trust = page.get_by_label("Trust the first machine")
    expect(trust).not_to_be_checked()
    trust.check()
    page.locator("#plan-form .typed input").fill(host["hostname"])
    page.locator("#plan-go").click()
    page.wait_for_url("**/ops/*")
    assert lab.world.rows("SELECT trusts_first FROM identities") == [(1,)]


def test_a_refused_password_is_shown_at_its_field(
    lab: Homelab, page: Page, browser_errors: BrowserErrors
) -> None:
    browser_errors.announce("status of 422")
    lab.stop()
    lab.configure(lambda document: document["credentials"].pop("cluster_password_file"))
    lab.start()
    host = lab.register(lab.machine(1))
    open_page(page, f"/hosts/{host['id']}")
    choose(page, "Install without inspection…")
    field = page.locator("#plan-cluster_password")
    field.fill("wrong")
    field.blur()
    expect(field).to_have_accessible_error_message(re.compile("rejected the cluster's root password"))
    expect(page.locator("#plan-go")).to_be_disabled()
    field.fill(lab.world.password)
    field.blur()
    expect(page.locator("#plan-go")).to_be_enabled()
    expect(page.locator(".field-problem")).to_have_count(0)
