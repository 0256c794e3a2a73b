"""Asks a node how its guests can move.

Guests have preconditions in the API, which an auditor's token cannot read. Those of containers exist since
Proxmox VE 9 and leave out the storages, so their configuration is read too.
"""

import json
import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Guest, ReplicationJob
from provd.domain.failures import NoAnswer
from provd.domain.guests.migration import Affinity, Capacity, Migration, Migrations
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.api.client import HA_STATUS
from provd.proxmox.api.responses import parse, unexpected
from provd.proxmox.read.cluster.survey_parse import ContentDirs, JobRow
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import read_datasets_with_snapshots
from provd.proxmox.read.paths import (
    HA_RULES,
    NO_SUCH_PATH,
    REPLICATION,
    RESOURCES,
    STORAGES,
    Answers,
    ApiReader,
)
from provd.proxmox.read.placement.affinity import AffinityRow, StatusRow, affinities
from provd.proxmox.read.placement.capacity import OpenNode, read_capacities
from provd.proxmox.read.placement.preconditions import preconditions_path, read_with_preconditions
from provd.proxmox.read.placement.refused_targets import refused_targets

CLUSTER_PATHS = (RESOURCES, STORAGES, HA_STATUS, REPLICATION, *HA_RULES)
"""The paths that `parse_migrations` and `snippet_paths` need beside those of the guests."""

_OWNER = re.compile(r":(?:(\d+)/|(?:vm|base|subvol|basevol)-(\d+)-)")
_ONLY_LIVE = frozenset({"amd-sev", "intel-tdx", "virtiofs", "clipboard=vnc"})
"""Local resources that only matter while a virtual machine runs."""

_KEEPS_SNAPSHOTS = frozenset({"zfspool", "btrfs"})


@frozen(kw_only=True)
class ResourceRow:
    """A row of `/cluster/resources`."""

    type: str
    node: str = ""
    status: str = ""
    vmid: int = 0
    mem: int = 0
    memhost: int = 0
    """The memory of a virtual machine as its node sees it, since Proxmox VE 9."""
    maxcpu: float = 0
    storage: str = ""
    plugintype: str = ""
    shared: bool = False
    maxdisk: int = 0
    """The size in bytes, like `disk`. 0 if the storage is not available."""
    disk: int = 0


@frozen(kw_only=True)
class PathRow:
    """The keys of a row of `/storage` that locate snippets and ZFS datasets.

    Invalid values of other keys do not matter here.
    """

    storage: str
    path: str = ""
    content_dirs: ContentDirs = ""
    pool: str = ""

    @property
    def snippets(self) -> str:
        """The directory in which the storage keeps its snippets."""
        own = re.search(r"snippets=/?([^,]+)", self.content_dirs)
        return f"{self.path}/{own[1] if own else 'snippets'}"


@frozen(kw_only=True)
class LocalDiskRow:
    """A local disk in the migration preconditions of a virtual machine."""

    volid: str
    cdrom: bool = False
    is_cloudinit: bool = False
    is_vmstate: bool = False
    referenced_in_snapshot: Mapping[str, bool] = frozendict()
    size: int = 0


@frozen(kw_only=True)
class Preconditions:
    """The response of `/nodes/N/qemu/ID/migrate`."""

    running: bool
    allowed_nodes: tuple[str, ...]
    local_resources: tuple[str, ...]
    """The node's devices that the guest uses, including the mapped ones."""
    local_disks: tuple[LocalDiskRow, ...]


async def read_migrations(
    open_node: OpenNode, node: str, guests: Sequence[Guest], api: ApiReader | None = None
) -> Migrations:
    """Read how these guests of `node` can migrate, and what the nodes that are not offline offer.

    Raises `ClusterFailed` and `SshFailed`.
    """
    async with open_node(node) as session:
        answers, stored = await read_with_preconditions(session.run, node, guests, CLUSTER_PATHS, api)
        found = parse_migrations(answers, guests, {guest.vmid: guest.config for guest in stored})
        if any(move.mirrored for move in found.each):
            datasets = await read_datasets_with_snapshots(session.run)
            found = evolve(found, each=[_keeping_snapshots(move, datasets) for move in found.each])
    snippets = snippet_paths(answers, (name for move in found.each for name in move.needs.snippets))
    resources = answers.table(ResourceRow, RESOURCES)
    nodes = [row.node for row in resources if row.type == "node" and row.status != "offline"]
    paths = {path for move in found.each for path in move.needs.paths}
    capacities = await read_capacities(open_node, nodes, snippets, paths)
    moves = [_without_unused_paths(move, capacities.get(node)) for move in found.each]
    return evolve(found, each=moves, capacities=capacities)


def _keeping_snapshots(move: Migration, datasets: Collection[str]) -> Migration:
    """Let a VM restart to migrate if it has one of these datasets with snapshots.

    Only an offline migration sends them along (pve-storage, ZFSPoolPlugin.pm, `volume_export`).
    """
    if not (names := sorted(move.mirrored.intersection(datasets))):
        return move
    reason = f"a live migration would drop the ZFS snapshots of {', '.join(names)}"
    return evolve(move, shutdown=move.shutdown or reason, has_foreign_snapshots=True)


