"""Opens a browser context that is signed in."""

from collections.abc import Callable
from typing import Any

from playwright.sync_api import Browser, BrowserContext, Page

from support.browser.appearance import SCREENS
from support.browser.chromium import sign_in
from support.browser.homelab import Homelab
from support.timeouts import TIMEOUT

Visit = Callable[..., Page]


def open_context(
    chromium: Browser,
    lab: Homelab,
    *,
    width: int = 1280,
    theme: str = "light",
    motion: str = "no-preference",
    signed_in: bool = True,
    zone: str | None = None,
) -> BrowserContext:
    more: dict[str, Any] = {"color_scheme": theme, "reduced_motion": motion, "timezone_id": zone}
    if signed_in:
        more["storage_state"] = lab.cookies = lab.cookies or sign_in(chromium, lab)
    context = chromium.new_context(
        base_url=lab.url, viewport={"width": width, "height": SCREENS[width]}, **more
    )
    context.set_default_timeout(TIMEOUT * 1000)
    return context
