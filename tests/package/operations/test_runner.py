"""Operations run as cancel scopes: every way in which one can end."""

from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, ExitStack, asynccontextmanager, nullcontext
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import trio
import trio.testing
from attrs import define, evolve, field

from provd.domain.activity import NewActivity
from provd.domain.errors import Conflict, OutsideFailed, Reason, SshFailed, StoreUnavailable
from provd.domain.hosts import Host, HostId, HostOptions, Mac
from provd.domain.lifecycle import Boots, Fact, State
from provd.domain.operations import Kind, Operation, OperationOptions, Outcome
from provd.operations import runner
from provd.operations.runner import Operations, open_operations
from provd.store import activity, hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState, Change
from support.disk_trouble import locked
from support.timeouts import TIMEOUT

NOW = datetime(2026, 11, 22, tzinfo=UTC)


@define(eq=False, slots=False)
class ScriptedWorkflow:
    """A workflow with the steps of the test."""

    steps: Callable[[Operation], Awaitable[None]]
    begun: trio.Event = field(factory=trio.Event)

    def on_start(self, change: Change, host: Host, operation: Operation, options: OperationOptions) -> None:
        change.offer_installer(host.id, change.at + timedelta(hours=1), "begun")

    async def before_resume(self, operation: Operation) -> None:
        await trio.lowlevel.checkpoint()

    before_cancel = before_resume

    def on_resume(self, change: Change, host: Host) -> None:
        hosts.arm(change.db, host.id, change.at + timedelta(hours=1))

    async def run(self, operation: Operation) -> None:
        self.begun.set()
        await self.steps(operation)

    def on_success(self, change: Change, operation: Operation) -> None:
        assert operation.host_id is not None
        for fact in (Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT, Fact.PHONED_HOME, Fact.JOIN_STARTED):
            change.fact(operation.host_id, fact, "on the way")
        change.fact(operation.host_id, Fact.COMPLETED, "there")


@define(eq=False)
class CleanUp:
    steps: Callable[[], Awaitable[None]] = trio.lowlevel.checkpoint
    left: Sequence[str] = ()
    runs: int = 0
    ended: list[Outcome] = field(factory=list)

    async def run(self, operation: Operation, outcome: Outcome, reason: Reason) -> Reason:
        self.runs += 1
        await self.steps()
        return evolve(reason, evidence=[*reason.evidence, *self.left])

    def on_failure(self, change: Change, operation: Operation, host: Host, outcome: Outcome) -> None:
        self.ended.append(outcome)


@define(eq=False)
class World:
    app_state: AppState
    host: Host
    clean_up: CleanUp = field(factory=CleanUp)

    def operations(self, workflow: ScriptedWorkflow) -> AbstractAsyncContextManager[Operations]:
        workflow.undo = self.clean_up.run
        workflow.on_failure = self.clean_up.on_failure
        return open_operations(self.app_state, workflow)

    def state(self) -> State:
        return self.app_state.host(self.host.id).state

    def operation(self, known: Operation) -> Operation:
        return self.app_state.store.read(lambda db: operations.get(db, known.id))

    def locks(self) -> int:
        return len(self.app_state.store.read(operations.locks))


@asynccontextmanager
async def open_world(path: Path) -> AsyncIterator[World]:
    with open_store(path / "provd.db") as store:
        mac = Mac("02:00:00:00:00:01")
        if not store.read(lambda db: hosts.find_by_mac(db, [mac])):
            await store.write(lambda db: hosts.register(db, "nuc1", mac, "nuc", HostOptions(), NOW))
        (host,) = store.read(lambda db: hosts.find_by_mac(db, [mac]))
        yield World(AppState(store, ChangeSignal()), host)


async def over(world: World, operation: Operation) -> Operation:
    with trio.fail_after(TIMEOUT):
        while True:
            changed = world.app_state.change_signal.next()
            if not (now := world.operation(operation)).active:
                return now
            await changed.wait()


async def forever(_: Operation) -> None:
    await trio.sleep_forever()


async def at_once(_: Operation) -> None:
    await trio.lowlevel.checkpoint()


