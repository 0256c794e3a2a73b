"""Measures the cost of many hosts: `python tests/benchmarks/many_hosts.py`.

The daemon runs on one core, the clients on the other. The results are ratios of CPU time to a reference
request in the same run: a constant body of the same length, from the same daemon, with the same checks. At
1.25 a request has 80 % of the rate of its reference. They take turns, and the numbers are medians.
"""

import argparse
import json
import os
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path

import trio
import yaml
from attrs import frozen
from quart import Response, request
from quart_trio import QuartTrio

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tests")]
from deploy.lab.homelab import free_port  # noqa: E402
from package.web.page_lab import FACTS  # noqa: E402
from provd import daemon  # noqa: E402
from provd.config.provisioning import Config, load_config  # noqa: E402
from provd.domain.activity import NewActivity  # noqa: E402
from provd.domain.errors import Reason  # noqa: E402
from provd.domain.hosts import HostId, HostOptions, Mac  # noqa: E402
from provd.domain.lifecycle import REBUILD_STATES  # noqa: E402
from provd.domain.operations import Kind, Operation, Outcome  # noqa: E402
from provd.parts import Parts  # noqa: E402
from provd.store import database, hosts, operations  # noqa: E402
from provd.store.database import Db, now, open_store, timestamp  # noqa: E402
from provd.store.host_changes import Change  # noqa: E402
from provd.web.http.first_access import API_TOKEN_VARIABLE  # noqa: E402
from support.example_config import EXAMPLES  # noqa: E402

TOKEN = "provd_" + "t" * 43
TIMEOUT = 600.0
PATHS = ("/api/hosts", "/api/hosts?id=1", "/api/hosts/1", "/", "/hosts/1", "/ops/1", "/api/operations")
FLEETS = ((100, 1_000), (1_000, 1_000), (5_000, 1_000), (100, 1_000_000))
"""Hosts and lines of history."""
READERS = 64
"""Open event streams."""
WAITING = 300
"""Operations that wait for their turn to change the cluster."""
ARMED = 10
UNKNOWN_CLIENTS = 1_000
MACHINES = 300
SLOW_COMMIT = 0.1
"""Seconds, as on a worn SD card."""
SERVER_TYPES = "server_types: {nuc: {display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc}}"
HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE"


# --- the daemon, with a few paths of the benchmark's own ---


def serve(directory: Path, port: int, *, slow: bool) -> None:
    if slow:
        make_commits_slow()
    create_app = daemon.create_app
    daemon.create_app = lambda parts: with_peers(create_app(parts), parts)
    trio.run(daemon.run, config_in(directory, port), {API_TOKEN_VARIABLE: TOKEN})


def config_in(directory: Path, port: int) -> Config:
    """The daemon reads the file again, so all of it is in there."""
    address = f"127.0.0.1:{port}"
    file = directory / "provisioning.yaml"
    values = {
        "server": {"listen": address, "image_listen": "127.0.0.1:0", "public_url": f"http://{address}"},
        "pxe": {"enabled": False},
        "proxmox": {"installer_url": f"http://{address}/pve", "iso_mirror": f"http://{address}/iso"},
        "credentials": yaml.safe_load((EXAMPLES / file.name).read_text())["credentials"],
        "paths": {"state_dir": "state"},
    }
    file.write_text(yaml.safe_dump(values))
    (directory / "server-types.yaml").write_text(SERVER_TYPES)
    return load_config(file, {})


def make_commits_slow() -> None:
    quick = database.transaction

    @contextmanager
    def transaction(db: Db) -> Iterator[None]:
        with quick(db):
            yield
        time.sleep(SLOW_COMMIT)

    database.transaction = transaction


