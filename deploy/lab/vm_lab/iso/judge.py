"""Decides whether the nodes are a usable cluster. It asks the nodes and the inventory, and never provd.

Each check raises `Failed`, also if it cannot read what it needs.
"""

import re
import shlex
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from subprocess import CompletedProcess

from attrs import frozen

from deploy.lab.vm_lab.iso import data_disk
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.inventory import TYPE_ID, Inventory
from deploy.lab.vm_lab.iso.proxmox_api import ProxmoxApi

CLUSTER_NAME = "trial"
SERVICES = ("corosync", "pve-cluster", "pvedaemon", "pveproxy", "pvestatd", "pve-ha-crm", "pve-ha-lrm")
MARKER_FILE = "/etc/trial-marker"
DATA_STORAGE = "guests"
"""The storage in the data pool of the second node."""
VOLUME_OWNER = 9999
VOLUME = f"vm-{VOLUME_OWNER}-disk-0"
LIST_VOLUMES = "lvs --noheadings --options lv_name pve"
LIST_DATASETS = "zfs list -H -r -o name rpool/data"
GUEST_POOL = "data"
"""The installer's thin pool or dataset for guests."""
SSH_TO_NODE = (
    "PVE::Cluster::cfs_update(); "
    'exec(@{PVE::SSHInfo::ssh_info_to_command(PVE::SSHInfo::get_ssh_info($ARGV[0]))}, "hostname") or die $!'
)
"""Perl that logs in to another node as a migration does, with the host keys that the cluster has for it."""


@frozen(kw_only=True)
class Node:
    """What the judge knows of a node, and its way in."""

    name: str
    address: str
    mac: str
    data_disk: Path
    is_zfs: bool = False
    has_pool: bool = False
    """Whether its profile asks for `DATA_STORAGE`."""
    password: str
    """The one that root has to have."""
    api: ProxmoxApi
    note: Callable[[str], None]
    """Shows what the judge waits for."""
    run: Callable[[str], Awaitable[CompletedProcess[str]]]
    """Runs a shell command as root."""

    @property
    def guest_storage(self) -> str:
        return "local-zfs" if self.is_zfs else "local-lvm"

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
    for node in nodes:
        others = [other for other in nodes if other is not node]
        await _check_api(node, others)
        for other in others:
            await _check_ssh(node, other)


def check_data_disks(nodes: Sequence[Node]) -> None:
    for node in nodes:
        if not data_disk.is_unchanged(node.data_disk):
            raise Failed(f"The second disk of {node.name} has another checksum: something has written to it")


async def _check_services(node: Node) -> None:
    """The services run, and will start at the next boot."""
    node.note(f"Checking the services of {node.name}")
    for question, wanted, fault in (("is-active", "active", "running"), ("is-enabled", "enabled", "enabled")):
        # Both succeed if any one of the services passes.
        states = (await node.read(f"systemctl {question} {' '.join(SERVICES)} || true")).split()
        if len(states) != len(SERVICES):
            raise Failed(f"Cannot read the states of the services on {node.name}")
        for service, state in zip(SERVICES, states, strict=True):
            if state != wanted:
                raise Failed(f"{service} is not {fault} on {node.name}: systemd says that it is {state}")


async def _check_membership(node: Node, nodes: Sequence[Node]) -> None:
    node.note(f"Checking the quorum on {node.name}")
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
    node.note(f"Checking the storages of {node.name}")
    rows = [line.split() for line in (await node.read("pvesm status")).splitlines()[1:]]
    states = {row[0]: row[2] for row in rows if len(row) > 2}
    if not node.has_pool and states.get(DATA_STORAGE) == "disabled":  # It is for the other node.
        del states[DATA_STORAGE]
    for storage in sorted({"local", node.guest_storage, *([DATA_STORAGE] * node.has_pool), *states}):
        if (state := states.get(storage, "missing")) != "active":
            raise Failed(f"The storage {storage} is {state} on {node.name}")


