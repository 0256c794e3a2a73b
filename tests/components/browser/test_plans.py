"""The one dialog: what it shows is what it sends, and it keeps nothing when it closes."""

import time

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.packages import KERNEL, offer_updates
from support.browser.homelab import open_homelab
from support.browser.pages import open_page
from support.browser.plans import try_each_control
from support.daemon.new_machine import inspect_beside_a_mirror


def test_each_control_of_each_dialog(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 418")
    browser_errors.tolerate("status of 4(09|22)")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        offer_updates(machine.root, KERNEL)
        backup = {"nas:backup/vzdump-qemu-101-2026_01_01-03_00_00.vma.zst": time.time()}
        with lab.world.cluster.edit() as state:
            state.storages += [
                Storage(storage="nas", type="nfs", content="backup", shared=True, backups=backup),
                Storage(storage="local-lvm", type="lvmthin"),
            ]
            state.guests += [
                Guest(vmid=100, node="pve3", type="lxc"),
                Guest(vmid=101, node="pve3", config={"scsi0": "local-lvm:vm-101-disk-0,size=1G"}),
            ]
        lab.call("POST", "/api/cluster")
        lab.call("POST", "/api/hosts/1/snapshots")
        page = visit(lab)

        def controls_of(name):
            return try_each_control(page, lab, lambda: page.locator(f"#open-{name}").dispatch_event("click"))

        open_page(page, "/hosts/1")
        consents = {"restart_guests", "shut_down_guests"}
        assert controls_of("update") == {"restart_hosts", *consents}
        assert controls_of("restart") == controls_of("rehearse") == consents
        assert controls_of("maintenance") == {"restart_guests"}
        assert controls_of("move") >= {"back_up_guests", "backup_storage", "leave_behind"}
        assert controls_of("rebuild") >= {"drain", "keep_root_password", "restore", "test_minutes"}
        assert controls_of("remove") == set()
        open_page(page, "/updates")
        assert controls_of("update") >= {"hosts-1", "window", "timezone"}
        assert controls_of("restart") >= {"hosts-1", *consents}

        def renew():
            page.locator("#renew-1").check()
            page.locator("#renew-form [type=submit]").click()

        open_page(page, "/cluster")
        page.locator("#renew > summary").click()
        assert try_each_control(page, lab, renew) >= {"keep_root_password", "restore", "window"}

        lab.do(lab.world.power_off, machine)
        lab.call("POST", "/api/cluster")
        open_page(page, "/hosts/1")
        assert controls_of("rescue") >= {"old_system_is_off", "comes-101", "target-101"}
        assert controls_of("replace") >= {"old_system_is_off", "restore_guests-101", "restore"}
        assert lab.call("GET", "/api/operations")["operations"] == []


def test_each_control_of_an_installation(lab, page, browser_errors):
    browser_errors.announce("status of 418")
    _, host = lab.do(inspect_beside_a_mirror, lab.world)

    def opens():
        open_page(page, f"/hosts/{host['id']}/add")

    assert try_each_control(page, lab, opens) >= {"hostname", "dhcp", "filesystem", "disks-S6B0NX0"}


def test_a_plan_whose_losses_have_grown_is_shown_again(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 409", "status of 422")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        open_page(page, "/updates")
        page.locator("#open-restart").click()
        go = page.locator("#plan-go")

        page.get_by_text("Options", exact=True).click()
        window = page.get_by_role("dialog").get_by_label("only between")
        window.fill("late")
        page.get_by_role("dialog").get_by_label("may be shut down").check()
        expect(window).to_have_attribute("aria-invalid", "true")
        expect(go).to_be_disabled()
        window.fill("")
        expect(go).to_be_enabled()

        with lab.world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", name="new", type="lxc"))
        go.click()
        expect(page.locator("#plan-form [data-part=alert]")).to_contain_text(
            "New: pve3 interrupts CT 100 (new)"
        )
        expect(page.locator("#plan-changes")).to_contain_text("CT 100 (new)")
        assert lab.call("GET", "/api/cluster/renewal")["renewal"] is None
        go.click()
        expect(page.locator("#renewal")).to_be_visible()


def test_each_control_of_the_dialogs_without_a_cluster(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 418")
    browser_errors.tolerate("status of 422")
    with open_homelab(tmp_path / "lab", nodes=0) as lab:
        lab.start()
        machine = lab.machine(1)
        host = lab.register(machine, options={"cluster": "none"})
        lab.rebuild(host)
        lab.power_on(machine)
        lab.until(host, "ready")
        lab.register(lab.machine(2), serial=None)
        page = visit(lab)

        open_page(page, "/hosts/1")
        erase = page.locator("#open-wipe")
        assert len(try_each_control(page, lab, lambda: erase.dispatch_event("click"))) == 1

        open_page(page, "/cluster")
        page.locator("#create-name").fill("home")
        page.locator("#create-2").check()
        create = page.locator("#create-form [type=submit]")
        assert try_each_control(page, lab, create.click) == {"subscription", "test_minutes"}

        open_page(page, "/")
        page.get_by_text("Filter and select").click()
        page.get_by_role("checkbox", name="Select nuc2").check()
        assert try_each_control(page, lab, page.locator("#open-bulk").click) == {
            "trust_first_machine",
            "test_minutes",
        }
