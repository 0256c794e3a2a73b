"""Debian's Chromium instead of the one that Playwright downloads."""

import os
import shutil
from typing import Any

from playwright.sync_api import Browser, Playwright

from support.browser.homelab import Homelab


def find() -> str | None:
    """Chromium without its own windows needs less CPU time."""
    return shutil.which("chromium-headless-shell") or shutil.which("chromium")


def launch(playwright: Playwright) -> Browser:
    # Its sandbox refuses root.
    arguments = ["--no-sandbox"] if os.geteuid() == 0 else []
    return playwright.chromium.launch(executable_path=find(), args=arguments)


def sign_in(browser: Browser, lab: Homelab) -> Any:
    """Sign in with a link, without loading a page. Returns the cookies as Playwright's `storage_state`."""
    context = browser.new_context()
    page, _, token = lab.sign_in_link().partition("?token=")
    assert context.request.post(page, form={"token": token}, max_redirects=0).status == 303
    cookies = context.storage_state()
    context.close()
    return cookies
