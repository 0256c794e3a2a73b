"""Which concerns about copies are notified, and by which event."""

from datetime import timedelta
from types import SimpleNamespace

import pytest
from attrs import evolve

from package.monitoring.health.alerting_lab import lab as lab
from provd.admin.self_backup.alerts import backup_alerts
from provd.admin.self_backup.file_format import file_name
from provd.admin.self_backup.jobs import COPY_DIRECTORY
from provd.admin.self_backup.parts import SelfBackup
from provd.domain.activity import Event
from provd.domain.background_jobs import JobStatus, JobVerdict, Record
from provd.monitoring.health.alerts import Alert
from provd.monitoring.health.overdue import of_background_jobs
from provd.store.admin import self_backup
from provd.store.admin.self_backup import DestinationKind, Place
from provd.store.database import now, open_store


@pytest.mark.parametrize(
    ("days", "place", "is_outdated", "expected"),
    [
        (1, {}, False, {}),
        (1, {"problem": "off", "is_offline": True}, False, {"recovery": Event.ALERT_BEGAN}),
        (1, {"problem": "hangs"}, False, {"recovery:failing": Event.ALERT_BEGAN}),
        (1, {"problem": "sleeps", "kind": DestinationKind.DIRECTORY}, False, {"recovery:failing": None}),
        (3, {"problem": "hangs"}, False, {"recovery:overdue": Event.RECOVERY_OVERDUE}),
        (3, {}, True, {"recovery:outdated": Event.ALERT_BEGAN}),
    ],
)
def test_one_cause_is_one_alert(tmp_path, days, place, is_outdated, expected):
    parts = recovery_with(tmp_path, days, place, is_outdated)
    assert {alert.id: alert.event for alert in backup_alerts(parts) if isinstance(alert, Alert)} == expected


async def test_a_failing_node_that_goes_offline_is_not_solved(tmp_path, lab, mock_clock):
    async def told(**place):
        return await lab.lasts(*backup_alerts(recovery_with(tmp_path, 1, place)), minutes=45)

    assert await told(problem="full") == [Event.ALERT_BEGAN]
    assert await told(problem="off", is_offline=True) == []
    assert await told(name="spare", problem="off", is_offline=True) == [Event.ALERT_ENDED]


def recovery_with(tmp_path, days, place, is_outdated=False):
    with open_store(tmp_path / "provd.db") as store:
        state = store.read(self_backup.state)
    at = now() - timedelta(days=days)
    copies = SimpleNamespace(
        key=object(),
        state=evolve(state, newer={"pve1": [file_name(at, "0123abcd")]} if is_outdated else {}),
        places=[
            evolve(Place(name="pve1", kind=DestinationKind.NODE, taken_at=at, is_elsewhere=True), **place)
        ],
        lockout=SimpleNamespace(is_locked_out=False),
        contents=SimpleNamespace(access=SimpleNamespace(exists=True, is_lost=False)),
    )
    return SelfBackup(copies=copies, search=None, restorer=None, handover=SimpleNamespace(is_due=False))


@pytest.mark.parametrize(("failing", "is_shown"), [("pve1", True), ("/nas", False)])
def test_only_an_alert_that_names_the_directory_covers_its_job(tmp_path, failing, is_shown):
    for days in (1, 3):
        others = list(backup_alerts(recovery_with(tmp_path, days, {"name": failing, "problem": "hangs"})))
        assert failing in others[0].message
        late = JobStatus(
            job=COPY_DIRECTORY, subject="/nas", record=Record(due_since=now()), verdict=JobVerdict.OVERDUE
        )
        assert [isinstance(job, Alert) for job in of_background_jobs([late], [], others)] == [is_shown]
