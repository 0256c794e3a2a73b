"""Replacing a dead node from its page."""

import json
import time

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.cluster.storage import contents
from support.browser.homelab import open_homelab
from support.browser.live import compare
from support.browser.pages import open_page

BACKUP = "nas:backup/vzdump-qemu-102-2026_01_01-03_00_00.vma.zst"


def test_a_discovered_machine_replaces_one_of_two_nodes(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", trusted=True) as lab:
        lab.start()
        old = lab.world.node_machine(2)
        new = lab.machine(4)
        host = lab.do(lab.world.register_node, old)
        lab.do(lab.world.power_on_node, old)
        with lab.world.cluster.edit() as state:
            nas = Storage(
                storage="nas", type="nfs", content="backup", shared=True, backups={BACKUP: time.time()}
            )
            state.storages += [nas, Storage(storage="local-lvm", type="lvmthin")]
            state.guests.append(Guest(vmid=102, node="pve2", name="photos", config={"scsi0": "local-lvm:a"}))
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        open_page(page, f"/hosts/{host['id']}")
        page.get_by_role("button", name="Back up now").click()
        expect(page.locator("#snapshot-changes")).to_contain_text("for the first time")

        lab.do(lab.world.power_off, old)
        lab.boot(new.mac)
        lab.do(
            lab.world.when, lambda: lab.world.call("GET", "/api/sightings"), lambda found: found["sightings"]
        )
        lab.call("POST", "/api/cluster")
        open_page(page, f"/hosts/{host['id']}")
        page.get_by_role("button", name="Replace…").click()
        dialog = page.get_by_role("dialog")
        go = dialog.get_by_role("button", name="Erase and replace")
        dialog.get_by_label("Machine", exact=True).select_option(json.dumps(new.mac))
        expect(dialog.get_by_label("enp2s0")).to_have_value(new.mac)
        expect(dialog.get_by_label("Restore VM 102 (photos) from this backup")).to_be_checked()
        dialog.get_by_label("is off, and stays off").check()
        expect(dialog.get_by_role("status")).to_contain_text("To go on, tick “Lower the expected votes")
        expect(go).to_be_disabled()
        screenshots.observe(page, "replace")
        dialog.get_by_label("Lower the expected votes").check()
        dialog.get_by_label("To erase, type pve2").fill("pve2")
        with page.expect_request("**/replace") as start:
            go.click()
        assert start.value.post_data_json["newer_replicas"] == {}
        page.wait_for_url("**/ops/1")
        assert lab.until(host, "pxe_ready")["mac"] == new.mac
        compare(page)
        assert BACKUP in lab.world.rows("SELECT replacement FROM replacements")[0][0]


def test_each_opening_takes_the_tick_from_the_present_answer(tmp_path, visit):
    with open_homelab(tmp_path / "lab", trusted=True) as lab:
        lab.start()
        old = lab.world.node_machine(2)
        host = lab.do(lab.world.register_node, old)
        lab.do(lab.world.power_on_node, old)
        lab.call("POST", "/api/cluster")
        lab.do(lab.world.power_off, old)
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        open_page(page, f"/hosts/{host['id']}")
        body = {}
        # provd then answers as it does with or without the confirmation of a rescue.
        page.route("**/replace?dry_run=true", lambda route: route.continue_(post_data=body))
        for is_confirmed in (True, False, True):
            body["old_system_is_off"] = is_confirmed
            page.get_by_role("button", name="Replace…").click()
            expect(page.locator("#plan-verdict")).not_to_have_text("Checking…")
            expect(page.locator("#plan-old_system_is_off")).to_be_checked(checked=is_confirmed)
            page.get_by_role("dialog").get_by_role("button", name="Back").click()

        def as_after_a_rescue(route):
            response = route.fetch(post_data={"old_system_is_off": True})
            box = 'id="plan-old_system_is_off"'
            route.fulfill(response=response, body=response.text().replace(box, f"{box} data-proposed"))

        page.unroute_all()
        page.route("**/replace?dry_run=true", as_after_a_rescue, times=1)
        page.get_by_role("button", name="Replace…").click()
        expect(page.locator("#plan-old_system_is_off")).to_be_checked()
        page.locator("#plan-again").click()
        expect(page.locator("#plan-old_system_is_off")).not_to_be_checked()


def test_the_guests_follow_the_recommendation_until_the_owner_chooses_among_them(tmp_path, visit):
    def keep_backups_of(*vmids):
        with lab.world.cluster.edit() as state:
            backups = {BACKUP.replace("102", str(vmid)): time.time() for vmid in vmids}
            contents.storage_of(state, "nas").backups = backups

    with open_homelab(tmp_path / "lab", trusted=True) as lab:
        lab.start()
        old = lab.world.node_machine(2)
        host = lab.do(lab.world.register_node, old)
        lab.do(lab.world.power_on_node, old)
        with lab.world.cluster.edit() as state:
            nas = Storage(storage="nas", type="nfs", content="backup", shared=True)
            state.storages += [nas, Storage(storage="local-lvm", type="lvmthin")]
            for vmid in (101, 102, 103):
                state.guests.append(
                    Guest(vmid=vmid, node="pve2", config={"scsi0": f"local-lvm:vm-{vmid}-disk-0"})
                )
        keep_backups_of(101, 102)
        lab.call("POST", "/api/cluster")
        lab.call("POST", f"/api/hosts/{host['id']}/snapshots")
        lab.do(lab.world.power_off, old)
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        open_page(page, f"/hosts/{host['id']}")
        page.get_by_role("button", name="Replace…").click()
        expect(page.locator("#replace-guests .note:has-text('103')")).to_have_count(1)
        expect(page.locator("[data-leaves='103']")).to_contain_text("VM 103 (guest103): Lost.")
        expect(page.locator("#plan-verdict")).not_to_have_text("Checking…")

        keep_backups_of()
        page.locator("#plan-again").click()
        expect(page.locator("[name=restore_guests]:checked")).to_have_count(0)

        keep_backups_of(101, 102, 103)
        page.locator("#plan-again").click()
        expect(page.locator("[name=restore_guests]:checked")).to_have_count(3)
        page.locator("#plan-restore_guests-101").uncheck()
        page.locator("#plan-again").click()
        expect(page.locator("#plan-verdict")).not_to_have_text("Checking…")
        expect(page.locator("[name=restore_guests]:checked")).to_have_count(2)
        expect(page.locator("#plan-restore_guests-101")).not_to_be_checked()
