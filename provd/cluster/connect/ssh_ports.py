"""Asks a node on which ports its sshd listens, in the shell of its web interface."""

import re
from importlib.resources import files

from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.root_shell import run_as_root
from provd.proxmox.ssh.shell import shell

COMMAND = shell(files(__package__).joinpath("ssh_ports.sh").read_text())
MOST_PORTS = 3
"""How many other ports provd tries. Each one that a firewall drops costs a timeout."""


def parse_ports(line: str) -> list[int]:
    """Return the distinct valid port numbers that follow `ports: ` in the script's output."""
    numbers = map(int, re.findall(r"\b[0-9]{1,5}\b", line.partition("ports: ")[2]))
    return [port for port in dict.fromkeys(numbers) if 0 < port < 1 << 16]


async def other_ports(root: ApiClient, failed: int) -> list[int]:
    """Return up to `MOST_PORTS` ports of the node's sshd other than `failed`. Raises `ClusterFailed`."""
    ports = parse_ports((await run_as_root(root, COMMAND)).stdout)
    return [port for port in ports if port != failed][:MOST_PORTS]
