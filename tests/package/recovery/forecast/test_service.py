"""When the forecast runs, what it keeps, what it notifies, and what the marks do."""

import pytest
import trio
from attrs import evolve
from trio.testing import wait_all_tasks_blocked

from package.recovery.forecast.job_lab import DAY, HOUR, MINUTE, guest, volume
from package.recovery.forecast.job_lab import lab as lab
from package.recovery.forecast.served_forecasts import BACKUP, NOTHING, UNKNOWN, command, serve
from package.web.page_lab import get, host_in, html
from package.web.route_cache import shared_routes as shared_routes
from provd.cluster.connect.forget import forget_cluster
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact
from provd.domain.lifecycle import State
from provd.domain.recovery.forecast.result import Effect, Severity
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.status.alerts import alerts_of
from provd.store import hosts
from provd.store.recovery import forecast as forecasts
from support.mock_wall_clock import clock as clock

NO_IMAGE = Effect(name="image", severity=Severity.OBSTACLE, message="No installer.", advice="Download one.")


async def test_it_runs_soon_and_then_daily(lab, clock, nursery):
    assert (await lab.call("GET", "forecast"))["risk"] == "unknown"
    serve(lab, nursery)
    await clock.run(4 * MINUTE, 4)
    assert (await lab.call("GET", "forecast"))["risk"] is None
    await clock.run(2.5 * DAY, 120)
    assert lab.rounds == 3
    assert lab.said() == []


async def test_the_first_check_saves_the_settings_and_reads_the_servers(lab, clock, monkeypatch):
    async def save(_, host):
        lab.calls.append(host.hostname)

    monkeypatch.setattr(
        DailyConfigBackups, "_deferral", lambda _, name: "it is off" if name == "pve2" else ""
    )
    monkeypatch.setattr(DailyConfigBackups, "_save", save)
    await lab.check()
    assert lab.calls == ["nodes", "survey", "pve1", "servers", "forecast"]


async def test_new_guests_are_checked_soon_but_not_all_day(lab, clock, nursery):
    await lab.check()
    serve(lab, nursery)
    await lab.has(guest(NOTHING))
    assert "VM 100 (web) came there" in lab.parts.recovery.forecasts.current()[0].problem
    await clock.run(20 * MINUTE, 20)
    assert (await lab.call("GET", "forecast"))["risk"] == "loss"
    for vmid in range(101, 148):
        await lab.has(guest(BACKUP, vmid=vmid))
        await clock.run(30 * MINUTE, 2)
    assert lab.rounds == 1 + 5


async def test_an_operation_ends_a_round_and_causes_another(lab, clock, nursery):
    await lab.check()
    serve(lab, nursery)
    await host_in(lab.parts, State.READY, "pve3", 3)
    await lab.parts.app_state.note(NewActivity(event=Event.OPERATION_DONE, message="done", operation_id=1))
    await clock.run(20 * MINUTE, 20)
    assert lab.rounds == 2
    lab.gate = trio.Event()
    async with trio.open_nursery() as checks:
        checks.start_soon(lab.call, "POST", "check", 409)
        await wait_all_tasks_blocked()
        await host_in(lab.parts, State.INSTALLING, "pve4", 4)
    assert "--last" in (await lab.call("POST", "check", 409))["detail"]
    await clock.run(1.5 * DAY, 8)
    assert lab.rounds == 3
    assert "the last result is of" in lab.parts.recovery.forecasts.current()[0].problem


async def test_those_who_wait_share_the_next_round(lab, clock):
    lab.gate = trio.Event()
    async with trio.open_nursery() as checks:
        for _ in range(4):
            checks.start_soon(lab.parts.recovery.forecasts.check)
            await wait_all_tasks_blocked()
        lab.gate.set()
    assert lab.rounds == 2


async def test_a_failure_keeps_the_last_result_and_becomes_overdue(lab, clock, nursery):
    before = await lab.check(guest(BACKUP))
    lab.error = ClusterFailed("no answer")
    after = await lab.call("POST", "check")
    assert after["nodes"][0]["scenarios"] == before["nodes"][0]["scenarios"]
    assert after["risk"] == "unknown"
    assert after["nodes"][0]["problem"] == "no answer"
    assert command(before).exit_code == 0
    assert command(after).exit_code == 1
    serve(lab, nursery)
    await clock.run(2.2 * DAY, 60)
    assert "no answer" in next(alert.message for alert in alerts_of(lab.parts) if alert.name == "forecast")
    assert lab.said() == []


async def test_the_last_result_serves_when_no_node_is_left(lab, clock):
    await lab.check(guest(BACKUP))
    await lab.contacts(pve1=Contact.OFFLINE, pve2=Contact.OFFLINE)
    for view in (await lab.call("GET", "forecast"), await lab.call("POST", "check")):
        shown = command(view)
        assert shown.exit_code == 1
        assert lab.rounds == 1
        assert all(text in shown.output for text in ("? pve1", "out of date", "1 guest comes back"))
        assert "Backup on nas" in shown.output


async def test_removed_nodes_and_a_former_cluster_go(lab, clock):
    await lab.check(guest(NOTHING))
    await lab.call("PUT", "expendable/100")
    await lab.parts.store.write(lambda db: hosts.remove(db, lab.hosts["pve2"].id))
    assert "provd cluster import" in lab.parts.recovery.forecasts.current()[1].problem
    assert "provd cluster import" in (await lab.call("GET", "forecast"))["gaps"][0]["advice"]
    await lab.contacts(pve2=Contact.UNLISTED)
    assert [forecast.node for forecast in lab.parts.recovery.forecasts.current()] == ["pve1"]
    await lab.parts.app_state.change(lambda change: forget_cluster(change, ""))
    assert lab.parts.store.read(forecasts.everyone) == {}
    assert lab.parts.recovery.forecasts.marks() == ()


