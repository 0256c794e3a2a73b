"""Lists the backups of guests, and reads from each one whose it is and which volumes it has.

Every function that runs a command raises `ClusterFailed` if it fails.
"""

import json
import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, tzinfo
from importlib.resources import files

import trio
from attrs import evolve, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.guests.copy_time import WIDEST_ZONES, TimeRange, range_of
from provd.proxmox.read.backup_times import read_file_times, time_of_file
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.proxmox.read.guests import CONTENT, MAY_USE, Run, StoredGuest, output_of
from provd.proxmox.read.paths import GET_ALL, Answers
from provd.proxmox.ssh.shell import shell
from provd.system import clock

_LIST = CONTENT + files(__package__).joinpath("backups.sh").read_text()
_CONFIG = f"""{MAY_USE}\
may_use "${{1%%:*}}" || exit
node="$(hostname | cut -d . -f 1)"
pvesh get "/nodes/$node/vzdump/extractconfig" --volume "$1" --output-format json
"""
_NEXT_ID = """\
file="${PROVD_ROOT:-}/etc/pve/datacenter.cfg"
[ ! -e "$file" ] || sed -n 's/^next-id: *//p' "$file"
"""
_NAME = re.compile(r"[^:]+:backup/(?:vzdump-(qemu|lxc)-([0-9]{1,9})-|(vm|ct)/([0-9]{1,9})/)")

LISTING_SECONDS = 40
DATED_FILES = 5
"""Of how many backup files of a guest provd reads the time, besides those that could be the newest."""
MOST_DATED_FILES = 1000
"""The length of a command has a limit."""


@frozen(kw_only=True)
class ListedBackup:
    """A backup of a guest, as its storage lists it."""

    volume: str
    kind: str
    vmid: int
    at: datetime
    """When it was made, by the clock of the node that has made it."""
    time_range: TimeRange | None = None
    """None: `at` is certain."""
    is_dated: bool = True
    """False for a file whose header was not read."""
    defect: str
    """Why it cannot be used. Empty if nothing is known against it."""
    size: int = 0
    is_final: bool = False
    """Whether provd made it before an installation, without the volumes that were not erased."""
    node: str = ""
    """The node on whose local storage it is. Empty if its storage is shared."""

    @property
    def storage(self) -> str:
        """The ID of the storage that has the backup."""
        return self.volume.partition(":")[0]

    @property
    def is_file(self) -> bool:
        """Whether it is an archive in a directory, and not on a backup server."""
        return ":backup/vzdump-" in self.volume

    @property
    def place(self) -> tuple[str, str]:
        """The backup's storage and node. The node is empty for a shared storage."""
        return self.storage, self.node


@frozen
class BackupContent:
    """The guest configuration in a backup, and the volumes that the backup includes."""

    config: GuestConfig
    holds: frozenset[str]
    """The keys of the volumes whose data it has."""
    at: datetime | None = None


async def read_backups(
    run: Run, storage: str, vmids: Collection[int], zone: tzinfo | None = None
) -> Sequence[ListedBackup]:
    """List the backups of these guests on a storage, each with its true time. Raises `ClusterFailed`.

    `zone` is the time zone of the guests' node, if that is known.
    """
    deadline = trio.current_time() + LISTING_SECONDS
    listed = await list_backups(run, storage, vmids)
    times = await read_file_times(run, _files_to_date(listed), deadline - trio.current_time())
    now = clock.now()

    def dated(backup: ListedBackup) -> ListedBackup:
        if not backup.is_file:
            return evolve(backup, time_range=range_of(backup.at, now))
        at, time_range = time_of_file(backup.volume, backup.at, times.get(backup.volume), zone, now)
        return evolve(backup, at=at, time_range=time_range, is_dated=backup.volume in times)

    return list(map(dated, listed))


async def list_backups(run: Run, storage: str, vmids: Collection[int]) -> list[ListedBackup]:
    """List the backups of these guests on a storage, and open none. Raises `ClusterFailed`.

    A file's time is the one in its name, which can be wrong by hours: see `read_backups`.
    """
    output = await output_of(run, shell(_LIST, storage, *map(str, vmids)))
    return [
        ListedBackup(
            volume=volume,
            kind="qemu" if (name[1] or name[3]) in ("qemu", "vm") else "lxc",
            vmid=int(name[2] or name[4]),
            at=datetime.fromtimestamp(int(seconds or 0), UTC),
            defect=_defect(size, state) if seconds else "its time is unknown",
            size=int(size) if re.fullmatch("[0-9]{1,18}", size) else 0,
            is_final=bool(final),
        )
        for final, seconds, size, state, volume in re.findall(
            r"(?m)^(final )?([0-9]{0,10})\t(.*)\t(.*)\t(.*)$", output
        )
        if (name := _NAME.match(volume))
    ]


def _files_to_date(listed: Sequence[ListedBackup]) -> list[str]:
    """Return the volume IDs of the files whose header is worth a read, each guest's newest one first."""
    newest: dict[int, datetime] = {}
    counts = Counter[int]()
    ranks = {}
    for backup in sorted(listed, key=lambda backup: backup.at, reverse=True):
        if backup.is_file and not backup.defect:
            may_be_newest = backup.at >= newest.setdefault(backup.vmid, backup.at) - 2 * WIDEST_ZONES
            counts[backup.vmid] += 1
            if may_be_newest or counts[backup.vmid] <= DATED_FILES:
                ranks[backup.volume] = counts[backup.vmid]
    return sorted(ranks, key=ranks.__getitem__)[:MOST_DATED_FILES]


