"""The Overview says whether everything runs, and never says more than provd has seen."""

from datetime import timedelta
from unittest.mock import Mock

import pytest
from attrs import evolve

from package.web.page_lab import EVIL, Page, get, html, register
from package.web.recovery import made_up
from package.web.stored_cluster import PENDING, add_nodes, guests_of, open_cluster, see
from provd.domain.checks import blocked
from provd.domain.failures import NoAnswer
from provd.domain.health import Contact, Reading
from provd.domain.operations import Kind
from provd.domain.recovery.forecast.result import Cause, GapReason, Origin
from provd.domain.steps import StepRow
from provd.domain.updates.packages import UpdateReport, Updates
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, of_nodes
from provd.monitoring.health.history import NodeHistory
from provd.status.alerts import alerts_of
from provd.store import operations, steps
from provd.store.database import now
from provd.store.monitoring import node_readings
from provd.store.recovery import forecast
from provd.store.updates import pending as updates
from provd.web.navigation import counts
from provd.web.overview.answers import StatusTile, Tone
from provd.web.overview.overview import overview_of
from provd.web.updates import pending
from provd.wiring import open_parts


@pytest.fixture
async def parts(tmp_path):
    async with open_cluster(tmp_path, 3) as parts:
        yield parts


def overview(parts):
    return overview_of(parts, parts.monitoring.node_watch.reports(), alerts_of(parts))


def chips(parts, node):
    return {guest.name: guest.remark for guest in overview(parts).guests[node].shown}


def changed(guest, nodes=3, **changes):
    return [evolve(other, **changes) if other.name == guest else other for other in guests_of(nodes)]


async def test_a_cluster_with_one_gap(parts):
    await register(parts, "a-new-one", 9)
    found = overview(parts)
    page = Page(await html(parts, "/"))
    assert found.state == StatusTile(Tone.GOOD, "3 nodes online, 8 guests running, 1 stopped")
    assert found.updates == StatusTile(Tone.BUSY, "3 nodes have updates", "No schedule")
    assert found.recovery == StatusTile(Tone.WARNING, "8 of 9 guests would come back", "pve3 is at risk")
    assert "VM 108 (test)" in found.attention[0].message
    assert "test at risk wiki mail photos" in page.text
    assert page.tiles == ["pve1", "pve2", "pve3", "a-new-one"]
    assert "open" not in page.by_id("host-tools")
    searched = Page(await html(parts, "/?q=wiki"))
    assert searched.tiles == ["pve3"]
    assert "open" in searched.by_id("host-tools")


async def test_a_dead_node_keeps_its_guests_also_after_a_restart(tmp_path):
    expected = {"test": "down, at risk", "mail": "down", "photos": "down", "wiki": "now on pve1"}
    async with open_cluster(tmp_path, 3) as parts:
        await see(parts, changed("wiki", node="pve1"), dead=["pve3"])
        found = overview(parts)
        assert found.state == StatusTile(Tone.BAD, "2 of 3 nodes online, 3 guests down, 5 running, 1 stopped")
        assert "mail" in found.attention[0].message
        assert found.attention[0].href == "/hosts/3"
        assert found.updates.text == "2 nodes have updates. pve3 may be missing updates"
        assert chips(parts, "pve3") == expected
        assert Page(await html(parts, "/")).tiles[0] == "pve3"
    async with open_parts(parts.config, {}) as parts:
        assert chips(parts, "pve3") == expected
        assert set(chips(parts, "pve1").values()) == {"unknown"}
        assert overview(parts).state == StatusTile(Tone.UNKNOWN, "provd is checking what is running")


@pytest.mark.parametrize("contact", [Contact.CUT_OFF, Contact.SILENT, Contact.UNKNOWN, Contact.UNLISTED])
async def test_guests_of_a_node_out_of_sight_are_unknown(parts, contact):
    readings = dict(parts.store.read(node_readings.everyone))
    readings["pve1"] = evolve(readings["pve1"], contact=contact)
    await parts.store.write(lambda db: node_readings.replace_all(db, readings))
    assert set(chips(parts, "pve1").values()) == {"unknown"}
    assert overview(parts).state.tone is not Tone.GOOD
    assert "#replace" not in await html(parts, "/")


