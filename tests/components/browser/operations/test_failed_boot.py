"""A rehearsal from the dialog of a rebuild, and the way back after a failed boot."""

from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.pages import open_page
from support.timeouts import TIMEOUT

SLOW = TIMEOUT * 1000


def test_a_node_is_rehearsed_and_comes_back_from_a_failed_boot(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        open_page(page, "/hosts/1")
        page.locator("#open-rebuild").click()
        page.locator("#plan-way-back summary").click()
        expect(page.locator("#plan-way-back")).to_contain_text("authkey")
        screenshots.observe(page, "rebuild-way-back")
        page.get_by_role("button", name="Rehearse first…").click()
        expect(page.locator("#plan-changes")).to_contain_text("No disk is erased")
        screenshots.observe(page, "rehearse")
        page.locator("#plan-go").click()
        expect(page.locator("#result")).to_contain_text("has reached the installer", timeout=SLOW)
        expect(page.locator("#rehearsal")).to_contain_text(machine.hardware.disks[0].serial)
        screenshots.observe(page, "rehearsal")

        machine.faults.ignores_boot_entry = True
        operation = lab.rebuild(host)
        open_page(page, "/hosts/1")
        expect(page.locator("#late")).to_contain_text("runs its old system", timeout=SLOW)
        screenshots.observe(page, "old-system-booted")
        lab.call("POST", f"/api/operations/{operation['id']}/cancel")
        expect(page.locator("#leftovers")).to_contain_text("The old system is back", timeout=SLOW)
        screenshots.observe(page, "old-system-back")
        page.get_by_role("button", name="Mark as ready").click()
        page.locator("#plan-go").click()
        lab.until(host, "ready")
        assert machine.wipes() == 0
