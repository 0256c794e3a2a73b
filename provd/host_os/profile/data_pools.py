"""Creates the ZFS pools and thin pools of a profile, only on blank disks and only once for each host."""

from collections.abc import Collection, Sequence
from importlib.resources import files

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import RUNNING_SYSTEM, ZFS, Content
from provd.domain.disks.data_pools import OTHER_DISKS, PoolPlan, not_again, not_blank, plan_pools
from provd.domain.errors import ProfileFailed, StoreError
from provd.domain.hosts import Host
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.host_os.config_backup.etc_pve.save import own_part
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.profile.disk_users import DiskUsers
from provd.host_os.scripts import Run, read_script, run_script
from provd.proxmox.read.node.machine import describe_command, parse_machine
from provd.store.database import Store
from provd.store.host_os import config_backup, data_pools

_FUNCTIONS = files(__package__).joinpath("pool-disks.sh").read_text()

_LOOK = """\
identity="$(identity_of "$1")" && attachment="$(attachment_of "$1")" && contents="$(contents_of "$1")" || exit
printf '%s\\n' "$identity" "$attachment" "$contents"
"""

# provd repeats a command after a lost connection, when a reboot may have given the devices to other disks.
# pvesh ends with 0 even if its task has failed.
_CREATE = """\
type="$1" name="$2" level="$3" node="$4" devices=
shift 4
exists() { pools="$(list_pools "$type")" || exit; printf '%s\\n' $pools | grep -qxF -- "$name"; }
! exists || exit 0
while [ $# != 0 ]; do
    identity="$(identity_of "$1")" && contents="$(contents_of "$1")" || exit
    [ "$identity" = "$2" ] && [ -z "$contents" ] || { echo "$1 has changed since provd read it" >&2; exit 1; }
    devices="${devices:+$devices,}$1"
    shift 2
done
if [ "$type" = zfspool ]; then
    pvesh create "/nodes/$node/disks/zfs" --name "$name" --devices "$devices" --raidlevel "$level"
else
    pvesh create "/nodes/$node/disks/lvmthin" --name "$name" --device "$devices"
fi 2>&1 | grep -v '^"*UPID:' | tail -n 3 | tr '\\n' ' ' >&2
exists && { [ "$type" = zfspool ] || lvs "$name/$name" >/dev/null 2>&1; }
"""

_LEVELS = {
    "raid1": "mirror",
    "raid10": "raid10",
    "raidz-1": "raidz",
    "raidz-2": "raidz2",
    "raidz-3": "raidz3",
}
"""The names that the API of Proxmox VE has for the installer's RAID levels."""


