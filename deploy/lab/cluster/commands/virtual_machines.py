"""The verbs of `qm` and `pct` that configure or destroy a guest (qemu-server 9.2, pve-container 6.1)."""

import re
import shutil
from itertools import count
from pathlib import Path
from uuid import uuid4

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands.guest_command import (
    Refused,
    changing,
    find_guest,
    find_storage,
    noun,
    require_quorum,
    require_unlocked,
    split,
)
from deploy.lab.cluster.guests import guest_files
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest
from deploy.lab.cluster.storage import contents, transfers

VERBS = ("config", "create", "destroy", "move-disk", "move-volume", "rescan", "set", "stop", "unlock")


def directory_of(cluster: Cluster, vmid: int) -> Path:
    """It has the content of each imported disk, under the key of that disk."""
    return cluster.directory / "vms" / str(vmid)


def run(machine: Machine, kind: str, words: list[str]) -> int:
    (verb, *arguments), options = split(words)
    vmid = options["vmid"] if verb == "rescan" else arguments[0]
    cluster = cluster_of(machine)
    node = machine.read().hostname
    if verb == "config":
        shown = find_guest(cluster.read(), node, kind, vmid)
        if options.get("current") != "1":
            shown.config |= shown.pending
        lines = guest_files.text_of(shown).partition("\n[")[0]
        print(*sorted(line for line in lines.splitlines() if not line.startswith("#")), sep="\n")
        return 0
    with changing(machine) as state:
        require_quorum(machine, state)
        if verb == "create":
            new = Guest(vmid=int(vmid), node=node, type=kind, status="stopped", name=options.get("name", ""))
            new.config = {"smbios1": f"uuid={uuid4()}"} if kind == "qemu" else {}
            register(machine, state, new)
        guest = find_guest(state, node, kind, vmid)
        if verb == "unlock":
            guest.config.pop("lock", None)
        require_unlocked(guest)
        match verb:
            case "create" | "set":
                for key in options if guest.config.get("protection") == "1" else ():
                    if re.fullmatch(r"rootfs|mp\d+", key):
                        raise Refused(f"can't update CT {vmid} drive '{key}' - protection mode enabled")
                configure(cluster, state, guest, options)
            case "move-disk" | "move-volume":
                assert (options, guest.status) == ({"delete": "1"}, "stopped"), f"not simulated: {words}"
                storage = find_storage(state, node, arguments[2]).storage
                transfers.move_volume(state, guest, arguments[1], storage, node)
            case "rescan":
                rescan(state, guest)
            case "stop":
                guest.status = "stopped"
                return 0
            case "destroy":
                _destroy(state, guest, options)
                (machine.pve / "nodes" / guest_files.path_of(guest)).unlink(missing_ok=True)
                shutil.rmtree(directory_of(cluster, guest.vmid), ignore_errors=True)
                return 0
        guest_files.save(machine.pve / "nodes", guest)
    return 0


def register(machine: Machine, state: ClusterState, guest: Guest) -> None:
    """Add a guest. Its ID is free if no node has a configuration file for it."""
    for file in (machine.pve / "nodes").glob(f"*/*/{guest.vmid}.conf"):
        kind = "CT" if file.parent.name == "lxc" else "VM"
        raise Refused(f"{kind} {guest.vmid} already exists on node '{file.parts[-3]}'")
    put_guest(state, guest)


def put_guest(state: ClusterState, guest: Guest) -> None:
    state.guests = list(({guest.vmid: guest for guest in state.guests} | {guest.vmid: guest}).values())


def configure(cluster: Cluster, state: ClusterState, guest: Guest, options: dict[str, str]) -> None:
    """Set and delete options in a guest's configuration.

    A volume that loses its key becomes unused. Deleting the key of an unused one frees it.
    """
    before = contents.named(guest)
    is_forced = options.pop("force", "0") == "1"
    for key in re.findall(r"[^,; ]+", options.pop("delete", "")):
        guest.config.pop(key, None)
        if key in before and (is_forced or key.startswith("unused")):
            free_own(state, guest, [before.pop(key)])
    for key, value in sorted(options.items(), key=lambda option: (option[0] != "rootfs", option[0])):
        is_disk = contents.DISK.fullmatch(key) and re.match(r"[\w.-]+:", value)
        value = _disk(cluster, state, guest, key, value) if is_disk else value
        guest.pending.pop(key, None)
        is_mounted = guest.status == "running" and key.startswith("mp") and key in guest.config
        (guest.pending if is_mounted and value != guest.config[key] else guest.config)[key] = value
    _keep_as_unused(guest, [volid for volid in before.values() if contents.owner_of(volid) == guest.vmid])


