"""The installer's log on the page of a rebuild."""

from playwright.sync_api import Page, expect

from support.browser.homelab import Homelab
from support.browser.pages import never_loaded_again, open_page


def test_the_log_of_a_failed_installation_appears(lab: Homelab, page: Page) -> None:
    machine = lab.machine()
    machine.faults.write_error = True
    operation = lab.rebuild(lab.register(machine))
    open_page(page, f"/ops/{operation['id']}")
    with never_loaded_again(page):
        lab.power_on(machine)
        expect(page.locator("#failure")).to_contain_text("unable to partition harddisk")
        page.get_by_text("Failed at 2%").click()
        expect(page.get_by_role("group", name="auto_installer.log")).to_be_visible()
