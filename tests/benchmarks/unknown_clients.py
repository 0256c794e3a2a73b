"""Benchmarks anonymous requests: `python tests/benchmarks/unknown_clients.py [--minutes 5] [--rate 10000]`.

Strangers send requests of every kind from many addresses. Meanwhile an operator loads the dashboard, and
hosts are rebuilt. The results are ratios to the same daemon before the attack.
"""

import argparse
import itertools
import random
import sqlite3
import statistics
from collections import Counter
from collections.abc import Awaitable, Callable
from contextlib import closing, suppress
from functools import partial
from pathlib import Path

import trio
from many_hosts import OPERATOR, Daemon, arm, install, mac, running, send

HOSTS = 10
ADDRESSES = 50
IDLE = 600
"""Open connections that send nothing."""
ATTACKS: tuple[Callable[[int], tuple[str, str, bytes]], ...] = (
    lambda number: ("GET", f"/ipxe/{mac(1_000_000 + number)}", b""),
    lambda number: ("GET", f"/ipxe/{mac(number % HOSTS + 1)}", b""),
    lambda number: ("POST", "/api/boot/answer", b"[" + b"[]," * 80_000 + b"0]"),
    lambda number: ("POST", "/api/hosts/1/installed", b'{"token": "' + b"x" * number + b'"}'),
    lambda number: ("POST", "/sign-in", b"token=x"),
    lambda number: ("GET", "/", b""),
    lambda number: ("GET", "/api/hosts", b""),
    lambda number: ("GET", f"/{number}", b""),
)


async def seconds(work: Callable[[], Awaitable[object]]) -> float:
    began = trio.current_time()
    await work()
    return trio.current_time() - began


async def load_dashboard(daemon: Daemon) -> None:
    status, _ = await send(daemon.port, "GET", "/", b"", OPERATOR)
    assert status == 200, status


async def measure(daemon: Daemon, numbers: range, pause: float) -> tuple[float, float]:
    """The median seconds to load the dashboard, and to install a host."""
    pages = []
    rebuilds = []
    for number in numbers:
        pages += [await seconds(partial(load_dashboard, daemon)) for _ in range(3)]
        rebuilds.append(await seconds(partial(install, daemon, number, f"127.3.0.{number}")))
        await trio.sleep(pause)
    return statistics.median(pages), statistics.median(rebuilds)


async def attack(daemon: Daemon, per_second: float, statuses: Counter[int]) -> None:
    async def ask(number: int) -> None:
        method, path, body = random.choice(ATTACKS)(number)
        address = f"127.2.0.{number % ADDRESSES + 1}"
        status = 0
        with suppress(OSError, trio.BrokenResourceError):
            status, _ = await send(daemon.port, method, path, body, address=address)
        statuses[status] += 1

    async def idle(number: int) -> None:
        address = f"127.2.1.{number % 2 + 1}"
        while True:
            with suppress(OSError, trio.BrokenResourceError):
                async with await trio.open_tcp_stream(
                    "127.0.0.1", daemon.port, local_address=address
                ) as stream:
                    await stream.receive_some(1)
            await trio.sleep(1)

    async with trio.open_nursery() as nursery:
        for number in range(IDLE):
            nursery.start_soon(idle, number)
        for number in itertools.count():
            nursery.start_soon(ask, number)
            await trio.sleep(1 / per_second)


def size(daemon: Daemon) -> tuple[int, int]:
    """Rows of history, and bytes in the state directory."""
    directory = Path(f"/proc/{daemon.pid}/cmdline").read_text().split("\0")[3]
    [database] = Path(directory).rglob("provd.db")
    with closing(sqlite3.connect(database)) as db:
        (rows,) = db.execute("SELECT count(*) FROM activity").fetchone()
    return rows, sum(file.stat().st_size for file in database.parent.iterdir())


async def compare(daemon: Daemon, minutes: float, rate: float) -> None:
    statuses: Counter[int] = Counter()
    half = HOSTS // 2
    await arm(daemon, HOSTS)
    quiet_page, quiet_rebuild = await measure(daemon, range(1, half + 1), 0)
    (rows, used) = size(daemon)
    busy = daemon.cpu_seconds()
    began = trio.current_time()
    async with trio.open_nursery() as nursery:
        nursery.start_soon(attack, daemon, rate / 60, statuses)
        page, rebuild = await measure(daemon, range(half + 1, HOSTS + 1), 60 * minutes / half)
        nursery.cancel_scope.cancel()
    busy = daemon.cpu_seconds() - busy
    took = trio.current_time() - began
    more_rows, more_used = size(daemon)
    sent = statuses.total()
    print(f"{sent:,} anonymous requests in {took:.0f} s, by status: {dict(sorted(statuses.items()))}")
    print(f"CPU time: {1000 * busy / sent:.1f} ms a request, with that of the dashboard and the rebuilds")
    print(f"dashboard: {page / quiet_page:.1f} times as long as before ({1000 * page:.0f} ms)")
    print(f"rebuild of a host: {rebuild / quiet_rebuild:.1f} times as long; all have finished")
    print(f"history: {(more_rows - rows) / sent:.3f} lines a request")
    print(f"disk: {(more_used - used) / sent:.0f} bytes a request")


def main() -> None:
    options = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    options.add_argument("--minutes", type=float, default=5)
    options.add_argument("--rate", type=float, default=10_000, help="requests per minute")
    given = options.parse_args()
    with running(HOSTS, 1_000) as daemon:
        trio.run(compare, daemon, given.minutes, given.rate)


if __name__ == "__main__":
    main()
