"""The saved files of a host in a browser."""

from playwright.sync_api import expect

from deploy.lab.cluster.api.api_node import default_mac
from package.web.page_lab import host_in
from provd.admin.settings.layers import load_file
from provd.domain.lifecycle import State
from provd.wiring import open_parts
from support.browser.homelab import open_homelab
from support.browser.pages import open_page
from support.saved_files import add_examples


def test_files_are_browsed_downloaded_compared_and_deleted(tmp_path, visit, screenshots):
    async def save(configuration):
        async with open_parts(load_file(configuration, {}), {}) as parts:
            await add_examples(
                parts, await host_in(parts, State.READY, server_type="nuc", card=default_mac(1))
            )

    with open_homelab(tmp_path / "lab") as lab:
        lab.do(save, lab.world.lab.configuration)
        lab.start()
        page = visit(lab)
        page.emulate_media(reduced_motion="reduce")
        open_page(page, "/hosts/1")
        for link in ("Browse the saved files", "Archive 1", "opt/", "app/"):
            page.get_by_role("link", name=link, exact=True).click()
        with page.expect_download() as download:
            page.get_by_role("link", name="Download config.yml").click()
        assert download.value.path().read_text() == "mine"
        screenshots.observe(page, "saved folder")
        page.get_by_role("link", name="Look in all").click()
        page.get_by_label("Path", exact=True).fill("/etc/hosts")
        page.get_by_role("button", name="Find").click()
        page.get_by_role("link", name="Compare with configuration backup 1").click()
        expect(page.locator("#changes")).to_contain_text("+10.0.0.2")
        screenshots.observe(page, "saved file")
        page.get_by_role("button", name="Delete archive 1").click()
        screenshots.observe(page, "delete an archive")
        page.get_by_role("dialog").get_by_role("button", name="Delete", exact=True).click()
        expect(page.get_by_role("link", name="Archive 1", exact=True)).to_have_count(0)
        expect(page.get_by_role("link", name="Configuration backup 1", exact=True)).to_be_visible()