async def test_a_workflow_that_returns_succeeds(tmp_path: Path) -> None:
    """The host is ready, the lock is released, and no clean-up runs."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(at_once)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            assert (await over(world, operation)).outcome is Outcome.DONE
        assert world.state() == State.READY
        assert world.locks() == 0
        assert world.clean_up.runs == 0


@pytest.mark.parametrize(
    ("error", "words"),
    [
        (SshFailed("the host does not answer"), "the host does not answer"),
        (ExceptionGroup("a nursery", [OutsideFailed("one"), SshFailed("two")]), "one; two"),
        (
            ZeroDivisionError("secret detail"),
            "Internal error (ZeroDivisionError). "
            "Read the traceback: `journalctl -u provd PROVD_OPERATION=1`.",
        ),
    ],
)
async def test_a_workflow_that_raises_fails(tmp_path: Path, error: Exception, words: str) -> None:
    """An expected error's message becomes the detail; any other error is reported as a bug."""

    async def fail(_: Operation) -> None:
        raise error

    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(fail)
        async with world.operations(workflow) as runner:
            result = await over(world, await runner.start(world.host.id, Kind.REBUILD, "a test"))
        assert result.outcome == Outcome.FAILED
        assert result.detail == words
        assert world.state() == State.FAILED
        assert world.locks() == 0
        assert world.clean_up.runs == 1


async def test_cancel_waits_for_the_end(tmp_path: Path) -> None:
    """The host is failed, cleaned up and unlocked, so that the next operation can start at once."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            await workflow.begun.wait()
            result = await runner.cancel(operation.id, "somebody")
            assert result.outcome == Outcome.CANCELLED
            assert result.detail == "cancelled by somebody"
            assert world.state() == State.FAILED
            assert world.locks() == 0
            assert world.clean_up.runs == 1
            await runner.start(world.host.id, Kind.REBUILD, "a test")
            with pytest.raises(Conflict, match="already ended: cancelled"):
                await runner.cancel(operation.id, "somebody")


async def test_the_result_lists_unfinished_steps(tmp_path: Path) -> None:
    """With the reason of the end. The clean-up can add changes to the final transaction."""
    async with open_world(tmp_path) as world:
        world.clean_up.left = ["one is left", "two is left"]
        async with world.operations(ScriptedWorkflow(forever)) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            result = await runner.cancel(operation.id, "somebody")
        assert result.reason == Reason("cancelled by somebody", ["one is left", "two is left"])
        assert world.clean_up.ended == [Outcome.CANCELLED]


async def test_cancel_before_the_first_step(tmp_path: Path) -> None:
    """No cancel is lost between the start and the first step."""
    async with (
        open_world(tmp_path) as world,
        world.operations(ScriptedWorkflow(forever)) as runner,
    ):
        operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
        assert (await runner.cancel(operation.id, "somebody")).outcome is Outcome.CANCELLED


async def test_a_workflow_that_fails_while_it_is_cancelled_has_failed(tmp_path: Path) -> None:
    """The cancel scope does not hide the error."""

    async def break_on_the_way_out(_: Operation) -> None:
        try:
            await trio.sleep_forever()
        finally:
            raise SshFailed("could not tidy up")

    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(break_on_the_way_out)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            await workflow.begun.wait()
            result = await runner.cancel(operation.id, "somebody")
        assert result.outcome == Outcome.FAILED
        assert result.detail == "could not tidy up"
        assert world.locks() == 0


async def test_a_clean_up_times_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """An unreachable host does not stay locked."""
    monkeypatch.setattr("provd.operations.runner.CLEAN_UP_SECONDS", 0.05)
    async with open_world(tmp_path) as world:
        world.clean_up.steps = trio.sleep_forever
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            await workflow.begun.wait()
            with trio.fail_after(TIMEOUT):
                await runner.cancel(operation.id, "somebody")
        assert world.locks() == 0


async def test_the_next_start_resumes_operations(tmp_path: Path) -> None:
    """Stopping the daemon writes no outcome."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            await workflow.begun.wait()
        assert world.operation(operation).active
        assert world.state() == State.PXE_READY
        assert world.locks() == 1
        assert world.clean_up.runs == 0
    async with open_world(tmp_path) as world:
        async with world.operations(ScriptedWorkflow(at_once)) as runner:
            runner.resume()
            assert (await over(world, operation)).outcome is Outcome.DONE
        assert world.locks() == 0


