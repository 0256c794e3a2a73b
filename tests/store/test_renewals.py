"""A renewal stops at a member that was rebuilt with failed steps."""

import pytest

from provd.domain.activity import Event, NewActivity
from provd.domain.cluster.renewal import Finish, Pause, Rebuild, next_step
from provd.domain.errors import Reason
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.store import activity, hosts, operations, profile_steps
from provd.store.cluster import renewals
from provd.store.database import now


def renew_first(db, *, members=2, network=Outcome.DONE, event=Event.JOIN_VERIFIED, cause=""):
    known = [
        hosts.register(db, f"pve{n}", Mac(f"02:00:00:00:00:0{n}"), "nuc", HostOptions(), now())
        for n in range(1, members + 1)
    ]
    renewals.start(
        db, [one.id for one in known], started_by="a test", restart_guests=False, window=None, at=now()
    )
    operation = operations.open_(db, known[0], Kind.REBUILD, "a test", now())
    profile_steps.plan(db, operation.id, [("network", State.FIRST_BOOT)])
    profile_steps.finish(db, operation.id, "network", network, "")
    activity.append(db, NewActivity(event=event, message="text", operation_id=operation.id), now())
    operations.close(db, operation.id, Outcome.DONE, Reason(cause), now())


def step(db):
    return next_step(renewals.latest(db), now())


@pytest.mark.parametrize(
    ("failure", "title"),
    [
        ({"network": Outcome.FAILED}, "network"),
        ({"event": Event.GUEST_STAYS}, "return of the guests"),
        ({"event": Event.MAINTENANCE_REMAINS}, "end of HA maintenance"),
        ({"cause": "cancelled"}, "return of the guests"),
    ],
)
def test_pauses_and_resumes_with_the_next_member(db, failure, title):
    renew_first(db, **failure)
    assert f"pve1 was rebuilt, but these steps failed: {title}." in step(db).reason
    renewals.pause(db, step(db).reason)
    renewals.resume(db)
    assert step(db).turn.hostname == "pve2"


def test_continues_if_all_steps_succeeded(db):
    renew_first(db)
    assert isinstance(step(db), Rebuild)


def test_the_end_of_another_pause_accepts_no_failure(db):
    renew_first(db, network=Outcome.FAILED)
    renewals.pause(db, "paused by an operator")
    renewals.resume(db)
    assert isinstance(step(db), Pause)


def test_is_not_complete_after_a_failure_on_the_last_member(db):
    renew_first(db, members=1, network=Outcome.FAILED)
    renewals.pause(db, step(db).reason)
    renewals.resume(db)
    assert step(db) == Finish()
