"""Shell commands that create and remove provd's access on a member. PROVD_ROOT is a prefix, for tests."""

import json

from provd.cluster.credentials.api_token import ApiToken
from provd.cluster.ssh.shell import shell
from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret
from provd.system.keys import KeyPair

TOKEN_ID = "reads"  # noqa: S105  # a name
KEYS = "/etc/pve/priv/authorized_keys"

# The last line of the file may lack its line break.
ADD_KEY = f"""\
keys="${{PROVD_ROOT:-}}{KEYS}"
[ -z "$(tail -c 1 "$keys" 2>/dev/null)" ] || echo >>"$keys" || exit
grep -qsF -- "$key" "$keys" || echo "$key" >>"$keys" || exit
"""
"""Lets `$key` log in as root on all members."""

# The value of a token cannot be read a second time, so the user is created again, which deletes the token.
ADD_TOKEN = f"""\
pveum user delete "$user" >/dev/null 2>&1
pveum user add "$user" --comment "provd, reads the state of the cluster" >&2 \\
    && pveum acl modify / --users "$user" --roles PVEAuditor >&2 \\
    && pveum user token add "$user" {TOKEN_ID} --privsep 0 --output-format json
"""  # a script
"""Creates `$user` with an API token that only reads, and prints the token."""

# In /etc/pve, only renaming is atomic.
_REMOVE_OLD_KEYS = f"""\
keys="${{PROVD_ROOT:-}}{KEYS}"
if grep -s " $1\\$" "$keys" | grep -qvF -- "$key"; then
    grep -v " $1\\$" "$keys" >"$keys.provd-new"
    [ "$?" -le 1 ] && mv -f "$keys.provd-new" "$keys" || exit
fi
"""

_PRINT_HOST_KEYS = """\
echo "host keys: $(cut -d ' ' -f 1,2 "${PROVD_ROOT:-}"/etc/ssh/ssh_host_*_key.pub | tr '\\n' ,)"
"""


def add_key_command(key: KeyPair) -> str:
    """Replace keys with the same comment, which an interrupted attempt has left. Prints the host keys."""
    return shell(f'key="$2"\n{_REMOVE_OLD_KEYS}{ADD_KEY}{_PRINT_HOST_KEYS}', key.comment, key.public_line)


def parse_host_keys(line: str) -> list[str]:
    """The lines of the member's `.pub` files, from the last line of `add_key_command`."""
    return [key for key in line.partition("host keys: ")[2].strip().split(",") if key]


def add_token_command(user: str) -> str:
    return shell(f'user="$1"\n{ADD_TOKEN}', user)


def parse_token(output: str) -> ApiToken | None:
    """The token that `ADD_TOKEN` has printed at the end of `output`."""
    try:
        token = json.loads(output[output.index("{") :])
        return ApiToken.parse(Secret(f"{token['full-tokenid']}={token['value']}"))
    except (ValueError, LookupError, TypeError, Invalid):
        return None


def remove_user_command(user: str) -> str:
    """Also removes its permissions. The token goes first, or its secret would stay in priv/token.cfg."""
    return shell(f'pveum user token remove "$1" {TOKEN_ID} 2>/dev/null; pveum user delete "$1"', user)