@pytest.mark.parametrize("change", [{"guests": None}, {"at": now() - timedelta(hours=1)}])
async def test_a_missing_or_old_list_is_not_running(parts, change):
    last = parts.monitoring.cluster_monitor.last
    parts.monitoring.cluster_monitor.last = evolve(last, survey=evolve(last.survey, **change))
    assert overview(parts).state == StatusTile(Tone.UNKNOWN, "3 nodes online, 9 guests unknown")


async def test_a_guest_in_trouble_is_among_the_six_chips(tmp_path):
    async with open_cluster(tmp_path, 4) as parts:
        await see(parts, changed("app4-14", 4, name=EVIL, status="io-error"))
        assert f"{EVIL} down app4-0 app4-1 app4-2 app4-3 app4-4 +9" in Page(await html(parts, "/")).text
        assert overview(parts).state.tone == Tone.BAD
        assert overview(parts).attention[0].href == "/hosts/4"


async def test_a_guest_that_has_moved_since_the_forecast_is_not_counted_as_lost(parts):
    last = parts.monitoring.cluster_monitor.last
    parts.monitoring.cluster_monitor.last = evolve(
        last, survey=evolve(last.survey, guests=changed("dns", node="pve2"))
    )
    expected = StatusTile(Tone.WARNING, "Checking…", "Guests have moved or are new; pve3 is at risk")
    assert overview(parts).recovery == expected


async def test_only_the_pages_of_the_nodes_that_a_guest_has_moved_between_lose_their_count(parts):
    await see(parts, changed("dns", node="pve2"))
    pages = [Page(await html(parts, f"/hosts/{host_id}")).text for host_id in (1, 2, 3)]
    assert ["died tonight: checking…" in text for text in pages] == [True, True, False]


async def test_no_check_is_promised_for_a_guest_that_has_moved_to_a_node_that_died(parts):
    moved = changed("dns", node="pve2")
    await see(parts, moved)
    await see(parts, moved, dead=["pve2"])
    assert overview(parts).recovery.text == "No current forecast for 1 guest"


async def test_the_tile_of_a_ready_node_has_its_type_and_address(parts):
    assert (
        f"pve1 ready {parts.app_state.host(1).server_type} 127.0.0.1 dns" in Page(await html(parts, "/")).text
    )


async def test_the_timeline_appears_when_something_has_happened(tmp_path):
    async with open_cluster(tmp_path, 0) as parts:
        await add_nodes(parts, [PENDING] * 3)
        await see(parts)
        assert "timeline" not in Page(await html(parts, "/")).all("id")
        await see(parts, dead=["pve3"])
        assert "timeline" in Page(await html(parts, "/")).all("id")


@pytest.mark.parametrize(
    ("report", "days", "text"),
    [
        (Updates(), 0, "pve1 is up to date"),
        (Updates(restart_requested=True), 0, "pve1 needs a reboot"),
        (Updates(held_back=1), 0, "pve1 holds updates back"),
        (Updates(), 3, "pve1 may be missing updates"),
        (Updates(has_pve_repository=False), 0, "pve1 may be missing updates"),
        (NoAnswer("no answer"), 0, "pve1 may be missing updates"),
    ],
)
async def test_up_to_date_needs_a_current_answer(tmp_path, report, days, text):
    async with open_cluster(tmp_path, 1) as parts:
        last = UpdateReport(at=now() - timedelta(days=days), updates=report)
        await parts.store.write(lambda db: updates.put_report(db, 1, last))
        found = overview(parts).updates
        assert found.text == text
        assert (found.tone is Tone.GOOD) == (text == "pve1 is up to date")


async def test_a_tile_shows_the_step_of_an_update(parts):
    host = parts.app_state.host(2)

    def start(db):
        update = operations.open_(db, host, Kind.UPDATE, "a test", now())
        steps.put(db, update.id, [StepRow(name="x", title="Reboot the node", phase="", started_at=now())])

    await parts.store.write(start)
    assert "Reboot the node compute 127.0.0.1 home-assistant" in Page(await html(parts, "/")).text
    assert overview(parts).state.tone == Tone.BUSY
    assert overview(parts).updates.text == "Updating pve2"


