"""An operation is a cancel scope.

`_run` contains the whole life of an operation: the workflow runs inside the scope, and how it ends decides
the outcome. One transaction writes the outcome, changes the host's state, releases its lock and deletes the
key. The operation ends when this is on disk. Its host gets no installer from the end of the workflow on.

There are four outcomes:

- the workflow returns                    -> done
- the workflow raises                     -> failed, with the error's message
- the scope was cancelled, by `cancel`    -> cancelled
- the daemon stops, and the cancellation
  comes from outside the scope            -> nothing is written; the next start resumes

So a graceful stop is resumed like a kill -9. A failure or cancellation is saved before its clean-up, and the
next start resumes the clean-up. If the database is unavailable in the middle of a workflow, the workflow also
runs again. A workflow whose last steps may fail first saves that it is done, and what their failure means
(`operations.decide`).

If the database may be out of date, operations are paused: their hosts boot from disk until an operator
resumes or cancels each operation. A resumed workflow is compared with the cluster, and continues as after a
restart.
"""

import logging
from collections.abc import AsyncIterator, Callable, Collection, Iterable, Mapping
from contextlib import asynccontextmanager, suppress
from functools import partial
from typing import Protocol

import trio
from attrs import define, evolve, field

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import Conflict, ProvdError, Reason, StoreUnavailable, Superseded, flatten_errors
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.lifecycle import ALL_STATES, SETTLED, Fact, State
from provd.domain.operations import UNEXPLAINED, Kind, Operation, OperationOptions, Outcome
from provd.domain.text.wording import ending
from provd.operations.supervisor import keep_running, reporting_errors
from provd.proxmox.read_limit import announcing_reads
from provd.store import hosts, operations, steps
from provd.store.host_changes import AppState, Change
from provd.store.retry import until_available
from provd.system.installation import log_command
from provd.system.journal import log_context

log = logging.getLogger("provd.operations")

CLEAN_UP_SECONDS = 150.0
"""How long a failed or cancelled operation may clean up in all. Each undo has its own limit."""

ANSWER_SECONDS = 20.0
"""How long a cancel request waits for an unavailable database, before it reports that the result is not
saved."""
MOST_WAITS = 9
"""How often a cancel request waits that long while the database is available, as a clean-up can be slow."""

STOP_SECONDS = 5.0
"""How long a stop of the daemon waits for operations that are ending. systemd kills it after ten seconds."""

_LEVELS: Mapping[Outcome, Level] = {
    Outcome.DONE: Level.INFO,
    Outcome.CANCELLED: Level.WARNING,
    Outcome.FAILED: Level.ERROR,
}
"""The level at which the activity log shows each outcome."""


class Workflow(Protocol):
    """What an operation does. The methods `on_…` run inside the operation's transactions."""

    def on_start(
        self, change: Change, host: Host, operation: Operation, options: OperationOptions | None
    ) -> None:
        """Save what the operation needs. Without options, it gets the defaults of its kind.

        Raises `Refused` if the operation is impossible: then it does not start.
        """

    async def run(self, operation: Operation) -> Reason | None:
        """Run the remaining steps. Return what went wrong without failing the operation, or None."""

    async def before_resume(self, operation: Operation) -> None:
        """Compare a paused operation with the cluster. Raises `Conflict` if it must not go on."""

    async def before_cancel(self, operation: Operation) -> None:
        """Record the changes that a paused operation has made without knowing it, before it is cancelled."""

    def on_resume(self, change: Change, host: Host) -> None:
        """Restore what the pause has ended, like an offer to boot that the host was waiting for."""

    def on_success(self, change: Change, operation: Operation) -> None:
        """Write the result of a successful operation, in the transaction that ends it."""

    async def undo(self, operation: Operation, outcome: Outcome, reason: Reason) -> Reason:
        """Undo what can be undone. Returns `reason`, with what remains. The caller sets the deadline."""

    def on_failure(self, change: Change, operation: Operation, host: Host, outcome: Outcome) -> None:
        """Record a failure or cancellation, in the transaction that ends it and wipes its secrets."""


@define
class _Running:
    """The in-memory state of an active operation, with the scopes that cancel and pause it."""

    operation: Operation
    scope: trio.CancelScope = field(factory=trio.CancelScope)
    workflow_scope: trio.CancelScope = field(factory=trio.CancelScope)
    """The scope inside `scope` that a pause cancels."""
    resumed: trio.Event | None = None
    """The event that ends its pause. None if it is not paused."""
    over: trio.Event = field(factory=trio.Event)
    verdict: tuple[Outcome, Reason] = (Outcome.CANCELLED, Reason("cancelled"))
    """The outcome and reason that apply if `scope` is cancelled."""
    needs_comparison: bool = False
    """Whether it must be compared with the cluster first: it goes on by itself, but the database may be old.
    """
    ends: bool = False
    """Whether the workflow has ended. `over` is set when the result is on disk."""


