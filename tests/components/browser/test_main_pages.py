"""The four main pages on a phone and a desktop, in both themes, by keyboard, with 1, 3 and 30 nodes."""

from itertools import product

import pytest
from attrs import evolve
from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import expect

from package.web.stored_cluster import guests_of, see
from support.browser.appearance import ALL_RULES, COLOURS, STICKING_OUT, THEMES, UNCOVER, violations
from support.browser.dashboard import open_dashboard
from support.browser.pages import never_loaded_again, open_page, tile

PHONE = {"width": 390, "height": 844}
DESKTOP = {"width": 1366, "height": 768}
ACTIONS = {
    "/add": "main :text('My machine does not appear')",
    "/updates": "#open-update",
    "/recovery": "main a[href^='#gap']",
    "/": "#attention .primary",
}
IN_SIGHT = """(it) => {
    const { left, top, width, bottom } = it.getBoundingClientRect();
    return [top + 2, bottom - 2].every((y) => it.contains(document.elementFromPoint(left + width / 2, y)));
}"""
"""It is neither outside the window nor below a bar."""
MOST_BYTES = 150_000


def tab_to(page, selector):
    for _ in range(25):
        page.keyboard.press("Tab")
        if (focused := page.locator(f"{selector}:focus-visible")).count():
            assert focused.evaluate(IN_SIGHT), selector
            expect(focused).not_to_have_css("outline-style", "none")
            return
    pytest.fail(f"the keyboard does not reach {selector}")


@pytest.mark.parametrize("nodes", [1, 3, 30])
def test_each_page_shows_its_answer_and_its_action(tmp_path, visit, nodes):
    with open_dashboard(tmp_path, nodes) as dashboard:
        page = visit(dashboard, motion="reduce")
        wrong = []
        open_page(page, "/")
        for screen, (path, action) in product((PHONE, DESKTOP), ACTIONS.items()):
            page.set_viewport_size(screen)
            tab_to(page, f"nav a[href='{path}']")
            page.keyboard.press("Enter")
            page.wait_for_url(dashboard.url + path)
            hidden = [
                selector
                for selector in ("main .lead", action)
                if not page.locator(selector).first.evaluate(IN_SIGHT)
            ]
            found = [f"{finding} is out of sight" for finding in hidden] + page.evaluate(STICKING_OUT)
            tab_to(page, action)
            page.evaluate(UNCOVER)
            page.evaluate(AXE_SCRIPT)
            for theme, rules in zip(THEMES, (ALL_RULES, COLOURS), strict=True):
                page.emulate_media(color_scheme=theme)
                found += violations(page, rules)
            wrong += [f"{path} at {screen['width']} px: {finding}" for finding in found]
            page.locator(".skip").focus()
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize("nodes", [1, 3, 30])
def test_the_first_screens_have_the_grid_and_the_operations_of_a_host(tmp_path, visit, nodes):
    with open_dashboard(tmp_path, nodes) as dashboard:
        page = visit(dashboard, motion="reduce")
        page.set_viewport_size(DESKTOP)
        open_page(page, "/")
        assert page.locator("#hosts-section").bounding_box()["y"] < DESKTOP["height"] * 0.45
        for selector in ("#summary-updates", "#summary-recovery", ".tile"):
            assert page.locator(selector).first.evaluate(IN_SIGHT), selector
        open_page(page, "/hosts/1")
        for screen in (DESKTOP, PHONE):
            page.set_viewport_size(screen)
            for selector in ("#status", "#open-rebuild", "#operations-table tbody tr"):
                assert page.locator(selector).first.evaluate(IN_SIGHT), (selector, screen)


def test_the_first_page_is_small_and_follows_a_dying_node(tmp_path, visit):
    with open_dashboard(tmp_path, 30) as dashboard:
        page = visit(dashboard)
        page.set_viewport_size(PHONE)
        open_page(page, "/")
        loaded = page.evaluate("""performance.getEntries().filter((it) => it.transferSize)
            .map((it) => [it.transferSize, it.decodedBodySize])""")
        sent, plain = map(sum, zip(*loaded, strict=True))
        print(f"{len(loaded)} requests, {sent} bytes transferred, {plain} bytes uncompressed")
        assert sent < MOST_BYTES
        with never_loaded_again(page):
            moved = [evolve(guest, node="pve1") if guest.name == "wiki" else guest for guest in guests_of(30)]
            dashboard.do(see, moved, dead=["pve3"])
            expect(page.locator("#state")).to_contain_text("29 of 30 nodes online, 3 guests down")
            expect(tile(page, {"id": 1})).to_contain_text("wiki")
            expect(page.locator(".tile").first).to_contain_text("mail down")
        tab_to(page, ACTIONS["/"])
        expect(page.locator(":focus")).to_have_attribute("href", "/hosts/3")
        page.locator("#timeline a[href='/ops/1'] use").click()
        page.wait_for_url("**/ops/1")