async def test_errors_during_a_stop_do_not_fail_the_operation(tmp_path: Path) -> None:
    """It stays active."""

    async def lose_the_connection(_: Operation) -> None:
        try:
            await trio.sleep_forever()
        finally:
            raise SshFailed("the socket was closed under us")

    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(lose_the_connection)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            await workflow.begun.wait()
        assert world.operation(operation).active


# --- a pause ---


async def test_a_resumed_workflow_runs_from_the_top(tmp_path: Path) -> None:
    """Until then its host boots from disk, also after a restart of the daemon."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            await workflow.begun.wait()
            await runner.pause("a reason")
            assert world.operation(operation).paused == "a reason"
            assert world.app_state.boots(world.app_state.host(world.host.id)) is Boots.LOCAL_DISK
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(at_once)
        async with world.operations(workflow) as runner:
            runner.resume()
            await trio.testing.wait_all_tasks_blocked()
            assert not workflow.begun.is_set()
            assert world.app_state.boots(world.app_state.host(world.host.id)) is Boots.LOCAL_DISK
            await runner.resume_paused(operation.id, "somebody")
            assert (await over(world, operation)).outcome is Outcome.DONE


async def test_a_paused_operation_can_be_cancelled(tmp_path: Path) -> None:
    """It is cleaned up after like any other, and cannot be resumed any more."""
    async with open_world(tmp_path) as world, world.operations(ScriptedWorkflow(forever)) as runner:
        operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
        await runner.pause("a reason")
        assert (await runner.cancel(operation.id, "somebody")).outcome is Outcome.CANCELLED
        assert world.state() == State.FAILED
        assert world.locks() == 0
        assert world.clean_up.runs == 1
        with pytest.raises(Conflict, match="is not paused"):
            await runner.resume_paused(operation.id, "somebody")


@pytest.mark.usefixtures("short_delays")
async def test_a_pause_holds_before_it_is_saved(tmp_path: Path) -> None:
    """The database may be unavailable for a while."""
    async with open_world(tmp_path) as world, world.operations(ScriptedWorkflow(forever)) as runner:
        operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
        async with trio.open_nursery() as nursery:
            with locked(world.app_state.store.path):
                nursery.start_soon(runner.pause, "a reason")
                await trio.testing.wait_all_tasks_blocked()
                assert world.app_state.boots(world.app_state.host(world.host.id)) is Boots.LOCAL_DISK
                assert not world.operation(operation).paused
        assert world.operation(operation).paused


# --- a database that cannot be written ---


@pytest.fixture
def short_delays(monkeypatch: pytest.MonkeyPatch) -> None:
    """Retries without a delay, and reports unsaved results early."""
    monkeypatch.setattr("provd.store.database.BUSY_MILLISECONDS", 10)
    monkeypatch.setattr("provd.store.retry.PAUSE_SECONDS", 0.01)
    monkeypatch.setattr("provd.operations.runner.ANSWER_SECONDS", 0.1)
    monkeypatch.setattr("provd.operations.runner.MOST_WAITS", int(TIMEOUT / 0.1))  # until a write has failed
    monkeypatch.setattr("provd.operations.runner.STOP_SECONDS", 0.1)


@pytest.mark.usefixtures("short_delays")
async def test_an_operation_ends_when_its_result_is_saved(tmp_path: Path) -> None:
    """If the database is unavailable, the cancel request says so, and the result is saved later."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            with locked(world.app_state.store.path):
                for _ in range(2):
                    with pytest.raises(StoreUnavailable, match=r"not saved yet: .* database is locked"):
                        await runner.cancel(operation.id, "somebody")
                assert world.operation(operation).active
                assert world.app_state.boots(world.app_state.host(world.host.id)) is Boots.LOCAL_DISK
            assert (await over(world, operation)).outcome is Outcome.CANCELLED
            assert world.state() == State.FAILED
            assert world.locks() == 0
            assert world.clean_up.runs == 1
            await runner.start(world.host.id, Kind.REBUILD, "a test")
            assert world.app_state.boots(world.app_state.host(world.host.id)) is Boots.INSTALLER


