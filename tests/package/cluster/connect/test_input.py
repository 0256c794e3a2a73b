"""What an operator enters to connect a cluster, and how provd finds a node's management card."""

import pytest

from provd.cluster.connect.address import parse_address
from provd.cluster.connect.login import respond
from provd.domain.baremetal.hardware import Link
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import Ticket
from provd.proxmox.read.node.management_nic import find_management_nic


@pytest.mark.parametrize(
    ("typed", "name"),
    [
        (" 192.168.1.11\n", "192.168.1.11"),
        ("192.168.1.11:8006", "192.168.1.11"),
        ("https://PVE1.lan:8006/#v1:0:18:4:::::::", "pve1.lan"),
        ("root@pve1", "pve1"),
        ("fd00::11", "fd00::11"),
        ("https://[fd00::11]:8006/", "fd00::11"),
    ],
)
def test_reads_an_address_as_people_paste_it(typed, name):
    assert parse_address(typed, 8006) == name


@pytest.mark.parametrize(
    "typed",
    ["", "https://", "pve 1", "pve1:443", "pve1:x", "[fd00::", "a..b", "a\0b", "192.168.1", "192.168.1.011"],
)
def test_refuses_what_is_no_address(typed):
    with pytest.raises(Invalid) as caught:
        parse_address(typed, 8006)
    assert caught.value.field == "address"


def challenge(kinds):
    """Proxmox VE escapes only the colons."""
    return Ticket(ticket=f"PVE:!tfa!{kinds.replace(':', '%3A')}:694D8A3C::c2ln", NeedTFA=True)


@pytest.mark.parametrize(
    ("kinds", "typed", "sent"),
    [
        ('{"totp":true}', "012 345", "totp:012345"),
        ('{"totp":true,"recovery":[0,3]}', "0A1B-2c3d-4e5f-6a7b ", "recovery:0a1b-2c3d-4e5f-6a7b"),
        ('{"yubico":true}', "c" * 44, f"yubico:{'c' * 44}"),
        ("another form", "123456", "totp:123456"),
    ],
)
def test_tells_the_kind_of_a_second_factor_from_its_form(kinds, typed, sent):
    assert respond(challenge(kinds), Secret(typed)).reveal() == sent


@pytest.mark.parametrize(
    ("kinds", "typed", "advice"),
    [
        ('{"totp":true}', "12345", "authenticator app"),
        ('{"webauthn":{"publicKey":{}},"recovery":[1]}', "123456", "Enter a recovery key"),
        ('{"webauthn":{"publicKey":{}},"recovery":[]}', "123456", "Add TOTP"),
    ],
)
def test_sends_no_code_that_would_count_as_a_failure(kinds, typed, advice):
    with pytest.raises(Invalid, match=advice):
        respond(challenge(kinds), Secret(typed))


CARDS = [Link(name, Mac(f"02:00:00:00:00:0{n}")) for n, name in enumerate(("eno1", "eno2", "nic2"))]
STORAGE = {"iface": "vmbr1", "bridge_ports": "eno1", "address": "10.9.0.1"}


@pytest.mark.parametrize(
    ("interfaces", "name"),
    [
        ([{"iface": "vmbr0", "gateway": "10.0.0.254", "bridge_ports": "eno2"}], "eno2"),
        ([{"iface": "vmbr0", "address": "10.0.0.1", "bridge_ports": "eno2.20"}], "eno2"),
        (
            [
                {"iface": "vmbr0.20", "gateway": "10.0.0.254"},
                {"iface": "vmbr0", "bridge_ports": "bond0"},
                {"iface": "bond0", "slaves": "eno2 nic2", "bond-primary": "nic2"},
            ],
            "nic2",
        ),
        (
            [
                {"iface": "mgmt", "gateway": "10.0.0.254", "ovs_bridge": "vmbr0"},
                {"iface": "vmbr0", "ovs_ports": "mgmt eno2"},
            ],
            "eno2",
        ),
        (
            [
                {"iface": "vmbr0", "gateway": "10.0.0.254", "bridge_ports": "enp3s0"},
                {"iface": "enp3s0", "altnames": ["nic2"]},
            ],
            "nic2",
        ),
        ([], None),
    ],
)
def test_the_management_card_is_the_one_below_the_gateway(interfaces, name):
    card = find_management_nic([STORAGE, *interfaces], CARDS, "10.0.0.1")
    assert (card and card.name) == name
