"""Restores volumes of a guest on the node that has its configuration. Everything else in that stays."""

import re
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import evolve

from provd.cluster.guests.restore_retry import RestoreFailed, run_fitted
from provd.cluster.guests.restore_volumes import commands, recipe
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.cluster.guests.restore_volumes.sizes import is_subvolume
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.recovery_options import Backup
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import size
from provd.proxmox.read import guests
from provd.proxmox.read.guests import Run, StoredGuest

PROGRESS_SECONDS = 10.0

Progress = Callable[[str], Awaitable[None]]
Listings = Mapping[str, frozenset[str]]
"""The volumes of each storage that has answered."""


async def settle(run: Run, vmid: int) -> list[str]:
    """Wait for a running restore, and undo an interrupted one. Returns and raises like `restore`."""
    return left_volumes(await guests.output_of(run, commands.settle_command(vmid)))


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
    """It takes as long as the backup needs, and the node finishes it even if this is cancelled.

    `storages` has the keys to restore. The `dropped` ones become comments, but at home a mount point comes
    back empty. Returns sentences for the owner. Raises `ClusterFailed` and `SshFailed`.
    """
    if not storages or not storages.keys() <= backup.holds or not all(storages.values()):
        raise ClusterFailed(f"provd cannot restore {', '.join(storages) or 'anything'} from {backup.volume}")
    if is_home and guest.kind == "lxc":
        known = {one.slot for one in backup.volumes if one.storage and not one.is_held} & {*dropped}
        storages = {one.key: one.storage for one in guest.disks if one.storage and one.key in known} | {
            **storages
        }
    dropped = [key for key in dropped if key not in storages]
    wanted = _worth_listing(guest, backup, storages, is_home=is_home)
    listings, unlisted = await _list(run, wanted, needed=storages.values())
    ejected = [
        one.key
        for one in guest.config.volumes()
        if ":iso/" in one.name and one.storage in listings and one.name not in listings[one.storage]
    ]
    unused = await _unused(run, guest, {*storages, *dropped}, listings, is_home=is_home)

    async def attempt(chosen: recipe.Recipe) -> str:
        command = commands.restore_command(guest, chosen, dropped=dropped, ejected=ejected, unused=unused)
        return await _run_with_progress(run, guest.vmid, command, progress)

    said = await run_fitted(run, _fitting(guest, backup, storages, dropped, listings), attempt)
    after = await _verify(run, guest, storages, dropped)
    return [*left_volumes(said), *unlisted, *_notes(guest, after, backup, ejected, unused)]


def _worth_listing(
    guest: StoredGuest, backup: Backup, storages: Mapping[str, str], *, is_home: bool
) -> set[str]:
    """Most guests need no look, so their restore begins sooner."""
    if (is_home and guest.config.settings.get("lock") == "create") or any(
        one.is_cloud_init for one in backup.volumes
    ):
        return {*storages.values(), *(one.storage for one in guest.config.volumes())}
    return {one.storage for one in guest.config.volumes() if one not in guest.disks}


async def _list(
    run: Run, storages: Collection[str], *, needed: Collection[str]
) -> tuple[Listings, list[str]]:
    """Also returns a sentence for each one that has not answered."""
    listings, notes = {}, []
    for storage in filter(None, storages):
        try:
            listings[storage] = await guests.read_volumes(run, storage)
        except ClusterFailed as exc:
            if storage in needed:
                raise ClusterFailed(f"provd could not list {storage}: {exc}") from exc
            notes.append(f"provd could not list {storage} ({exc}). Check the guest's volumes there.")
    return listings, notes


def _fitting(
    guest: StoredGuest,
    backup: Backup,
    storages: Mapping[str, str],
    dropped: Collection[str],
    listings: Listings,
) -> RestoreCandidate:
    settings = {key: value for key, value in guest.config.settings.items() if key not in dropped}
    guest = evolve(guest, config=evolve(guest.config, settings=settings))
    present = {name for names in listings.values() for name in names}
    return RestoreCandidate(guest=guest, backup=backup, storages=storages, node=guest.node, present=present)


async def _unused(
    run: Run, guest: StoredGuest, replaced: Collection[str], listings: Listings, *, is_home: bool
) -> list[str]:
    """The name of a lost one can go to a restored volume. On another node, it means another volume."""
    old = [one for one in guest.config.volumes() if one.key.startswith("unused")]
    if old and not is_home:
        defined = await guests.read_storages(run)
        old = [one for one in old if one.storage in defined and defined[one.storage].is_shared]
    names = [one.name for one in old if one.storage not in listings or one.name in listings[one.storage]]
    found = (one for one in guest.disks if is_home and one.name in listings.get(one.storage, ()))
    return names + [one.name for one in found if one.key in replaced]


async def _run_with_progress(run: Run, vmid: int, command: str, progress: Progress | None) -> str:
    failure = None
    async with trio.open_nursery() as nursery:
        if progress is not None:
            nursery.start_soon(_follow, run, vmid, progress)
        try:
            done = await run(command)
        except (ClusterFailed, SshFailed) as exc:
            failure = exc
        nursery.cancel_scope.cancel()
    if failure is not None:
        raise failure
    if done.exit_status != 0:
        why = one_line(done.stderr.strip()[-600:], 600) or "it was interrupted"
        raise RestoreFailed(" ".join([f"its restore failed: {why}", *left_volumes(done.stdout)]), done.stdout)
    return done.stdout


async def _follow(run: Run, vmid: int, progress: Progress) -> None:
    """Only the restore of a virtual machine prints how far it is."""
    while True:
        await trio.sleep(PROGRESS_SECONDS)
        with suppress(ClusterFailed, SshFailed):
            if lines := (await run(commands.progress_command(vmid))).stdout.strip().splitlines():
                share = re.match(r"progress (\d+)%", lines[-1])
                await progress(f"{share[1]} %" if share else one_line(lines[-1]))


async def _verify(
    run: Run, old: StoredGuest, storages: Mapping[str, str], dropped: Collection[str]
) -> StoredGuest:
    """The node has seen that the restored volumes are new, and on their storage."""
    found = await guests.read_guests(run, "", [old.vmid])
    if not found or found[0].node != old.node or "lock" in found[0].config.settings:
        raise ClusterFailed("its configuration has not come back after the restore")
    now = {one.key: one.storage if one.key in storages else one.name for one in found[0].disks}
    expected = {one.key: storages.get(one.key, one.name) for one in old.disks if one.key not in dropped}
    if wrong := sorted({key for key, _ in now.items() ^ expected.items()}):
        raise ClusterFailed(f"these disks are not as planned after the restore: {', '.join(wrong)}")
    return found[0]


def left_volumes(said: str) -> list[str]:
    return [
        f"{name} on {node} seems to be left from a restore. If you have not made it, run "
        f"`pvesm free {name}` on {node}. On another node, that name can be the guest's real disk."
        for name, node in (map(one_line, row) for row in re.findall(r"(?m)^left (\S+) (\S+)$", said))
    ]


def _notes(
    guest: StoredGuest, after: StoredGuest, backup: Backup, ejected: Sequence[str], unused: Sequence[str]
) -> list[str]:
    notes = [f"The CD image in {key} is gone, so that drive is empty now." for key in ejected]
    notes += [
        f"{one.key} of the backup was not restored, because the guest no longer has that volume."
        for one in backup.volumes
        if one.is_held and not one.slot
    ]
    notes += [
        f"{one.name} was {one.key}, and is an unused disk now." for one in guest.disks if one.name in unused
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
