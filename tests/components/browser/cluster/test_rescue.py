"""From the alarm of a dead node to its running guests."""

import json
import time
from functools import partial
from operator import itemgetter

from playwright.sync_api import expect

from deploy.lab.cluster.commands import replication
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents
from support.browser.homelab import open_homelab
from support.browser.pages import open_page

OLD, NEW = (f"nas:backup/vzdump-qemu-102-2026_01_0{day}-03_00_00.vma.zst" for day in (1, 2))
MARKUP = "<b>'\"" + "w" * 60
GUESTS = {
    101: ("zigbee", {"scsi0": "nas:vm-101-disk-0,size=8G", "usb0": "host=10c4:ea60"}),
    102: ("photos", {"scsi0": "local-lvm:vm-102-disk-0,size=8G"}),
    103: (MARKUP, {"scsi0": "local-lvm:vm-103-disk-0,size=8G"}),
    104: ("wiki", {"scsi0": "nas:vm-104-disk-0,size=8G"}),
}


def let_one_of_two_die(lab):
    machine = lab.world.node_machine(2)
    host = lab.do(lab.world.register_node, machine)
    lab.do(lab.world.power_on_node, machine)
    backups = {OLD: time.time() - 90000, NEW: time.time() - 3600}
    with lab.world.cluster.edit() as state:
        nas = Storage(storage="nas", type="nfs", content="images,backup", shared=True, backups=backups)
        state.storages += [nas, Storage(storage="local-lvm", type="lvmthin")]
        for vmid, (name, config) in GUESTS.items():
            state.guests.append(Guest(vmid=vmid, node="pve2", name=name, config=config))
    lab.call("POST", "/api/cluster")
    lab.call("POST", f"/api/hosts/{host['id']}/snapshots")
    lab.do(lab.world.power_off, machine)
    lab.call("POST", "/api/cluster")


