"""Asks a node which services it uses, and a guest for its addresses. Errors are `ClusterFailed`."""

import re
from collections.abc import Collection
from importlib.resources import files
from urllib.parse import quote

from attrs import evolve

from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.guests.infrastructure_guests import InfrastructureRole, Service, canonical_ip
from provd.host_os.apt.replies import named_facts
from provd.host_os.restore.mounts import unescape
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import rows
from provd.proxmox.read.guests import Run
from provd.proxmox.read.node import services as uses
from provd.proxmox.ssh.shell import shell

_SCRIPT = files(__package__).joinpath("probe.sh").read_text()
_INTERNAL_NIC = re.compile(r"lo\d*$|Loopback|docker|br-[0-9a-f]{12}|virbr|veth|podman")
"""The names of loopback and container interfaces. Many machines have the same addresses on these."""
MOST_ADDRESSES = 200
"""The limit for the addresses of one guest, which can report anything."""


async def read_services(run: Run, node: str, storages: Collection[Storage]) -> list[Service]:
    """Return the network services that a node uses according to its settings and mounts, with their addresses
    and the routers on the way.
    """
    facts = named_facts(await run(shell(_SCRIPT)))
    mounts = [
        (source, unescape(path)) for source, _, path in (line.partition(" ") for line in facts["mount"])
    ]
    return await locate(run, node, uses.of_node(node, "\n".join(facts["setting"]), mounts, storages))


async def locate(run: Run, node: str, services: Collection[Service]) -> list[Service]:
    """Return the services with their IP and MAC addresses as the node sees them, followed by the routers on
    the way to them.
    """
    if not services:
        return []
    facts = named_facts(await run(shell(_SCRIPT, *sorted({service.host for service in services}))))

    def values(fact: str, subject: str) -> list[str]:
        """Return the sorted values that the script printed for this fact about a host or address."""
        return sorted(line.partition(" ")[2] for line in facts[fact] if line.startswith(f"{subject} "))

    def located(service: Service) -> Service:
        """Return the service with resolved addresses, MACs or else router, and whether it needs DNS."""
        service = evolve(
            service, resolved=frozenset(map(canonical_ip, values("address", service.host))) - {""}
        )
        macs = frozenset(mac for address in service.addresses for mac in values("mac", address))
        via = "" if macs else min(values("via", service.host), default="")
        return evolve(service, macs=macs, via=via, needs_dns=service.host in facts["dns"])

    routers = sorted({line.partition(" ")[2] for line in facts["via"]})
    on_the_way = [
        Service(role=InfrastructureRole.GATEWAY, host=router, node=node.lower()) for router in routers
    ]
    return [located(service) for service in dict.fromkeys((*services, *on_the_way))]


async def read_addresses(api: ApiClient, guest: Guest) -> frozenset[str]:
    """Return the MAC and IP addresses of a running container, or of a virtual machine with a guest agent."""
    question = "interfaces" if guest.kind == "lxc" else "agent/network-get-interfaces"
    path = f"/nodes/{quote(guest.node, safe='')}/{guest.kind}/{guest.vmid}/{question}"
    data = await api.get(path)
    found = list[object]()
    for nic in rows(data.get("result") if isinstance(data, dict) else data, path):
        if not _INTERNAL_NIC.match(str(nic.get("name"))):
            found += [nic.get(key) for key in ("hardware-address", "hwaddr", "inet", "inet6")]
            found += [entry.get("ip-address") for entry in rows(nic.get("ip-addresses", []), path)]
    texts = [value.lower().partition("/")[0] for value in found if isinstance(value, str)][:MOST_ADDRESSES]
    return frozenset(canonical_ip(text) or text[:17] for text in texts)
