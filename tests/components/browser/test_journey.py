"""An operator in a browser, from a new machine to a cluster node."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Page, Route, expect

from deploy.lab.machine.machine import Machine
from provd.domain.lifecycle import REBUILD_STATES, State
from support.browser.browser_errors import REMOVED, BrowserErrors
from support.browser.contexts import Visit
from support.browser.homelab import Homelab, open_homelab
from support.browser.live import compare
from support.browser.pages import choose, never_loaded_again, open_page, step, tile, word
from support.daemon.world import Json


def register(page: Page, machine: Machine) -> None:
    """With the form on the page Add a machine."""
    page.get_by_role("button", name="Register a host").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("MAC address").fill(machine.mac)
    dialog.get_by_label("Server type").select_option("nuc")
    dialog.get_by_label("Serial number").fill(machine.serial)
    dialog.get_by_role("button", name="Register").click()
    expect(dialog).to_be_hidden()


def ask_for_rebuild(page: Page, hostname: str) -> None:
    """Open the host's page and the dialog, without confirming it."""
    choose(page, "Install without inspection…")
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_text("/dev/nvme0n1").first).to_be_visible()
    dialog.get_by_label("To erase, type").fill(hostname)


def rebuild(page: Page, hostname: str) -> Json:
    """Returns the operation. Its page is open."""
    ask_for_rebuild(page, hostname)
    page.get_by_role("dialog").get_by_role("button", name="Erase and install").click()
    page.wait_for_url("**/ops/*")
    return {"id": int(page.url.rsplit("/", 1)[1])}


def test_a_machine_becomes_a_node(lab: Homelab, page: Page, visit: Visit) -> None:
    """Registered and rebuilt by hand. Three open pages show every state without a reload."""
    machine = lab.machine()
    open_page(page, "/add")
    register(page, machine)
    open_page(page, "/")
    host = {"id": 1}
    expect(word(tile(page, host), "registered")).to_be_visible()

    host_page = page.context.new_page()
    operation_page = page.context.new_page()
    open_page(host_page, "/hosts/1")
    open_page(operation_page, "/hosts/1")
    operation = rebuild(operation_page, "nuc1")

    with never_loaded_again(page, host_page, operation_page):
        for state in REBUILD_STATES[:-1]:
            if state is State.PXE_BOOTED:
                lab.power_on(machine)
            lab.hold_at(machine, host, state)
            expect(word(tile(page, host), state)).to_be_visible()
            expect(word(host_page.locator("#status"), state)).to_be_visible()
            expect(step(operation_page, state)).to_have_attribute("data-place", "here")
            compare(page, host_page, operation_page)
        lab.hold_at(machine, host, State.READY)
        expect(word(tile(page, host), "ready")).to_be_visible()
        expect(word(host_page.locator("#status"), "ready")).to_be_visible()
        expect(word(operation_page.locator("#outcome"), "done")).to_be_visible()
        expect(step(operation_page, "ready")).to_have_attribute("data-place", "done")
        expect(operation_page.get_by_role("log")).to_contain_text("nuc1 is in the cluster")
        expect(host_page.locator(f"[data-operation='{operation['id']}']")).to_contain_text("done")
        compare(page, host_page, operation_page)
    assert machine.wipes() == 1


def test_a_rebuild_needs_the_hostname(lab: Homelab, page: Page) -> None:
    """Another name sends no request. Escape closes the dialog."""
    lab.register(lab.machine())
    open_page(page, "/hosts/1")
    go = page.get_by_role("dialog").get_by_role("button", name="Erase and install")
    for name in ("", "nuc2", "NUC1"):
        ask_for_rebuild(page, name)
        expect(go).to_be_enabled()  # the checks are done
        go.click()
        assert page.get_by_label("To erase, type").evaluate_all(
            "them => them.some((it) => it.matches(':invalid'))"
        )
        page.keyboard.press("Escape")
        expect(page.get_by_role("dialog")).to_be_hidden()
    assert lab.call("GET", "/api/operations")["operations"] == []


def test_an_operation_is_cancelled(lab: Homelab, page: Page) -> None:
    """On its page. The host can be rebuilt at once."""
    host = lab.register(lab.machine())
    operation = lab.rebuild(host)
    open_page(page, f"/ops/{operation['id']}")
    with never_loaded_again(page):
        page.get_by_role("button", name="Cancel").click()
        dialog = page.get_by_role("dialog")
        dialog.get_by_role("button", name="Cancel the installation").click()
        expect(dialog).to_be_hidden()
        expect(word(page.locator("#outcome"), "cancelled")).to_be_visible()
        compare(page)
        expect(page.get_by_text("cancelled by admin (browser").first).to_be_visible()
    page.get_by_role("main").get_by_role("link", name="nuc1").first.click()
    expect(word(page.locator("#status"), "registered")).to_be_visible()
    expect(page.locator("#status")).to_contain_text("Last attempt: installation 1 cancelled by")
    expect(page.get_by_role("link", name="Install…")).to_be_visible()


def test_a_failed_join_is_retried(lab: Homelab, page: Page) -> None:
    """With a button on the host's page, without another installation."""
    for number in (2, 3):
        lab.world.cluster.add_cluster_node(f"pve{number}", f"127.77.0.{number}")
    lab.world.set_faults(corosync_fails=True)
    machine = lab.machine()
    host = lab.register(machine)
    operation = lab.rebuild(host)
    open_page(page, "/hosts/1")
    with never_loaded_again(page):
        lab.power_on(machine)
        assert lab.until_over(operation)["outcome"] == "failed"
        expect(word(page.locator("#status"), "failed")).to_be_visible()
        retry = page.get_by_role("button", name="Finish the setup")
        expect(retry).to_be_visible()
        compare(page)
    lab.world.set_faults(corosync_fails=False)
    retry.click()
    page.locator("#plan-go").click()
    page.wait_for_url("**/ops/2")
    expect(word(page.locator("#outcome"), "done")).to_be_visible()
    compare(page)
    assert lab.until(host, "ready")
    assert machine.wipes() == 1


