"""Whether a guest can move to another node, and the reasons why not.

Follows PVE::QemuMigrate and PVE::API2::Qemu (qemu-server 9.1), and PVE::LXC::Migrate (pve-container 6.1).
"""

import re
from collections.abc import Iterator
from typing import Any

from deploy.lab.cluster import datacenter
from deploy.lab.cluster.releases import IDENTITY_SINCE
from deploy.lab.cluster.state import ClusterState, Guest, Storage
from deploy.lab.cluster.storage import contents, node_offer, space, transfers
from deploy.lab.cluster.versions import installed

DEVICE = re.compile(r"(?:usb|hostpci|serial|parallel)\d+")


def preconditions(state: ClusterState, guest: Guest) -> dict[str, Any]:
    """The response of GET /nodes/N/TYPE/ID/migrate."""
    older = {node: _drops_identity(state, guest, node) for node in state.nodes if node != guest.node}
    if guest.type == "lxc":
        return {
            "running": int(guest.status != "stopped"),
            "allowed-nodes": [node for node, why in older.items() if not why],
            "not-allowed-nodes": {node: why for node, why in older.items() if why},
        }
    mapped = _mapped(guest)
    lacking = {node: why | _lacking(state, guest, node) for node, why in older.items()}
    return {
        "running": int(guest.status != "stopped"),
        "allowed_nodes": [node for node, lacks in lacking.items() if not lacks],
        "not_allowed_nodes": lacking,  # also the allowed ones, as empty objects
        "local_disks": [
            {
                "volid": volume,
                "cdrom": int("media=cdrom" in options),
                "is_cloudinit": int("-cloudinit" in volume),
                "is_vmstate": 0,
                "size": contents.size_of(options),
                **({"referenced_in_snapshot": dict.fromkeys(guest.snapshots, 1)} if guest.snapshots else {}),
            }
            for volume, options in _volumes(guest)
            if not contents.storage_of(state, volume).shared
        ],
        "local_resources": [key for key in guest.config if DEVICE.fullmatch(key)],
        "mapped-resources": sorted(mapped),
        "mapped-resource-info": {key: {"name": name} for key, name in mapped.items()},
    }


def _drops_identity(state: ClusterState, guest: Guest, target: str) -> dict[str, Any]:
    """Each guest on a node that knows identities is taken to have one."""
    theirs = state.release_of(target)
    if theirs.has_guest_identity or not state.release_of(guest.node).has_guest_identity:
        return {}
    return {"guest-identity-unsupported": {"version": theirs.version, "required-version": IDENTITY_SINCE}}


def storage_rows(state: ClusterState) -> list[dict[str, Any]]:
    """The response of GET /cluster/resources?type=storage."""
    return [
        {
            "id": f"storage/{node}/{storage.storage}",
            "type": "storage",
            "storage": storage.storage,
            "node": node,
            "plugintype": storage.type,
            "content": storage.content,
            "shared": int(storage.shared),
            "status": "available"
            if state.nodes[node].online
            and state.can_use(node, storage)
            and not state.is_silent(storage.options.get("server", ""))
            and storage.storage not in state.faults.inactive_storages
            else "unknown",
            "maxdisk": space.total(state, node, storage),
            "disk": space.status(state, node, storage)["used"],
        }
        for storage in state.storages
        for node in storage.nodes or state.nodes
        if node in state.nodes
    ]


def refusal(state: ClusterState, guest: Guest, target: str, *, online: bool, force: bool) -> str:
    """Why the guest does not move to this online node; empty if it does. A container is never online."""
    if not state.nodes[target].online:
        return "Can't connect to destination address using public key"
    if problem := datacenter.migration_problem(state, target):
        return problem
    if _drops_identity(state, guest, target):
        return f"node '{target}' is below {IDENTITY_SINCE} and would drop the guest identity"
    jobs = {job.target: job for job in state.replication if job.guest == guest.vmid}
    if jobs and online and target not in jobs and not force:
        return f"Cannot live-migrate replicated VM to node '{target}' - not a replication target"
    if target in jobs and jobs[target].error:
        return jobs[target].error
    if problem := transfers.migration_problem(state, guest, target):
        return problem
    if guest.type == "lxc":
        return next(_container_problems(state, guest, target), "")
    return next(_machine_problems(state, guest, target, online=online, force=force), "")


