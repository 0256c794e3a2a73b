"""Runs a test, provd and the lab in one Trio loop, on a clock that only the seed decides.

The loop runs only while all other threads and all child processes sleep. The clock moves only when the
tasks sleep too. So the speed of the machine changes no result.
"""

import hashlib
import math
import os
import signal
import time
from collections import Counter
from contextlib import ExitStack, closing, contextmanager
from contextvars import copy_context
from functools import partial
from pathlib import Path

import pytest
import trio
from quart_trio import QuartTrio
from trio._core import _run as scheduler
from trio.testing import wait_all_tasks_blocked

from deploy.lab.runtime import SIMULATOR
from provd.store.change_signal import ChangeSignal
from provd.system.runtime import Runtime
from support.simulator import network, ssh
from support.simulator.clock import Clock, MachineClock
from support.simulator.lockstep import Lockstep
from support.simulator.program_server import ProgramServer
from support.simulator.report import Sent, waiting_tasks

SEED = int(os.environ.get("PROVD_SEED") or 1)
LIMIT = 7200
BLOCKED_SECONDS = 180
MOST_TURNS = 200_000
"""Of the event loop, while the clock stands still."""


class Hang(Exception):
    """The simulation would never end."""


class Simulation:
    """The lab's `Simulator`. Code that runs in it finds it in `SIMULATOR`."""

    def __init__(self, seed):
        self.seed = seed
        self.trace = []
        self.limit = LIMIT
        """After these simulated seconds, the run counts as a hang."""
        self.execute = ssh.SshServer.execute
        """Runs each SSH command. A test wraps it to let commands fail or hang."""
        self.waits = []
        """What each task and process waited for at `note_waits`."""
        self.ssh_servers = {}
        self.api_servers = {}
        self.observers = {}
        """The judge of each cluster, by its directory."""
        self.serve_ssh = partial(ssh.serve, self)
        self._changes = ChangeSignal()
        self._has_changed = False
        self._messages = 0
        self._quiet = trio.lowlevel.ParkingLot()
        self._draws = Counter()
        self._turns = 0
        self._hang = None

    def run(self, main):
        """Return the result of the async function `main`. Raises `Hang`."""
        return copy_context().run(self._run, main)

    def _run(self, main):
        with ExitStack() as stack:
            stack.callback(time.tzset)
            patch = stack.enter_context(pytest.MonkeyPatch.context())
            patch.setenv("TZ", "UTC")
            time.tzset()
            stack.enter_context(self._watchdog())
            self.clock = stack.enter_context(closing(Clock()))
            self.provd_clock = MachineClock(self.clock)
            SIMULATOR.set(self)
            self.runtime().install()
            self.programs = stack.enter_context(closing(ProgramServer(self.clock)))
            self.programs.start()
            self.environment = {
                "PATH": str(Path(__file__).with_name("programs")),
                "TZ": "UTC",
                "PROVD_UPTIME": self.clock.path,
                "PROVD_PROGRAMS": self.programs.address,
            }
            self.lockstep = stack.enter_context(closing(Lockstep(self.clock, self.note_change)))
            self.terminals = self.lockstep.terminals
            patch.setattr(QuartTrio, "handle_request", self._shown_to_judges(QuartTrio.handle_request))
            # As pytest-trio does for Hypothesis.
            patch.setattr(scheduler, "_ALLOW_DETERMINISTIC_SCHEDULING", True)
            try:
                return trio.run(self._main, main, clock=self.clock, instruments=[_Hooks(self)])
            finally:
                if self._hang:
                    raise Hang(self._hang)

    def _shown_to_judges(self, handle_request):
        """Wrap provd's handler of requests, so that the judges know what the owner asks for."""

        async def handle(app, request):
            line = f"{request.method} {request.path}?{request.query_string.decode('latin-1')}"
            with ExitStack() as stack:
                for judge in self.observers.values():
                    stack.enter_context(judge.consent.during_request(line))
                return await handle_request(app, request)

        return handle

    @contextmanager
    def _watchdog(self):
        """Raise `Hang` in a call that blocks the event loop. `before_turn` sets the alarm."""

        def interrupt(*_):
            self._hang = f"a call has blocked the event loop for {BLOCKED_SECONDS} s of real time"
            raise Hang(self._hang)

        former = signal.signal(signal.SIGALRM, interrupt)
        try:
            yield
        finally:
            signal.alarm(0)
            signal.signal(signal.SIGALRM, former)

    async def _main(self, main):
        trio.socket.set_custom_hostname_resolver(network.Resolver())
        trio.lowlevel.spawn_system_task(self._keep_time)
        result = failure = None
        async with trio.open_nursery() as self.nursery:
            try:
                result = await main()
            except Exception as error:  # The nursery would wrap it in a group.
                failure = error
            self.nursery.cancel_scope.cancel()
        if failure is not None:
            raise failure
        return result

    # --- for provd and the lab ---

    def runtime(self, is_cut_off=lambda: False):
        return Runtime(
            wall_clock=self.provd_clock,
            open_ssh_session=partial(ssh.open_session, self, is_cut_off),
            open_http_transport=partial(network.Transport, self, is_cut_off),
        )

    def time(self):
        return self.clock.time()

    def sleep(self, seconds):
        self.programs.sleep(seconds)

    def note_change(self):
        self._has_changed = True

    async def wait_for_change(self):
        await self._changes.next().wait()

    async def delay(self, seconds, subject):
        """Sleep for half to one and a half times `seconds`, as the seed decides."""
        self._draws[subject] += 1
        drawn = hashlib.md5(repr((self.seed, subject, self._draws[subject])).encode()).digest()
        self._messages += 1
        try:
            await trio.sleep(seconds * (0.5 + int.from_bytes(drawn) / 2**128))
        finally:
            self._messages -= 1

    async def skip(self, seconds):
        """Let time pass in one step, in which each timer fires once. `limit` begins anew.

        Before and after it, all messages arrive and all programs end.
        """
        await self._quiet.park()
        self.limit = self.clock.current_time() + seconds + LIMIT
        self.clock.advance(seconds)
        await self._quiet.park()

    def record(self, kind, address, text):
        self.trace.append(Sent(self.clock.current_time(), kind, address, text))

    def note_waits(self):
        """Keep what everything waits for, before a failing test ends its tasks."""
        if not self._hang:
            self.waits = [*waiting_tasks(self.nursery.parent_task), *self.lockstep.describe()]

    # --- the order of events ---

    def settle(self, ended=None):
        """Block until all other threads and processes sleep. Returns whether one of them has worked."""
        try:
            return self.lockstep.settle(ended)
        except Exception as error:  # Trio would only log it, and go on without `_Hooks`.
            self._give_up(repr(error))
            self.lockstep.ignore_all()
            return False
        finally:
            self.programs.start_timers()

    async def _keep_time(self):
        while True:
            await wait_all_tasks_blocked()
            if self.settle():
                continue
            if self._has_changed:
                self._has_changed = False
                self._changes.notify()
            elif (next_timer := self.clock.seconds_to_next_timer()) <= 0:
                self.clock.fire_next_timer()
                self.settle()
            elif self._quiet and not self._messages and self.programs.are_idle():
                self._quiet.unpark()
            else:
                self._advance(min(next_timer, trio.lowlevel.current_statistics().seconds_to_next_deadline))

    def _advance(self, seconds):
        now = self.clock.current_time()
        if self._hang and now + seconds > self.limit + LIMIT:
            raise Hang(self._hang)  # Tasks ignore their cancellation.
        if seconds == math.inf:
            self._give_up("all tasks wait, and none has a deadline")
        elif now + seconds > self.limit and not self._hang:
            self._give_up(f"it has not ended after {self.limit} simulated seconds")
        else:
            self.clock.advance(max(seconds, math.ulp(now)))
            self._turns = 0

    def before_turn(self):
        signal.alarm(BLOCKED_SECONDS)
        if self.lockstep.has_woken_a_process():
            self.settle()
        # Each turn gets the same seed, because the number of turns depends on caches and socket buffers.
        scheduler._r.seed(self.seed + round(self.clock.current_time() * 1e6))
        self._turns += 1
        if self._turns == MOST_TURNS:
            self._give_up("a task loops without waiting")

    def _give_up(self, reason):
        self.note_waits()
        self._hang = self._hang or reason
        self.nursery.cancel_scope.cancel()


class _Hooks(trio.abc.Instrument):
    def __init__(self, simulation):
        self._simulation = simulation

    def before_io_wait(self, timeout):
        self._simulation.before_turn()

    def after_task_step(self, task):
        """A worker thread does its work before the next task runs. Trio has no public hook for threads."""
        if getattr(task._abort_func, "__module__", None) == "trio._threads":
            self._simulation.settle()