def _defect(size: str, state: str) -> str:
    """Return why a backup with this size and verification state is unusable, or an empty string.

    A backup server lists an unfinished backup with the size 1 (pve-storage, PBSPlugin.pm).
    """
    if state not in ("", "ok"):
        return "its verification has failed"
    return "it is empty or unfinished" if size in ("0", "1") else ""


async def read_content(run: Run, backup: ListedBackup) -> BackupContent:
    """Read the guest configuration in a backup, and which volumes it includes. Raises `ClusterFailed`."""
    return _content(backup, await output_of(run, shell(_CONFIG, backup.volume)))


async def read_contents(
    run: Run, node: str, listed: Collection[ListedBackup]
) -> Mapping[ListedBackup, BackupContent]:
    """Read the contents of several backups with one command on `node`.

    Unreadable ones are left out: `read_content` tells why.
    """
    paths = {backup: f"/nodes/{node}/vzdump/extractconfig?volume={backup.volume}" for backup in listed}
    answers = Answers.parse((await run(shell('perl -e "$@"', GET_ALL, *paths.values()))).stdout, node)
    contents = {}
    for backup, path in paths.items():
        with suppress(ClusterFailed):
            contents[backup] = _content(backup, answers.text(path))
    return contents


def _content(backup: ListedBackup, answer: str) -> BackupContent:
    """Parse the JSON reply of `vzdump/extractconfig` for this backup. Raises `ClusterFailed`."""
    try:
        text = json.loads(answer)
    except ValueError:
        text = None
    if not isinstance(text, str):
        raise ClusterFailed("its configuration is not valid")
    config = GuestConfig.parse("\t".join(line for line in text.splitlines() if not line.startswith("#")))
    if backup.kind == "qemu":
        return BackupContent(config, frozenset(re.findall(r"(?m)^#qmdump#map:(\w+):", text)), backup.at)
    held = (
        volume.key
        for volume in config.volumes()
        if volume.key == "rootfs" or (volume.storage and volume.backup)
    )
    return BackupContent(config, frozenset(held), backup.at)


def is_foreign(content: BackupContent, guest: StoredGuest) -> bool:
    """Whether the backup is of another guest with the same ID.

    A guest gets a new uid if an older node has dropped it, or if it is restored from a backup without one
    (pve-guest-common, GuestIdentity.pm). A VM's UUID then still proves its backups from before that time.
    Names and MAC addresses do not, because owners give them to a new guest again.
    """
    saved = content.config
    current = guest.config
    if saved.has_other_uid(current):
        registered_ms = current.options("meta").get("rtime", "")
        is_earlier = (
            content.at
            and registered_ms.isdecimal()
            and content.at.timestamp() * 1000 < int(registered_ms[:15])
        )
        if not (is_earlier and all(config.options("smbios1").get("uuid") for config in (saved, current))):
            return True
    return saved.is_of(current) is False


def why_unfit(content: BackupContent, guest: StoredGuest, *, is_chosen: bool = False) -> str:
    """Return why provd does not restore this backup for the guest, or an empty string.

    A backup that `is_chosen` by its name may have another uid, or only the firmware settings.
    """
    same = content.config.is_of(guest.config)
    if not same:
        return "nothing shows that it is of this guest" if same is None else "it is of another guest"
    if not is_chosen and is_foreign(content, guest):
        return "it has another uid, so it seems to be of another guest"
    has_enough = guest.has_system_in(content.holds) or (is_chosen and content.holds)
    return "" if has_enough else "it has none of the guest's disks"


async def read_id_rules(run: Run) -> Mapping[str, str]:
    """Return the parts of the datacenter option `next-id`, such as `lower`, `upper` and `enforce`."""
    text = await output_of(run, shell(_NEXT_ID))
    return dict(part.strip().partition("=")[::2] for part in text.split(","))


def why_id_is_refused(rules: Mapping[str, str], vmid: int) -> str:
    """Return why the option `next-id` prevents a restore under this ID, or an empty string.

    A restore that overwrites nothing counts as a new guest (pve-guest-common, GuestID.pm).
    """
    lower, upper = (rules.get(key, "") for key in ("lower", "upper"))
    allowed = range(int(lower) if lower.isdecimal() else 100, int(upper) if upper.isdecimal() else 1_000_000)
    if is_true(rules.get("enforce")) and (is_true(rules.get("unique")) or vmid not in allowed):
        return "The datacenter option `next-id` refuses its ID. To restore it, turn `enforce` off there."
    return ""


async def read_bound_jobs(run: Run, node: str) -> tuple[str, ...]:
    """Return the IDs of the enabled backup jobs that only run on `node`. Raises `ClusterFailed`."""
    script = 'cd "${PROVD_ROOT:-}/etc/pve/nodes" && { [ ! -e ../jobs.cfg ] || cat ../jobs.cfg; }'
    jobs = re.findall(r"(?m)^vzdump: *(\S+).*((?:\n[ \t].*)*)", await output_of(run, shell(script)))
    lines = {name: [line.split() for line in body.splitlines()] for name, body in jobs}
    return tuple(name for name, job in lines.items() if ["node", node] in job and ["enabled", "0"] not in job)
