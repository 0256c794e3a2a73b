"""Runs the programs of simulated machines in forks of one process that has imported them.

Importing them takes longer than most of them run. A program starts with `call_program.pl`.
"""

import atexit
import gc
import os
import socket
import subprocess
import sys
import uuid
from contextlib import suppress
from functools import cache
from multiprocessing.connection import wait
from pathlib import Path

from attrs import frozen

from deploy.lab.cluster.program_worker import Worker
from deploy.lab.runtime import SIMULATOR, Programs

PROJECT = Path(__file__).parents[3]


@frozen(eq=False)
class ProgramServer:
    """The connection of this process to its server, which ends with it."""

    address: str
    """Its abstract socket (unix(7))."""
    connection: socket.socket

    def stop_programs(self, root: Path) -> None:
        """Kill the programs of the machine in the directory `root`."""
        self.connection.send(os.fsencode(root))
        self.connection.recv(1)


def program_server() -> Programs:
    """Return the server of the simulator, or that of this process, which the first call starts."""
    simulator = SIMULATOR.get()
    return simulator.programs if simulator else _start()


@cache
def _start() -> ProgramServer:
    address = f"provd-lab-programs-{uuid.uuid4()}"
    connection, lab = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with lab, listen(address) as listener:
        code = (
            f"import socket, sys; sys.path.insert(0, {str(PROJECT)!r}); from {__name__} import serve;"
            f" serve(socket.socket(fileno=0), socket.socket(fileno={lab.fileno()}))"
        )
        process = subprocess.Popen(
            [sys.executable, "-I", "-c", code],
            stdin=listener.fileno(),
            stdout=subprocess.DEVNULL,
            pass_fds=[lab.fileno()],
            start_new_session=True,
        )
    atexit.register(process.wait)
    atexit.register(connection.close)
    atexit.register(connection.shutdown, socket.SHUT_RDWR)  # also if a child has inherited it
    return ProgramServer(address, connection)


def fork_program_server(address: str) -> None:
    """Start a server that has already imported what this process has imported. It ends with this process.

    Only for a process whose other threads wait, because a fork has none of them.
    """
    connection, lab = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with lab, listen(address) as listener:
        if os.fork() == 0:
            connection.close()
            serve(listener, lab)
            os._exit(0)
    connection.detach()


def listen(address: str) -> socket.socket:
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(f"\0{address}")
    listener.listen(1000)
    return listener


# --- in the server ----------------------------------------------------------------------------------


@frozen(eq=False)
class Call:
    root: str
    caller: socket.socket
    worker: Worker


def serve(listener: socket.socket, lab: socket.socket) -> None:
    """Run programs until `lab` is closed at its other end."""
    # Some programs import the first and the last when needed.
    from deploy.lab.cluster import certificates, programs, ssh_keys  # noqa: F401

    gc.freeze()  # Otherwise the garbage collector makes each fork copy the imported modules.
    callers: list[socket.socket] = []
    """Those whose request has not come yet."""
    calls: list[Call] = []
    idle: list[Worker] = []

    def sockets() -> list[socket.socket]:
        running = [end for call in calls for end in (call.caller, call.worker.connection)]
        return [listener, lab, *callers, *running]

    while True:
        ready = wait(sockets())
        stopped = os.fsdecode(lab.recv(1 << 16)) if lab in ready else None
        if stopped == "":
            for worker in (*idle, *(call.worker for call in calls)):
                worker.kill()
            return
        for call in list(calls):
            has_ended = call.worker.connection in ready
            if has_ended and (status := call.worker.connection.recv(1)):
                idle.append(call.worker)
            elif has_ended or call.caller in ready or call.root == stopped:
                status = call.worker.kill()
            else:
                continue
            with call.caller, suppress(OSError):
                call.caller.send(b"\0" + status)
            calls.remove(call)
        if stopped:
            lab.send(b"\0")
        for caller in [caller for caller in callers if caller in ready]:
            if request := caller.recv(1 << 16):
                worker = idle.pop() if idle else Worker.fork(programs.main, close=sockets())
                worker.start(request, caller)
                calls.append(Call(os.fsdecode(request.partition(b"\0")[0]), caller, worker))
            else:
                caller.close()
            callers.remove(caller)
        if listener in ready:
            callers.append(listener.accept()[0])
