"""Erasing disks from the page of a host."""

from playwright.sync_api import Page, expect

from deploy.lab.machine.hardware import gpu_node, in_boot
from support.browser.browser_errors import BrowserErrors
from support.browser.homelab import Homelab
from support.browser.live import compare
from support.browser.pages import choose, open_page


def test_nothing_is_erased_if_no_disk_is_selected(
    lab: Homelab, page: Page, browser_errors: BrowserErrors
) -> None:
    """All known disks are selected at first."""
    browser_errors.announce("status of 422")
    machine = lab.machine()
    host = lab.register(machine, options={"cluster": "none"})
    lab.rebuild(host)
    lab.power_on(machine)
    lab.until(host, "ready")
    open_page(page, f"/hosts/{host['id']}")
    choose(page, "Erase disks…")
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Samsung SSD 980 PRO").uncheck()
    expect(dialog.get_by_role("status")).to_contain_text("select at least one disk")
    expect(dialog.get_by_role("button", name="Erase disks")).to_be_disabled()
    assert lab.call("GET", f"/api/hosts/{host['id']}")["operation_id"] is None


def test_a_label_stays_with_its_disk(lab: Homelab, page: Page) -> None:
    """Also if the machine starts again, and its kernel names the disks differently."""
    machine = lab.machine(hardware=gpu_node("02:00:00:00:01:01", "127.77.1.1"))
    host = lab.register(machine, options={"cluster": "none"})
    request = {"hostname": host["hostname"]}
    operation = lab.call("POST", f"/api/hosts/{host['id']}/wipe", request, expect=202)
    open_page(page, f"/ops/{operation['id']}")
    lab.power_on(machine)
    _, one, two = in_boot(machine.hardware, 1, machine.mac).disks
    form = page.locator("#disks-form")
    expect(form.get_by_label("/dev/sda")).to_have_value(one.serial)
    lab.do(lab.world.power_off, machine)
    lab.power_on(machine)
    expect(form.get_by_label("/dev/sda")).to_have_value(two.serial)
    expect(form.get_by_label("/dev/sdb")).to_have_value(one.serial)


def test_disks_are_selected_and_erased(lab: Homelab, page: Page) -> None:
    """The certificate can be opened from the page of the host."""
    machine = lab.machine()
    host = lab.register(machine, options={"cluster": "none"})
    open_page(page, f"/hosts/{host['id']}")
    choose(page, "Erase disks…")
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("nuc1 can be erased")
    expect(dialog.locator("#plan-steps")).to_contain_text("Verify machine and disks")
    dialog.get_by_label("To erase, type nuc1").fill("nuc1")
    dialog.get_by_role("button", name="Erase disks").click()
    page.wait_for_url("**/ops/*")

    lab.power_on(machine)
    form = page.locator("#disks-form")
    form.get_by_label("Samsung SSD 980 PRO").check()
    compare(page)
    form.get_by_label("To erase, type nuc1").fill("nuc1")
    form.get_by_role("button", name="Erase disks").click()
    expect(page.locator("#outcome")).to_contain_text("done")
    compare(page)
    assert machine.wipes() == 1

    page.get_by_role("link", name="nuc1").first.click()
    page.get_by_role("link", name="Certificate of").click()
    expect(page.locator("#certificate")).to_contain_text("All selected disks were erased.")
