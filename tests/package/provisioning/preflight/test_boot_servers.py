"""Another server that answers PXE boots is a warning in the plan."""

import errno
from ipaddress import IPv4Address, IPv4Interface
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, WARNING, found, with_facts
from provd.baremetal.pxe.dhcp import probe
from provd.domain.baremetal.architectures import FIRMWARES
from provd.provisioning.preflight.other_boot_servers import FRESH_SECONDS, OtherBootServers

OWN = IPv4Interface("127.0.0.1/8")
OTHER = IPv4Address("198.51.100.9")
LEASE = probe.DhcpOffer(
    asked=FIRMWARES[7],
    server=OTHER,
    address=OTHER + 1,
    vendor_class="",
    vendor_options=b"",
    next_server=OTHER,
    server_name="",
    boot_file="",
)
PROXY = evolve(LEASE, address=None, vendor_class="PXEClient")


@pytest.fixture
def ask(monkeypatch):
    monkeypatch.setattr(probe, "ask", AsyncMock(return_value=[]))
    return probe.ask


def search(address=OWN, *, is_confirmed=True):
    config = SimpleNamespace(network_confirmed=is_confirmed, pxe=SimpleNamespace(interface="lo"))
    return OtherBootServers(config, SimpleNamespace(address=address))


def server(offer, source=OTHER):
    return probe.DhcpServer(source=source, mac="", offers=[offer])


@pytest.mark.parametrize(
    ("reply", "words"),
    [
        ([server(PROXY)], f"{OTHER} is another proxy-DHCP server"),
        ([server(evolve(LEASE, boot_file="netboot.xyz.efi"))], "netboot.xyz.efi"),
        ([server(evolve(LEASE, vendor_class="PXEClient"))], "option 60"),
        (OSError(errno.EACCES, "Permission denied"), "could not search"),
    ],
)
async def test_warns_of_another_server_and_of_a_failed_search(ask, reply, words):
    ask.side_effect = [reply]
    check = found(with_facts(GOOD, other_boot_servers=await search().find()), "boot servers")
    assert check.result == WARNING
    assert words in check.message


async def test_provd_and_a_router_that_names_no_other_file_are_no_finding(ask):
    to_provd = evolve(LEASE, next_server=OWN.ip, boot_file="snponly.efi")
    ask.return_value = [server(LEASE), server(to_provd), server(PROXY, OWN.ip)]
    assert await search().find() == []


async def test_sends_nothing_while_pxe_boot_is_off(ask):
    assert await search(None).find() == await search(is_confirmed=False).find() == ()
    ask.assert_not_called()


async def test_searches_once_a_minute(ask, mock_clock):
    servers = search()
    ask.side_effect = [[server(PROXY)], []]
    assert await servers.find() == await servers.find() != []
    mock_clock.jump(FRESH_SECONDS)
    assert await servers.find() == []