def rescan(state: ClusterState, guest: Guest) -> None:
    _keep_as_unused(
        guest, sorted(volume.volid for volume in contents.owned_by(state, guest.node, guest.vmid))
    )


def free_own(state: ClusterState, guest: Guest, volids: list[str]) -> None:
    """Free those of the volumes that the guest owns. One with another guest's ID in its name stays."""
    for volid in volids:
        if contents.owner_of(volid) == guest.vmid and not state.faults.volumes_busy:
            contents.free(state, guest.node, volid)


def allocate(state: ClusterState, guest: Guest, name: str, size: int) -> str:
    """Returns the ID of a new empty volume on the storage `name`."""
    storage = find_storage(state, guest.node, name)
    content, what = ("rootdir", "container directories") if guest.type == "lxc" else ("images", "vm images")
    if {content, f"{noun(guest).lower()}-vol"}.isdisjoint(storage.content.split(",")):
        raise Refused(f"storage '{name}' does not support {what}")
    if guest.type == "lxc" and not size and storage.type in ("lvm", "lvmthin", "rbd"):
        raise Refused(f"unable to create a volume on '{name}': its size may not be zero")
    volid = contents.free_name(state, guest.node, storage, guest, size)
    return contents.put(state, guest.node, volid, "", size).volid


def _disk(cluster: Cluster, state: ClusterState, guest: Guest, key: str, value: str) -> str:
    """`STORAGE:GIB` becomes a new volume, and any other one has to exist."""
    volid, *options = value.split(",")
    storage, _, name = volid.partition(":")
    if re.fullmatch(r"[\d.]+", name):
        size = int(float(name) * (1 << 30))
        for source in [option for option in options if option.startswith("import-from=")]:
            options.remove(source)
            (directory := directory_of(cluster, guest.vmid)).mkdir(parents=True, exist_ok=True)
            size = Path(shutil.copy(source.partition("=")[2], directory / key)).stat().st_size
        volid = allocate(state, guest, storage, size)
    if (volume := contents.find(state, guest.node, volid)) is None:
        raise Refused(f"volume '{volid}' does not exist")
    if key.startswith("unused"):
        return volid
    unit = next(unit for unit in reversed(contents.UNITS) if volume.size % contents.UNITS[unit] == 0)
    options = [option for option in options if not option.startswith("size=")]
    return ",".join([volid, *options, f"size={volume.size // contents.UNITS[unit]}{unit}"])


def _keep_as_unused(guest: Guest, volids: list[str]) -> None:
    used = {volid for key, volid in contents.named(guest).items() if not key.startswith("unused")}
    guest.config = {k: v for k, v in guest.config.items() if not (k.startswith("unused") and v in used)}
    for volid in volids:
        if volid not in contents.named(guest).values():
            guest.config[next(key for n in count() if (key := f"unused{n}") not in guest.config)] = volid


def _destroy(state: ClusterState, guest: Guest, options: dict[str, str]) -> None:
    """Replicas on other nodes stay."""
    name = f"{noun(guest)} {guest.vmid}"
    services = [resource for resource in state.ha_resources if resource.sid.endswith(f":{guest.vmid}")]
    jobs = [job for job in state.replication if job.guest == guest.vmid]
    if guest.config.get("protection") == "1":
        raise Refused(f"can't remove {name} - protection mode enabled")
    if services and options.get("purge") != "1":
        raise Refused(f"unable to remove {name} - used in HA resources and purge parameter not set.")
    if jobs and options.get("purge") != "1":
        raise Refused(f"There is a replication job '{jobs[0].id}' for guest '{guest.vmid}'")
    if guest.status != "stopped":
        raise Refused(f"{name} is running - destroy failed")
    if options.get("destroy-unreferenced-disks") == "1":
        rescan(state, guest)
    free_own(state, guest, list(contents.named(guest).values()))
    state.guests.remove(guest)
    state.ha_resources = [resource for resource in state.ha_resources if resource not in services]
    state.replication = [job for job in state.replication if job not in jobs]
