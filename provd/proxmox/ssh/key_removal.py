"""Remove the operation's temporary SSH key from a host, and verify that the host refuses it."""

import re
from contextlib import suppress

from attrs import evolve

from provd.domain.activity import Event
from provd.domain.errors import Invalid, JoinFailed
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.host import HostSsh
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import AuthRefused, Session

_KEY_BODY = re.compile(r"[A-Za-z0-9+/]{40,}={0,2}")

# The first-boot script writes the key to authorized_keys2. Keys in the other files can reach every node: PVE
# moves authorized_keys to /etc/pve and replaces it by a link, and merges regular files and old .org files
# into the cluster's keys.
_KEY_FILES = """\
/root/.ssh/authorized_keys2 /root/.ssh/authorized_keys /root/.ssh/authorized_keys.org \
/etc/pve/priv/authorized_keys"""

# Replace the target of the link, not the link itself: PVE would merge a regular file into the cluster's keys.
# In /etc/pve, only renaming is atomic.
_REMOVE_KEY = f"""\
umask 077
status=0
for file in {_KEY_FILES}; do
    file="${{PROVD_ROOT:-}}$file"
    grep -qsF -- "$1" "$file" || continue
    target="$(readlink -f -- "$file")" && [ -n "$target" ] || {{ status=1; continue; }}
    grep -vF -- "$1" "$target" >"$target.provd-new"
    [ "$?" -le 1 ] || {{ status=1; rm -f -- "$target.provd-new"; continue; }}
    case "$file" in
        *2 | *.org)
            if [ ! -s "$target.provd-new" ]; then
                rm -f -- "$target.provd-new" "$target" || status=1
                continue
            fi
            ;;
    esac
    mv -f -- "$target.provd-new" "$target" || status=1
done
exit "$status"
"""

# grep exits with 2 for unreadable files, for example if the link's target in /etc/pve is not mounted.
_FIND_KEY = f"""\
for file in {_KEY_FILES}; do
    path="${{PROVD_ROOT:-}}$file"
    [ -e "$path" ] || [ -L "$path" ] || continue
    grep -qsF -- "$1" "$path"
    [ "$?" -eq 1 ] || echo "$file"
done
"""


async def remove_and_verify(context: OperationContext, ssh: HostSsh) -> None:
    """Remove the temporary key from the host, and verify that the host refuses it.

    It retries until both are done, also after a reboot of the host. The caller sets the deadline. Raises
    `JoinFailed` if the key cannot be removed.
    """

    async def remove(session: Session) -> None:
        """Remove the key from the host's files. Raises `JoinFailed` unless it is verifiably gone."""
        await session.run(remove_key_command(ssh.key.body))
        found = await session.run(find_key_command(ssh.key.body))
        if found.exit_status != 0:
            raise JoinFailed(f"provd could not verify that its temporary key is gone: {found.last_lines}")
        if files := found.stdout.split():
            raise JoinFailed(
                f"{context.operation.hostname} is ready, but provd's temporary key is still in "
                f"{', '.join(files)}: remove the line that contains {ssh.key.body[:24]}… there"
            )

    async def log_in(session: Session) -> None:
        """Raise `JoinFailed`, because a login with the removed key has succeeded."""
        raise JoinFailed(f"{context.operation.hostname} is ready, but still accepts provd's temporary key")

    ssh = evolve(ssh, key_expires=None)  # an expired key is no problem here
    with suppress(AuthRefused):  # removed before provd was restarted
        await ssh.run(context, remove)
        try:
            await ssh.run(context, log_in)
        except AuthRefused:
            await context.report(Event.KEY_REMOVED, "temporary SSH key removed and verified")


def remove_key_command(key_body: str) -> str:
    """Return the command that removes a key from all of root's key files. It exits with 1 if one cannot be
    changed.

    `key_body` is the base64 part of the public key. Raises `Invalid`.
    """
    return shell(_REMOVE_KEY, _key(key_body))


def find_key_command(key_body: str) -> str:
    """Return the command that prints each of root's key files that contains the key or is unreadable."""
    return shell(_FIND_KEY, _key(key_body))


def _key(body: str) -> str:
    """Return `body` if it looks like the base64 part of a public key. Raises `Invalid` otherwise."""
    if _KEY_BODY.fullmatch(body) is None:
        raise Invalid("this is not the base64 body of a public key", "key_body")
    return body
