"""The tour of `deploy/try`, judged by the data on the simulated volumes."""

import subprocess
import sys

from playwright.sync_api import expect

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.storage import contents
from support.browser import demo
from support.browser.live import compare, open_tab
from support.timeouts import TIMEOUT


def running(cluster):
    """The node and the data of each guest that runs."""
    state = cluster.read()
    return {
        guest.name: (
            guest.node,
            *(contents.read(state, guest.node, volid) for volid in contents.named(guest).values()),
        )
        for guest in state.guests
        if guest.status == "running"
    }


def write_to_all(cluster, data):
    with cluster.edit() as state:
        for guest in (guest for guest in state.guests if guest.status == "running"):
            contents.write(state, guest.node, *contents.named(guest).values(), f"{guest.name} {data}")


def test_a_visitor_lets_a_node_die_and_gets_everything_back(tmp_path, chromium, browser_errors, screenshots):
    with (
        demo.running_demo(tmp_path) as link,
        chromium.new_context(base_url=link, reduced_motion="reduce") as context,
    ):
        context.set_default_timeout(TIMEOUT * 1000)
        browser_errors.watch(context)
        page = context.new_page()
        cluster = Cluster.open(tmp_path / "cluster")

        def get(path):
            return context.request.get(f"/api/{path}").json()

        demo.enter(page, link)
        demo.wait_for_forecast(page)
        assert [gap["guests"] for gap in get("recovery/forecast")["gaps"]] == [[113]]
        assert get("health")["attention"] == []
        assert [node["pending_updates"] for node in get("health")["nodes"]] == [4, 4, 4]
        assert get("readiness")["ready"]
        last_night = running(cluster)
        write_to_all(cluster, "today")
        today = running(cluster)

        demo.offer(page, "Add it").click()
        page.wait_for_url("**/add")
        expect(demo.offer(page, "Let pve3 die")).to_be_hidden()
        screenshots.observe(page, "demo")
        page.goto("/")
        tabs = [open_tab(page, path) for path in ("/", "/recovery", demo.host_page(page))]
        demo.let_die(page)
        compare(page, *tabs)
        assert today.keys() - running(cluster).keys() == {"wiki", "photos", "test"}

        demo.rescue(page)
        compare(page, *tabs)
        expect(page.locator("#result")).to_contain_text("Running again: VM 111 (wiki), VM 112 (photos).")
        expect(page.locator("#result")).to_contain_text(
            "113 (test), of which provd found no backup or replica"
        )
        expect(page.locator("main a[href$='#rescue']")).to_have_count(0)
        screenshots.observe(page, "demo rescued")
        saved = {name: data for name, (_, data) in today.items() if name != "test"}
        saved["photos"] = last_night["photos"][1]
        assert {name: data for name, (node, data) in running(cluster).items() if node != "pve3"} == saved

        write_to_all(cluster, "later")
        demo.bring_back(page)
        compare(page, *tabs)
        demo.return_guests(page)
        compare(page, *tabs)
        demo.offer(page, "Set test up again").click()
        expect(demo.offer(page, "Let pve3 die")).to_be_visible()
        at_home = {name: (node, f"{name} later") for name, (node, _) in today.items()}
        at_home |= {"test": ("pve3", "a new system"), "proxy": ("pve2", "proxy later")}  # HA has moved it.
        assert running(cluster) == at_home

        page.goto("/recovery")
        demo.offer(page, "Back up VM 113 (test)").wait_for()
        screenshots.observe(page, "demo gap")
        demo.offer(page, "Back up VM 113 (test)").click()
        expect(demo.offer(page, "Back up VM 113 (test)")).to_be_hidden()
        demo.wait_for_forecast(page)
        assert get("recovery/forecast")["gaps"] == []
        assert [node["pending_updates"] for node in get("health")["nodes"]] == [4, 4, 4]

        for tab in tabs:  # Each of them would refresh at every step of the rebuild.
            tab.close()
        provd = [sys.executable, "-m", "provd", "--config", tmp_path / "provisioning.yaml"]
        for options in (["--rehearse"], []):
            rebuild = [*provd, "host", "rebuild", "pve3", *options, "--yes", "--wait"]
            subprocess.run(rebuild, check=True, timeout=TIMEOUT)
            assert running(cluster) == at_home
        assert not cluster.read().left_running
        compare(page)

        demo.inspect_new_machine(page)
        compare(page)
        demo.install_new_machine(page)
        assert cluster.read().nodes["nuc2"].online
        compare(page)