def with_peers(app: QuartTrio, parts: Parts) -> QuartTrio:
    @app.get("/api/bench/constant")
    async def constant() -> Response:
        return Response(b"x" * int(request.args["bytes"]), content_type="application/json")

    @app.post("/api/bench/note")
    async def note() -> Response:
        await parts.app_state.note(
            NewActivity(event="bench.note", message="a line of history", host_id=HostId(1))
        )
        return Response(b"", status=204)

    @app.post("/api/bench/wait")
    async def wait() -> Response:
        """Every host gets an operation; the first has its turn, and the others wait for theirs."""

        def begin(change: Change) -> list[Operation]:
            everyone = hosts.everyone(change.db)
            return [
                operations.open_(change.db, host, Kind.REJOIN, "a benchmark", change.at) for host in everyone
            ]

        for operation in await parts.app_state.change(begin):
            take = partial(parts.cluster.membership_lock.acquire, operation)
            trio.lowlevel.spawn_system_task(take)
        return Response(b"", status=204)

    return app


@contextmanager
def running(count: int, lines: int, *, slow: bool = False) -> Iterator[Daemon]:
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        port = free_port()
        with open_store(config_in(directory, port).paths.database) as store:
            trio.run(store.write, partial(furnish, count=count, lines=lines))
        command = [sys.executable, __file__, "--serve", name, str(port), *(["--slow"] if slow else [])]
        with (directory / "log").open("w") as log, subprocess.Popen(command, stderr=log) as process:
            try:
                os.sched_setaffinity(process.pid, {0})
                deadline = time.monotonic() + TIMEOUT
                while not answers(port):
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise RuntimeError((directory / "log").read_text())
                    time.sleep(0.05)
                yield Daemon(pid=process.pid, port=port)
            finally:
                process.send_signal(signal.SIGTERM)


def answers(port: int) -> bool:
    with socket.socket() as sock:
        return sock.connect_ex(("127.0.0.1", port)) == 0


def mac(number: int) -> Mac:
    return Mac(f"52:54:00:{number >> 16:02x}:{number >> 8 & 255:02x}:{number & 255:02x}")


def furnish(db: Db, count: int, lines: int) -> None:
    """`count` hosts with one rebuild each, and `lines` more activity rows."""
    at = now()
    for number in range(1, count + 1):
        host = hosts.register(db, f"pve{number}", mac(number), "nuc", HostOptions(), at)
        operation = operations.open_(db, host, Kind.REBUILD, "a benchmark", at)
        for stage in REBUILD_STATES:
            Change(db, at).fact(host.id, FACTS[stage], f"{host.hostname} is {stage} now")
        operations.close(db, operation.id, Outcome.DONE, Reason(), at)
    db.execute(
        """WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < :lines)
           INSERT INTO activity (at, event, level, message, host_id, hostname, operation_id)
           SELECT :at, 'bench.note', 'info', 'line ' || n, n % :count + 1, 'pve', n % :count + 1
             FROM numbers""",
        {"lines": lines, "at": timestamp(at), "count": count},
    )


@frozen
class Daemon:
    pid: int
    port: int

    def cpu_seconds(self) -> float:
        """More precise than the clock ticks of /proc/PID/stat."""
        tasks = Path(f"/proc/{self.pid}/task").iterdir()
        return sum(int((task / "schedstat").read_text().split()[0]) / 1e9 for task in tasks)


# --- clients ---


class Client:
    """A minimal HTTP client with one connection."""

    def __init__(self, daemon: Daemon) -> None:
        self._sock = socket.create_connection(("127.0.0.1", daemon.port))
        self._file = self._sock.makefile("rb")

    def ask(self, method: str, path: str) -> bytes:
        self._sock.sendall(head(method, path, OPERATOR))
        status = int(self._file.readline().split()[1])
        length = 0
        while (line := self._file.readline().lower()) != b"\r\n":
            if line.startswith(b"content-length:"):
                length = int(line.split()[1])
        body = self._file.read(length)
        assert status in (200, 204), body
        return body

    def close(self) -> None:
        self._file.close()
        self._sock.close()


OPERATOR = f"Authorization: Bearer {TOKEN}"


def head(method: str, path: str, *headers: str) -> bytes:
    return "\r\n".join([f"{method} {path} HTTP/1.1", "Host: localhost", *headers, "", ""]).encode()


