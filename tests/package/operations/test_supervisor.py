"""A background task that fails is reported and started again."""

from collections.abc import Iterator
from pathlib import Path

import pytest
import trio

from provd.operations.supervisor import keep_running, keep_serving
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState


@pytest.fixture
def app_state(tmp_path: Path) -> Iterator[AppState]:
    with open_store(tmp_path / "provd.db") as store:
        yield AppState(store, ChangeSignal())


async def test_the_pauses_grow_to_a_minute(app_state: AppState, autojump_clock: object) -> None:
    starts: list[float] = []

    async def work() -> str:
        starts.append(trio.current_time())
        if len(starts) < 7:
            raise ValueError("a secret")
        return "result"

    assert await keep_running(app_state, "the work", work) == "result"
    assert starts == [0, 5, 15, 35, 75, 135, 195]
    assert app_state.failed_tasks["the work"][1] == "internal error (ValueError)"


async def test_an_error_while_it_is_cancelled_does_not_hide_the_cancellation(app_state: AppState) -> None:
    async def work() -> None:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(trio.sleep_forever)
            scope.cancel()
            raise ValueError

    with trio.CancelScope() as scope:
        await keep_running(app_state, "the work", work)
    assert scope.cancelled_caught


async def test_only_a_failure_before_the_first_start_is_raised(
    app_state: AppState, autojump_clock: object
) -> None:
    attempts = iter(["fails to start", "fails later", "fails to start", "ends"])

    async def serve(*, task_status: trio.TaskStatus[str]) -> None:
        if (attempt := next(attempts)) != "fails to start":
            task_status.started(attempt)
        if attempt != "ends":
            raise OSError(attempt)

    async with trio.open_nursery() as nursery:
        with pytest.RaisesGroup(OSError, allow_unwrapped=True):
            await nursery.start(keep_serving, app_state, "the server", serve)
        assert not app_state.failed_tasks
        assert await nursery.start(keep_serving, app_state, "the server", serve) == "fails later"
    assert list(attempts) == []
    assert list(app_state.failed_tasks) == ["the server"]
