"""Defines the storages of a profile in Proxmox VE. An existing definition only gets the node added."""

from collections.abc import Mapping

from attrs import frozen

from provd.domain.cluster.cluster import Storage
from provd.domain.errors import ClusterFailed, ProfileFailed
from provd.domain.provisioning.drift import Drift
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.provisioning.storage_definitions import (
    conflict,
    definition_of,
    described,
    kept_differences,
    place_of,
    why_unguarded,
)
from provd.domain.text.untrusted_json import one_line
from provd.host_os.profile.data_pools import DataPools
from provd.host_os.profile.mount_points import mount_point_of
from provd.host_os.scripts import Run, run_script
from provd.proxmox.read.storage_definitions import read_storages

_OPTIONS = ("pool", "vgname", "thinpool", "path", "server", "export", "options")
"""The keys of a profile's storage that `pvesm add` takes as they are."""

_FIND = """\
case "$1" in
    zfspool) zfs list "$2";;
    lvm) vgs "$2";;
    lvmthin) vgs "$2" && lvs "$2/$3";;
    dir) [ -d "$r$2" ];;
esac >/dev/null && echo found
true
"""

# Adding a node to a definition mounts nothing, and pvesm ends with 0 for a storage that it cannot mount.
_WHY_INACTIVE = """\
status="$(pvesm status --storage "$1" 2>&1)"
printf '%s\\n' "$status" | awk '$3 == "active" { print $1 }' | grep -qxF -- "$1" && exit
reason="$(printf '%s\\n' "$status" | sed '/^Name /,$d' | tail -n 1)"
echo "the node cannot mount it${reason:+: $reason}"
"""

_CHANGED_MEANWHILE = ("detected modified configuration", "already defined")
ATTEMPTS = 5


@frozen
class _Definitions:
    """The storages of a cluster, as one of its nodes has read them."""

    node: str
    storages: Mapping[str, Storage]
    digest: str
    """With it, `pvesm set` refuses to overwrite a newer change."""


async def set_up_storage(run: Run, storage: ProfileStorage, pools: DataPools) -> str:
    """Give the node this storage, after creating its pool or dataset if the profile asks for that.

    Returns what has changed. Raises `ProfileFailed`.
    """
    defined = await _read_without_conflict(run, storage)
    changes = []
    if storage.disks:
        changes.append(await pools.provide(run, storage, defined.node))
    elif await _lacks_dataset(run, storage, pools):
        changes.append(await pools.create_dataset(run, storage, defined.node))
    if obstacle := await _why_unusable(run, storage, defined):
        raise ProfileFailed(obstacle)
    await pools.remember(storage)
    for attempt in range(1, ATTEMPTS + 1):
        try:
            changes.append(await _define(run, storage, defined))
            break
        except ProfileFailed as exc:  # Another node may be set up at the same time.
            if attempt == ATTEMPTS or not any(words in str(exc) for words in _CHANGED_MEANWHILE):
                raise
        defined = await _read_without_conflict(run, storage)
    return "; ".join(filter(None, changes))


async def storage_drift(run: Run, storage: ProfileStorage, pools: DataPools) -> list[Drift]:
    """Return how the node and its cluster differ from this storage. Raises `ProfileFailed`."""
    defined = await _read(run)
    node = defined.node
    entry = defined.storages.get(storage.id)
    setting = f"storage {storage.id}"
    wanted = described(definition_of(storage))
    if obstacle := conflict(storage, node, defined.storages):
        return [Drift(setting, described(entry) if entry is not None else "", wanted, obstacle)]
    found = []
    if storage.disks and (plan := await pools.plan(run, storage, node)) is not None:
        to_confirm = () if plan.obstacle else plan.to_confirm
        found.append(Drift(f"pool of {storage.id}", "", plan.described, plan.obstacle, to_confirm))
    elif await _lacks_dataset(run, storage, pools):
        obstacle = await pools.dataset_obstacle(run, storage, node)
        found.append(Drift(f"dataset of {storage.id}", "", storage.pool or "", obstacle))
    elif obstacle := await _why_unusable(run, storage, defined):
        return [Drift(setting, "", wanted, obstacle)]
    if entry is None:
        return [*found, Drift(setting, "", f"{wanted} for {', '.join(storage.content)}")]
    if not entry.is_on(node):
        nodes = one_line(",".join(entry.nodes))
        found.append(Drift(f"nodes of {setting}", nodes, f"{nodes},{node}"))
    elif inactive := await _why_inactive(run, entry):
        found.append(Drift(setting, "inactive", "active", inactive))
    return [*found, *kept_differences(storage, entry)]


