"""The page of an operation: steps, failure, the cancel dialog, and the log."""

import json
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest
import trio

from package.web import node
from package.web.page_lab import (
    EVIL,
    Page,
    active,
    dialog,
    end,
    get,
    host_in,
    html,
    note,
    plan_steps,
    planned_host_in,
    register,
)
from provd.domain.activity import Activity, Event, Level, NewActivity
from provd.domain.baremetal.wipe import Wipe
from provd.domain.cluster.cluster import Node
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.errors import Reason
from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import REBUILD_STATES, Fact, State
from provd.domain.operations import Departure, Kind, Operation, Outcome, Stage
from provd.domain.steps import StepRow
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, unpack
from provd.operation_registry import REGISTRY
from provd.operations.unfinished import dismiss
from provd.parts import Parts
from provd.proxmox.ssh.temporary_key import KEY_LIVES
from provd.store import activity, operations, steps, unfinished_steps
from provd.store.baremetal import wipes
from provd.store.cluster import departures, rejoins
from provd.store.cluster.rejoins import Retry
from provd.store.host_changes import Change
from provd.store.host_os import config_backup, profile_steps
from provd.web.app import create_app
from provd.web.http.server import listen, serve
from provd.web.operations import operation as operation_page
from provd.web.operations.log_download import BATCH, LogFile, as_text, download, file_name
from provd.web.operations.operation_status import progress, progress_view
from support.timeouts import TIMEOUT

# --- the page --------------------------------------------------------------------------------------


async def test_the_operation_of_a_removed_host(parts: Parts) -> None:
    """It still has a page, without a link to the host."""
    host = await host_in(parts, State.READY)
    await parts.provisioning.registry.remove(host.id, "a test")
    page = Page(await html(parts, "/ops/1"))
    assert "pve1 (removed since)" in page.text
    assert f"/hosts/{host.id}" not in [
        attributes.get("href") for _, attributes in page.elements if "data-part" not in attributes
    ]


async def test_asks_for_a_missing_password(parts: Parts) -> None:
    """While the operation runs, until a user or a file provides it."""
    await host_in(parts, State.FIRST_BOOT)
    assert "password-form" in Page(await html(parts, "/ops/1")).all("id")
    parts.proxmox.passwords.give(OperationId(1), Secret("hunter2"))
    assert "password-form" not in Page(await html(parts, "/ops/1")).all("id")
    parts.proxmox.passwords.forget(OperationId(1))
    [operation] = active(parts)
    await parts.app_state.change(lambda change: end(change, operation, Outcome.CANCELLED))
    assert "password-form" not in Page(await html(parts, "/ops/1")).all("id")


async def test_renders_the_end_of_a_long_log(parts: Parts) -> None:
    """The last lines in blocks and in order, each with an anchor, and the total number."""
    await host_in(parts, State.INSTALLING)
    await many_lines(parts, 350)
    page = Page(await html(parts, "/ops/1"))
    ids = [int(name[1:]) for name in page.all("id") if name.startswith("L")]
    assert len(ids) == operation_page.DRAWN
    assert ids == sorted(ids)
    blocks = [
        attributes for tag, attributes in page.elements if tag == "ol" and attributes.get("class") == "block"
    ]
    assert len(blocks) == operation_page.DRAWN / operation_page.BLOCK
    assert "data-full" not in blocks[-1]
    count, first = parts.store.read(lambda db: activity.count_and_first_id(db, OperationId(1)))
    assert f"{operation_page.DRAWN} of {count} lines" in page.text
    log = page.by_id("log")
    assert log["data-first"] == str(first)
    assert log["data-count"] == str(count)
    assert log["aria-live"] == "off", "ten thousand lines are not read aloud"
    assert "hidden" not in page.by_id("load-all")


@pytest.mark.parametrize(
    ("query", "shown"), [("", "info"), ("?level=error", "error"), ("?level=loud", "info")]
)
async def test_the_url_has_the_log_level(parts: Parts, query: str, shown: str) -> None:
    """An unknown level shows all lines."""
    await host_in(parts, State.INSTALLING)
    page = Page(await html(parts, f"/ops/1{query}"))
    assert page.by_id("log")["data-show"] == shown
    [current] = [
        attributes["data-show"]
        for _, attributes in page.elements
        if "aria-current" in attributes and "data-show" in attributes
    ]
    assert current == shown