async def _check_root_keys(nodes: Sequence[Node]) -> None:
    """Root accepts the key of each node, and one permanent key beside them: provd's for the cluster."""
    node_keys = {_key(await node.read("cat /root/.ssh/id_rsa.pub")): node.name for node in nodes}
    for node in nodes:
        node.note(f"Checking root's keys on {node.name}")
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


async def _check_api(node: Node, others: Sequence[Node]) -> None:
    node.note(f"Logging in to the API of {node.name}")
    ticket = await node.api.log_in(node.password)
    for target in (node, *others):
        node.note(f"Asking the API of {node.name} about {target.name}")
        await node.api.version_of(target.name, ticket)


async def _check_ssh(node: Node, other: Node) -> None:
    node.note(f"Logging in from {node.name} to {other.name}")
    command = ["perl", "-MPVE::Cluster", "-MPVE::SSHInfo", "-e", SSH_TO_NODE, other.name]
    reached = (await node.read(shlex.join(command))).strip().partition(".")[0]
    if reached != other.name:
        raise Failed(f"SSH from {node.name} to {other.name} has reached {reached or 'no node'}")


async def check_volume(node: Node) -> None:
    """Check that the disk of a guest can be created and freed.

    LVM or ZFS has to confirm both, because `pvesm free` succeeds also if its task fails.
    """
    storage = node.guest_storage
    node.note(f"Creating and freeing a volume on {storage} of {node.name}")
    await node.read(f"pvesm alloc {storage} {VOLUME_OWNER} {VOLUME} 4M")
    if VOLUME not in await _volumes(node):
        raise Failed(f"`pvesm alloc` has created no volume on {storage} of {node.name}")
    await node.read(f"pvesm free {storage}:{VOLUME}")
    if VOLUME in await _volumes(node):
        raise Failed(f"`pvesm free` has left {VOLUME} on {storage} of {node.name}")


async def _volumes(node: Node) -> list[str]:
    command, kind = (LIST_DATASETS, "dataset") if node.is_zfs else (LIST_VOLUMES, "thin pool")
    names = [name.rpartition("/")[2] for name in (await node.read(command)).split()]
    if GUEST_POOL not in names:
        raise Failed(f"On {node.name}, `{command}` does not list the {kind}")
    return names


async def check_inventory(node: Node, inventory: Inventory) -> None:
    """Check that the inventory has the node, under the UUID of its machine."""
    node.note(f"Looking for {node.name} in the inventory")
    uuid = (await node.read("grep . /sys/class/dmi/id/product_uuid")).strip().lower()
    wanted = {"hostname": node.name, "ip": node.address, "mac": node.mac, "server_type_id": TYPE_ID}
    if (entry := inventory.entry(uuid)) != wanted:
        raise Failed(f"For {node.name}, the inventory has {entry or 'no entry'} instead of {wanted}")


async def check_old_password(node: Node) -> None:
    """Check that the rebuilt node accepts the root password that was set on its old system."""
    node.note(f"Logging in to {node.name}")
    done = await node.run("true")
    if done.returncode != 0:
        raise Failed(f"The login to {node.name} with its old root password has failed: {done.stderr.strip()}")


async def check_rebooted(node: Node, former_boot: str) -> None:
    if await boot_of(node) == former_boot:
        raise Failed(f"{node.name} has not rebooted")


async def mark(node: Node, marker: str) -> MarkedSystem:
    """Write the marker into a file of the node."""
    await node.read(f"echo {marker} >{MARKER_FILE} && sync")
    return MarkedSystem(marker=marker, boot=await boot_of(node), file_system=await _file_system(node))


async def check_rehearsed(node: Node, before: MarkedSystem) -> None:
    """Check that the node has rebooted into the system that it had."""
    await check_rebooted(node, before.boot)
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


async def boot_of(node: Node) -> str:
    """Return the ID of the node's present boot."""
    return await node.read("grep . /proc/sys/kernel/random/boot_id")


async def _file_system(node: Node) -> str:
    if node.is_zfs:
        return await node.read("zpool get -H -o value guid rpool | grep .")
    return await node.read("findmnt --noheadings --output UUID / | grep .")
