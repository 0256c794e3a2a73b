"""Checks pages with axe-core, for horizontal scrolling, and takes screenshots."""

import os
import re
from collections.abc import Mapping
from itertools import product
from pathlib import Path
from typing import Any

import pytest
from attrs import frozen
from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import Page

SCREENS = {360: 740, 768: 1024, 1280: 800}
"""Widths, and the heights that screens of such a width have."""
ENDS = (360, 1280)
"""Every element that is visible on a screen between them is also visible on one of them."""
THEMES = ("light", "dark")

ALL_RULES: Mapping[str, object] = {
    "resultTypes": ["violations"],
    "runOnly": ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"],
    # WCAG 2.2, 2.5.8: off in axe-core unless it is asked for.
    "rules": {"target-size": {"enabled": True}},
}
COLOURS: Mapping[str, object] = {"resultTypes": ["violations"], "runOnly": ["color-contrast"]}
"""All that a theme can break."""

RUN_AXE = "async (options) => (await axe.run(options)).violations"
UNCOVER = """() => {
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(".drawer, .selection, dialog .buttons { position: static !important; }");
    sheet.insertRule("body { position: relative; }");
    sheet.insertRule("@media (max-width: 62rem) { .navigation { position: absolute; } }");
    document.adoptedStyleSheets.push(sheet);
}"""
"""Without it, bars cover parts of the page, and axe-core reports buttons half below them."""
MOVING = "document.getAnimations().filter((it) => it.playState === 'running').length"
STICKING_OUT = """() => {
    const { scrollWidth, clientWidth } = document.documentElement;
    if (scrollWidth <= clientWidth) return [];
    const keepsIn = (it) => it !== document.body && getComputedStyle(it).overflowX !== "visible";
    const out = [...document.body.querySelectorAll("*")].filter((it) => {
        if (it.getBoundingClientRect().right <= clientWidth + 1) return false;
        for (let parent = it.parentElement; parent; parent = parent.parentElement) {
            if (keepsIn(parent)) return false;
        }
        return true;
    });
    return [`${scrollWidth} px wide`, ...out.map((it) => `sticks out: ${it.outerHTML.slice(0, 120)}`)];
}"""
HIDDEN_ACTIONS = """() => [...document.querySelectorAll(".wide:has(td button)")]
    .filter((it) => it.scrollWidth > it.clientWidth)
    .map((it) => `a table with buttons scrolls: ${it.ariaLabel}`)"""
"""On a phone, the buttons would be out of sight, or cover the values."""


@frozen
class Screenshots:
    """Checks how pages look, and saves screenshots.

    Pages with problems go to pytest's temporary directory. If $PROVD_SCREENSHOTS is set, all pages go there.
    """

    directory: Path
    all_pages: bool

    @classmethod
    def open(cls, temporary: pytest.TempPathFactory) -> Screenshots:
        named = os.environ.get("PROVD_SCREENSHOTS")
        directory = Path(named) if named else temporary.getbasetemp() / "screenshots"
        directory.mkdir(parents=True, exist_ok=True)
        return cls(directory, all_pages=named is not None)

    def observe(self, page: Page, name: str) -> None:
        """Check `page` with all screen sizes and themes. Fails with all problems.

        `page` must have been opened with reduced motion.
        """
        wrong: list[str] = []
        page.evaluate(UNCOVER)
        if not page.evaluate("'axe' in window"):
            page.evaluate(AXE_SCRIPT)
        for (width, height), theme in product(SCREENS.items(), THEMES):
            page.set_viewport_size({"width": width, "height": height})
            page.emulate_media(color_scheme=theme)  # type: ignore[arg-type]
            found = page.evaluate(STICKING_OUT)
            found += ["something moves"] if page.evaluate(MOVING) > 0 else []
            if width == min(SCREENS):
                found += page.evaluate(HIDDEN_ACTIONS)
            if width in ENDS:
                found += violations(page, ALL_RULES if theme == THEMES[0] else COLOURS)
            picture = self.directory / f"{re.sub(r'[^a-z0-9]+', '-', name)}-{width}-{theme}.png"
            if found or self.all_pages:
                page.screenshot(path=picture, full_page=True)
            if found:
                wrong += [f"{width} px, {theme} ({picture}):", *(f"  - {finding}" for finding in found)]
        assert not wrong, "\n".join([f"{name}:", *wrong])


def violations(page: Page, options: Mapping[str, object]) -> list[str]:
    """The findings of axe-core, one line per element."""
    rules: list[dict[str, Any]] = page.evaluate(RUN_AXE, options)
    return [
        f"{rule['id']}: {node['html'][:160]}: {' '.join(node['failureSummary'].split())[:300]}"
        for rule in rules
        for node in rule["nodes"]
    ]
