"""The hosts page in a browser: filters, bulk rebuilds, discovered machines, and the keyboard."""

import re

from playwright.sync_api import Locator, Page, expect

from deploy.lab.cluster.state import Guest
from provd.domain.lifecycle import State
from support.browser.contexts import Visit
from support.browser.homelab import Homelab, open_homelab
from support.browser.pages import never_loaded_again, open_page, tile, word

UNKNOWN_MACHINE = "02:00:00:00:01:77"


def shows(page: Page, *names: str) -> None:
    """These hosts, in this order."""
    expect(page.locator("#hosts [data-part='hostname']")).to_have_text(names)


def check(page: Page, name: str) -> Locator:
    """One of the readiness checks."""
    return page.locator(f"#readiness [data-check='{name}']")


def test_the_url_has_all_filters(lab: Homelab, page: Page, visit: Visit) -> None:
    """Another browser with the same URL shows the same."""
    machines = [lab.machine(number) for number in range(1, 4)]
    for machine in machines:
        lab.register(machine)
    operation = lab.rebuild({"id": 2})
    lab.power_on(machines[1])
    lab.hold_at(machines[1], {"id": 2}, State.INSTALLING)
    lab.call("POST", f"/api/operations/{operation['id']}/cancel")
    lab.call("DELETE", "/api/recovery")
    open_page(page, "/")
    shows(page, "nuc2", "nuc1", "nuc3")
    with never_loaded_again(page):
        page.keyboard.press("/")
        page.get_by_role("searchbox").press_sequentially("nuc3")
        shows(page, "nuc3")
        expect(page).to_have_url(re.compile(r"q=nuc3"))
        expect(page.get_by_role("searchbox")).to_be_focused()
        page.get_by_role("searchbox").fill("")
        page.get_by_role("link", name=re.compile("^failed")).click()
        shows(page, "nuc2")
        expect(page).to_have_url(re.compile(r"show=failed"))
        expect(page).to_have_title("(1) Overview · provd")
        page.get_by_role("combobox", name="Layout").select_option("table")
        expect(page).to_have_url(re.compile(r"view=table"))
    other = visit(lab)
    open_page(other, page.url.removeprefix(lab.url))
    shows(other, "nuc2")
    expect(other.locator("#hosts")).to_have_attribute("data-view", "table")
    page.get_by_role("link", name=re.compile("^registered")).click()
    page.get_by_role("combobox", name="Order").select_option("name")
    shows(page, "nuc1", "nuc3")


def test_events_do_not_disturb_the_user(lab: Homelab, page: Page) -> None:
    """Checkboxes, selected text, focus and form input are kept while hosts change."""
    for number in range(1, 4):
        lab.register(lab.machine(number))
    open_page(page, "/")
    page.get_by_text("Filter and select").click()
    page.get_by_role("checkbox", name="Select nuc2").check()
    page.get_by_role("searchbox").fill("nuc1")
    shows(page, "nuc1")
    page.get_by_role("checkbox", name="Select nuc1").check()
    page.get_by_role("searchbox").fill("")
    shows(page, "nuc1", "nuc2", "nuc3")
    expect(page.locator("#selected")).to_have_text("2 selected")
    tile(page, {"id": 1}).locator("code").evaluate("it => getSelection().selectAllChildren(it)")
    page.get_by_role("link", name="nuc3").focus()
    with never_loaded_again(page):
        lab.rebuild({"id": 3})
        expect(word(tile(page, {"id": 3}), "pxe_ready")).to_be_visible()
        expect(page.get_by_role("link", name="nuc3")).to_be_focused()
        assert page.evaluate("getSelection().toString()") == lab.call("GET", "/api/hosts/1")["mac"]
        expect(page.get_by_role("checkbox", name="Select nuc2")).to_be_checked()
        shows(page, "nuc1", "nuc2", "nuc3")  # in their places, although nuc3 would come first now
    open_page(page, "/add")
    with never_loaded_again(page):
        page.get_by_role("button", name="Register a host").click()
        dialog = page.get_by_role("dialog")
        dialog.get_by_label("MAC address").fill("02:00:00")
        dialog.get_by_text("Static address").click()
        lab.boot(UNKNOWN_MACHINE)
        expect(page.locator("#sightings")).to_contain_text(UNKNOWN_MACHINE)
        expect(dialog.get_by_label("MAC address")).to_have_value("02:00:00")
        expect(dialog.get_by_label("Gateway")).to_be_visible()


def test_rebuilds_several_hosts(lab: Homelab, page: Page) -> None:
    """The dialog lists their disks, skips blocked hosts with the reason, and asks to confirm."""
    for number in range(1, 4):
        lab.register(lab.machine(number))
    lab.rebuild({"id": 3})
    open_page(page, "/")
    with never_loaded_again(page):
        page.get_by_text("Filter and select").click()
        page.get_by_role("checkbox", name="Select all shown").check()
        page.get_by_role("region", name="Selection").get_by_role("button", name="Rebuild…").click()
        dialog = page.get_by_role("dialog")
        expect(dialog.get_by_role("status")).to_have_text("2 hosts will be rebuilt, 1 left out.")
        expect(dialog.locator("[data-list='left out']")).to_contain_text("nuc3 is busy")
        expect(page.locator("#plan-effect")).to_contain_text("/dev/nvme0n1 of nuc1")
        go = dialog.get_by_role("button", name="Erase and rebuild")
        dialog.get_by_label("To erase, type rebuild 2").fill("rebuild 3")
        go.click()
        expect(dialog.locator("input:invalid")).to_have_count(1)
        assert len(lab.call("GET", "/api/operations")["operations"]) == 1
        dialog.get_by_label("To erase, type").fill("rebuild 2")
        go.click()
        expect(page.locator("#told")).to_have_text("2 installations started.")
        for host in ({"id": 1}, {"id": 2}):
            expect(word(tile(page, host), "pxe_ready")).to_be_visible()
        expect(page.get_by_role("region", name="Selection")).to_contain_text("1 selected")  # It was left out.


