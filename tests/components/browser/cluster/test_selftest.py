"""A test installation from the warning before a rebuild to its result."""

from functools import partial

from playwright.sync_api import expect

from scenarios.selftest.bench import MIRROR, Bench
from support.browser.homelab import open_homelab
from support.browser.live import compare
from support.browser.pages import open_page
from support.browser.plans import try_each_control


async def start(world):
    bench = Bench(world, world.hypervisor())
    await bench.start(MIRROR)
    return bench


def test_a_failed_test_keeps_its_machine_and_the_next_one_passes(
    tmp_path, visit, screenshots, browser_errors
):
    browser_errors.announce("status of 418")
    browser_errors.tolerate("status of 422")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        bench = lab.do(partial(start, lab.world))
        page = visit(lab)
        open_page(page, "/hosts/1#rebuild")
        page.locator("[data-check='first use'] a").click()
        expect(page.locator("#plan-effect")).to_contain_text("as on pve3: UEFI, zfs raid1 on 2 disks")
        screenshots.observe(page, "selftest-dialog")

        page.get_by_text("Options", exact=True).click()
        page.get_by_label("Storage").fill("<b>none")
        page.get_by_label("Storage").blur()
        expect(page.locator("#plan-checks")).to_contain_text("no active storage <b>none")
        expect(page.locator("#plan-go")).to_be_disabled()
        page.get_by_label("Storage").fill("")
        bench.with_fault(write_error=True)
        page.get_by_label("After a failure").select_option("60")
        page.locator("#plan-go").click()
        expect(page.locator("#failure")).to_contain_text("unable to partition")
        screenshots.observe(page, "selftest-failed")
        page.get_by_role("button", name="Destroy the machine now").click()
        expect(page.locator("#selftest")).to_contain_text("Nothing is left")
        assert bench.guests == []

        bench.with_fault()
        page.get_by_role("link", name="Test again").click()
        page.locator("#plan-go").click()
        expect(page.locator("#outcome")).to_contain_text("done")
        compare(page)
        expect(page.locator("#selftest")).to_contain_text("Power control")
        screenshots.observe(page, "selftest-passed")
        open_page(page, "/images")
        expect(page.locator("#images a")).to_have_attribute("href", "/ops/2")
        expect(page.locator("#selftests li")).to_have_count(2)
        screenshots.observe(page, "images-with-tests")
        assert try_each_control(page, lab, page.locator("#open-selftest").click) >= {"like", "image", "vlan"}
