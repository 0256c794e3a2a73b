"""Progress, speed and notifications of downloads."""

from itertools import pairwise

import pytest
import trio
from hypothesis import given
from hypothesis import strategies as st
from trio.testing import MockClock

from provd.baremetal.images.downloads import KEPT, NOTIFY_SECONDS, Download, DownloadProgress, Downloads
from provd.domain.hosts import HostId, OperationId

MIB = 1 << 20
HOST = HostId(1)
OPERATION = OperationId(7)


class Watched(Downloads):
    """Collects the reports."""

    def __init__(self) -> None:
        self.told: list[DownloadProgress] = []
        super().__init__(self.told.append)

    def open(
        self, name: str = "iso", total: int = 100 * MIB, start: int = 0, stop: int | None = None
    ) -> Download:
        return self.begin(HOST, OPERATION, name, total, "192.0.2.9", start=start, stop=stop)


async def test_reports_a_complete_file_once() -> None:
    """Only after the last byte."""
    downloads = Watched()
    download = downloads.open()
    for _ in range(100):
        assert downloads.told == []
        download.advance(MIB)
    [progress] = downloads.current()
    assert progress.sent == progress.total == 100 * MIB
    download.end()
    [told] = downloads.told
    assert told.complete
    assert told.host_id == HOST
    assert told.operation_id == OPERATION
    assert told.name == "iso"
    assert told.address == "192.0.2.9"
    assert downloads.current() == []


async def test_a_resumed_download_continues_the_interrupted_one() -> None:
    """A range request for the rest belongs to the same download, which is complete in the end."""
    downloads = Watched()
    first = downloads.open()
    first.advance(40 * MIB)
    began = downloads.current()[0].since
    first.end()
    assert [(told.complete, told.sent) for told in downloads.told] == [(False, 40 * MIB)]
    second = downloads.open(start=40 * MIB)
    assert downloads.current()[0].sent == 40 * MIB
    assert downloads.current()[0].since == began
    second.advance(60 * MIB)
    second.end()
    assert [told.complete for told in downloads.told] == [False, True]


async def test_a_finished_range_is_neither_complete_nor_interrupted() -> None:
    """Interrupted means that requested bytes are missing; complete means the whole file."""
    downloads = Watched()
    for start, stop in [(90, 100), (0, 30), (30, 60), (50, 90)]:
        part = downloads.open(start=start * MIB, stop=stop * MIB)
        part.advance((stop - start) * MIB)
        part.end()
        assert downloads.told == []
    part = downloads.open(start=80 * MIB)
    part.advance(20 * MIB)
    part.end()
    assert [told.complete for told in downloads.told] == [True]


async def test_a_restarted_download_starts_at_zero() -> None:
    """After a lost connection, a request for the first byte resets the progress."""
    downloads = Watched()
    first = downloads.open()
    first.advance(99 * MIB)
    first.end()
    second = downloads.open()
    assert downloads.current()[0].sent == 0
    second.advance(MIB)
    second.end()
    assert [told.complete for told in downloads.told] == [False, False]


async def test_tracks_each_machine_and_file_separately() -> None:
    """One entry per machine and file, oldest first."""
    downloads = Watched()
    downloads.open("vmlinuz")
    downloads.open("iso")
    downloads.begin(HostId(2), OperationId(8), "iso", 5, "192.0.2.10").advance(5)
    assert [(download.host_id, download.name, download.sent) for download in downloads.current()] == [
        (1, "vmlinuz", 0),
        (1, "iso", 0),
        (2, "iso", 5),
    ]


@given(st.lists(st.tuples(st.integers(0, 20), st.integers(0, 20), st.booleans()), max_size=12))
def test_a_file_is_complete_only_without_gaps(ranges: list[tuple[int, int, bool]]) -> None:
    """For any combination of ranges and interruptions."""

    async def main() -> None:
        downloads = Watched()
        sent: set[int] = set()
        for span, other, breaks in ranges:
            start = min(span, other)
            stop = max(span, other)
            if start == stop:
                continue
            part = downloads.open(total=20, start=start, stop=stop)
            last = stop - 1 if breaks else stop
            part.advance(last - start)
            sent |= set(range(start, last))
            part.end()
            if any(told.complete for told in downloads.told):
                assert sent == set(range(20))

    trio.run(main)


async def at_speed(download: Download, rate: float, seconds: float) -> None:
    for _ in range(int(seconds * 10)):
        download.advance(int(rate / 10))
        await trio.sleep(0.1)


async def test_speed_and_time_left(autojump_clock: MockClock) -> None:
    """Correct from the start, updated within seconds, and no time left when stalled."""
    downloads = Watched()
    download = downloads.open(total=1000 * MIB)

    def now() -> DownloadProgress:
        return downloads.current()[0]

    assert now().seconds_left is None
    await at_speed(download, 10 * MIB, 1)
    assert now().rate == pytest.approx(10 * MIB, rel=0.15)
    await at_speed(download, 100 * MIB, 2)
    assert 30 * MIB < now().rate < 80 * MIB
    await at_speed(download, 10 * MIB, 20)
    assert now().rate == pytest.approx(10 * MIB, rel=0.1)
    assert now().seconds_left == pytest.approx((1000 - 10 - 200 - 200) / 10, rel=0.1)
    await trio.sleep(3600)
    assert now().seconds_left is None


async def test_limits_notifications_but_includes_the_last_change(
    autojump_clock: MockClock,
) -> None:
    """A few per second, whatever the speed, and one after the last byte."""
    downloads = Watched()
    seen: list[tuple[float, list[DownloadProgress]]] = []

    async def watch() -> None:
        while True:
            changed = downloads.change_signal.next()
            seen.append((trio.current_time(), downloads.current()))
            await changed.wait()

    async with trio.open_nursery() as nursery:
        nursery.start_soon(watch)
        nursery.start_soon(downloads.notify_changes)
        await trio.sleep(10)
        assert len(seen) == 1  # no changes, no notifications
        download = downloads.open()
        for _ in range(100):
            download.advance(MIB)
            await trio.sleep(0.02)
        download.end()
        await trio.sleep(10)
        nursery.cancel_scope.cancel()
    times = [at for at, _ in seen[1:]]
    assert 5 <= len(times) <= 9
    assert all(b - a >= NOTIFY_SECONDS - 1e-6 for a, b in pairwise(times))
    assert seen[-1][1] == []


async def test_old_downloads_are_forgotten() -> None:
    """Inactive downloads are limited; active ones are always kept."""
    downloads = Watched()
    going_on = downloads.open("first")
    for number in range(KEPT * 2):
        downloads.open(f"file {number}").end()
    assert [download.name for download in downloads.current()] == ["first"]
    going_on.advance(100 * MIB)
    assert downloads.current()[0].complete
    assert len(downloads._files) <= KEPT + 2
