"""Reads the addresses of a host, and those of the host names in corosync.conf.

Corosync does not start unless it can resolve all of these names, which are often only in /etc/hosts.
"""

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_interface

from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.links import ip_or_none, link_names
from provd.domain.errors import ClusterFailed, JoinFailed
from provd.domain.hosts import IPAddress
from provd.domain.provisioning.network import IPInterface
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import output_of
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Session

# The result is one line, because the web shell returns only the last one.
_RESOLVE = """\
order="ahostsv4 ahostsv6"
! grep -qs "ip_version: *ipv6" "${PROVD_ROOT:-}/etc/corosync/corosync.conf" || order="ahostsv6 ahostsv4"
for name; do
    address="$(for kind in $order; do getent "$kind" "$name" && break; done | sed -n "1s/ .*//p")"
    printf " %s=%s" "$name" "${address#::ffff:}"
done
echo
"""

_ADD_NAME = """\
getent ahosts "$2" | cut -d " " -f 1 | grep -qxF "$1" && exit
printf '\\n%s %s\\n' "$1" "$2" >>"${PROVD_ROOT:-}/etc/hosts"
"""


async def read_addresses(session: Session) -> Sequence[IPInterface]:
    """Return the host's global and site-local IP addresses with their prefixes. Raises `ClusterFailed`."""
    output = await output_of(session.run, shell("ip -o address"))
    addresses = []
    for text in re.findall(r" inet6? (\S+) .*scope (?:global|site)", output):
        with suppress(ValueError):
            addresses.append(ip_interface(text))
    return addresses


async def resolve_names(
    admin: ClusterAdmin, cluster: Cluster, hostname: str, password: Secret | None
) -> Mapping[str, IPAddress]:
    """Return the IP address of each host name in the other nodes' corosync links, as one of them resolves it.

    Raises `ClusterFailed` if a name has none.
    """
    names = link_names(cluster.without_node(hostname))
    if not names:
        return {}
    done = await admin.run_in_any_shell(shell(_RESOLVE, *names), avoid=hostname, password=password)
    answers = dict(word.partition("=")[::2] for word in done.stdout.split())
    resolved = {name: address for name in names if (address := ip_or_none(answers.get(name, "")))}
    if missing := [name for name in names if name not in resolved]:
        raise ClusterFailed(f"a node cannot resolve {', '.join(missing)} from corosync.conf")
    return resolved


async def add_names(session: Session, names: Mapping[str, IPAddress]) -> None:
    """Add each name to the host's /etc/hosts, unless it resolves to that address already.

    Raises `JoinFailed`.
    """
    for name, address in names.items():
        done = await session.run(shell(_ADD_NAME, str(address), name))
        if done.exit_status != 0:
            raise JoinFailed(f"{name} could not be added to /etc/hosts: {one_line(done.stderr)}")