def snippet_paths(answers: Answers, names: Iterable[str]) -> Mapping[str, str]:
    """Return the file path of each snippet like `local:snippets/hook.sh`.

    Those on unknown storages are left out.
    """
    folders = {row.storage: row.snippets for row in answers.table(PathRow, STORAGES)}
    parts = {name: name.partition(":snippets/") for name in names}
    return {name: f"{folders[key]}/{file}" for name, (key, _, file) in parts.items() if key in folders}


def _without_unused_paths(move: Migration, home: Capacity | NoAnswer | None) -> Migration:
    """Drop from a guest's needs the optional paths that its own node lacks.

    `home` is that node's capacity.
    """
    unused = move.needs.optional_paths - home.paths if isinstance(home, Capacity) else frozenset()
    return evolve(move, needs=evolve(move.needs, paths=move.needs.paths - unused))


def parse_migrations(
    answers: Answers, guests: Sequence[Guest] = (), configs: Mapping[int, GuestConfig] = frozendict()
) -> Migrations:
    """Work out how each guest can move, the free storage space, and the HA rules. Raises `ClusterFailed`.

    A guest that is not in `configs` has left its node.
    """
    resources = answers.table(ResourceRow, RESOURCES)
    storages = [row for row in resources if row.type == "storage"]
    used = {row.vmid: max(row.mem, row.memhost) for row in resources}
    offered = [path for path in HA_RULES if answers.text(path).startswith("[")]
    rules = [rule for path in offered or HA_RULES for rule in answers.table(AffinityRow, path)]
    jobs = [row.job(answers.asked) for row in answers.table(JobRow, REPLICATION)]
    try:
        services = affinities(answers.table(StatusRow, HA_STATUS), rules)
        moves = (
            _migration(guest, configs.get(guest.vmid), answers, storages, used.get(guest.vmid, 0), jobs)
            for guest in guests
        )
        return Migrations(
            each=[_with_refusals(move, answers, services.get(move.guest.vmid, Affinity())) for move in moves],
            room={(row.node, row.storage): max(row.maxdisk - row.disk, 0) for row in storages},
            inactive=frozenset((row.node, row.storage) for row in storages if row.status != "available"),
            services=services,
        )
    except ValueError as exc:
        raise unexpected(answers.asked, f"unreadable data about its guests: {exc}") from exc


def _migration(
    guest: Guest,
    config: GuestConfig | None,
    answers: Answers,
    storages: Sequence[ResourceRow],
    used: int,
    jobs: Sequence[ReplicationJob],
) -> Migration:
    """Work out how one guest can migrate and what it needs on the target, or what prevents it.

    `used` is the memory that it uses, in bytes.
    """
    answer = answers.text(preconditions_path(guest))
    nowhere = Migration(guest=guest, nodes=frozenset())
    if config is None or not config.settings:
        return evolve(nowhere, obstacle="it is gone", under_way=True)
    if lock := config.settings.get("lock"):
        return evolve(nowhere, obstacle=f"it is locked ({lock})", lock=lock, under_way=lock == "migrate")
    own = [job for job in jobs if job.guest == guest.vmid]
    if any(job.removing for job in own):
        return evolve(nowhere, obstacle="its replication job is being removed: wait for that")
    pools = {row.storage for row in storages if own and row.plugintype == "zfspool"}
    replicated = {volume.name for volume in config.volumes() if volume.replicate and volume.storage in pools}
    if guest.kind == "lxc":
        move = _container(guest, config, storages, replicated)
    elif answer.startswith("{"):
        move = _machine(guest, json.loads(answer), storages, replicated, answers.asked)
    else:
        return evolve(nowhere, obstacle=one_line(answer) or "it is gone")
    kept = {job.target: _overwrite_reason(job) for job in own if job.disabled}
    needs = config.needs((used or config.memory) if move.runs else 0)
    zfs = {row.storage for row in storages if row.plugintype == "zfspool"}
    unreplicated = (volume for volume in config.volumes() if volume.name not in replicated)
    mirrored = frozenset(
        _dataset(answers, volume.name)
        for volume in unreplicated
        if move.runs and guest.kind == "qemu" and volume.storage in zfs
    )
    replicas = frozenset(job.target for job in own)
    return evolve(move, needs=needs, refused=kept, mirrored=mirrored, replicas=replicas)


def _dataset(answers: Answers, volume: str) -> str:
    """Return the dataset of a volume like `local-zfs:vm-100-disk-0`."""
    storage, _, name = volume.partition(":")
    pools = {row.storage: row.pool for row in answers.table(PathRow, STORAGES)}
    return f"{pools.get(storage, storage)}/{name}"


def _overwrite_reason(job: ReplicationJob) -> str:
    """Return the reason for refusing a migration to the target of a disabled replication job.

    A migration runs the job to its target even if that is disabled.
    """
    return (
        f"a migration would overwrite its copy on {job.target}, which is set aside "
        f"(`pvesr enable {job.id}` gives that copy up for good)"
    )


