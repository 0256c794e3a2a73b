"""Asks a node over SSH which certificate its API serves. Its pinned host key vouches for the answer."""

import re

from provd.domain.errors import ClusterFailed
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

_READ = """\
cd "${PROVD_ROOT:-}/etc/pve/local" || exit
file=pve-ssl.pem
[ ! -e pveproxy-ssl.pem ] || file=pveproxy-ssl.pem
openssl x509 -noout -fingerprint -sha256 -in "$file"
"""

COMMAND = shell(_READ)


def parse_fingerprint(done: Completed) -> str:
    """Return the SHA-256 fingerprint that `COMMAND` has printed. Raises `ClusterFailed`."""
    found = re.search(r"(?m)=((?:[0-9A-F]{2}:){31}[0-9A-F]{2})$", done.stdout)
    if done.exit_status != 0 or found is None:
        raise ClusterFailed(f"its certificate could not be read: {done.last_lines}")
    return found[1]
