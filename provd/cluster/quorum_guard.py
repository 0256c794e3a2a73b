"""Keeps the only member of a cluster from being reset while a second one joins or leaves.

It has no quorum while the other node is listed but does not vote. Without quorum, HA cannot renew its locks
and stops updating the watchdog, which expires after 60 s (pve-ha-manager, watchdog-mux.c). So a script on the
member lowers the expected votes whenever only that node is missing. It runs detached, because provd can die
meanwhile. Corosync raises the expected votes again when the node arrives (votequorum(5)).
"""

from shlex import quote

from provd.cluster.changes import ClusterAdmin
from provd.cluster.operation_context import OperationContext
from provd.cluster.ssh.shell import shell
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import ClusterFailed

STABLE_SECONDS = 120
"""The guard ends when the new node has voted for so long, because a join that fails late takes its vote
away again."""

UNLISTED_SECONDS = 300
"""The guard ends if the new node is not added for so long."""

GUARDING = "guarding"

# It also ends when the node is removed, another one is added, corosync stops, or a newer guard starts.
_GUARD = f"""\
d="$1" node="$2" own="$3" all="$4" stable="$5" unlisted={UNLISTED_SECONDS} online=0
conf="${{PROVD_ROOT:-}}/etc/corosync/corosync.conf"
has() {{ echo "$status" | grep -q "^$1: *$2 *$"; }}
while sleep 1 && [ "$(cat "$d/pid")" = $$ ]; do
    status="$(corosync-quorumtool -s)"
    [ -n "$status" ] || systemctl -q is-active corosync || break
    [ "$(grep -c "nodeid:" "$conf")" -le 2 ] || break
    if ! grep -qi " name: $node$" "$conf"; then
        [ $((unlisted -= 1)) -gt 0 ] || break
        continue
    fi
    unlisted=0
    if has "Total votes" "$all"; then
        [ $((online += 1)) -lt "$stable" ] || break
    elif has Quorate No && has "Expected votes" "$all"; then
        online=0
        pvecm expected "$own"
    fi
done
[ "$(cat "$d/pid")" != $$ ] || rm -r "$d"
"""

# The watchdog stays active for some minutes after the last HA service was removed.
_START = f"""\
r="${{PROVD_ROOT:-}}" d="${{PROVD_ROOT:-}}/run/provd-quorum-guard"
[ -e "$r/run/watchdog-mux.active" ] || [ -s "$r/etc/pve/ha/resources.cfg" ] || exit 0
mkdir -p "$d" && cd / || exit
trap "" HUP
LC_ALL=C setsid sh -c {quote(_GUARD)} provd-quorum-guard "$d" "$@" >"$d/log" 2>&1 </dev/null &
echo $! >"$d/pid" && echo {GUARDING}
"""


def guard_command(hostname: str, *, member_votes: int, votes: int) -> str:
    """On the only member: start the guard and print `GUARDING`, unless HA is not in use."""
    # A node with a majority of its own would split the cluster if the guard acted after it has joined.
    stable = STABLE_SECONDS if votes <= member_votes else 0
    return shell(_START, hostname, str(member_votes), str(member_votes + votes), str(stable))


async def guard_quorum(context: OperationContext, admin: ClusterAdmin, cluster: Cluster, votes: int) -> None:
    """Start the guard if the cluster will need the votes of the host. Raises `ClusterFailed`."""
    hostname = context.operation.hostname
    rest = cluster.without_node(hostname)
    if len(rest.nodes) != 1 or rest.survives_newcomer(votes):
        return
    [member] = rest.nodes
    command = guard_command(hostname, member_votes=rest.expected_votes, votes=votes)
    try:
        done = await admin.run_in_any_shell(command, avoid=hostname, password=context.password)
    except ClusterFailed as exc:
        error = exc
    else:
        if GUARDING in done.stdout:
            message = f"{member.name} keeps its quorum without {hostname}, so that HA does not reset it"
            await context.report(Event.CLUSTER_EXPECTED_VOTES, message)
        return
    if await admin.uses_ha(context.password, avoid=hostname):
        raise ClusterFailed(
            f"HA would reset {member.name} without quorum; provd needs a shell there to prevent it: {error}"
        ) from error
