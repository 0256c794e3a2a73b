"""Worker tasks: their UPID and log file."""

import os
import re
from pathlib import Path

from attrs import frozen

from deploy.lab.cluster.state import ClusterState, Guest
from deploy.lab.runtime import true_time

SHAPE = re.compile(
    r"UPID:(?P<node>[^:/]+):(?P<pid>[0-9A-F]{8}):(?P<pstart>[0-9A-F]{8,9}):(?P<starttime>[0-9A-F]{8})"
    r":(?P<type>[^:/\s]+):(?P<id>[^:/\s]*):(?P<user>[^:/\s]+):"
)


@frozen(kw_only=True)
class Upid:
    node: str
    pid: int
    pstart: int
    starttime: int
    type: str
    id: str = ""
    user: str = "root@pam"

    @classmethod
    def parse(cls, text: str) -> Upid | None:
        found = SHAPE.fullmatch(text)
        if found is None:
            return None
        numbers = {key: int(found[key], 16) for key in ("pid", "pstart", "starttime")}
        return cls(node=found["node"], type=found["type"], id=found["id"], user=found["user"], **numbers)

    def __str__(self) -> str:
        return (
            f"UPID:{self.node}:{self.pid:08X}:{self.pstart:08X}:{self.starttime:08X}"
            f":{self.type}:{self.id}:{self.user}:"
        )

    def file(self, root: Path) -> Path:
        """Return the task's log file, in one of 16 directories by the last hex digit of its start time."""
        return root / "var/log/pve/tasks" / f"{self.starttime & 15:X}" / str(self)


def log_guest_task(state: ClusterState, guest: Guest, verb: str) -> None:
    """Add a task that has succeeded to the index of the guest's node. The caller holds the cluster's lock."""
    node = state.nodes.get(guest.node)
    if node is None or node.root is None or not Path(node.root, "var/log/pve/tasks").is_dir():
        return
    prefix = "vz" if guest.type == "lxc" else "q" if verb == "migrate" else "qm"
    now = int(true_time())
    with Path(node.root, "var/log/pve/tasks/index").open("a") as index:
        upid = Upid(
            node=guest.node, pid=index.tell(), pstart=0, starttime=now, type=prefix + verb, id=str(guest.vmid)
        )
        index.write(f"{upid} {now:08X} OK\n")


def log_migrations(before: ClusterState, after: ClusterState) -> None:
    """Log a migration task for each guest that has changed its node, also through HA.

    A guest that leaves an offline node is recovered, which is no task there.
    """
    places = {guest.vmid: guest.node for guest in after.guests}
    for guest in before.guests:
        source = after.nodes.get(guest.node)
        if source is not None and source.online and places.get(guest.vmid, guest.node) != guest.node:
            log_guest_task(after, guest, "migrate")


def process_start(pid: int) -> int:
    """Start time in clock ticks after boot, from /proc; 0 if unavailable."""
    try:
        return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19])
    except FileNotFoundError:
        return 0


def exit_status(log: Path, upid: Upid) -> str | None:
    """`OK`, the error message, or None while the task runs."""
    last = log.read_text(errors="replace").rstrip("\n").rpartition("\n")[2]
    if last == "TASK OK":
        return "OK"
    if last.startswith("TASK ERROR: "):
        return last.removeprefix("TASK ERROR: ")
    try:
        os.kill(upid.pid, 0)
    except ProcessLookupError:
        return "unexpected status"
    return None
