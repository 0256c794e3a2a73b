"""The commands that differ between the ways to install provd."""

import os
import shutil
from pathlib import Path

FIRST_PROCESS = Path("/proc/1/cmdline")


def in_docker() -> bool:
    """Whether this is provd's container image. It has no systemd, and nothing can be installed in it."""
    return "PROVD_CONTAINER" in os.environ


def in_daemons_container() -> bool:
    """Whether this container runs `provd serve`, and so ends with it. `docker compose run` starts another."""
    return in_docker() and b"serve" in FIRST_PROCESS.read_bytes().split(b"\0")


def own_command(arguments: str) -> str:
    """Return a provd command as the owner types it on provd's machine: through Docker, with sudo, or plain.

    Proxmox VE and its container templates lack sudo.
    """
    if in_docker():
        return f"docker compose exec provd provd {arguments}"
    return f"sudo provd {arguments}" if shutil.which("sudo") else f"provd {arguments}"


def start_command() -> str:
    """Return the shell command that starts the daemon, with Docker or systemd."""
    return "docker compose up -d" if in_docker() else "systemctl start provd"


def log_command(operation: int | None = None) -> str:
    """Return the shell command that shows provd's log. With systemd, it can be limited to one operation."""
    if in_docker():
        return "docker compose logs provd"
    return "journalctl -u provd" + ("" if operation is None else f" PROVD_OPERATION={operation}")


def how_to_grant(capability: str) -> str:
    """Return the instructions for giving provd a Linux capability, with Docker or systemd."""
    if in_docker():
        return (
            f"add {capability.removeprefix('CAP_')} to cap_add in compose.yaml, and run `{start_command()}`"
        )
    return (
        f"run `systemctl edit provd`, and add AmbientCapabilities={capability} and "
        f"CapabilityBoundingSet={capability} under [Service]"
    )
