"""A very long log in a browser."""

from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from provd.config.provisioning import load_config
from provd.domain.activity import Level, NewActivity
from provd.domain.hosts import HostId, OperationId
from provd.store import activity
from provd.store.database import Db, now, open_store, transaction
from support.browser.homelab import Homelab
from support.browser.pages import lines, numbers, open_page, step
from support.daemon.world import Json

MANY = 10_000

GAP = """() => {
  const log = document.querySelector("#log");
  return Math.round(log.scrollHeight - log.scrollTop - log.clientHeight);
}"""
TOP = "() => document.querySelector('#log').scrollTop"
SELECT = """() => {
  const rows = document.querySelectorAll("#log li p");
  getSelection().selectAllChildren(rows[rows.length - 3]);
  return getSelection().toString();
}"""
ALL_SELECTED = """() => {
  getSelection().selectAllChildren(document.querySelector("#blocks"));
  const lines = getSelection().toString().split("a line of many").length - 1;
  getSelection().removeAllRanges();
  return lines;
}"""
WATCH_TASKS = """
  window.tasks = [];
  new PerformanceObserver((seen) => tasks.push(...seen.getEntries().map((it) => it.duration)))
    .observe({ type: "longtask" });
"""


def begin(lab: Homelab) -> Json:
    """An operation of one host. Another one has its own lines."""
    operation = lab.rebuild(lab.register(lab.machine()))
    lab.register(lab.machine(2))
    return operation


def write(lab: Homelab, operation: Json, count: int, level: Level = Level.INFO) -> None:
    """Add `count` lines to its log and notify the event stream."""
    new_activity = NewActivity(
        event="x",
        message="a line of many",
        level=level,
        host_id=HostId(operation["host_id"]),
        operation_id=OperationId(operation["id"]),
    )

    def append(db: Db) -> None:
        with transaction(db):
            for _ in range(count):
                activity.append(db, new_activity, now())

    with open_store(load_config(Path(lab.world.lab.configuration), {}).paths.database) as store:
        store.read(append)
    lab.call("PATCH", "/api/hosts/2", {"options": {}})


def ids(lab: Homelab, operation: Json) -> list[int]:
    """Of all its lines, from the API."""
    found: list[int] = []
    while page := lab.call(
        "GET", f"/api/activity?operation_id={operation['id']}&limit=1000&after={found[-1] if found else 0}"
    )["activity"]:
        found += [line["id"] for line in page]
    return found


def test_follows_again_after_a_selection(lab: Homelab, page: Page) -> None:
    """Selecting or dragging pauses the log, but does not switch following off."""
    operation = begin(lab)
    write(lab, operation, 80)
    open_page(page, f"/ops/{operation['id']}")
    expect(lines(page)).to_have_count(len(ids(lab, operation)))
    pill = page.locator("#pill")
    page.evaluate(SELECT)
    write(lab, operation, 7)
    expect(pill).to_have_text("7 new lines")
    page.evaluate("getSelection().removeAllRanges()")
    expect(pill).to_be_hidden()
    assert page.evaluate(GAP) == 0

    box = page.locator("#log").bounding_box()
    assert box is not None
    page.mouse.move(box["x"] + box["width"] - 40, box["y"] + 40)
    page.mouse.down()
    at = page.evaluate(TOP)
    write(lab, operation, 3)
    expect(pill).to_have_text("3 new lines")
    assert page.evaluate(TOP) == at
    page.mouse.up()
    expect(pill).to_be_hidden()
    assert page.evaluate(GAP) == 0


def test_a_link_to_several_lines(lab: Homelab, page: Page) -> None:
    """Selected with the Shift key. The link of a step is its first line."""
    operation = begin(lab)
    write(lab, operation, 30)
    told = ids(lab, operation)
    line = told[5]
    other = told[8]
    open_page(page, f"/ops/{operation['id']}")
    page.locator(f"#L{other} a").click()
    page.locator(f"#L{line} a").click(modifiers=["Shift"])
    assert page.evaluate("location.hash") == f"#L{line}-L{other}"
    marked = page.locator("#log [data-marked]")
    expect(marked).to_have_count(4)
    page.reload()
    expect(marked).to_have_count(4)
    step(page, "pxe_ready").locator("summary").click()
    step(page, "pxe_ready").locator("a").click()
    first = lab.call("GET", f"/api/operations/{operation['id']}/progress")["steps"][0]["line"]
    assert page.evaluate("location.hash") == f"#L{first}"
    expect(page.locator(f"#L{first}")).to_be_in_viewport()


def test_screen_readers_announce_warnings_only(lab: Homelab, page: Page) -> None:
    """Even if many lines arrive at once."""
    operation = begin(lab)
    open_page(page, f"/ops/{operation['id']}")
    write(lab, operation, 50)
    write(lab, operation, 1, Level.WARNING)
    expect(page.locator("#announced")).to_have_text("warning: a line of many")
    expect(page.get_by_role("log")).to_have_attribute("aria-live", "off")


@pytest.mark.parametrize("path", ["loaded", "heard"])
def test_a_long_log_stays_smooth(lab: Homelab, page: Page, path: str) -> None:
    """Ten thousand lines, loaded or new: each once, in order, and as real text."""
    operation = begin(lab)
    page.add_init_script(WATCH_TASKS)
    if path == "loaded":
        write(lab, operation, MANY)
    open_page(page, f"/ops/{operation['id']}")
    if path == "loaded":
        page.evaluate("tasks.length = 0")
        page.get_by_role("button", name="Load all").click()
    else:
        write(lab, operation, MANY)
    told = ids(lab, operation)
    expect(lines(page)).to_have_count(len(told))
    expect(page.locator("#loaded")).to_have_text(f"{len(told):,} lines")
    assert numbers(page) == told
    assert page.evaluate(GAP) == 0
    print(f"{path}: {page.evaluate('tasks.length')} long tasks, {page.evaluate('Math.max(0, ...tasks)')} ms")
    assert page.evaluate(ALL_SELECTED) == MANY


def test_copies_the_whole_log(lab: Homelab, page: Page) -> None:
    """Including lines that are not loaded yet. Also over HTTP, where browsers have no clipboard API."""
    operation = begin(lab)
    write(lab, operation, 300)
    told = ids(lab, operation)
    open_page(page, f"/ops/{operation['id']}")
    page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: undefined })")
    page.evaluate("addEventListener('copy', () => (window.copied = getSelection().toString()))")
    page.locator("#log-menu summary").click()
    page.get_by_role("button", name="Copy").click()
    expect(page.locator("#told")).to_have_text(f"Copied {len(told)} lines.")
    assert len(page.evaluate("window.copied").splitlines()) == len(told)
