"""The page Recovery, and the questions of the dialog that connects a cluster."""

import shutil

from playwright.sync_api import expect

from deploy.lab.homelab import CLUSTER_IP
from deploy.lab.new_installation import as_new_installation
from support.browser.homelab import open_homelab
from support.browser.pages import open_page


def start_anew(lab):
    for file in lab.world.database.parent.glob("provd.db*"):
        file.unlink()
    (lab.world.database.parent / "sealing.key").unlink(missing_ok=True)
    shutil.rmtree(lab.world.database.parent / "images", ignore_errors=True)
    lab.start()


def connect(page, world):
    open_page(page, "/cluster")
    page.get_by_label("Address of any node").fill(CLUSTER_IP)
    page.get_by_role("button", name="Continue").click()
    page.get_by_label("Password of root@pam").fill(world.password)
    page.get_by_role("button", name="Connect", exact=True).click()


def test_a_single_node_gets_copies_and_a_new_provd_recovers(tmp_path, visit, screenshots, browser_errors):
    with open_homelab(tmp_path / "lab") as lab:
        world = lab.world
        as_new_installation(world.lab)
        with world.cluster.edit() as state:
            state.name = None
        (world.cluster.pve / "corosync.conf").unlink()
        start_anew(lab)
        page = visit(lab, motion="reduce")
        connect(page, world)
        page.wait_for_url("**/")
        screenshots.observe(page, "overview: a standalone node")
        open_page(page, "/cluster")
        screenshots.observe(page, "cluster: a standalone node")
        page.get_by_role("button", name="Create a cluster…").click()
        page.get_by_label("Name of the cluster").fill("home")
        screenshots.observe(page, "cluster: create one for a second node")
        page.get_by_role("button", name="Create the cluster").click()
        expect(page.get_by_role("heading", name="Cluster home")).to_be_visible()

        open_page(page, "/recovery")
        expect(page.get_by_text("provd has no backup.")).to_be_visible()
        screenshots.observe(page, "recovery: off")
        with page.expect_download() as key:
            page.get_by_role("button", name="Turn on and download the key").click()
        expect(page.locator("#survives")).to_be_visible()
        text = key.value.path().read_text()
        assert page.locator("#new-key-value").inner_text() in text
        with page.expect_download() as copy:
            page.get_by_role("link", name="Download a backup").click()
        copy.value.save_as(tmp_path / "copy")
        screenshots.observe(page, "recovery: on")
        with page.expect_response("**/api/recovery/copies"):
            page.get_by_role("button", name="Back up now").click()

        page.goto("about:blank")
        lab.do(world.kill)
        start_anew(lab)
        page.goto(lab.sign_in_link())
        page.get_by_role("button", name="Sign in").click()
        page.wait_for_url("**/")
        connect(page, world)
        page.locator("#restore-key").fill(text)
        page.get_by_label("Backup from a file").set_input_files(tmp_path / "copy")
        screenshots.observe(page, "recovery: a former provd")
        browser_errors.tolerate("net::ERR_")  # provd closes its connections for the takeover.
        page.get_by_role("button", name="Recover", exact=True).click()
        expect(page.locator("#recovered")).to_contain_text("What this provd had before")
        page.get_by_label("Discard the newer backups").check()
        screenshots.observe(page, "recovery: an older state")
        page.get_by_role("button", name="Keep this state").click()
        expect(page.locator("#survives")).to_be_visible()
        screenshots.observe(page, "recovery: done")
