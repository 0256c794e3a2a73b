"""Gives the cluster a new corosync key. A removed node that has the old one could still get back in.

Corosync reads /etc/corosync/authkey when one node tells all to reload, and they switch together. A node with
another file drops out then. So the files are exchanged only after each node has received the new one.
"""

import re
import secrets
from base64 import b64encode
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AsyncExitStack
from importlib.resources import files

import trio

from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.quorum import regain_quorum_command
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Session

KEY_BYTES = 256
PREPARE_SECONDS = 60.0
SWITCH_SECONDS = 15.0

_KEY = 'key="${PROVD_ROOT:-}/etc/corosync/authkey"\numask 277\n'

_RECEIVE = f"""{_KEY}\
IFS= read -r new && rm -f "$key.provd-new" && echo "$new" | base64 -d >"$key.provd-new" || exit
[ "$(wc -c <"$key.provd-new")" -ge 128 ] || {{ echo "the key is incomplete" >&2; exit 1; }}
sync "$key.provd-new"
"""

# After an interrupted attempt, the backup still has the key that corosync uses.
_EXCHANGE = f"""{_KEY}\
[ -e "$key.provd-old" ] || ln "$key" "$key.provd-old" || exit
mv -f "$key.provd-new" "$key" && sync "${{key%/*}}"
"""
_REVERT = f"""{_KEY}\
rm -f "$key.provd-new"
[ ! -e "$key.provd-old" ] || [ "$key.provd-old" -ef "$key" ] || mv -f "$key.provd-old" "$key" || exit
rm -f "$key.provd-old"
"""
_DISCARD = f'{_KEY}rm -f "$key.provd-new"\n'
_FINISH = f'{_KEY}rm -f "$key.provd-old"\n'
_RELOAD = files(__package__).joinpath("reload.sh").read_text()

_READ = f"""{_KEY}\
base64 -w 0 "$key" && echo && base64 -w 0 "${{PROVD_ROOT:-}}/etc/pve/corosync.conf"
"""

# Corosync also ends if it has missed a change of corosync.conf. A disabled old system stays disabled.
_CATCH_UP = f"""{_RECEIVE}\
conf="${{key%/*}}/corosync.conf"
IFS= read -r text && (umask 022 && echo "$text" | base64 -d >"$conf.provd-new") || exit
mv -f "$conf.provd-new" "$conf" || exit
[ -e "$key" ] || [ ! -e "$key.disarmed-by-provd" ] || exec mv -f "$key.provd-new" "$key.disarmed-by-provd"
mv -f "$key.provd-new" "$key" && systemctl restart corosync
"""


class KeyUnchanged(ClusterFailed):
    """The exchange has failed, and each node has its old key again."""


def reload_command(cluster: Cluster) -> str:
    """Build the command that makes corosync load its key without losing the quorum."""
    return shell(_RELOAD, *(regain_quorum_command(cluster).split() if cluster.spare_votes() < 0 else ()))


async def renew_key(
    admin: ClusterAdmin, cluster: Cluster, before_switch: Callable[[], Awaitable[str]]
) -> None:
    """Give all online nodes a new key. The caller holds the membership lock. Raises `ClusterFailed`.

    `before_switch` runs after the logins, which can take a minute. It returns why the key must stay.
    """
    line = b64encode(secrets.token_bytes(KEY_BYTES)) + b"\n"
    async with AsyncExitStack() as stack:
        sessions: dict[str, Session] = {}
        with trio.move_on_after(PREPARE_SECONDS) as preparing:
            for name in (node.name for node in cluster.nodes if node.online):
                try:
                    sessions[name] = await stack.enter_async_context(admin.open_node(name))
                except SshFailed as exc:
                    raise ClusterFailed(f"{name} cannot get a new corosync key: {exc}") from exc
                await _run(name, sessions[name], _RECEIVE, line)
        if preparing.cancelled_caught:
            raise ClusterFailed(f"the nodes did not get a new corosync key within {PREPARE_SECONDS:.0f} s")
        if obstacle := await before_switch():
            await _on_all(sessions, _DISCARD)
            raise ClusterFailed(obstacle)
        await _switch(sessions, reload_command(cluster))


