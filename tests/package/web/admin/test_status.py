"""GET /api/status and GET /healthz."""

from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import patch

import trio

from package.store.deleted_secret import deleted_under_reader, files_with_secret
from package.web.page_lab import get, register
from provd import __version__
from provd.admin.doctor.addresses import check_clock_difference
from provd.domain.activity import Event, NewActivity
from provd.domain.checks import warning
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.store import activity
from provd.store.database import now
from provd.web.admin.status import status_view, watch_health


async def test_status(parts: Parts) -> None:
    """Version, uptime, problems, hosts by state and running operations."""
    found = await (await get(parts, "/api/status")).get_json()
    assert found["version"] == __version__
    assert found["uptime_seconds"] >= 0
    assert [check["name"] for check in found["problems"]] == ["Recovery", "Machines"]
    assert found["result"] == "warning"
    assert found["hosts"] == dict.fromkeys(State, 0)
    assert found["operations"] == []
    await register(parts, "pve1")
    await parts.admin.self_backup.copies.decline("a test")
    found = await (await get(parts, "/api/status")).get_json()
    assert found["result"] == "ok"
    assert found["problems"] == []
    assert found["hosts"]["registered"] == 1


async def test_health(parts: Parts) -> None:
    """Only provd's own problems count, and anyone can read their names. 503: it cannot do its work."""

    async def health() -> tuple[int, object]:
        response = await get(parts, "/healthz")
        return response.status_code, await response.get_json()

    assert await health() == (200, {"status": "ok", "problems": []})
    parts.admin.background_checks.public_url = warning("server.public_url", "http://x does not respond.")
    assert await health() == (200, {"status": "warning", "problems": ["Public URL"]})
    with patch("shutil.disk_usage", return_value=SimpleNamespace(free=1000)):
        assert await health() == (503, {"status": "blocked", "problems": ["Disk", "Public URL"]})
    row = NewActivity(event=Event.DATABASE_RESTORED, message="written before a power failure")
    await parts.store.write(lambda db: activity.append(db, row, now() + timedelta(days=2)))
    assert await health() == (503, {"status": "blocked", "problems": ["Clock", "Public URL"]})
    parts.store.path.rename(parts.store.path.with_name("moved.db"))
    parts.store.path.touch()
    found = await (await get(parts, "/api/status")).get_json()
    assert [check["name"] for check in found["problems"]] == [
        "Database",
        "Clock",
        "Recovery",
        "Public URL",
        "Machines",
    ]


async def test_the_cluster_decides_whether_the_clock_needs_attention(parts):
    """The history has a row from a clock that was ahead."""
    row = NewActivity(event=Event.SETTINGS_CHANGED, message="changed")
    await parts.app_state.change(lambda change: change.note(row, now() + timedelta(weeks=6)))
    checks = parts.admin.background_checks
    for ahead, count in ((3600, 1), (0, 0)):
        checks.clock = check_clock_difference(ahead, "the cluster")
        checks.clock_compared_at = now()
        status = status_view(parts)
        assert [alert["name"] for alert in status["health"]["attention"]].count("clock") == count
        assert [problem["name"].lower() for problem in status["problems"]].count("clock") == count


async def test_the_health_check_erases_a_secret_that_a_reader_has_kept(parts):
    with await deleted_under_reader(parts.store):
        assert files_with_secret(parts.store.path)
    with trio.CancelScope() as scope, patch("provd.system.systemd.notify", lambda **_: scope.cancel()):
        await watch_health(parts)
    assert files_with_secret(parts.store.path) == []
