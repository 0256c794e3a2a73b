"""The log of a running operation in a browser."""

import json
import re

import trio
from playwright.sync_api import Page, expect

from provd.config.provisioning import load_config
from provd.domain.activity import Level, NewActivity
from provd.domain.hosts import HostId, OperationId
from provd.store import activity
from provd.store.database import Db, now, open_store
from support.browser.homelab import Homelab
from support.browser.pages import lines, never_loaded_again, numbers, open_page
from support.daemon.world import Json

MANY = 1_200

AT_THE_END = "log => log.scrollHeight - log.scrollTop - log.clientHeight < 8"


def running(lab: Homelab) -> Json:
    """An operation with many log lines. Every tenth is a warning, every hundredth an error."""
    host = lab.register(lab.machine())
    operation = lab.rebuild(host)
    lab.stop()

    def chatter(db: Db) -> None:
        for number in range(MANY):
            level = Level.ERROR if number % 100 == 0 else Level.WARNING if number % 10 == 0 else Level.INFO
            told = NewActivity(
                event="x",
                message=f"line number {number}",
                level=level,
                host_id=HostId(host["id"]),
                operation_id=OperationId(operation["id"]),
            )
            activity.append(db, told, now())

    with open_store(load_config(lab.world.lab.configuration, {}).paths.database) as store:
        trio.run(store.write, chatter)
    lab.start()
    return operation


def boot(lab: Homelab) -> None:
    """Adds a log line."""
    lab.boot(lab.world.machines[0].mac)


def test_follows_new_lines_at_the_end_only(lab: Homelab, page: Page) -> None:
    """Otherwise a button shows their number and scrolls to them."""
    operation = running(lab)
    open_page(page, f"/ops/{operation['id']}")
    log = page.get_by_role("log")
    pill = page.locator("#pill")
    with never_loaded_again(page):
        assert log.evaluate(AT_THE_END)
        boot(lab)
        expect(lines(page).last).to_contain_text("fetched its boot script")
        assert log.evaluate(AT_THE_END)
        log.evaluate("log => { log.scrollTop -= 400 }")
        before = log.evaluate("log => log.scrollTop")
        lab.call("POST", f"/api/operations/{operation['id']}/cancel")
        expect(pill).to_have_text(re.compile(r"^[1-9][0-9]* new lines?"))
        expect(page.locator("#failure")).to_be_visible()
        assert log.evaluate("log => log.scrollTop") == before
        pill.click()
        expect(pill).to_be_hidden()
        assert log.evaluate(AT_THE_END)


def test_does_not_scroll_while_text_is_selected(lab: Homelab, page: Page) -> None:
    """Not even at the end."""
    operation = running(lab)
    open_page(page, f"/ops/{operation['id']}")
    log = page.get_by_role("log")
    lines(page).last.evaluate("line => getSelection().selectAllChildren(line)")
    marked = page.evaluate("getSelection().toString()")
    before = log.evaluate("log => log.scrollTop")
    boot(lab)
    expect(page.locator("#pill")).to_be_visible()
    assert page.evaluate("getSelection().toString()") == marked != ""
    assert log.evaluate("log => log.scrollTop") == before


def test_a_link_to_a_line(lab: Homelab, page: Page) -> None:
    """The line is loaded, visible and marked, and stays visible."""
    operation = running(lab)
    told = lab.call("GET", f"/api/activity?operation_id={operation['id']}&limit=1000")["activity"]
    [wanted] = [line["id"] for line in told if line["message"] == "line number 250"]
    open_page(page, f"/ops/{operation['id']}#L{wanted}")
    line = page.locator(f"#L{wanted}")
    expect(line).to_be_in_viewport()
    expect(line).to_have_attribute("data-marked", re.compile(".*"))
    boot(lab)
    expect(page.locator("#pill")).to_be_visible()
    expect(line).to_be_in_viewport()


def test_shows_and_downloads_all_lines(lab: Homelab, page: Page) -> None:
    """Once and in order, also by level."""
    operation = running(lab)
    open_page(page, f"/ops/{operation['id']}")
    assert lines(page).count() < MANY
    page.get_by_role("button", name="Load all").click()
    expect(page.get_by_role("button", name="Load all")).to_be_hidden()
    found = numbers(page)
    assert found == sorted(set(found))
    assert len(found) >= MANY
    page.get_by_role("link", name="Errors", exact=True).click()
    expect(page).to_have_url(re.compile("level=error"))
    expect(lines(page).filter(visible=True)).to_have_count(MANY // 100)
    page.locator("#log-menu summary").click()
    with page.expect_download() as download:
        page.get_by_role("link", name="NDJSON").click()
    rows = download.value.path().read_text().splitlines()
    assert [json.loads(row)["id"] for row in rows] == found
    page.locator("#log-menu summary").click()
    with page.expect_download() as download:
        page.get_by_role("link", name="Download as text").click()
    assert len(download.value.path().read_text().splitlines()) == len(found)
