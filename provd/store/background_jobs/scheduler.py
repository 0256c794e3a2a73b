"""Runs each duty when it is due. Each subject has its own task, so one that hangs delays only itself."""

from collections.abc import Awaitable, Callable
from functools import partial

import trio

from provd.domain.background_jobs import due_in
from provd.domain.errors import ProvdError, leaves_of
from provd.domain.text.wording import duration
from provd.store.background import keep_running, report_failure
from provd.store.background_jobs.registry import Assignment
from provd.store.database import now
from provd.store.host_changes import Fleet

LONGEST_SLEEP = 600.0
"""Nothing signals a jump of the clock."""
SHORTEST_PAUSE = 5.0
TURN_SECONDS = 60.0
"""After this time, an attempt no longer keeps other subjects waiting."""


async def run_duties(fleet: Fleet) -> None:
    """All that have no loop of their own, until cancelled."""
    async with trio.open_nursery() as nursery:
        nursery.start_soon(keep_running, fleet, "the record of duties", fleet.duties.serve)
        for name, one in fleet.duties.assignments.items():
            nursery.start_soon(keep_running, fleet, f"the duty {name}", partial(run_duty, fleet, one))


async def run_duty(fleet: Fleet, assignment: Assignment) -> None:
    """Until cancelled. A subject gets no second attempt while its first one has not returned."""
    if (work := assignment.work) is None:
        return
    duty, turns = assignment.duty, trio.Semaphore(assignment.at_once)
    running: set[str] = set()
    waiting, is_forced = trio.CancelScope(), assignment.at_start

    async def attempt(subject: str, ended: trio.Event) -> None:
        if assignment.is_owed(subject):
            await _attempt(fleet, assignment, subject, partial(work, subject))
        ended.set()
        running.remove(subject)
        waiting.cancel()

    async def take_turn(subject: str) -> None:
        async with turns:
            ended = trio.Event()
            nursery.start_soon(attempt, subject, ended)
            with trio.move_on_after(TURN_SECONDS):
                await ended.wait()

    async with trio.open_nursery() as nursery:
        if not is_forced:
            await _pause(fleet, assignment)
        while True:
            changed, sleep = fleet.change_signal.next(), LONGEST_SLEEP
            for one in fleet.duties.standings_of(duty):
                if one.excuse or one.subject in running:
                    continue
                left = due_in(duty, one.record, now()).total_seconds()
                if is_forced or not left or assignment.is_wanted(one.subject, one.record):
                    running.add(one.subject)
                    nursery.start_soon(take_turn, one.subject)
                else:
                    sleep = min(sleep, left)
            is_forced = False
            with trio.move_on_after(max(0, sleep - assignment.pause)) as waiting:
                await changed.wait()
            await _pause(fleet, assignment)


async def _pause(fleet: Fleet, assignment: Assignment) -> None:
    if assignment.is_awaited is None:
        await trio.sleep(assignment.pause)
        return
    with trio.move_on_after(assignment.pause):
        while not assignment.is_awaited():
            await fleet.change_signal.next().wait()
        await trio.sleep(SHORTEST_PAUSE)


async def _attempt(
    fleet: Fleet, assignment: Assignment, subject: str, work: Callable[[], Awaitable[str | None]]
) -> None:
    duty, began = assignment.duty, now()
    seconds = duty.deadline.total_seconds()
    error = f"it did not finish within {duration(seconds)}"
    with trio.move_on_after(seconds):
        try:
            error = await work() or ""
        except* ProvdError as group:
            error = str(leaves_of(group)[0]) or "it failed"
        except* Exception as group:
            error = report_failure(fleet, f"the duty {duty.name}", group)
    if not error or assignment.is_owed(subject):
        # The clock may have been set back meanwhile.
        await fleet.duties.report(duty, subject, error=error, began=min(began, now()))
