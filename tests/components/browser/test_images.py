"""The images page in a browser."""

from pathlib import Path

from playwright.sync_api import Page, expect

from package.baremetal.images.iso_maker import make_iso
from support.browser.homelab import Homelab
from support.browser.pages import never_loaded_again, open_page
from support.daemon.live_image import IMAGE


def test_an_iso_is_uploaded(lab: Homelab, page: Page, tmp_path: Path) -> None:
    """It is imported, verified and removed without reloading the page."""
    lab.call("DELETE", f"/api/images/{IMAGE}", expect=204)
    iso = make_iso(tmp_path / "a.iso")
    open_page(page, "/images")
    with never_loaded_again(page):
        page.get_by_role("button", name="Upload a file…").click()
        dialog = page.get_by_role("dialog")
        dialog.get_by_label("ISO of a Proxmox product").set_input_files(iso)
        dialog.get_by_role("button", name="Upload").click()
        image = page.locator("[data-image]")
        expect(image).to_contain_text("9.2")
        image.get_by_role("button", name="Verify").click()
        expect(page.locator("[data-job]").filter(has_text="verified")).to_be_visible()
        page.locator("[data-job]").filter(has_text="verified").get_by_role("button", name="Dismiss").click()
        expect(page.locator("[data-job]").filter(has_text="verified")).to_have_count(0)
        image.get_by_role("button", name="Remove…").click()
        dialog.get_by_role("button", name="Remove").click()
        expect(page.locator("#empty")).to_be_visible()
    assert lab.call("GET", "/api/images")["images"] == []


def test_a_refused_upload_has_failed(lab, page, browser_errors, tmp_path):
    browser_errors.announce("status of 409")
    (tmp_path / "notes.iso").write_bytes(b"no ISO" * 20_000)
    open_page(page, "/images")
    page.get_by_role("button", name="Upload a file…").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("ISO of a Proxmox product").set_input_files(tmp_path / "notes.iso")
    dialog.get_by_role("button", name="Upload").click()
    expect(page.locator("[data-upload]")).to_contain_text("failed")
    expect(page.get_by_role("button", name="Resume")).to_be_hidden()


def test_an_iso_is_downloaded(lab: Homelab, page: Page) -> None:
    """The one that matches the cluster is preselected."""
    with lab.world.cluster.edit() as state:
        state.profile = "pve91"
    lab.call("POST", "/api/cluster")
    open_page(page, "/images")
    with never_loaded_again(page):
        page.get_by_role("button", name="Download from Proxmox…").click()
        dialog = page.get_by_role("dialog")
        expect(dialog.locator("option:checked")).to_contain_text("9.1-1 (matches the cluster's 9.1.4)")
        dialog.get_by_label("Make it the default").check()
        dialog.get_by_role("button", name="Download").click()
        expect(page.locator("[data-image='proxmox-ve_9.1-1']")).to_contain_text("default")
        assert page.locator(".wide:has(#images)").evaluate("(it) => it.scrollWidth <= it.clientWidth")
