"""Lets the sshd of a new system follow a new address and a new port."""

import re
from pathlib import Path

from deploy.lab.cluster.node.machine import Machine
from deploy.lab.machine.programs import LOG
from deploy.lab.runtime import Place, SshServer, wait_for_change

POLL_SECONDS = 0.2


async def follow_settings(root: Path, server: SshServer, place: Place) -> None:
    """Move `server` until cancelled. It keeps the port of its first `place`, which stands for 22.

    It reads other ports at a boot or a reload.
    """
    machine = Machine(root)
    bound = {place}
    reloads = _reloads(root)
    added = _added_ports(root)
    while True:
        if (count := _reloads(root)) != reloads:
            reloads = count
            added = _added_ports(root)
        wanted = {(machine.read().ip, port) for port in {place[1], *added}}
        if wanted != bound:
            await server.listen(wanted)
            bound = wanted
        await wait_for_change(POLL_SECONDS)


def _reloads(root: Path) -> int:
    log = root / LOG
    return len(re.findall(rb"systemctl .*(?:restart|reload).* ssh", log.read_bytes())) if log.exists() else 0


def _added_ports(root: Path) -> set[int]:
    added = "".join(path.read_text() for path in root.glob("etc/ssh/sshd_config.d/*.conf"))
    return set(map(int, re.findall(r"(?m)^Port (\d+)$", added))) - {22}