@pytest.mark.usefixtures("short_delays")
@pytest.mark.parametrize("outcome", [Outcome.DONE, Outcome.FAILED])
async def test_the_last_write_is_repeated(tmp_path: Path, outcome: Outcome) -> None:
    """The database becomes unavailable during the last step, or during the clean-up."""
    async with open_world(tmp_path) as world:
        with ExitStack() as stack:

            async def lock() -> None:
                await trio.lowlevel.checkpoint()
                stack.enter_context(locked(world.app_state.store.path))

            async def end(_: Operation) -> None:
                if outcome is Outcome.FAILED:
                    raise SshFailed("the host does not answer")
                await lock()

            world.clean_up.steps = lock
            async with world.operations(ScriptedWorkflow(end)) as runner:
                operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
                with trio.fail_after(TIMEOUT):
                    while not world.app_state.store.trouble:
                        await trio.sleep(0.01)
                with pytest.raises(StoreUnavailable, match="not saved yet"):
                    await runner.cancel(operation.id, "somebody")
                stack.close()
                assert (await over(world, operation)).outcome is outcome


@pytest.mark.usefixtures("short_delays")
async def test_a_restart_resumes_an_operation_without_a_saved_result(tmp_path: Path) -> None:
    """No client was told that it had ended."""
    async with open_world(tmp_path) as world:
        with ExitStack() as stack:
            async with world.operations(ScriptedWorkflow(forever)) as runner:
                operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
                stack.enter_context(locked(world.app_state.store.path))
                with pytest.raises(StoreUnavailable):
                    await runner.cancel(operation.id, "somebody")
        assert world.operation(operation).active
    async with (
        open_world(tmp_path) as world,
        world.operations(ScriptedWorkflow(at_once)) as runner,
    ):
        runner.resume()
        assert (await over(world, operation)).outcome is Outcome.DONE


async def test_a_stop_waits_for_an_operation_that_is_ending(tmp_path: Path) -> None:
    """A cancel right before a restart is not lost."""
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        cleaning = trio.Event()

        async def clean_up() -> None:
            cleaning.set()
            await trio.testing.wait_all_tasks_blocked()  # by now the stop waits, too

        world.clean_up.steps = clean_up
        async with world.operations(ScriptedWorkflow(forever)) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            nursery.start_soon(runner.cancel, operation.id, "somebody")
            await cleaning.wait()
        assert world.operation(operation).outcome is Outcome.CANCELLED


@pytest.mark.parametrize("paused", [False, True], ids=["running", "paused"])
async def test_a_cancellation_survives_a_restart(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, paused: bool
) -> None:
    """If the daemon stops during the clean-up, the next start repeats it, and offers no installer."""
    monkeypatch.setattr(runner, "STOP_SECONDS", 0)
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        cleaning = trio.Event()

        async def clean_up() -> None:
            cleaning.set()
            await trio.sleep_forever()

        world.clean_up.steps = clean_up
        async with world.operations(ScriptedWorkflow(forever)) as running:
            operation = await running.start(world.host.id, Kind.REBUILD, "a test")
            if paused:
                await running.pause("a reason")
            nursery.start_soon(running.cancel, operation.id, "somebody")
            await cleaning.wait()
        nursery.cancel_scope.cancel()
    async with open_world(tmp_path) as world:
        assert world.app_state.boots(world.app_state.host(world.host.id)) is Boots.LOCAL_DISK
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as running:
            running.resume()
            ended = await over(world, operation)
        assert ended.outcome == Outcome.CANCELLED
        assert ended.detail == "cancelled by somebody"
        assert workflow.begun.is_set() is False
        assert world.clean_up.runs == 1
        assert world.state() == State.FAILED


async def test_an_operation_that_is_ready_cannot_fail(tmp_path: Path) -> None:
    """A cancellation of its last steps is only mentioned."""

    async def finish(operation: Operation) -> None:
        await world.app_state.store.write(
            lambda db: operations.decide(db, operation, Outcome.DONE, Reason("it works"))
        )
        ready.set()
        await trio.sleep_forever()

    ready = trio.Event()
    async with open_world(tmp_path) as world:
        async with world.operations(ScriptedWorkflow(finish)) as running:
            operation = await running.start(world.host.id, Kind.REBUILD, "a test")
            await ready.wait()
            ended = await running.cancel(operation.id, "somebody")
        assert ended.outcome == Outcome.DONE
        assert ended.detail == "it works: cancelled by somebody"
        assert world.clean_up.runs == 0
        assert world.state() == State.READY