async def many_lines(parts: Parts, count: int, message: str = "line") -> None:
    """Activity rows of one operation, written in one transaction."""
    [operation] = active(parts)

    def write(change: Change) -> None:
        for number in range(count):
            level = Level.WARNING if number % 100 == 99 else Level.INFO
            new_activity = NewActivity(
                event="x",
                message=f"{message} {number}",
                level=level,
                host_id=operation.host_id,
                operation_id=operation.id,
            )
            activity.append(change.db, new_activity, change.at)

    await parts.app_state.change(write)


# --- why it ended ----------------------------------------------------------------------------------


async def fail(parts: Parts, reason: Reason, outcome: Outcome = Outcome.FAILED, *, key: bool = False) -> None:
    [operation] = active(parts)

    def write(change: Change) -> None:
        kept = operations.key(change.db, operation.id)
        assert kept is not None
        if key:
            retry = Retry(operation_id=operation.id, key=kept, expires_at=change.at + KEY_LIVES)
            rejoins.put(change.db, HostId(operation.host_id or 0), retry)
        end(change, operation, outcome, reason)

    await parts.app_state.change(write)


def shown(parts: Parts, operation_id: int = 1) -> dict[str, Any]:
    """The values with which the page is rendered."""
    return progress(parts, parts.store.read(lambda db: operations.get(db, OperationId(operation_id))))


async def test_a_failure_has_cause_evidence_and_advice(parts: Parts) -> None:
    """The last warnings are links to their lines."""
    host = await host_in(parts, State.PXE_BOOTED)
    for number in range(4):
        await note(parts, f"warning {number}", host, Level.WARNING)
    await note(parts, "by the way", host)
    reason = Reason("Timed out.", evidence=["seen last: x"], advice=["Check the screen."])
    await fail(parts, reason)
    failure = shown(parts)["failure"]
    assert failure.advice[0] == "Check the screen."
    assert len(failure.advice) > 1
    assert [line.message for line in failure.lines] == ["warning 2", "warning 3"]
    page = Page(await html(parts, "/ops/1"))
    assert "failure" in page.all("id")
    assert all(text in page.text for text in (failure.cause, "Seen last: x", *failure.advice))
    links = page.all("href")
    assert all(f"#L{line.id}" in links for line in failure.lines)
    assert links.count(f"#L{failure.lines[0].id}") == 2, "above, and its own"
    assert "/hosts/1#rebuild" in links


async def test_evidence_without_a_warning(parts: Parts) -> None:
    """The last line before the failure itself."""
    host = await host_in(parts, State.INSTALLED)
    await note(parts, "the last word", host)
    await fail(parts, Reason("no luck"))
    failure = shown(parts)["failure"]
    assert [line.message for line in failure.lines] == ["the last word"]


async def test_other_operations_have_no_failure(parts: Parts) -> None:
    """Neither active nor successful ones."""
    await host_in(parts, State.READY)
    await host_in(parts, State.INSTALLING, "pve2", 2)
    for number in (1, 2):
        told = shown(parts, number)
        assert told["failure"] is None
        assert told["retry"] is None
        assert "failure" not in Page(await html(parts, f"/ops/{number}")).all("id")


async def test_a_failed_join_can_be_retried(parts: Parts) -> None:
    """While the key is stored, and unless the host has a newer operation."""
    host = await host_in(parts, State.JOINING)
    await fail(parts, Reason("the cluster said no"), key=True)
    assert shown(parts)["retry"] == "rejoin"
    page = Page(await html(parts, "/ops/1"))
    assert page.texts.count(("button", "Finish the setup…")) == 1
    assert "plan-cluster_password" in Page(await dialog(parts, page.by_id("open-repair")["data-plan"])).all(
        "id"
    )

    def begin_anew(change: Change) -> Operation:
        return operations.open_(change.db, host, Kind.REJOIN, "a test", change.at)

    again = await parts.app_state.change(begin_anew)
    told = shown(parts)
    assert told["retry"] is None
    assert told["newer"] == again.id
    assert "open-repair" not in Page(await html(parts, "/ops/1")).all("id")


