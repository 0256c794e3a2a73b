"""Decides whether the nodes are a working cluster. It reads the nodes and their disks, and never asks provd.

Each check raises `Failed`, also if it cannot read what it needs.
"""

import re
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from subprocess import CompletedProcess

from attrs import frozen

from deploy.lab.vm_lab.iso import data_disk
from deploy.lab.vm_lab.iso.errors import Failed

CLUSTER_NAME = "trial"
SERVICES = ("corosync", "pve-cluster", "pvedaemon", "pveproxy", "pvestatd")
MARKER_FILE = "/etc/trial-marker"
GUEST_STORAGE = "local-lvm"


@frozen(kw_only=True)
class Node:
    """What the judge knows of a node, and its way in."""

    name: str
    address: str
    data_disk: Path
    run: Callable[[str], Awaitable[CompletedProcess[str]]]
    """Runs a shell command as root."""

    async def read(self, command: str) -> str:
        """Return the output of a command that has to succeed."""
        done = await self.run(command)
        if done.returncode != 0:
            output = " ".join((done.stderr or done.stdout).split()) or f"exit status {done.returncode}"
            raise Failed(f"On {self.name}, `{command}` has failed: {output}")
        return done.stdout


@frozen(kw_only=True)
class MarkedSystem:
    """The system of a node before a rehearsal or a rebuild."""

    marker: str
    boot: str
    file_system: str


async def check_cluster(nodes: Sequence[Node]) -> None:
    """Check that exactly these nodes are the cluster.

    The services of all nodes come first: a stopped corosync is the cause of the other node's lost quorum.
    """
    check_data_disks(nodes)
    for node in nodes:
        await _check_services(node)
    for node in nodes:
        await _check_membership(node, nodes)
        await _check_storages(node)
    await _check_root_keys(nodes)


def check_data_disks(nodes: Sequence[Node]) -> None:
    for node in nodes:
        if not data_disk.is_unchanged(node.data_disk):
            raise Failed(f"The second disk of {node.name} has another checksum: something has written to it")


async def _check_services(node: Node) -> None:
    # is-active succeeds if any one of the services is active.
    states = (await node.read(f"systemctl is-active {' '.join(SERVICES)} || true")).split()
    if len(states) != len(SERVICES):
        raise Failed(f"Cannot read the states of the services on {node.name}")
    for service, state in zip(SERVICES, states, strict=True):
        if state != "active":
            raise Failed(f"{service} is not running on {node.name}: systemd says that it is {state}")


async def _check_membership(node: Node, nodes: Sequence[Node]) -> None:
    status = await node.read("pvecm status")
    fields = dict(re.findall(r"^([A-Za-z ]+): +(.*?) *$", status, re.MULTILINE))
    votes = str(len(nodes))
    expected = {"Name": CLUSTER_NAME, "Quorate": "Yes", "Expected votes": votes, "Total votes": votes}
    for field, value in expected.items():
        if (found := fields.get(field, "nothing")) != value:
            raise Failed(f"On {node.name}, `pvecm status` has {found} for {field!r}, instead of {value}")
    members = sorted(re.findall(r"^0x[0-9a-f]+ +[0-9]+ +(\S+)", status, re.MULTILINE))
    if members != sorted(other.address for other in nodes):
        raise Failed(f"On {node.name}, `pvecm status` lists the nodes {', '.join(members) or 'none'}")


async def _check_storages(node: Node) -> None:
    rows = [line.split() for line in (await node.read("pvesm status")).splitlines()[1:]]
    states = {row[0]: row[2] for row in rows if len(row) > 2}
    for storage in sorted({"local", GUEST_STORAGE, *states}):
        if (state := states.get(storage, "missing")) != "active":
            raise Failed(f"The storage {storage} is {state} on {node.name}")


async def _check_root_keys(nodes: Sequence[Node]) -> None:
    """Root accepts the key of each node, and one permanent key beside them: provd's for the cluster."""
    node_keys = {_key(await node.read("cat /root/.ssh/id_rsa.pub")): node.name for node in nodes}
    for node in nodes:
        text = await node.read("cat /root/.ssh/authorized_keys*")
        lines = {_key(line): line for line in text.splitlines() if line.strip() and line[0] != "#"}
        if missing := [name for key, name in node_keys.items() if key not in lines]:
            raise Failed(f"Root on {node.name} does not accept the SSH key of {missing[0]}")
        others = [line for key, line in lines.items() if key not in node_keys]
        if any("expiry-time=" in line for line in others):
            raise Failed(f"Root on {node.name} still accepts provd's temporary SSH key")
        comments = [line.partition(_key(line))[2].strip() for line in others]
        if len(comments) != 1 or not comments[0].startswith("provd"):
            names = ", ".join(comments) or "none"
            raise Failed(
                f"Beside the nodes' keys, root on {node.name} should accept only provd's, but has: {names}"
            )


def _key(line: str) -> str:
    """Return the base64 part of a public key's line."""
    return next((word for word in line.split() if word.startswith("AAAA")), line)


async def mark(node: Node, marker: str) -> MarkedSystem:
    """Write the marker into a file of the node."""
    await node.read(f"echo {marker} >{MARKER_FILE} && sync")
    return MarkedSystem(marker=marker, boot=await _boot(node), file_system=await _file_system(node))


async def check_rehearsed(node: Node, before: MarkedSystem) -> None:
    """Check that the node has rebooted into the system that it had."""
    if await _boot(node) == before.boot:
        raise Failed(f"{node.name} has not rebooted in the rehearsal")
    if await _file_system(node) != before.file_system:
        raise Failed(f"The rehearsal has replaced the root file system of {node.name}")
    await _check_marker(node, before)


async def check_rebuilt(node: Node, before: MarkedSystem) -> None:
    """Check that the node has a new system with the old marker."""
    if await _file_system(node) == before.file_system:
        raise Failed(f"{node.name} still has its old root file system")
    await _check_marker(node, before)


async def _check_marker(node: Node, before: MarkedSystem) -> None:
    if (await node.read(f"cat {MARKER_FILE}")).strip() != before.marker:
        raise Failed(f"{MARKER_FILE} on {node.name} has another content than before")


async def _boot(node: Node) -> str:
    return await node.read("cat /proc/sys/kernel/random/boot_id")


async def _file_system(node: Node) -> str:
    return await node.read("findmnt --noheadings --output UUID / | grep .")
