"""Whether a node can run the virtual machine of a test, and on which storage and bridge. It reads nothing."""

from collections.abc import Sequence
from ipaddress import IPv4Network

from attrs import frozen

from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.selftest import VmPlace
from provd.domain.text.wording import listed, size
from provd.provisioning.selftest.node import NodeOffer

STORAGE_RESERVE = 4 << 30
"""Bytes that stay free, because a full storage stops the guests on it."""

OTHER_NODE = "Choose another node (`--on`)."
NAME_BRIDGE = "Name the bridge, and the VLAN if there is one (`--bridge`, `--vlan`)."


@frozen(kw_only=True)
class VmNeeds:
    """What the virtual machine of a test needs from its node."""

    memory: int
    disks: int
    """The size of all disks. This and `memory` are in bytes."""
    subnet: IPv4Network | None
    """The network in which provd answers PXE boots.

    If None, the network of the node's own address is taken.
    """
    storage: str | None = None
    bridge: str | None = None
    vlan: int | None = None
    """This, `storage` and `bridge` are the operator's choices."""


@frozen(kw_only=True)
class CandidateNode:
    """A node that might run the virtual machine of a test."""

    name: str
    address: str
    busy: str = ""
    """Why it takes no guest now. It completes a sentence that begins with its name."""
    offer: NodeOffer | NoAnswer
    memory: int | NoAnswer
    """Its free memory in bytes."""


@frozen
class VmPlacement:
    """The checks of one node for a test machine, and the storage and bridge that it would use."""

    node: str
    checks: Sequence[Check]
    place: VmPlace | None = None
    """Where the machine would run. None if a check blocks."""


def best_placement(candidates: Sequence[CandidateNode], needs: VmNeeds) -> VmPlacement:
    """Place the test machine on the node with the fewest blocking checks, and then the most free memory."""

    def rank(node: CandidateNode) -> tuple[bool, int, int]:
        """Return a node's sort key: usable ones first, then fewer blocking checks, then more free memory."""
        checks = place_on(node, needs).checks
        memory = node.memory if isinstance(node.memory, int) else 0
        return checks[0].blocks, sum(check.blocks for check in checks), -memory

    return place_on(min(candidates, key=rank), needs)


def place_on(node: CandidateNode, needs: VmNeeds) -> VmPlacement:
    """Check whether the node can run the test machine, and choose its storage and bridge there."""
    offer = node.offer
    usable = _check_node(node)
    if usable.blocks or isinstance(offer, NoAnswer):
        return VmPlacement(node.name, [usable])
    storage, room = _choose_storage(node.name, offer, needs)
    port, network = _choose_bridge(node, offer, needs)
    checks = [usable, _check_memory(node, needs), room, network]
    if any(check.blocks for check in checks):
        return VmPlacement(node.name, checks)
    return VmPlacement(
        node.name, checks, VmPlace(node=node.name, storage=storage, bridge=port[0], vlan=port[1])
    )


def _check_node(node: CandidateNode) -> Check:
    """Check that the node is available, was read, and can run x86-64 virtual machines with KVM."""
    name = node.name
    offer = node.offer
    if node.busy:
        return impossible("node", f"{name} {node.busy}.", advice=OTHER_NODE)
    if isinstance(offer, NoAnswer):
        return unknown("node", f"provd could not read {name}.", offer.reason, "See `provd cluster check`.")
    if offer.processor != "x86_64":
        return impossible("node", f"The test needs an x86-64 processor, but {name} has {offer.processor}.")
    if not offer.has_kvm:
        advice = f"Turn on virtualization in its firmware. {OTHER_NODE}"
        return impossible("node", f"{name} cannot run virtual machines: it has no /dev/kvm.", advice=advice)
    return ok("node", f"{name} can run virtual machines.")


def _check_memory(node: CandidateNode, needs: VmNeeds) -> Check:
    if isinstance(node.memory, NoAnswer):
        return unknown("memory", f"provd could not read the free memory of {node.name}.", node.memory.reason)
    message = f"The machine needs {size(needs.memory)} of memory. {node.name} has {size(node.memory)} free."
    if node.memory < needs.memory:
        return impossible("memory", message, advice=f"Shut down some guests. {OTHER_NODE}")
    return ok("memory", message)


def _choose_storage(node: str, offer: NodeOffer, needs: VmNeeds) -> tuple[str, Check]:
    """Choose the storage for the test machine's disks, and return its name and the check of its free space.

    The name is empty if none fits.
    """
    wanted = needs.disks + STORAGE_RESERVE
    allowed = [storage for storage in offer.storages if needs.storage in (None, storage.name)]
    known = ", ".join(f"{storage.name}: {size(storage.free)} free" for storage in offer.storages)
    if not allowed:
        advice = f"It has {listed([storage.name for storage in offer.storages])}." if known else OTHER_NODE
        which = "storage" if needs.storage is None else f"storage {needs.storage}"
        return "", impossible("storage", f"{node} has no active {which} for disk images.", known, advice)
    # A local storage is preferred, because filling it would harm fewer guests.
    best = min(
        allowed,
        key=lambda storage: (storage.free < wanted, storage.free >= wanted and storage.shared, -storage.free),
    )
    message = f"The disks need up to {size(needs.disks)}. {best.name} has {size(best.free)} free."
    if best.free < wanted:
        advice = f"Make room, so that {size(STORAGE_RESERVE)} stay free. {OTHER_NODE}"
        return "", impossible("storage", message, known, advice)
    return best.name, ok("storage", message, known)


def _choose_bridge(
    node: CandidateNode, offer: NodeOffer, needs: VmNeeds
) -> tuple[tuple[str, int | None], Check]:
    """Choose the bridge and VLAN for the test machine, and return them with their check.

    It takes the operator's choice, or else the node's bridge in provd's network.
    """
    ports = [
        (name, None) if name in offer.bridges else offer.vlans.get(name, (name, None))
        for name, address in offer.addresses
        if (address.ip in needs.subnet if needs.subnet is not None else str(address.ip) == node.address)
    ]
    ports = [pair for pair in ports if pair[0] in offer.bridges]
    where = (
        f"provd's network {needs.subnet}" if needs.subnet is not None else f"the network of {node.address}"
    )
    bridges = f"bridges: {listed(sorted(offer.bridges), 20) or 'none'}"
    if needs.bridge is None and not ports:
        message = f"provd found no bridge of {node.name} in {where}."
        return ("", None), impossible("bridge", message, bridges, NAME_BRIDGE)
    port = bridge, vlan = ports[0] if needs.bridge is None else (needs.bridge, needs.vlan)
    if bridge not in offer.bridges:
        return port, impossible("bridge", f"{node.name} has no bridge {bridge}.", bridges, NAME_BRIDGE)
    # Proxmox VE would take the VLAN from the NIC into a new bridge, and the node would lose its address.
    if vlan is not None and not offer.bridges[bridge] and f"{bridge}v{vlan}" not in offer.bridges:
        message = f"{bridge} is not VLAN aware, so a guest in VLAN {vlan} would change the node's network."
        return port, impossible("bridge", message, bridges, f"Make it VLAN aware. {OTHER_NODE}")
    name = bridge if vlan is None else f"VLAN {vlan} of {bridge}"
    if port not in ports:
        advice = "If it is not, the machine does not find provd."
        return port, warning("bridge", f"provd cannot tell whether {name} is in {where}.", bridges, advice)
    return port, ok("bridge", f"{name} is in {where}.", bridges)
