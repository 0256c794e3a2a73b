"""Surveys of a healthy cluster."""

from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from typing import Any

from attrs import evolve

from provd.domain.cluster.cluster import Certificate, Cluster, Node, Survey

NOW = datetime(2026, 5, 1, tzinfo=UTC)
PIN = ":".join(["AA"] * 32)


def nodes(count: int, *, away: int = 0) -> tuple[Node, ...]:
    return tuple(
        Node(name=f"pve{n}", nodeid=n, online=n <= count - away, address=ip_address(f"10.0.0.{n}"))
        for n in range(1, count + 1)
    )


def cluster(count: int = 3, *, away: int = 0, **changes: Any) -> Cluster:
    quorate = count - away >= count // 2 + 1
    return evolve(Cluster(name="lab", version=1, quorate=quorate, nodes=nodes(count, away=away)), **changes)


def survey(lab: Cluster | None, **changes: Any) -> Survey:
    ends = NOW + timedelta(days=400)
    found = Survey(
        at=NOW,
        asked="pve1 (10.0.0.1)",
        release="9.1.4",
        cluster=lab,
        guests=(),
        ha_services=(),
        ha_maintenance=frozenset(),
        ha_rules=(),
        replication=(),
        storages=(),
        ceph_nodes=frozenset(),
        certificates=tuple(
            Certificate(node=f"pve{n}", fingerprint=PIN if n == 1 else f"{n}", not_after=ends)
            for n in (1, 2, 3)
        ),
        releases={"pve1": "9.1.4", "pve2": "9.1.4"},
    )
    return evolve(found, **changes)