def _machine(
    guest: Guest, data: Any, storages: Sequence[ResourceRow], replicated: Collection[str], asked: str
) -> Migration:
    """Work out how a virtual machine can migrate, from its preconditions in `data`."""
    reply = parse(Preconditions, data, asked)
    if not reply.running or guest.status == "stopped":  # The status in the list is some seconds old.
        guest = evolve(guest, status="running" if reply.running else "stopped")
    mapped = data.get("mapped-resource-info") or {name: {} for name in data.get("mapped-resources") or ()}
    devices = [name for name in reply.local_resources if name not in mapped]
    fixed = [name for name in devices if name not in _ONLY_LIVE]
    not_live = [name for name, device in mapped.items() if not device.get("live-migration")]
    obstacles = []
    reasons = [f"it uses {name}" for name in (*_ONLY_LIVE.intersection(devices), *not_live)]
    if reply.running and fixed:
        obstacles.append(f"it uses {', '.join(fixed)} of {guest.node} while it runs")
    for disk in reply.local_disks:
        if disk.cdrom and not disk.is_cloudinit:
            obstacles.append(f"{disk.volid} is in its CD drive: eject it")
        elif disk.referenced_in_snapshot and not disk.is_vmstate and disk.volid not in replicated:
            reasons.append(f"{disk.volid} has snapshots")
    volumes = {disk.volid: disk.size for disk in reply.local_disks if not disk.cdrom}
    snapshots = {disk.volid for disk in reply.local_disks if disk.referenced_in_snapshot}
    return Migration(
        guest=guest,
        nodes=frozenset(reply.allowed_nodes),
        copied=_by_storage(volumes, replicated),
        shutdown=", ".join(reasons) if reply.running else "",
        obstacle="; ".join([*obstacles, *_fixed_volumes(guest, volumes, snapshots, storages)]),
    )


def _with_refusals(move: Migration, answers: Answers, rules: Affinity) -> Migration:
    """Add the targets that Proxmox VE refuses to a migration, or its error if it could not check them."""
    answer = answers.text(preconditions_path(move.guest))
    if not answer.startswith("{"):
        return move if move.obstacle or NO_SUCH_PATH in answer else evolve(move, obstacle=one_line(answer))
    refused = refused_targets(json.loads(answer), rules)
    # Only the preconditions of a virtual machine include a check of its storages.
    left_to_plan = {node for node, why in refused.items() if not why and move.guest.kind == "qemu"}
    return evolve(move, nodes=move.nodes | left_to_plan, refused={**refused, **move.refused})


def _container(
    guest: Guest, config: GuestConfig, storages: Sequence[ResourceRow], replicated: Collection[str]
) -> Migration:
    """Work out how a container can migrate, from its configuration."""
    volumes = {}
    mounts = {}
    nodes = {row.node for row in storages}
    for volume in config.volumes():
        if volume.storage:
            per_node = [row for row in storages if row.storage == volume.storage]
            nodes &= {row.node for row in per_node}
            if not any(row.shared for row in per_node):
                volumes[volume.name] = volume.size
        elif not volume.shared:
            mounts[volume.key] = f"it uses {volume.name} of {guest.node} as {volume.key}"
    snapshots = volumes.keys() if config.has_snapshots else ()
    fixed = list(_fixed_volumes(guest, volumes, snapshots, storages))
    return Migration(
        guest=guest,
        nodes=frozenset(nodes),
        copied=_by_storage(volumes, replicated),
        shutdown="it is a container" if guest.status != "stopped" else "",
        obstacle="; ".join([*mounts.values(), *fixed]),
        only_mounts=frozenset(() if fixed else mounts),
    )


def _by_storage(volumes: Mapping[str, int], replicated: Collection[str]) -> Mapping[str, int]:
    """Return the bytes that a migration copies per storage. Replicated volumes do not count."""
    sizes = Counter[str]()
    for volume, size in volumes.items():
        if volume not in replicated:
            sizes[volume.partition(":")[0]] += size
    return sizes


def _fixed_volumes(
    guest: Guest, volumes: Iterable[str], snapshots: Collection[str], storages: Sequence[ResourceRow]
) -> Iterator[str]:
    """Yield a reason for each local volume that a migration cannot copy."""
    copies_snapshots = {row.storage for row in storages if row.plugintype in _KEEPS_SNAPSHOTS}
    for volume in volumes:
        if volume.startswith("/"):
            yield f"it uses the disk {volume} of {guest.node}"
            continue
        if re.search(r":(?:\d+/)?base(?:vol)?-\d+-[^/]+/", volume):
            yield f"{volume} is a linked clone: move it to another storage, and delete the source"
        elif (named := _OWNER.search(volume)) and (owner := int(named[1] or named[2])) != guest.vmid:
            yield f"{volume} belongs to guest {owner}: detach it, or move it to a shared storage"
        stays = volume.partition(":")[0] not in copies_snapshots and not volume.endswith(".qcow2")
        if stays and volume in snapshots:
            yield f"{volume} has snapshots: delete them if you need no rollback"
