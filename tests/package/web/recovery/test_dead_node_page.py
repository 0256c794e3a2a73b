"""The page of a node before and after its death."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.recovery.rescue.rescue_facts import ON_FILES, ON_NAS, facts, guest
from package.web.page_lab import EVIL, Page, get, host_in, html, report_of
from package.web.recovery.made_up import AT, homelab
from package.web.stored_cluster import open_cluster, see
from provd.domain.checks import impossible
from provd.domain.guests.data_sources import Source
from provd.domain.guests.last_guests import LastGuest
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.domain.recovery.rescue import Loss, PlannedGuest, RescuePlan, RescueRequest, Verdict
from provd.domain.roles import Role
from provd.recovery.rescue.decide import decide
from provd.store.monitoring import node_readings
from provd.store.recovery import forecast
from provd.web.http import auth
from provd.web.recovery.dead_node_rows import planned_rows

GUESTS = tuple(LastGuest(vmid=guest.vmid, name=guest.name) for guest in homelab()[2].scenarios[0].guests)


async def show(parts, contact=Contact.OFFLINE, other=Contact.ONLINE, guests=GUESTS, **more):
    host = await host_in(parts, State.READY, "pve3")
    readings = {"pve3": Reading(contact=contact, away_since=AT, guests=guests, **more)}
    readings |= {"pve1": Reading(contact=other)} if other else {}
    await parts.store.write(lambda db: node_readings.replace_all(db, readings))
    await parts.store.write(lambda db: forecast.replace_all(db, homelab()))
    report = report_of("pve1", "pve3")
    nodes = tuple(evolve(node, online=node.name != "pve3") for node in report.survey.cluster.nodes)
    cluster = evolve(report.survey.cluster, nodes=nodes, quorate=more.get("quorate", True))
    survey = evolve(report.survey, cluster=cluster, replication=())
    parts.monitoring.cluster_monitor.last = evolve(report, survey=survey)
    page = Page(await html(parts, f"/hosts/{host.id}"))
    assert len(page.all("id")) == len(set(page.all("id")))
    return page


async def test_the_guests_are_listed_without_asking_a_node(parts):
    page = await show(parts, guests=(LastGuest(vmid=99, name=EVIL), *GUESTS))
    assert page.all("data-guest") == ["110", "111", "112", "113", "114", "99"]
    for text in (
        "6 guests are down. Check its power and cable first.",
        "112 (photos) Backup on nas, 1",
        "Comes without scsi1.",
        "113 (test) No backup or replica. Keep the old disk.",
        f"({EVIL}) Its backups are unknown.",
        "Backups and replicas may have changed since.",
    ):
        assert text in page.text
    assert page.by_id("open-rescue")["class"] == "primary"
    assert page.by_id("open-replace")["class"] == ""
    assert "open" not in page.by_id("details")


@pytest.mark.parametrize(("quorate", "main"), [(True, "open-replace"), (False, "open-rescue")])
async def test_after_the_rescue_comes_the_replacement_unless_quorum_is_missing(parts, quorate, main):
    page = await show(parts, guests=(evolve(GUESTS[0], moved_to="pve1", runs_there=True),), quorate=quorate)
    assert "110 (wiki) It runs on pve1." in page.text
    assert [
        button for button in ("open-replace", "open-rescue") if page.by_id(button)["class"] == "primary"
    ] == [main]
    assert page.all("data-step") == [main.removeprefix("open-")]
    assert ("no-quorum" in page.all("id")) is not quorate


@pytest.mark.parametrize(("other", "style"), [(None, "primary"), (Contact.SILENT, "")])
async def test_without_a_node_that_answers_the_forecast_serves(parts, other, style):
    page = await show(parts, Contact.SILENT, other)
    assert "5 guests may be down" in page.text
    assert "If its data disk has survived" in page.text
    assert page.by_id("open-replace")["class"] == style
    assert not {"open-rescue", "outage-plan"} & set(page.all("id"))


@pytest.mark.parametrize("contact", [Contact.ONLINE, Contact.CUT_OFF, Contact.UNKNOWN])
async def test_a_node_that_may_run_says_what_its_death_would_cost(parts, contact):
    page = await show(parts, contact)
    ids = page.all("id")
    assert "outage" not in ids
    assert "pve3 died tonight:" in page.text
    assert "/recovery#node-pve3" in page.all("href")
    assert ids.index("open-rebuild") < ids.index("more")
    assert "open" not in page.by_id("setup")


async def test_a_viewer_sees_the_guests_but_no_action(tmp_path):
    async with open_cluster(tmp_path, 3, auth="on") as parts:
        await see(parts, dead=["pve3"])
        token = await auth.create_token(parts.app_state, "me", by="a test", role=Role.VIEW)
        response = await get(parts, "/hosts/3", Authorization=f"Bearer {token.reveal()}")
        page = Page(await response.get_data(as_text=True))
    assert "(test) No backup" in page.text
    assert not {"open-rescue", "open-replace", "outage-plan"} & set(page.all("id"))
    assert "hidden" in page.by_id("changes")


def planned(vmid, source=Source.SHARED, **more):
    guest = PlannedGuest(vmid=vmid, kind="qemu", name="", verdict=Verdict.COMES, message="", starts=True)
    return evolve(guest, source=source, target="pve1", **more)


PLAN = RescuePlan(
    node="pve3",
    at=AT,
    request=RescueRequest(),
    checks=(impossible("old system", "It may run."),),
    needs_off_confirmation=True,
    guests=(
        planned(3, Source.BACKUP, backup="nas:a", data_at=AT - timedelta(hours=9), losses=(Loss("mp0", ""),)),
        planned(2, after=(3,)),
        planned(1, after=(2,)),
        planned(4, verdict=Verdict.BY_HA),
    ),
)


def test_the_action_of_a_row_brings_its_servers_along():
    server, _, client, by_ha, gone = planned_rows(PLAN, [LastGuest(vmid=5, moved_to="pve2", runs_there=True)])
    assert server.source == "Backup on nas, 9 h old"
    assert server.warning == "Comes without mp0."
    assert server.action == "Restore on pve1…"
    assert client.action == "Start on pve1…"
    assert by_ha.action == ""
    assert set(server.targets) == {3}
    assert set(client.targets) == {1, 2, 3}
    assert "Keeps its data" not in client.note
    assert gone.source == "It runs on pve2."


def test_no_row_has_an_action_if_no_consent_would_help():
    assert {row.action for row in planned_rows(evolve(PLAN, needs_off_confirmation=False), ())} == {""}


@pytest.mark.parametrize("was_off", [False, True])
def test_a_row_says_start_only_if_its_own_action_starts_the_guest(was_off):
    found = facts(guest(100, ON_FILES), guest(201, ON_NAS, was_off=was_off))
    server, client = planned_rows(decide(found, RescueRequest()), ())
    for row in (server, client):
        alone = decide(found, RescueRequest(leave_out=tuple({100, 201} - row.targets.keys())))
        [order] = [guest for guest in alone.orders().guests if guest.vmid == row.vmid]
        assert row.action.startswith("Start on") == order.start
    assert ("Stays off" in server.note) == was_off
    assert "Stays off" not in client.note
