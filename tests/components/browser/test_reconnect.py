"""Lost connections between browser and provd."""

import re

import pytest
from playwright.sync_api import Page, expect

from provd.domain.lifecycle import State
from support.browser.browser_errors import GONE, BrowserErrors
from support.browser.homelab import Homelab
from support.browser.pages import lines, never_loaded_again, numbers, open_page, step, tile, word


@pytest.mark.parametrize("end", ["stopped", "killed"])
def test_pages_catch_up_after_a_restart(
    lab: Homelab, page: Page, browser_errors: BrowserErrors, end: str
) -> None:
    """They show the interruption. No event is lost or duplicated."""
    browser_errors.tolerate(GONE)
    machine = lab.machine()
    host = lab.register(machine)
    operation = lab.rebuild(host)
    log = page.context.new_page()
    open_page(page, "/")
    open_page(log, f"/ops/{operation['id']}")
    lab.power_on(machine)
    lab.hold_at(machine, host, State.INSTALLING)
    expect(step(log, "installing")).to_have_attribute("data-place", "here")

    (lab.stop if end == "stopped" else lab.kill)()
    for tab in (page, log):
        expect(tab.locator("#live")).to_have_text(re.compile("reconnecting|stale"))
    lab.start()
    # Ahead of the browsers, who wait a while before they try again.
    lab.hold_at(machine, host, State.READY)
    for tab in (page, log):
        expect(tab.locator("#live")).to_have_text("live")
    expect(word(tile(page, host), "ready")).to_be_visible()
    expect(word(log.locator("#outcome"), "done")).to_be_visible()
    told = lab.call("GET", f"/api/activity?operation_id={operation['id']}&limit=1000")["activity"]
    expect(lines(log)).to_have_count(len(told))
    assert numbers(log) == [line["id"] for line in reversed(told)]


def test_a_browser_without_network_catches_up(
    lab: Homelab, page: Page, browser_errors: BrowserErrors
) -> None:
    """Without a reload, for example after a laptop was closed."""
    browser_errors.announce(GONE)
    machine = lab.machine()
    host = lab.register(machine)
    open_page(page, "/")
    page.get_by_role("button", name="Activity").click()
    drawn = page.locator("#drawer-lines > [data-line]")
    expect(drawn).to_have_count(len(lab.call("GET", "/api/activity?limit=50")["activity"]))
    with never_loaded_again(page):
        page.context.set_offline(True)
        page.evaluate("dispatchEvent(new Event('offline'))")
        operation = lab.rebuild(host)
        lab.power_on(machine)
        lab.until_over(operation)
        page.context.set_offline(False)
        expect(word(tile(page, host), "ready")).to_be_visible()
        expect(page.locator("#live")).to_have_text("live")
    told = [str(line["id"]) for line in lab.call("GET", "/api/activity?limit=50")["activity"]]
    expect(drawn).to_have_count(len(told))
    assert drawn.evaluate_all("them => them.map((it) => it.dataset.line)") == told


CUT_OFF = """async ([file, name, ...given]) => {
  const module = await import(`/static/${file}`);
  const whole = window.fetch;
  const broken = new Response(new ReadableStream({ pull: (body) => body.error(new TypeError()) }));
  let requests = 0;
  window.fetch = async (...request) => (requests++ ? whole(...request) : broken);
  const problem = await module[name](...given).then(() => "", (error) => error.message);
  window.fetch = whole;
  return { problem, requests };
}"""
"""Calls a function of the page. The connection breaks after the headers of its first response."""


def test_a_response_that_is_cut_off_counts_as_none(lab: Homelab, page: Page) -> None:
    """An action says that its result is unknown. The page requests its content again."""
    open_page(page, "/settings")
    for call in (("post", "/api/hosts", {}), ("fragment", "GET", "/api/activity")):
        assert "does not respond" in page.evaluate(CUT_OFF, ["common/api.js", *call])["problem"]
    assert page.evaluate(CUT_OFF, ["events/refresh.js", "refresh"])["requests"] >= 2
