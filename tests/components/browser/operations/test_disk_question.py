"""Selecting the disk to install on."""

from playwright.sync_api import expect

from deploy.lab.machine.data_disks import Kind, write_data, write_old_raidz
from deploy.lab.machine.hardware import Disk
from support.browser.pages import open_page


def test_the_selected_disk_is_erased_and_the_next_dialog_sends_it(lab, page):
    disks = tuple(Disk(name=f"nvme{n}n1", size=1 << 40, serial=f"S6B0NX{n}", model="Lab SSD") for n in (0, 1))
    machine = lab.machine(disks=disks)
    write_data(machine, "nvme0n1", Kind.ZFS, "tank")
    write_data(machine, "nvme1n1", Kind.LVM, "<b>old</b>")
    host = lab.register(machine, options={"cluster": "none"})
    open_page(page, f"/ops/{lab.rebuild(host)['id']}")
    lab.power_on(machine)
    form = page.locator("#system-disks-form")
    expect(form.get_by_label("ZFS pool tank")).not_to_be_checked()
    form.get_by_label("volume group <b>old</b>").check()
    form.get_by_label("To erase, type nuc1").fill("nuc1")
    form.get_by_role("button", name="Erase and install").click()
    expect(page.locator("#outcome")).to_contain_text("done")
    assert machine.wipes("nvme0n1") == 0
    assert machine.wipes("nvme1n1") == 1

    open_page(page, f"/hosts/{host['id']}")
    page.locator("#open-rebuild").click()
    page.get_by_role("dialog").get_by_label("cannot read the system of nuc1").check()
    page.get_by_role("dialog").get_by_label("To erase, type nuc1").fill("nuc1")
    with page.expect_request("**/rebuild") as sent:
        page.locator("#plan-go").click()
    assert sent.value.post_data_json["disks"] == ["S6B0NX1"]
    page.wait_for_url("**/ops/*")


def test_a_disk_that_is_in_the_way_is_erased_too(lab, page):
    disks = tuple(Disk(name=f"nvme{n}n1", size=1 << 40, serial=f"S6B0NX{n}", model="SSD") for n in range(3))
    machine = lab.machine(disks=disks)
    write_old_raidz(machine, *(disk.slot for disk in disks))
    options = {"cluster": "none", "filesystem": "zfs", "raid": "raid1", "disks": ["S6B0NX0", "S6B0NX1"]}
    open_page(page, f"/ops/{lab.rebuild(lab.register(machine, options=options))['id']}")
    lab.power_on(machine)
    form = page.locator("#system-disks-form")
    form.get_by_role("group", name="S6B0NX2").get_by_label("Erase this disk too").check()
    form.get_by_label("To erase, type nuc1").fill("nuc1")
    form.get_by_role("button", name="Erase and install").click()
    expect(page.locator("#outcome")).to_contain_text("done")
    assert [machine.wipes(disk.slot) for disk in disks] == [1, 1, 1]
