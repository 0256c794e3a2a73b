"""`vzdump`, `qmrestore` and `pct restore` (pve-manager 9.2, qemu-server 9.2, pve-container 6.1)."""

import re
from datetime import datetime
from pathlib import Path
from typing import Any
from urllib.parse import unquote
from zoneinfo import ZoneInfo

from attrs import evolve

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands import virtual_machines
from deploy.lab.cluster.commands.guest_command import (
    Refused,
    changing,
    find_storage,
    noun,
    require_quorum,
    require_unlocked,
    split,
)
from deploy.lab.cluster.guests import guest_files
from deploy.lab.cluster.node import clock
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest, Storage
from deploy.lab.cluster.storage import contents, space
from deploy.lab.runtime import true_time

STUB_WITH_IDENTITY = (
    f"memory: 128\nmeta: rtime=1767571200000,uid={'a' * 20}\n\n[PENDING]\nmeta: uid={'b' * 20}\n"
)
"""What the failed restore of a VM leaves on 9.3 (pve-guest-common, GuestIdentity.pm)."""


def visible(storage: Storage, node: str) -> dict[str, dict[str, Any]]:
    """The details of the backups that this node sees, by volume ID."""
    details = {volid: storage.backup_details.get(volid, {}) for volid in storage.backups}
    return {volid: detail for volid, detail in details.items() if detail.get("node", node) == node}


def vzdump(machine: Machine, words: list[str]) -> int:
    """Simulate `vzdump`: back up guests to a storage.

    It skips guests of other nodes without an error. `contents.realize` fills the backup.
    """
    (vmids, options) = split(words)
    node = machine.read().hostname
    with changing(machine) as state:
        storage = find_storage(state, node, options.get("storage", "local"))
        if "backup" not in storage.content:
            raise Refused(f"can't use storage '{storage.storage}' for backups - wrong content type")
        for guest in (guest for guest in state.guests if guest.node == node and str(guest.vmid) in vmids):
            require_unlocked(guest)
            if guest.lost:
                raise Refused(f"ERROR: Backup of VM {guest.vmid} failed - no such volume '{guest.lost[0]}'")
            volid = add(
                storage,
                guest,
                true_time(),
                is_compressed=options.get("compress") == "zstd",
                zone=clock.zone_of(machine.root),
                clock_ahead=clock.seconds_ahead(machine.root),
            )
            if notes := options.get("notes-template"):
                storage.backup_details[volid]["notes"] = notes.replace("{{guestname}}", guest.name)
            name = volid.partition("/")[2]
            file = f"vzdump archive '/mnt/pve/{storage.storage}/dump/{name}'"
            print("INFO: creating", f"Proxmox Backup Server archive '{name}'" if "/" in name else file)
            if storage.type == "pbs":
                _skip_foreign_files(state, guest, storage.backup_details[volid])
            _prune(storage, guest, options.get("prune-backups") or storage.options.get("prune-backups", ""))
    return 0


def _skip_foreign_files(state: ClusterState, guest: Guest, details: dict[str, Any]) -> None:
    """Since 4.2.2, the client of a backup server only warns about them (pbs-client, pxar/create.rs)."""
    contents.realize(state)
    for key, volid in contents.named(guest).items():
        volume = contents.find(state, guest.node, volid)
        if volume and volume.has_foreign_files and key in details["data"]:
            print('INFO: warning: failed to stat file: "foreign": access denied')
            details["data"][key] = f"a part of {volume.data}"


def add(
    storage: Storage, guest: Guest, at: float, *, is_compressed: bool, zone: str = "UTC", clock_ahead: int = 0
) -> str:
    """Add a backup that a node with this zone and clock makes at the true time `at`. Return its volume ID.

    Its details have that `zone`. A share has the true time, which is in `modified` and may be in `header`.
    """
    ending = ".zst" if is_compressed and storage.type != "pbs" else ""
    while (volid := _name(storage, guest, at + clock_ahead, zone) + ending) in storage.backups:
        at += 1
    storage.backups[volid] = at + clock_ahead
    place: dict[str, Any] = {"modified": at} if contents.is_shared(storage) else {"node": guest.node}
    if guest.type == "lxc" and storage.type == "nfs":  # vzdump writes the first file of the archive there.
        place["header"] = at
    storage.backup_details[volid] = place | {"zone": zone}
    return volid


