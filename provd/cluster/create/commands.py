"""A shell script for the first host of a new cluster. PROVD_ROOT is a prefix for paths, for tests."""

import json
import re
from collections.abc import Sequence

from attrs import frozen

from provd.cluster.credentials.api_token import ApiToken
from provd.cluster.ssh.shell import shell
from provd.domain.errors import JoinFailed
from provd.domain.hosts import IPAddress
from provd.domain.text.secrets import Secret
from provd.system.keys import KeyPair

USER = "provd@pve"

# It can run again after a lost connection. The value of a token cannot be read a second time, so the user is
# created again, which deletes the former token.
# /etc/pve stays read-only for some seconds after corosync has quorum. `pvecm updatecerts` waits for that.
_CREATE = f"""\
r="${{PROVD_ROOT:-}}" key="$1"
shift
[ -e "$r/etc/pve/corosync.conf" ] || pvecm create "$@" >&2 || exit
systemctl start corosync && pvecm updatecerts >&2 || exit
keys="$r/etc/pve/priv/authorized_keys"
grep -qsF -- "$key" "$keys" || echo "$key" >>"$keys" || exit
pveum user delete {USER} >/dev/null 2>&1
pveum user add {USER} --comment "provd, reads the state of the cluster" >&2 \\
    && pveum acl modify / --users {USER} --roles PVEAuditor >&2 \\
    && openssl x509 -noout -fingerprint -sha256 -in "$r/etc/pve/local/pve-ssl.pem" \\
    && pveum user token add {USER} reads --privsep 0 --output-format json
"""


@frozen(kw_only=True)
class NewCluster:
    fingerprint: str
    token: ApiToken


def create_command(name: str, addresses: Sequence[IPAddress], key: KeyPair) -> str:
    """Create the cluster, and give provd access to it by `key` and an API token that only reads.

    `addresses` are those of the host's corosync links.
    """
    links = [word for number, address in enumerate(addresses) for word in (f"--link{number}", str(address))]
    return shell(_CREATE, key.public_line, name, *links)


def parse_created(output: str) -> NewCluster:
    """Raises `JoinFailed`."""
    fingerprint = re.search(r"=((?:[0-9A-F]{2}:){31}[0-9A-F]{2})$", output, re.MULTILINE)
    try:
        token = json.loads(output[output.index("{") :])
        line = Secret(f"{token['full-tokenid']}={token['value']}")
    except (ValueError, LookupError, TypeError):
        line = None
    if fingerprint is None or line is None:
        raise JoinFailed("the new cluster reported no certificate or no API token")
    return NewCluster(fingerprint=fingerprint[1], token=ApiToken.parse(line))
