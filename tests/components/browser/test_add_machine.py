"""File system, mirror, address and consent on the page Add to cluster."""

import re
from functools import partial

from playwright.sync_api import expect

from deploy.lab.cluster.commands import qdevice
from support.browser.appearance import Screenshots
from support.browser.contexts import Visit
from support.browser.homelab import Homelab, open_homelab
from support.browser.pages import open_page
from support.daemon.new_machine import (
    add_type,
    inspect,
    inspect_beside_a_mirror,
    inspect_beside_a_qdevice,
    wipes,
)


def test_installs_a_mirror_on_the_disks_that_it_names(
    lab: Homelab, visit: Visit, screenshots: Screenshots, browser_errors
) -> None:
    browser_errors.tolerate("status of 422")  # An address is checked while it is half changed.
    machine, host = lab.do(inspect_beside_a_mirror, lab.world)
    page = visit(lab, motion="reduce")
    open_page(page, f"/hosts/{host['id']}/add")
    system = page.get_by_label("File system")
    raid = page.get_by_label("RAID level")
    erased = page.locator("#plan-effect")
    install = page.get_by_role("button", name="Install")
    expect(page.locator("#plan-values")).to_contain_text("ZFS mirror on 2 disks")
    expect(erased).to_contain_text(re.compile("S6B0NX1.*S6B0NX2"))

    # A change of the file system never selects other disks.
    system.select_option("ext4")
    expect(raid).to_have_count(0)
    expect(install).to_be_disabled()
    page.get_by_label("S6B0NX2").uncheck()
    expect(page.locator("#plan-values")).to_contain_text("ext4 on one disk")
    system.select_option("zfs")
    raid.select_option(label="raid1: a mirror")
    expect(page.locator("#plan-verdict")).to_contain_text("Blocked")
    page.get_by_label("S6B0NX0").check()
    expect(erased).to_contain_text(re.compile("ZFS pool <b>tank</b>.*S6B0NX1"))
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
    expect(page.locator("#plan-form input:invalid")).to_have_accessible_name("Use this address anyway")
    expect(page.locator("#plan-checks")).to_contain_text("are outside 127.77.1.0/24")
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
    expect(page.get_by_label("RAID level")).to_have_value('"raid1"')
    expect(page.locator("[name=disks]:checked")).to_have_count(0)
    expect(page.locator("#plan-checks")).to_contain_text("S6B0NX0 (server type any), but")
    screenshots.observe(page, "add: the disk of the type has data")

    page.get_by_label("S6B0NX1").check()
    page.get_by_label("S6B0NX2").check()
    expect(page.locator("#plan-values")).to_contain_text("ZFS mirror on 2 disks · server type any")
    expect(page.locator("#plan-values")).to_contain_text("S6B0NX1, S6B0NX2 · your choice")
    screenshots.observe(page, "add: the plan")


def test_the_form_follows_a_correction_of_the_type(lab, page):
    addresses = {
        "first": "127.77.1.50/24",
        "last": "127.77.1.59",
        "gateway": "127.77.1.254",
        "dns": "127.77.1.254",
    }
    lab.do(add_type, lab.world, "any", addresses=addresses)
    host = lab.do(inspect, lab.world, lab.machine(4), server_type="any")
    open_page(page, f"/hosts/{host['id']}/add")
    expect(page.get_by_label("Gateway")).to_have_value("127.77.1.254")
    lab.do(add_type, lab.world, "any", addresses=addresses | {"gateway": "127.77.1.253"})
    expect(page.get_by_label("Gateway")).to_have_value("127.77.1.253")
    expect(page.locator("#plan-values")).to_contain_text("127.77.1.50/24 · server type any")


def test_a_refused_start_keeps_the_choices_and_overrides_nothing_unseen(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 409")
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.start()
        lab.do(lab.world.more_nodes, 3)
        script = lab.world.lab.directory / "scripts/setup.sh"
        script.parent.mkdir()
        script.write_text("#!/bin/sh\n")
        host = lab.do(inspect, lab.world, lab.machine(4), options={"profile": {"script": "setup.sh"}})
        script.unlink()
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}/add")
        name = page.get_by_label("Name", exact=True)
        name.fill("mine")
        expect(page.locator("#plan-effect")).to_contain_text("of mine")
        page.locator("#plan-override input").check()
        qdevice.set_up(lab.world.cluster)
        page.get_by_role("button", name="Install").click()
        expect(page.locator("#plan-form [data-part=alert]")).to_contain_text("QDevice")
        expect(page.locator("#plan-override input")).to_have_count(2)
        page.evaluate("import('/static/events/refresh.js').then(({ refresh }) => refresh())")
        expect(name).to_have_value("mine")


def test_a_proposal_that_is_refused_can_be_corrected(lab, page, browser_errors):
    browser_errors.announce("status of 4(09|22)")
    machine = lab.machine(4)
    host = lab.do(inspect, lab.world, machine)
    address = {"cidr": f"{machine.ip}/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}
    lab.register(lab.machine(5), options={"address": address})
    open_page(page, f"/hosts/{host['id']}/add")
    field = page.get_by_label("Address", exact=True)
    expect(field).to_have_attribute("aria-invalid", "true")
    field.fill("127.77.1.44/24")
    expect(page.get_by_role("button", name="Install")).to_be_enabled()


def test_asks_for_consent_only_to_what_is_untested_here(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 422")
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.start()
        _, host = lab.do(inspect_beside_a_qdevice, lab.world)
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}/add")
        consent = page.get_by_role("checkbox", name="was not tested on real systems")
        expect(consent).to_have_accessible_name(re.compile("QDevice"))
        expect(page.locator("#plan-checks")).to_contain_text("accept the risk")

        consent.check()
        expect(page.locator("#plan-checks")).not_to_contain_text("accept the risk")
        expect(consent).to_be_checked()

        name = page.locator("[name=hostname]")
        taken = page.get_by_text("machine is called pve1")
        name.fill("pve1")
        expect(taken).to_have_count(1)
        expect(page.get_by_role("button", name="Install")).to_be_disabled()
        name.fill("new")
        page.get_by_role("button", name="Install").click()
        page.wait_for_url("**/ops/*")