async def test_after_the_key_has_expired_only_a_rebuild_is_possible(parts: Parts) -> None:
    """The join cannot be retried then."""
    await host_in(parts, State.JOINING)
    await fail(parts, Reason("no luck"), key=True)

    def expire(change: Change) -> None:
        change.db.execute("UPDATE retries SET expires_at = '2020-01-01T00:00:00.000Z'")

    await parts.app_state.change(expire)
    assert shown(parts)["retry"] == "rebuild"


# --- what a cancellation would undo ----------------------------------------------------------------


async def test_the_cancel_dialog_depends_on_the_state(parts: Parts) -> None:
    """On the page and in the API. A finished operation has none."""
    host = await host_in(parts, State.PXE_READY)
    assert "No disk was touched." in Page(await html(parts, "/ops/1")).text
    for fact in (Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT):
        await parts.app_state.change(lambda change, fact=fact: change.fact(host.id, fact, "x"))  # type: ignore[misc]
    undo = shown(parts)["undo"]
    assert any("may be half written" in sentence for sentence in undo)
    text = Page(await html(parts, "/ops/1")).text
    assert all(sentence in text for sentence in undo)
    await fail(parts, Reason("cancelled by a test"), Outcome.CANCELLED)
    assert shown(parts)["undo"] == []


async def test_cancelling_a_waiting_node_changes_nothing(parts: Parts) -> None:
    """The dialog uses the stage in the database."""
    host = await register(parts, "pve1")

    def begin(change: Change) -> None:
        operation = operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
        departures.put(change.db, operation.id, a_departure(Stage.ASKED, drain=True))
        plan_steps(change, operation, "turn", cluster_node=Node(name="pve1", nodeid=1, online=True))

    await parts.app_state.change(begin)
    told = shown(parts)
    assert told["undo"] == ["pve1 keeps its system and stays in the cluster."]
    assert [(step["step"], step["place"]) for step in told["steps"]][:2] == [
        ("turn", "here"),
        ("pxe_ready", "ahead"),
    ]


# --- its log as a file, and by cursor --------------------------------------------------------------


async def test_downloads_the_whole_log(parts: Parts) -> None:
    """Ten thousand lines in order, as text and NDJSON, without those of other operations."""
    other = await host_in(parts, State.INSTALLING, "pve2", 2)
    await note(parts, "somebody else's", other)
    await fail(parts, Reason("over"))
    await host_in(parts, State.INSTALLING)
    await many_lines(parts, 10_000)
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(serve, create_app(parts), [listen("127.0.0.1:0")])
        base = f"http://{address[0]}:{address[1]}/api/operations/2"
        async with httpx.AsyncClient(trust_env=False, timeout=TIMEOUT) as client:
            text, ndjson = [await client.get(f"{base}/log.{form}") for form in ("txt", "ndjson")]
            assert (await client.head(f"{base}/log.txt")).content == b""
        nursery.cancel_scope.cancel()
    assert text.headers["Content-Type"] == "text/plain; charset=utf-8"
    assert text.headers["Content-Disposition"] == 'attachment; filename="pve1-rebuild-2.txt"'
    assert ndjson.headers["Content-Disposition"] == 'attachment; filename="pve1-rebuild-2.ndjson"'
    lines = text.text.splitlines()
    rows = [json.loads(line) for line in ndjson.text.splitlines()]
    count, _ = parts.store.read(lambda db: activity.count_and_first_id(db, OperationId(2)))
    assert len(rows) == len(lines) == count > 10_000
    assert [row["id"] for row in rows] == sorted({row["id"] for row in rows})
    assert {row["operation_id"] for row in rows} == {2}
    assert lines[-1].endswith("  warning  line 9999")
    assert all(row["message"] in line for row, line in zip(rows, lines, strict=True))


