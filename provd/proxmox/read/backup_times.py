"""Finds out when a backup file was made.

Its name has the local time of the node that has made it, without a zone. Proxmox VE reads that in the zone of
the node that lists it. A copy has a new modification time. So the time comes from the archive's header.
"""

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, tzinfo
from importlib.resources import files

from attrs import frozen

from provd.domain.guests.copy_time import ANY_TIME, TOLERANCE, WIDEST_ZONES, TimeRange, range_of
from provd.proxmox.read.guests import Run
from provd.proxmox.ssh.shell import shell

READ_SECONDS = 15

_SCRIPT = files(__package__).joinpath("backup_times.pl").read_text()
_NAMED_TIME = re.compile(r"/vzdump-[a-z]+-[0-9]+-([0-9]{4}_[0-9_]{5}-[0-9_]{8})\.[a-z0-9.]+$")


@frozen
class FileTimes:
    header: datetime
    modified: datetime


async def read_file_times(run: Run, volumes: Sequence[str], seconds: float) -> Mapping[str, FileTimes]:
    """Read the times of these backup files in their order, for at most `seconds`. Others are left out."""
    if not volumes or seconds < 1:
        return {}
    limit = str(min(int(seconds), READ_SECONDS))
    done = await run(shell('s="$1"; shift; timeout "$s" perl -e "$@"', limit, _SCRIPT, "--", *volumes))
    return {
        volume: FileTimes(*(datetime.fromtimestamp(int(time), UTC) for time in times))
        for *times, volume in re.findall(r"(?m)^([1-9][0-9]{0,9})\t([0-9]{1,10})\t(.*)$", done.stdout)
    }


def time_of_file(
    volume: str, listed: datetime, times: FileTimes | None, zone: tzinfo | None, now: datetime
) -> tuple[datetime, TimeRange | None]:
    """Return the time of a backup file, and its possible range unless that time is certain.

    `listed` is the time that its storage lists, and `zone` the time zone of its guest's node.
    """
    # The name only counts if Proxmox VE has taken its time from it too.
    named = [time for time in _times_in_name(volume, zone or UTC) if abs(time - listed) <= WIDEST_ZONES]
    if times is None and named and zone:
        earliest, *_, latest = sorted((listed, *named))
        return named[0], TimeRange(earliest, latest) if earliest < latest else range_of(listed, now)
    if times is None:
        # For a name without a time, the storage lists when the file was renamed or copied.
        return listed, TimeRange(listed - WIDEST_ZONES if named else ANY_TIME, listed + WIDEST_ZONES)
    header = times.header
    if named and ":backup/vzdump-lxc-" in volume:
        # On NFS, the clock of the file server dates a container's header. So the name has to confirm it.
        by_name = min(named, key=lambda time: abs(time - header)) if zone else listed
        if (gap := abs(by_name - header)) > TOLERANCE:
            at = by_name if zone or gap > WIDEST_ZONES else header
            earliest, latest = sorted((by_name, header))
            return at, TimeRange(ANY_TIME if earliest > now + TOLERANCE else earliest, latest)
    return header, range_of(header, now, times.modified)


def _times_in_name(volume: str, zone: tzinfo) -> list[datetime]:
    """Return both times that a file's name can mean in this zone. They differ at the end of summer time."""
    if name := _NAMED_TIME.search(volume):
        with suppress(ValueError, OverflowError):
            local = datetime.strptime(name[1], "%Y_%m_%d-%H_%M_%S").replace(tzinfo=zone)
            return [local.replace(fold=fold).astimezone(UTC) for fold in (0, 1)]
    return []