def listed_time(state: ClusterState, node: str, storage: Storage, volid: str) -> int:
    """Return a backup's `ctime` on this node, which reads the time in a file's name in its own zone."""
    at = storage.backups[volid]
    if storage.type == "pbs":
        return int(at)
    root = state.nodes[node].root if node in state.nodes else None
    named = datetime.fromtimestamp(at, ZoneInfo(storage.backup_details.get(volid, {}).get("zone", "UTC")))
    return int(
        named.replace(tzinfo=ZoneInfo(clock.zone_of(Path(root)) if root else "UTC"), fold=0).timestamp()
    )


def times_script(machine: Machine, words: list[str]) -> int:
    """provd's Perl program that reads the header of each backup file."""
    state = cluster_of(machine).read()
    for volid in words[words.index("--") + 1 :]:
        storage = contents.storage_of(state, volid)
        if (details := visible(storage, machine.read().hostname).get(volid)) is not None:
            at = storage.backups[volid]
            print(int(details.get("header", at)), int(details.get("modified", at)), volid, sep="\t")
    return 0


def _prune(storage: Storage, guest: Guest, retention: str) -> None:
    """It only knows `keep-last`."""
    if kept := re.search(r"keep-last=([1-9]\d*)", retention):
        free = (
            volid for volid, details in visible(storage, guest.node).items() if not details.get("protected")
        )
        own = sorted(
            (name for name in free if contents.guest_in(name) == guest.vmid), key=storage.backups.__getitem__
        )
        for volid in own[: -int(kept[1])]:
            del storage.backups[volid], storage.backup_details[volid]


def set_protected(machine: Machine, backup: str, value: str) -> None:
    with changing(machine) as state:
        _open(state, machine.read().hostname, backup)[1]["protected"] = value == "1"


def zstd(machine: Machine, words: list[str]) -> int:
    """`--test` for the file that `pvesm path` names."""
    backup = unquote(Path(words[-1]).parent.name).partition(" ")[2]
    if _open(cluster_of(machine).read(), machine.read().hostname, backup)[1].get("damaged"):
        raise Refused(f"{words[-1]} : Read error (39) : premature end")
    return 0


def _name(storage: Storage, guest: Guest, at: float, zone: str) -> str:
    name = f"vzdump-{guest.type}-{guest.vmid}-%Y_%m_%d-%H_%M_%S.{'tar' if guest.type == 'lxc' else 'vma'}"
    name = f"{noun(guest).lower()}/{guest.vmid}/%FT%TZ" if storage.type == "pbs" else name
    moment = datetime.fromtimestamp(at, ZoneInfo("UTC" if storage.type == "pbs" else zone))
    return moment.strftime(f"{storage.storage}:backup/{name}")


def extract_config(state: ClusterState, node: str, backup: str) -> str:
    """The response of GET /nodes/NODE/vzdump/extractconfig."""
    guest, details = _open(state, node, backup)
    storages = {key: volid.partition(":")[0] for key, volid in contents.named(guest).items()}
    held = details["data"] if guest.type == "qemu" else ()
    hints = (f"#qmdump#map:{key}:drive-{key}:{storages.get(key, '')}:raw:\n" for key in held)
    return guest_files.text_of(guest) + "".join(hints)


def _open(state: ClusterState, node: str, backup: str) -> tuple[Guest, dict[str, Any]]:
    details = visible(find_storage(state, node, backup.partition(":")[0]), node).get(backup, {})
    if "data" not in details:
        raise Refused(f"volume '{backup}' does not exist")
    config = {key: value for key, value in details["config"].items() if not re.match("unused|lock", key)}
    kind = "lxc" if re.search("-lxc-|/ct/", backup) else "qemu"
    vmid = contents.guest_in(backup)
    return Guest(vmid=vmid, node=node, type=kind, name=details["name"], config=config), details


