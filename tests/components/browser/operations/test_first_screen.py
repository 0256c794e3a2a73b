"""What the page of a rebuild shows without scrolling, on a laptop and on a phone."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from support.browser.homelab import open_homelab
from support.browser.pages import never_loaded_again, open_page, word

LAPTOP = {"width": 1366, "height": 768}
PHONE = {"width": 390, "height": 844}
FRAME = ("h1 a[href^='/hosts/']", "#outcome", ".lasting", ".about", "#steps", "#log-menu summary")
FREE_HEIGHT = """() => {
    const { top } = document.getElementById("navigation").getBoundingClientRect();
    return top > 0 ? top : innerHeight;
}"""
"""On a phone, the navigation covers the bottom of the window."""
THREE_LINES = 80


def assert_first_screen(page, *answer):
    for screen, selectors in ((PHONE, answer), (LAPTOP, (*answer, *FRAME))):
        page.set_viewport_size(screen)
        page.evaluate("scrollTo(0, 0)")
        for selector in selectors:
            expect(page.locator(selector)).to_be_visible()
            box = page.locator(selector).bounding_box()
            assert box["y"] + box["height"] <= page.evaluate(FREE_HEIGHT), (selector, screen)
    assert page.locator("#log").bounding_box()["y"] + THREE_LINES <= LAPTOP["height"]
    expect(page.locator("#steps [data-outcome=done]").filter(visible=True)).to_have_count(0)


def test_a_running_and_a_cancelled_rebuild(tmp_path, visit):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        with lab.world.cluster.edit() as state:
            state.guests.append(Guest(vmid=111, node="pve3", config={"onboot": "1"}))
        lab.call("POST", "/api/cluster")
        machine.faults = Faults(hangs_in="installer")
        operation = lab.rebuild(host, drain=True)
        lab.do(machine.wait_phase, Phase.HANGING)
        page = visit(lab)
        open_page(page, f"/ops/{operation['id']}")
        assert_first_screen(page, "#status", "[data-opens=cancel-dialog]")
        lab.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert_first_screen(page, "#failure", "#leftovers .primary")


def test_a_finished_and_a_failed_installation_and_their_list(lab, visit, screenshots):
    page = visit(lab, motion="reduce")
    open_page(page, "/ops")
    with never_loaded_again(page):
        lab.do(lab.world.whole_rebuild, lab.machine(1))
        expect(word(page.locator("#operations-table"), "done")).to_be_visible()
    screenshots.observe(page, "operations")
    open_page(page, "/ops/1")
    assert_first_screen(page, "#result")
    page.locator("#phase-joining summary").click()
    expect(page.locator("#phase-joining [data-outcome=done]").first).to_be_visible()

    lab.do(lab.world.set_deadline, "pxe_ready", 1)
    operation = lab.rebuild(lab.register(lab.machine(2)))
    lab.until_over(operation)
    open_page(page, f"/ops/{operation['id']}")
    assert_first_screen(page, "#failure")
