"""A time window counts in the zone in which the owner has entered it."""

from datetime import datetime, timedelta
from functools import partial
from zoneinfo import ZoneInfo

from playwright.sync_api import expect

from deploy.lab.machine.packages import TOOLS, offer_updates
from provd.domain.updates.zones import parse_zone
from support.browser.homelab import open_homelab
from support.browser.pages import open_page
from support.daemon.command import provd

ROLLOUT = "/api/cluster/renewal"


def later_in(zone):
    """Return a window that opens in four to five hours, and that moment."""
    opens = datetime.now(ZoneInfo("UTC")).replace(minute=0, second=0, microsecond=0) + timedelta(hours=5)
    start, end = (moment.astimezone(ZoneInfo(zone)) for moment in (opens, opens + timedelta(minutes=20)))
    return f"{start:%H:%M}-{end:%H:%M}", opens


def test_the_browser_the_command_and_the_api_each_have_their_zone(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.do(partial(lab.world.start, TZ="Asia/Tokyo"))
        machine = lab.world.node_machine(2)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        offer_updates(machine.root, TOOLS)
        lab.call("POST", "/api/cluster")
        lab.call("POST", "/api/cluster/updates", {})

        def assert_waits(zone, opens):
            rollout = lab.call("GET", ROLLOUT)["renewal"]
            assert (rollout["timezone"], datetime.fromisoformat(rollout["waits_until"])) == (zone, opens)

        page = visit(lab, zone="Asia/Calcutta")
        open_page(page, "/updates")
        for name in page.evaluate("Intl.supportedValuesOf('timeZone')"):
            assert "/" in parse_zone(name)
        window, opens = later_in("Asia/Kolkata")
        page.locator("#open-update").click()
        page.locator("#plan-options summary").click()
        expect(page.locator("#plan-timezone")).to_have_attribute("placeholder", "Asia/Calcutta")
        page.locator("#plan-window").fill(window)
        screenshots.observe(page, "update window")
        page.locator("#plan-go").click()
        expect(page.locator("#renewal-title")).to_have_text("Update waiting")
        expect(page.locator("#renewal-waits")).to_contain_text(window[:5])
        expect(page.locator("#renewal")).to_contain_text(f"{window} (Asia/Kolkata)")
        screenshots.observe(page, "update waits")
        assert_waits("Asia/Kolkata", opens)
        open_page(page, "/")
        expect(page.locator("#renewal-running")).to_contain_text("waits until")
        lab.call("DELETE", ROLLOUT, expect=204)

        window, opens = later_in("America/Bogota")
        command = partial(provd, config=lab.world.lab.configuration, TZ="America/Bogota")
        ended = lab.do(command, "cluster", "update", "--between", window, "--yes")
        assert f"{window} (America/Bogota)" in ended.out
        assert "its window opens at" in lab.do(command, "status").out
        assert_waits("America/Bogota", opens)
        lab.call("DELETE", ROLLOUT, expect=204)
        ended = lab.do(command, "cluster", "schedule", "set", "every", "sunday", "--between", window)
        assert "America/Bogota" in ended.out

        window, opens = later_in("Asia/Tokyo")
        lab.call("POST", "/api/cluster/update", {"window": window}, expect=202)
        assert_waits("Asia/Tokyo", opens)
