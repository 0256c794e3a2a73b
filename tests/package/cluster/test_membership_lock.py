"""The membership lock: the queue, the reasons for waiting, and restarts."""

import re
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path

import pytest
import trio
import trio.testing
from attrs import define, field

from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import NewActivity
from provd.domain.cluster.cluster import Node
from provd.domain.errors import ClusterFailed, Reason
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Departure, Kind, Operation, OperationOptions, Outcome, Stage
from provd.proxmox.api.client import LoginRefused
from provd.store import activity, hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.cluster import departures
from provd.store.database import open_store
from provd.store.host_changes import AppState, Change
from support.timeouts import TIMEOUT

NOW = datetime(2026, 11, 22, tzinfo=UTC)


@pytest.fixture(autouse=True)
def no_polling(monkeypatch: pytest.MonkeyPatch) -> None:
    """Waiting operations wake up only after a change."""
    monkeypatch.setattr("provd.cluster.membership_lock.RETRY_SECONDS", 2 * TIMEOUT)


async def nothing(away: frozenset[str]) -> None:
    await trio.lowlevel.checkpoint()


@define(eq=False)
class World:
    """Operations on nuc1, nuc2 and so on; each takes a host of its own."""

    app_state: AppState
    membership_lock: MembershipLock = field(init=False)

    def __attrs_post_init__(self) -> None:
        self.membership_lock = MembershipLock(self.app_state)

    async def begin(self, number: int, state: State = State.FIRST_BOOT) -> Operation:
        mac = Mac(f"02:00:00:00:00:{number:02x}")

        def work(change: Change) -> Operation:
            host = hosts.register(change.db, f"nuc{number}", mac, "nuc", HostOptions(), NOW)
            hosts.set_state(change.db, host.id, state, NOW)
            return operations.open_(change.db, host, Kind.REBUILD, "a test", NOW)

        return await self.app_state.change(work)

    def operation(self, number: int) -> Operation:
        return next(
            host for host in self.app_state.store.read(operations.active) if host.hostname == f"nuc{number}"
        )

    async def close(self, operation: Operation) -> None:
        await self.app_state.change(
            lambda change: operations.close(change.db, operation.id, Outcome.FAILED, Reason(), NOW)
        )

    async def take(
        self,
        operation: Operation,
        obstacle: Callable[[frozenset[str]], Awaitable[str | None]] = nothing,
        begin: Callable[[Change], None] = lambda change: None,
    ) -> None:
        await self.membership_lock.acquire(operation, obstacle, begin)

    def holder(self) -> str | None:
        turn = self.membership_lock.holder()
        return turn.hostname if turn is not None else None

    async def until_held_by(self, hostname: str) -> None:
        while True:
            changed = self.app_state.change_signal.next()
            if self.holder() == hostname:
                return
            await changed.wait()

    def told(self) -> list[str]:
        return [line.message for line in self.app_state.store.read(lambda db: activity.after(db, 0, 100))]

    async def until_told(self, words: str) -> None:
        with trio.fail_after(TIMEOUT):
            while True:
                changed = self.app_state.change_signal.next()
                if any(words in line for line in self.told()):
                    return
                await changed.wait()


@asynccontextmanager
async def open_world(path: Path) -> AsyncIterator[World]:
    with open_store(path / "provd.db") as store, trio.fail_after(TIMEOUT):
        yield World(AppState(store, ChangeSignal()))


# --- one at a time --------------------------------------------------------------------------------


async def test_first_come_first_served(tmp_path: Path) -> None:
    """Releasing it wakes the next one. Only the holder can release it."""
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        one = await world.begin(1)
        other = await world.begin(2)
        await world.take(one)
        nursery.start_soon(world.take, other)
        await world.until_told("waiting to change the cluster")
        await world.membership_lock.release(other)
        assert world.holder() == "nuc1"
        await world.membership_lock.release(one)
        await world.until_held_by("nuc2")


