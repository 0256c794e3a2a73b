"""The TFTP server with real sockets on loopback. Tests of timeouts use Trio's mock clock."""

import gc
import hashlib
import logging
import os
import random
import select
import socket
import struct
import tracemalloc
from collections.abc import Iterator
from pathlib import Path

import pytest
import trio
from hypothesis import given
from hypothesis import strategies as st
from trio.testing import MockClock

from package.baremetal.pxe.tftp.tftp_lab import (
    ACK,
    DATA,
    ERROR,
    FILES,
    OACK,
    WRQ,
    Client,
    Server,
    ack,
    error,
    lengthen_timers,
    open_server,
    request,
)
from provd.baremetal.pxe.tftp.log_throttle import LINES, LINES_PERIOD
from provd.baremetal.pxe.tftp.options import Bounds
from provd.baremetal.pxe.tftp.server import Limits, boot_name
from provd.baremetal.pxe.tftp.transfer import TransferOutcome
from support.timeouts import TIMEOUT

PCAPS = Path(__file__).parents[1] / "pcaps"
MALFORMED = [
    b"",
    b"\0",
    b"\0\1",
    b"\0\1x",
    b"\0\0a\0octet\0",
    b"\0\7a\0octet\0",
    b"\xff\xff",
    ack(0),
    ack(1)[:3],
    struct.pack("!HH", DATA, 1) + b"data",
    struct.pack("!H", OACK) + b"blksize\x00512\0",
    error(0, "no"),
    b"\0\1loader.efi\0octet",
    b"\0\1loader.efi\0octet\0blksize\0",
    b"\0\1loader.efi\0octet\0blksize\x00512",
    b"\0\1loader.efi\0octet\0\0\0",
    request("a" * 3000),
]


