"""Asks a node on which ports its sshd listens, in the shell of its web interface."""

import re
from importlib.resources import files

from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.root_shell import run_as_root
from provd.proxmox.ssh.shell import shell

COMMAND = shell(files(__package__).joinpath("ssh_ports.sh").read_text())
MOST_PORTS = 3
"""Each one that a firewall drops costs a timeout."""


def parse_ports(line: str) -> list[int]:
    numbers = map(int, re.findall(r"\b[0-9]{1,5}\b", line.partition("ports: ")[2]))
    return [one for one in dict.fromkeys(numbers) if 0 < one < 1 << 16]


async def other_ports(root: ApiClient, failed: int) -> list[int]:
    """Raises `ClusterFailed`."""
    found = parse_ports((await run_as_root(root, COMMAND)).stdout)
    return [one for one in found if one != failed][:MOST_PORTS]
