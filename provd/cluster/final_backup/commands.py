"""Runs guest.sh on the node of a guest, and reads the result. All functions raise `ClusterFailed`."""

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from importlib.resources import files

from attrs import frozen

from provd.cluster.drain.migrate import SHUTDOWN_SECONDS
from provd.domain.cluster.temporary_options import TemporaryOption
from provd.domain.errors import ClusterFailed
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.api.responses import parse, rows
from provd.proxmox.read import backups
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import Run, StoredGuest, output_of
from provd.proxmox.ssh.shell import shell

_SCRIPT = files(__package__).joinpath("guest.sh").read_text()
_GET = 'pvesh get "$@" --output-format json'
_PROTECT = 'pvesh set "/nodes/$1/storage/${2%%:*}/content/$2" --protected 1'
_CAN_BE_LEFT_OUT = re.compile(r"(mp|scsi|virtio|sata|ide)\d+")


@frozen
class _Task:
    upid: str


@frozen
class _Status:
    active: int = 0
    avail: int = 0


async def has_exclusions(run: Run) -> bool:
    """Whether /etc/vzdump.conf of the node has `exclude-path`, which no option of vzdump overrides."""
    return "yes" in await output_of(run, shell(_SCRIPT, "exclusions"))


async def read_free_bytes(run: Run, node: str, storage: str) -> int:
    """Return the free bytes of a storage on a node. Raises `ClusterFailed` if it is not active there."""
    path = f"/nodes/{node}/storage"
    for row in rows(await _get(run, path, "--storage", storage), path):
        if (status := parse(_Status, row, path)).active:
            return status.avail
    raise ClusterFailed(f"it is not active on {node}")


async def read_last_start(run: Run, guest: StoredGuest) -> str:
    """Return the UPID of the task that last started the guest, or "" if the node lists none.

    A backup starts a virtual machine without such a task.
    """
    path = f"/nodes/{guest.node}/tasks"
    kind = "vzstart" if guest.kind == "lxc" else "qmstart"
    options = ["--vmid", str(guest.vmid), "--typefilter", kind, "--source", "all", "--limit", "1"]
    options += ["--statusfilter", "ok,warning,unknown"]  # A start without disks has changed nothing.
    return "".join(parse(_Task, row, path).upid for row in rows(await _get(run, path, *options), path))


async def _get(run: Run, path: str, *options: str) -> object:
    """Run `pvesh get` for an API path on the node, and return the parsed JSON."""
    try:
        return json.loads(await output_of(run, shell(_GET, path, *options)))
    except ValueError as exc:
        raise ClusterFailed(f"the response of {path} is not valid") from exc


async def shut_down(run: Run, guest: BackedUpGuest) -> None:
    """Shut the guest down and wait for that. It also waits for the backup of an earlier attempt."""
    await output_of(run, shell(_SCRIPT, "stop", guest.program, str(guest.vmid), f"{SHUTDOWN_SECONDS:.0f}"))


async def back_up(run: Run, guest: StoredGuest, keys: Collection[str], storage: str, attempt: str) -> str:
    """Back up the guest's volumes with these keys to `storage`, and return the backup's volume ID.

    The same `attempt` returns the same backup.
    """
    for disk in guest.disks:
        if guest.kind == "lxc" and disk.key in keys:
            await _require_one_file_system(run, disk.name)
    words = (guest.program, str(guest.vmid), attempt, storage, *_changes(guest, keys))
    name = (await output_of(run, shell(_SCRIPT, "back_up", *words))).strip().partition("'")[2].rstrip("'")
    return f"{storage}:backup/{name.rpartition('/')[2] if name.startswith('/') else name}"


