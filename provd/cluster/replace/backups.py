"""Lists the backups of guests, and reads from each one whose it is and which volumes it has."""

import json
import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from importlib.resources import files

from attrs import frozen

from provd.cluster.replace.remains import CONTENT, Run, StoredGuest, output_of
from provd.cluster.ssh.shell import shell
from provd.cluster.status.guest_config import GuestConfig, is_true
from provd.cluster.status.migrations import GET_ALL, Answers
from provd.domain.errors import ClusterFailed

_LIST = CONTENT + files(__package__).joinpath("backups.sh").read_text()
_CONFIG = """\
node="$(hostname | cut -d . -f 1)"
timeout 40 pvesh get "/nodes/$node/vzdump/extractconfig" --volume "$1" --output-format json
"""
_NEXT_ID = """\
file="${PROVD_ROOT:-}/etc/pve/datacenter.cfg"
[ ! -e "$file" ] || sed -n 's/^next-id: *//p' "$file"
"""
_NAME = re.compile(r"[^:]+:backup/(?:vzdump-(qemu|lxc)-([0-9]{1,9})-|(vm|ct)/([0-9]{1,9})/)")


@frozen(kw_only=True)
class ListedBackup:
    volume: str
    kind: str
    vmid: int
    at: datetime
    defect: str
    size: int = 0
    is_final: bool = False
    """provd has made it before an installation, without the volumes that were not erased."""
    node: str = ""
    """The member on whose own storage it is. Empty: its storage is shared."""


@frozen
class BackupContent:
    config: GuestConfig
    holds: frozenset[str]
    """The keys of the volumes whose data it has."""


async def read_backups(run: Run, storage: str, vmids: Collection[int]) -> Sequence[ListedBackup]:
    """All functions raise `ClusterFailed`."""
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


def _defect(size: str, state: str) -> str:
    """A backup server lists an unfinished backup with the size 1 (pve-storage, PBSPlugin.pm)."""
    if state not in ("", "ok"):
        return "its verification has failed"
    return "it is empty or unfinished" if size in ("0", "1") else ""


async def read_content(run: Run, backup: ListedBackup) -> BackupContent:
    return _content(backup, await output_of(run, shell(_CONFIG, backup.volume)))


async def read_contents(
    run: Run, node: str, listed: Collection[ListedBackup]
) -> Mapping[ListedBackup, BackupContent]:
    """With one command on `node`. For each one that is missing, `read_content` tells why."""
    paths = {one: f"/nodes/{node}/vzdump/extractconfig?volume={one.volume}" for one in listed}
    answers = Answers(await output_of(run, shell('timeout 40 perl -e "$@"', GET_ALL, *paths.values())), node)
    found = {}
    for one, path in paths.items():
        with suppress(ClusterFailed):
            found[one] = _content(one, answers.text(path))
    return found


def _content(backup: ListedBackup, answer: str) -> BackupContent:
    try:
        text = json.loads(answer)
    except ValueError:
        text = None
    if not isinstance(text, str):
        raise ClusterFailed("its configuration is not valid")
    config = GuestConfig.parse("\t".join(line for line in text.splitlines() if not line.startswith("#")))
    if backup.kind == "qemu":
        return BackupContent(config, frozenset(re.findall(r"(?m)^#qmdump#map:(\w+):", text)))
    held = (one.key for one in config.volumes() if one.key == "rootfs" or (one.storage and one.backup))
    return BackupContent(config, frozenset(held))


def why_unfit(content: BackupContent, guest: StoredGuest, *, is_chosen: bool = False) -> str:
    """IDs are used again. So the strongest mark that both have decides whether it is this guest's.

    A backup that `is_chosen` by its name may have only the firmware settings.
    """
    same = content.config.is_of(guest.config)
    if not same:
        return "nothing shows that it is of this guest" if same is None else "it is of another guest"
    has_enough = guest.has_system_in(content.holds) or (is_chosen and content.holds)
    return "" if has_enough else "it has none of the guest's disks"


async def read_id_rules(run: Run) -> Mapping[str, str]:
    """The option `next-id` of the datacenter."""
    text = await output_of(run, shell(_NEXT_ID))
    return dict(part.strip().partition("=")[::2] for part in text.split(","))


def why_id_is_refused(rules: Mapping[str, str], vmid: int) -> str:
    """A restore that overwrites nothing counts as a new guest (pve-guest-common, GuestID.pm)."""
    lower, upper = (rules.get(key, "") for key in ("lower", "upper"))
    allowed = range(int(lower) if lower.isdecimal() else 100, int(upper) if upper.isdecimal() else 1_000_000)
    if is_true(rules.get("enforce")) and (is_true(rules.get("unique")) or vmid not in allowed):
        return "The datacenter option `next-id` refuses its ID. To restore it, turn `enforce` off there."
    return ""


async def read_bound_jobs(run: Run, node: str) -> tuple[str, ...]:
    """The IDs of the enabled backup jobs that only run on `node`. Raises `ClusterFailed`."""
    script = 'cd "${PROVD_ROOT:-}/etc/pve/nodes" && { [ ! -e ../jobs.cfg ] || cat ../jobs.cfg; }'
    jobs = re.findall(r"(?m)^vzdump: *(\S+).*((?:\n[ \t].*)*)", await output_of(run, shell(script)))
    lines = {name: [line.split() for line in body.splitlines()] for name, body in jobs}
    return tuple(name for name, it in lines.items() if ["node", node] in it and ["enabled", "0"] not in it)
