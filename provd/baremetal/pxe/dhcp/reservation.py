"""Remembers that another DHCP server on this machine needs UDP port 67 for itself.

Such a server cannot start while provd has the port, and it may be the LAN's DNS server too. The record is a
file in the state directory. No backup of provd has it, so a restore neither brings it to another machine nor
removes it from this one.
"""

import logging
import os
from pathlib import Path

import trio

from provd.domain.errors import StoreError
from provd.store.change_signal import ChangeSignal
from provd.system.files import sync_path

log = logging.getLogger("provd.netboot.dhcp.reservation")

FILE_NAME = "other-dhcp-server"
ABSENT = "provd leaves UDP port 67 free for a DHCP server that has used it exclusively, and does not find it"
ADVICE = (
    "PXE boot waits until that server runs and shares the port, as dnsmasq does with bind-interfaces. "
    "If it is gone, run `provd settings forget-dhcp-server`."
)
WAITING = f"{ABSENT}. {ADVICE.removesuffix('.')}"


class PortReservation:
    """Whether provd leaves the DHCP port free for another server."""

    def __init__(self, state_dir: Path | None) -> None:
        """Read the record in `state_dir`. Without a directory, it is only kept in memory."""
        self._path = state_dir / FILE_NAME if state_dir is not None else None
        self.exists = self._path is not None and os.path.lexists(self._path)
        self.released = ChangeSignal()

    async def keep(self) -> None:
        """Reserve the port. If the file cannot be written, the next call tries again."""
        is_new = not self.exists
        self.exists = True
        try:
            if self._path is not None:
                await trio.to_thread.run_sync(_create, self._path)
        except OSError as exc:
            if is_new:
                log.warning(
                    "cannot write %s, so provd may take UDP port 67 after a restart: %s", self._path, exc
                )

    async def release(self) -> None:
        """Let provd take the port again. Raises `StoreError`."""
        try:
            if self._path is not None:
                await trio.to_thread.run_sync(_remove, self._path)
        except OSError as exc:
            raise StoreError(f"{self._path} cannot be removed: {exc.strerror}") from exc
        self.exists = False
        self.released.notify()


def _create(path: Path) -> None:
    # The file is empty, so a full disk can usually still take it.
    if not os.path.lexists(path):
        path.touch()
        sync_path(path.parent)


def _remove(path: Path) -> None:
    path.unlink(missing_ok=True)
    sync_path(path.parent)