async def _read(run: Run) -> _Definitions:
    """Return the storages of the node's cluster. Raises `ProfileFailed`."""
    node = await run_script(run, "hostname | cut -d . -f 1")
    try:
        rows = await read_storages(run)
    except ClusterFailed as exc:
        raise ProfileFailed(str(exc)) from exc
    digest = next((row.digest for row in rows.values() if row.digest), "")
    return _Definitions(node, {name: row.parsed() for name, row in rows.items()}, digest)


async def _read_without_conflict(run: Run, storage: ProfileStorage) -> _Definitions:
    """Return the result of `_read`. Raises `ProfileFailed`, also if the definitions rule the storage out."""
    defined = await _read(run)
    if obstacle := conflict(storage, defined.node, defined.storages):
        raise ProfileFailed(obstacle)
    return defined


async def _lacks_dataset(run: Run, storage: ProfileStorage, pools: DataPools) -> bool:
    """Whether the storage is a missing dataset of a pool that the profile creates."""
    return storage.is_in_new_pool(pools.storages) and not await run_script(
        run, _FIND, storage.type, storage.pool or ""
    )


async def _why_unusable(run: Run, storage: ProfileStorage, defined: _Definitions) -> str:
    """Return why the node cannot use the pool or directory of the storage, or an empty text.

    The cluster's definition may name another one than the profile.
    """
    if storage.type == "nfs":
        return ""
    wanted = definition_of(storage)
    entry = defined.storages.get(storage.id)
    if storage.path and (obstacle := await _why_on_system_disk(run, storage.path, entry)):
        return obstacle
    for place in dict.fromkeys(map(place_of, (wanted, entry or wanted))):
        if not await run_script(run, _FIND, storage.type, *place):
            whose = "" if place == place_of(wanted) else f", which the cluster's storage {storage.id} needs,"
            return f"{one_line('/'.join(place))}{whose} does not exist. {_how_to_create(storage)}"
    return ""


async def _why_on_system_disk(run: Run, path: str, entry: Storage | None) -> str:
    """Return why a directory that belongs on another file system could fill the system disk, or nothing."""
    if (point := await mount_point_of(run, entry.path if entry is not None else path)) is None:
        return ""
    if not point.is_mounted:
        return f"{one_line(point.path)} is not mounted, so the storage would fill the system disk. Mount it"
    return why_unguarded(entry, point.path) if entry is not None else ""


def _how_to_create(storage: ProfileStorage) -> str:
    if storage.disks and storage.thinpool:  # Proxmox VE creates the volume group first.
        command = f"lvcreate --type thin-pool --extents 95%FREE --name {storage.thinpool} {storage.vgname}"
        return f"Its volume group does, so run `{command}` on the node"
    is_whole_pool = storage.thinpool == storage.vgname if storage.vgname else "/" not in (storage.pool or "/")
    return (
        f"Create it{', or name blank `disks`' if is_whole_pool and not storage.disks else ''} for the storage"
    )


async def _why_inactive(run: Run, entry: Storage) -> str:
    """Return why the node cannot use an enabled storage that needs a mount, or an empty text."""
    if entry.disabled or not (entry.kind == "nfs" or entry.has_mount_point):
        return ""
    reason = await run_script(run, _WHY_INACTIVE, entry.id, limit=500)
    advice = (
        "Check that the server exports it to this node"
        if entry.server
        else "Mount that, or use another `id` and `path`"
    )
    return reason and f"{reason}. {advice}"


async def _define(run: Run, storage: ProfileStorage, defined: _Definitions) -> str:
    """Define the storage for the node, or add the node to its definition. Returns what has changed."""
    node = defined.node
    if (entry := defined.storages.get(storage.id)) is None:
        return await _add(run, storage, node)
    if entry.is_on(node):
        return ""
    digest = ("--digest", defined.digest) if defined.digest else ()
    await run_script(
        run, 'pvesm set "$@" >&2', storage.id, "--nodes", ",".join([*entry.nodes, node]), *digest
    )
    return f"added {node} to its nodes"


async def _add(run: Run, storage: ProfileStorage, node: str) -> str:
    options = {key: value for key in _OPTIONS if (value := getattr(storage, key))}
    options |= {"content": ",".join(storage.content), "nodes": node}
    if storage.sparse:
        options["sparse"] = "1"
    if storage.path and (point := await mount_point_of(run, storage.path)) is not None:
        options["is_mountpoint"] = point.path
    words = [word for key, value in options.items() for word in (f"--{key}", value)]
    try:
        await run_script(run, 'pvesm add "$@" >&2', storage.type, storage.id, *words)
    except ProfileFailed as exc:
        if "is not online" in str(exc) and not storage.options:
            raise ProfileFailed(f"{exc}. A server with only NFS 4 needs `options: vers=4`") from exc
        raise
    return f"defined as {described(definition_of(storage))}"
