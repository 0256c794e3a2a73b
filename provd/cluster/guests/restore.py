"""Restores volumes of a guest on the node that has its configuration. Everything else in that stays."""

import re
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import evolve

from provd.cluster.guests.restore_retry import RestoreFailed, restore_with_retries
from provd.cluster.guests.restore_volumes import commands, recipe
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.cluster.guests.restore_volumes.sizes import is_subvolume
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.condition import Backup
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import size
from provd.proxmox.read import guests
from provd.proxmox.read.guests import Run, StoredGuest
from provd.proxmox.read.storage_definitions import read_storages

PROGRESS_SECONDS = 10.0

Progress = Callable[[str], Awaitable[None]]
Listings = Mapping[str, frozenset[str]]
"""The volumes of each storage that has answered."""


async def settle(run: Run, vmid: int) -> list[str]:
    """Wait for a running restore, and undo an interrupted one. Returns and raises like `restore`."""
    return orphan_warnings(await guests.output_of(run, commands.settle_command(vmid)))


async def restore(
    run: Run,
    guest: StoredGuest,
    backup: Backup,
    *,
    storages: Mapping[str, str],
    dropped: Collection[str] = (),
    is_home: bool,
    progress: Progress | None = None,
) -> list[str]:
    """Restore some volumes of a guest from a backup, verify the result, and return notes for the owner.

    It takes as long as the backup needs, and the node finishes it even if this is cancelled. `storages` has
    the storage for each key to restore. The `dropped` keys become comments, but on the guest's own node
    (`is_home`) a mount point comes back empty. Raises `ClusterFailed` and `SshFailed`.
    """
    if not storages or not storages.keys() <= backup.holds or not all(storages.values()):
        raise ClusterFailed(f"provd cannot restore {', '.join(storages) or 'anything'} from {backup.volume}")
    if is_home and guest.kind == "lxc":
        known = {saved.slot for saved in backup.volumes if saved.storage and not saved.is_held} & {*dropped}
        emptied = {disk.key: disk.storage for disk in guest.disks if disk.storage and disk.key in known}
        storages = emptied | {**storages}
    dropped = [key for key in dropped if key not in storages]
    wanted = _worth_listing(guest, backup, storages, is_home=is_home)
    listings, unlisted = await _list(run, wanted, needed=storages.values())
    ejected = [
        volume.key
        for volume in guest.config.volumes()
        if ":iso/" in volume.name
        and volume.storage in listings
        and volume.name not in listings[volume.storage]
    ]
    unused = await _unused(run, guest, {*storages, *dropped}, listings, is_home=is_home)

    async def attempt(chosen: recipe.Recipe) -> str:
        command = commands.restore_command(guest, chosen, dropped=dropped, ejected=ejected, unused=unused)
        return await _run_with_progress(run, guest.vmid, command, progress)

    output = await restore_with_retries(run, _candidate(guest, backup, storages, dropped, listings), attempt)
    after = await _verify(run, guest, storages, dropped)
    return [*orphan_warnings(output), *unlisted, *_notes(guest, after, backup, ejected, unused)]


def _worth_listing(
    guest: StoredGuest, backup: Backup, storages: Mapping[str, str], *, is_home: bool
) -> set[str]:
    """Return the storages whose volumes have to be listed before the restore.

    Most guests need none, so their restore begins sooner.
    """
    was_interrupted = is_home and guest.config.settings.get("lock") == "create"
    if was_interrupted or any(saved.is_cloud_init for saved in backup.volumes):
        return {*storages.values(), *(volume.storage for volume in guest.config.volumes())}
    return {volume.storage for volume in guest.config.volumes() if volume not in guest.disks}


async def _list(
    run: Run, storages: Collection[str], *, needed: Collection[str]
) -> tuple[Listings, list[str]]:
    """List the volumes of these storages, and return them with a sentence for each storage that failed.

    Raises `ClusterFailed` if a `needed` one fails.
    """
    listings = {}
    notes = []
    for storage in filter(None, storages):
        try:
            listings[storage] = await guests.read_volumes(run, storage)
        except ClusterFailed as exc:
            if storage in needed:
                raise ClusterFailed(f"provd could not list {storage}: {exc}") from exc
            notes.append(f"provd could not list {storage} ({exc}). Check the guest's volumes there.")
    return listings, notes


def _candidate(
    guest: StoredGuest,
    backup: Backup,
    storages: Mapping[str, str],
    dropped: Collection[str],
    listings: Listings,
) -> RestoreCandidate:
    """Describe the restore of the guest without its `dropped` keys, beside the volumes in `listings`."""
    settings = {key: value for key, value in guest.config.settings.items() if key not in dropped}
    guest = evolve(guest, config=evolve(guest.config, settings=settings))
    present = {name for names in listings.values() for name in names}
    return RestoreCandidate(guest=guest, backup=backup, storages=storages, node=guest.node, present=present)


