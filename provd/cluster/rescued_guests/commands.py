"""Reads what a node still has of its rescued guests, and builds the commands of their failback.

All functions that read raise `ClusterFailed`.
"""

import re
from collections.abc import Iterable, Mapping
from importlib.resources import files
from itertools import chain

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.domain.recovery.failback import Line
from provd.domain.recovery.old_volume_names import without_base
from provd.domain.recovery.paused_replication import PausedJob
from provd.proxmox.read.guests import Run, StorageDefinition, StoredGuest, output_of, read_absent
from provd.proxmox.read.paths import Answers
from provd.proxmox.read.placement.resources import read_free_space
from provd.proxmox.ssh.shell import shell

_REFIT = files(__package__).joinpath("refit.sh").read_text()
_GET = 'printf "rows "; pvesh get "$1" --output-format json'
_CREATED = 'zfs get -Hpr -t filesystem,volume -o name,value creation "$1"'
_USB = """\
for one in "${PROVD_ROOT:-}"/sys/bus/usb/devices/*; do
    [ ! -e "$one/idVendor" ] || echo "${one##*/} $(cat "$one/idVendor"):$(cat "$one/idProduct")"
done
"""


@frozen
class _VolumeRow:
    volid: str
    ctime: int = 0


@frozen
class _JobRow:
    id: str
    schedule: str = ""
    rate: float = 0
    comment: str = ""


async def _get(run: Run, path: str) -> Answers:
    """Run `pvesh get` for an API path, and return its JSON answer under the name `rows`."""
    # Perl prints a number that it has read from a text as a string.
    text = re.sub(r'("(?:ctime|rate)":)"([\d.]+)"', r"\1\2", await output_of(run, shell(_GET, path)))
    return Answers.parse(text, path)


async def read_times(run: Run, node: str, storage: StorageDefinition) -> Mapping[str, int]:
    """Map each volume of a storage on the node to the Unix time of its creation, or of a file's last change.

    The time is 0 if it is unknown. Raises `ClusterFailed`.
    """
    if storage.is_directory and storage.storage != "local" and await read_absent(run, [storage.path]):
        raise ClusterFailed(f"{storage.path} is missing or not mounted")
    rows = (await _get(run, f"/nodes/{node}/storage/{storage.storage}/content")).table(_VolumeRow, "rows")
    if storage.type == "lvm" and not rows:
        # A volume group whose disk is missing is listed as empty.
        await read_free_space(run, storage.storage)
    created: dict[str, str] = {}
    if storage.type == "zfspool":
        created = dict(re.findall(r"(.+)\t(\d+)", await output_of(run, shell(_CREATED, storage.pool))))
    times = {
        row.volid: int(created.get(f"{storage.pool}/{re.split('[:/]', row.volid)[-1]}", row.ctime))
        for row in rows
    }
    # The list has only the content that the storage allows. A container on ZFS runs without that.
    for dataset, at in created.items():
        if re.fullmatch(r"subvol-\d+-[^/]+", name := dataset.removeprefix(f"{storage.pool}/")):
            times[f"{storage.storage}:{name}"] = int(at)
    # A linked clone also counts under its own name.
    return times | {without_base(name): at for name, at in times.items()}


async def read_usb(run: Run) -> frozenset[str]:
    """Return the node's USB ports that have a device, like `1-2`, and those devices, like `1a86:7523`."""
    return frozenset((await output_of(run, shell(_USB))).split())


async def read_job_options(run: Run, job: str) -> tuple[Line, ...]:
    """Return the options with which `pvesr` creates the same job again."""
    rows = {row.id: row for row in (await _get(run, "/cluster/replication")).table(_JobRow, "rows")}
    if (row := rows.get(job)) is None:
        raise ClusterFailed(f"the replication job {job} has just been removed")
    options = {"--schedule": row.schedule, "--rate": row.rate, "--comment": row.comment}
    return tuple((key, str(value)) for key, value in options.items() if value)


def remove_job_command(job: str) -> str:
    """Return the command that removes only the job's entry, at once. Its replica stays."""
    return shell('pvesr delete "$@"', job, "--force", "1")


def create_job_command(job: PausedJob) -> str:
    """Return the `pvesr` command that creates a removed replication job again, with its former options."""
    return shell('pvesr create-local-job "$@"', *job.arguments)


def wait_command(vmid: int) -> str:
    """Return the command that waits until no other command of provd works on the guest on this node."""
    return shell('flock "${PROVD_ROOT:-}/var/lock/provd-guest-$1" true', str(vmid))


def shutdown_command(guest: StoredGuest, seconds: float) -> str:
    """Return the command that shuts the guest down within `seconds`, while holding provd's lock for it."""
    script = 'flock -o "${PROVD_ROOT:-}/var/lock/provd-guest-$2" "$1" shutdown "$2" --timeout "$3"'
    return shell(script, guest.program, str(guest.vmid), str(round(seconds)))


def refit_command(
    guest: StoredGuest,
    lines: Iterable[Line],
    comments: Iterable[str],
    moves: Mapping[str, str],
    seconds: float,
) -> str:
    """Return the command that sets `lines` in a guest's configuration, and moves volumes to other storages.

    A guest that runs is shut down within `seconds`, and started again. `moves` has the new storages by key.
    `comments` are the keys whose commented-out lines are removed.
    """
    head = (guest.program, str(guest.vmid), guest.checksum, str(round(seconds)))
    text = "\n".join(f"{key}: {value}" for key, value in lines)
    return shell(_REFIT, *head, text, " ".join(comments), *chain(*moves.items()))
