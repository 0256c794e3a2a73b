"""Defines the storages of a profile in Proxmox VE. An existing definition only gets the node added."""

from collections.abc import Iterator, Mapping

from provd.domain.errors import ClusterFailed, ProfileFailed
from provd.domain.provisioning.drift import Drift
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.text.untrusted_json import one_line
from provd.host_os.profile.data_pools import DataPools
from provd.host_os.scripts import Run, run_script
from provd.proxmox.read.guests import StorageDefinition
from provd.proxmox.read.storage_definitions import read_storages

Definitions = Mapping[str, StorageDefinition]

_PLACES = {
    "zfspool": ("pool",),
    "lvm": ("vgname",),
    "lvmthin": ("vgname", "thinpool"),
    "dir": ("path",),
    "nfs": ("server", "export"),
}
"""The options that say where the data of each type of storage is."""

_FIND = """\
case "$1" in
    zfspool) zfs list "$2";;
    lvm) vgs "$2";;
    lvmthin) vgs "$2" && lvs "$2/$3";;
    dir) [ -d "$r$2" ];;
esac >/dev/null && echo found
true
"""

_ADD = """\
[ "$1" != dir ] || ! mountpoint -q "$r$4" || set -- "$@" --is_mountpoint yes
pvesm add "$@" >&2
"""

# Adding a node to a definition mounts nothing, and pvesm ends with 0 for a storage that it cannot mount.
_WHY_INACTIVE = """\
status="$(pvesm status --storage "$1" 2>&1)"
printf '%s\\n' "$status" | awk '$3 == "active" { print $1 }' | grep -qxF -- "$1" && exit
reason="$(printf '%s\\n' "$status" | sed '/^Name /,$d' | tail -n 1)"
echo "the node cannot mount it${reason:+: $reason}. Check that the server exports it to this node"
"""

_CHANGED_MEANWHILE = ("detected modified configuration", "already defined")
ATTEMPTS = 5
_IN_PROXMOX = "Change the profile, or the storage in Proxmox VE: Datacenter → Storage"


async def set_up_storage(run: Run, storage: ProfileStorage, pools: DataPools) -> str:
    """Give the node this storage, after creating its pool if the profile asks for that.

    Returns what has changed, and where the cluster's definition stays different. Raises `ProfileFailed`.
    """
    node, definitions = await _read_without_conflict(run, storage)
    changes = [await pools.provide(run, storage, node)] if storage.disks else []
    if missing := await _missing(run, storage, definitions):
        raise ProfileFailed(missing)
    await pools.remember(storage)
    for attempt in range(1, ATTEMPTS + 1):
        try:
            changes.append(await _define(run, storage, node, definitions.get(storage.id)))
            break
        except ProfileFailed as exc:  # Another node may be set up at the same time.
            if attempt == ATTEMPTS or not any(words in str(exc) for words in _CHANGED_MEANWHILE):
                raise
        node, definitions = await _read_without_conflict(run, storage)
    if inactive := await _why_inactive(run, storage, definitions):
        raise ProfileFailed(inactive)
    for kept in _kept_differences(storage, definitions[storage.id]) if storage.id in definitions else ():
        changes.append(f"the {kept.setting} stays {kept.old}, although the profile asks for {kept.new}")
    return "; ".join(filter(None, changes))


async def storage_drift(run: Run, storage: ProfileStorage, pools: DataPools) -> list[Drift]:
    """Return how the node and its cluster differ from this storage. Raises `ProfileFailed`."""
    node, definitions = await _read(run)
    entry = definitions.get(storage.id)
    setting = f"storage {storage.id}"
    old = _described(entry) if entry is not None else ""
    if conflict := _conflict(storage, node, definitions):
        return [Drift(setting, old, _described(storage), conflict)]
    found = []
    if storage.disks and (plan := await pools.plan(run, storage, node)) is not None:
        to_confirm = () if plan.obstacle else plan.to_confirm
        found.append(Drift(f"pool of {storage.id}", "", plan.described, plan.obstacle, to_confirm))
    elif missing := await _missing(run, storage, definitions):
        return [Drift(setting, "", _described(storage), missing)]
    if entry is None:
        return [*found, Drift(setting, "", f"{_described(storage)} for {', '.join(storage.content)}")]
    if not entry.is_on(node):
        found.append(Drift(f"nodes of {setting}", one_line(entry.nodes), one_line(f"{entry.nodes},{node}")))
    elif inactive := await _why_inactive(run, storage, definitions):
        found.append(Drift(setting, "inactive", "active", inactive))
    return [*found, *_kept_differences(storage, entry)]


