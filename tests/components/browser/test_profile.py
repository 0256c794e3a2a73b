"""The drift of a node on its page, and the dialog that removes it."""

from playwright.sync_api import expect

from deploy.lab.machine.data_disks import pool_on
from deploy.lab.machine.hardware import gpu_node
from support.browser.homelab import open_homelab
from support.browser.pages import open_page

TANK = {"id": "tank", "pool": "tank", "raid": "raid1", "disks": ["largest hdd"] * 2, "content": ["images"]}


def test_the_page_shows_the_drift_and_confirms_the_disks_of_a_pool(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", trusted=True) as lab:
        lab.start()
        machine = lab.world.machine(hardware=gpu_node("02:00:00:00:01:01", "127.77.1.1"))
        host, _ = lab.do(lab.world.whole_rebuild, machine)
        script = lab.world.lab.directory / "scripts/setup.sh"
        script.parent.mkdir()
        script.write_text("#!/bin/sh\necho '<b>no licence'\nexit 32\n")
        profile = {"ntp": ["ntp.lan"], "packages": ["htop"], "storage": [TANK], "script": "setup.sh"}
        lab.call("PATCH", f"/api/hosts/{host['id']}", {"options": {"profile": profile}})
        page = visit(lab)

        open_page(page, f"/hosts/{host['id']}")
        expect(page.locator("#drift")).to_contain_text("2.debian.pool.ntp.org → ntp.lan")
        screenshots.observe(page, "host-drift")
        page.locator("#profile").get_by_role("button", name="Apply profile…").click()
        expect(page.locator("#plan-changes")).to_contain_text(machine.hardware.disks[1].serial)
        screenshots.observe(page, "host-apply-profile")
        page.locator("#plan-go").click()
        expect(page.locator("#script-output")).to_contain_text("<b>no licence")
        screenshots.observe(page, "operation-script-failed")

        assert [pool_on(machine, slot) for slot in ("sda", "sdb")] == ["tank", "tank"]
        open_page(page, f"/hosts/{host['id']}")
        expect(page.locator("#drift dt")).to_have_text(["Script setup.sh"])