async def _require_one_file_system(run: Run, volume: str) -> None:
    """Raise `ClusterFailed` if a container's volume contains datasets or subvolumes that have files.

    vzdump would skip them, and succeed.
    """
    if nested := (await output_of(run, shell(_SCRIPT, "nested", volume))).strip().splitlines():
        raise ClusterFailed(
            f"its backup would lack the datasets or subvolumes {one_line(', '.join(nested))}. "
            "Move their files to ordinary directories of the container"
        )


def options_for(guest: StoredGuest, keys: Collection[str]) -> list[TemporaryOption]:
    """Return the options with which vzdump saves exactly the volumes with these keys."""
    options = []
    for disk in guest.disks:
        original = guest.config.options(disk.key).get("backup")
        is_held = guest.kind != "lxc" if original is None else is_true(original)
        if _CAN_BE_LEFT_OUT.fullmatch(disk.key) and is_held != (disk.key in keys):
            options.append(TemporaryOption(disk.key, "backup", str(int(not is_held)), original))
    return options


def _changes(guest: StoredGuest, keys: Collection[str]) -> Iterator[str]:
    """Yield each configuration line whose `backup` option has to change: the original, then the new one."""
    for option in options_for(guest, keys):
        line = guest.config.settings[option.key]
        yield from (f"{option.key}: {line}", f"{option.key}: {option.applied_to(line)}")


async def read_left_options(run: Run, vmid: int) -> list[TemporaryOption]:
    """Return the options that an interrupted backup has set, as its file of changes in /etc/pve has them."""
    lines = (await output_of(run, shell(_SCRIPT, "changes", str(vmid)))).splitlines()
    return [
        TemporaryOption(own.partition(":")[0], "backup", value, _backup_option(own))
        for own, changed in zip(lines[::2], lines[1::2], strict=False)
        if (value := _backup_option(changed)) is not None
    ]


def _backup_option(line: str) -> str | None:
    found = re.search(r"[ ,]backup=([^,]*)", line)
    return found[1] if found else None


async def require_complete(run: Run, guest: StoredGuest, keys: Collection[str], volume: str) -> None:
    """Raise `ClusterFailed` unless the backup is listed, fits the guest, and has all volumes in `keys`.

    It works on any node that has the storage, and opens the backup as a restore does.
    """
    listed = await backups.list_backups(run, volume.partition(":")[0], [guest.vmid])
    if (found := next((backup for backup in listed if backup.volume == volume), None)) is None:
        raise ClusterFailed(f"its storage does not list {volume}")
    if not (problem := found.defect):
        content = await backups.read_content(run, found)
        lacking = ", ".join(key for key in keys if key not in content.holds)
        problem = f"it lacks {lacking}" if lacking else backups.why_unfit(content, guest, is_chosen=True)
    if problem:
        raise ClusterFailed(f"{volume} is of no use, because {problem}")


async def read_through(run: Run, volume: str) -> None:
    """Read a `.zst` backup file to its end, and raise `ClusterFailed` if it is damaged.

    A backup server has no such file. It checks each chunk when it arrives.
    """
    if volume.endswith(".zst") and (done := await run(shell(_SCRIPT, "read", volume))).exit_status != 0:
        raise ClusterFailed(f"{volume} cannot be read to its end: {done.last_lines}")


async def protect(run: Run, node: str, volume: str) -> None:
    """Protect a backup, so that no job prunes it and it displaces no other backup in the retention."""
    await output_of(run, shell(_PROTECT, node, volume))


async def resume(run: Run, guests: Iterable[BackedUpGuest], *, starts: bool) -> Mapping[int, str]:
    """End a running backup of each guest and undo its changes.

    With `starts`, start those that ran. Returns, by guest ID, why a guest is not as before.
    """
    words = (
        word for guest in guests for word in (guest.program, str(guest.vmid), str(int(starts and guest.ran)))
    )
    output = await output_of(run, shell(_SCRIPT, "resume", *words))
    return {int(vmid): one_line(why) for vmid, why in re.findall(r"(?m)^failed ([0-9]{1,9}) ?(.*)$", output)}
