"""Changes the network of a host, and rolls the change back unless provd reaches the host afterwards.

Until then, the host has its old file on disk, so a reboot brings the old network back too.
"""

from collections.abc import Sequence
from shlex import quote

import trio

from provd.domain.errors import Invalid, ProfileFailed
from provd.domain.provisioning.network import Interface, Management, find_management, interfaces_file
from provd.host_os.scripts import Run, run_script
from provd.proxmox.ssh.shell import shell

TRIAL_SECONDS = 90
"""How long the host waits for provd. A switch port with spanning tree forwards nothing for 30 s."""

ATTEMPT_SECONDS = 10.0
"""Time limit for one attempt to reach the host: without a network, it does not refuse connections."""

NETWORK_IN_USE = (
    "a wrong network could cost the cluster its quorum, and HA would reset nodes: migrate the HA "
    "services of this node away and bring all nodes online, or change the network yourself"
)

_PATHS = 'conf="${PROVD_ROOT:-}/etc/network/interfaces" d="${PROVD_ROOT:-}/run/provd-network"\n'

# Either provd or the host moves interfaces.provd-new away, and so decides which network stays. `ifreload`
# compares with the state that it has left last time, so it takes its own changes back. On a busy host, it can
# use the index of the old bridge for the new one ("No such device"): its next run looks the index up again.
_TRIAL = f"""\
{_PATHS}
reload() {{ ifreload -a || ifreload -a; }}
cp -p "$conf" "$conf.provd-old" && cp "$conf.provd-new" "$conf.provd-try" && mv -f "$conf.provd-try" "$conf"
reload
status=$?
exist() {{ for name; do ip link show dev "$name" >/dev/null || return; done; }}
if [ $# = 0 ]; then
    exist $(grep "^iface" "$conf" | cut -d " " -f 2) || status=1 # ifreload skips those that do not exist
elif [ "$status" != 0 ] && ifquery -a >/dev/null && exist "$@"; then
    status=0
fi
mv -f "$conf.provd-old" "$conf"
if [ "$status" = 0 ]; then
    : >"$d/applied"
    while [ -e "$conf.provd-new" ] && [ "$seconds" -gt 0 ]; do
        sleep 1
        seconds=$((seconds - 1))
    done
    why="provd could not reach the host with the new network"
else
    why="$(grep -E "^(error|Device)" "$d/log" | sort -u | tr "\\n" " ")"
fi
mv "$conf.provd-new" "$conf.provd-rejected" || exit 0
reload
echo "$why" >"$d/undone"
"""

# If provd was restarted, the trial may still run.
_START = f"""\
{_PATHS}
while [ -e "$d/pid" ] && kill -0 "$(cat "$d/pid")" 2>/dev/null; do
    [ ! -e "$conf.provd-new" ] || exit 0
    sleep 1
done
rm -rf "$d" && mkdir -p -m 700 "$d" && cat >"$d/wanted" || exit
cmp -s "$d/wanted" "$conf" && echo unchanged && exit
rm -f "$conf.provd-rejected" && cp "$d/wanted" "$conf.provd-new" || exit
cd /
export seconds="$1"
shift
setsid sh -c {quote(_TRIAL)} provd "$@" >"$d/log" 2>&1 </dev/null &
echo $! >"$d/pid"
"""

_FAIL_IF_UNDONE = _PATHS + '[ ! -e "$d/undone" ] || { cat "$d/undone" >&2; exit 1; }'

_KEEP = f"""\
{_FAIL_IF_UNDONE}
[ -e "$d/applied" ] || exit 0
mv "$conf.provd-new" "$conf" 2>/dev/null || [ ! -e "$conf.provd-rejected" ] || exit 0
echo kept
"""


_READ = 'cat "${PROVD_ROOT:-}/etc/network/interfaces"'


async def read_management(run: Run) -> Management:
    """Read the management address and gateway from the host's /etc/network/interfaces.

    Raises `ProfileFailed` if the file has none.
    """
    done = await run(shell(_READ))
    try:
        return find_management(done.stdout)
    except Invalid as exc:
        raise ProfileFailed(str(exc)) from exc


async def check_network(run: Run, interfaces: Sequence[Interface]) -> str:
    """Verify that the host's network file already matches `interfaces`, and return an empty text.

    It changes nothing. Raises `ProfileFailed` if `set_up_network` would change the file.
    """
    present = (await run(shell(_READ))).stdout
    management = await read_management(run)
    try:
        if present == interfaces_file(interfaces, management):
            return ""
    except Invalid as exc:
        raise ProfileFailed(str(exc)) from exc
    raise ProfileFailed(NETWORK_IN_USE)


async def set_up_network(run: Run, interfaces: Sequence[Interface], *, seconds: int = TRIAL_SECONDS) -> str:
    """Apply the network of a profile, with a rollback unless provd reaches the host within `seconds`.

    Returns the names of the interfaces, or an empty text if nothing had to change. Raises `ProfileFailed`.
    """
    try:
        wanted = interfaces_file(interfaces, await read_management(run))
    except Invalid as exc:
        raise ProfileFailed(str(exc)) from exc
    changed = await try_network(run, wanted.encode(), seconds=seconds)
    return ", ".join(interface.name for interface in interfaces) if changed else ""


async def try_network(
    run: Run,
    wanted: bytes,
    *,
    sufficient: Sequence[str] = (),
    there: Run | None = None,
    seconds: int = TRIAL_SECONDS,
) -> bool:
    """Apply `wanted` as /etc/network/interfaces, and keep it only if provd then reaches the host.

    Returns whether the file was different. Raises `ProfileFailed` if the host has rolled it back, which it
    does after `seconds`.

    A file that has worked before can have harmless errors, such as a removed NIC. With `sufficient`, errors
    count only if one of these interfaces is missing. If the file has another address, `there` reaches the
    host only at that one, and `run` at both.
    """
    if await run_script(run, _START, str(seconds), *sufficient, stdin=wanted):
        return False
    while True:
        # Each command has a connection of its own. So provd reaches the host if one arrives afterwards.
        with trio.move_on_after(ATTEMPT_SECONDS):
            if await run_script(there or run, _KEEP):
                return True
        if there is not None:
            with trio.move_on_after(2 * ATTEMPT_SECONDS):
                await run_script(run, _FAIL_IF_UNDONE)
        await trio.sleep(1)