class Operations:
    """Starts, pauses, resumes and cancels operations, and runs each one as a task."""

    def __init__(self, app_state: AppState, workflow: Workflow, nursery: trio.Nursery) -> None:
        self._app_state = app_state
        self._workflow = workflow
        self._nursery = nursery
        self._live: dict[OperationId, _Running] = {}

    async def start(
        self, host_id: HostId, kind: Kind, started_by: str, options: OperationOptions | None = None
    ) -> Operation:
        """Lock the host and start an operation. Raises `Conflict` if it is busy, and `NotFound`."""
        return await self.start_on(lambda change: hosts.get(change.db, host_id), kind, started_by, options)

    async def start_on(
        self, host_of: Callable[[Change], Host], kind: Kind, started_by: str, options: OperationOptions | None
    ) -> Operation:
        """Lock the host that `host_of` returns, and start an operation. Raises `Conflict` if it is busy.

        `host_of` runs in the same transaction, so it can register the host.
        """

        def begin(change: Change) -> Operation:
            """Create the operation in the database, and let the workflow save what it needs."""
            host = host_of(change)
            chosen = options or OperationOptions()
            operation = operations.open_(
                change.db,
                host,
                kind,
                started_by,
                change.at,
                test_minutes=chosen.test_minutes,
                is_first_installation=chosen.is_first_installation,
            )
            self._workflow.on_start(change, host, operation, options)
            return operation

        await self._app_state.authority.require()
        operation = await self._app_state.change(begin)
        # No checkpoint since the commit, so that an operation in the database always runs in the nursery.
        self._launch(operation)
        return operation

    def resume(self, paused: Collection[State] = ()) -> None:
        """Resume all operations that were active when the daemon stopped.

        Those that are joining go first, because they may hold the membership lock. `paused`: operations on
        hosts in these states only continue when an operator resumes them. Call `save_pause` then.
        """
        active = self._app_state.store.read(operations.active)
        states = {operation.id: self._app_state.host(operation.host_id).state for operation in active}
        for operation in sorted(active, key=lambda other: states[other.id] is not State.JOINING):
            state = states[operation.id]
            self._launch(operation, paused=state in paused or bool(operation.paused))
            # An operation whose host is joining checks the host and the cluster by itself, and must not be
            # late for its lock.
            if paused and not operation.paused and state not in (*paused, State.JOINING):
                self._live[operation.id].needs_comparison = True

    async def pause(self, reason: str) -> None:
        """Pause all operations. Returns when that is on disk."""
        self._stop_workflows(self._live)
        await self.save_pause(reason)

    async def save_pause(self, reason: str, states: Collection[State] = ALL_STATES) -> None:
        """Pause the operations of all hosts in these states. Returns when that is on disk."""

        def write(change: Change) -> list[Operation]:
            paused = operations.pause_active(change.db, reason, states)
            for operation in paused:
                change.note(operations.pause_note(operation, reason))
            return paused

        saved = await until_available("the pause of all operations", partial(self._app_state.change, write))
        self._stop_workflows(operation.id for operation in saved)  # some may have started meanwhile

    async def resume_paused(self, operation_id: OperationId, by: str) -> Operation:
        """Compare a paused operation with the cluster, resume it for an operator, and return it.

        Raises `Conflict` if it is not paused, or if provd or its record is outdated.
        """
        if (paused := self._paused(operation_id)) is not None and paused.can_resume:
            await self._app_state.authority.check_after_pause()
            await self._app_state.authority.require()
            await self._workflow.before_resume(paused)

        def write(change: Change) -> Operation:
            operation = operations.resume(change.db, operation_id)
            if operation.host_id is not None and not operation.cleaning_up:
                self._workflow.on_resume(change, hosts.get(change.db, operation.host_id))
            change.note(
                NewActivity(
                    event=Event.OPERATION_RESUMED,
                    message=f"resumed by {by}",
                    host_id=operation.host_id,
                    operation_id=operation_id,
                )
            )
            return operation

        operation = await self._app_state.change(write)
        live = self._live.get(operation_id)
        if live is not None and live.resumed is not None and not live.ends:
            if operation.host_id is not None:
                self._app_state.disarmed.discard(operation.host_id)
            live.resumed.set()
            live.resumed = None
        return operation

    async def cancel(self, operation_id: OperationId, by: str) -> Operation:
        """Cancel an operation and wait for its end: host failed, lock released, key deleted.

        Raises `StoreUnavailable` if this cannot be saved in time. provd retries until it stops.
        """
        with suppress(StoreUnavailable):
            if (paused := self._paused(operation_id)) is not None:
                await self._workflow.before_cancel(paused)
        await self._end(operation_id, Outcome.CANCELLED, Reason(f"cancelled by {by}"))
        return self._app_state.store.read(lambda db: operations.get(db, operation_id))

    async def fail(self, operation_id: OperationId, error: ProvdError) -> None:
        """Fail an operation for a reason that its own task cannot see, and wait for its end.

        It does nothing if the operation has ended.
        """
        if operation_id in self._live:
            await self._end(operation_id, Outcome.FAILED, error.reason)

    async def _end(self, operation_id: OperationId, outcome: Outcome, reason: Reason) -> None:
        """Stop a running operation with this outcome, and wait until its end is saved.

        Raises `Conflict` if it has already ended, and `StoreUnavailable` if the end is not saved in time.
        """
        live = self._live.get(operation_id)
        if live is None:
            ended = self._app_state.store.read(lambda db: operations.get(db, operation_id))
            raise Conflict(f"operation {operation_id} has already ended: {ended.outcome}")
        live.verdict = (outcome, reason)
        live.scope.cancel(reason=str(reason))
        self._disarm(live)
        for _ in range(MOST_WAITS):
            with trio.move_on_after(ANSWER_SECONDS):
                await live.over.wait()
                return
            if self._app_state.store.trouble:
                break
        operation = live.operation
        raise StoreUnavailable(
            f"{operation.noun} {operation.id} of {operation.hostname} has stopped and its installer is no"
            " longer offered, but this is not saved yet:"
            f" {self._app_state.store.trouble or 'the disk is slow'}. provd keeps trying."
            " If provd restarts first, the operation resumes: cancel it again"
        )

    def _paused(self, operation_id: OperationId) -> Operation | None:
        """Return the operation if it is paused. None if it is not, or if only its clean-up is left."""
        operation = self._app_state.store.read(lambda db: operations.get(db, operation_id))
        return operation if operation.active and operation.paused and not operation.cleaning_up else None

    def _disarm(self, live: _Running) -> None:
        """Mark the operation as ending, so that its host boots from disk even before that is saved."""
        live.ends = True
        if live.operation.host_id is not None:
            self._app_state.disarmed.add(live.operation.host_id)

    def _stop_workflows(self, operation_ids: Iterable[OperationId]) -> None:
        """Pause the workflows of these operations in memory.

        Their hosts boot from disk until they are resumed.
        """
        for live in filter(None, map(self._live.get, operation_ids)):
            if live.resumed is None and not live.ends:
                live.resumed = trio.Event()
                live.workflow_scope.cancel(reason="paused")
                if live.operation.host_id is not None:
                    self._app_state.disarmed.add(live.operation.host_id)

    def _launch(self, operation: Operation, *, paused: bool = False) -> None:
        """Start the task that runs the operation. With `paused`, it waits until it is resumed."""
        live = self._live[operation.id] = _Running(operation)
        if paused:
            self._stop_workflows([operation.id])
        self._nursery.start_soon(
            self._run, operation, live, name=f"{operation.kind} {operation.id} of {operation.hostname}"
        )

    async def _run(self, operation: Operation, live: _Running) -> None:
        """Run an operation's workflow, clean up if it fails or is cancelled, and save the result."""
        name = f"{operation.noun} {operation.id}"
        announce = partial(self._app_state.note_slow_read, operation.host_id, operation_id=operation.id)
        with log_context(host=operation.hostname, operation=operation.id), announcing_reads(announce):
            try:
                with live.scope:
                    outcome, reason = await self._work(live, name)
                if live.scope.cancelled_caught:
                    outcome, reason = live.verdict
            except Exception as exc:  # outside the scope, which removes `Cancelled` from a group of errors
                # Errors caused by a stop, such as lost connections, are no failure.
                await trio.lowlevel.checkpoint_if_cancelled()
                reason = explain(exc, operation)
                outcome = Outcome.FAILED
            self._disarm(live)
            if outcome is not Outcome.DONE:
                decide = partial(self._decide, operation, outcome, reason)
                outcome, reason = await keep_running(self._app_state, f"the outcome of {name}", decide)
            if outcome is not Outcome.DONE:
                reason = await self._clean_up(operation, outcome, reason)
            close = partial(self._close, operation, outcome, reason)
            await keep_running(self._app_state, f"the end of {name}", close)
            if operation.host_id is not None:
                self._app_state.disarmed.discard(operation.host_id)
            del self._live[operation.id]
            live.over.set()

    async def _work(self, live: _Running, name: str) -> tuple[Outcome, Reason]:
        """Run the workflow, and again after each pause, and return its outcome and reason.

        If only the clean-up is left, it returns the saved outcome. `Superseded` pauses all operations.
        """
        while True:
            while live.resumed is not None:
                await live.resumed.wait()
            if outcome := live.operation.cleaning_up:  # provd was restarted meanwhile
                return outcome, live.operation.reason
            try:
                with trio.CancelScope() as live.workflow_scope:
                    if live.needs_comparison:
                        await until_available(name, partial(self._compare, live))
                    problem = await until_available(name, partial(self._workflow.run, live.operation))
                    return Outcome.DONE, problem or UNEXPLAINED
            except Superseded as exc:
                await self.pause(str(exc))

    async def _compare(self, live: _Running) -> None:
        """Compare the operation with the cluster.

        Raises `Superseded` if that shows that the database is old.
        """
        try:
            await self._workflow.before_resume(live.operation)
        except Conflict as exc:
            raise Superseded(exc.reason.cause.rstrip(".")) from exc
        live.needs_comparison = False

    async def _decide(self, operation: Operation, outcome: Outcome, reason: Reason) -> tuple[Outcome, Reason]:
        """Save a failure or cancellation before the clean-up, so that a restart of provd cannot undo it.

        Returns the outcome and reason that count: done, if the workflow has already decided that it is.
        """

        def write(change: Change) -> Operation:
            steps.end_current(change.db, operation.id, outcome, reason.cause, change.at)
            return operations.decide(change.db, operation, outcome, reason)

        decided = await self._app_state.change(write)
        if decided.cleaning_up is None:  # the workflow has decided that it is done
            return Outcome.DONE, evolve(reason, cause=f"{decided.reason.cause}: {reason.cause}")
        return decided.cleaning_up, decided.reason

    async def _clean_up(self, operation: Operation, outcome: Outcome, reason: Reason) -> Reason:
        """Undo the operation's steps within `CLEAN_UP_SECONDS`, and return `reason` with what remains.

        If the clean-up fails or times out, it returns `reason` as it is.
        """
        what = f"the clean-up of {operation.noun} {operation.id}"
        with reporting_errors(self._app_state, what), trio.move_on_after(CLEAN_UP_SECONDS):
            try:
                return await self._workflow.undo(operation, outcome, reason)
            except* StoreUnavailable as group:
                log.warning("not everything could be cleaned up: %s", flatten_errors(group)[0])
        return reason

    async def _close(self, operation: Operation, outcome: Outcome, reason: Reason) -> None:
        """End the operation in one transaction: run its hook, save and log the outcome, delete its secrets.

        After a failure or cancellation, a host whose installation was under way is marked as failed.
        """

        def close(change: Change) -> None:
            host_id = operations.get(change.db, operation.id).host_id
            if outcome is Outcome.DONE:
                self._workflow.on_success(change, operation)
            elif host_id is not None:
                host = hosts.get(change.db, host_id)
                self._workflow.on_failure(change, operation, host, outcome)
                if fails_at_stop(host):
                    change.fact(host_id, Fact.BROKEN_OFF, "stopped: the host boots from its local disk")
            operations.close(change.db, operation.id, outcome, reason, change.at)
            how = ending(outcome, str(reason) if reason.cause else "")
            change.note(
                NewActivity(
                    event=Event(f"operation.{outcome}"),
                    message=f"{operation.noun} of {operation.hostname} {how}",
                    level=_LEVELS[outcome],
                    host_id=host_id,
                    operation_id=operation.id,
                )
            )

        await self._app_state.change(close, deletes_secrets=True)

    async def wait_ended(self) -> None:
        """Wait for all operations that only have to save their result."""
        for live in [live for live in self._live.values() if live.ends]:
            await live.over.wait()


