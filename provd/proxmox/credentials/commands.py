"""Shell commands that create and remove provd's access on a node. PROVD_ROOT is a prefix, for tests."""

import json
import re
from importlib.resources import files

from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.ssh.shell import shell
from provd.system.keys import KeyPair

TOKEN_ID = "reads"  # noqa: S105  # a name
KEYS = "/etc/pve/priv/authorized_keys"

# The last line of the file may lack its line break.
ADD_KEY = f"""\
keys="${{PROVD_ROOT:-}}{KEYS}"
[ -z "$(tail -c 1 "$keys" 2>/dev/null)" ] || echo >>"$keys" || exit
grep -qsF -- "$key" "$keys" || echo "$key" >>"$keys" || exit
"""
"""A script that lets `$key` log in as root on all nodes."""

TOKENS = files(__package__).joinpath("tokens.sh").read_text()

# In /etc/pve, only renaming is atomic.
_REMOVE_OLD_KEYS = f"""\
keys="${{PROVD_ROOT:-}}{KEYS}"
if grep -s " $1\\$" "$keys" | grep -qvF -- "$key"; then
    grep -v " $1\\$" "$keys" >"$keys.provd-new"
    [ "$?" -le 1 ] && mv -f "$keys.provd-new" "$keys" || exit
fi
"""

_PRINT_TICKET = "print PVE::AccessControl::assemble_ticket($ARGV[0])"

_PRINT_HOST_KEYS = """\
echo "host keys: $(cut -d ' ' -f 1,2 "${PROVD_ROOT:-}"/etc/ssh/ssh_host_*_key.pub | tr '\\n' ,)"
"""


def add_key_command(key: KeyPair) -> str:
    """Return the command that authorizes `key` for root on all nodes, and prints the node's host keys.

    It replaces keys with the same comment, which an interrupted attempt has left.
    """
    return shell(f'key="$2"\n{_REMOVE_OLD_KEYS}{ADD_KEY}{_PRINT_HOST_KEYS}', key.comment, key.public_line)


def parse_host_keys(line: str) -> list[str]:
    """Return the lines of the node's `.pub` files, from the last line that `add_key_command` prints."""
    return [key for key in line.partition("host keys: ")[2].strip().split(",") if key]


def add_token_command(user: str, present: ApiToken | None) -> str:
    """Return the command that creates and prints an API token, as the successor of `present`.

    Without `present`, the user is created again, in case it is disabled.
    """
    if present is not None:
        return shell(f'{TOKENS}add_token "$@"', user, present.stem, present.id)
    return shell(f'{TOKENS}remove_user "$1" >/dev/null 2>&1\nadd_token "$@"', user, TOKEN_ID)


def parse_token(output: str) -> ApiToken | None:
    """Return the token that `add_token` has printed at the end of `output`, or None if there is none."""
    try:
        token = json.loads(output[output.index("{") :])
        return ApiToken.parse(Secret(f"{token['full-tokenid']}={token['value']}"))
    except ValueError, LookupError, TypeError, Invalid:
        return None


def ticket_command(user: str) -> str:
    """Return the command that prints a login ticket for `user`, valid for two hours.

    Unlike a new token, it needs no quorum.
    """
    return shell('perl -MPVE::AccessControl -e "$1" -- "$2"', _PRINT_TICKET, user)


def parse_ticket(output: str) -> Secret | None:
    """Return the ticket in the output of `ticket_command`, or None if there is none."""
    found = re.search(r"(?m)^PVE:\S+::\S+$", output)
    return Secret(found[0]) if found else None


def remove_user_command(user: str) -> str:
    """Return the command that removes a Proxmox VE user with its tokens and permissions."""
    return shell(f'{TOKENS}remove_user "$1"', user)


def remove_token_command(name: str) -> str:
    """Return the command that removes the API token USER@REALM!ID."""
    return shell(f'{TOKENS}remove_token "$@"', *name.split("!", 1))


def list_access_command(user: str) -> str:
    """Return a command to print all users as JSON, root's authorized keys and `token ID` per `user` token."""
    users = f'pveum user list --output-format json && cat "${{PROVD_ROOT:-}}{KEYS}" && echo || exit'
    tokens = 'ids="$(token_ids "$1")" || echo "unread tokens"; for id in $ids; do echo "token $id"; done'
    return shell(f"{TOKENS}{users}\n{tokens}", user)