def _machine_problems(
    state: ClusterState, guest: Guest, target: str, *, online: bool, force: bool
) -> Iterator[str]:
    mapped = _mapped(guest)
    lacks = _lacking(state, guest, target)
    devices = [key for key in guest.config if DEVICE.fullmatch(key) and key not in mapped]
    if devices and (online or not force):
        yield f"can't migrate VM which uses local devices: {', '.join(devices)}"
    if missing := lacks.get("unavailable-resources"):
        yield f"can't migrate to '{target}': missing mapped devices {', '.join(missing)}"
    if online and mapped:
        names = ", ".join(f"{key}:{name}" for key, name in mapped.items())
        yield f"can't live migrate running VM which uses following mapped devices: {names}"
    if missing := lacks.get("unavailable_storages"):
        yield f"storage '{missing[0]}' is not available on node '{target}'"
    replicated = transfers.replicated(state, guest) if transfers.job_to(state, guest, target) else []
    for volume, options in _volumes(guest):
        storage = contents.storage_of(state, volume)
        if not storage.shared and (
            ("media=cdrom" in options and "-cloudinit" not in volume)
            or _is_foreign(guest, volume)
            or (guest.snapshots and online and volume not in replicated)
            or (guest.snapshots and not _keeps_snapshots(storage, volume))
            or _is_clone(volume)
        ):
            yield "Problem found while scanning volumes - can't migrate VM - check log"
    yield from _too_small(state, guest, target)
    if online:
        has, needs = (_qemu(state, node) for node in (target, guest.node))
        if has < needs:
            yield f"Installed QEMU version is too old to run machine type, please upgrade node '{target}'"
        yield from node_offer.start_problems(state, guest, target)


def _qemu(state: ClusterState, node: str) -> list[int]:
    """A running virtual machine is taken to use the newest machine version of its node."""
    version = installed(state.nodes[node].root).get("pve-qemu-kvm", "0.0")
    return [int(part) for part in version.split(".")[:2]]


def _container_problems(state: ClusterState, guest: Guest, target: str) -> Iterator[str]:
    for key, value in guest.config.items():
        if re.fullmatch(r"mp\d+", key) and value.startswith("/") and "shared=1" not in value:
            yield f"cannot migrate local bind mount point '{key}'"
    for volume, _ in _volumes(guest):
        storage = contents.storage_of(state, volume)
        if storage.nodes and target not in storage.nodes:
            yield f"storage '{storage.storage}' is not available on node '{target}'"
        snapshots = guest.snapshots and storage.type not in ("zfspool", "btrfs")
        if not storage.shared and (snapshots or _is_clone(volume) or _is_foreign(guest, volume)):
            yield "migration aborted"
    yield from _too_small(state, guest, target)


def _too_small(state: ClusterState, guest: Guest, target: str) -> Iterator[str]:
    if any((job.guest, job.target) == (guest.vmid, target) for job in state.replication):
        return
    for volume, options in _volumes(guest):
        storage = contents.storage_of(state, volume)
        if not storage.shared and contents.size_of(options) > space.free(state, target, storage):
            yield f"storage migration for '{volume}' to storage '{storage.storage}' failed - out of space"


def _lacking(state: ClusterState, guest: Guest, node: str) -> dict[str, list[str]]:
    storages = [contents.storage_of(state, volume) for volume, _ in _volumes(guest)]
    found = {
        "unavailable_storages": sorted(
            {storage.storage for storage in storages if storage.nodes and node not in storage.nodes}
        ),
        "unavailable-resources": [
            key for key, name in _mapped(guest).items() if node not in state.mappings.get(name, ())
        ],
    }
    return {kind: names for kind, names in found.items() if names}


def _mapped(guest: Guest) -> dict[str, str]:
    """The names of its mapped devices."""
    found = {key: re.match(r"mapping=([^,]+)", value) for key, value in guest.config.items()}
    return {key: match[1] for key, match in found.items() if match}


def _volumes(guest: Guest) -> Iterator[tuple[str, str]]:
    for key, value in guest.config.items():
        volume, _, options = value.partition(",")
        if contents.DISK.fullmatch(key) and ":" in volume:
            yield volume, options


def _keeps_snapshots(storage: Storage, volume: str) -> bool:
    return storage.type == "zfspool" or volume.endswith(".qcow2")


def _is_foreign(guest: Guest, volume: str) -> bool:
    return f"-{guest.vmid}-" not in volume


def _is_clone(volume: str) -> bool:
    return re.search(r":(?:\d+/)?base-\d+-[^/]+/", volume) is not None