def qmrestore(machine: Machine, words: list[str]) -> int:
    (backup, vmid), options = split(words)
    return _restore(machine, int(vmid), backup, options)


def qm_create(machine: Machine, words: list[str]) -> int:
    """Simulate `qm create --archive`: restore a VM. Other options override the backup's settings."""
    [vmid], options = split(words)
    for key in filter(contents.DISK.fullmatch, options):
        raise Refused(f"{key}: option conflicts with option 'archive'")
    return _restore(machine, int(vmid), options.pop("archive"), options)


def pct_restore(machine: Machine, words: list[str]) -> int:
    (vmid, backup), options = split(words)
    return _restore(machine, int(vmid), backup, options)


def single_disks_script(machine: Machine, words: list[str]) -> int:
    """provd's Perl program around `vma extract` and `pbs-restore`."""
    vmid, backup, *pairs = words[words.index("--") + 1 :]
    print("provd writes the disks")
    places = dict(pair.split("=") for pair in pairs)
    return _restore(machine, int(vmid), backup, {"lock": "create", "description": "provd-restore"}, places)


def _restore(
    machine: Machine, vmid: int, backup: str, options: dict[str, str], only: dict[str, str] | None = None
) -> int:
    """With --force, the old volumes are freed before the data of the backup is read.

    `only` has the storage of each drive to restore, if the others are skipped.
    """
    node = machine.read().hostname
    with changing(machine) as state:
        require_quorum(machine, state)
        saved, details = _open(state, node, backup)
        if only is not None:
            saved.config = {
                key: f"{only[key]}:{value.partition(':')[2]}" if key in only else value
                for key, value in saved.config.items()
                if key in only or not contents.DISK.fullmatch(key)
            }
        old = next((guest for guest in state.guests if guest.vmid == vmid), saved)
        guest = evolve(old, vmid=vmid, node=node, type=saved.type, status="stopped")
        guest.config = {}
        guest.pending = {}
        guest.snapshots = []
        guest.comments = []
        file = machine.pve / "nodes" / guest_files.path_of(guest)
        if options.pop("force", "0") == "1" and file.exists():
            _require_replaceable(old)
            replaced = contents.named(old)
            virtual_machines.put_guest(state, guest)
        else:
            replaced = {}
            virtual_machines.register(machine, state, guest)
        if guest.type == "lxc":
            new = _container(cluster_of(machine), state, guest, saved, replaced, options)
        else:
            virtual_machines.free_own(
                state, guest, [replaced[key] for key in details["data"] & replaced.keys()]
            )
            new = _machine(state, guest, saved, list(details["data"]), options)
        targets = {key: contents.find(state, node, volid) for key, volid in contents.named(guest).items()}
        no_space = _fill(state, guest, backup, details)
        if not no_space and not details.get("damaged") and (guest.type == "qemu" or all(targets.values())):
            for key, data in details["data"].items():
                if target := targets.get(key):
                    target.data = data
            if guest.type == "lxc" and (root := targets.get("rootfs")):  # It gets what has no mount point.
                root.data += "".join(data for key, data in details["data"].items() if key not in targets)
            guest_files.save(machine.pve / "nodes", guest)
            return 0
        virtual_machines.free_own(state, guest, new)
        guest.config = {}
        if guest.type == "lxc":
            file.unlink(missing_ok=True)
            (machine.pve / f"firewall/{vmid}.fw").unlink(missing_ok=True)
    if guest.type == "qemu":  # The end of the edit has written the usual lines of a guest.
        file.write_text(STUB_WITH_IDENTITY if state.release_of(node).has_guest_identity else "memory: 128\n")
    raise Refused(f"{no_space}unable to restore {noun(guest)} {vmid} - extracting '{backup}' failed")


