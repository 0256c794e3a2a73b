"""A shell script for the first host of a new cluster. PROVD_ROOT is a prefix for paths, for tests."""

import re
from collections.abc import Sequence

from attrs import frozen

from provd.domain.errors import JoinFailed
from provd.domain.hosts import IPAddress
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.credentials.commands import ADD_KEY, TOKEN_ID, TOKENS, parse_token
from provd.proxmox.ssh.shell import shell
from provd.system.keys import KeyPair

USER = "provd@pve"

# It can run again after a lost connection.
# /etc/pve stays read-only for some seconds after corosync has quorum. `pvecm updatecerts` waits for that.
_CREATE = f"""\
{TOKENS}r="${{PROVD_ROOT:-}}" key="$1"
shift
if [ -n "$1" ]; then
    [ -e "$r/etc/pve/corosync.conf" ] || pvecm create "$@" >&2 || exit
    systemctl start corosync || exit
fi
pvecm updatecerts >&2 || exit
{ADD_KEY}openssl x509 -noout -fingerprint -sha256 -in "$r/etc/pve/local/pve-ssl.pem" || exit
add_token {USER} {TOKEN_ID}
"""


@frozen(kw_only=True)
class NewCluster:
    """What provd needs to reach a new cluster: the first node's fingerprint, and an API token."""

    fingerprint: str
    token: ApiToken


def create_command(name: str, addresses: Sequence[IPAddress], key: KeyPair) -> str:
    """Return the shell command that creates the cluster, and installs `key` and a read-only API token.

    `addresses` are those of the host's corosync links. Without a name, the host stays standalone.
    """
    links = [word for number, address in enumerate(addresses) for word in (f"--link{number}", str(address))]
    return shell(_CREATE, key.public_line, name, *links)


def parse_created(output: str) -> NewCluster:
    """Return the fingerprint and API token that `create_command` has printed.

    Raises `JoinFailed` if one is missing.
    """
    fingerprint = re.search(r"=((?:[0-9A-F]{2}:){31}[0-9A-F]{2})$", output, re.MULTILINE)
    token = parse_token(output)
    if fingerprint is None or token is None:
        raise JoinFailed("the new cluster reported no certificate or no API token")
    return NewCluster(fingerprint=fingerprint[1], token=token)
