"""Keeps the quorum of the only node of a cluster while a second one joins or leaves.

It has no quorum while the other node is listed but does not vote. It then starts no guest, and HA's watchdog
resets it after 60 s (pve-ha-manager, watchdog-mux.c). So a script on it lowers the expected votes whenever
only that node is missing. It starts before the change and runs detached, because provd can die or lose its
connection. Corosync raises the expected votes again when the node arrives, and refuses to lower them while
it votes (votequorum.c).

A node with most of the votes keeps its own quorum if it is cut off. That is why a node joins with one vote.
If it leaves with more, the script only covers its stop: it ends once corosync's Ring ID shows that the node
has connected again, however briefly.
"""

from importlib.resources import files

from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import ClusterFailed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.shell import shell

STABLE_SECONDS = 120
"""The guard ends when the other node has voted for so long."""

JOIN_SECONDS = 3600
"""`STABLE_SECONDS` for a join, whose undo takes the vote away again.

provd ends that guard itself if it can.
"""

_GUARD = files(__package__).joinpath("quorum_guard.sh").read_text()
_PID_FILE = '"${PROVD_ROOT:-}/run/provd-quorum-guard/pid"'

# The guard gets the status from before the change. The new process ID ends an earlier guard.
_START = f"""\
pid_file={_PID_FILE} guard="$1"
shift
mkdir -p "${{pid_file%/*}}" && cd / || exit
export LC_ALL=C
trap "" HUP
status="$(corosync-quorumtool -s)"
echo "$status" | grep -q "^Ring ID" || {{ echo "corosync does not answer" >&2; exit 1; }}
set -- "$pid_file" "$@" "$status"
setsid sh -c "$guard" provd-quorum-guard "$@" >"${{pid_file%/*}}/log" 2>&1 </dev/null &
echo $! >"$pid_file"
"""


def guard_command(
    hostname: str, *, remaining_votes: int, votes: int, stable_seconds: int = STABLE_SECONDS
) -> str:
    """Return the shell command that starts the quorum guard on the node that stays.

    `remaining_votes` are the votes without the host `hostname`, and `votes` are those of that host.
    """
    return shell(
        _START, _GUARD, hostname, str(remaining_votes), str(remaining_votes + votes), str(stable_seconds)
    )


def release_command() -> str:
    """Return the shell command that ends the quorum guard before it acts again, by removing its PID file."""
    return shell(f"rm -f {_PID_FILE}")


async def guard_quorum(
    context: OperationContext,
    admin: ClusterAdmin,
    cluster: Cluster,
    votes: int,
    *,
    is_joining: bool = False,
) -> None:
    """Start the quorum guard on the only other node, if that will need the votes of the host.

    The host is about to leave or to join. If the guard does not start, this raises `ClusterFailed` in a
    cluster with HA, and only warns in others.
    """
    hostname = context.operation.hostname
    if (other := dependent_node(cluster, hostname, votes)) is None:
        return
    remaining_votes = cluster.without_node(hostname).expected_votes
    if votes > remaining_votes and not is_joining and not cluster.quorate:
        raise ClusterFailed(
            f"{hostname} runs but is cut off from {other}, and has quorum alone. Repair its corosync link"
        )
    seconds = JOIN_SECONDS if is_joining else STABLE_SECONDS
    command = guard_command(hostname, remaining_votes=remaining_votes, votes=votes, stable_seconds=seconds)
    try:
        await admin.run_in_any_shell(command, avoid=hostname, password=context.password)
    except ClusterFailed as exc:
        error = exc
    else:
        message = f"{other} keeps its quorum without {hostname} for now, also if provd stops"
        await context.report(Event.CLUSTER_EXPECTED_VOTES, message)
        return
    if await admin.uses_ha(context.password, avoid=hostname):
        raise ClusterFailed(
            f"HA would reset {other} without quorum; provd needs a shell there to prevent it: {error}"
        ) from error
    message = (
        f"{other} has no quorum while {hostname} does not vote. If that lasts, switch {hostname} off, and "
        f"run `pvecm expected {remaining_votes}` on {other}. provd could not prepare that: {error}"
    )
    await context.report(Event.CLUSTER_EXPECTED_VOTES, message, Level.WARNING)


async def release_guard(context: OperationContext, admin: ClusterAdmin, cluster: Cluster) -> None:
    """End the guard once the host votes. From then on, only the owner decides whether it is off."""
    hostname = context.operation.hostname
    entry = cluster.node(hostname)
    if entry is None or (other := dependent_node(cluster, hostname, entry.votes)) is None:
        return
    try:
        await admin.run_in_any_shell(release_command(), avoid=hostname, password=context.password)
    except ClusterFailed as exc:
        failure = str(exc)
    else:
        return
    message = f"for up to an hour, {other} may still lower its expected votes if {hostname} fails: {failure}"
    await context.report(Event.CLUSTER_EXPECTED_VOTES, message, Level.WARNING)


def dependent_node(cluster: Cluster, hostname: str, votes: int) -> str | None:
    """Return the only other node, if it has no quorum without these votes of the host."""
    rest = cluster.without_node(hostname)
    return rest.nodes[0].name if len(rest.nodes) == 1 and not rest.keeps_quorum_during_join(votes) else None
