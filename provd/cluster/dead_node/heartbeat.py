"""Reads from the cluster when an offline node last ran."""

import re
from importlib.resources import files

from provd.proxmox.read.guests import Run, output_of
from provd.proxmox.ssh.shell import shell

_SCRIPT = files(__package__).joinpath("heartbeat.sh").read_text()


async def read_heartbeat_age(run: Run, node: str) -> int | None:
    """Return the seconds since the node last had quorum. Raises `ClusterFailed` and `SshFailed`.

    It is None without a record, and if the record is in the future because the node's clock was wrong.
    """
    age = re.search(r"(?m)^[0-9]{1,12}$", await output_of(run, shell(_SCRIPT, node)))
    return int(age[0]) if age else None
