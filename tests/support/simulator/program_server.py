"""Runs `pct`, `pvecm`, `sleep` and the other programs of the lab in threads of the test, one at a time."""

import os
import socket
import sys
import threading
import uuid
from contextlib import suppress
from contextvars import copy_context

from deploy.lab.cluster import programs
from deploy.lab.cluster.program_server import listen
from deploy.lab.cluster.program_worker import run_program

PROGRAM_SECONDS = 1 / 1024
"""What each call takes, so that a cause and its effect never have the same time."""
KILLED = 137


class Killed(BaseException):
    """Ends a sleeping program whose machine or caller is gone."""


class Call(threading.Thread):
    def __init__(self, work, caller):
        super().__init__(target=copy_context().run, args=(work, self), daemon=True)
        self.caller = caller
        self.root = ""
        self.is_killed = False
        self.awake = threading.Event()
        self.streams = None

    def has_caller(self):
        try:
            return bool(self.caller.recv(1, socket.MSG_DONTWAIT))
        except OSError as error:
            return isinstance(error, BlockingIOError)


class ProgramServer:
    """The event loop takes no part, so the lab can use `subprocess.run` for a script that never sleeps."""

    def __init__(self, clock):
        self.address = f"provd-lab-programs-{uuid.uuid4()}"
        self._clock = clock
        self._listener = listen(self.address)
        self._turn = threading.Lock()
        self._calls = set()
        self._new_timers = []

    def start(self):
        self._acceptor = threading.Thread(target=copy_context().run, args=(self._accept,), daemon=True)
        self._acceptor.start()

    def are_idle(self):
        return not self._calls

    def stop_programs(self, root=None):
        """Kill the programs of a machine, or all of them."""
        for call in list(self._calls):
            if root is None or call.root == str(root):
                call.is_killed = True
                call.awake.set()
                with suppress(RuntimeError):  # It has not been started yet.
                    call.join()

    def sleep(self, seconds):
        """Let the calling program wait, and other programs and the event loop run."""
        call = threading.current_thread()
        if not isinstance(call, Call):  # A test has called the program as a function.
            self._clock.advance(seconds)
            return
        own_streams = (sys.stdout, sys.stderr)
        (sys.stdout, sys.stderr) = call.streams
        call.awake.clear()
        self._new_timers.append((seconds, call.awake.set))
        self._turn.release()
        if not call.is_killed:
            call.awake.wait()
        self._turn.acquire()
        sys.stdout, sys.stderr = own_streams
        if call.is_killed or not call.has_caller():
            raise Killed

    def start_timers(self):
        """Give each new sleep its deadline. Call it when all sleep, because each program moves the clock."""
        while self._new_timers:
            self._clock.call_later(*self._new_timers.pop(0))

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._acceptor.join()
        self._listener.close()
        self.stop_programs()

    def _accept(self):
        with suppress(OSError):
            while True:
                call = Call(self._serve, self._listener.accept()[0])
                self._calls.add(call)
                call.start()

    def _serve(self, call):
        with call.caller, suppress(ConnectionError):
            if request := call.caller.recv(1 << 16):
                call.root = os.fsdecode(request.partition(b"\0")[0])
                status = KILLED
                with self._turn, suppress(Killed):
                    call.streams = sys.stdout, sys.stderr
                    self._clock.advance(PROGRAM_SECONDS)
                    status = run_program(self._main, request, call.caller)
                call.caller.send(bytes([0, status & 0xFF]))
        self._calls.remove(call)

    def _main(self, root, program, *words):
        if program != "sleep":
            return programs.main(root, program, *words)
        self.sleep(float(words[0]))
        return 0
