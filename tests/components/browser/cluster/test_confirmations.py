"""A confirmation fits on the screen of a laptop, in about 100 words."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine.packages import KERNEL, offer_updates
from support.browser.homelab import open_homelab
from support.browser.pages import choose, open_page, open_rebuild

MOST_WORDS = 105
"""Without the options that are not selected, and the warnings and notes, which depend on the node."""
MEASURE = """(dialog) => {
    const warnings = [...dialog.querySelectorAll(".check[data-result=warning], .notes")]
        .filter((one) => one.checkVisibility());
    warnings.push(...[...dialog.querySelectorAll("option:not(:checked)")]
        .filter((one) => one.parentNode.checkVisibility()));
    const count = (element) => element.innerText.split(/\\s+/).filter(Boolean).length;
    const words = warnings.reduce((rest, one) => rest - count(one), count(dialog));
    return [words, dialog.scrollHeight > dialog.clientHeight];
}"""


def test_the_confirmations_for_a_node_with_a_container(tmp_path, visit):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        offer_updates(machine.root, KERNEL)
        with lab.world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3", name="files", type="lxc"))
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        page.set_viewport_size({"width": 1366, "height": 768})
        dialog = page.get_by_role("dialog")

        def is_short(go, guest="CT 101 (files)"):
            expect(dialog.get_by_role("button", name=go)).to_be_enabled()
            assert guest in dialog.inner_text(), "it names the guest that reboots"
            words, scrolls = dialog.evaluate(MEASURE)
            assert words <= MOST_WORDS, dialog.inner_text()
            assert scrolls is False, dialog.inner_text()
            page.keyboard.press("Escape")

        open_page(page, f"/hosts/{host['id']}")
        open_rebuild(page)
        is_short("Erase and")
        page.get_by_role("button", name="Update…").click()
        is_short("Update")
        choose(page, "Maintenance…")
        is_short("Start maintenance")
        open_page(page, "/updates")
        page.get_by_role("button", name="Update the cluster…").click()
        is_short("Update the cluster")

        # Nothing is folded that the operator would not expect.
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="ct:101", node="pve3"))
        lab.call("PATCH", f"/api/hosts/{host['id']}", {"options": {"filesystem": "xfs"}})
        open_page(page, f"/hosts/{host['id']}")
        open_rebuild(page)
        for text in (
            "may restart",
            "xfs instead of ext4",
            "no votes to spare",
        ):
            expect(dialog.get_by_text(text).first).to_be_visible()
