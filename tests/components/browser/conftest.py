"""Debian's Chromium, driven by Playwright: one browser per worker, one context per visit."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, expect, sync_playwright

from support.browser.appearance import Screenshots
from support.browser.browser_errors import BrowserErrors
from support.browser.chromium import find, launch
from support.browser.contexts import Visit, open_context
from support.browser.homelab import Homelab, open_homelab
from support.timeouts import TIMEOUT

expect.set_options(timeout=TIMEOUT * 1000)


@pytest.fixture(scope="session")
def chromium() -> Iterator[Browser]:
    if find() is None:
        pytest.skip("missing: chromium")
    with sync_playwright() as playwright:
        browser = launch(playwright)
        yield browser
        browser.close()


@pytest.fixture(scope="session")
def screenshots(tmp_path_factory: pytest.TempPathFactory) -> Screenshots:
    return Screenshots.open(tmp_path_factory)


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[Homelab]:
    """A lab with a running daemon."""
    with open_homelab(tmp_path / "lab") as lab:
        lab.start()
        yield lab


@pytest.fixture
def browser_errors(chromium: Browser) -> Iterator[BrowserErrors]:
    """Watches all browser windows of the test."""
    browser_errors = BrowserErrors()
    devtools = chromium.new_browser_cdp_session()
    browser_errors.watch_shared_workers(devtools)
    yield browser_errors
    devtools.detach()
    browser_errors.verify()


@pytest.fixture
def visit(chromium: Browser, browser_errors: BrowserErrors) -> Iterator[Visit]:
    """Open a blank page for a lab in a new browser context."""
    with ExitStack() as stack:

        def visit(lab: Homelab, **more: Any) -> Page:
            context = open_context(chromium, lab, **more)
            for end in (stack, lab.visits):
                end.callback(context.close)
            browser_errors.watch(context)
            return context.new_page()

        yield visit


@pytest.fixture
def page(visit: Visit, lab: Homelab) -> Page:
    """A blank page of a browser that is signed in to `lab`."""
    return visit(lab)
