"""The networks that datacenter.cfg prescribes for the traffic between nodes (pve-cluster 9.1)."""

import re
from ipaddress import ip_address, ip_network
from pathlib import Path

from deploy.lab.cluster.locked_file import read_document
from deploy.lab.cluster.state import ClusterState


def options(pve: Path) -> dict[str, dict[str, str]]:
    """Return `migration` and `replication` as GET /cluster/options has them."""
    file = pve / "datacenter.cfg"
    found = re.findall(r"(?m)^(migration|replication): *(\S+)", file.read_text() if file.exists() else "")
    return {
        name: {key or "type": value for key, _, value in (part.rpartition("=") for part in text.split(","))}
        for name, text in found
    }


def migration_problem(state: ClusterState, target: str) -> str:
    """Return why `pvecm mtunnel` finds no address for a migration to this node, or nothing."""
    root = state.nodes[target].root
    if root is None or not (network := options(Path(root, "etc/pve")).get("migration", {}).get("network")):
        return ""
    machine = read_document(Path(root, ".machine.json"))
    addresses = map(ip_address, (machine["ip"], *machine["addresses"]))
    if any(address in ip_network(network, strict=False) for address in addresses):
        return ""
    return f"could not get migration ip: no IP address configured on local node for network '{network}'"