@pytest.mark.parametrize(
    ("origins", "messages"),
    [
        ([NOTHING, NOTHING, BACKUP], 1),
        ([BACKUP, NOTHING, BACKUP, NOTHING], 2),
        ([BACKUP, UNKNOWN, BACKUP, UNKNOWN], 0),
        ([BACKUP, UNKNOWN, UNKNOWN, UNKNOWN], 1),
        ([NOTHING, UNKNOWN, UNKNOWN, NOTHING], 1),
        ([UNKNOWN, NOTHING], 2),
    ],
)
async def test_only_worse_is_news(lab, clock, origins, messages):
    """Between the rounds, the guests migrate, and the service starts again."""
    for number, origin in enumerate(origins):
        await lab.has(*(guest(origin, vmid=vmid, node=f"pve{1 + number % 2}") for vmid in (100, 101)))
        await evolve(lab.parts.recovery.forecasts).check()
        await clock.run(DAY)
    assert len(lab.said()) == messages


async def test_a_second_look_confirms_an_obstacle(lab, clock, nursery):
    await lab.check(guest(NOTHING))
    lab.obstacles = (NO_IMAGE,)
    await lab.check(guest(NOTHING))
    assert [line.partition(" `")[0] for line in lab.said()] == ["If pve1 died, VM 100 (web) would be lost."]
    serve(lab, nursery)
    await clock.run(HOUR, 20)
    assert [line.partition(" `")[0] for line in lab.said()[1:]] == ["No installer."]


async def test_a_short_absence_of_a_node_is_no_second_alarm(lab, clock):
    await lab.check()
    await lab.contacts(pve2=Contact.OFFLINE)
    lab.obstacles = (NO_IMAGE,)
    for messages in (0, 0, 1):
        await lab.check()
        assert len(lab.said()) == messages
        await clock.run(DAY)


async def test_saving_that_hangs_does_not_prevent_a_result(lab, clock, nursery, monkeypatch):
    async def hang(*_):
        await trio.sleep_forever()

    monkeypatch.setattr(DailyConfigBackups, "catch_up", hang)
    serve(lab, nursery)
    await clock.run(10 * MINUTE, 10)
    assert [forecast.problem for forecast in lab.parts.recovery.forecasts.current()] == ["", ""]


async def test_a_gap_shows_but_is_no_trouble_of_provd(lab, clock):
    async def health():
        status = await (await get(lab.parts, "/api/status")).get_json()
        return status["result"], status["problems"], await (await get(lab.parts, "/healthz")).get_json()

    before = await health()
    view = await lab.check(guest(NOTHING), guest(BACKUP, volume(NOTHING, "scsi1"), vmid=101))
    assert await health() == before
    for path in ("/", "/api/status"):
        assert "pve1 is at risk" in await html(lab.parts, path)
    metrics = await html(lab.parts, "/metrics")
    assert 'provd_forecast_guests{failure="machine",node="pve1",outcome="lost"} 1.0' in metrics
    assert 'provd_forecast_at_risk{node="pve2"} 0.0' in metrics
    shown = command(view)
    assert shown.exit_code == 3
    assert shown.output.count("scsi1 (local:disk-0) is in no backup") == 1
    assert "If its disk or machine dies  1 guest is lost, 1 guest loses data" in shown.output
    assert "\n         vzdump 100 101 " in shown.output
    assert (await lab.call("POST", "check", json={"host": "PVE2"}))["risk"] is None
    await lab.call("POST", "check", 404, json={"host": "pve9"})
    assert command(await lab.check(guest(UNKNOWN)), "-o", "json").exit_code == 3


async def test_a_mark_follows_its_guest_and_no_other(lab, clock):
    await lab.call("PUT", "expendable/100", 404)
    await lab.check(guest(NOTHING))
    assert (await lab.call("PUT", "expendable/100"))["risk"] is None
    assert (await lab.call("DELETE", "expendable/100"))["risk"] == "loss"
    for _ in range(2):
        assert len((await lab.call("PUT", "expendable/100"))["expendable"]) == 1
    assert (await lab.check(guest(NOTHING, node="pve2", name="renamed")))["risk"] is None
    later = await lab.check(guest(NOTHING, identity="b"))
    assert later["risk"] == "loss"
    assert later["expendable"] == []
    assert len(lab.said(Event.FORECAST_MARKED)) == 4


async def test_a_mark_is_for_one_volume(lab, clock):
    media, photos = (volume(NOTHING, "lxc.mount.entry", path) for path in ("/media", "/photos"))
    await lab.check(guest(BACKUP, media, photos))
    for wrong in ("lxc.mount.entry", "mp7"):
        assert "/photos" in (await lab.call("PUT", f"expendable/100?volume={wrong}", 422))["detail"]
    await lab.call("PUT", "expendable/100", 422, json={"volume": "/media"})
    assert (await lab.call("PUT", "expendable/100?volume=/media"))["risk"] == "loss"
    assert (await lab.check(guest(BACKUP, media)))["risk"] is None
    assert (await lab.check(guest(BACKUP, photos)))["risk"] == "loss"
    assert (await lab.check(guest(BACKUP, media)))["risk"] == "loss"
