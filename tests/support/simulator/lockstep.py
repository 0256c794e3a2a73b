"""Makes the event loop wait until all other threads and all child processes sleep. It reads Linux's /proc."""

import ctypes
import fcntl
import os
import re
import select
import signal
import threading
import time
from contextlib import suppress
from functools import cache, partial
from pathlib import Path

from deploy.lab.machine.processes import kill_tree

BUSY_SECONDS = 120
"""Real time for which threads and processes may work without a pause."""
DEAF_WAITS = (b"do_wait", b"nanosleep", b"sigsuspend", b"wait_for_more_packets", b"lock_inode_wait")
"""Kernel functions whose wait no socket or pipe of the loop can end. A missing name only costs time."""
PR_SET_CHILD_SUBREAPER = 36
TIOCGPTPEER = 0x5441


class StillBusy(Exception):
    pass


class Thread:
    """A thread of this process or of a descendant."""

    def __init__(self, pid, tid):
        self.pid = pid
        self.tid = tid
        self.progress = self.wait = None
        """Its scheduling statistics, and the kernel function in which it slept, at the last look."""
        self.children = []
        self.siblings = []
        self.has_timer = False
        self._files = {}

    def read(self, name):
        if name not in self._files:
            self._files[name] = os.open(f"/proc/{self.pid}/task/{self.tid}/{name}", os.O_RDONLY)
        return os.pread(self._files[name], 4096, 0)

    def works(self):
        """Whether the thread is running or waits for disk I/O. Raises `OSError` if it is gone."""
        before = self.wait
        self.wait = self.read("wchan")
        if self.wait == before != b"0" and self.read("schedstat") == self.progress:
            return False
        # The state alone is not enough: a thread can be preempted on its way to sleep.
        state = self.state()
        return state in b"RD" or (state == b"S" and self.wait == b"0" and _kernel_shows_waits())

    def state(self):
        return self.read("stat").rpartition(b") ")[2][:1]

    def has_moved(self):
        try:
            return self.works() or self.read("schedstat") != self.progress
        except OSError:
            return True

    def command(self):
        with suppress(OSError):
            return os.fsdecode(self.read("cmdline")).split("\0")[:-1]
        return []

    def close(self):
        while self._files:
            os.close(self._files.popitem()[1])


@cache
def _kernel_shows_waits():
    """Some kernels always report 0."""
    for file in Path("/proc").glob("[0-9]*/task/*/wchan"):
        with suppress(OSError):
            if file.read_bytes() != b"0":
                return True
    return False


def _adopt_orphans(is_on):
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, int(is_on), 0, 0, 0)