def cost(daemon: Daemon, method: str, path: str, *, count: int = 20, before_each: str = "") -> float:
    """CPU seconds of the daemon per request, without those for a POST `before_each`."""
    used = 0.0
    with closing(Client(daemon)) as client:
        client.ask("GET", "/healthz")
        for _ in range(count):
            if before_each:
                client.ask("POST", before_each)
            began = daemon.cpu_seconds()
            client.ask(method, path)
            used += daemon.cpu_seconds() - began
    return used / count


def ratio(mine: Callable[[], float], peer: Callable[[], float], rounds: int) -> float:
    pairs = [(mine(), peer()) for _ in range(rounds)]
    return statistics.median(measured / other for measured, other in pairs)


def constant(daemon: Daemon, size: int) -> Callable[[], float]:
    return partial(cost, daemon, "GET", f"/api/bench/constant?bytes={size}")


async def send(
    port: int, method: str, path: str, body: bytes = b"", *more: str, address: str = "127.0.0.1"
) -> tuple[int, bytes]:
    """One request from `address`, over its own connection."""
    more = ("Connection: close", "Content-Type: application/json", f"Content-Length: {len(body)}", *more)
    async with await trio.open_tcp_stream("127.0.0.1", port, local_address=address) as stream:
        await stream.send_all(head(method, path, *more) + body)
        answer = b"".join([data async for data in stream])
    start, _, content = answer.partition(b"\r\n\r\n")
    return int(start.split()[1]) if start else 0, content


# --- what is measured ---


def requests(rounds: int) -> None:
    print(f"CPU time of a request, constant body of its length = 1\n{'hosts × lines':>20}", *PATHS, sep="  ")
    for count, lines in FLEETS:
        with running(count, lines) as daemon:
            for name, before_each in (("", ""), ("after a change", "/api/bench/note")):
                found = []
                for path in PATHS:
                    with closing(Client(daemon)) as client:
                        size = len(client.ask("GET", path))
                    mine = partial(cost, daemon, "GET", path, before_each=before_each)
                    found.append(f"{ratio(mine, constant(daemon, size), rounds):{len(path)}.2f}")
                print(f"{name or f'{count:,} × {lines:,}':>20}", *found, sep="  ", flush=True)


def events(rounds: int) -> None:
    with running(100, 1_000) as daemon, ExitStack() as stack:
        alone = statistics.median(cost(daemon, "POST", "/api/bench/note") for _ in range(rounds))
        for _ in range(READERS):
            reader = stack.enter_context(socket.create_connection(("127.0.0.1", daemon.port)))
            reader.sendall(head("GET", "/events", OPERATOR))
            reader.recv(4096)
        shared = ratio(
            lambda: (cost(daemon, "POST", "/api/bench/note") - alone) / READERS, constant(daemon, 100), rounds
        )
    print(f"an event, for each of {READERS} readers: {shared:.3f} of a constant body")


def waiting(rounds: int) -> None:
    with running(WAITING, 1_000) as daemon, closing(Client(daemon)) as client:
        before = ratio(partial(cost, daemon, "POST", "/api/bench/note"), constant(daemon, 0), rounds)
        client.ask("POST", "/api/bench/wait")
        time.sleep(2)
        after = ratio(partial(cost, daemon, "POST", "/api/bench/note"), constant(daemon, 0), rounds)
    print(f"a line of history: {before:.2f} of a constant body; {after:.2f} while {WAITING} hosts wait")


async def arm(daemon: Daemon, count: int) -> None:
    for number in range(1, count + 1):
        status, body = await send(daemon.port, "POST", f"/api/hosts/{number}/rebuild", b"", OPERATOR)
        assert status == 202, body


