"""provd leaves the DHCP port free for a server that has used it exclusively."""

import os
import re
import socket
import sys
from contextlib import AsyncExitStack, asynccontextmanager, closing
from pathlib import Path

import pytest
import trio
from trio.testing import wait_all_tasks_blocked

from provd.admin.doctor import ports
from provd.baremetal.pxe import udp
from provd.baremetal.pxe.dhcp import sockets
from provd.baremetal.pxe.dhcp.probe import TRANSACTIONS, build_discover, parse_offer
from provd.baremetal.pxe.dhcp.reservation import WAITING, PortReservation
from provd.baremetal.pxe.dhcp.sockets import Sharing, open_dhcp
from provd.domain.checks import Result
from provd.domain.errors import ConfigError
from support.namespaces import appears, bridge, namespaces, needs_namespaces, plug
from support.tiers import needs
from support.timeouts import TIMEOUT


@pytest.fixture
def no_raw_socket(monkeypatch):
    def refuse(port, refusal):
        raise ConfigError(refusal)

    monkeypatch.setattr(sockets, "open_raw", refuse)
    monkeypatch.setattr(ports, "has_capability", lambda pid, capability: False)


def server(address="0.0.0.0"):
    """Return a socket that has a port exclusively, and that port."""
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.bind((address, 0))
    return sock, sock.getsockname()[1]


async def sharing(port, reservation):
    opened, mode = await open_dhcp(port, reservation)
    opened.close()
    return mode


async def test_neither_a_new_provd_nor_the_doctor_binds_the_free_port(tmp_path, monkeypatch, no_raw_socket):
    other, port = server()
    with other, pytest.raises(ConfigError):
        await open_dhcp(port, PortReservation(tmp_path))
    monkeypatch.delattr(udp, "open_udp")
    monkeypatch.delattr(ports, "bind")
    with pytest.raises(ConfigError, match=WAITING):
        await open_dhcp(port, PortReservation(tmp_path))
    checked = ports.Port(transport=ports.Transport.UDP, address="0.0.0.0", number=port, purpose="DHCP")
    assert ports.check_dhcp_port(checked, (), os.getpid(), is_reserved=True).result is Result.BLOCKED


async def test_a_server_that_has_one_address_exclusively_is_remembered(tmp_path):
    other, port = server("127.0.0.1")
    with other:
        assert await sharing(port, PortReservation(tmp_path)) is Sharing.BROADCASTS
    assert PortReservation(tmp_path).exists


async def test_a_server_that_stops_at_once_keeps_its_port(no_raw_socket, mock_clock):
    other, port = server()

    async def stop():
        await wait_all_tasks_blocked()
        other.close()
        mock_clock.jump(sockets.SETTLE_SECONDS)

    async with trio.open_nursery() as nursery:
        nursery.start_soon(stop)
        with pytest.raises(ConfigError, match=WAITING):
            await open_dhcp(port, PortReservation(None))


async def test_another_provd_is_not_remembered_even_before_it_allows_sharing(mock_clock):
    other, port = server()
    reservation = PortReservation(None)

    async def allow_sharing():
        await wait_all_tasks_blocked()
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        mock_clock.jump(sockets.SETTLE_SECONDS)

    with other:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(allow_sharing)
            assert await sharing(port, reservation) is Sharing.BROADCASTS
    first, mode = await open_dhcp(port, reservation)
    with closing(first):
        assert (mode, await sharing(port, reservation)) == (Sharing.ALONE, Sharing.BROADCASTS)
    assert not reservation.exists


async def test_a_record_that_cannot_be_written_holds_and_is_written_later(tmp_path, no_raw_socket, caplog):
    reservation = PortReservation(tmp_path / "state")
    other, port = server()
    with other:
        with pytest.raises(ConfigError, match="is used exclusively"):
            await open_dhcp(port, reservation)
        assert reservation.exists
        assert "cannot write" in caplog.text
        (tmp_path / "state").mkdir()
        with pytest.raises(ConfigError, match="is used exclusively"):
            await open_dhcp(port, reservation)
    assert PortReservation(tmp_path / "state").exists


