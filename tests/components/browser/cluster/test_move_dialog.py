"""The move of a running node, from its page."""

from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.live import compare
from support.browser.pages import choose, open_page


def test_a_prepared_move_leads_to_a_replacement_without_questions(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(2)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}")
        choose(page, "Move to new hardware…")
        expect(page.locator("#plan-go")).to_be_enabled()
        expect(page.locator("#plan-verdict")).to_have_attribute("data-verdict", "warning")
        screenshots.observe(page, "move")
        page.locator("#plan-go").click()
        expect(page.locator("#outcome")).to_contain_text("done")
        compare(page)
        open_page(page, f"/hosts/{host['id']}")
        screenshots.observe(page, "move-prepared")
        page.locator("#move-on").click()
        expect(page.locator("#plan-go")).to_be_enabled()
        expect(page.get_by_label("is off, and stays off")).to_have_count(0)
        expect(page.locator("#plan-dialog [data-check=move]")).to_be_visible()