async def fetch_scripts(daemon: Daemon, outsiders: int) -> float:
    """Seconds until all machines have their boot scripts. `outsiders` send requests before them."""
    longest = 0.0

    async def ask(number: int) -> None:
        nonlocal longest
        began = trio.current_time()
        address = f"127.1.{number >> 8 & 255}.{number & 255}"
        status, body = await send(daemon.port, "GET", f"/ipxe/{mac(number)}", address=address)
        assert (status == 200) is (number <= ARMED), body
        if number <= ARMED:
            longest = max(longest, trio.current_time() - began)

    await arm(daemon, ARMED)
    async with trio.open_nursery() as nursery:
        for number in range(1_000_000, 1_000_000 + outsiders):
            nursery.start_soon(ask, number)
        await trio.sleep(0.1)
        for number in range(1, ARMED + 1):
            nursery.start_soon(ask, number)
    return longest


def among_unknown_clients() -> None:
    took = []
    for outsiders in (0, UNKNOWN_CLIENTS):
        with running(ARMED, 1_000, slow=True) as daemon:
            took.append(trio.run(fetch_scripts, daemon, outsiders))
    print(
        f"{ARMED} armed machines on a slow disk: {took[0]:.1f} s until they have their scripts, "
        f"{took[1] / took[0]:.1f} times that while {UNKNOWN_CLIENTS:,} unknown ones ask"
    )


async def install(daemon: Daemon, number: int, address: str = "127.0.0.1") -> None:
    """The HTTP requests of a machine from its boot script to its first boot."""

    async def step(method: str, path: str, document: object = None) -> bytes:
        body = json.dumps(document).encode() if document is not None else b""
        status, answer = await send(daemon.port, method, path, body, address=address)
        assert status == 200, (number, path, status, answer)
        return answer

    await step("GET", f"/ipxe/{mac(number)}")
    links = [{"link": "enp2s0", "mac": str(mac(number))}]
    asked = {
        "product": {"fullname": "Proxmox VE", "product": "pve", "enable_btrfs": True},
        "iso": {"release": "9.1", "isorelease": "1"},
        "dmi": {"system": {"serial": str(number), "name": "NUC"}, "baseboard": {}, "chassis": {}},
        "network_interfaces": links,
    }
    answer = tomllib.loads((await step("POST", "/api/boot/answer", asked)).decode())
    await step("GET", "/api" + answer["first-boot"]["url"].partition("/api")[2])
    report = {"fqdn": f"pve{number}.example", "product": {"version": "9.1.1"}, "ssh-public-host-keys": {}}
    webhook = "/api" + answer["post-installation-webhook"]["url"].partition("/api")[2]
    await step("POST", webhook, report)
    home = {"ip": "127.0.0.9", "mac": str(mac(number)), "uuid": "", "hostname": f"pve{number}"}
    await step("POST", webhook.replace("/installed", "/phone-home"), {**home, "host_keys": [HOST_KEY]})


async def install_all(daemon: Daemon) -> int:
    """All at the same time, through one address. Returns how many reached their first boot."""
    done = 0

    async def install_one(number: int) -> None:
        nonlocal done
        await install(daemon, number)
        done += 1

    await arm(daemon, MACHINES)
    with trio.move_on_after(TIMEOUT):
        async with trio.open_nursery() as nursery:
            for number in range(1, MACHINES + 1):
                nursery.start_soon(install_one, number)
    return done


def installing() -> None:
    with running(MACHINES, 1_000) as daemon:
        done = trio.run(install_all, daemon)
    print(f"{MACHINES} machines at once, through one address: {done / MACHINES:.0%} came to their first boot")


def main() -> None:
    options = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    options.add_argument("--rounds", type=int, default=5)
    options.add_argument("--serve", nargs=2, help=argparse.SUPPRESS)
    options.add_argument("--slow", action="store_true", help=argparse.SUPPRESS)
    given = options.parse_args()
    if given.serve:
        serve(Path(given.serve[0]), int(given.serve[1]), slow=given.slow)
        return
    os.sched_setaffinity(0, {min(1, (os.cpu_count() or 1) - 1)})
    installing()
    among_unknown_clients()
    waiting(given.rounds)
    events(given.rounds)
    requests(given.rounds)


if __name__ == "__main__":
    main()