async def test_a_download_reads_in_batches() -> None:
    """Each is sent before the next is read."""
    at = datetime(2026, 3, 1, tzinfo=UTC)
    asked: list[int] = []

    def rows_after(last: int) -> Sequence[Activity]:
        asked.append(last)
        end = min(last + BATCH, 10_000)
        return [Activity(id=number, at=at, event="x", message="x") for number in range(last + 1, end + 1)]

    sizes = []
    async with LogFile(rows_after, as_text) as body:
        async for chunk in body:
            sizes.append(chunk.count(b"\n"))
            assert len(asked) == len(sizes)
    assert sizes == [BATCH] * (10_000 // BATCH)
    assert asked == list(range(0, 10_001, BATCH))


async def test_a_download_ends_at_the_newest_line_of_its_start(parts: Parts) -> None:
    """New lines do not extend it."""
    await host_in(parts, State.INSTALLING)
    await many_lines(parts, 2)
    [operation] = active(parts)
    newest = parts.store.read(activity.bounds)[1]
    async with create_app(parts).test_request_context("/"):
        response = download(parts.store, operation, "ndjson")
    await many_lines(parts, 3)
    async with response.response as body:
        rows = b"".join([chunk async for chunk in body]).splitlines()
    assert json.loads(rows[-1])["id"] == newest


async def test_downloads_contain_no_control_characters(parts: Parts) -> None:
    """Neither line breaks nor escape sequences from machines."""
    await host_in(parts, State.INSTALLING)
    await many_lines(parts, 1, "\x1b[31mred\nnext\u2028 ")
    text = await (await get(parts, "/api/operations/1/log.txt")).get_data(as_text=True)
    count, _ = parts.store.read(lambda db: activity.count_and_first_id(db, OperationId(1)))
    assert "\x1b" not in text
    assert len(text.splitlines()) == count
    rows = (await (await get(parts, "/api/operations/1/log.ndjson")).get_data(as_text=True)).splitlines()
    assert json.loads(rows[-1])["message"].startswith("\x1b[31mred\nnext\u2028")


@pytest.mark.parametrize(
    ("hostname", "name"),
    [
        ("pve1", "pve1-rebuild-1.txt"),
        ('"; x=../../etc/passwd', "x-..-..-etc-passwd-rebuild-1.txt"),
        ("..", "host-rebuild-1.txt"),
        ("é\r\n", "host-rebuild-1.txt"),
    ],
)
def test_the_file_name_of_a_download(hostname: str, name: str) -> None:
    """Any hostname is reduced to safe characters."""
    assert file_name(an_operation(hostname=hostname), "txt") == name


async def test_unknown_logs_are_not_found(parts: Parts) -> None:
    """Also unknown formats."""
    await host_in(parts, State.INSTALLING)
    assert (await get(parts, "/api/operations/1/log.txt")).status_code == 200
    for path in ("operations/7/log.txt", "operations/1/log.pdf"):
        assert (await get(parts, f"/api/{path}")).status_code == 404


async def test_paginates_the_activity(parts: Parts) -> None:
    """Backwards with the newest first, forwards with the oldest first. Every line occurs once."""
    await host_in(parts, State.INSTALLING)
    other = await host_in(parts, State.INSTALLING, "pve2", 2)
    for _ in range(3):
        await note(parts, "somebody else's", other)
    one = next(operation for operation in active(parts) if operation.hostname == "pve1")
    ours = [line.id for line in parts.store.read(lambda db: activity.after(db, 0, 99, operation_id=one.id))]

    async def page(query: str) -> list[int]:
        response = await get(parts, f"/api/activity?operation_id={one.id}&limit=2&{query}")
        return [line["id"] for line in json.loads(await response.get_data())["activity"]]

    back: list[int] = []
    while found := await page(f"before={back[-1] if back else 10**9}"):
        back += found
    assert back == ours[::-1]
    on: list[int] = []
    while found := await page(f"after={on[-1] if on else 0}"):
        on += found
    assert on == ours
    for wrong in ("before=2&after=1", "before=x", "after=-1"):
        response = await get(parts, f"/api/activity?{wrong}")
        assert response.status_code == 422


# --- small decisions -------------------------------------------------------------------------------

START = datetime(2026, 3, 1, 12, tzinfo=UTC)


def an_operation(
    outcome: Outcome | None = None, kind: Kind = Kind.REBUILD, hostname: str = "pve1"
) -> Operation:
    return Operation(
        id=OperationId(1),
        host_id=HostId(1),
        hostname=hostname,
        kind=kind,
        started_by="a test",
        started_at=START,
        outcome=outcome,
        finished_at=START + timedelta(minutes=9) if outcome else None,
    )


DEPARTURE_EVENTS = (Event.CLUSTER_RELEASED, Event.CLUSTER_LEFT, Event.HOST_REMOVED)


def a_departure(stage: Stage, *, drain: bool = False, keep_entry: bool = False) -> Departure:
    return Departure(node="pve1", nodeid=1, votes=1, drain=drain, keep_entry=keep_entry, stage=stage)


async def test_reads_the_stages_of_a_departure(parts: Parts) -> None:
    """From the activity log with other rows."""
    host = await register(parts, "pve1")

    def write(change: Change) -> Operation:
        operation = operations.open_(change.db, host, Kind.DECOMMISSION, "a test", change.at)
        for event in ("x", *DEPARTURE_EVENTS):
            change.note(NewActivity(event=event, message=EVIL, host_id=host.id, operation_id=operation.id))
        return operation

    operation = await parts.app_state.change(write)
    found = parts.store.read(lambda db: activity.state_change_rows(db, operation.id))
    assert [line.event for line in found] == list(DEPARTURE_EVENTS)


# --- the scripts' decisions ------------------------------------------------------------------------

LOGIC = """
import assert from "node:assert";
import { SLACK, afterScroll, atEnd, onArrival, pillWords } from "./follow.js";
import {
  announcement, chunks, clockTime, elapsedTime, fresh, nameMark, parseMark, shows,
} from "./lines.js";

// --- follow ---
const at = (top, height = 1000, view = 400) => ({ top, height, view });
assert(atEnd(at(600)) && atEnd(at(600 - SLACK)) && !atEnd(at(600 - SLACK - 1)));
assert(atEnd({ top: 0, height: 300, view: 400 }), "what fits is at its end");
for (const [following, before, now, then, why] of [
  [true, at(600), at(500), false, "the reader goes up"],
  [false, at(500), at(600), true, "the reader comes to the end"],
  [false, at(500), at(550), false, "down, but not to the end"],
  [true, at(600), at(600, 1200), true, "lines have come"],
  [true, at(600), at(600, 1000, 300), true, "the window became smaller"],
  [false, at(500), at(500, 900), false, "what is below shrinks until the end is in sight"],
  [true, at(600), at(500, 900), true, "what is above shrinks"],
  [false, at(500), at(700, 1200), false, "what is above grows, the browser keeps the place"],
  [true, at(600), at(560, 1200), false, "the reader goes up while lines come"],
  [true, at(600), at(598), true, "not worth a word"],
]) assert.equal(afterScroll(following, before, now), then, why);
assert.deepEqual(onArrival({ following: true, held: false }, 3, 2), { scroll: true, missed: 0 });
assert.deepEqual(onArrival({ following: true, held: true }, 3, 2), { scroll: false, missed: 5 });
assert.deepEqual(onArrival({ following: false, held: false }, 0, 2), { scroll: false, missed: 2 });
assert.deepEqual(onArrival({ following: false, held: false }, 4, 0), { scroll: false, missed: 4 });
assert.equal(pillWords(1), "1 new line");
assert.equal(pillWords(12), "12 new lines");

// --- lines ---
const ids = (lines) => lines.map(({ id }) => id);
assert.deepEqual(ids(fresh([{ id: 9 }, { id: 7 }, { id: 8 }, { id: 8 }, { id: 3 }], 7)), [8, 9]);
assert.deepEqual([...chunks([1, 2, 3], 2)], [[1, 2], [3]]);
assert.deepEqual([...chunks([], 2)], []);
assert(shows("info", "info") && shows("warning", "error") && !shows("error", "warning"));
assert.deepEqual(parseMark("#L7"), { first: 7, last: 7 });
assert.deepEqual(parseMark("#L9-L7"), { first: 7, last: 9 });
for (const hash of ["", "#", "#L", "#L0", "#L7x", "#L1-2", "#rebuild", "#L" + "9".repeat(16)]) {
  assert.equal(parseMark(hash), null, hash);
}
for (const hash of ["#L7", "#L7-L12"]) assert.equal(nameMark(parseMark(hash)), hash);
assert.equal(elapsedTime(-5), "+0:00:00");
assert.equal(elapsedTime(3_661_999), "+1:01:01");
assert.equal(clockTime(new Date(2026, 2, 1, 4, 5, 6)), "04:05:06");
const info = { level: "info", message: "hm", before: null, after: null };
assert.equal(announcement([info, info]), "", "what only adds to the log is not read aloud");
const moved = { ...info, message: "booted", before: "pxe_ready", after: "pxe_booted" };
assert.equal(announcement([info, moved]), "booted");
const warned = { ...info, level: "warning", message: "look" };
assert.equal(announcement([warned, moved, info]), "warning: look (and 1 more)");
console.log("checked");
"""


@node.needs_node
def test_the_log_script(tmp_path: Path) -> None:
    """Only the user changes whether it follows. Duplicate lines are ignored."""
    node.check(tmp_path, LOGIC, "operations/follow.js", "operations/lines.js")
    assert f"BLOCK = {operation_page.BLOCK};" in (tmp_path / "lines.js").read_text()


async def test_shows_the_steps_of_the_profile(parts: Parts) -> None:
    """A new plan replaces only those that were not taken."""
    await host_in(parts, State.FIRST_BOOT)
    [operation] = active(parts)

    def take(change: Change) -> None:
        for titles in (["repositories", "packages", "DNS"], ["repositories", "NTP", "DNS"]):
            profile_steps.plan(change.db, operation.id, [(title, State.FIRST_BOOT) for title in titles])
            profile_steps.finish(change.db, operation.id, "repositories", Outcome.FAILED, EVIL)

    await parts.app_state.change(take)
    assert [step["title"] for step in progress_view(parts, operation)["profile"]] == [
        "repositories",
        "NTP",
        "DNS",
    ]


async def test_an_operation_has_the_phases_of_its_steps(parts):
    await planned_host_in(parts, State.INSTALLING)
    assert [step["place"] for step in shown(parts)["steps"]] == ["done", "done", "here", *["ahead"] * 4]
    await fail(parts, Reason("no luck"))
    found = shown(parts)["steps"]
    assert [step["step"] for step in found] == list(REBUILD_STATES)
    assert [step["place"] for step in found] == ["done", "done", "stopped", *["ahead"] * 4]
    assert found[1]["until"] == found[2]["since"] is not None


async def test_an_unfinished_step_is_shown_until_it_is_dismissed(parts):
    host = await host_in(parts, State.READY)
    await parts.store.write(lambda db: unfinished_steps.put_failure(db, host.id, "profile", EVIL))
    for path in ("/ops/1", "/hosts/1"):
        text = Page(await html(parts, path)).text
        assert EVIL in text
        assert "provd cluster connect" in text
    await parts.app_state.change(lambda change: dismiss(REGISTRY, change, host.id, "profile", "a test"))
    assert "leftovers" not in Page(await html(parts, "/hosts/1")).all("id")


@pytest.mark.parametrize("erases", [True, False])
async def test_a_paused_removal_warns_if_it_erases(parts, erases):
    host = await register(parts, "pve1")

    def begin(change):
        operation = operations.open_(change.db, host, Kind.DECOMMISSION, "a test", change.at)
        if erases:
            wipes.put(change.db, operation.id, Wipe(disks=()))
            steps.put(change.db, operation.id, [StepRow(name="erase", title="", phase="erase")])
        operations.pause_active(change.db, "the clock jumped")

    await parts.app_state.change(begin)
    assert ("If you resume, all data" in await html(parts, "/ops/1")) == erases


async def test_a_pinned_snapshot_can_be_downloaded_and_is_named_before_a_rebuild(parts):
    host = await host_in(parts, State.READY)

    def take(change):
        snapshot = config_backup.add(change.db, host.id, 1, NodeFacts(), change.at)
        config_backup.set_tree(change.db, snapshot, tree)
        config_backup.pin(change.db, host.id, snapshot)

    system = SystemFiles({"etc/hosts": Entry.of("text")})
    async with parts.host_os.system_reader.backup_files.saving(system) as tree:
        await parts.app_state.change(take)
    assert "old-settings" in Page(await html(parts, "/ops/1")).all("id")
    assert (
        SystemFiles(unpack(await (await get(parts, "/api/operations/1/old-settings")).get_data())) == system
    )
    assert "pinned" in Page(await dialog(parts, "/api/hosts/1/rebuild?dry_run=true")).all("id")