def _kept_differences(storage: ProfileStorage, entry: StorageDefinition) -> Iterator[Drift]:
    """Yield the differences in the cluster's definition, which provd leaves as it is."""
    setting = f"storage {storage.id}"
    obstacle = f"provd does not change an existing definition. {_IN_PROXMOX}"
    if _place(entry) != _place(storage):
        yield Drift(setting, _described(entry), _described(storage), obstacle)
    if not set(storage.content) <= set(entry.content.split(",")):
        yield Drift(f"content of {setting}", one_line(entry.content), ",".join(storage.content), obstacle)
    if entry.disable:
        yield Drift(setting, "disabled", "enabled", obstacle)


async def _read(run: Run) -> tuple[str, Definitions]:
    """Return the node's name, and the storages of its cluster. Raises `ProfileFailed`."""
    try:
        return await run_script(run, "hostname | cut -d . -f 1"), await read_storages(run)
    except ClusterFailed as exc:
        raise ProfileFailed(str(exc)) from exc


async def _read_without_conflict(run: Run, storage: ProfileStorage) -> tuple[str, Definitions]:
    """Return the result of `_read`. Raises `ProfileFailed`, also if the definitions rule the storage out."""
    node, definitions = await _read(run)
    if conflict := _conflict(storage, node, definitions):
        raise ProfileFailed(conflict)
    return node, definitions


def _conflict(storage: ProfileStorage, node: str, definitions: Definitions) -> str:
    """Return why the cluster's definitions rule the storage out, or an empty text."""
    if (entry := definitions.get(storage.id)) is not None:
        if entry.type != storage.type or (storage.disks and _place(entry) != _place(storage)):
            return f"the cluster's storage {storage.id} is {_described(entry)}. Use another `id`"
        if entry.is_on(node):
            return ""
    # Proxmox VE would show each volume under two names, and take one of them for unused.
    content = {*(entry.content.split(",") if entry is not None else storage.content)}
    for other in definitions.values():
        is_there = other.is_on(node) or (storage.type == "nfs" and entry is None)
        is_same = _described(other) == _described(entry or storage)
        if is_there and is_same and content & {*other.content.split(",")}:
            return f"the cluster has {_described(other)} as {one_line(other.storage)}. Use that as its `id`"
    return ""


async def _missing(run: Run, storage: ProfileStorage, definitions: Definitions) -> str:
    """Return which pool or directory of the storage the node lacks, or an empty text.

    The cluster's definition may name another one than the profile.
    """
    if storage.type == "nfs":
        return ""
    entry = definitions.get(storage.id, storage)
    for place in dict.fromkeys(map(_place, (storage, entry))):
        if not await run_script(run, _FIND, storage.type, *place):
            whose = "" if place == _place(storage) else f", which the cluster's storage {storage.id} needs,"
            return f"{one_line('/'.join(place))}{whose} does not exist. {_how_to_create(storage)}"
    return ""


def _how_to_create(storage: ProfileStorage) -> str:
    if storage.disks and storage.thinpool:  # Proxmox VE creates the volume group first.
        command = f"lvcreate --type thin-pool --extents 95%FREE --name {storage.thinpool} {storage.vgname}"
        return f"Its volume group does, so run `{command}` on the node"
    can_have_disks = storage.type in ("zfspool", "lvmthin") and not storage.disks
    return f"Create it{', or name blank `disks`' if can_have_disks else ''} for the storage"


async def _why_inactive(run: Run, storage: ProfileStorage, definitions: Definitions) -> str:
    """Return why the node cannot use an NFS storage that is enabled for it, or an empty text."""
    is_disabled = storage.id in definitions and definitions[storage.id].disable
    if storage.type != "nfs" or is_disabled:
        return ""
    return await run_script(run, _WHY_INACTIVE, storage.id, limit=500)


async def _define(run: Run, storage: ProfileStorage, node: str, entry: StorageDefinition | None) -> str:
    """Define the storage for the node, or add the node to its `entry`. Returns what has changed."""
    if entry is None:
        place = [word for key in _PLACES[storage.type] for word in (f"--{key}", getattr(storage, key))]
        content = ",".join(storage.content)
        await run_script(run, _ADD, storage.type, storage.id, *place, "--content", content, "--nodes", node)
        return f"defined as {_described(storage)}"
    if entry.is_on(node):
        return ""
    digest = ("--digest", entry.digest) if entry.digest else ()
    await run_script(run, 'pvesm set "$@" >&2', storage.id, "--nodes", f"{entry.nodes},{node}", *digest)
    return f"added {node} to its nodes"


def _place(storage: ProfileStorage | StorageDefinition) -> tuple[str, ...]:
    return tuple(getattr(storage, key).rstrip("/") or "/" for key in _PLACES.get(storage.type, ()))


def _described(storage: ProfileStorage | StorageDefinition) -> str:
    """Return the type and place of a storage, like `nfs nas.lan:/export` or `lvmthin pve/data`."""
    separator = ":" if storage.type == "nfs" else "/"
    return one_line(f"{storage.type} {separator.join(_place(storage))}".strip())
