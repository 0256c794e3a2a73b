"""Selectors for elements without a role and name."""

from collections.abc import Iterator
from contextlib import contextmanager

from playwright.sync_api import Locator, Page, expect

from support.daemon.world import Json


def tile(page: Page, host: Json) -> Locator:
    """The tile of a host."""
    return page.locator(f"#hosts [data-host='{host['id']}']")


def word(within: Locator, state: str) -> Locator:
    """The badge with icon and text of a state."""
    return within.locator(f"[data-word='{state}']")


def step(page: Page, state: str) -> Locator:
    """A step of the operation."""
    return page.locator(f"#steps [data-step='{state}']")


def lines(page: Page) -> Locator:
    """The lines of the log."""
    return page.locator("main [data-line], main li[id^='L']")


def numbers(page: Page) -> list[int]:
    """The ids of the visible lines in the log."""
    found: list[int] = lines(page).evaluate_all(
        "them => them.map((it) => Number(it.dataset.line ?? it.id.slice(1)))"
    )
    return found


def open_page(page: Page, path: str) -> None:
    """Returns when its event stream is connected."""
    page.goto(path)
    expect(page.locator("#live")).to_have_text("live")


@contextmanager
def never_loaded_again(*pages: Page) -> Iterator[None]:
    """Fails if a page is reloaded within the block, so that all changes come from the event stream."""
    for page in pages:
        page.evaluate("window.isTheSame = true")
    yield
    for page in pages:
        assert page.evaluate("window.isTheSame"), f"{page.url} was loaded again"


def choose(page: Page, action: str) -> None:
    """Click an action in the menu of a host."""
    page.locator("#more summary").click()
    page.locator("#more").get_by_role("button", name=action).click()


def open_rebuild(page: Page) -> None:
    """Open the rebuild dialog by its anchor.

    The button of a registered host moves into the menu once it is seen as a node.
    """
    page.evaluate("location.hash = '#rebuild'")
    expect(page.locator("#plan-dialog")).to_be_visible()