def test_the_alarm_leads_to_a_plan_that_the_owner_changes_and_confirms(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", trusted=True) as lab:
        lab.start()
        let_one_of_two_die(lab)
        page = visit(lab, motion="reduce")
        open_page(page, "/")
        alarm = page.locator("[data-concern=offline]")
        expect(alarm).to_contain_text(f"VM 102 (photos), VM 103 ({MARKUP})")
        page.set_viewport_size({"width": 390, "height": 844})
        alarm.get_by_role("link").click()
        expect(page.locator("#outage-plan [data-guest='101']")).to_contain_text("Comes without usb0")
        for part in ("#outage-title", "#no-quorum", "#open-rescue", "#open-replace"):
            expect(page.locator(part)).to_be_in_viewport(ratio=1)
        screenshots.observe(page, "dead node")
        page.get_by_role("button", name="Restore on pve1… VM 102").click()
        dialog = page.get_by_role("dialog")
        go = page.locator("#plan-go")
        expect(go).to_have_text("Rescue 1 guest")
        expect(go).to_be_disabled()
        expect(dialog.get_by_label("102 (photos)")).to_be_checked()
        word = dialog.get_by_label("is off, and stays off")
        page.set_viewport_size({"width": 390, "height": 600})
        expect(word).to_be_in_viewport()
        word.check()
        dialog.get_by_role("button", name="Back").click()
        page.get_by_role("button", name="Rescue all…").click()
        expect(word).not_to_be_checked()
        expect(dialog).to_contain_text(f"({MARKUP}): cannot be rescued")
        expect(go).to_be_disabled()

        dialog.get_by_label("104 (wiki)").uncheck()
        page.locator("#rescue-choices-102 summary").click()
        dialog.get_by_label("Backup for 102").select_option(json.dumps(OLD))
        word.check()
        dialog.get_by_label("Lower the expected votes").check()
        expect(go).to_be_enabled()
        expect(go).to_have_text("Rescue 2 guests, with these losses")
        screenshots.observe(page, "rescue")
        go.click()
        page.wait_for_url("**/ops/1")
        assert lab.until_over({"id": 1})["cause"].startswith("Not rescued: VM 103")
        expect(page.locator("#guest-progress [data-stage=done]")).to_have_count(2)
        expect(page.locator("#progress-103")).to_contain_text(MARKUP)
        expect(page.locator("#result")).to_contain_text("Guests rescued: 2 of 3")
        expect(page.get_by_role("link", name="What is left to do")).to_have_attribute("href", "/hosts/1")
        moved = {
            guest.vmid: guest.status for guest in lab.world.cluster.read().guests if guest.node == "pve1"
        }
        assert moved == {101: "running", 102: "running"}
        assert any(OLD in line for line in lab.messages({"id": 1}))

        lab.call("POST", "/api/cluster")
        open_page(page, "/")
        expect(alarm).to_contain_text("pve1 now runs VM 101 (zigbee)")

        open_page(page, "/hosts/1")
        page.get_by_role("button", name="Start on pve1… VM 104").click()
        word.check()
        go.click()
        expect(page.locator("#result")).to_contain_text("Guests of pve2 were started")
        page.get_by_role("link", name="What is left to do").click()
        expect(page.locator("#outage-plan [data-guest='104']")).to_contain_text("It runs on pve1")
        expect(page.locator("#open-rescue")).to_be_hidden()
        page.goto("/hosts/1#answer")
        expect(page.locator("#answer-file > *")).to_be_visible()

        page.locator("#open-replace").click()
        expect(word).to_be_checked()
        dialog.get_by_label("To erase, type pve2").fill("pve2")
        with page.expect_request("**/replace?rescue=*") as start:
            go.click()
        assert "old_system_is_off" not in start.value.post_data_json
        page.wait_for_url("**/ops/3")


def test_the_page_keeps_and_later_deletes_the_old_data_of_a_guest_that_ha_has_started(
    tmp_path, visit, screenshots
):
    disk = "tank:vm-100-disk-0"
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        with lab.world.cluster.edit() as state:
            state.storages.append(Storage(storage="tank", type="zfspool"))
            state.guests.append(
                Guest(vmid=100, node="pve3", name="wiki", config={"scsi0": f"{disk},size=8G"})
            )
            state.replication.append(ReplicationJob(id="100-0", guest=100, source="pve3", target="pve1"))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        with lab.world.cluster.edit() as state:
            replication.run_jobs(state, time.time() - 300)
            contents.write(state, "pve3", disk, "newest")
        lab.call("POST", "/api/cluster")
        lab.do(lab.world.power_off, machine)
        with lab.world.cluster.edit() as state:
            ha.recover(state, "pve3")
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        open_page(page, "/hosts/1")
        expect(page.locator("#leave-it-off")).to_contain_text(
            "Starting pve3 discards what VM 100 (wiki) wrote"
        )
        screenshots.observe(page, "old data at risk")
        page.locator("#open-rescue").click()
        go = page.locator("#plan-go")
        page.locator("#plan-discard_old_data").check()
        expect(go).to_have_text("Discard the old data")
        page.locator("#plan-discard_old_data").uncheck()
        expect(go).to_have_text("Keep the old data")
        screenshots.observe(page, "keep old data")
        go.click()
        page.wait_for_url("**/ops/1")
        lab.do(lab.world.when, partial(lab.world.call, "GET", "/api/operations/1"), itemgetter("outcome"))
        assert lab.world.cluster.read().replication == []

        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        unfinished = partial(lab.world.call, "GET", "/api/hosts/1/leftovers")
        lab.do(lab.world.when, unfinished, lambda found: not found["leftovers"])
        open_page(page, "/hosts/1#return")
        page.get_by_text("Keep only the one in use").click()
        screenshots.observe(page, "delete old data")
        lab.world.judge.data.accept_loss(100)
        page.get_by_role("button", name="Delete the old one").click()
        expect(page.locator("#plan-verdict")).to_have_text("Nothing is left to do.")
        assert [volume.volid for volume in contents.owned_by(lab.world.cluster.read(), "pve3", 100)] == [disk]


def test_the_owner_chooses_between_copies_whose_order_is_in_doubt(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", trusted=True) as lab:
        lab.start()
        let_one_of_two_die(lab)
        disk = "tank:vm-102-disk-0"
        with lab.world.cluster.edit() as state:
            state.storages.append(Storage(storage="tank", type="zfspool"))
            contents.storage_of(state, "nas").backup_details[NEW]["modified"] = time.time() - 3 * 3600
            [photos] = (guest for guest in state.guests if guest.vmid == 102)
            photos.config["scsi0"] = f"{disk},size=8G"
            photos.replicas = {"pve1": {disk: int(time.time()) - 2 * 3600}}
            state.replication.append(ReplicationJob(id="102-0", guest=102, source="pve2", target="pve1"))
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        open_page(page, "/")
        page.locator("[data-concern=offline]").get_by_role("link").click()
        expect(page.locator("#outage-plan [data-guest='102']")).to_contain_text("Choose its source")
        page.get_by_role("button", name="Rescue all…").click()
        row = page.locator("#rescue-row-102")
        expect(row).to_contain_text("cannot tell whether its backup or its replica is newer")
        screenshots.observe(page, "a source in doubt")
        row.get_by_label("Backup for 102").select_option(json.dumps(NEW))
        expect(row).to_contain_text("from a backup")
        row.get_by_label("Use the replica of 102").check()
        expect(row).to_contain_text("from a replica, 2 h old")
