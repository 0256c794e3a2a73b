"""Database queries of requests: they use indexes, and do not depend on the number of old rows."""

import re

import pytest
import trio

from package.web.page_lab import host_in
from provd.domain.activity import Activity, NewActivity
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.store import hosts, operations
from provd.store.host_changes import Change
from provd.web.app import create_app
from provd.web.json_views import View, activity_view
from support.timeouts import TIMEOUT

PATHS = (
    "/",
    "/hosts/1",
    "/ops/1",
    "/api/hosts",
    "/api/hosts?id=1",
    "/api/hosts/1",
    "/api/hosts/1/lateness",
    "/api/operations",
    "/api/operations?host_id=1",
    "/api/activity",
    "/api/activity?host_id=1",
    "/api/activity?operation_id=1",
    "/api/activity?after=1",
    "/ipxe/52:54:00:00:00:01",
    "/ipxe/52:54:00:00:00:99",
)


PARTIAL = "one_active_operation_per_host|done_rebuilds"
SCAN = re.compile(rf"SCAN (activity|operations)(?! USING (COVERING )?INDEX ({PARTIAL}))")


@pytest.fixture
async def parts(parts: Parts) -> Parts:
    """With a host in each state, and more activity rows than any list shows."""
    for number, state in enumerate(State, start=1):
        await host_in(parts, state, f"pve{number}", number)
    await parts.app_state.change(lambda change: add_history(change, 1000))
    return parts


def add_history(change: Change, count: int) -> None:
    """`count` more operations of the hosts with ten rows each, and as many rows for the first one."""
    newest = change.db.execute("SELECT max(id) FROM operations").fetchone()[0]
    change.db.execute(
        """WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ?)
           INSERT INTO operations (host_id, hostname, kind, started_by, started_at, outcome, finished_at)
           SELECT n % 9 + 1, 'pve', 'rebuild', 'a test', started_at, 'failed', started_at
             FROM numbers JOIN operations WHERE operations.id = 1""",
        (count,),
    )
    change.db.execute(
        """WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 10)
           INSERT INTO activity (at, event, level, message, host_id, hostname, operation_id)
           SELECT started_at, 'x', 'info', 'a line', host_id, hostname, operations.id
             FROM operations JOIN numbers WHERE operations.id > ?""",
        (newest,),
    )
    change.db.execute(
        """INSERT INTO activity (at, event, level, message, host_id, hostname, operation_id)
           SELECT started_at, 'x', 'info', 'a line', 1, hostname, 1 FROM operations WHERE id > ?""",
        (newest,),
    )


@pytest.mark.parametrize("path", PATHS)
async def test_no_filter_reads_a_whole_table(parts: Parts, path: str) -> None:
    """Without a filter, a query stops at its LIMIT; with one, it needs an index."""
    queries = await queries_of(parts, path)
    assert queries
    for text in queries:
        plan = parts.store.read(lambda db, text=text: db.execute(f"EXPLAIN QUERY PLAN {text}").fetchall())
        scans = [row["detail"] for row in plan if SCAN.match(row["detail"])]
        assert not scans or "WHERE" not in text, text


async def queries_of(parts: Parts, path: str) -> list[str]:
    """Those of a request, and that of all active operations."""
    asked: list[str] = []
    parts.store.read(lambda db: db.set_trace_callback(asked.append))
    await create_app(parts).test_client().get(path)
    parts.store.read(operations.active)
    parts.store.read(lambda db: db.set_trace_callback(None))
    return [text for text in asked if "FROM" in text]


async def test_the_dashboard_reads_all_hosts_once(parts: Parts) -> None:
    """For the tiles, the numbers and the filters."""
    assert sum("AND hostname >" in text for text in await queries_of(parts, "/")) == 1


async def test_other_hosts_do_not_slow_down_requests(parts: Parts) -> None:
    """Except for lists of hosts."""

    def add_hosts(change: Change) -> None:
        for number in range(1000):
            mac = Mac(f"02:00:00:00:{number >> 8:02x}:{number & 255:02x}")
            hosts.register(change.db, f"other{number}", mac, "compute", HostOptions(), change.at)

    before = await count_steps(parts)
    await parts.app_state.change(add_hosts)
    after = await count_steps(parts)
    assert {path for path in PATHS if after[path] > before[path] + 1000} == {"/", "/api/hosts"}


async def test_an_event_is_encoded_once_for_all_clients(
    parts: Parts, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each open page reads the stream."""
    encoded: list[int] = []

    def view(row: Activity) -> View:
        encoded.append(row.id)
        return activity_view(row)

    monkeypatch.setattr("provd.web.app.activity_view", view)
    app = create_app(parts)

    async def read_line(task_status: trio.TaskStatus[None]) -> None:
        with trio.CancelScope() as scope:
            async with app.test_client().request("/events") as stream:
                await stream.send_complete()
                assert b"retry" in await stream.receive()
                task_status.started()
                assert b"a line" in await stream.receive()
                scope.cancel()  # left normally, quart-trio's test connection waits for ever

    with trio.fail_after(TIMEOUT):
        async with trio.open_nursery() as nursery:
            for _ in range(5):
                await nursery.start(read_line)
            await parts.app_state.note(NewActivity(event="x", message="a line"))
    assert len(encoded) == 1


async def test_old_rows_do_not_slow_down_requests(parts: Parts) -> None:
    """Four times as many rows need the same number of SQLite's virtual machine steps.

    Only the page of an operation counts its lines, with six steps each.
    """
    before = await count_steps(parts)
    await parts.app_state.change(lambda change: add_history(change, 3000))
    after = await count_steps(parts)
    after["/ops/1"] -= 6 * 3000
    assert {path: after[path] for path in PATHS if after[path] > 1.5 * before[path] + 1000} == {}


async def count_steps(parts: Parts) -> dict[str, int]:
    client = create_app(parts).test_client()
    found = {}
    for path in PATHS:
        steps = 0

        def count() -> int:
            nonlocal steps
            steps += 100
            return 0

        # A commit, so that no result is remembered.
        await parts.store.write(lambda db: db.execute("UPDATE hosts SET options = options"))
        parts.store.read(lambda db, count=count: db.set_progress_handler(count, 100))
        await client.get(path)
        parts.store.read(lambda db: db.set_progress_handler(None, 0))
        found[path] = steps
    return found
