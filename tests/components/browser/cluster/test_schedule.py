"""The card of scheduled updates."""

import sqlite3
from contextlib import closing

from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.pages import open_page


def test_a_schedule_is_set_resumed_and_turned_off(tmp_path, visit, browser_errors):
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(2)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        page.goto("/cluster#schedule", wait_until="commit")  # Released notifications have this link.
        page.wait_for_url("**/updates#schedule")
        card = page.locator("#schedule")
        card.get_by_role("button", name="Set a schedule").click()
        page.locator("#schedule-week").select_option("last")
        page.locator("#schedule-weekday").select_option("friday")
        page.get_by_role("dialog").get_by_label("may be shut down").check()
        page.locator("#schedule-window").fill("22:00-06:00")
        page.locator("#schedule-timezone").fill("Asia/Tokyo")
        page.get_by_role("button", name="Save the schedule").click()
        expect(card).to_contain_text(
            "The last Friday of each month, 22:00-06:00: nodes reboot if needed, guests"
        )
        expect(card).to_contain_text("Time zone: Asia/Tokyo")

        with closing(sqlite3.connect(lab.world.database)) as db, db:
            db.execute(
                """INSERT INTO operations
                       (host_id, hostname, kind, started_by, started_at, outcome, finished_at)
                   VALUES (1, 'pve2', 'update', 'anna', :at, 'failed', :at)""",
                {"at": "2026-12-20T02:00:00.000+00:00"},
            )
        open_page(page, "/updates")
        expect(card).to_contain_text("Suspended: Update 1 of pve2 failed.")
        card.get_by_role("button", name="Resume the schedule").click()
        expect(card).to_contain_text("Next run")
        card.get_by_role("button", name="Turn off").click()
        expect(card).to_contain_text("Off.")

        browser_errors.announce("status of 412")
        card.get_by_role("button", name="Set a schedule").click()
        lab.call("PUT", "/api/cluster/update/schedule", {"weekday": "monday", "window": "01:00-02:00"})
        expect(card).to_contain_text("Every Monday")
        page.get_by_role("button", name="Save the schedule").click()
        expect(page.get_by_role("dialog")).to_contain_text("changed elsewhere")
        page.get_by_role("button", name="Back").click()
        expect(page.locator("#schedule-window")).to_have_value("01:00-02:00")
        card.get_by_role("button", name="Change the schedule").click()
        page.locator("#schedule-window").fill("01:00-03:00")
        page.get_by_role("button", name="Save the schedule").click()
        expect(card).to_contain_text("Every Monday, 01:00-03:00")
