"""The guests that are servers, on the page of the cluster."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest
from support.browser.homelab import open_homelab
from support.browser.pages import open_page


def test_a_server_is_denied_added_and_reset(tmp_path, visit):
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        with lab.world.cluster.edit() as state:
            state.guests = [Guest(vmid=100, node="pve1", name="opnsense")]
        lab.start()
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        open_page(page, "/cluster")
        section = page.locator("#servers")
        section.get_by_role("button", name="Deny").click()
        expect(section).to_contain_text("denied by you")
        section.get_by_role("button", name="Add an infrastructure guest").click()
        page.get_by_role("button", name="Add the guest").click()
        expect(section).to_contain_text("added by you")
        section.get_by_role("button", name="Reset").click()
        expect(section).to_contain_text("a guess from its name")
