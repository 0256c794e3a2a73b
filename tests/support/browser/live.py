"""Compares open pages with reloaded ones.

Compare while an operation is held or after its end. Beside a real operation, leave the timers of the pages
on: some texts change with time alone, and a slow machine would reach them.
"""

from difflib import unified_diff

from playwright.sync_api import Page

from support.timeouts import TIMEOUT

COMPARE = """(seconds) => { window.compared = (async () => {
    const shown = (page) => [page.title, ...["navigation", "main"].flatMap((id) => {
        const copy = page.getElementById(id).cloneNode(true);
        const ofScripts = "[data-keep], time, [data-since], [data-due], noscript, dialog, [hidden]";
        for (const it of copy.querySelectorAll(ofScripts)) it.remove();
        // Tiles keep their places while somebody reads.
        const grid = copy.querySelector("#hosts");
        grid?.append(...[...grid.children].sort((a, b) => a.id.localeCompare(b.id)));
        for (const it of copy.querySelectorAll("*")) it.before(" ", it.disabled ? "disabled " : "");
        // Free space and ages change by themselves. The timer of a page follows them.
        return copy.textContent.replace(/[0-9.]+ ([KMGT]i?B|s|min|h)(?![a-z])/g, "").trim().split(/\\s+/);
    })].join(" ");
    const end = new Promise((resolve) => setTimeout(resolve, 1000 * seconds + 1, "end"));
    for (;;) {
        const next = new Promise((resolve) => main.addEventListener("refreshed", resolve, { once: true }));
        const html = await (await fetch(location.href, { cache: "no-store" })).text();
        const reloaded = shown(new DOMParser().parseFromString(html, "text/html"));
        // The reloaded page can show a state that is over before the live one asks.
        const again = new Promise((resolve) => setTimeout(resolve, 2001));
        const isOver = shown(document) !== reloaded && await Promise.race([end, next, again]) === "end";
        if (isOver || shown(document) === reloaded) return [shown(document), reloaded];
    }
})(); }"""


def compare(*tabs: Page) -> dict[Page, str]:
    """Wait until each tab equals its reloaded page. Returns their texts."""
    texts = {}
    stale = []
    for tab in tabs:
        tab.wait_for_load_state()
        tab.evaluate(COMPARE, TIMEOUT)
    for tab in tabs:
        texts[tab], reloaded = tab.evaluate("compared")
        if texts[tab] != reloaded:
            stale.append(" ".join(unified_diff(texts[tab].split(), reloaded.split(), tab.url, "reloaded")))
    assert not stale, "\n".join(stale)
    return texts


def open_tab(page: Page, path: str) -> Page:
    """Open `path` in a new tab from `page`. Tabs that a page opens share its process, which is cheaper."""
    with page.context.expect_page() as opened:
        page.evaluate("path => { open(path); }", path)
    opened.value.wait_for_load_state()
    return opened.value
