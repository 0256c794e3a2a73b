"""The machines of cluster nodes, also of clusters that provd no longer manages."""

import json
from collections.abc import Iterable

from attrs import evolve

from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.recognition import NodeMachine, Recognized, recognize
from provd.domain.hosts import Host
from provd.store.baremetal import identities
from provd.store.database import Db, timestamp
from provd.store.json_columns import from_json, to_json
from provd.store.rows import from_row


def everyone(db: Db) -> list[NodeMachine]:
    """Return the machines of all known nodes, including former ones."""
    return [
        from_row(
            row,
            NodeMachine,
            addresses=tuple(json.loads(row["addresses"])),
            machine=from_json(row["machine"], Identity),
        )
        for row in db.execute("SELECT * FROM member_machines ORDER BY rowid")
    ]


def current(db: Db) -> list[NodeMachine]:
    """Return the machines of the nodes in the cluster that provd manages."""
    return [node for node in everyone(db) if not node.former]


def is_node(db: Db, host: Host) -> bool:
    """Whether the cluster last listed a node with its name that is not known to be another machine."""
    machines = (node.machine for node in current(db) if node.is_called(host.hostname))
    return any(not machine.links or machine.has(host.mac) for machine in machines)


def of_host(db: Db, host: Host) -> Recognized | None:
    """Return the node whose machine `host` is, according to what provd knows about both, or None."""
    addresses = [str(host.ip)] if host.ip is not None else []
    return recognize(everyone(db), host.hostname, host.mac, identities.get(db, host.id).known, addresses)


def put(db: Db, node: NodeMachine) -> None:
    """Store a node's machine, in place of the current node with this name."""
    db.execute(
        """INSERT OR REPLACE INTO member_machines (name, cluster, addresses, machine, read_at, former)
           VALUES (?, ?, ?, ?, ?, ?)""",
        (
            node.name,
            node.cluster,
            json.dumps(node.addresses),
            to_json(node.machine),
            timestamp(node.read_at) if node.read_at is not None else None,
            node.former,
        ),
    )


def replace_all(db: Db, nodes: Iterable[NodeMachine]) -> None:
    db.execute("DELETE FROM member_machines")
    for node in nodes:
        put(db, node)


def as_listed(db: Db, cluster: Cluster) -> list[NodeMachine]:
    """Return all known machines, updated with the nodes that `cluster` lists. Writes nothing.

    A node that it does not list is left out, unless the cluster lacks quorum. Nodes of other clusters become
    former ones.
    """
    known = everyone(db)
    ours = {
        machine.name.lower(): machine
        for machine in known
        if not machine.former
        and (machine.cluster in ("", cluster.name) or (cluster.is_standalone and cluster.node(machine.name)))
    }
    machines = [evolve(machine, former=True) for machine in known if machine not in ours.values()]
    for node in cluster.nodes:
        before = ours.pop(node.name.lower(), NodeMachine(name=node.name))
        addresses = sorted(
            {str(address) for address in (node.address, *node.links.values()) if address is not None}
        )
        machines.append(evolve(before, cluster=cluster.name, addresses=tuple(addresses)))
    # A node without quorum may not know that others have joined.
    return machines if cluster.quorate else [*machines, *ours.values()]


def mark_all_former(db: Db) -> None:
    """Mark all machines as former nodes, because provd no longer manages their cluster."""
    db.execute("UPDATE member_machines SET former = 1")


def after_erasing(db: Db, host: Host, *, joined: bool = False) -> None:
    """Forget the nodes that the machine of `host` was, because its old system is erased.

    With `joined`, record it as the node that its new system is.
    """
    replace_all(db, [node for node in everyone(db) if not node.machine.has(host.mac)])
    if joined and (machine := identities.get(db, host.id).known) is not None:
        put(db, NodeMachine(name=host.hostname, machine=machine))


def forget(db: Db, name: str) -> bool:
    """Delete the machines of the nodes with this name, and return whether there was one."""
    return db.execute("DELETE FROM member_machines WHERE name = ?", (name,)).rowcount > 0
