"""What the programs for guests and storages have in common."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

from deploy.lab.cluster.guests import guest_files
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest, Storage
from deploy.lab.cluster.storage import contents


class Refused(Exception):
    """The program prints this and fails."""


def split(words: list[str]) -> tuple[list[str], dict[str, str]]:
    """The arguments and the options. An option without a value is 1."""
    arguments = []
    options = {}
    pending = ""
    for word in words:
        if option := re.fullmatch(r"--?([a-zA-Z][\w-]*)(?:=(.*))?", word):
            options[option[1]] = option[2] or "1"
            pending = "" if option[2] else option[1]
        elif pending:
            options[pending] = word
            pending = ""
        else:
            arguments.append(word)
    return arguments, options


@contextmanager
def changing(machine: Machine) -> Iterator[ClusterState]:
    """`Cluster.edit` for a program that changes volumes or the configuration of a guest."""
    with cluster_of(machine).edit() as state:
        # A standalone machine has its own files. The cluster's files do not show the due moves of HA yet.
        if not machine.sees_cluster:
            guest_files.follow(state, machine.pve / "nodes")
        yield state
        contents.describe(state)


def require_quorum(machine: Machine, state: ClusterState) -> None:
    if machine.sees_cluster and not state.quorate:
        raise Refused("cluster not ready - no quorum?")


def require_unlocked(guest: Guest) -> None:
    if "lock" in guest.config:
        raise Refused(f"{noun(guest)} is locked ({guest.config['lock']})")


def noun(guest: Guest) -> str:
    return "CT" if guest.type == "lxc" else "VM"


def find_guest(state: ClusterState, node: str, kind: str, vmid: str) -> Guest:
    for guest in state.guests:
        if (guest.node, guest.type, str(guest.vmid)) == (node, kind, vmid):
            return guest
    path = guest_files.path_of(Guest(vmid=int(vmid), node=node, type=kind))
    raise Refused(f"Configuration file 'nodes/{path}' does not exist")


def find_storage(state: ClusterState, node: str, name: str) -> Storage:
    storage = next((storage for storage in state.storages if storage.storage == name), None)
    if storage is None:
        raise Refused(f"storage '{name}' does not exist")
    if storage.nodes and node not in storage.nodes:
        raise Refused(f"storage '{name}' is not available on node '{node}'")
    if not state.serves(storage) or not state.can_use(node, storage):
        raise Refused(f"storage '{name}' is not online")
    return storage