@pytest.mark.usefixtures("short_delays")
async def test_a_workflow_runs_again_when_the_database_is_back(tmp_path: Path) -> None:
    """A locked file or a full disk fails no operation."""
    tries = 0

    async def write_something(_: Operation) -> None:
        nonlocal tries
        tries += 1
        with locked(world.app_state.store.path) if tries < 3 else nullcontext():
            async with trio.open_nursery() as nursery:
                nursery.start_soon(world.app_state.change, lambda change: None)

    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(write_something)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            assert (await over(world, operation)).outcome is Outcome.DONE
        assert tries == 3
        assert world.clean_up.runs == 0


async def test_a_delayed_activity_row_keeps_its_operation(tmp_path: Path) -> None:
    """And its time."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(forever)
        async with world.operations(workflow) as runner:
            operation = await runner.start(world.host.id, Kind.REBUILD, "a test")
            world.app_state.note_soon(
                NewActivity(event="late", message="it was refused", host_id=world.host.id)
            )
            await runner.cancel(operation.id, "somebody")
        assert await world.app_state.write_pending()
        lines = world.app_state.store.read(lambda db: activity.latest(db, 10, operation_id=operation.id))
        assert [line.event for line in lines][:2] == ["late", "operation.cancelled"]
        assert lines[0].at <= lines[1].at


async def test_only_one_of_many_parallel_starts_succeeds(tmp_path: Path) -> None:
    """The others get the name of the active operation, and change nothing."""
    won: list[Operation] = []
    lost: list[Conflict] = []

    async def start(runner: Operations, host_id: HostId) -> None:
        try:
            won.append(await runner.start(host_id, Kind.REBUILD, "a test"))
        except Conflict as exc:
            lost.append(exc)

    async with (
        open_world(tmp_path) as world,
        world.operations(ScriptedWorkflow(forever)) as runner,
    ):
        async with trio.open_nursery() as nursery:
            for _ in range(20):
                nursery.start_soon(start, runner, world.host.id)
        assert len(won) == 1
        assert len(lost) == 19
        assert world.locks() == 1
        assert all(f"rebuild {won[0].id}" in str(exc) for exc in lost)


async def test_a_cancelled_request_leaves_no_orphan(tmp_path: Path) -> None:
    """An operation in the database always runs in the nursery."""
    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(at_once)
        async with world.operations(workflow) as runner:
            with trio.move_on_after(0.001):
                await runner.start(world.host.id, Kind.REBUILD, "a browser that hangs up")
            left = world.app_state.store.read(operations.active)
            for operation in left:
                assert (await over(world, operation)).outcome is Outcome.DONE
        assert world.app_state.store.read(operations.active) == []


async def test_state_and_activity_row_are_written_together(tmp_path: Path) -> None:
    """If a change raises, neither is written and no reader is notified."""
    async with open_world(tmp_path) as world:
        changed = world.app_state.change_signal.next()

        def half(change: Change) -> None:
            change.fact(world.host.id, Fact.REBUILD_STARTED, "begun")
            raise LookupError

        with pytest.raises(LookupError):
            await world.app_state.change(half)
        assert world.state() is State.REGISTERED
        assert world.app_state.store.read(lambda db: activity.latest(db, 10)) == []
        assert not changed.is_set()


async def test_a_bug_in_the_end_of_an_operation_does_not_end_the_daemon(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The clean-up is given up, and the outcome is written at the next attempt."""
    monkeypatch.setattr("provd.store.retry.FIRST_DELAY", 0.01)
    bugs = [RuntimeError()]

    async def fail(*_: object) -> None:
        raise RuntimeError

    def on_failure(*_: object) -> None:
        if bugs:
            raise bugs.pop()

    async with open_world(tmp_path) as world:
        workflow = ScriptedWorkflow(fail)
        workflow.undo = fail
        workflow.on_failure = on_failure
        async with open_operations(world.app_state, workflow) as running:
            ended = await over(world, await running.start(world.host.id, Kind.REBUILD, "ann"))
        assert ended.outcome == Outcome.FAILED
        assert world.locks() == 0
        assert list(world.app_state.failed_tasks) == ["the clean-up of rebuild 1", "the end of rebuild 1"]
