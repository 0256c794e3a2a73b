"""Asks a node which services it uses, and a guest for its addresses. Errors are `ClusterFailed`."""

import re
from collections.abc import Collection
from importlib.resources import files
from urllib.parse import quote

from attrs import evolve

from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.guests.infrastructure_guests import Role, Service, literal
from provd.host_os.apt.replies import named_facts
from provd.host_os.restore.mounts import unescape
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import rows
from provd.proxmox.read import services as uses
from provd.proxmox.read.guests import Run
from provd.proxmox.ssh.shell import shell

_LOOK = files(__package__).joinpath("probe.sh").read_text()
_INNER_CARD = re.compile(r"lo\d*$|Loopback|docker|br-[0-9a-f]{12}|virbr|veth|podman")
"""Many machines have the same addresses on these."""
MOST_ADDRESSES = 200
"""Of one guest, which can report anything."""


async def read_services(run: Run, node: str, storages: Collection[Storage]) -> list[Service]:
    said = named_facts(await run(shell(_LOOK)))
    mounts = [(source, unescape(path)) for source, _, path in (one.partition(" ") for one in said["mount"])]
    return await locate(run, node, uses.of_node(node, "\n".join(said["setting"]), mounts, storages))


async def locate(run: Run, node: str, services: Collection[Service]) -> list[Service]:
    """With their addresses as that node sees them. The routers on the way there follow."""
    if not services:
        return []
    found = named_facts(await run(shell(_LOOK, *sorted({one.host for one in services}))))

    def values(fact: str, subject: str) -> list[str]:
        return sorted(line.partition(" ")[2] for line in found[fact] if line.startswith(f"{subject} "))

    def located(one: Service) -> Service:
        one = evolve(one, resolved=frozenset(map(literal, values("address", one.host))) - {""})
        macs = frozenset(mac for address in one.addresses for mac in values("mac", address))
        via = "" if macs else min(values("via", one.host), default="")
        return evolve(one, macs=macs, via=via, needs_dns=one.host in found["dns"])

    routers = sorted({line.partition(" ")[2] for line in found["via"]})
    on_the_way = [Service(role=Role.GATEWAY, host=one, node=node.lower()) for one in routers]
    return [located(one) for one in dict.fromkeys((*services, *on_the_way))]


async def read_addresses(member: ApiClient, guest: Guest) -> frozenset[str]:
    """The MAC and IP addresses of a running container, or of a virtual machine with a guest agent."""
    question = "interfaces" if guest.kind == "lxc" else "agent/network-get-interfaces"
    path = f"/nodes/{quote(guest.node, safe='')}/{guest.kind}/{guest.vmid}/{question}"
    data, found = await member.get(path), list[object]()
    for card in rows(data.get("result") if isinstance(data, dict) else data, path):
        if not _INNER_CARD.match(str(card.get("name"))):
            found += [card.get(key) for key in ("hardware-address", "hwaddr", "inet", "inet6")]
            found += [one.get("ip-address") for one in rows(card.get("ip-addresses", []), path)]
    texts = [one.lower().partition("/")[0] for one in found if isinstance(one, str)][:MOST_ADDRESSES]
    return frozenset(literal(one) or one[:17] for one in texts)
