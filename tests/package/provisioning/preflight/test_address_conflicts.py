"""A host takes no address that another machine has."""

from ipaddress import ip_address, ip_network
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from package.provisioning.preflight.rebuild_facts import GOOD, with_facts
from provd.domain.guests.infrastructure_guests import (
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.domain.hosts import Mac
from provd.provisioning.preflight import address_conflicts
from provd.provisioning.preflight.checks.joining.identity import address_in_use
from support.fake_root import FakeRoot
from support.namespaces import bridge, namespaces, needs_namespaces

OWN = Mac("02:00:00:00:00:01")
OTHER = Mac("02:00:00:00:00:02")
SERVERS = InfrastructureGuests(
    services=(Service(role=InfrastructureRole.STORAGE, host="nas", resolved=frozenset({"192.0.2.50"})),),
    candidates={
        100: KnownGuest(vmid=100, configured=frozenset({"192.0.2.100"}), reported=frozenset({"192.0.2.99"})),
        101: KnownGuest(vmid=101, configured=frozenset({str(OWN)}), reported=frozenset({"192.0.2.101"})),
    },
)
IP = f"""case "$*" in
    "route get 192.0.2."*) echo "$3 dev vmbr0";;
    route*) echo "$3 via 192.0.2.1 dev vmbr0";;
    *) printf '192.0.2.%s\\n' "7 dev a lladdr {OTHER} STALE" "8 dev a lladdr {OWN} DELAY" "9 dev a FAILED";;
esac"""


@pytest.mark.parametrize(
    ("address", "expected"),
    [
        ("192.0.2.5", ("blocked", True, "of provd")),
        ("192.0.2.100", ("blocked", True, "guest 100")),
        ("192.0.2.99", ("blocked", False, "guest 100")),
        ("192.0.2.50", ("blocked", False, "storage server")),
        ("192.0.2.7", ("blocked", False, str(OTHER))),
        ("198.51.100.7", ("blocked", False, str(OTHER))),
        ("203.0.113.7", ("warning", False, "could not look")),
        *((free, None) for free in ("192.0.2.8", "192.0.2.9", "192.0.2.70", "192.0.2.101", "198.51.100.8")),
    ],
)
async def test_the_record_a_node_or_provd_itself_finds_the_other_machine(
    tmp_path, monkeypatch, address, expected
):
    node = FakeRoot(tmp_path)
    node.program("ip", IP)
    node.program("ping", "exit 1")
    monkeypatch.setattr(address_conflicts, "listening", AsyncMock())
    config = SimpleNamespace(
        server=SimpleNamespace(public_url="http://192.0.2.5:8080"),
        pxe=SimpleNamespace(enabled=True, lan=("eth0", ip_network("198.51.100.0/24"))),
        proxmox=SimpleNamespace(api_port=8006),
    )
    admin = SimpleNamespace(infrastructure_guests=SERVERS, run=node.run)
    arp = {ip_address("198.51.100.7"): OTHER}
    found = await address_conflicts.AddressConflicts(config, admin, arp.get).find(
        ip_address(address), {OWN}, ask_node=True
    )
    if expected is None:
        assert found is None
    else:
        check = address_in_use(with_facts(GOOD, address_conflicts=(found,)))
        assert check.result == expected[0]
        assert check.final == expected[1]
        assert expected[2] in check.message


@needs_namespaces
def test_the_node_that_looks_can_have_the_address_itself():
    with namespaces("node") as (node,):
        bridge(node, "vmbr0", "192.0.2.5/24")
        node.ip("link", "set", "vmbr0", "address", str(OTHER))
        answer = node.run("sh", "-c", address_conflicts.probe_command(ip_address("192.0.2.5")))
    assert address_conflicts.parse_answer(answer) == [OTHER]
