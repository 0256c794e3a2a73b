"""When a concern is notified, and what an acceptance changes."""

from datetime import timedelta

import pytest
from attrs import evolve
from trio.testing import MockClock

from package.monitoring.health.alerting_lab import Lab
from package.monitoring.health.alerting_lab import lab as lab
from package.web.page_lab import register
from provd.domain.activity import Event
from provd.domain.errors import Conflict, NotFound
from provd.domain.health import Contact, Reading, Status
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, Unseen
from provd.store.database import now
from provd.web.app import create_app

PINNED = Alert(
    name="pinned", message="It is pinned.", action=CHECK_CLUSTER, facts=frozenset("a"), can_accept=True
)
WORSE = evolve(PINNED, facts=frozenset("ab"))


async def test_each_turn_is_notified_once_across_restarts(lab: Lab, mock_clock: MockClock) -> None:
    assert await lab.lasts(PINNED, minutes=4) + await lab.lasts() == []
    assert await lab.lasts(PINNED) == [Event.ALERT_BEGAN]
    lab.restart()
    assert await lab.lasts(minutes=5) == [], "provd has not looked yet"
    assert await lab.lasts(evolve(PINNED, message="Other words.")) == []
    assert await lab.lasts(WORSE) == [Event.ALERT_WORSE]
    assert await lab.lasts(minutes=1) + await lab.lasts(WORSE) + await lab.lasts(PINNED) == []
    assert await lab.lasts(WORSE) == [Event.ALERT_WORSE]
    assert await lab.lasts(Unseen(name="pinned")) == []
    assert [alert.alert_id for alert in lab.judge.standing([])] == ["pinned"]
    assert await lab.lasts() == [Event.ALERT_ENDED]
    assert await lab.lasts(evolve(PINNED, event=Event.CONFIG_BACKUP_FAILS)) == [Event.CONFIG_BACKUP_FAILS]


async def test_restarts_do_not_renew_a_grace_for_ever(lab, mock_clock, monkeypatch):
    patient = evolve(PINNED, grace=timedelta(hours=20))
    for hours, expected in ((0, []), (12, []), (25, [Event.ALERT_BEGAN]), (50, [])):
        monkeypatch.setattr(
            "provd.monitoring.health.alerting.now", lambda hours=hours: now() + timedelta(hours=hours)
        )
        lab.restart()
        assert await lab.lasts(minutes=1) + await lab.lasts(patient) == expected


async def test_a_dead_node_raises_and_solves_nothing_else(lab: Lab, mock_clock: MockClock) -> None:
    known = evolve(PINNED, host=await register(lab.parts, "pve1"))
    assert await lab.lasts(known) == [Event.ALERT_BEGAN]
    dead = await lab.sees(pve1=Reading(contact=Contact.OFFLINE, announced=Status.OFFLINE, quorate=False))
    assert await lab.lasts(*dead, evolve(known, name="other"), minutes=90) == []
    alone = await lab.sees(pve1=Reading(contact=Contact.ONLINE, pools_at=now(), quorate=False))
    assert await lab.lasts(*alone) == [Event.ALERT_ENDED, Event.ALERT_BEGAN]


async def test_an_accepted_condition_returns_if_it_is_worse_or_new(lab: Lab, mock_clock: MockClock) -> None:
    with pytest.raises(Conflict):
        await lab.judge.accept("pinned", [evolve(PINNED, can_accept=False)], "anna")
    await lab.judge.accept("pinned", [PINNED], "anna")
    lab.restart()
    assert await lab.lasts(PINNED) + await lab.lasts(Unseen(name="pinned")) == []
    assert lab.judge.standing([]) == []
    found = [lab.judge.acceptance_of(alert) for alert in (PINNED, WORSE, evolve(PINNED, is_urgent=True))]
    assert [acceptance and acceptance.by for acceptance in found] == ["anna", None, None]
    assert await lab.lasts(WORSE) == [Event.ALERT_WORSE]
    with pytest.raises(NotFound):
        await lab.judge.reopen("pinned", "anna")
    await lab.judge.accept("pinned", [WORSE], "anna")
    assert await lab.lasts() == []
    assert await lab.lasts(PINNED) == [Event.ALERT_BEGAN]


async def test_page_status_and_metrics_agree_on_an_acceptance(lab: Lab, mock_clock: MockClock) -> None:
    await lab.sees(pve1=Reading(contact=Contact.ONLINE, pools_error="it is <b>mute"))
    client = create_app(lab.parts).test_client()
    body = {"id": "unknown:pve1"}
    for decision, is_open in (("accept", False), ("reopen", True)):
        assert (await client.post(f"/api/health/{decision}", json={"id": "other"})).status_code == 404
        assert (await client.post(f"/api/health/{decision}", json=body)).status_code == 200
        status = await (await client.get("/api/status")).get_json()
        page, metrics = [await (await client.get(path)).get_data(True) for path in ("/", "/metrics")]
        assert ("unknown" in [problem["name"] for problem in status["problems"]]) is is_open
        assert body["id"] in [
            alert["id"] for alert in status["health"]["attention" if is_open else "accepted"]
        ]
        assert ('data-concern="unknown"' in page) == is_open
        assert ('id="accepted"' in page) == (not is_open)
        assert "<b>mute" not in page
        assert f'provd_concern{{name="unknown",subject="pve1"}} {is_open:.1f}' in metrics
