"""Kills a process and all its descendants, like a power failure. Uses only process ids and parents."""

import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

import trio


def kill_tree(pid: int) -> None:
    """SIGKILL `pid` and its descendants. Each is stopped first, so that none can fork away meanwhile."""
    doomed: list[int] = []
    fresh = {pid}
    while fresh:
        for listed_pid in fresh:
            with suppress(ProcessLookupError):
                os.kill(listed_pid, signal.SIGSTOP)
        doomed.extend(fresh)
        parents = _parents()
        fresh = {child for child, parent in parents.items() if parent in doomed} - set(doomed)
    for listed_pid in doomed:
        with suppress(ProcessLookupError):
            os.kill(listed_pid, signal.SIGKILL)


async def kill_process_tree(process: trio.Process) -> None:
    """The `deliver_cancel` of `trio.run_process`."""
    kill_tree(process.pid)


def _parents() -> dict[int, int]:
    """Every process and its parent."""
    if Path("/proc/self/stat").exists():
        table = {}
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with suppress(OSError), open(f"/proc/{pid}/stat", "rb") as stat:  # it may end while we look
                table[int(pid)] = int(stat.read().rpartition(b")")[2].split()[1])
        return table
    listing = subprocess.run(["ps", "-A", "-o", "pid=,ppid="], capture_output=True, text=True, check=True)
    return {int(pid): int(parent) for pid, parent in (line.split() for line in listing.stdout.splitlines())}
