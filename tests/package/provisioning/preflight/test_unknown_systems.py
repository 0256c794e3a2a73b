"""A registered machine that runs a Proxmox system of its own is noticed."""

from ipaddress import IPv4Address, IPv6Address
from types import SimpleNamespace

import trio

from provd.domain.hosts import HostOptions, Mac
from provd.provisioning.preflight.unknown_systems import UnknownSystems, link_local

MAC = Mac.parse("bc:24:11:0a:0b:0c")


def test_derives_the_link_local_address_of_a_card():
    assert link_local(MAC) == IPv6Address("fe80::be24:11ff:fe0a:b0c")


async def test_finds_an_open_api_port_unless_the_address_belongs_to_another_node():
    [listener] = await trio.open_tcp_listeners(0, host="127.0.0.9")
    async with listener:
        proxmox = SimpleNamespace(api_port=listener.socket.getsockname()[1])
        config = SimpleNamespace(pxe=SimpleNamespace(enabled=False), proxmox=proxmox)
        outsiders = UnknownSystems(config, lambda _: [IPv4Address("127.0.0.8"), IPv4Address("127.0.0.9")])
        host = SimpleNamespace(mac=MAC, options=HostOptions())
        assert await outsiders.find(host, ()) == "127.0.0.9"
        assert await outsiders.find(host, ["127.0.0.9"]) == ""
