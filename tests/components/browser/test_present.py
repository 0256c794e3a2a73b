"""Open pages drop a message when its cause has gone, and show a new one when the cluster changes."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest
from provd.monitoring.health import watch
from support.browser.homelab import open_homelab
from support.browser.pages import never_loaded_again, open_page

REFRESH = "import('/static/events/refresh.js').then(({ refresh }) => refresh())"


def test_a_refusal_goes_when_the_iso_is_there(lab, page, browser_errors):
    [image] = lab.call("GET", "/api/images")["images"]
    lab.call("DELETE", f"/api/images/{image['name']}", expect=204)
    lab.do(lab.world.request_script, "02:00:00:00:01:09")
    open_page(page, "/add")
    with never_loaded_again(page):
        browser_errors.announce("status of 409")
        page.get_by_role("button", name="Install…").click()
        expect(page.locator("#told")).to_contain_text("import an ISO")
        page.evaluate(REFRESH)
        expect(page.locator("#told")).to_contain_text("import an ISO")
        lab.call("POST", "/api/images", {"path": str(lab.world.lab.iso)}, expect=202)
        expect(page.locator("#told")).to_be_empty()


def test_an_open_maintenance_card_warns_of_a_guest(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.do(lab.world.until_over, lab.call("POST", f"/api/hosts/{host['id']}/maintenance", {}, expect=202))
        page = visit(lab, motion="reduce")
        open_page(page, f"/hosts/{host['id']}")
        with never_loaded_again(page):
            expect(page.locator("#shutdown")).to_contain_text("You can shut pve3 down.")
            with lab.world.cluster.edit() as state:
                state.guests.append(Guest(vmid=100, node="pve3", name="<b>web"))
            warning = "Do not shut pve3 down: VM 100 (<b>web) runs on it."
            expect(page.locator("#shutdown")).to_contain_text(warning, timeout=2000 * watch.EVERY)
        screenshots.observe(page, "host-in-maintenance-with-a-guest")