async def test_one_holder_at_a_time(tmp_path: Path) -> None:
    """All waiting operations get it, one after the other."""
    inside = 0
    most = 0
    done: list[str] = []

    async def change_nodes(world: World, operation: Operation) -> None:
        nonlocal inside, most
        await world.take(operation)
        inside += 1
        most = max(most, inside)
        await trio.testing.wait_all_tasks_blocked()
        inside -= 1
        await world.membership_lock.release(operation)
        done.append(operation.hostname)

    async with open_world(tmp_path) as world:
        begun = [await world.begin(number) for number in range(1, 6)]
        async with trio.open_nursery() as nursery:
            for operation in begun:
                nursery.start_soon(change_nodes, world, operation)
        assert most == 1
        assert sorted(done) == [f"nuc{number}" for number in range(1, 6)]
        assert world.holder() is None


class Woken(trio.abc.Instrument):
    """The names of the tasks that ran."""

    def __init__(self) -> None:
        self.names: set[str] = set()

    def before_task_step(self, task: trio.lowlevel.Task) -> None:
        self.names.add(task.name)


async def test_waiting_operations_sleep_while_others_work(tmp_path: Path) -> None:
    """An activity row wakes only the first one in the queue and those that wait for that host."""
    statements: list[str] = []
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        holder, *others = [await world.begin(number) for number in range(1, 31)]
        await world.take(holder)
        for operation in others:
            assert operation.host_id is not None
            nursery.start_soon(world.take, operation, name=operation.hostname)
            nursery.start_soon(
                world.app_state.reached, operation.host_id, State.READY, name=f"{operation.hostname} ready"
            )
        while len(world.told()) < len(others):
            await world.app_state.change_signal.next().wait()
        await world.app_state.store.write(lambda db: db.set_trace_callback(statements.append))
        await trio.testing.wait_all_tasks_blocked()
        woken = Woken()
        trio.lowlevel.add_instrument(woken)
        await world.app_state.note(NewActivity(event="x", message="a line", host_id=others[20].host_id))
        await trio.testing.wait_all_tasks_blocked()
        trio.lowlevel.remove_instrument(woken)
        woken_here = {name for name in woken.names if name.startswith("nuc")}
        assert "nuc22 ready" in woken_here
        assert len(woken_here) == 2
        assert statements.count("COMMIT") == 2  # one began before the trace
        nursery.cancel_scope.cancel()


@pytest.mark.parametrize(
    ("state", "words"), [(State.JOINING, "nuc1 is joining"), (State.READY, "nuc1 is leaving the cluster")]
)
async def test_reports_the_holder_once(tmp_path: Path, state: State, words: str) -> None:
    """With its name and operation, however often the lock is checked."""
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        one = await world.begin(1, state)
        other = await world.begin(2)
        await world.take(one)
        nursery.start_soon(world.take, other)
        await world.until_told(words)
        for _ in range(3):
            world.app_state.change_signal.notify()
            await trio.testing.wait_all_tasks_blocked()
            await world.app_state.store.write(
                lambda db: None
            )  # it looks in a transaction, which comes before
        [told] = world.told()
        assert re.fullmatch(rf"waiting to change the cluster: {words}, for \d+ s", told)
        nursery.cancel_scope.cancel()


async def test_the_end_of_an_operation_releases_the_lock(tmp_path: Path) -> None:
    """The next one in the queue gets it."""
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        one = await world.begin(1)
        other = await world.begin(2)
        await world.take(one)
        nursery.start_soon(world.take, other)
        await world.until_told("nuc1 is")
        await world.close(one)
        await world.until_held_by("nuc2")


# --- what stands in the way -----------------------------------------------------------------------


@define
class Obstacle:
    """An obstacle that the test controls."""

    reason: str | None
    raises: bool = False
    asked: list[frozenset[str]] = field(factory=list)

    async def __call__(self, away: frozenset[str]) -> str | None:
        await trio.lowlevel.checkpoint()
        self.asked.append(away)
        if self.raises and self.reason is not None:
            raise ClusterFailed(self.reason)
        return self.reason