async def test_the_timeline_draws_only_what_provd_has_watched(parts):
    earlier = NodeHistory(parts.store)
    at = now() - timedelta(days=27)
    for contact in (Contact.ONLINE, Contact.OFFLINE, Contact.ONLINE, Contact.UNKNOWN, Contact.ONLINE, None):
        for _ in range(0, 360, 2):
            at += timedelta(minutes=2)
            if contact is not None:
                earlier.note({"pve1": Reading(contact=contact)}, at)
    earlier.note({"pve1": Reading(contact=Contact.ONLINE)}, at)
    await earlier.save_if_due(at)
    first, second, _ = overview(parts).timeline.lanes
    assert first.summary == "2 updates, 1 outage, watched for 22 days"
    assert second.summary == "2 updates, no outage seen, watched for 21 days"
    assert [bar.width for bar in first.bars if bar.x < 25] == pytest.approx([0.85] * 4, abs=0.06)
    assert [mark.href or mark.text for mark in first.marks] == ["/ops/1", "/ops/4", "offline for 6 h"]


async def test_a_fault_of_provd_needs_attention(parts):
    parts.app_state.failed_tasks["the watch"] = now(), "no luck"
    assert "no luck" in overview(parts).attention[-1].message


async def test_a_new_installation_shows_one_step(tmp_path):
    async with open_cluster(tmp_path, 0) as parts:
        page = Page(await html(parts, "/"))
        assert "Connect your cluster Create a cluster" in page.text
        assert not {"attention", "summaries", "timeline"} & set(page.all("id"))
        assert (await get(parts, "/?cluster=new")).headers["Location"] == "/add?cluster=new"


@pytest.mark.parametrize(
    ("report", "days", "dead", "text"),
    [
        (Updates(held_back=40), 0, [], "pve3 holds updates back"),
        (Updates(), 0, ["pve3"], "pve3 may be missing updates"),
        (PENDING, 0, ["pve3"], "pve3 may be missing updates"),
        (Updates(), 365, [], "pve3 may be missing updates"),
        (Updates(), -365, [], "pve3 may be missing updates"),
    ],
)
async def test_all_pages_agree_that_a_node_may_lack_updates(parts, report, days, dead, text):
    def write(db):
        for host_id in (1, 2):
            updates.put_report(db, host_id, UpdateReport(at=now(), updates=Updates()))
        updates.put_report(db, 3, UpdateReport(at=now() - timedelta(days=days), updates=report))

    await parts.store.write(write)
    await see(parts, dead=dead)
    found = overview(parts).updates
    assert found.text == text
    assert found.tone is not Tone.GOOD
    assert "are up to date" not in await html(parts, "/updates")
    assert (await html(parts, "/")).count("No updates") == 2
    assert counts(parts)["/updates"] == 0


async def test_what_would_stop_a_replacement_needs_attention(parts):
    parts.admin.background_checks.public_url = blocked(
        "url", "Another machine answers.", advice="Correct it."
    )
    assert "Another machine answers. Correct it." in Page(await html(parts, "/")).text


async def test_lasting_gaps_do_not_fold_a_new_fault_away(parts):
    causes = [
        Cause(reason, "daily", "nas")
        for reason in (GapReason.NO_JOB, GapReason.EXCLUDED, GapReason.JOB_DISABLED)
    ]
    lost = [made_up.guest(100 + n, "a", Origin.NOTHING, cause=cause) for n, cause in enumerate(causes)]
    await parts.store.write(lambda db: forecast.replace_all(db, [made_up.node("pve1", *lost)]))
    parts.app_state.failed_tasks["the watch"] = now(), "no luck"
    assert "no luck" in (await html(parts, "/")).partition('id="more-concerns"')[0]


