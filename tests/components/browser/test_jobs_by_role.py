"""Each job of the README in the demo: an operator has only the keyboard, and a viewer looks on."""

import re
from contextlib import ExitStack

import pytest
from playwright.sync_api import expect

from support.browser import demo
from support.browser.pages import open_page
from support.timeouts import TIMEOUT

MOST_TABS = 150
CHANGES = re.compile(
    r"Install|Rebuild|Rehearse|Update|Reboot|Rescue|Replace|Return|Restore|Cancel|Dismiss|Pause"
)


def by_keyboard(target, text=None):
    expect(target).to_be_enabled()
    expect(target).to_be_visible()
    keyboard = target.page.keyboard
    for _ in range(MOST_TABS):
        if target.evaluate("(it) => it === document.activeElement"):
            break
        keyboard.press("Tab")
    expect(target).to_be_focused(timeout=1)
    if text is not None:
        keyboard.type(text)
    else:
        keyboard.press("Space" if target.get_attribute("type") == "checkbox" else "Enter")


def by_mouse(target, text=None):
    target.click()
    if text is not None:
        target.fill(text)


@pytest.mark.parametrize(
    ("role", "use"), [("operate", by_keyboard), ("admin", by_mouse)], ids=["operate", "admin"]
)
def test_each_job_of_the_readme(tmp_path, chromium, browser_errors, screenshots, role, use):
    with demo.running_demo(tmp_path) as link, ExitStack() as stack:

        def sign_in(link):
            context = stack.enter_context(chromium.new_context(base_url=link, reduced_motion="reduce"))
            context.set_default_timeout(3 * TIMEOUT * 1000)
            browser_errors.watch(context)
            demo.enter(page := context.new_page(), link)
            return page

        def with_role(role):
            headers = {"Origin": tour.evaluate("origin")}
            return sign_in(
                tour.request.post("/api/sign-in-links", data={"role": role}, headers=headers).json()["url"]
            )

        def button(name):
            return page.get_by_role("button", name=name, exact=True)

        def go_to(name):
            use(page.locator("#navigation").get_by_role("link", name=name))
            expect(page.locator("#navigation [aria-current]")).to_contain_text(name)
            expect(page.locator("#live")).to_have_text("live")

        def go_to_node():
            go_to("Overview")
            use(page.locator("#hosts").get_by_role("link", name="pve3", exact=True))
            page.wait_for_url("**/hosts/*")

        def look(name, words):
            """The viewer reads the same words on this page, and can change nothing."""
            expect(page.locator("main")).to_contain_text(words, timeout=3 * TIMEOUT * 1000)
            open_page(viewer, page.url)
            expect(viewer.locator("main")).to_contain_text(words)
            expect(viewer.locator("main").get_by_role("button", name=CHANGES)).to_have_count(0)
            if role == "operate":
                screenshots.observe(viewer, f"a viewer: {name}")
            viewer.goto("about:blank")

        def confirm(*, is_off=False, erases=False):
            dialog = page.get_by_role("dialog")
            if is_off:
                use(dialog.get_by_label("is off, and stays off"))
            if erases:
                use(dialog.get_by_label("To erase, type pve3"), "pve3")
            use(page.locator("#plan-go"))
            demo.finish(page)

        tour = sign_in(link)
        demo.wait_for_forecast(tour)
        viewer, page = with_role("view"), with_role(role)
        look("overview", "3 nodes online")
        go_to("Recovery")
        look("recovery", "VM 113 (test)")

        go_to("Updates")
        look("updates", "pve3")
        use(button("Update the cluster…"))
        use(page.locator("#plan-go"))
        look("an update", "Update in progress")
        expect(page.locator("#renewal")).to_have_count(0, timeout=3 * TIMEOUT * 1000)
        look("updated", "Last update")

        go_to_node()
        use(page.locator("#more summary"))
        use(button("Rehearse…"))
        confirm()
        look("rehearsed", "has reached the installer")

        go_to_node()
        look("a node", "wiki")
        use(button("Rebuild…"))
        confirm(erases=True)

        demo.let_die(tour)
        go_to_node()
        look("a dead node", "Get the guests running")
        use(page.locator("#open-rescue"))
        confirm(is_off=True)
        go_to_node()
        use(button("Replace…"))
        confirm(is_off=True, erases=True)
        go_to_node()
        look("rescued guests", "waits for the return")
        use(button("Return the guests…"))
        confirm()

        go_to("Add a machine")
        look("a new machine", "Add a machine")
        use(button("Install…"))
        expect(page.locator("[name=disks]:checked")).to_have_count(1)
        use(page.locator("#plan-form").get_by_role("button", name="Install"))
        demo.finish(page)
        go_to("Overview")
        look("four nodes", "4 nodes online")
