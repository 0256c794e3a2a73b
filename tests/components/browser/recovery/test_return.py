"""Returning a rescued guest from the page of its node."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest, Storage
from support.browser.homelab import open_homelab
from support.browser.pages import open_page

BACKUP = "nas:backup/vzdump-qemu-102-2026_01_01-03_00_00.vma.zst"


def test_a_guest_returns_and_its_old_disk_is_given_up(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        with lab.world.cluster.edit() as state:
            nas = Storage(storage="nas", type="nfs", content="backup", shared=True, backups={BACKUP: 1e9})
            state.storages += [nas, Storage(storage="local-lvm", type="lvmthin", content="images")]
            state.guests.append(Guest(vmid=102, node="pve3", config={"scsi0": "local-lvm:vm-102-disk-0"}))
        lab.do(lab.world.power_off, machine)
        lab.until_over(lab.call("POST", "/api/hosts/1/rescue", {"old_system_is_off": True}, expect=202))
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        page = visit(lab, motion="reduce")
        open_page(page, "/hosts/1#return")
        page.get_by_role("button", name="Return 1 guest").click()
        page.wait_for_url("**/ops/2")
        assert lab.until_over(lab.call("GET", "/api/operations/2"))["outcome"] == "done"
        expect(page.locator("#progress-102")).to_have_attribute("data-stage", "done")

        page.get_by_role("link", name="Choose…").click()
        expect(page.get_by_role("dialog")).to_contain_text("The guest uses local-lvm:vm-102-disk-0 on")
        expect(page.get_by_role("button", name="Restart with the old one")).to_be_hidden()
        screenshots.observe(page, "old-volumes")
        page.get_by_text("Keep only the one in use").click()
        page.get_by_role("button", name="Discard the old one").click()
        expect(page.locator("#open-return")).to_have_count(0)
