"""Keeps the OSDs of a Ceph node through its rebuild.

Ceph must do without the node for a while. Its monitor, manager and metadata server are removed and created
again. The OSDs stay on their disks, and Ceph does not move their data meanwhile.
"""

import json
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence

from cattrs import BaseValidationError, structure

from provd.domain.errors import ProfileFailed
from provd.host_os.scripts import Run, cause, run_script
from provd.host_os.sources import set_sources
from provd.proxmox.ssh.shell import shell

RELEASES: Mapping[int, tuple[str, ...]] = {
    8: ("quincy", "reef", "squid"),
    9: ("squid", "tentacle", "umbrella"),
}
"""The releases of Ceph for each major release of Proxmox VE (pve-manager 9.3, Ceph/Releases.pm)."""

# `ceph` waits for ever if no monitor or manager answers. `find_osds NODE` sets $osds; Ceph answers ENOENT for
# a node that never had one.
_FUNCTIONS = """\
fail() { echo "$*" >&2; exit 1; }
ask() {
    timeout "${seconds:-30}" ceph "$@" && return
    status=$?
    [ "$status" -ne 124 ] || echo "ceph $* did not answer in time" >&2
    return "$status"
}
find_osds() { osds="$(ask osd ls-tree "$1")" || [ $? -eq 2 ] || exit 1; }
own() {
    for daemon in "$r/var/lib/ceph/$1"/ceph-*; do [ ! -d "$daemon" ] || echo "${daemon##*/ceph-}"; done
}
"""

# On the old system. The arguments after the first are services of other nodes, like osd.3, that may stop too.
# Managers have no `ok-to-stop`: one of them must stay.
_CHECK = """\
question="$1"
shift
others="$*"
with_others() {
    own "$1"
    for service in $others; do [ "${service%%.*}" != "$1" ] || echo "${service#*.}"; done
}
[ -e "$r/etc/pve/corosync.conf" ] || [ -e "$r/etc/pve/pve-root-ca.pem" ] || fail "/etc/pve cannot be read"
[ -e "$r/etc/pve/ceph.conf" ] || exit 0
find_osds "$(hostname | cut -d . -f 1)"
osds="$(printf '%s\\n' $osds $(own osd) | sort -nu)"
[ -z "$osds" ] || ask osd ok-to-stop $(printf '%s\\n' $osds $(with_others osd) | sort -nu) >/dev/null || exit
[ -z "$(own mds)" ] || ask mds ok-to-stop $(with_others mds) >&2 || exit
if [ -n "$(own mgr)" ]; then
    managers="$(ask mgr stat --format json)" || exit
    active="$(echo "$managers" | sed -n 's/.*"active_name": *"\\([^"]*\\)".*/\\1/p')"
    standby="$(echo "$managers" | sed -n 's/.*"num_standby": *\\([0-9]*\\).*/\\1/p')"
    [ -n "$active" ] || fail "Ceph reports no active manager"
    if with_others mgr | grep -qxF "$active" && [ "${standby:-0}" -lt "$(with_others mgr | wc -l)" ]; then
        fail "no other node has a manager: run 'pveceph mgr create' on one"
    fi
fi
for monitor in $(own mon); do ask mon "$question" "$monitor" >&2 || exit; done
if [ -n "$(own mon)" ] && [ "$(own mon)" != "$(with_others mon)" ]; then
    ask mon ok-to-stop $(with_others mon) >&2 || exit
fi
echo $osds
"""

_END_NOOUT = """\
export CEPH_CONF="${PROVD_ROOT:-}/etc/pve/ceph.conf"
seconds=10
find_osds "$1"
[ -z "$osds" ] || ask osd unset-group noout "$1"
"""

_SET_NOOUT = """\
[ $# -eq 0 ] || ask osd set-group noout "$(hostname | cut -d . -f 1)" >&2 || exit
"""

_LEAVE = f"""\
{_SET_NOOUT}for kind in mon mgr mds; do
    for name in $(own "$kind"); do pveceph "$kind" destroy "$name" >&2 || exit; done
done
"""

# A node can have several metadata servers. `mds.NAME` is one that is not named after the node.
_CREATE_DAEMONS = """\
for kind; do
    case "$kind" in
        mds.*) [ -d "$r/var/lib/ceph/mds/ceph-${kind#*.}" ] || pveceph mds create --name "${kind#*.}" ;;
        mds) [ -d "$r/var/lib/ceph/mds/ceph-$(hostname | cut -d . -f 1)" ] || pveceph mds create ;;
        *) ls -d "$r/var/lib/ceph/$kind"/ceph-* >/dev/null 2>&1 || pveceph "$kind" create ;;
    esac >&2 || exit
done
"""

