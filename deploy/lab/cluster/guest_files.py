"""The configuration files of guests."""

from pathlib import Path

from deploy.lab.cluster import ha
from deploy.lab.cluster.state import ClusterState, Guest


def path_of(guest: Guest, node: str = "") -> str:
    """Below /etc/pve/nodes."""
    directory = "lxc" if guest.type == "lxc" else "qemu-server"
    return f"{node or guest.node}/{directory}/{guest.vmid}.conf"


def text_of(guest: Guest) -> str:
    uuid = f"uuid=00000000-0000-4000-8000-{guest.vmid:012}"
    own = {"hostname": guest.name or f"CT{guest.vmid}"} if guest.type == "lxc" else {"smbios1": uuid}
    values = {"memory": "2048", **own, **guest.config}
    notes = f"#{values.pop('description').replace(':', '%3A')}\n" if "description" in values else ""
    settings = "".join(f"{key}: {value}\n" for key, value in values.items())
    return notes + settings + "".join(f"\n[{name}]\n{settings}" for name in guest.snapshots)


def follow(state: ClusterState, nodes: Path) -> None:
    """Somebody may have moved the file of a guest to the node with its replica."""
    local = {one.storage for one in state.storages if not one.shared}
    for guest in state.guests:
        for node in guest.replicas.keys() - {guest.node}:
            if (file := nodes / path_of(guest, node)).exists() and not (nodes / path_of(guest)).exists():
                keys = {line.partition(":")[0] for line in file.read_text().splitlines()}
                guest.config = {key: value for key, value in guest.config.items() if key in keys}
                guest.lost = [one for one in volumes_of(guest) if one.partition(":")[0] in local]
                ha.move_guest(state, guest.vmid, node)


def volumes_of(guest: Guest) -> list[str]:
    return [value.partition(",")[0] for value in guest.config.values()]
