"""File system, mirror, address and consent on the page Add to cluster."""

import re
from functools import partial

from playwright.sync_api import expect

from support.browser.appearance import Screenshots
from support.browser.contexts import Visit
from support.browser.homelab import Homelab, open_homelab
from support.browser.pages import open_page
from support.daemon.new_machine import add_type, inspect_beside_a_mirror, inspect_beside_a_qdevice, wipes


def test_installs_a_mirror_on_the_disks_that_it_names(
    lab: Homelab, visit: Visit, screenshots: Screenshots
) -> None:
    machine, host = lab.do(inspect_beside_a_mirror, lab.world)
    page = visit(lab, motion="reduce")
    open_page(page, f"/hosts/{host['id']}/add")
    system = page.get_by_label("File system")
    erased = page.locator("#add-erased li")
    install = page.get_by_role("button", name="Install")
    expect(system).to_have_value("ZFS mirror on 2 disks")
    expect(erased).to_contain_text(["S6B0NX1", "S6B0NX2"])

    system.select_option("ext4 on one disk")
    expect(page.get_by_role("radio", checked=True)).to_have_count(1)
    system.select_option("ZFS mirror on 2 disks")
    expect(erased).to_have_count(1)
    expect(page.locator("#add-disks input:invalid")).to_have_count(1)
    page.get_by_label("S6B0NX0").check()
    expect(erased).to_contain_text(["ZFS pool <b>tank</b>", "S6B0NX1"])
    page.get_by_label("To erase, type new").fill("new")

    # A refresh of the page keeps the choice.
    page.evaluate("import('/static/events/refresh.js').then(({ refresh }) => refresh())")
    expect(page.get_by_role("checkbox", checked=True)).to_have_count(2)

    address = page.get_by_label("Address", exact=True)
    gateway = page.get_by_label("Gateway")
    lease = address.input_value(), gateway.input_value()
    address.fill("127.78.0.5/24")
    gateway.fill("127.78.0.1")
    install.click()
    expect(page.get_by_text("Correct the address, or confirm")).to_be_visible()
    expect(page.locator("#add-warnings")).to_contain_text("are outside 127.77.1.0/24")
    screenshots.observe(page, "add: a mirror and an address outside")
    assert wipes(machine) == [0] * 4

    address.fill(lease[0])
    gateway.fill(lease[1])
    expect(page.get_by_label("Use this address anyway")).to_be_hidden()
    address.fill("127.78.0.5/16")
    gateway.fill("127.78.0.1")
    page.get_by_label("Use this address anyway").check()
    install.click()
    page.wait_for_url("**/ops/*")
    lab.do(lab.world.until, host, "installed", "first_boot", "joining", "ready")
    assert wipes(machine) == [1, 1, 0, 0]


def test_the_server_type_decides_the_form(lab: Homelab, visit: Visit, screenshots: Screenshots) -> None:
    _, host = lab.do(inspect_beside_a_mirror, lab.world)
    lab.do(partial(add_type, lab.world, "any", boot_disk="S6B0NX0", filesystem="zfs", raid="raid1"))
    page = visit(lab, motion="reduce")
    open_page(page, f"/hosts/{host['id']}/add")
    expect(page.get_by_label("File system")).to_have_value("ZFS mirror on 2 disks")
    expect(page.locator("#add-disks input:checked")).to_have_count(0)
    expect(page.locator("#add-disks-note")).to_contain_text("S6B0NX0 (server type any), but")
    screenshots.observe(page, "add: the disk of the type has data")

    page.get_by_label("S6B0NX1").check()
    page.get_by_label("S6B0NX2").check()
    expect(page.locator("#add-plan")).to_contain_text("ZFS mirror on 2 disks · server type any")
    expect(page.locator("#add-plan")).to_contain_text("S6B0NX1, S6B0NX2 · your choice")
    screenshots.observe(page, "add: the plan")


def test_asks_for_consent_only_to_what_is_untested_here(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 422")
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.start()
        _, host = lab.do(inspect_beside_a_qdevice, lab.world)
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}/add")
        consent = page.get_by_role("checkbox", name="was not tested on real systems")
        expect(consent).to_have_accessible_name(re.compile("QDevice"))
        expect(page.locator("#add-warnings")).to_contain_text("accept the risk")

        consent.check()
        expect(page.locator("#add-warnings")).not_to_contain_text("accept the risk")
        expect(consent).to_be_checked()

        name = page.locator("[name=hostname]")
        taken = page.get_by_text("machine is called pve1")
        name.fill("pve1")
        expect(page.locator("#add-warnings")).to_contain_text("machine is called pve1")
        page.get_by_role("button", name="Install").click()
        expect(page.locator("#add-warnings")).to_be_empty()
        expect(taken).to_have_count(1)
        name.fill("new")
        page.get_by_role("button", name="Install").click()
        page.wait_for_url("**/ops/*")