async def _switch(sessions: Mapping[str, Session], reload: str) -> None:
    """Put the received key in place on all nodes, reload corosync, and delete the old key.

    If the exchange fails, it is reverted, and `KeyUnchanged` is raised. Other failures raise `ClusterFailed`.
    A cancellation waits, so that it does not leave the nodes with different files.
    """
    if problem := await _on_all(sessions, _EXCHANGE):
        message = f"the corosync key was not changed: {problem}"
        if left := await _on_all(sessions, _REVERT):
            advice = f"Make /etc/corosync/authkey the same on all nodes before corosync reloads: {left}"
            raise ClusterFailed(message, advice=[advice])
        raise KeyUnchanged(message)
    first = next(iter(sessions))
    if problem := await _on_all({first: sessions[first]}, reload):
        raise ClusterFailed(f"all nodes have the new key, but corosync may not have loaded it: {problem}")
    if problem := await _on_all(sessions, _FINISH):
        raise ClusterFailed(f"corosync has the new key, but a copy of the old one is left: {problem}")


async def _on_all(sessions: Mapping[str, Session], script: str) -> str:
    """Run a script on all nodes at once, shielded from cancellation, and return their errors as one text."""
    problems = {name: f"{name} did not answer in time" for name in sessions}

    async def run(name: str) -> None:
        """Run the script on one node, and record its error or clear its entry in `problems`."""
        try:
            await _run(name, sessions[name], script)
            del problems[name]
        except ClusterFailed as exc:
            problems[name] = str(exc)

    with trio.move_on_after(SWITCH_SECONDS, shield=True):
        async with trio.open_nursery() as nursery:
            for name in sessions:
                nursery.start_soon(run, name)
    return "; ".join(problems.values())


async def read_conf(admin: ClusterAdmin, *, avoid: str) -> str:
    """Return the text of corosync.conf from a node other than `avoid`. Raises `ClusterFailed`."""
    return (await admin.run(shell('cat "${PROVD_ROOT:-}/etc/corosync/corosync.conf"'), avoid=avoid)).stdout


async def uses_key(admin: ClusterAdmin, *, avoid: str) -> bool:
    """Whether corosync authenticates its messages (corosync.conf(5)). Raises `ClusterFailed`."""
    conf = await read_conf(admin, avoid=avoid)
    totem = dict(re.findall(r"(?m)^\s*(secauth|crypto_hash): *(\S+)", conf))
    return totem["crypto_hash"] != "none" if "crypto_hash" in totem else totem.get("secauth") == "on"


async def catch_up(admin: ClusterAdmin, name: str) -> None:
    """Copy the corosync key and configuration to a node that was offline, and restart its corosync.

    Raises `ClusterFailed`.
    """
    encoded = "\n".join((await admin.run(shell(_READ), avoid=name)).stdout.split())
    try:
        with trio.fail_after(PREPARE_SECONDS):
            async with admin.open_node(name) as session:
                await _run(name, session, _CATCH_UP, f"{encoded}\n".encode())
    except (SshFailed, trio.TooSlowError) as exc:
        raise ClusterFailed(f"{name}: {str(exc) or 'it does not answer'}") from exc


async def _run(name: str, session: Session, script: str, stdin: bytes = b"") -> None:
    """Run a shell script in a node's SSH session. Raises `ClusterFailed` with the node's name if it fails."""
    try:
        done = await session.run(shell(script), stdin)
    except SshFailed as exc:
        raise ClusterFailed(f"{name}: {exc}") from exc
    if done.exit_status != 0:
        raise ClusterFailed(f"{name}: {one_line(done.stderr.strip()) or f'exit status {done.exit_status}'}")
