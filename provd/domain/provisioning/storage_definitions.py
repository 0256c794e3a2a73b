"""Compares a storage of a profile with the cluster's definitions, for the plan and for the step."""

from collections.abc import Iterator, Mapping
from shlex import quote

from provd.domain.cluster.cluster import Storage
from provd.domain.provisioning.drift import Drift
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.text.untrusted_json import one_line

_KEPT = (
    "provd does not change an existing definition. Change the profile, or the storage in Proxmox VE: "
    "Datacenter → Storage"
)


def definition_of(storage: ProfileStorage) -> Storage:
    """Return the definition that a profile's storage gets if the cluster has none."""
    return Storage(
        id=storage.id,
        kind=storage.type,
        content=storage.content,
        server=storage.server or "",
        export=storage.export or "",
        pool=storage.pool or storage.vgname or "",
        thinpool=storage.thinpool or "",
        path=storage.path or "",
    )


def place_of(storage: Storage) -> tuple[str, ...]:
    """Return the values that say where the data of a storage is."""
    places = {
        "zfspool": (storage.pool,),
        "lvm": (storage.pool,),
        "lvmthin": (storage.pool, storage.thinpool),
        "dir": (storage.path,),
        "nfs": (storage.server, storage.export),
    }
    return tuple(value.rstrip("/") or "/" for value in places.get(storage.kind, ()))


def described(storage: Storage) -> str:
    """Return the type and place of a storage, like `nfs nas.lan:/export` or `lvmthin pve/data`."""
    separator = ":" if storage.kind == "nfs" else "/"
    return one_line(f"{storage.kind} {separator.join(place_of(storage))}".strip())


def conflict(storage: ProfileStorage, node: str, defined: Mapping[str, Storage]) -> str:
    """Return why the node cannot get the storage beside the `defined` ones, or an empty text."""
    wanted = definition_of(storage)
    if (entry := defined.get(storage.id)) is not None:
        if entry.kind != wanted.kind or (storage.disks and place_of(entry) != place_of(wanted)):
            return f"the cluster's storage {storage.id} is {described(entry)}. Use another `id`"
        if entry.is_on(node):
            return ""
    elif storage.export == "/":
        return "Proxmox VE refuses the export /. Name a directory below it"
    # Proxmox VE would show each volume under two names, and take one of them for unused.
    for other in defined.values():
        is_there = other.is_on(node) or (wanted.kind == "nfs" and entry is None)
        is_same = described(other) == described(entry or wanted)
        if is_there and is_same and {*(entry or wanted).content} & {*other.content}:
            return f"the cluster has {described(other)} as {one_line(other.id)}. Use that as its `id`"
    return ""


def why_unguarded(entry: Storage, mount_point: str) -> str:
    """Return why a directory storage below this mount point could fill the system disk, or nothing."""
    if entry.has_mount_point or not mount_point:
        return ""
    shown = one_line(mount_point)
    return (
        f"the cluster's definition would fill the system disk whenever {shown} is not mounted. If each of "
        f"its nodes mounts that, run `pvesm set {entry.id} --is_mountpoint {quote(shown)}`. Otherwise use "
        "another `id` and `path`"
    )


def kept_differences(storage: ProfileStorage, entry: Storage) -> Iterator[Drift]:
    """Yield the differences in the cluster's definition, which provd leaves as it is."""
    setting = f"storage {storage.id}"
    wanted = definition_of(storage)
    if place_of(entry) != place_of(wanted):
        yield Drift(setting, described(entry), described(wanted), _KEPT)
    if not set(storage.content) <= set(entry.content):
        yield Drift(
            f"content of {setting}", one_line(",".join(entry.content)), ",".join(wanted.content), _KEPT
        )
    if storage.options and not {*storage.options.split(",")} <= {*entry.options.split(",")}:
        yield Drift(f"options of {setting}", one_line(entry.options), storage.options, _KEPT)
    if storage.sparse not in (None, entry.sparse):
        old, new = ("yes", "no") if entry.sparse else ("no", "yes")
        yield Drift(f"sparse volumes of {setting}", old, new, _KEPT)
    if entry.disabled:
        yield Drift(setting, "disabled", "enabled", _KEPT)