@asynccontextmanager
async def open_operations(app_state: AppState, workflow: Workflow) -> AsyncIterator[Operations]:
    """Yield the `Operations` whose tasks run until the block ends. Then they stop without an outcome.

    Those that are ending get `STOP_SECONDS` to save their result.
    """
    async with trio.open_nursery() as nursery:
        runner = Operations(app_state, workflow, nursery)
        yield runner
        with trio.move_on_after(STOP_SECONDS):
            await runner.wait_ended()
        nursery.cancel_scope.cancel(reason="provd stops")


def fails_at_stop(host: Host) -> bool:
    """Whether a failure or cancellation of its operation marks the host as failed."""
    return host.state not in SETTLED and not host.is_test


def explain(exc: Exception, operation: Operation) -> Reason:
    """Return the reason to show for an error of an operation.

    A `ProvdError`, or a group of only those, gives its own. Any other error is a bug: it is logged with its
    traceback, and shown as an internal error.
    """
    if isinstance(exc, ProvdError):
        return exc.reason
    if isinstance(exc, ExceptionGroup):
        expected, unexpected = exc.split(ProvdError)
        if expected is not None and unexpected is None:
            return sum((explain(leaf, operation) for leaf in flatten_errors(expected)), start=UNEXPLAINED)
    log.error("an operation failed because of a bug", exc_info=exc)
    return Reason(
        f"Internal error ({type(exc).__name__}).",
        advice=[f"Read the traceback: `{log_command(operation.id)}`."],
    )
