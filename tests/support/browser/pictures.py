"""Takes the pictures of the README from the demo, into deploy/ or the directory that the argument names."""

import shutil
import subprocess
import sys
from math import ceil
from pathlib import Path
from tempfile import TemporaryDirectory

from playwright.sync_api import Page, expect, sync_playwright

from support import pictured_steps
from support.browser import demo
from support.browser.chromium import launch
from support.browser.pages import open_page
from support.timeouts import TIMEOUT

BAR = 42
"""Pixels for the bar of the demo, which no picture shows."""


def walk(page: Page, directory: Path) -> None:
    def take(name: str, height: int = 800) -> None:
        """All pictures have the same proportions."""
        size = {"width": height * 8 // 5, "height": height}
        page.set_viewport_size(size | {"height": height + BAR})
        file = directory / f"dashboard-{name}.png"
        bar = page.locator("#demo").bounding_box()
        expect(page.locator("#live")).to_have_text("live")
        page.mouse.move(0, 0)
        page.evaluate("scrollTo(0, 0)")
        page.screenshot(path=file, clip={"x": 0, "y": ceil(bar["height"]), **size})
        subprocess.run(["pngquant", "--force", "--strip", "--nofs", "--output", file, file], check=True)
        print(f"{file}: {file.stat().st_size // 1000} kB", flush=True)

    take("hosts")
    open_page(page, "/recovery")
    take("recovery")
    demo.update(page)
    open_page(page, "/updates")
    history = page.locator("#history").bounding_box()
    take("updates", ceil(history["y"] + history["height"]) - BAR + 16)
    demo.start_rebuild(page)
    expect(page.locator("main")).to_contain_text("configuring base system")
    take("operation")
    (directory / pictured_steps.FILE).write_text(pictured_steps.outline())
    demo.finish(page)
    page.request.post("/api/recovery/check", data={}, headers={"Origin": page.evaluate("origin")})
    demo.let_die(page)
    expect(page.locator("main")).to_contain_text("Restore on")
    take("dead-node")


def main() -> None:
    if not shutil.which("pngquant"):
        sys.exit("pngquant is missing. Run: apt install pngquant")
    expect.set_options(timeout=3 * TIMEOUT * 1000)  # An update takes three nodes.
    with (
        TemporaryDirectory() as state,
        demo.running_demo(Path(state)) as link,
        sync_playwright() as playwright,
    ):
        page = launch(playwright).new_page(base_url=link, reduced_motion="reduce")
        page.context.set_default_timeout(TIMEOUT * 1000)
        demo.enter(page, link)
        demo.wait_for_forecast(page)
        walk(page, Path(sys.argv[1]) if sys.argv[1:] else demo.DEPLOY / "docs/pictures")


if __name__ == "__main__":
    main()
