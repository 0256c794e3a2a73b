"""Runs commands that have no API call, in the shell of a node's web interface.

The shell needs only root's password, and works without quorum. pve-manager 9.1 opens it (`termproxy`), and
termproxy 1.1 defines the messages: `0:LENGTH:DATA` is typed into the terminal.
"""

import gzip
import re
from base64 import b64decode, b64encode, encodebytes
from contextlib import suppress
from functools import partial
from importlib.resources import files
from math import inf
from urllib.parse import quote, urlencode

import trio

from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import read_response, unexpected
from provd.proxmox.read_limit import reading
from provd.proxmox.ssh.shell import shell
from provd.system.http.http_client import HTTPError, describe_failure
from provd.system.http.websocket import WebSocket, open_websocket
from provd.system.ssh.ssh_client import Completed

SECONDS = 15.0
OPEN_SECONDS = 90.0
AGAIN_SECONDS = 0.5
ATTEMPTS = 6
"""How often a command is tried. login(1) hangs up its terminal for a moment, and on a busy node, termproxy
can take that for the end.
"""

_END = re.compile(r"provd-exit-([0-9]+)")
_GREETING = " unset HISTFILE; exec sh -c 'stty -echo; echo provd-ready-$$; exec sh'"
"""Replaces root's shell, whose syntax and line editor would change a command. The space is for fish, which
keeps such a line out of its history.
"""
_READY = re.compile(r"provd-ready-[0-9]")
_ATTRIBUTES_QUERY = "\x1b[0c"
_ATTRIBUTES = "\x1b[?6c"
"""The reply of a VT102. From 4.1 on, fish runs no command until its terminal has replied."""
_CONTROLS = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]|\r")
"""What a terminal does not show."""
_PACKED = files(__package__).joinpath("packed.sh").read_text()


async def read_as_root(api: ApiClient, command: str, stdin: bytes = b"", *, node: str = "") -> Completed:
    """Run a long or slow command in a web shell, and return all its output and errors.

    It runs on `node`, or else on the one that serves the API. Raises `ClusterFailed`.
    """
    if stdin:
        command = f"printf %s {b64encode(stdin).decode()} | base64 -d | {command}"
    packed = encodebytes(gzip.compress(command.encode())).decode()
    with reading(node or api.name, "the result of a command"):
        done = await run_as_root(api, shell(_PACKED, packed), inf, node)
    try:
        stdout, stderr = (b64decode(part, validate=True) for part in done.stdout.split(","))
    except ValueError as exc:
        raise ClusterFailed(f"the shell of {api.name} gave an unreadable answer") from exc
    return Completed(
        exit_status=done.exit_status,
        stdout=stdout.decode(errors="replace"),
        stderr=stderr.decode(errors="replace"),
    )


async def run_as_root(
    api: ApiClient, command: str, seconds: float | None = None, node: str = ""
) -> Completed:
    """Run a command in the node's web shell, and return its exit status and the last line of its output.

    A terminal takes no control characters, and lines of at most 4095 bytes. If it closes early, the command
    runs again. Raises `ClusterFailed`.
    """
    run_once = partial(_run_once, api, node or api.node_name, command, seconds or SECONDS)
    for _ in range(ATTEMPTS - 1):
        with suppress(HTTPError):
            return await run_once()
    try:
        return await run_once()
    except HTTPError as exc:
        raise ClusterFailed(f"the shell of {api.name} failed: {describe_failure(exc)}") from exc


async def _run_once(api: ApiClient, node: str, command: str, seconds: float) -> Completed:
    """Open a web shell and run the command in it.

    Raises `HTTPError` if the terminal is closed early, and `ClusterFailed`.
    """
    path = f"/nodes/{quote(node, safe='')}"
    asked = f"{api.name}{path}/termproxy"
    match read_response(await api.send("POST", f"{path}/termproxy"), asked):
        case {"user": str(user), "ticket": str(ticket), "port": int() | str() as port}:
            query = urlencode({"port": port, "vncticket": ticket})
        case _:
            raise unexpected(asked, "no ticket for a terminal")
    url = f"https://{api.name}/api2/json{path}/vncwebsocket?{query}"
    try:
        with trio.fail_after(min(seconds, OPEN_SECONDS)) as limit:
            async with open_websocket(api.client, url, api.headers) as terminal:
                await terminal.send(f"{user}:{ticket}\n".encode())
                await _await_shell(terminal)
                limit.relative_deadline = seconds
                return await _run_in(terminal, command)
    except trio.TooSlowError as exc:
        raise ClusterFailed(f"the shell of {api.name} did not respond in time") from exc


async def _await_shell(terminal: WebSocket) -> None:
    """Wait until `sh` reads its input, by typing a short command until it answers.

    login(1) discards what the terminal holds. The shell would run the rest of a long command.
    """
    output = ""
    while True:
        await _type(terminal, _GREETING)
        with trio.move_on_after(AGAIN_SECONDS):
            while not _READY.search(output):
                if _ATTRIBUTES_QUERY in output:
                    output = output.replace(_ATTRIBUTES_QUERY, "", 1)
                    await _type(terminal, _ATTRIBUTES)
                else:
                    output += (await terminal.receive()).decode(errors="replace")
            return


async def _run_in(terminal: WebSocket, command: str) -> Completed:
    """Type the command into the terminal, and return its exit status and the last line of its output."""
    output = ""
    await _type(terminal, f"echo; {command}; echo provd-exit-$?")
    while (end := _END.search(output)) is None:
        output += (await terminal.receive()).decode(errors="replace")
    *_, last, _ = ["", *_CONTROLS.sub("", output[: end.start()]).split("\n")]
    return Completed(exit_status=int(end[1]), stdout=last, stderr="")


async def _type(terminal: WebSocket, line: str) -> None:
    keys = f"{line}\n".encode()
    await terminal.send(b"0:%d:%s" % (len(keys), keys))
