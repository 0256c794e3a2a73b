"""The main loop of the program server. It accepts the calls of programs and passes each to a worker."""

import gc
import os
import socket
from contextlib import suppress
from multiprocessing.connection import wait

from attrs import frozen

from deploy.lab.cluster.program_server import listen
from deploy.lab.cluster.program_worker import Worker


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


@frozen(eq=False)
class Call:
    root: str
    caller: socket.socket
    worker: Worker


def serve(listener: socket.socket, lab: socket.socket) -> None:
    """Run programs until `lab` is closed at its other end."""
    # Imported here, so that the caller of `fork_program_server` does not wait for them.
    # Some programs import the first and the last when needed.
    from deploy.lab.cluster import programs
    from deploy.lab.cluster.node import ssh_keys  # noqa: F401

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
