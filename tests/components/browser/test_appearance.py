"""Every page with all widths and themes: accessibility, horizontal scrolling, and screenshots."""

from collections.abc import Callable, Iterator, Mapping

import pytest
from playwright.sync_api import Browser, Page, expect

from provd.domain.lifecycle import State
from support.browser.appearance import Screenshots
from support.browser.browser_errors import BrowserErrors
from support.browser.contexts import Visit, open_context
from support.browser.homelab import Homelab, open_homelab
from support.browser.pages import choose


@pytest.fixture(scope="module")
def lived_in(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Homelab]:
    """A lab with a host in every group, a discovered machine, and an operation of each outcome."""
    with open_homelab(tmp_path_factory.mktemp("lived-in") / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        ready, failed, cancelled, working, waiting, registered = map(lab.machine, range(1, 7))
        failed.faults.wrong_host_keys_in_webhook = True
        for machine in (ready, failed):
            operation = lab.rebuild(lab.register(machine))
            lab.power_on(machine)
            lab.until_over(operation)
        operation = lab.rebuild(lab.register(cancelled))
        lab.call("POST", f"/api/operations/{operation['id']}/cancel")
        host = lab.register(working)
        lab.rebuild(host)
        lab.power_on(working)
        lab.hold_at(working, host, State.INSTALLING)
        lab.rebuild(lab.register(waiting))
        lab.register(registered)
        lab.boot("02:00:00:00:01:77")
        yield lab


def opened(button: str) -> Callable[[Page], None]:
    """A dialog."""

    def act(page: Page) -> None:
        page.get_by_role("button", name=button).click()
        expect(page.get_by_role("dialog")).to_be_visible()

    return act


def chosen(action: str) -> Callable[[Page], None]:
    """A dialog from the menu of a host."""

    def act(page: Page) -> None:
        choose(page, action)
        expect(page.get_by_role("dialog")).to_be_visible()

    return act


def checked(page: Page) -> None:
    opened("Rebuild…")(page)
    expect(page.get_by_role("button", name="Erase and rebuild")).to_be_enabled()


def several(page: Page) -> None:
    page.get_by_text("Filter and select").click()
    page.get_by_role("checkbox", name="Select all shown").check()
    opened("Rebuild…")(page)
    expect(page.get_by_role("dialog").get_by_role("status")).to_contain_text("left out")


def samples(page: Page) -> None:
    """Of a hundred similar sections."""
    others = page.locator(".endpoint:not(#rebuild_host, #type-HostOptions)")
    others.evaluate_all("them => them.forEach((it) => it.remove())")


PAGES: Mapping[str, tuple[str, Callable[[Page], object]]] = {
    "hosts": ("/", lambda page: None),
    "hosts, one group": ("/?show=failed", lambda page: None),
    "hosts, table": ("/?view=table", lambda page: None),
    "hosts, rebuild several": ("/", several),
    "add": ("/add#not-appearing", lambda page: None),
    "add, register": ("/add", opened("Register a host")),
    "host, ready": ("/hosts/1", lambda page: None),
    "host, failed": ("/hosts/2", lambda page: None),
    "host, installing": ("/hosts/4", lambda page: None),
    "host, registered": ("/hosts/6", lambda page: None),
    "host, rebuild": ("/hosts/1", checked),
    "host, menu": ("/hosts/1", lambda page: page.locator("#more summary").click()),
    "host, edit": ("/hosts/1", chosen("Edit…")),
    "host, boot options": ("/hosts/1", chosen("Boot options…")),
    "host, power": ("/hosts/1", chosen("Power…")),
    "host, remove": ("/hosts/1", chosen("Remove…")),
    "operation, done": ("/ops/1", lambda page: None),
    "operation, failed": ("/ops/2", lambda page: None),
    "operation, cancelled": ("/ops/3", lambda page: None),
    "operation, running": ("/ops/4", lambda page: None),
    "operation, cancel": ("/ops/4", opened("Cancel")),
    "cluster": ("/cluster", lambda page: None),
    "images": ("/images", lambda page: None),
    "doctor": ("/doctor", lambda page: None),
    "access": ("/access", lambda page: None),
    "recovery": ("/recovery", lambda page: None),
    "security": ("/security", lambda page: None),
    "api": ("/api/docs", samples),
    "manual": ("/manual", lambda page: None),
    "manual, a job": ("/manual/add-machine", lambda page: None),
}


@pytest.fixture(scope="module")
def window(chromium: Browser, lived_in: Homelab) -> Iterator[Page]:
    """For all pages of the lab: a new one compiles axe-core and our scripts again."""
    context = open_context(chromium, lived_in, motion="reduce")
    yield context.new_page()
    context.close()


@pytest.mark.parametrize("name", PAGES)
def test_every_page(window: Page, browser_errors: BrowserErrors, screenshots: Screenshots, name: str) -> None:
    path, act = PAGES[name]
    browser_errors.watch(window.context)
    window.goto(path)
    act(window)
    screenshots.observe(window, name)


def test_a_page_that_is_not_there(
    lived_in: Homelab, visit: Visit, screenshots: Screenshots, browser_errors: BrowserErrors
) -> None:
    browser_errors.announce("status of 404")
    page = visit(lived_in, motion="reduce")
    page.goto("/hosts/999")
    screenshots.observe(page, "missing")


def test_the_sign_in_page(lived_in: Homelab, visit: Visit, screenshots: Screenshots) -> None:
    page = visit(lived_in, motion="reduce", signed_in=False)
    page.goto("/")
    screenshots.observe(page, "signed out")
    page.goto(lived_in.sign_in_link())
    screenshots.observe(page, "sign in")


def test_the_first_run(lab: Homelab, visit: Visit, screenshots: Screenshots) -> None:
    """Without hosts."""
    page = visit(lab, motion="reduce")
    page.goto("/")
    screenshots.observe(page, "first run")