async def test_unread_pools_do_not_hide_trouble_of_the_cluster(parts):
    readings = dict(parts.store.read(node_readings.everyone))
    readings["pve1"] = evolve(readings["pve1"], pools_error="zpool hangs")
    await parts.store.write(lambda db: node_readings.replace_all(db, readings))
    check = blocked("Ceph", "Ceph reports errors.", advice="Look at it.")
    parts.monitoring.cluster_monitor.last = evolve(parts.monitoring.cluster_monitor.last, checks=[check])
    found = overview(parts)
    assert found.state.tone == Tone.BAD
    assert found.attention[0].message == check.message


@pytest.mark.parametrize("name", ["guests", "leftovers", "paused"])
async def test_unfinished_work_is_not_green(parts, name):
    alert = Alert(name=name, message="It waits.", action=CHECK_CLUSTER, host=parts.app_state.host(2))
    assert overview_of(parts, parts.monitoring.node_watch.reports(), [alert]).state.tone is Tone.WARNING


async def test_after_the_rescue_of_one_guest_the_button_does_not_skip_the_others(parts):
    await see(parts, changed("wiki", node="pve1"), dead=["pve3"])
    nodes = {
        name: evolve(report, was_rescued=True)
        for name, report in parts.monitoring.node_watch.reports().items()
    }
    [row] = overview_of(parts, nodes, list(of_nodes(nodes.values()))).attention
    assert row.label == "See what is left"
    assert row.href == "/hosts/3"


@pytest.mark.parametrize(
    ("report", "dead", "words"),
    [
        (PENDING, [], "4 updates, with a reboot"),
        (PENDING, ["pve1"], ""),
        (Updates(restart_requested=True), [], "No updates, reboot due"),
        (Updates(restart_requested=True, held_back=1), [], "Reboot due"),
        (evolve(PENDING, kernel_pinned=True), ["pve1"], "Kernel pinned"),
    ],
)
async def test_a_tile_without_its_number_of_updates_says_the_rest(parts, report, dead, words):
    last = UpdateReport(at=now(), updates=report)
    await parts.store.write(lambda db: updates.put_report(db, 1, last))
    await see(parts, dead=dead)
    assert overview(parts).update_words["pve1"] == words
    assert words in await html(parts, "/")


async def test_the_tile_of_an_uninstalled_host_does_not_tick(parts):
    await register(parts, "a-new-one", 9)
    assert not Page(await html(parts, "/")).all("data-since")


@pytest.mark.parametrize("path", ["/", "/updates", "/recovery"])
async def test_a_page_works_out_each_answer_once(parts, monkeypatch, path):
    parts.app_state.failed_tasks["the watch"] = now(), "no luck"
    parts.admin.background_checks.public_url = blocked(
        "url", "Another machine answers.", advice="Correct it."
    )
    monkeypatch.setattr(pending, "Pending", made := Mock(wraps=pending.Pending))
    assert "3 with updates" in Page(await html(parts, path)).text
    assert made.call_count == 1


async def test_a_time_in_which_no_node_answered_is_no_outage(parts):
    assert "its own network" not in await html(parts, "/")
    earlier = NodeHistory(parts.store)
    at = now() - timedelta(days=27)
    for contact in (Contact.ONLINE, Contact.SILENT, Contact.ONLINE):
        at += timedelta(minutes=2)
        dead = Reading(contact=Contact.OFFLINE if contact is Contact.ONLINE else contact)
        earlier.note(dict.fromkeys(("pve1", "pve2"), Reading(contact=contact)) | {"pve3": dead}, at)
    await earlier.save_if_due(at)
    first, _, third = overview(parts).timeline.lanes
    assert first.summary == "2 updates, 1 time without contact, watched for 21 days"
    assert {bar.presence for bar in first.bars} == {"online", "silent"}
    assert "1 outage" in third.summary
    text = Page(await html(parts, "/")).text
    assert text.count("provd: no contact with the cluster for 2 min") == text.count("its own network") == 1


async def test_an_old_forecast_stays_on_the_card_with_its_age(parts):
    await see(parts, dead=["pve3"])
    answer = overview(parts).recovery
    assert answer.tone is not Tone.GOOD
    assert "would come back" in answer.text
    assert answer.detail.startswith("Out of date: checked")