@needs_namespaces
@needs("dnsmasq", "setpriv")
async def test_dnsmasq_keeps_its_port_until_the_owner_says_that_it_is_gone(tmp_path):
    config = tmp_path / "provisioning.yaml"
    config.write_text("pxe: {enabled: true, interface: eth0, subnet: 192.0.2.0/24}")
    environ = {
        **os.environ,
        "PYTHONPATH": str(Path(udp.__file__).parents[3]),
        "PROVD_CONFIG": str(config),
        "STATE_DIRECTORY": str(tmp_path / "state"),
        "RUNTIME_DIRECTORY": str(tmp_path / "run"),
    }
    log = tmp_path / "provd.log"

    async def run(command):
        words = own.command(sys.executable, "-m", *command.split())
        return await trio.run_process(
            words, env=environ, capture_stdout=True, capture_stderr=True, check=False
        )

    @asynccontextmanager
    async def provd(*, raw=False):
        without = () if raw else ("setpriv", "--bounding-set=-net_raw", "--inh-caps=-net_raw")
        log.unlink(missing_ok=True)
        async with own.process(
            *without, sys.executable, "-m", "provd", "serve", log=log, env=environ
        ) as daemon:
            await appears(daemon, log, "web interface at")
            yield lambda pattern: appears(daemon, log, pattern)

    @asynccontextmanager
    async def dnsmasq(*options):
        own_log = tmp_path / "dnsmasq.log"
        own_log.unlink(missing_ok=True)
        async with own.process(
            "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--port=0",
            "--interface=eth0", "--dhcp-range=192.0.2.100,192.0.2.200,1h", "--pid-file=", "--leasefile-ro",
            "--no-ping", "--log-facility=-", *options, log=own_log,
        ) as process:  # fmt: skip
            await appears(process, own_log, "DHCP, IP range")
            yield

    async def receive_pxe_offer():
        with trio.socket.from_stdlib_socket(lan.udp(interface="br0", port=68)) as machine:
            xid, architecture = next(iter(TRANSACTIONS.items()))
            await machine.sendto(build_discover(architecture, xid), ("255.255.255.255", 67))
            with trio.fail_after(TIMEOUT):
                while b"PXEClient" not in (offer := await machine.recv(1500)):
                    pass
            assert parse_offer(offer)

    async def alerts():
        return (await run("provd attention list")).stdout.decode()

    with namespaces("provd", "lan") as (own, lan):
        bridge(lan, "br0", "192.0.2.1/24")
        plug(own, "eth0", lan, "br0", "192.0.2.5/24")
        async with dnsmasq("--bind-interfaces"), provd() as logged:
            await logged("shared with another DHCP server")
        assert not PortReservation(tmp_path / "state").exists

        async with AsyncExitStack() as first_dnsmasq:
            await first_dnsmasq.enter_async_context(dnsmasq())
            async with provd() as logged:
                await logged("is used exclusively")
                assert b"still used exclusively" in (await run("provd settings forget-dhcp-server")).stderr
                await first_dnsmasq.aclose()
                await logged("leaves UDP port 67 free")
                async with dnsmasq():
                    pass

        async with provd(raw=True) as logged:
            await logged("raw socket")
            async with dnsmasq():
                await receive_pxe_offer()

        async with provd() as logged:
            await logged("leaves UDP port 67 free")
            async with dnsmasq("--bind-interfaces"):
                await logged("shared with another DHCP server")
                await receive_pxe_offer()
                assert "dhcp_server" not in await alerts()

        async with provd() as logged:
            await logged("leaves UDP port 67 free")
            assert "dhcp_server" in await alerts()
            status = " ".join((await run("provd status")).stdout.decode().split())

            assert (await run(re.search(r"If it is gone, run `(.*?)`", status)[1])).returncode == 0
            await logged(r"UDP port 67 \(exclusive\)")
            await receive_pxe_offer()
            assert "dhcp_server" not in await alerts()
    assert not PortReservation(tmp_path / "state").exists
