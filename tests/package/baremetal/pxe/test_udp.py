"""UDP sockets with local addresses, on loopback."""

import socket
from collections.abc import AsyncIterator
from contextlib import closing
from ipaddress import IPv4Address

import pytest
import trio

from provd.baremetal.pxe.udp import open_udp, receive, send


@pytest.fixture
async def client() -> AsyncIterator[trio.socket.SocketType]:
    with await open_udp("127.0.0.1", 0) as sock:
        yield sock


def port_of(sock: trio.socket.SocketType) -> int:
    port: int = sock.getsockname()[1]
    return port


async def test_a_datagram_has_its_local_address(client: trio.socket.SocketType) -> None:
    """A socket bound to 0.0.0.0 reports the local address and interface of each datagram."""
    with await open_udp("0.0.0.0", 0) as server:
        for address in ("127.0.0.7", "127.9.9.9"):
            await client.sendto(b"hello", (address, port_of(server)))
            datagram = await receive(server, 100)
            assert datagram.data == b"hello"
            assert datagram.whole is True
            assert datagram.peer == client.getsockname()
            assert datagram.local == IPv4Address(address)
            assert datagram.target == IPv4Address(address)
            assert datagram.ifindex == socket.if_nametoindex("lo")


async def test_sends_from_the_given_source_address(client: trio.socket.SocketType) -> None:
    """Clients accept replies only from the address that they sent to."""
    with await open_udp("0.0.0.0", 0) as server:
        await send(server, b"answer", client.getsockname(), source=IPv4Address("127.3.2.1"))
        assert (await receive(client, 100)).peer == ("127.3.2.1", port_of(server))


async def test_truncates_long_datagrams(client: trio.socket.SocketType) -> None:
    """A truncated datagram is marked, and does not affect the next one."""
    with await open_udp("127.0.0.1", 0) as server:
        for length in (100, 101, 60_000, 1):
            await client.sendto(b"x" * length, server.getsockname())
        seen = [await receive(server, 100) for _ in range(4)]
        assert [(len(datagram.data), datagram.whole) for datagram in seen] == [
            (100, True),
            (100, False),
            (100, False),
            (1, True),
        ]


async def test_receives_empty_datagrams(client: trio.socket.SocketType) -> None:
    """An empty datagram is not an end of file."""
    with await open_udp("127.0.0.1", 0) as server:
        await client.sendto(b"", server.getsockname())
        assert (await receive(server, 100)).data == b""


async def test_icmp_errors_for_replies_are_ignored(
    client: trio.socket.SocketType,
) -> None:
    """A "port unreachable" from one client does not affect the next one."""
    with await open_udp("127.0.0.1", 0) as gone:
        nobody = gone.getsockname()
    with await open_udp("127.0.0.1", 0) as server:
        await send(server, b"are you there?", nobody)
        await client.sendto(b"I am", server.getsockname())
        assert (await receive(server, 100)).data == b"I am"


async def test_replies_have_no_df_bit_and_network_control_priority() -> None:
    """Some boot ROMs drop packets with DF. TOS 0xC0 marks network control traffic."""
    with await open_udp("127.0.0.1", 0) as sock:
        assert sock.getsockopt(socket.IPPROTO_IP, 10) == 0, "IP_MTU_DISCOVER is not IP_PMTUDISC_DONT"
        assert sock.getsockopt(socket.IPPROTO_IP, socket.IP_TOS) == 0xC0
        assert sock.getsockopt(socket.IPPROTO_IP, socket.IP_PKTINFO) == 1


async def test_shares_a_port_only_if_both_sockets_allow_it() -> None:
    """Without `share` the second socket fails and is closed."""
    with await open_udp("127.0.0.1", 0, share=True) as first:
        with await open_udp("127.0.0.1", port_of(first), share=True):
            pass
        with pytest.raises(OSError, match="in use"):
            await open_udp("127.0.0.1", port_of(first))


async def test_binds_to_an_interface() -> None:
    """An interface that does not exist raises OSError."""
    with pytest.raises(OSError, match="No such device"):
        await open_udp("127.0.0.1", 0, interface="nosuch0")
    with closing(await open_udp("127.0.0.1", 0, interface="lo")) as sock:
        assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, 16).startswith(b"lo\0")
