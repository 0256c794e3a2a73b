"""Common parts of all pages in a browser: event stream, drawer, theme and shortcuts."""

from contextlib import ExitStack

import httpx
from playwright.sync_api import Page, expect

from provd.web.http.events import MOST_STREAMS
from support.browser.homelab import Homelab
from support.browser.pages import never_loaded_again, open_page
from support.daemon.world import TOKEN
from support.timeouts import TIMEOUT

PAPER = "getComputedStyle(document.body).backgroundColor"


def free_streams(lab: Homelab) -> int:
    """How many more event streams provd accepts."""
    headers = {"authorization": f"Bearer {TOKEN}"}
    with (
        httpx.Client(base_url=lab.url, headers=headers, trust_env=False, timeout=TIMEOUT) as client,
        ExitStack() as open_ones,
    ):
        for free in range(MOST_STREAMS + 1):
            if open_ones.enter_context(client.stream("GET", "/events")).status_code == 503:
                return free
    raise AssertionError("nobody is refused")


def test_eight_tabs_share_one_event_stream(lab: Homelab, page: Page) -> None:
    """Each of them gets all events."""
    tabs = [page, *(page.context.new_page() for _ in range(7))]
    for tab in tabs:
        open_page(tab, "/")
    lab.register(lab.machine())
    for tab in tabs:
        expect(tab.locator("#hosts [data-host='1']")).to_be_visible()
    assert free_streams(lab) == MOST_STREAMS - 1


def test_the_theme_is_saved(lab: Homelab, page: Page) -> None:
    """It overrides the system's theme, and can be reset."""
    open_page(page, "/")
    light = page.evaluate(PAPER)
    page.locator("#settings-menu summary").click()
    page.get_by_label("Theme").select_option("dark")
    dark = page.evaluate(PAPER)
    assert dark != light
    page.goto("/doctor")
    assert page.evaluate("document.documentElement.dataset.theme") == "dark"
    assert page.evaluate(PAPER) == dark
    page.locator("#settings-menu summary").click()
    page.get_by_label("Theme").select_option("System")
    assert page.evaluate(PAPER) == light


def test_the_drawer_is_on_every_page(lab: Homelab, page: Page) -> None:
    """It shows the newest activity. An open drawer stays open on the next page."""
    lab.register(lab.machine())
    open_page(page, "/cluster")
    drawer = page.get_by_role("region", name="Activity of all hosts")
    page.keyboard.press("a")
    expect(drawer).to_contain_text("nuc1 registered")
    with never_loaded_again(page):
        lab.register(lab.machine(2))
        expect(drawer.get_by_role("listitem").first).to_contain_text("nuc2 registered")
    page.goto("/doctor")
    expect(drawer.get_by_role("listitem").first).to_contain_text("nuc2 registered")


def test_two_clicks_say_why_a_machine_does_not_appear(lab: Homelab, page: Page) -> None:
    """The second one runs the doctor. An old link to the discovered machines leads to the same page."""
    open_page(page, "/")
    page.locator("#navigation").get_by_role("link", name="Add a machine").click()
    page.wait_for_url("**/add")
    page.get_by_text("My machine does not appear").click()
    expect(page.get_by_text("only if your own DHCP server")).to_be_visible()
    expect(page.locator("#network-check")).to_contain_text("Checked")
    page.get_by_role("link", name="what its screen shows").click()
    page.wait_for_url("**/manual/troubleshooting#my-machine-does-not-boot-from-the-network")
    page.goto("/#seen-020000000177", wait_until="commit")
    page.wait_for_url("**/add#seen-020000000177")


def test_shortcuts_can_be_disabled(lab: Homelab, page: Page) -> None:
    """For speech input (WCAG 2.1.4). The setting is saved."""
    open_page(page, "/")
    page.keyboard.press("?")
    page.get_by_role("dialog").get_by_role("checkbox").check()
    page.keyboard.press("Escape")
    page.keyboard.press("?")
    expect(page.get_by_role("dialog")).to_be_hidden()
    open_page(page, "/doctor")
    page.keyboard.press("?")
    expect(page.get_by_role("dialog")).to_be_hidden()
    page.locator("#settings-menu summary").click()
    page.get_by_role("button", name="Keyboard shortcuts").click()
    page.get_by_role("dialog").get_by_role("checkbox").uncheck()