async def test_the_lock_is_free_while_an_operation_is_blocked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Others can take it. Each reason is reported once."""
    monkeypatch.setattr("provd.cluster.membership_lock.RETRY_SECONDS", 0.01)
    weather = Obstacle("pve3 is offline")
    begun: list[str] = []
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        one = await world.begin(1)
        other = await world.begin(2)
        nursery.start_soon(world.take, one, weather, lambda change: begun.append("nuc1"))
        await world.until_told("pve3 is offline")
        await world.take(other)
        assert world.holder() == "nuc2"
        await world.until_told("nuc2 is leaving")
        await world.membership_lock.release(other)
        weather.reason = "pve2 is offline"
        weather.raises = True
        await world.until_told("pve2 is offline")
        assert begun == []
        weather.reason = None
        while not begun:
            await world.app_state.change_signal.next().wait()
        assert world.holder() == "nuc1"
        assert len(set(world.told())) == len(world.told())


async def test_limits_the_requests_to_the_cluster(tmp_path: Path) -> None:
    """Its own activity rows, and those of other waiting operations, do not trigger a new check."""
    one_waits = Obstacle("pve3 is offline")
    other_waits = Obstacle("pve3 is offline")
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        one = await world.begin(1)
        other = await world.begin(2)
        nursery.start_soon(world.take, one, one_waits)
        nursery.start_soon(world.take, other, other_waits)
        await world.until_told("pve3 is offline")
        await trio.testing.wait_all_tasks_blocked(0.2)  # never, if they woke each other up
        assert 1 <= len(one_waits.asked) <= 4
        assert 1 <= len(other_waits.asked) <= 4
        nursery.cancel_scope.cancel()


async def test_the_check_knows_released_nodes(tmp_path: Path) -> None:
    """Those that other operations have released but not removed yet."""
    async with open_world(tmp_path) as world:
        one = await world.begin(1)
        other = await world.begin(2)
        node = Node(name="pve2", nodeid=2, online=True)

        def release(change: Change) -> None:
            departures.put(change.db, other.id, Departure.of(node, OperationOptions(cluster_node=node)))
            departures.set_stage(change.db, other.id, Stage.RELEASED)

        await world.take(other, nothing, release)
        await world.membership_lock.release(other)
        weather = Obstacle(None)
        await world.take(one, weather)
        assert weather.asked == [frozenset({"pve2"})]


async def test_raises_permanent_errors(tmp_path: Path) -> None:
    """The next operation gets the lock. The same applies if starting fails."""

    async def never(away: frozenset[str]) -> str | None:
        await trio.lowlevel.checkpoint()
        raise LoginRefused("wrong password")

    def fail(change: Change) -> None:
        raise ClusterFailed("no")

    async with open_world(tmp_path) as world:
        operation = await world.begin(1)
        with pytest.raises(ClusterFailed, match="wrong password"):
            await world.take(operation, never)
        assert world.holder() is None
        with pytest.raises(ClusterFailed, match="no"):
            await world.take(operation, nothing, fail)
        await world.close(operation)
        assert world.holder() is None
        assert world.told() == []


# --- stops and starts -----------------------------------------------------------------------------


async def test_a_cancelled_check_does_not_take_the_lock(tmp_path: Path) -> None:
    """Nothing has started."""
    looks = trio.Event()

    async def look(away: frozenset[str]) -> str | None:
        looks.set()
        await trio.sleep_forever()

    async with open_world(tmp_path) as world:
        operation = await world.begin(1)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(world.take, operation, look)
            await looks.wait()
            assert world.holder() is None
            nursery.cancel_scope.cancel()
        assert world.holder() is None


async def test_the_lock_survives_a_restart(tmp_path: Path) -> None:
    """Its operation continues at once, and the others still wait."""
    async with open_world(tmp_path) as world:
        operation = await world.begin(1, State.JOINING)
        await world.begin(2)
        await world.take(operation)
    async with open_world(tmp_path) as world, trio.open_nursery() as nursery:
        assert world.holder() == "nuc1"
        nursery.start_soon(world.take, world.operation(2))
        await world.until_told("nuc1 is joining")
        await world.take(world.operation(1))
        assert world.holder() == "nuc1"
        nursery.cancel_scope.cancel()
