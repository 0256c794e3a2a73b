"""Wake-on-LAN over real sockets, on loopback."""

from ipaddress import IPv4Address

import pytest
import trio
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.power.wake_on_lan import TIMES, build_magic_packet, wake
from provd.domain.hosts import Mac
from support.timeouts import TIMEOUT

MAC = Mac("02:54:00:ab:cd:ef")
LOOPBACK = IPv4Address("127.0.0.1")
BROADCAST = IPv4Address("127.255.255.255")


@given(st.binary(min_size=6, max_size=6))
def test_builds_the_magic_packet(octets: bytes) -> None:
    """102 bytes: six times 0xFF, then the MAC 16 times."""
    packet = build_magic_packet(Mac(octets.hex(":")))
    assert packet[:6] == b"\xff" * 6
    assert [packet[at : at + 6] for at in range(6, len(packet), 6)] == [octets] * 16


async def test_sends_the_packet_several_times() -> None:
    """To both broadcast addresses."""
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as sleeper:
        await sleeper.bind(("0.0.0.0", 0))
        port = sleeper.getsockname()[1]
        await wake(MAC, broadcast=BROADCAST, source=LOOPBACK, port=port)
        with trio.fail_after(TIMEOUT):
            seen = [await sleeper.recvfrom(2048) for _ in range(2 * TIMES)]
    assert {packet for packet, _ in seen} == {build_magic_packet(MAC)}
    assert {sender[0] for _, sender in seen} == {"127.0.0.1"}


@pytest.mark.parametrize("listening_at", ["127.255.255.255", "255.255.255.255"])
async def test_uses_both_broadcast_addresses(listening_at: str) -> None:
    """A socket bound to one of them gets every packet once."""
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as sleeper:
        await sleeper.bind((listening_at, 0))
        await wake(MAC, broadcast=BROADCAST, source=LOOPBACK, port=sleeper.getsockname()[1])
        with trio.fail_after(TIMEOUT):
            seen = [await sleeper.recv(2048) for _ in range(TIMES)]
    assert seen == [build_magic_packet(MAC)] * TIMES


async def test_sends_no_duplicates_without_a_broadcast_address() -> None:
    """A /31 uses only 255.255.255.255."""
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as sleeper:
        await sleeper.bind(("255.255.255.255", 0))
        port = sleeper.getsockname()[1]
        await wake(MAC, broadcast=IPv4Address("255.255.255.255"), source=LOOPBACK, port=port)
        # One more, to see that nothing stands before it.
        with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as last:
            last.setsockopt(trio.socket.SOL_SOCKET, trio.socket.SO_BROADCAST, 1)
            await last.bind(("127.0.0.1", 0))
            await last.sendto(b"last", ("255.255.255.255", port))
        with trio.fail_after(TIMEOUT):
            seen = [await sleeper.recv(2048) for _ in range(TIMES + 1)]
    assert seen == [build_magic_packet(MAC)] * TIMES + [b"last"]


async def test_reports_a_send_error() -> None:
    """With the MAC, the source address and the reason."""
    with pytest.raises(match=r"02:54:00:ab:cd:ef from 192\.0\.2\.1: \w"):
        await wake(MAC, broadcast=BROADCAST, source=IPv4Address("192.0.2.1"))
