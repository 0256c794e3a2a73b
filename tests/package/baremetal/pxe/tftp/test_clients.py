"""Other TFTP clients, and networks that lose, duplicate, delay and reorder packets."""

import shutil
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest
import trio
from trio.testing import MockClock

from package.baremetal.pxe.tftp.tftp_lab import (
    FILES,
    Client,
    Impairments,
    bad_network,
    lengthen_timers,
    open_server,
)
from provd.baremetal.pxe.tftp.transfer import TransferOutcome
from support.timeouts import TIMEOUT

CLIENTS: dict[str, Callable[[str, int, str, str], Sequence[str]]] = {
    "curl": lambda host, port, name, to: ["curl", "-sf", f"tftp://{host}:{port}/{name}", "-o", to],
    "curl-blksize": lambda host, port, name, to: [
        "curl",
        "-sf",
        "--tftp-blksize",
        "1400",
        f"tftp://{host}:{port}/{name}",
        "-o",
        to,
    ],
    "curl-no-options": lambda host, port, name, to: [
        "curl",
        "-sf",
        "--tftp-no-options",
        f"tftp://{host}:{port}/{name}",
        "-o",
        to,
    ],
    "tftp": lambda host, port, name, to: ["tftp", "-m", "binary", host, str(port), "-c", "get", name, to],
    "atftp": lambda host, port, name, to: ["atftp", "-g", "-r", name, "-l", to, host, str(port)],
    "atftp-options": lambda host, port, name, to: [
        "atftp",
        "--option",
        "blksize 1428",
        "--option",
        "tsize",
        "--option",
        "windowsize 8",
        "-g",
        "-r",
        name,
        "-l",
        to,
        host,
        str(port),
    ],
    "busybox": lambda host, port, name, to: ["busybox", "tftp", "-g", "-r", name, "-l", to, host, str(port)],
    "busybox-blksize": lambda host, port, name, to: [
        "busybox",
        "tftp",
        "-b",
        "1400",
        "-g",
        "-r",
        name,
        "-l",
        to,
        host,
        str(port),
    ],
}


@pytest.fixture(params=sorted(CLIENTS))
def client(request: pytest.FixtureRequest) -> Callable[[str, int, str, str], Sequence[str]]:
    found = CLIENTS[request.param]
    program = found("", 0, "", "")[0]
    if shutil.which(program) is None:
        pytest.skip(f"{program} is not installed here")
    return found


@pytest.mark.full
async def test_real_clients(client: Callable[[str, int, str, str], Sequence[str]], tmp_path: Path) -> None:
    """Each one downloads the file unchanged, and the download is reported."""
    async with open_server() as server:
        for number, name in enumerate(("loader.efi", "exact", "small"), 1):
            command = client(*server.address, name, str(tmp_path / name))
            with trio.fail_after(TIMEOUT):
                await trio.run_process(command, capture_stdout=True, capture_stderr=True)
                reads = await server.wait_reads(number)
            assert (tmp_path / name).read_bytes() == FILES[name]
            assert reads[-1].name == name
            assert reads[-1].outcome == TransferOutcome.DONE


@pytest.mark.full
async def test_real_clients_with_a_missing_file(
    client: Callable[[str, int, str, str], Sequence[str]], tmp_path: Path
) -> None:
    """Each one gets an error at once."""
    async with open_server() as server:
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(
                client(*server.address, "nowhere", str(tmp_path / "x")),
                capture_stdout=True,
                capture_stderr=True,
                check=False,
            )
        said = (done.stdout + done.stderr).lower()
        assert done.returncode != 0 or b"not found" in said
        assert server.reads == []


@pytest.mark.full
async def test_a_real_client_in_netascii_mode(tmp_path: Path) -> None:
    """The client has the same text."""
    if shutil.which("tftp") is None:
        pytest.skip("tftp is not installed here")
    async with open_server() as server:
        server.files.files["text"] = b"one\ntwo\r\nthree\rfour\n" * 100
        host, port = server.address
        with trio.fail_after(TIMEOUT):
            await trio.run_process(
                ["tftp", "-m", "ascii", host, str(port), "-c", "get", "text", str(tmp_path / "text")],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
    assert (tmp_path / "text").read_bytes() == b"one\ntwo\r\nthree\rfour\n" * 100


@pytest.mark.parametrize(
    "weather",
    [
        Impairments(loss=0.05),
        Impairments(duplication=1.0),
        Impairments(duplication=0.3, loss=0.03),
        Impairments(reordering=0.1, delay=0.001),
        Impairments(loss=0.03, duplication=0.1, reordering=0.1, delay=0.001),
    ],
    ids=["loss", "doubled", "doubled-and-loss", "mixed-up", "all"],
)
@pytest.mark.parametrize("window", [1, 4, 16])
async def test_unreliable_networks(weather: Impairments, window: int, autojump_clock: MockClock) -> None:
    """The file arrives complete, and without long pauses."""
    begun = trio.current_time()
    options: dict[str, object] = {"blksize": 1468, **({"windowsize": window} if window > 1 else {})}
    async with (
        open_server() as server,
        bad_network(server.address, weather, seed=window) as front,
        Client(front) as client,
    ):
        assert await client.fetch("loader.efi", again=0.4, **options) == FILES["loader.efi"]
    assert trio.current_time() - begun < 10


async def test_duplicate_acks_cause_no_duplicate_blocks(monkeypatch: pytest.MonkeyPatch) -> None:
    """If the network duplicates every datagram, the server still sends each block once."""
    lengthen_timers(monkeypatch)
    weather = Impairments(duplication=1.0, delay=0.002)
    async with (
        open_server() as server,
        bad_network(server.address, weather) as front,
        Client(front) as client,
    ):
        with trio.fail_after(TIMEOUT):
            await client.fetch("exact", again=TIMEOUT)
            (read,) = await server.wait_reads(1)
        assert read.outcome == TransferOutcome.DONE
        assert read.retransmissions == 0