@pytest.fixture(autouse=True)
def long_timers(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """The server repeats packets only in tests with a simulated clock."""
    if "autojump_clock" not in request.fixturenames:
        lengthen_timers(monkeypatch)


def open_files() -> int:
    return len(os.listdir("/proc/self/fd"))


async def quiet(server: Server, client: Client) -> None:
    """Asserts that earlier packets got no reply: the next reply belongs to a new request."""
    assert client.waiting() == []
    await client.ask("nowhere")
    with trio.fail_after(TIMEOUT):
        packet = await client.receive()
    assert packet.opcode == ERROR
    assert packet.block == 1
    assert client.waiting() == []
    client.peer = None


async def test_plain_transfer() -> None:
    """Without options: blocks of 512 bytes, sent from a new port."""
    async with open_server() as server, Client(server.address) as client:
        await client.ask("exact")
        with trio.fail_after(TIMEOUT):
            content = b""
            for block in (1, 2, 3):
                packet = await client.receive()
                assert packet.opcode == DATA
                assert packet.block == block
                assert packet.peer != server.address
                content += packet.data
                await client.send(ack(block))
            (read,) = await server.wait_reads(1)
        assert content == FILES["exact"]
        assert read.peer == "127.0.0.1"
        assert read.name == "exact"
        assert read.outcome == TransferOutcome.DONE
        assert read.sent == 1024
        assert read.size == 1024
        assert read.retransmissions == 0
        assert read.reason == ""


@pytest.mark.parametrize("name", sorted(FILES))
@pytest.mark.parametrize("window", [0, 1, 4, 64])
@pytest.mark.parametrize("blksize", [0, 512, 1468])
async def test_downloads_with_any_options(name: str, window: int, blksize: int) -> None:
    """The file arrives complete with each combination."""
    wanted = {"windowsize": window, "blksize": blksize, "tsize": 0}
    options = {key: value for key, value in wanted.items() if value or (key == "tsize" and window)}
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            assert await client.fetch(name, **options) == FILES[name]
            (read,) = await server.wait_reads(1)
        assert read.outcome is TransferOutcome.DONE


async def test_the_oack_has_the_granted_options() -> None:
    """In the client's spelling, and no others."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.ask("loader.efi", BLKSIZE=65464, tsize=0, magic=1, timeout=0, windowsize=9999)
            packet = await client.receive()
        assert packet.options == {"BLKSIZE": "1468", "tsize": "100001", "windowsize": "64"}
        await client.send(error(8))


async def test_no_oack_without_granted_options() -> None:
    """The first DATA packet follows directly."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.ask("small", blksize=7, magic=1)
            assert (await client.receive()).opcode == DATA
            await client.send(ack(1))


@pytest.mark.parametrize(
    ("data", "code"),
    [
        (request("nowhere"), 1),
        (request("nowhere", options={"tsize": 0, "blksize": 1468}), 1),
        (request(""), 1),
        (request("/"), 1),
        (request(".."), 1),
        (request("../small"), 1),
        (request("a/../../small"), 1),
        (request("..\\small"), 1),
        (request("%2e%2e/small"), 1),
        (request("small/"), None),
        (request("/small"), None),
        (request("//small"), None),
        (request("\\small"), None),
        (request(".\\small"), None),
        (request("sm\u00e4ll"), 1),
        (request("small\x1b"), 1),
        (request("a" * 1900), 1),
        (request("small", "OCTET"), None),
        (request("small", "Octet"), None),
        (request("small", "mail"), 4),
        (request("small", "x"), 4),
        (struct.pack("!H", WRQ) + b"new\0octet\0", 2),
        (struct.pack("!H", WRQ) + b"small\0octet\0", 2),
    ],
)
async def test_errors_have_the_code_of_the_rfc(data: bytes, code: int | None) -> None:
    """And no OACK precedes them."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.send(data)
            packet = await client.receive()
            if code is None:
                assert packet.opcode == DATA
                assert packet.data == FILES["small"]
                await client.send(ack(1))
            else:
                assert packet.opcode == ERROR
                assert packet.block == code
                assert packet.data.endswith(b"\0")
        assert "new" not in server.files.asked


@given(st.text(max_size=300) | st.lists(st.sampled_from(["..", ".", "/", "\\", "a", ""])).map("".join))
def test_serves_plain_relative_paths_only(name: str) -> None:
    """Whatever name the client sends."""
    found = boot_name(name)
    if found is not None:
        assert found.isascii()
        assert found.isprintable()
        assert "\\" not in found
        assert all(part not in ("", ".", "..") for part in found.split("/"))


async def test_netascii() -> None:
    """Text is converted, and its size is not reported."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.ask("small", "NetASCII", tsize=0, blksize=1000)
            packet = await client.receive()
            assert packet.options == {"blksize": "1000"}
            await client.send(ack(0))
            packet = await client.receive()
            assert packet.data == FILES["small"].replace(b"\n", b"\r\n")
            await client.send(ack(1))


@pytest.mark.parametrize("data", MALFORMED)
async def test_ignores_other_packets(data: bytes) -> None:
    """The next valid request gets a reply."""
    async with open_server() as server, Client(server.address) as client:
        await client.send(data)
        with trio.fail_after(TIMEOUT):
            await quiet(server, client)
        assert server.reads == []


async def test_ignores_other_ports_and_addresses() -> None:
    """They cannot continue or end a transfer, and get no reply."""
    async with (
        open_server() as server,
        Client(server.address) as client,
        Client(server.address) as outsider,
    ):
        with trio.fail_after(TIMEOUT):
            await client.ask("exact")
            first = await client.receive()
            for data in (ack(1), error(0), b"x"):
                await outsider.send(data, first.peer)
            assert client.waiting() == []
            await client.send(ack(1))
            assert (await client.receive()).block == 2
            await client.send(ack(2))
            assert (await client.receive()).block == 3
            await client.send(ack(3))
            (read,) = await server.wait_reads(1)
        assert read.outcome is TransferOutcome.DONE
        assert outsider.waiting() == []


async def test_a_repeated_request_starts_one_transfer() -> None:
    """The repetition is ignored."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.ask("small")
            await client.ask("small")
            await client.receive()
            await client.ask("small")
            await client.send(ack(1))
            await server.wait_reads(1)
            client.peer = None
            await quiet(server, client)
        assert len(server.reads) == 1


async def test_a_new_request_ends_the_transfer_of_its_port() -> None:
    """The client has given up the first file."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.ask("loader.efi")
            first = await client.receive()
            await client.ask("small")
            second = await client.receive()
            assert second.data == FILES["small"]
            assert second.peer != first.peer
            await client.send(ack(1))
            reads = await server.wait_reads(2)
        assert {read.name: read.outcome for read in reads} == {
            "loader.efi": TransferOutcome.ABORTED,
            "small": TransferOutcome.DONE,
        }


async def test_abandoned_transfers_do_not_count_for_the_limit() -> None:
    """A client can start over any number of times."""
    async with (
        open_server(limits=Limits(transfers_per_address=2)) as server,
        Client(server.address) as client,
        Client(server.address) as other,
    ):
        with trio.fail_after(TIMEOUT):
            for number in range(10):
                await client.ask("loader.efi", blksize=512 + number)
                assert (await client.receive()).options == {"blksize": str(512 + number)}
            assert await other.fetch("small") == FILES["small"]


async def test_a_restarted_client_can_repeat_its_request(autojump_clock: MockClock) -> None:
    """From the same port, while its first transfer has stalled. Boot ROMs do this after a reset."""
    async with open_server() as server, Client(server.address) as client:
        await client.ask("loader.efi")
        await client.receive()
        await client.send(ack(1))
        second = await client.receive()
        await trio.sleep(5)
        client.waiting()
        await client.ask("loader.efi")
        fresh = await client.receive()
        assert fresh.opcode == DATA
        assert fresh.block == 1
        assert fresh.peer != second.peer
        (read,) = await server.wait_reads(1)
        assert read.outcome is TransferOutcome.ABORTED


async def test_gives_up_silent_clients(autojump_clock: MockClock) -> None:
    """After six packets in 31 seconds."""
    begun = trio.current_time()
    async with open_server() as server, Client(server.address) as client:
        await client.ask("loader.efi", tsize=0)
        (read,) = await server.wait_reads(1)
        assert [packet.opcode for packet in client.waiting()] == [OACK] * 6
    assert read.outcome is TransferOutcome.GAVE_UP
    assert read.retransmissions == 5
    assert read.seconds == pytest.approx(31, abs=0.5)
    assert trio.current_time() - begun == pytest.approx(31, abs=0.5)


async def test_forged_senders_get_little() -> None:
    """A hundred blocks, then a few per second. Firmware at that address still gets its file."""
    async with open_server() as server, Client(server.address) as victim, Client(server.address) as real:
        with trio.fail_after(TIMEOUT):
            for _ in range(200):
                await victim.ask("loader.efi")
                await victim.ask("small")
            assert await real.fetch("loader.efi", tsize=0, blksize=1468) == FILES["loader.efi"]
        assert 100 <= len(victim.waiting()) < 300


async def test_lost_oack(autojump_clock: MockClock) -> None:
    """The OACK is repeated, then the file follows."""
    async with open_server() as server, Client(server.address) as client:
        await client.ask("small", tsize=0)
        first = await client.receive()
        again = await client.receive()
        assert first.opcode == OACK
        assert again == first
        await client.send(ack(0))
        assert (await client.receive()).data == FILES["small"]
        await client.send(ack(1))
        (read,) = await server.wait_reads(1)
        assert read.outcome == TransferOutcome.DONE
        assert read.retransmissions == 1


async def test_resends_a_lost_block_quickly(autojump_clock: MockClock) -> None:
    """After some blocks the timeout is 0.2 seconds instead of one second."""
    async with open_server() as server, Client(server.address) as client:
        await client.ask("loader.efi")
        for block in range(1, 10):
            await client.receive()
            await client.send(ack(block))
        await client.receive()
        lost = trio.current_time()
        assert (await client.receive()).block == 10
        assert trio.current_time() - lost == pytest.approx(0.2, abs=0.11)


async def test_deadline(autojump_clock: MockClock) -> None:
    """A transfer ends after ten minutes, whatever timeout the client requested."""
    async with open_server() as server, Client(server.address) as client:
        await client.ask("loader.efi", timeout=255)
        (read,) = await server.wait_reads(1)
        assert read.outcome is TransferOutcome.ABORTED
        assert read.seconds == pytest.approx(600, abs=0.1)


async def test_ends_when_the_port_of_the_client_is_closed(autojump_clock: MockClock) -> None:
    """At once, because of the ICMP error."""
    begun = trio.current_time()
    async with open_server() as server:
        async with Client(server.address) as client:
            await client.ask("loader.efi", windowsize=4)
            await client.receive()
            await client.send(ack(0))
            await client.receive()
            sent_by = client.address
            server_side = client.peer
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as dying:
            dying.bind(sent_by)
            assert server_side is not None
            dying.sendto(ack(4), server_side)
        (read,) = await server.wait_reads(1)
    assert read.outcome is TransferOutcome.ABORTED
    assert "closed" in read.reason
    assert trio.current_time() - begun < 1.5


async def test_size_probe_of_ovmf(autojump_clock: MockClock) -> None:
    """Replays OVMF's packets: it requests the size, sends ERROR 8, then reads the file from the next port."""
    probe, read_it, autoexec = tftp_requests(PCAPS / "uefi_43.pcap")
    async with open_server() as server:
        server.files.files["snponly.efi"] = FILES["loader.efi"]
        async with Client(server.address) as client:
            await client.send(probe)
            packet = await client.receive()
            assert packet.options == {"tsize": "100001", "blksize": "1468", "windowsize": "4"}
            await client.send(error(8, "User aborted the transfer"))
            (read,) = await server.wait_reads(1)
            assert read.outcome == TransferOutcome.PROBE
            assert read.sent == 0
            assert read.retransmissions == 0
            assert client.waiting() == []
        async with Client(server.address) as client:
            await client.send(read_it)
            assert (await client.receive()).options == {"blksize": "1468", "windowsize": "4"}
            await client.send(ack(0))
            content = b""
            while len(content) < 100_001:
                for _ in range(4):
                    packet = await client.receive()
                    content += packet.data
                    if len(packet.data) < 1468:
                        break
                await client.send(ack(packet.block))
            assert content == FILES["loader.efi"]
            reads = await server.wait_reads(2)
            assert reads[1].outcome is TransferOutcome.DONE
        async with Client(server.address) as client:
            await client.send(autoexec)
            assert (await client.receive()).block == 1


def tftp_requests(path: Path) -> list[bytes]:
    """The payloads to port 69 of a capture of Ethernet frames (pcap, little-endian)."""
    data = path.read_bytes()
    found = []
    offset = 24
    while offset < len(data):
        (length,) = struct.unpack_from("<I", data, offset + 8)
        frame = data[offset + 16 : offset + 16 + length]
        offset += 16 + length
        if frame[12:14] == b"\x08\x00" and frame[23] == 17:
            udp = frame[14 + 4 * (frame[14] & 15) :]
            target, size = struct.unpack_from("!HH", udp, 2)
            if target == 69:
                found.append(udp[8:size])
    return found


async def test_replies_from_the_requested_address() -> None:
    """On a machine with several addresses, also for errors."""
    async with open_server("0.0.0.0") as server:
        for host in ("127.0.0.1", "127.0.0.9", "127.3.2.1"):
            async with Client((host, server.address[1])) as client:
                with trio.fail_after(TIMEOUT):
                    await client.ask("nowhere")
                    assert (await client.receive()).peer[0] == host
                    await client.ask("small", tsize=0)
                    assert (await client.receive()).peer[0] == host
                    await client.send(ack(0))
                    assert (await client.receive()).peer[0] == host
                    await client.send(ack(1))


@pytest.mark.parametrize(
    ("limits", "hosts", "late"),
    [
        (Limits(transfers=3), ("127.0.0.1", "127.0.0.2", "127.0.0.3"), "127.0.0.4"),
        (Limits(transfers_per_address=2), ("127.0.0.1", "127.0.0.1", "127.0.0.2"), "127.0.0.1"),
    ],
    ids=["together", "of-one-address"],
)
async def test_limits_the_number_of_transfers(limits: Limits, hosts: tuple[str, str, str], late: str) -> None:
    """Further requests are ignored until a transfer has ended."""
    async with (
        open_server(limits=limits) as server,
        Client(server.address, hosts[0]) as first,
        Client(server.address, hosts[1]) as second,
        Client(server.address, hosts[2]) as third,
        Client(server.address, late) as last,
    ):
        with trio.fail_after(TIMEOUT):
            for client in (first, second, third):
                await client.ask("loader.efi")
                await client.receive()
                await client.send(ack(1))
                await client.receive()
            await last.ask("loader.efi")
            await quiet(server, last)
            await first.send(error(0))
            await server.wait_reads(1)
            await last.ask("loader.efi")
            assert (await last.receive()).opcode == DATA


@pytest.mark.parametrize("options", [{}, {"tsize": 0, "windowsize": 4}], ids=["plain", "with-options"])
@pytest.mark.parametrize(
    ("limits", "forged", "real"),
    [
        (Limits(transfers=3), ("127.0.0.2", "127.0.0.3"), ("127.0.0.4", "127.0.0.5")),
        (Limits(transfers_per_address=3), ("127.0.0.1", "127.0.0.1"), ("127.0.0.1", "127.0.0.1")),
    ],
    ids=["together", "of-one-address"],
)
async def test_forged_requests_do_not_block_clients(
    limits: Limits, forged: tuple[str, str], real: tuple[str, str], options: dict[str, int]
) -> None:
    """Above the limit, the oldest transfers without any ACK are dropped first."""
    async with (
        open_server(limits=limits) as server,
        Client(server.address) as reader,
        Client(server.address, forged[0]) as older,
        Client(server.address, forged[1]) as younger,
        Client(server.address, real[0]) as one,
        Client(server.address, real[1]) as two,
    ):
        with trio.fail_after(TIMEOUT):
            await reader.ask("loader.efi", **options)
            first = await reader.receive()
            await reader.send(ack(0 if first.opcode == OACK else 1))
            await reader.receive()
            for client in (older, younger):
                await client.ask("loader.efi", **options)
                await client.receive()
            for number, (client, discarded) in enumerate(((one, older), (two, younger)), 1):
                await client.ask("loader.efi", **options)
                first = await client.receive()
                await client.send(ack(0 if first.opcode == OACK else 1))
                await client.receive()
                reads = await server.wait_reads(number)
                assert reads[-1].outcome == TransferOutcome.GAVE_UP
                assert reads[-1].peer == discarded.address[0]
            await reader.send(error(0))
            reads = await server.wait_reads(3)
            assert reads[-1].outcome == TransferOutcome.ABORTED
            assert reads[-1].peer == reader.address[0]


async def test_a_transfer_keeps_its_file() -> None:
    """Also if the file is replaced meanwhile."""
    async with open_server() as server, Client(server.address) as client, Client(server.address) as later:
        with trio.fail_after(TIMEOUT):
            await client.ask("exact")
            content = (await client.receive()).data
            server.files.files["exact"] = b"new"
            for block in (1, 2, 3):
                await client.send(ack(block))
                if block < 3:
                    content += (await client.receive()).data
            assert content == FILES["exact"]
            assert await later.fetch("exact") == b"new"


async def test_records_requests_and_errors() -> None:
    """With their addresses. DATA and ACK packets are not recorded."""
    async with open_server() as server, Client(server.address) as client:
        with trio.fail_after(TIMEOUT):
            await client.fetch("exact", tsize=0)
            await client.ask("nowhere")
            await client.receive()
        assert [payload[:2] for _, _, payload in server.packets] == [b"\0\1", b"\0\6", b"\0\1", b"\0\5"]
        asked = server.packets[0]
        granted = server.packets[1]
        assert asked[:2] == (client.address, server.address)
        assert granted[1] == client.address
        assert granted[0] != server.address


async def test_cancellation() -> None:
    """All sockets are closed, whatever the server was doing."""
    gc.collect()
    before = open_files()
    async with Client(("", 0)) as one, Client(("", 0)) as two:
        async with open_server() as server:
            begun = open_files()
            for client in (one, two):
                client.server = server.address
                await client.ask("loader.efi", windowsize=4)
                with trio.fail_after(TIMEOUT):
                    await client.receive()
            assert open_files() == begun + 2
        assert server.reads == []
    assert open_files() == before


async def test_port_in_use() -> None:
    """Starting the server raises OSError."""
    taken = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    with taken:
        taken.bind(("127.0.0.1", 0))
        with pytest.RaisesGroup(OSError, flatten_subgroups=True):
            async with open_server(port=taken.getsockname()[1]):
                pass


class LogCounter(logging.Filter):
    """Counts log lines and drops them, so that pytest does not keep them in memory."""

    lines = 0

    def filter(self, record: logging.LogRecord) -> bool:
        self.lines += 1
        return False


@pytest.fixture
def log_lines() -> Iterator[LogCounter]:
    counter = LogCounter()
    logger = logging.getLogger("provd.netboot.tftp.server")
    before = logger.level
    logger.addFilter(counter)
    logger.setLevel(logging.DEBUG)
    yield counter
    logger.removeFilter(counter)
    logger.setLevel(before)


async def test_ten_thousand_malformed_datagrams(log_lines: LogCounter) -> None:
    """They leak no tasks, memory or file descriptors, and cause few log lines."""
    chance = random.Random(3)
    seeds = [*MALFORMED, request("loader.efi", "mail"), struct.pack("!H", WRQ) + b"x\0octet\0"]

    async def flood(client: Client, count: int) -> None:
        for index in range(count):
            data = bytearray(chance.choice(seeds))
            if data and chance.random() < 0.5:
                data[chance.randrange(len(data))] = chance.randrange(256)
            if data[:2] == b"\0\1" and b"loader" in data:
                data[1] = 9
            await client.send(bytes(data), client.server)
            if index % 50 == 49:
                # Not faster than they are read, or the kernel drops them unseen.
                await trio.testing.wait_all_tasks_blocked()
                client.waiting()

    async with open_server() as server, Client(server.address) as client:

        def forget() -> int:
            """Bytes in use by the server, without what this test writes down of it."""
            server.packets.clear()
            server.files.asked.clear()
            gc.collect()
            ours = [tracemalloc.Filter(True, f"*/{name}/*") for name in ("provd", "tftpy", "trio")]
            statistics = tracemalloc.take_snapshot().filter_traces(ours).statistics("filename")
            return sum(statistic.size for statistic in statistics)

        await flood(client, 500)
        tasks = trio.lowlevel.current_statistics().tasks_living
        files = open_files()
        tracemalloc.start()
        try:
            await flood(client, 1000)
            memory = forget()
            begun = trio.current_time()
            said = log_lines.lines
            await flood(client, 8500)
            periods = (trio.current_time() - begun) // LINES_PERIOD + 2
            lines = log_lines.lines - said
            grown = forget() - memory
        finally:
            tracemalloc.stop()
        assert grown < 20_000
        assert trio.lowlevel.current_statistics().tasks_living == tasks
        assert open_files() == files
        assert lines <= periods * (LINES + 1)
        with trio.fail_after(TIMEOUT):
            assert await client.fetch("loader.efi", blksize=1468) == FILES["loader.efi"]


async def test_two_hundred_clients(monkeypatch: pytest.MonkeyPatch) -> None:
    """200 clients read 1 MiB each at the same time, without errors."""
    monkeypatch.undo()  # so many packets do not fit into the buffers, and some are sent again
    content = random.Random(11).randbytes(1 << 20)
    limits = Limits(transfers=200, transfers_per_address=200, bounds=Bounds())
    async with open_server(limits=limits) as server:
        server.files.files["big"] = content
        with trio.fail_after(TIMEOUT):
            digests = await trio.to_thread.run_sync(read_many, server.address, 200, abandon_on_cancel=True)
            reads = await server.wait_reads(200)
    assert digests == [hashlib.sha256(content).digest()] * 200
    assert {(read.outcome, read.sent) for read in reads} == {(TransferOutcome.DONE, 1 << 20)}


def read_many(server: tuple[str, int], count: int) -> list[bytes]:
    """The digests of "big" as read by that many clients, all in one loop."""
    ready = select.epoll()
    readers = {}
    for _ in range(count):
        reader = read_in_windows(server)
        sock = next(reader)
        assert isinstance(sock, socket.socket)
        readers[sock.fileno()] = reader
        ready.register(sock, select.EPOLLIN)
    digests = []
    while readers:
        found = ready.poll(TIMEOUT)
        assert found, "the server fell silent"
        for fd, _ in found:
            result = next(readers[fd])
            if isinstance(result, bytes):
                del readers[fd]
                digests.append(result)
    ready.close()
    return digests


def read_in_windows(server: tuple[str, int]) -> Iterator[socket.socket | bytes | None]:
    """Yields its socket, then after each datagram, and finally the digest."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        sock.bind(("127.0.0.1", 0))
        sock.sendto(request("big", options={"blksize": 1468, "windowsize": 16}), server)
        yield sock
        _, peer = sock.recvfrom(2000)
        sock.connect(peer)
        sock.send(ack(0))
        digest = hashlib.sha256()
        blocks = 0
        unacknowledged = 0
        length = 1468
        while length == 1468:
            yield None
            data = sock.recv(2000)
            block = struct.unpack_from("!HH", data)[1]
            if block == blocks + 1:
                digest.update(data[4:])
                blocks = block
                unacknowledged = unacknowledged + 1
                length = len(data) - 4
            if block != blocks or unacknowledged == 16 or length < 1468:
                unacknowledged = 0
                sock.send(struct.pack("!HH", ACK, blocks))
        yield digest.digest()


async def test_only_unusual_missing_files_are_logged(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO, "provd")
    async with open_server() as server, Client(server.address) as client:
        for name in (
            "revocations_sku.efi",
            "shim_certificate_0.efi",
            "/grub/x86_64-efi/fs.lst",
            "grubx64.efi",
        ):
            await client.send(request(name), client.server)
            await client.receive()
    [line] = caplog.messages
    assert "grubx64.efi" in line