# On the new system, as a node of the cluster.
_RETURN = f"""\
release="$1" repository="$2" host="$(hostname | cut -d . -f 1)"
shift 2
[ -e "$r/etc/pve/ceph.conf" ] || fail "the cluster has no Ceph"
command -v ceph-volume >/dev/null \\
    || yes | pveceph install --version "$release" --repository "$repository" >&2 || exit
mkdir -p "$r/etc/ceph"
[ -e "$r/etc/ceph/ceph.conf" ] || ln -s "$r/etc/pve/ceph.conf" "$r/etc/ceph/ceph.conf"
ceph-volume lvm activate --all >&2 || exit
{_CREATE_DAEMONS}find_osds "$host"
[ -n "$osds" ] || exit 0
tries=60
while :; do
    down="$(ask osd tree-from "$host" down)" || exit
    case "$down" in *" osd."*) ;; *) break;; esac
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || fail "some OSDs of $host did not start"
    sleep 2
done
ask osd unset-group noout "$host" >&2 || exit
printf 'osd.%s ' $osds
"""


async def check_safe(run: Run, *, keeps_monitor: bool = False, others: Sequence[str] = ()) -> Sequence[str]:
    """Ask Ceph whether it can do without this host's services, and return the IDs of the host's OSDs.

    Raises `ProfileFailed` if it cannot. With `keeps_monitor`, the host's monitor only stops, so the others
    need a majority that includes it. `others` are services that may stop too, from `services_on`.
    """
    question = "ok-to-stop" if keeps_monitor else "ok-to-rm"
    return (await run_script(run, _FUNCTIONS + _CHECK, question, *others)).split()


async def services_on(run: Run, nodes: Collection[str]) -> Sequence[str]:
    """Return the Ceph services on these nodes, like `osd.3` and `mon.pve2`. Raises `ProfileFailed`.

    The names have to come from Ceph itself: it lists only the managers that it still counts, and its answer
    to `mon ok-to-stop` is yes as soon as one name is no monitor.
    """
    done = await run(shell(f"{_FUNCTIONS}ask node ls --format json\n"), b"")
    if done.exit_status != 0:
        raise ProfileFailed(cause(done))
    try:
        by_kind = structure(json.loads(done.stdout), dict[str, dict[str, list[str]]])
    except (ValueError, AttributeError, BaseValidationError) as exc:
        raise ProfileFailed("Ceph did not list the services of its nodes") from exc
    if not by_kind.get("mon"):
        raise ProfileFailed("Ceph did not list its monitors")
    wanted = {name.lower() for name in nodes}
    return [
        f"{kind}.{name}"
        for kind, by_host in by_kind.items()
        for host, names in by_host.items()
        if host.partition(".")[0].lower() in wanted
        for name in names
    ]


async def stop_ceph(run: Run, osds: Sequence[str]) -> None:
    """Set `noout` for the node if it has `osds`, and destroy its monitor, manager and metadata servers.

    The OSDs stay on their disks. Raises `ProfileFailed`.
    """
    await run_script(run, _FUNCTIONS + _LEAVE, *osds)


async def set_noout(run: Run, osds: Sequence[str]) -> None:
    """Set `noout` for the node if it has `osds`, so that Ceph does not move their data.

    Raises `ProfileFailed`.
    """
    await run_script(run, _FUNCTIONS + _SET_NOOUT, *osds)


def status_command() -> str:
    """Return the shell command that prints `ceph status` as JSON, with a time limit."""
    return shell(f"{_FUNCTIONS}ask status --format json\n")


def end_noout_command(node: str) -> str:
    """Return the shell command that clears `noout` for a node. It can run on any node.

    Ceph then replaces the data of OSDs that stay away.
    """
    return shell(_FUNCTIONS + _END_NOOUT, node)


async def create_daemons(run: Run, daemons: Sequence[str]) -> None:
    """Create those of a node's monitor, manager and metadata servers that are missing.

    This undoes `stop_ceph` on a system that still runs. Raises `ProfileFailed`.
    """
    await run_script(run, _CREATE_DAEMONS, *daemons)


def start_ceph(release: str, daemons: Sequence[str], repository: str) -> Callable[[Run], Awaitable[str]]:
    """Return a function that brings Ceph back on a rebuilt node, and returns the names of its OSDs.

    It installs Ceph, activates the OSDs, creates the `daemons`, waits until the OSDs are up, and clears
    `noout`.
    """

    async def start(run: Run) -> str:
        await set_sources(run)  # A repair can meet a system that an earlier release has set up.
        return await run_script(run, _FUNCTIONS + _RETURN, release, repository, *daemons)

    return start
