"""The configuration files of guests."""

import re
from pathlib import Path
from urllib.parse import unquote

from attrs import evolve

from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.locked_file import read_file, replace_file
from deploy.lab.cluster.state import ClusterState, Guest
from deploy.lab.cluster.storage import contents

PENDING = "\n[pve:pending]\n"


def path_of(guest: Guest, node: str = "") -> str:
    """Return the path of the guest's configuration file, relative to /etc/pve/nodes."""
    directory = "lxc" if guest.type == "lxc" else "qemu-server"
    return f"{node or guest.node}/{directory}/{guest.vmid}.conf"


def text_of(guest: Guest) -> str:
    uuid = f"uuid=00000000-0000-4000-8000-{guest.vmid:012}"
    own = {"hostname": guest.name or f"CT{guest.vmid}"} if guest.type == "lxc" else {"smbios1": uuid}
    values = {"memory": "2048", **own, **guest.config}
    notes = f"#{values.pop('description').replace(':', '%3A')}\n" if "description" in values else ""
    notes += "".join(f"{line}\n" for line in guest.comments)
    settings = "".join(f"{key}: {value}\n" for key, value in values.items())
    pending = "".join(f"{key}: {value}\n" for key, value in guest.pending.items())
    pending = pending and PENDING + pending
    return notes + settings + pending + "".join(f"\n[{name}]\n{settings}" for name in guest.snapshots)


def save(nodes: Path, guest: Guest) -> None:
    (nodes / path_of(guest)).parent.mkdir(parents=True, exist_ok=True)
    replace_file(nodes / path_of(guest), text_of(guest).encode())


def follow(state: ClusterState, nodes: Path) -> None:
    """Update the state from the guests' files, which may have been edited or moved to another node."""
    for guest in state.guests:
        for node in (guest.node, *state.nodes):
            try:
                text = read_file(f"{nodes}/{path_of(guest, node)}").decode()
            except FileNotFoundError:
                continue
            if text != text_of(guest):
                _parse(guest, text)
                contents.describe(state)
            if node != guest.node:
                ha.move_guest(state, guest.vmid, node)
            break
        else:  # A restore puts the file aside, perhaps before any change has recorded its move.
            for node in state.nodes:
                if (nodes / f"{path_of(guest, node)}.restoring").exists():
                    if node != guest.node:
                        ha.move_guest(state, guest.vmid, node)
                    guest.status = "stopped"


def _parse(guest: Guest, text: str) -> None:
    """Lines that `text_of` adds by itself stay out of `config`."""
    lines = text.partition("\n[")[0].splitlines()
    usual = text_of(evolve(guest, config={}, comments=[], pending={})).splitlines()
    guest.comments = [line for line in lines if line.startswith("#")]
    has_description = "description" in guest.config and guest.comments
    config = {"description": unquote(guest.comments.pop(0)[1:])} if has_description else {}
    for line in lines:
        if (found := re.fullmatch(r"([\w.-]+): *(.*)", line)) and (
            found[1] in guest.config or line not in usual
        ):
            config[found[1]] = found[2]
    guest.config = config
    guest.snapshots = re.findall(r"(?m)^\[(?!pve:pending)(.+)\]$", text)
    guest.pending = dict(re.findall(r"(?m)^([\w.-]+): *(.*)", text.partition(PENDING)[2].partition("\n[")[0]))


def volumes_of(guest: Guest) -> list[str]:
    return [value.partition(",")[0] for value in guest.config.values()]
