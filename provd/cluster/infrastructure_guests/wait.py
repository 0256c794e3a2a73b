"""Waits until an infrastructure guest answers a node. A guest runs long before its service does."""

from importlib.resources import files

import trio

from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.infrastructure_guests import GuestRole, InfrastructureRole
from provd.domain.text.wording import duration
from provd.proxmox.read.guests import Run, output_of, read_volumes
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell
from provd.system.polling import Pauses

WAIT_SECONDS = 300.0
TRY_SECONDS = 45.0
POLL_SECONDS = 5.0

_ANSWERS = FUNCTIONS + files(__package__).joinpath("wait.sh").read_text()


async def wait_until_answers(run: Run, server: GuestRole, seconds: float = WAIT_SECONDS) -> str:
    """Poll the server from a node until it answers.

    Return "" then, or the reason after `seconds`. It does not wait for a server that cannot be probed.
    """
    pauses = Pauses(POLL_SECONDS)
    reason = "no response"
    with trio.move_on_after(seconds):
        while reason := await why_unreachable(run, server):
            await pauses.wait()
        return ""
    return f"{server} has not answered within {duration(seconds)}: {reason}"


async def why_unreachable(run: Run, server: GuestRole) -> str:
    """Probe the server once from a node. Return why it did not answer, or "" if it did or cannot be probed.

    A storage is probed by listing it, for which Proxmox VE mounts it or logs in to its server.
    """
    try:
        with trio.fail_after(TRY_SECONDS):
            if server.storage and not server.path:
                if server.role is InfrastructureRole.STORAGE and server.address:
                    await run(shell(_ANSWERS, "stale", server.address, f"/mnt/pve/{server.storage}"))
                await read_volumes(run, server.storage)
            elif server.can_be_probed:
                await output_of(run, shell(_ANSWERS, server.role, server.address, server.path))
    except (ClusterFailed, SshFailed, trio.TooSlowError) as exc:
        return str(exc) or "no response"
    return ""
