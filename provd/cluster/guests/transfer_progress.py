"""Measures whether a restore or a backup on a node makes progress."""

import re
from contextlib import suppress
from importlib.resources import files

import trio
from attrs import frozen

from provd.domain.errors import ClusterFailed, SshFailed
from provd.proxmox.read.guests import Run, output_of
from provd.proxmox.ssh.shell import shell

POLL_SECONDS = 60.0
STALLED_SECONDS = 900.0
IDLE_BYTES = 16 << 20
"""The most bytes that a hanging task moves in `STALLED_SECONDS`. It still polls QEMU or its server."""

_SCRIPT = files(__package__).joinpath("transfer_progress.sh").read_text()

BACKUP_PROBE = shell(_SCRIPT, "/run/provd-backup/lock", "/run/provd-backup")


def restore_probe(vmid: int) -> str:
    """Return the command that prints the progress of this guest's restore, for `read_progress`."""
    return shell(_SCRIPT, f"/var/lock/provd-guest-{vmid}", f"/var/lib/provd-restore/{vmid}")


@frozen
class TransferProgress:
    moved_bytes: int = 0
    log_bytes: int = 0

    def differs_from(self, earlier: TransferProgress) -> bool:
        """Whether the log has changed since `earlier`, or more than `IDLE_BYTES` have moved."""
        return self.log_bytes != earlier.log_bytes or abs(self.moved_bytes - earlier.moved_bytes) > IDLE_BYTES


async def read_progress(run: Run, probe: str) -> TransferProgress | None:
    """Return how far the transfer is, or None if it does not run. Raises `ClusterFailed` and `SshFailed`."""
    match = re.search(r"(?m)^progress ([0-9]{1,20}) ([0-9]{1,20})$", await output_of(run, probe))
    return TransferProgress(int(match[1]), int(match[2])) if match else None


async def wait_until_stalled(run: Run, probe: str) -> TransferProgress:
    """Return how far the transfer is, after `STALLED_SECONDS` without progress."""
    last = TransferProgress()
    with trio.move_on_after(STALLED_SECONDS) as timeout:
        while True:
            last = await wait_for_progress(run, probe, last)
            timeout.deadline = trio.current_time() + STALLED_SECONDS
    return last


async def wait_for_progress(run: Run, probe: str, last: TransferProgress) -> TransferProgress:
    """Return how far the transfer is, once it has moved since `last`. A silent node shows no progress."""
    while True:
        await trio.sleep(POLL_SECONDS)
        with suppress(ClusterFailed, SshFailed):
            if (progress := await read_progress(run, probe)) and progress.differs_from(last):
                return progress
