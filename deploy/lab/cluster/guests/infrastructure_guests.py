"""Guests as gateways, name servers, file servers and QDevices. A server that is off fails at once.

Only a cluster with such a guest has a storage.cfg and mounts, because only there they decide something.
"""

from pathlib import Path

from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.state import ClusterState, Guest, Storage
from deploy.lab.cluster.storage import node_offer

SILENT = "silent"
"""The file in the cluster's directory with the addresses of the guests that are off."""
OUTSIDE_MAC = "02:00:00:00:99:01"


def server(vmid: int, name: str, node: str, ip: str, **config: str) -> Guest:
    """Build an infrastructure guest that starts at boot.

    With `rootfs` it is a container. Only the neighbours of a node show the address of another guest.
    """
    mac = f"BC:24:11:00:{vmid >> 8:02X}:{vmid & 255:02X}"
    kind = "lxc" if "rootfs" in config else "qemu"
    card = f"name=eth0,hwaddr={mac},ip={ip}/24" if kind == "lxc" else f"virtio={mac}"
    usual = {"onboot": "1", "net0": f"{card},bridge=vmbr0"} | ({"name": name} if kind == "qemu" else {})
    return Guest(vmid=vmid, node=node, type=kind, name=name, mac=mac, ip=ip, config=usual | config)


def neighbours(state: ClusterState) -> list[str]:
    """The lines of `ip neighbour`."""
    macs = {
        storage.options["server"]: OUTSIDE_MAC for storage in state.storages if "server" in storage.options
    }
    macs |= {guest.address: guest.mac.lower() for guest in state.guests if guest.address}
    links = {address for node in state.nodes.values() for address in node.links.values()}
    return [
        f"{ip} dev vmbr0 " + ("FAILED" if state.is_silent(ip) else f"lladdr {mac} REACHABLE")
        for ip, mac in macs.items()
        if ip not in links
    ]


def write_files(directory: Path, state: ClusterState) -> None:
    addresses = [guest.address for guest in state.guests if guest.address]
    if addresses or (directory / SILENT).exists():
        replace_file(
            directory / SILENT, "".join(f"{ip}\n" for ip in addresses if state.is_silent(ip)).encode()
        )
        if state.nodes:  # Otherwise /etc/pve has died with the last one.
            sections = (_section(storage).encode(storage.encoding) for storage in state.storages)
            replace_file(directory / "pve/storage.cfg", b"".join(sections))


def _section(storage: Storage) -> str:
    row = node_offer.definition(storage)
    head = f"{row.pop('type')}: {row.pop('storage')}\n"
    return head + "".join(f"\t{key} {value}\n" for key, value in row.items()) + "\n"