def test_several_nodes_show_their_disks_and_the_real_obstacle(tmp_path, visit, screenshots) -> None:
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        for number, kind in ((3, "qemu"), (4, "lxc")):
            lab.do(lab.world.register_node, machine := lab.world.node_machine(number))
            lab.do(lab.world.power_on_node, machine)
            with lab.world.cluster.edit() as state:
                state.guests.append(Guest(vmid=100 + number, node=f"pve{number}", type=kind))
        plan = lab.call("POST", "/api/hosts/1/rebuild?dry_run=true")
        assert plan["verdict"] != "blocked"
        [disk] = plan["disks"]
        page = visit(lab, motion="reduce")
        open_page(page, "/")
        page.get_by_text("Filter and select").click()
        page.get_by_role("checkbox", name="Select all shown").check()
        page.get_by_role("region", name="Selection").get_by_role("button", name="Rebuild…").click()
        expect(page.locator("#plan-verdict")).to_have_text("1 host will be rebuilt, 1 left out.")
        assert re.search(r"\d [GT]i?B", disk)
        expect(page.locator("#plan-effect")).to_contain_text(disk)
        left_out = page.locator("[data-list='left out']")
        expect(left_out).to_contain_text(re.compile("must restart to migrate.*104.*page of each host"))
        screenshots.observe(page, "rebuild of several nodes")


def test_a_discovered_machine_is_ignored_or_registered(lab: Homelab, page: Page) -> None:
    """It appears on the open page. Ignoring can be undone. The form has its MAC."""
    open_page(page, "/add")
    with never_loaded_again(page):
        lab.boot(UNKNOWN_MACHINE)
        section = page.get_by_role("region", name="Discovered machines")
        expect(section).to_contain_text(UNKNOWN_MACHINE)
        section.get_by_role("button", name="Ignore").click()
        expect(section.get_by_text("1 ignored")).to_be_visible()
        expect(section.get_by_text("1 ignored")).to_be_focused()
        section.get_by_text("1 ignored").click()
        section.get_by_role("button", name="Show again").click()
        section.get_by_role("button", name="Register…").click()
        dialog = page.get_by_role("dialog")
        expect(dialog.get_by_label("MAC address")).to_have_value(UNKNOWN_MACHINE)
        dialog.get_by_role("button", name="Register").click()
        expect(section).to_be_hidden()
    page.get_by_role("link", name="Open its page").click()
    page.wait_for_url("**/hosts/1")
    expect(page.get_by_role("main")).to_contain_text(UNKNOWN_MACHINE)


def test_the_introduction(lab: Homelab, page: Page) -> None:
    """The readiness checks update automatically. It disappears with the first host."""
    open_page(page, "/add")
    expect(check(page, "Machines")).to_have_attribute("data-result", "warning")
    with never_loaded_again(page):
        lab.boot(UNKNOWN_MACHINE)
        expect(check(page, "Machines")).to_contain_text("1 ")
        expect(page.locator("#first-steps").get_by_role("link", name="Connect your cluster")).to_be_visible()
        page.get_by_role("button", name="Register a host").click()
        expect(page.get_by_role("dialog", name="Register a host")).to_be_visible()
        page.keyboard.press("Escape")
        lab.register(lab.machine())
        expect(page.locator("#first-steps")).to_be_hidden()
        expect(check(page, "Machines")).to_have_attribute("data-result", "ok")


def test_a_rebuild_with_the_keyboard_only(lab: Homelab, page: Page) -> None:
    """From any page to the confirmed rebuild."""
    lab.register(lab.machine())
    open_page(page, "/cluster")
    page.keyboard.press("?")
    expect(page.locator("#help-dialog")).to_be_visible()
    page.keyboard.press("Escape")
    page.keyboard.press("/")
    page.wait_for_url("**/#search")
    expect(page.get_by_role("searchbox")).to_be_focused()
    page.keyboard.type("nuc1")
    tile(page, {"id": 1}).get_by_role("link", name="nuc1").focus()
    page.keyboard.press("Enter")
    page.wait_for_url("**/hosts/1")
    expect(page.locator("#live")).to_have_text("live")
    page.locator("#more summary").focus()
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Install without inspection…").focus()
    page.keyboard.press("Enter")
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_role("button", name="Erase and install")).to_be_enabled()
    dialog.locator("[name=hostname]").focus()
    page.keyboard.type("nuc1")
    page.keyboard.press("Enter")
    page.wait_for_url("**/ops/1")
    page.keyboard.press("g")
    page.keyboard.press("h")
    page.wait_for_url(lambda url: url.rstrip("/") == lab.url)
    expect(word(tile(page, {"id": 1}), "pxe_ready")).to_be_visible()
