"""The dialogs of a node with guests: safe defaults, and a gesture for each kind of loss."""

import json

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest
from scenarios.recovery.faulty_programs import faulty
from support.browser.browser_errors import REMOVED
from support.browser.homelab import open_homelab
from support.browser.pages import choose, open_page, open_rebuild
from support.daemon.world import patch_daemons


def is_valid(dialog):
    return dialog.locator("form").evaluate("form => form.checkValidity()")


def test_the_rebuild_dialog_sends_what_it_shows(tmp_path, visit):
    """That is also so after it was closed with other choices."""
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}")
        go = page.locator("#plan-go")
        restore = page.locator("#plan-restore")
        keep_password = page.locator("#plan-keep_root_password")

        open_rebuild(page)
        expect(go).to_be_enabled()
        keep_password.uncheck()
        expect(page.locator("[data-list=password]")).to_be_visible()
        page.locator("#plan-options > summary").click()
        restore.select_option(label="Clean: nothing of the old system")
        expect(keep_password).to_have_count(0)
        page.keyboard.press("Escape")
        open_rebuild(page)
        expect(go).to_be_enabled()

        expect(restore).to_have_value('"everything"')
        expect(keep_password).to_be_checked()
        page.get_by_label("To erase, type pve3").fill("pve3")
        with page.expect_request(f"**/api/hosts/{host['id']}/rebuild") as sent:
            go.click()
        request = sent.value.post_data_json
        assert (request["restore"], request["keep_root_password"]) == ("everything", True)
        assert "restart_guests" not in request  # No guest needs that box.
        page.wait_for_url("**/ops/*")


def announce_reads_soon(patch):
    patch.setattr("provd.proxmox.read_limit.ANNOUNCE_SECONDS", 0.5)


def test_the_dialog_says_which_read_of_a_slow_node_it_waits_for(tmp_path, monkeypatch, visit):
    patch_daemons(monkeypatch, announce_reads_soon)
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}")
        answers = tmp_path / "answers"

        with faulty(machine.root, "lsblk", "*", f"until [ -e {answers} ]; do sleep 0.1; done"):
            open_rebuild(page)
            expect(page.locator("#plan-verdict")).to_contain_text("Checking: waiting for pve3 to report")
            expect(page.locator("#plan-go")).to_be_disabled()
            answers.touch()
            expect(page.locator("#plan-go")).to_be_enabled()


def test_a_node_loses_nothing_by_default(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 422")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        with lab.world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve3", name="files", type="lxc")]
        page = visit(lab)
        open_page(page, f"/hosts/{host['id']}")
        dialog = page.get_by_role("dialog")
        go = page.locator("#plan-go")

        # A container must restart to move. Overriding that would give it up.
        open_rebuild(page)
        guests = dialog.get_by_label("Its guests")
        expect(guests).to_have_value("true")
        expect(guests).to_be_in_viewport()
        expect(page.locator("#plan-changes")).to_contain_text("leaves the cluster")
        expect(dialog.locator("[data-list=interrupted]")).to_have_text("CT 100 (files)")
        expect(go).to_be_enabled()
        dialog.get_by_label("may restart").uncheck()
        expect(page.locator("#plan-verdict")).to_contain_text("Blocked")
        expect(go).to_be_disabled()
        dialog.get_by_label("may restart").check()
        expect(go).to_be_enabled()
        expect(page.locator("#plan-discarded")).to_have_count(0)

        guests.select_option(label="Discard them, losing local disks")
        expect(page.locator("#plan-discarded")).to_be_visible()
        dialog.get_by_label("To erase, type pve3").fill("pve3")
        for box in page.locator("#plan-override input").all():
            box.check()
        assert not is_valid(dialog)
        page.locator("#plan-discarded").get_by_label("CT 100 (files)").check()
        assert is_valid(dialog)
        page.keyboard.press("Escape")
        open_rebuild(page)
        expect(guests).to_have_value("true")
        expect(page.locator("#plan-discarded")).to_have_count(0)

        # A guest that cannot move is given up alone.
        with lab.world.cluster.edit() as state:
            state.guests += [Guest(vmid=101, node="pve3", name="gpu", config={"hostpci0": "0000:01:00"})]
        dialog.get_by_role("button", name="Check again").click()
        expect(page.locator("#plan-discarded label")).to_have_text(["VM 101 (gpu)"])
        assert json.loads(page.locator("#plan-form").get_attribute("data-shown"))["give_up"] == [101]
        page.keyboard.press("Escape")

        choose(page, "Edit…")
        dialog.get_by_label("Name", exact=True).fill("pve9")
        dialog.get_by_role("button", name="Save").click()
        expect(page.locator("#edit-hostname + [role=alert]")).to_contain_text("pve3")
        dialog.get_by_label("Name", exact=True).fill("pve3")
        dialog.get_by_label("Server type").select_option("gpu-node")
        dialog.get_by_label("DNS server").fill("192.0.2.1")  # Without an address, that does not mean DHCP.
        dialog.get_by_role("button", name="Save").click()
        expect(dialog.locator("fieldset [role=alert]").first).to_be_visible()
        dialog.get_by_label("DNS server").fill("")
        dialog.get_by_role("button", name="Save").click()
        expect(dialog).to_be_hidden()
        assert lab.call("GET", f"/api/hosts/{host['id']}")["server_type"] == "gpu-node"

        with lab.world.cluster.edit() as state:
            state.guests = [Guest(vmid=100, node="pve3", name="files")]
        choose(page, "Remove…")
        dialog.get_by_role("button", name="Also from the cluster").click()
        expect(page.locator("[data-list=migrated]")).to_have_text("VM 100 (files)")
        assert not is_valid(dialog)
        dialog.get_by_role("button", name="Also erase its disks").click()
        expect(dialog.get_by_label("To erase, type pve3")).to_be_visible()
        page.keyboard.press("Escape")
        choose(page, "Remove…")
        browser_errors.tolerate(REMOVED)
        dialog.get_by_role("button", name="Remove from provd").click()
        page.wait_for_url(f"{lab.url}/")
        assert lab.call("GET", "/api/operations")["operations"] == []
        assert "pve3" in lab.world.cluster.read().nodes