@pytest.fixture
def trusted(tmp_path: Path) -> Iterator[Homelab]:
    """A lab in which provd has an SSH key for the cluster."""
    with open_homelab(tmp_path / "trusted", trusted=True) as lab:
        lab.start()
        yield lab


def test_a_profile_is_applied_again(trusted: Homelab, visit: Visit) -> None:
    """From the page of the host, and by a repair. The failed step stays visible."""
    machine = trusted.machine()
    host = trusted.register(machine, options={"profile": {"packages": ["no-such-package"]}})
    operation = trusted.rebuild(host)
    trusted.power_on(machine)
    trusted.until_over(operation)
    page = visit(trusted)
    open_page(page, f"/ops/{operation['id']}")
    expect(page.locator("#leftovers")).to_contain_text("failed")
    open_page(page, f"/hosts/{host['id']}")
    choose(page, "Apply profile…")
    page.get_by_role("dialog").get_by_role("button", name="Apply profile").click()
    page.wait_for_url("**/ops/2")
    expect(word(page.locator("#outcome"), "failed")).to_be_visible()
    compare(page)
    expect(page.get_by_role("region", name="Steps")).to_contain_text("no-such-package")
    page.get_by_role("button", name="Apply the profile").click()
    page.locator("#plan-go").click()
    page.wait_for_url("**/ops/3")
    expect(word(page.locator("#outcome"), "failed")).to_be_visible()
    compare(page)
    expect(page.locator("#leftovers")).to_be_visible()


def test_a_host_is_removed_while_its_page_is_open(
    lab: Homelab, page: Page, browser_errors: BrowserErrors
) -> None:
    """The page says so and has no buttons, also if it has just asked for its content."""
    browser_errors.announce(REMOVED)
    host = lab.register(lab.machine())
    open_page(page, "/hosts/1")
    choose(page, "Boot options…")
    with never_loaded_again(page):

        def remove_first(route: Route) -> None:
            lab.call("DELETE", f"/api/hosts/{host['id']}", expect=204)
            route.continue_()

        with page.expect_console_message(lambda message: "404" in message.text):
            page.route("**/hosts/1", remove_first, times=1)
            page.evaluate("document.dispatchEvent(new Event('changed'))")
        expect(page.locator("#removed")).to_be_visible()
        expect(page.get_by_role("dialog")).to_be_hidden()
        expect(page.locator("#actions")).to_be_hidden()
        expect(page.get_by_role("heading", name="nuc1")).to_be_visible()


IPMI = {"driver": "ipmi", "address": "192.0.2.9", "username": "provd", "cipher_suite": 3}
PLUG = {"driver": "http", "on": "http://192.0.2.8/on", "off": "http://192.0.2.8/off"}


@pytest.mark.parametrize("power", [[IPMI, {"driver": "wake-on-lan"}], [PLUG]], ids=["ipmi", "smart plug"])
def test_the_power_form_keeps_what_it_does_not_show(lab: Homelab, page: Page, power: list[Json]) -> None:
    """Other settings, further drivers, and drivers that it does not know."""
    host = lab.register(lab.machine())
    path = f"/api/hosts/{host['id']}"
    before = lab.call("PATCH", path, {"options": {"power": power}})["options"]
    open_page(page, f"/hosts/{host['id']}")
    choose(page, "Power…")
    page.get_by_role("button", name="Set up…").click()
    dialog = page.locator("#power-setup-dialog")
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_be_hidden()
    assert lab.call("GET", path)["options"] == before


def test_a_link_in_a_mail_opens_its_page(lab: Homelab, page: Page) -> None:
    """Not the sign-in page, if the browser is signed in."""
    page.route(
        "http://mail.example/",
        lambda route: route.fulfill(body=f'<a href="{lab.url}/doctor">provd</a>', content_type="text/html"),
    )
    page.goto("http://mail.example/")
    page.get_by_role("link").click()
    expect(page.get_by_role("heading", name="Doctor")).to_be_visible()


def test_a_login_request_is_decided_once(lab: Homelab, page: Page, browser_errors: BrowserErrors) -> None:
    """The page says why another decision fails."""
    browser_errors.announce("status of 404")
    open_page(page, "/access")
    lab.call("POST", "/api/logins", {"name": "anna@laptop"}, expect=201)
    code = page.locator(".login strong").inner_text()
    # The page has not heard of the first decision yet.
    page.route("**/access", lambda route: route.abort("aborted"))
    lab.call("DELETE", f"/api/logins/{code}", expect=204)
    page.get_by_role("button", name="Allow").click()
    expect(page.locator("#told")).not_to_be_empty()


def test_a_link_signs_in_once(lab: Homelab, visit: Visit, browser_errors: BrowserErrors) -> None:
    """Pages need the session, until the sign-out."""
    browser_errors.announce("status of 401")
    link = lab.sign_in_link()
    page = visit(lab, signed_in=False)
    page.goto("/")
    expect(page.locator("body.sign-in")).to_be_visible()
    page.goto(link)
    page.get_by_role("button", name="Sign in").click()
    page.locator("#settings-menu summary").click()
    page.get_by_role("button", name="Sign out").click()
    expect(page.locator("body.sign-in")).to_be_visible()
    page.goto(link)
    page.get_by_role("button", name="Sign in").click()
    expect(page.get_by_role("alert")).to_be_visible()