class Lockstep:
    def __init__(self, clock, on_process_work):
        self.commands = set()
        """The PIDs of children with a session of their own, for whose end somebody waits."""
        self.terminals = []
        self._clock = clock
        self._on_process_work = on_process_work
        self._loop = Thread(os.getpid(), threading.get_native_id())
        self._threads = {}
        self._listeners = []
        self._earlier = set(self._own_children())
        self._ignored = {pid for pid in self._earlier if not _runs(pid, b"multiprocessing.forkserver")}
        _adopt_orphans(True)

    def settle(self, ended=None):
        """Block until nothing else works, and return whether anything has worked since the last call.

        `ended` is a descriptor that becomes readable when the work is probably over.
        """
        has_worked = False
        began = time.monotonic()
        while True:
            self._flush_terminals()
            busy, has_moved = self._scan()
            if busy is None and not has_moved:
                if has_worked:
                    self._start_timers()
                return has_worked
            has_worked = True
            waited = time.monotonic() - began
            if waited > BUSY_SECONDS:
                raise StillBusy(f"a thread or process has worked for {BUSY_SECONDS} s of real time")
            if busy is not None and ended is not None:
                ended = None if _is_readable(ended, min(10 + 250 * waited, 50)) else ended
            elif busy is not None:
                time.sleep(min(0.0002 + waited / 3, 0.02))

    def has_woken_a_process(self):
        """Whether the loop has woken a process, for example with the response to its request."""
        self._flush_terminals()
        return any(thread.has_moved() for thread in self._listeners)

    def ignore_all(self):
        """Stop waiting for the present processes and for threads, so that a failed simulation can end."""
        self._ignored |= {self._loop.pid, *self._own_children()}

    def describe(self):
        """Return a line for each child process."""
        processes = (thread for thread in self._threads.values() if thread.pid == thread.tid)
        return [
            f"{' '.join(' '.join(thread.command()).split())[-160:]} ({thread.wait})" for thread in processes
        ]

    def _flush_terminals(self):
        """Polling both sides makes the kernel deliver what is on its way."""
        for terminal in self.terminals:
            if (master := terminal.fileno()) >= 0:
                slave = fcntl.ioctl(master, TIOCGPTPEER, os.O_RDWR | os.O_NOCTTY | os.O_CLOEXEC)
                _is_readable(slave, 0)
                _is_readable(master, 0)
                os.close(slave)

    def _scan(self):
        """Return a thread that works, and whether one has worked. Two equal scans prove that none does."""
        own = self._loop
        left = [(own.pid, tid) for tid in _threads_of(own.pid) if tid != own.tid]
        left += [(pid, pid) for pid in map(int, own.read("children").split())]
        seen = set()
        has_moved = False
        while left:
            pid, tid = left.pop()
            if pid in self._ignored or tid in seen:
                continue
            seen.add(tid)
            thread = self._threads.get(tid) or self._threads.setdefault(tid, Thread(pid, tid))
            try:
                if thread.works():
                    return thread, True
                if (progress := thread.read("schedstat")) != thread.progress:
                    thread.progress = progress
                    has_moved = True
                    self._inspect(thread)
            except OSError:
                self._forget(tid)
                return None, True
            left += [(child, child) for child in thread.children] + [(pid, tid) for tid in thread.siblings]
        for tid in self._threads.keys() - seen:
            self._forget(tid)
            has_moved = True
        self._listeners = [thread for thread in self._threads.values() if self._listens(thread)]
        return None, has_moved

    def _listens(self, thread):
        is_resident = thread.pid == self._loop.pid or thread.pid in self._earlier
        return not is_resident and not any(name in thread.wait for name in DEAF_WAITS)

    def _forget(self, tid):
        """Its relatives may have changed without any work of their own, so all are read again."""
        gone = self._threads.pop(tid)
        gone.close()
        if gone.pid != self._loop.pid:
            self._on_process_work()
        for thread in self._threads.values():
            if gone.pid != self._loop.pid or gone.children:
                thread.progress = None

    def _inspect(self, thread):
        thread.children = [int(pid) for pid in thread.read("children").split()]
        if thread.pid == self._loop.pid:
            return
        self._on_process_work()
        thread.siblings = _threads_of(thread.pid)
        if thread.state() == b"Z":
            self._reap_orphan(thread.pid)

    def _start_timers(self):
        """Give each new `timeout` its deadline. The clock is the same in each run only when all sleep."""
        for thread in self._threads.values():
            if thread.pid == thread.tid and not thread.has_timer:
                found = re.match(r"/usr/bin/timeout .*?([\d.]+)d ", " ".join(thread.command()))
                if found and float(found[1]):
                    self._clock.call_later(float(found[1]), partial(self._time_out, thread))
                    thread.has_timer = True

    def _time_out(self, thread):
        """`timeout` takes SIGALRM for the end of its time."""
        if self._threads.get(thread.tid) is thread:
            os.kill(thread.pid, signal.SIGALRM)

    def _reap_orphan(self, pid):
        """As init does. A child in the session of this process has somebody else who waits for it."""
        if pid not in self.commands and os.getsid(pid) != os.getsid(0):
            with suppress(ChildProcessError):
                os.waitpid(pid, os.WNOHANG)

    def _own_children(self):
        for tid in _threads_of(self._loop.pid):
            with suppress(OSError):
                yield from map(int, Path(f"/proc/self/task/{tid}/children").read_text().split())

    def close(self):
        """Kill the processes that the simulation has left behind."""
        while (
            left := {pid for pid in self._own_children() if not _runs(pid, b"multiprocessing.")}
            - self._earlier
        ):
            for pid in left:
                kill_tree(pid)
                with suppress(ChildProcessError):
                    os.waitpid(pid, 0)
        _adopt_orphans(False)
        for thread in (self._loop, *self._threads.values()):
            thread.close()


def _is_readable(descriptor, milliseconds):
    poll = select.poll()
    poll.register(descriptor, select.POLLIN)
    return bool(poll.poll(milliseconds))


def _threads_of(pid):
    return [int(tid) for tid in os.listdir(f"/proc/{pid}/task")]


def _runs(pid, module):
    with suppress(OSError):
        return b"from " + module in Path(f"/proc/{pid}/cmdline").read_bytes()
    return False