@frozen(kw_only=True)
class DataPools:
    """The pools that the profile of one host asks for."""

    host: Host
    storages: Sequence[ProfileStorage]
    store: Store
    backup_files: ConfigBackupFiles
    confirmed: Collection[str] = ()
    """The disks of a plan that the owner has confirmed, as in `PoolPlan.to_confirm`."""

    async def plan(self, run: Run, storage: ProfileStorage, node: str) -> PoolPlan | None:
        """Read the node, and return how the storage's pool would be created. None: it exists.

        Raises `ProfileFailed`.
        """
        return (await self._plan(run, storage, node, records=False))[0]

    async def provide(self, run: Run, storage: ProfileStorage, node: str) -> str:
        """Create the storage's pool unless it exists, and return what was created. Raises `ProfileFailed`."""
        plan, identities = await self._plan(run, storage, node, records=True)
        if plan is None:
            return ""
        pool = _pool_of(storage)
        if plan.obstacle:
            raise ProfileFailed(f"provd has not created the {pool}: {plan.obstacle}")
        if not set(plan.to_confirm) <= set(self.confirmed):
            raise ProfileFailed(
                f"nobody has confirmed the {plan.described}. Run `provd host apply-profile "
                f"{self.host.hostname}`, which asks for that. In a script, run `provd host apply-profile "
                f"{self.host.hostname} --yes`"
            )
        level = _LEVELS.get(storage.raid or "", "single")
        disks = [word for pair in identities.items() for word in pair]
        await run_script(run, _FUNCTIONS + _CREATE, storage.type, pool.label, level, node, *disks)
        return f"created the {plan.described}"

    async def dataset_obstacle(self, run: Run, storage: ProfileStorage, node: str) -> str:
        """Return why provd does not create the storage's missing dataset, or an empty text."""
        guest = (await _read_users(run, node)).of_storage(storage.id)
        return guest and (
            f"{guest} has a volume on {storage.pool}, and an empty dataset would hide that its data is "
            f"missing. If that is lost, run `zfs create -p {storage.pool}` on the node"
        )

    async def create_dataset(self, run: Run, storage: ProfileStorage, node: str) -> str:
        """Create the storage's missing dataset, and return what was created. Raises `ProfileFailed`."""
        if obstacle := await self.dataset_obstacle(run, storage, node):
            raise ProfileFailed(obstacle)
        await run_script(run, 'zfs create -p "$1"', storage.pool or "")
        return f"created the dataset {storage.pool}"

    async def remember(self, storage: ProfileStorage) -> None:
        """Record that the host has the storage's pool, if there is one, so that it is never created again."""
        if (pool := storage.on_disk) is not None:
            await self.store.write(lambda db: data_pools.remember(db, self.host.id, pool))

    async def _plan(
        self, run: Run, storage: ProfileStorage, node: str, *, records: bool
    ) -> tuple[PoolPlan | None, dict[str, str]]:
        """Return the plan, and the identity of each of its disks by device.

        With `records`, a guest's volume on the storage, or the pool on a disk, still counts after it is gone.
        """
        pool = _pool_of(storage)
        if pool.label in (await read_script(run, _FUNCTIONS + 'list_pools "$1"', storage.type)).split():
            return None, {}
        disks = await _read_disks(run)
        users = await _read_users(run, node)
        if (plan := plan_pools(self.storages, disks).get(storage.id)) is None:
            holders = [disk for disk in disks if pool in (disk.contents or ())]
            obstacle = await _why_foreign(run, holders, users)
            if records and not obstacle:
                await self.remember(storage)
            return PoolPlan(storage, obstacle=obstacle or _not_in_use(pool, holders)), {}
        if evidence := await self._has_had(storage, users):
            if records and users.of_storage(storage.id):
                await self.remember(storage)
            return not_again(storage, evidence), {}
        identities = {}
        obstacle = plan.obstacle
        for disk in (disk for disk in plan.disks if not disk.system):
            identities[disk.device], attachment, contents = await _look(run, disk)
            if user := users.of_disk(disk, attachment):  # It replaces the advice to erase a disk.
                return evolve(plan, obstacle=f"{user} refers to {disk.described}. {OTHER_DISKS}"), {}
            if contents and disk.blank:  # It also replaces the advice to use `zpool create -f`.
                obstacle = not_blank(disk, one_line(contents))
        return evolve(plan, obstacle=obstacle), identities

    async def _has_had(self, storage: ProfileStorage, users: DiskUsers) -> str:
        """Return why the host counts as having had the storage's pool, or an empty text."""
        pool = _pool_of(storage)
        name = self.host.hostname
        if pool in self.store.read(lambda db: data_pools.had_by(db, self.host.id)):
            return f"{name} has had it"
        if guest := users.of_storage(storage.id):
            return f"{guest} has a volume on it"
        for backup in self.store.read(lambda db: config_backup.history(db, self.host.id)):
            if not backup.has_archive:
                continue
            try:
                system = own_part(await self.backup_files.open(backup))
            except StoreError:
                return f"{name} may have had it according to a configuration backup that provd cannot read"
            if pool.label in system.names("zfs-pools" if pool.kind == ZFS else "volume-groups"):
                await self.remember(storage)
                return f"{name} has had it"
        return ""


def has_created_pool_on(disk: Disk, detail: str) -> bool:
    """Whether the result of a step says that it has created a pool on this disk."""
    return detail.startswith("created the ") and f"serial {disk.serial_number})" in detail


def _pool_of(storage: ProfileStorage) -> Content:
    assert storage.on_disk is not None, "only a pool can have disks"
    return storage.on_disk


async def _read_users(run: Run, node: str) -> DiskUsers:
    return DiskUsers.parse(await read_script(run, _FUNCTIONS + "references"), node)


async def _look(run: Run, disk: Disk) -> list[str]:
    """Return a disk's identity, where it is attached, and what it has. Raises `ProfileFailed`."""
    return (await read_script(run, _FUNCTIONS + _LOOK, disk.device)).split("\n")[:3]


async def _why_foreign(run: Run, holders: Sequence[Disk], users: DiskUsers) -> str:
    """Return the obstacle if a guest or storage refers to one of the disks that have a pool of the name."""
    for disk in holders:
        if user := users.of_disk(disk, (await _look(run, disk))[1]):
            return f"{user} refers to {disk.described}, which has a pool of that name. Choose another name"
    return ""


def _not_in_use(pool: Content, holders: Sequence[Disk]) -> str:
    command = "zpool import" if pool.kind == ZFS else "vgs"
    places = listed([disk.described for disk in holders])
    return f"it is on {places}, but not in use. `{command}` on the node shows its state"


async def _read_disks(run: Run) -> list[Disk]:
    """Return the node's disks with their contents. Raises `ProfileFailed`."""
    machine = parse_machine(await run(describe_command()))
    if machine.unread:
        raise ProfileFailed(f"provd could not read the disks: {machine.unread}")
    contents = machine.contents
    return [
        evolve(disk, contents=tuple(contents[disk.device]), system=RUNNING_SYSTEM in contents[disk.device])
        for disk in machine.identity.disks
        if disk.size
    ]
