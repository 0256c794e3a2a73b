"""The machines of cluster members, also of clusters that provd no longer manages."""

import json
from collections.abc import Iterable

from attrs import evolve

from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.recognition import NodeMachine, Recognized, recognize
from provd.domain.hosts import Host
from provd.store.baremetal import identities
from provd.store.database import Db, moment, timestamp
from provd.store.json_columns import from_json, to_json


def everyone(db: Db) -> list[NodeMachine]:
    return [
        NodeMachine(
            name=row["name"],
            cluster=row["cluster"],
            addresses=tuple(json.loads(row["addresses"])),
            machine=from_json(row["machine"], Identity),
            read_at=moment(row["read_at"]) if row["read_at"] is not None else None,
            former=bool(row["former"]),
        )
        for row in db.execute("SELECT * FROM member_machines ORDER BY rowid")
    ]


def current(db: Db) -> list[NodeMachine]:
    """Those of the cluster that provd manages."""
    return [one for one in everyone(db) if not one.former]


def is_member(db: Db, host: Host) -> bool:
    """Whether the cluster last listed a node with its name that is not known to be another machine."""
    machines = (one.machine for one in current(db) if one.is_called(host.hostname))
    return any(not one.links or one.has(host.mac) for one in machines)


def of_host(db: Db, host: Host) -> Recognized | None:
    """The member whose machine `host` is, according to what provd knows about both."""
    addresses = [str(host.ip)] if host.ip is not None else []
    return recognize(everyone(db), host.hostname, host.mac, identities.get(db, host.id).known, addresses)


def put(db: Db, member: NodeMachine) -> None:
    """Replaces the current member with this name."""
    db.execute(
        """INSERT OR REPLACE INTO member_machines (name, cluster, addresses, machine, read_at, former)
           VALUES (?, ?, ?, ?, ?, ?)""",
        (
            member.name,
            member.cluster,
            json.dumps(member.addresses),
            to_json(member.machine),
            timestamp(member.read_at) if member.read_at is not None else None,
            member.former,
        ),
    )


def replace_all(db: Db, members: Iterable[NodeMachine]) -> None:
    db.execute("DELETE FROM member_machines")
    for member in members:
        put(db, member)


def as_listed(db: Db, cluster: Cluster) -> list[NodeMachine]:
    """All machines, updated with the members that `cluster` lists. Writes nothing."""
    known = everyone(db)
    ours = {one.name.lower(): one for one in known if not one.former and one.cluster in ("", cluster.name)}
    found = [evolve(one, former=True) for one in known if one not in ours.values()]
    for node in cluster.nodes:
        before = ours.pop(node.name.lower(), NodeMachine(name=node.name))
        addresses = sorted({str(one) for one in (node.address, *node.links.values()) if one is not None})
        found.append(evolve(before, cluster=cluster.name, addresses=tuple(addresses)))
    # A member without quorum may not know that others have joined.
    return found if cluster.quorate else [*found, *ours.values()]


def retire(db: Db) -> None:
    """provd no longer manages the cluster."""
    db.execute("UPDATE member_machines SET former = 1")


def after_erasing(db: Db, host: Host, *, joined: bool = False) -> None:
    """The machine of `host` no longer has its old system. `joined`: the new one is a member."""
    replace_all(db, [one for one in everyone(db) if not one.machine.has(host.mac)])
    if joined and (machine := identities.get(db, host.id).known) is not None:
        put(db, NodeMachine(name=host.hostname, machine=machine))


def forget(db: Db, name: str) -> bool:
    """Whether there was such a member."""
    return db.execute("DELETE FROM member_machines WHERE name = ?", (name,)).rowcount > 0