async def _unused(
    run: Run, guest: StoredGuest, replaced: Collection[str], listings: Listings, *, is_home: bool
) -> list[str]:
    """Return the volumes that the guest lists as unused disks after the restore.

    Those are its unused disks that still exist and, on its own node, the existing disks that are `replaced`.
    The name of a lost one can go to a restored volume. On another node, a local name means another volume.
    """
    old = [volume for volume in guest.config.volumes() if volume.key.startswith("unused")]
    if old and not is_home:
        defined = await read_storages(run)
        old = [volume for volume in old if volume.storage in defined and defined[volume.storage].is_shared]
    names = [
        volume.name
        for volume in old
        if volume.storage not in listings or volume.name in listings[volume.storage]
    ]
    existing = (disk for disk in guest.disks if is_home and disk.name in listings.get(disk.storage, ()))
    return names + [disk.name for disk in existing if disk.key in replaced]


async def _run_with_progress(run: Run, vmid: int, command: str, progress: Progress | None) -> str:
    """Run the restore command while reporting its progress, and return its output. Raises `RestoreFailed`."""
    failure = None
    async with trio.open_nursery() as nursery:
        if progress is not None:
            nursery.start_soon(_poll_progress, run, vmid, progress)
        try:
            done = await run(command)
        except (ClusterFailed, SshFailed) as exc:
            failure = exc
        nursery.cancel_scope.cancel()
    if failure is not None:
        raise failure
    if done.exit_status != 0:
        why = (
            one_line(" / ".join(filter(None, done.stderr.strip()[-600:].splitlines())), 640)
            or "it was interrupted"
        )
        raise RestoreFailed(
            " ".join([f"its restore failed: {why}", *orphan_warnings(done.stdout)]), done.stdout
        )
    return done.stdout


async def _poll_progress(run: Run, vmid: int, progress: Progress) -> None:
    """Poll the restore's last line of output and pass it to `progress`, until cancelled.

    Only the restore of a virtual machine prints a percentage.
    """
    while True:
        await trio.sleep(PROGRESS_SECONDS)
        with suppress(ClusterFailed, SshFailed):
            if lines := (await run(commands.progress_command(vmid))).stdout.strip().splitlines():
                share = re.match(r"progress (\d+)%", lines[-1])
                await progress(f"{share[1]} %" if share else one_line(lines[-1]))


async def _verify(
    run: Run, old: StoredGuest, storages: Mapping[str, str], dropped: Collection[str]
) -> StoredGuest:
    """Return the restored guest. Raises `ClusterFailed` unless it is unlocked and has the planned disks.

    The node has already checked that the restored volumes are new, and on their storage.
    """
    found = await guests.read_guests(run, "", [old.vmid])
    if not found or found[0].node != old.node or "lock" in found[0].config.settings:
        raise ClusterFailed("its configuration has not come back after the restore")
    now = {disk.key: disk.storage if disk.key in storages else disk.name for disk in found[0].disks}
    expected = {disk.key: storages.get(disk.key, disk.name) for disk in old.disks if disk.key not in dropped}
    if wrong := sorted({key for key, _ in now.items() ^ expected.items()}):
        raise ClusterFailed(f"these disks are not as planned after the restore: {', '.join(wrong)}")
    return found[0]


def orphan_warnings(output: str) -> list[str]:
    """Return a warning for each volume that the output of restore.sh reports as left over from a restore."""
    return [
        f"{name} on {node} seems to be left from a restore. If you have not made it, run "
        f"`pvesm free {name}` on {node}. On another node, that name can be the guest's real disk."
        for name, node in (map(one_line, row) for row in re.findall(r"(?m)^left (\S+) (\S+)$", output))
    ]


def _notes(
    guest: StoredGuest, after: StoredGuest, backup: Backup, ejected: Sequence[str], unused: Sequence[str]
) -> list[str]:
    """Return sentences for the owner on how the restored guest differs from what it was before."""
    notes = [f"The CD image in {key} is gone, so that drive is empty now." for key in ejected]
    notes += [
        f"{saved.key} of the backup was not restored, because the guest no longer has that volume."
        for saved in backup.volumes
        if saved.is_held and not saved.slot
    ]
    notes += [
        f"{disk.name} was {disk.key}, and is an unused disk now."
        for disk in guest.disks
        if disk.name in unused
    ]
    quotas = {disk.key: disk.size for disk in guest.disks if is_subvolume(disk)}
    notes += [
        f"{disk.key} has a size of {size(disk.size)} now, so that its files fit on {disk.storage}."
        for disk in after.disks
        if disk.size > quotas.get(disk.key, disk.size)
    ]
    if any(key == "lxc.idmap" for key, _ in {*guest.config.raw} ^ {*after.config.raw}):
        notes.append("It has the `lxc.idmap` of its backup again. Check the owners of its other volumes.")
    if guest.config.has_snapshots:
        notes.append("It can no longer be rolled back, because no backup has its earlier states.")
    return notes
