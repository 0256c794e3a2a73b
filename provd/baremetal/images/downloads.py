"""Tracks what machines are downloading: progress, speed and time left.

Kept in memory only. All requests for a file count as one download, so resuming after a lost connection
continues it. Bytes count as sent when the kernel accepts them; a few MiB may still be in transit.
"""

from collections import Counter
from collections.abc import Callable
from datetime import datetime
from math import exp

import trio
from attrs import define, frozen

from provd.domain.hosts import HostId, OperationId
from provd.store.change_signal import ChangeSignal
from provd.store.database import now

NOTIFY_SECONDS = 0.3
SAMPLE_SECONDS = 0.25
SMOOTHING_SECONDS = 3.0
"""Shows a change of speed within seconds, but hides short interruptions."""
SLOWEST = 1024
"""The lowest speed, in bytes per second, for which the time left is shown."""
KEPT = 256
"""The number of inactive downloads to remember, in case they resume."""


@frozen(kw_only=True)
class DownloadProgress:
    """The progress of one machine with one file."""

    host_id: HostId
    operation_id: OperationId | None
    name: str
    address: str
    sent: int
    total: int
    rate: float
    """Bytes per second, smoothed."""
    since: datetime
    complete: bool
    """Whether the whole file was sent, in one or more requests."""

    @property
    def seconds_left(self) -> float | None:
        """The estimated seconds until the download is complete, or None if it is stalled."""
        return (self.total - self.sent) / self.rate if self.rate >= SLOWEST else None


Key = tuple[HostId, OperationId | None, str]


class Downloads:
    """Tracks the downloads of all machines.

    `finished` is called when a file is complete, or its connection was lost.
    """

    def __init__(self, finished: Callable[[DownloadProgress], None]) -> None:
        self.change_signal = ChangeSignal()
        """Notified when `current` changes, a few times a second, while `notify_changes` runs."""
        self.sent: Counter[str] = Counter()
        """The bytes sent by file name, since provd started."""
        self._finished = finished
        self._files: dict[Key, _File] = {}
        self._readers: Counter[HostId] = Counter()
        self._changed = trio.Event()

    def begin(
        self,
        host_id: HostId,
        operation_id: OperationId | None,
        name: str,
        total: int,
        address: str,
        *,
        start: int = 0,
        stop: int | None = None,
    ) -> Download:
        """Start tracking a request for bytes `start` to `stop` of a file. Always call `end` afterwards."""
        key = (host_id, operation_id, name)
        file = self._files.pop(key, None)
        if file is None or file.total != total or (start == 0 and not file.readers):
            file = _File(total=total, since=now(), measured_at=trio.current_time())
        self._files[key] = file
        file.address = address
        file.readers += 1
        self._readers[host_id] += 1
        file.position = start
        self._forget_old()
        self._changed.set()
        return Download(self, key, file, start, total if stop is None else stop)

    def current(self) -> list[DownloadProgress]:
        """Return the progress of the active downloads, oldest first."""
        active = [(key, file) for key, file in self._files.items() if file.readers]
        return sorted((_progress(key, file) for key, file in active), key=lambda progress: progress.since)

    def is_downloading(self, host_id: HostId) -> bool:
        """Whether the host is downloading a file."""
        return self._readers[host_id] > 0

    async def notify_changes(self) -> None:
        """Notify about changes at most every `NOTIFY_SECONDS`, until cancelled."""
        while True:
            await self._changed.wait()
            self._changed = trio.Event()
            self.change_signal.notify()
            await trio.sleep(NOTIFY_SECONDS)

    def _forget_old(self) -> None:
        """Drop the oldest inactive downloads, so that at most `KEPT` of them remain."""
        idle = [key for key, file in self._files.items() if not file.readers]
        for key in idle[: max(0, len(idle) - KEPT)]:
            del self._files[key]

    def moved(self, name: str, count: int) -> None:
        """Add `count` bytes to the total sent of the file `name`, and signal a change."""
        self.sent[name] += count
        self._changed.set()

    def ended(self, key: Key, file: _File, *, cut: bool) -> None:
        """Record the end of a request, and call `finished` if it completed the file or was interrupted.

        `cut` means that the request ended before its last byte. A complete file is reported only once.
        """
        file.readers -= 1
        self._readers[key[0]] -= 1
        if not self._readers[key[0]]:
            del self._readers[key[0]]
        self._changed.set()
        if file.complete and not file.told:
            file.told = True
            self._finished(_progress(key, file))
        elif cut and not file.complete:
            self._finished(_progress(key, file))


@define
class Download:
    """One request of a download."""

    _downloads: Downloads
    _key: Key
    _file: _File
    _position: int
    _stop: int

    def advance(self, count: int) -> None:
        """Record that `count` more bytes of this request were sent."""
        self._file.add(self._position, count)
        self._position += count
        self._downloads.moved(self._key[2], count)

    def end(self) -> None:
        """End the request. If bytes are missing, the connection was lost."""
        self._downloads.ended(self._key, self._file, cut=self._position < self._stop)


@define(kw_only=True)
class _File:
    """The state of one machine's download of one file, shared by all its requests."""

    total: int
    since: datetime
    measured_at: float
    address: str = ""
    readers: int = 0
    position: int = 0
    """Position of the last active request, as shown on pages."""
    reached: int = 0
    """The file was sent without gaps up to here."""
    told: bool = False
    """Whether its completion was reported."""
    fresh: int = 0
    """Bytes since the last speed measurement."""
    speed: float = 0.0
    weight: float = 0.0
    """Sum of the weights so far. Divide `speed` by it, because the average starts at 0."""

    @property
    def complete(self) -> bool:
        return self.reached >= self.total

    def add(self, start: int, count: int) -> None:
        """Record that `count` bytes from offset `start` were sent, and update position and speed."""
        self.position = start + count
        if start <= self.reached < self.position:
            self.reached = self.position
        self.fresh += count
        self.measure()

    def measure(self) -> None:
        """Update the moving average of the speed, at most once in `SAMPLE_SECONDS`."""
        passed = trio.current_time() - self.measured_at
        if passed < SAMPLE_SECONDS:
            return
        old = exp(-passed / SMOOTHING_SECONDS)
        self.speed = old * self.speed + (1 - old) * self.fresh / passed
        self.weight = old * self.weight + (1 - old)
        self.measured_at += passed
        self.fresh = 0


def _progress(key: Key, file: _File) -> DownloadProgress:
    """Update the measured speed of a download, and return its current progress."""
    host_id, operation_id, name = key
    file.measure()
    return DownloadProgress(
        host_id=host_id,
        operation_id=operation_id,
        name=name,
        address=file.address,
        sent=file.position,
        total=file.total,
        rate=file.speed / file.weight if file.weight else 0.0,
        since=file.since,
        complete=file.complete,
    )
