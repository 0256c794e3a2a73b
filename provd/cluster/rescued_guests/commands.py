"""Reads what a node still has of its rescued guests, and builds the commands of their return."""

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
from provd.proxmox.read.migrations import Answers
from provd.proxmox.read.resources import read_free_space
from provd.proxmox.ssh.shell import shell

_REFIT = files(__package__).joinpath("refit.sh").read_text()
_GET = 'printf "rows "; timeout 40 pvesh get "$1" --output-format json'
_CREATED = 'timeout 40 zfs get -Hpr -t filesystem,volume -o name,value creation "$1"'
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
    # Perl prints a number that it has read from a text as a string.
    text = re.sub(r'("(?:ctime|rate)":)"([\d.]+)"', r"\1\2", await output_of(run, shell(_GET, path)))
    return Answers(text, path)


async def read_times(run: Run, node: str, storage: StorageDefinition) -> Mapping[str, int]:
    """The volumes with the Unix time of their creation, or of a file's last change. 0: it is unknown.

    All functions raise `ClusterFailed`.
    """
    if storage.is_directory and storage.storage != "local" and await read_absent(run, [storage.path]):
        raise ClusterFailed(f"{storage.path} is missing or not mounted")
    rows = (await _get(run, f"/nodes/{node}/storage/{storage.storage}/content")).table(_VolumeRow, "rows")
    if storage.type == "lvm" and not rows:
        await read_free_space(
            run, storage.storage
        )  # A volume group whose disk is missing is listed as empty.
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
    """The ports that have a device, like `1-2`, and those devices, like `1a86:7523`."""
    return frozenset((await output_of(run, shell(_USB))).split())


async def read_job_options(run: Run, job: str) -> tuple[Line, ...]:
    """Return the options with which `pvesr` creates the same job again."""
    rows = {one.id: one for one in (await _get(run, "/cluster/replication")).table(_JobRow, "rows")}
    if (row := rows.get(job)) is None:
        raise ClusterFailed(f"the replication job {job} has just been removed")
    options = {"--schedule": row.schedule, "--rate": row.rate, "--comment": row.comment}
    return tuple((key, str(value)) for key, value in options.items() if value)


def remove_job_command(job: str) -> str:
    """Return the command that removes only the job's entry, at once. Its replica stays."""
    return shell('pvesr delete "$@"', job, "--force", "1")


def create_job_command(job: PausedJob) -> str:
    options = [f"{key}={value}" for key, value in job.options] + ([] if job.was_enabled else ["--disable=1"])
    return shell('pvesr create-local-job "$@"', job.id, job.target, *options)


def wait_command(vmid: int) -> str:
    """It ends when no command of provd works on the guest on this node."""
    return shell('flock "${PROVD_ROOT:-}/var/lock/provd-guest-$1" true', str(vmid))


def shutdown_command(guest: StoredGuest, seconds: float) -> str:
    script = 'flock -o "${PROVD_ROOT:-}/var/lock/provd-guest-$2" "$1" shutdown "$2" --timeout "$3"'
    return shell(script, guest.program, str(guest.vmid), str(round(seconds)))


def refit_command(
    guest: StoredGuest,
    lines: Iterable[Line],
    comments: Iterable[str],
    moves: Mapping[str, str],
    seconds: float,
) -> str:
    """`moves` has storages by key. `seconds` are for the shutdown."""
    head = (guest.program, str(guest.vmid), guest.checksum, str(round(seconds)))
    text = "\n".join(f"{key}: {value}" for key, value in lines)
    return shell(_REFIT, *head, text, " ".join(comments), *chain(*moves.items()))
