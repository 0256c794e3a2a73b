"""Whether a new system can download packages, while its router or DNS server is one of its own guests."""

from collections.abc import Awaitable, Callable, Sequence
from importlib.resources import files

import trio

from provd.cluster.infrastructure_guests.wait import POLL_SECONDS, TRY_SECONDS, why_unreachable
from provd.domain.guests.infrastructure_guests import NETWORK, GuestRole, InfrastructureRole
from provd.domain.hosts import HostId
from provd.operations.context import Context
from provd.proxmox.ssh.shell import shell
from provd.store import unfinished_steps
from provd.store.database import Db
from provd.store.guests import final_backup
from provd.store.recovery import replace
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Completed

START_NETWORK = "start_network_servers"
START_SERVERS = "start_servers"
CATCH_UP = "plan_downloads"
AWAIT_INTERNET = "await_internet"

UPLINK_SECONDS = 120.0
REPOSITORY_SECONDS = 60.0

_RESOLVES = files(__package__).joinpath("resolves.sh").read_text()
_REPOSITORIES = files(__package__).joinpath("repositories.sh").read_text()


def dead_servers(context: Context) -> Sequence[GuestRole]:
    """Return the infrastructure guests that went down with the host of the operation."""
    return context.store.read(lambda db: servers_of(db, context.host_id))


def servers_of(db: Db, host_id: HostId) -> Sequence[GuestRole]:
    """Return the infrastructure guests that are down with the host.

    They had died with it at its last replacement, or were shut down for a final backup.
    """
    past = replace.current(db, host_id)
    backed_up = final_backup.of(db, host_id)
    died = [server for server in (past.infrastructure_guests if past else ()) if server.vmid not in backed_up]
    return [*died, *(server for guest in backed_up.values() if guest.ran for server in guest.serves)]


def mark_servers_unfinished(db: Db, host_id: HostId, servers: Sequence[GuestRole]) -> None:
    """Record unfinished steps to start these infrastructure guests: network ones, and the others."""
    for step, is_network in ((START_NETWORK, True), (START_SERVERS, False)):
        if names := [str(server) for server in servers if (server.role in NETWORK) is is_network]:
            unfinished_steps.put(db, host_id, step, f"It still needs {' and '.join(dict.fromkeys(names))}.")


def awaited_mounts(context: Context) -> frozenset[str]:
    """Return the mount points of the shares whose infrastructure guests provd still has to start."""
    servers = dead_servers(context) if context.has_unfinished(START_SERVERS) else ()
    return frozenset(server.path for server in servers if server.path)


async def why_no_uplink(context: Context) -> str:
    """Return why the node cannot download packages until its router or DNS guest runs, or "" if apt can try.

    A second DNS server or a spare router may do the job of the guest.
    """
    if not context.has_unfinished(START_NETWORK):
        return ""
    servers = [server for server in dead_servers(context) if server.role in NETWORK]
    if not servers:
        return ""
    with trio.move_on_after(TRY_SECONDS):
        silent = [
            server
            for server in servers
            if server.role is InfrastructureRole.GATEWAY and await why_unreachable(context.run, server)
        ]
        if not silent and await resolves(context):
            return ""
    return f"{context.node} cannot download packages without {' and '.join(dict.fromkeys(map(str, servers)))}"


async def resolves(context: Context) -> bool:
    """Whether the node can resolve a name on the internet within `TRY_SECONDS`."""
    with trio.move_on_after(TRY_SECONDS):
        return (await context.run(shell(_RESOLVES))).exit_status == 0
    return False


async def reaches_repository(run: Callable[[str], Awaitable[Completed]]) -> bool:
    """Whether a package repository of the node answers it within `REPOSITORY_SECONDS`."""
    with trio.move_on_after(REPOSITORY_SECONDS):
        return "answers" in (await run(shell(_REPOSITORIES))).stdout.split()
    return False


def catches_up_later(context: Context) -> bool:
    """Whether a later step of this operation does the downloads, and applies the profile again."""
    return context.has_unfinished(CATCH_UP) and context.plans(CATCH_UP)


async def are_downloads_postponed(context: Context) -> bool:
    """Whether package downloads are postponed: a later step does them, or the node has no uplink yet."""
    return catches_up_later(context) or bool(await why_no_uplink(context))


async def wait_for_uplink(context: Context) -> None:
    """Wait up to `UPLINK_SECONDS` until the node's router and DNS server work.

    A timeout is no error, because a local mirror needs no internet.
    """
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(UPLINK_SECONDS):
        while await why_no_uplink(context):
            await pauses.wait()
