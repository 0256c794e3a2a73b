"""Runs the programs that some power drivers need."""

import os
from collections.abc import Mapping, Sequence
from subprocess import CompletedProcess

from provd.domain.baremetal.power import PowerFailed
from provd.domain.text.secrets import Secret, without
from provd.domain.text.untrusted_json import one_line
from provd.system.installation import in_docker
from provd.system.programs import TooMuchOutput, run_limited

SEARCHED = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
PACKAGES = {"ipmitool": "ipmitool", "fence": "fence-agents"}
"""The Debian package of a program, by the start of the program's name."""


async def run(
    command: Sequence[str], *, stdin: str = "", environ: Mapping[str, str] | None = None
) -> CompletedProcess[bytes]:
    """Run a program in a minimal environment, and return its output and exit status, whatever that is.

    Raises `PowerFailed` if the program cannot be started, or prints too much.
    """
    try:
        return await run_limited(
            command,
            stdin.encode(),
            {"PATH": SEARCHED, "LANG": "C.UTF-8", "HOME": "/nonexistent", **(environ or {})},
        )
    except TooMuchOutput as exc:
        raise PowerFailed(str(exc)) from exc
    except FileNotFoundError as exc:
        package = next((name for start, name in PACKAGES.items() if command[0].startswith(start)), None)
        advice = f": apt install {package}" if package else ""
        if in_docker():
            advice = ": add its package to FENCE_AGENTS, as `provd manual docker` describes"
        raise PowerFailed(f"{command[0]} is not installed on provd's machine{advice}") from exc
    except OSError as exc:
        raise PowerFailed(f"{command[0]} cannot be started: {os.strerror(exc.errno or 0)}") from exc


def failure(command: str, done: CompletedProcess[bytes], password: Secret | None) -> PowerFailed:
    """Return the error for a failed program, with the last lines that it printed and the password removed."""
    printed = (done.stderr + b"\n" + done.stdout).decode(errors="replace")
    lines = [line.strip() for line in printed.splitlines() if line.strip()]
    detail = one_line(without(password, "; ".join(lines[-2:])), 300)
    return PowerFailed(f"{command} failed: {detail or f'exit status {done.returncode}'}")
