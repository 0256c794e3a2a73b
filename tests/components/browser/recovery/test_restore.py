"""The choice of what a rebuild restores."""

from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.pages import open_page, open_rebuild
from support.fake_root import FakeRoot


def test_the_lists_follow_the_choice(tmp_path, visit):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        for path in ("etc/cron.d/<b>job", "var/lib/vz/snippets/hook.sh", "var/lib/vz/template/iso/a.iso"):
            FakeRoot(machine.root).put(path, "x" * 2048)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}")
        open_rebuild(page)
        back = page.locator("[data-fate=comes_back]")
        lost = page.locator("[data-list=lost]")
        expect(back).to_contain_text("<b>job")
        expect(lost).to_contain_text("ISO images (2 KiB)")
        expect(lost).to_be_visible()
        page.get_by_text("Options", exact=True).click()
        page.get_by_label("Restore from the old system").select_option('"clean"')
        expect(page.locator("[data-list=archived]")).to_contain_text("hook.sh")
        expect(page.get_by_label("Restore from the old system")).to_have_value('"clean"')
