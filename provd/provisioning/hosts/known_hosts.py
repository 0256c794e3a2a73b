"""The pinned SSH host keys in the format of OpenSSH's `known_hosts`, for the owner's own tools."""

import re
from collections.abc import Iterable, Iterator

from provd.baremetal.installer.plan import domain_of
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.store import hosts
from provd.store.cluster import node_machines, nodes, way_back
from provd.store.database import Db

HEADING = "\n# The SSH host keys that provd has pinned"
"""It begins with a line break, because the file to which it is appended may not end with one."""
_LITERAL_NAME = re.compile(r"[\w.:-]+", re.ASCII)
"""A name or address that is no pattern for ssh."""


def known_hosts(db: Db, config: Config, server_types: ServerTypes) -> str:
    """Return the keys of all hosts and nodes, each under its name, full name and addresses.

    A host gets only a comment until its installation is complete: nobody may have confirmed its machine yet.
    """
    lines = [HEADING]
    current = {machine.name.lower() for machine in node_machines.current(db)}
    nodes_by_name = {node.name.lower(): node for node in nodes.everyone(db) if node.name.lower() in current}
    for host in hosts.everyone(db):
        node = nodes_by_name.pop(host.hostname, None) if node_machines.is_node(db, host) else None
        domain = domain_of(config, server_types.current.get(host.server_type), host)
        names = [host.hostname, f"{host.hostname}.{domain}", str(host.ip or "")]
        keys = hosts.host_keys(db, host.id)
        if keys and not way_back.has_known_system(db, host):
            lines.append(f"# {host.hostname} is left out, because it is not ready")
            continue
        if node is not None:
            names.append(node.address)
            keys = keys or node.ssh_host_keys
        lines += _entries(names, keys, config.ssh.port)
    for name, node in nodes_by_name.items():
        lines += _entries([name, node.address], node.ssh_host_keys, config.ssh.port)
    return "".join(f"{line}\n" for line in lines)


def _entries(names: Iterable[str], keys: Iterable[str], port: int) -> Iterator[str]:
    literal = [name for name in dict.fromkeys(names) if _LITERAL_NAME.fullmatch(name)]
    with_port = [f"[{name}]:{port}" for name in literal if port != 22]
    for key in keys:
        yield " ".join([",".join(literal + with_port), *key.split()[:2]])
