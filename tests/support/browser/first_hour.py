"""The way of a new user from an empty provd to the first new node. It needs only a page that is signed in."""

import re
from collections.abc import Callable

from playwright.sync_api import Page, expect

ROOT_PASSWORD = "a-new-root-password"


def connect_cluster(page: Page, address: str, password: str, code: str, look: Callable[[str], None]) -> str:
    """Returns the fingerprint that was shown."""
    page.get_by_role("link", name="Connect your cluster").click()
    page.wait_for_url(re.compile(r"/cluster"))
    page.get_by_label("Address of any node").fill(address)
    look("connect")
    page.get_by_role("button", name="Continue").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Password of root@pam").fill(password)
    fingerprint = page.locator("#connect-fingerprint").inner_text()
    look("fingerprint")
    dialog.get_by_role("button", name="Connect").click()
    if code:
        dialog.get_by_label("Second factor").fill(code)
        expect(dialog.get_by_label("Password of root@pam")).to_have_value(password)
        dialog.get_by_role("button", name="Connect").click()
    return fingerprint


def open_guide(page: Page) -> None:
    page.locator("#navigation").get_by_role("link", name="Add a machine").click()
    page.wait_for_url("**/add")
    expect(page.get_by_role("heading", name="Get started")).to_be_visible()


def walk(
    page: Page,
    *,
    address: str,
    password: str,
    boot_new_pc: Callable[[], None],
    second_factor: str = "",
    look: Callable[[str], None] = lambda _: None,
) -> tuple[str, str]:
    """Returns the name of the new node, and the fingerprint that was shown.

    `page` shows the first page. `boot_new_pc` starts the machine from the network, and is called twice: for
    its discovery, and for its inspection. `look` is called with a name for each picture on the way.
    """
    open_guide(page)
    guide = page.locator("#first-steps")
    look("first-steps")
    if page.locator("#first-network-form").count():
        guide.get_by_role("button", name="Confirm").click()
    fingerprint = connect_cluster(page, address, password, second_factor, look)
    expect(page.locator("#hosts [data-word='ready']").first).to_be_visible()
    page.wait_for_load_state()
    look("members")

    open_guide(page)
    expect(page.locator("#step-cluster[data-done]")).to_be_visible()
    guide.get_by_label("Root password of new hosts").fill(ROOT_PASSWORD)
    guide.get_by_label("Repeat it").fill(ROOT_PASSWORD)
    guide.get_by_role("button", name="Save").click()
    guide.get_by_role("button", name="Download").click()
    expect(guide).to_be_hidden()

    boot_new_pc()
    add = page.get_by_role("button", name="Install…")
    expect(add).to_be_visible()
    look("discovered")
    add.click()
    expect(page.locator("#cancel-inspection-form")).to_be_visible()
    look("inspection")
    boot_new_pc()

    form = page.locator("#plan-form")
    expect(form.get_by_label("Address", exact=True)).to_have_value(re.compile(r"[0-9.]+/[0-9]+"))
    expect(form.locator("[name=disks]:checked")).to_have_count(1)
    name = form.get_by_label("Name", exact=True).input_value()
    look("add")
    form.get_by_role("button", name="Install").click()
    expect(page.locator("#outcome [data-word='done']")).to_be_visible()
    expect(page.get_by_role("link", name="Open in Proxmox")).to_be_visible()
    look("done")
    return name, fingerprint
