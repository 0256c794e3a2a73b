"""What a simulation shows of itself: the trace of provd's requests, and what each task waits for."""

import hashlib
import re
from pathlib import Path
from typing import NamedTuple

PROJECT = str(Path(__file__).parents[3])
RANDOM = re.compile(
    r"""UPID:[^/ ]*                               # a task
    | (?:[0-9A-Fa-f]{2}:){5,}[0-9A-Fa-f]{2}       # a MAC address or a fingerprint
    | [A-Za-z0-9+/_=-]{32,}                       # a key, a token or a UUID
    | (?<![0-9a-z])[0-9a-f]{6,}(?![0-9a-z])       # the name of a user or a transfer
    | PROVD[0-9A-F]{10} | serial=[\w+/=]+         # the serial number of a test machine
    | \b[2-6]\d{4}\b                              # a port
    """,
    re.VERBOSE,
)
"""What differs between two runs with one seed. provd's secrets are random in a simulation too."""


class Sent(NamedTuple):
    seconds: float
    kind: str
    """`login`, `command`, `api` for a request to Proxmox VE, or `http` for any other."""
    address: str
    text: str

    def line(self):
        """It is the same in each run with one seed. A script is shortened to its hash and its end."""
        text = " ".join(RANDOM.sub("*", self.text).split()) if self.kind == "command" else _path(self.text)
        if len(text) > 100:
            text = f"{hashlib.sha256(text.encode()).hexdigest()[:8]} …{text[-90:]}"
        return f"{self.seconds:12.6f} {self.kind} {self.address} {text}".rstrip()


def _path(request):
    return "/".join(RANDOM.sub("*", part) for part in request.split("/"))


def waiting_tasks(task, depth=0):
    """Yield a line for the task and each descendant, with the project's innermost functions."""
    places = [
        f"{frame.f_code.co_name} ({frame.f_code.co_filename.removeprefix(PROJECT + '/')}:{line})"
        for frame, line in task.iter_await_frames()
        if "site-packages" not in frame.f_code.co_filename and "/lib/python" not in frame.f_code.co_filename
    ]
    if places:
        yield f"{'  ' * depth}{task.name.rpartition('.')[2]}: {' > '.join(places[-4:])}"
    for nursery in task.child_nurseries:
        for child in sorted(nursery.child_tasks, key=lambda child: child.name):
            yield from waiting_tasks(child, depth + bool(places))
