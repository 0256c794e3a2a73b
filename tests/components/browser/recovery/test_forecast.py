"""The page Recovery and the recovery sheet in a browser."""

import re

from playwright.sync_api import expect

from package.web.recovery.made_up import cluster, homelab, store
from provd.admin.settings.layers import load_file
from provd.recovery.runbook.sheet import recovery_sheet
from provd.web.rendering import environment
from provd.wiring import open_parts
from support.browser.homelab import open_homelab
from support.browser.pages import open_page


def test_a_volume_is_marked_and_the_sheet_fits_one_page(tmp_path, visit, screenshots):
    async def save(configuration):
        async with open_parts(load_file(configuration, {}), {}) as parts:
            await store(parts, homelab(), "nuc")

    with open_homelab(tmp_path / "lab") as lab:
        lab.do(save, lab.world.lab.configuration)
        lab.start()
        page = visit(lab, motion="reduce")
        open_page(page, "/recovery")
        page.locator("#node-pve3 > summary").click()
        page.get_by_role("button", name="Mark scsi1 as expendable").click()
        expect(page.locator("[data-gap=excluded]")).to_have_count(0)
        page.get_by_role("button", name="Unmark").click()
        page.locator("[data-gap=excluded] summary").click()
        lab.call("PUT", "/api/recovery/expendable/113")
        expect(page.get_by_text("This guest is expendable")).to_be_visible()
        expect(page.get_by_text("qm set 112")).to_be_visible()
        screenshots.observe(page, "forecast")

        open_page(page, "/recovery/sheet")
        template = environment().get_template("recovery/sheet.html")
        full = template.render(
            layout="fragment.html",
            unsaved="",
            problem="",
            navigation=(),
            sheet=recovery_sheet(cluster(homelab())),
        )
        page.locator("#main").evaluate("(main, html) => { main.outerHTML = html; }", full)
        for paper in ("A4", "Letter"):
            assert len(re.findall(rb"/Type /Page\b", page.pdf(format=paper))) == 1
