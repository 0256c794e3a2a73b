"""How long an operation waits in each state of its host."""

import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta

import trio
from attrs import define, field

from provd.baremetal.progress.diagnosis import Diagnosis
from provd.baremetal.progress.timeline import MILESTONES
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.disks.selection import DECISION_SECONDS
from provd.domain.errors import DeadlinePassed
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import BOOTS, SETTLED, Boots, State
from provd.domain.operations import Operation
from provd.domain.text.wording import duration
from provd.store import operations
from provd.store.baremetal import disk_selections
from provd.store.database import now
from provd.store.host_changes import AppState


@define(eq=False, kw_only=True)
class RunningWait:
    """A wait of an operation that is in progress, with its deadline."""

    host_id: HostId
    state: State
    began: float = field(factory=trio.current_time)
    scope: trio.CancelScope = field(factory=trio.CancelScope)
    seconds: float = math.inf


class HostDeadlines:
    """Limits how long a host may stay in each state, as its server type or else the configuration says."""

    def __init__(
        self,
        config: Config,
        server_types: ServerTypes,
        app_state: AppState,
        final_diagnosis: Callable[[Host, Operation], Diagnosis],
    ) -> None:
        self._final_diagnosis = final_diagnosis
        self._config = config
        self._server_types = server_types
        self._app_state = app_state
        self._started_at = now()
        self._running: set[RunningWait] = set()

    async def wait_while(self, host_id: HostId, state: State) -> None:
        """Wait until the host leaves `state`. Raises `DeadlinePassed` if that takes too long."""
        with self.deadline(host_id, state):
            await self._app_state.reached(host_id, MILESTONES[state].next)

    @contextmanager
    def deadline(self, host_id: HostId, state: State) -> Iterator[None]:
        """Raises `DeadlinePassed` if the body takes longer than the host may stay in `state`.

        After a restart of provd the time starts again: provd may have missed what it waited for. But the
        installer is never offered longer than `installer_end`.
        """
        running = RunningWait(host_id=host_id, state=state)
        self._set_deadline(running)
        self._running.add(running)
        try:
            with running.scope:
                yield
        finally:
            self._running.discard(running)
        if running.scope.cancelled_caught:
            expected = MILESTONES[state].expected
            host = self._app_state.host(host_id)
            end = host.armed_until
            key = self._key(host, state)
            timeout = f"Timed out after {duration(running.seconds)} waiting for {expected} ({key})."
            if end is not None and end <= now():
                timeout = (
                    f"The installer was offered until {end:%Y-%m-%d %H:%M} UTC, and provd still waited for "
                    f"{expected} (`deadlines.pxe_ready` and `deadlines.pxe_booted`)."
                )
            raise self.passed(host, timeout)

    def passed(self, host: Host, timeout: str) -> DeadlinePassed:
        """Return the error for a wait that has ended in vain: the sentence `timeout`, and the diagnosis.

        A known cause comes first.
        """
        operation = self._app_state.store.read(lambda db: operations.active_on(db, host.id))
        if operation is None:
            return DeadlinePassed(timeout)
        diagnosis = self._final_diagnosis(host, operation)
        sentences = (timeout, diagnosis.cause) if diagnosis.guesses else (diagnosis.cause, timeout)
        return DeadlinePassed(" ".join(sentences), advice=diagnosis.advice)

    def waiting_since(self, host: Host) -> datetime:
        """Return since when provd has waited in the host's state without a pause or a restart."""
        waits = (wait for wait in self._running if (wait.host_id, wait.state) == (host.id, host.state))
        began = (now() - timedelta(seconds=trio.current_time() - wait.began) for wait in waits)
        return max([host.state_since, *began])

    def update(self) -> None:
        """Recompute the deadlines of all running waits, after changed server types or a disk question."""
        for running in self._running:
            self._set_deadline(running)

    def _set_deadline(self, running: RunningWait) -> None:
        """Set the deadline of a running wait: the time allowed in its state, or the installer offer's end.

        The earlier of the two counts.
        """
        host = self._app_state.host(running.host_id)
        running.seconds = self.seconds_allowed(host, running.state) or math.inf
        running.scope.deadline = running.began + running.seconds
        if host.armed_until is not None:
            remaining = (host.armed_until - now()).total_seconds()
            running.scope.deadline = min(running.scope.deadline, trio.current_time() + remaining)

    def installer_end(self, host: Host, operation: Operation, at: datetime) -> datetime:
        """Return until when the installer is offered if the rebuild starts at `at`.

        That is the sum of the deadlines of the states that boot the installer, and the time of a hardware
        test.
        """
        states = [state for state in State if BOOTS[state] is Boots.INSTALLER]
        seconds = sum(self._configured(host, state) for state in states)
        return at + timedelta(seconds=seconds + operation.test_seconds)

    def seconds_allowed(self, host: Host, state: State) -> float | None:
        """Return how many seconds the host may stay in `state`, or None if no operation works on that state.

        A hardware test and a question about disks extend the time in `PXE_BOOTED`.
        """
        if state in SETTLED:
            return None
        seconds = self._configured(host, state)
        if state is State.PXE_BOOTED:
            operation = self._app_state.store.read(lambda db: operations.active_on(db, host.id))
            seconds += operation.test_seconds if operation is not None else 0
            selection = self._app_state.store.read(lambda db: disk_selections.of_host(db, host.id))
            seconds += DECISION_SECONDS if selection is not None and selection.asked else 0
        return seconds

    def _configured(self, host: Host, state: State) -> float:
        """Return the seconds allowed in `state` by the host's server type, or else by the configuration."""
        server_type = self._server_types.of(host)
        own = server_type.deadlines if server_type is not None else {}
        return own.get(state) or self._config.deadlines.of(state)

    def _key(self, host: Host, state: State) -> str:
        """Return the key that sets the host's deadline in `state`, for a message."""
        server_type = self._server_types.of(host)
        is_own = server_type is not None and state in server_type.deadlines
        return f"`deadlines.{state}`{' of its server type' if is_own else ''}"

    def due(self, host: Host) -> datetime | None:
        """Return the time by which the host must leave its state, or None if no operation waits for it."""
        seconds = self.seconds_allowed(host, host.state)
        if seconds is None:
            return None
        due = max(host.state_since, self._started_at) + timedelta(seconds=seconds)
        return min(due, host.armed_until) if host.armed_until is not None else due
