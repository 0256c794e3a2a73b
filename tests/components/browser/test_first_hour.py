"""From a provd without a cluster to its first new node, without editing a file."""

import shutil

from playwright.sync_api import expect

from deploy.lab.homelab import CLUSTER_IP
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.hardware import Disk
from deploy.lab.machine.machine import Phase
from deploy.lab.new_installation import as_new_installation
from support.browser.first_hour import walk
from support.browser.homelab import open_homelab
from support.browser.pages import open_page


def test_a_new_user_connects_the_cluster_and_adds_a_machine(tmp_path, visit, screenshots, browser_errors):
    with open_homelab(tmp_path / "lab") as lab:
        world = lab.world
        as_new_installation(world.lab)
        world.database.unlink()
        shutil.rmtree(world.database.parent / "images")
        with world.cluster.edit() as state:
            state.tfa = "totp"
        browser_errors.announce("status of 422")
        lab.start()
        disks = tuple(
            Disk(name=f"nvme{n}n1", size=1 << 40, serial=f"S6B0NX{n}", model="Lab SSD") for n in (0, 1)
        )
        machine = lab.machine(2, disks=disks)
        write_data(machine, "nvme0n1", Kind.ZFS, "<b>tank</b>")
        page = visit(lab, motion="reduce")

        def boot_new_pc():
            lab.do(machine.wait_phase, Phase.OFF)
            lab.power_on(machine)

        def look(name):
            if name == "add":
                typed = page.get_by_label("To erase, type pve2")
                blank, used = page.get_by_label("Blank"), page.get_by_label("ZFS pool <b>tank</b>")
                blank.uncheck()
                used.check()
                expect(typed).to_be_visible()
                screenshots.observe(page, "first hour: a disk with data")
                used.uncheck()
                blank.check()
                expect(typed).to_be_hidden()
            elif name == "fingerprint" or screenshots.all_pages:
                screenshots.observe(page, f"first hour: {name}")

        open_page(page, "/")
        found = walk(
            page,
            address=CLUSTER_IP,
            password=world.password,
            second_factor="123456",
            boot_new_pc=boot_new_pc,
            look=look,
        )
        assert found == ("pve2", world.cluster.fingerprint("pve1"))
        assert world.node_states() == {"pve1": True, "pve2": True}
        assert machine.wipes("nvme0n1") == 0
        assert machine.wipes("nvme1n1") == 1

        open_page(page, "/add")
        expect(page.locator("#first-steps")).to_be_hidden()
        open_page(page, "/cluster")
        page.get_by_role("button", name="Disconnect…").click()
        expect(page.get_by_role("dialog")).to_contain_text("signs out root@pam")
        page.get_by_role("dialog").get_by_role("button", name="Disconnect").click()
        expect(page.get_by_label("Address of any node")).to_be_visible()
        assert not world.cluster.read().tokens


def test_somebody_who_only_wants_updates_skips_network_boot(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab") as lab:
        as_new_installation(lab.world.lab)
        lab.world.database.unlink()
        shutil.rmtree(lab.world.database.parent / "images")
        lab.start()
        page = visit(lab, motion="reduce")
        open_page(page, "/add")
        guide = page.locator("#first-steps")
        guide.get_by_role("button", name="Skip PXE boot").click()
        expect(guide.get_by_role("listitem")).to_have_count(1)
        screenshots.observe(page, "first hour: without PXE boot")

        guide.get_by_role("link", name="Connect your cluster").click()
        expect(page.locator("#connect-effects")).to_contain_text("apt-get update")
        expect(page.locator("#live")).to_have_text("live")
        page.get_by_label("Address of any node").fill(CLUSTER_IP)
        page.get_by_role("button", name="Continue").click()
        page.get_by_label("Password of root@pam").fill(lab.world.password)
        page.get_by_role("dialog").get_by_role("button", name="Connect").click()
        expect(page.locator("#hosts [data-word='ready']").first).to_be_visible()

        open_page(page, "/add")
        expect(guide).to_be_hidden()
        expect(page.locator("#blockers")).to_be_hidden()
        page.get_by_role("button", name="Set it up").click()
        expect(page.locator("#step-cluster[data-done]")).to_be_visible()
        guide.get_by_role("button", name="Close the guide").click()
        expect(guide).to_be_hidden()