def _fill(state: ClusterState, guest: Guest, backup: str, details: dict[str, Any]) -> str:
    """Take the space for the data of a backup. Returns the line of the error if it does not fit."""
    restored = {}
    for key, volid in contents.named(guest).items():
        volume = contents.find(state, guest.node, volid)
        is_tar = ".tar" in backup
        # Programs do not get the environment, so only its size shows that TAR_OPTIONS skips a mount point.
        if volume is None or key not in details["data"] or (is_tar and volume.size == 64 << 20):
            continue
        # It is still empty while the others are filled.
        restored[key] = volume
        volume.restored_bytes = 1
    for key, volume in restored.items():
        if not space.fill(state, guest.node, volume, space.used(details, key), has_files=guest.type == "lxc"):
            path = "".join(re.findall(r",mp=([^,]+)", guest.config[key]))
            action = f"tar: .{path}/data: Cannot write" if is_tar else "write failed"
            return f"{action}: No space left on device\n"
    return ""


def _require_replaceable(old: Guest) -> None:
    require_unlocked(old)
    if old.config.get("protection") == "1":
        raise Refused(f"unable to restore {noun(old)} {old.vmid} - protection mode enabled")
    if old.status != "stopped":
        raise Refused(f"unable to restore {noun(old)} {old.vmid} - it is running")


def _machine(
    state: ClusterState, guest: Guest, saved: Guest, held: list[str], given: dict[str, str]
) -> list[str]:
    """An excluded disk becomes a comment, and each other volume with its ID unused. Returns the new ones."""
    storage = given.pop("storage", "")
    new = []
    guest.config = saved.config | given
    for key, value in sorted(saved.config.items()):
        source, comma, options = value.partition(",")
        place = storage or contents.named(saved).get(key, "local").partition(":")[0]
        if key in held:
            new.append(virtual_machines.allocate(state, guest, place, contents.size_of(options)))
            guest.config[key] = f"{new[-1]}{comma}{options}"
        elif "backup=0" in options:
            guest.comments.append(f"#{key}: {guest.config.pop(key)}".replace(":", "%3A"))
        elif contents.owner_of(source) and "-cloudinit" in source:
            name = f"vm-{guest.vmid}-cloudinit"
            has_files = contents.has_files(find_storage(state, guest.node, place))
            new.append(f"{place}:{guest.vmid}/{name}.raw" if has_files else f"{place}:{name}")
            if contents.find(state, guest.node, new[-1]):
                raise Refused(f"disk image '{new[-1]}' already exists")
            contents.put(state, guest.node, new[-1], "", 4 << 20)
            guest.config[key] = f"{new[-1]}{comma}{options}"
    if "lock" not in guest.config:
        virtual_machines.rescan(state, guest)
    return new


def _container(
    cluster: Cluster,
    state: ClusterState,
    guest: Guest,
    saved: Guest,
    replaced: dict[str, str],
    options: dict[str, str],
) -> list[str]:
    """With --rootfs it gets only the mount points that are named, else all on one storage.

    The old volumes are freed after the new ones were made. Returns the new ones.
    """
    storage = options.pop("storage", "local")
    before = {volume.volid for volume in contents.owned_by(state, guest.node, guest.vmid)}
    if "rootfs" in options:
        guest.config = {key: value for key, value in saved.config.items() if not contents.DISK.fullmatch(key)}
    elif any(map(contents.DISK.fullmatch, options)):
        raise Refused("mount points configured, but 'rootfs' not set - aborting")
    else:
        guest.config = dict(saved.config)
        for key, volid in sorted(contents.named(saved).items(), key=lambda item: (item[0] != "rootfs", item)):
            made = virtual_machines.allocate(state, guest, storage, contents.size_of(saved.config[key]))
            guest.config[key] = saved.config[key].replace(volid, made)
    virtual_machines.configure(cluster, state, guest, options)
    virtual_machines.free_own(state, guest, list(replaced.values()))
    return [volid for volid in contents.named(guest).values() if volid not in before]
