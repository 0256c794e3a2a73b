"""Which address the installer keeps, and when that is proven."""

from ipaddress import ip_address, ip_interface

import pytest

from provd.domain.hosts import Mac, StaticAddress
from provd.provisioning.callbacks.lease_check import find_lease

NIC, SECOND, PROXY = (Mac.parse(f"02:00:00:00:00:0{number}") for number in (1, 2, 3))
ROUTER = ip_address("10.0.0.1")
LIVE = StaticAddress(cidr=ip_interface("10.0.0.40/24"), gateway=ROUTER, dns=ROUTER)


@pytest.mark.parametrize(
    ("sender", "sender_mac", "reported", "lease", "is_proven"),
    [
        pytest.param("10.0.0.40", NIC, None, "10.0.0.40", True, id="in provd's network"),
        pytest.param("10.0.0.41", NIC, LIVE, "10.0.0.41", True, id="a newer lease there"),
        pytest.param("10.0.0.40", None, LIVE, "10.0.0.40", True, id="routed"),
        pytest.param("10.0.0.41", None, LIVE, "10.0.0.41", False, id="routed, with another lease"),
        pytest.param("10.0.0.40", None, None, "10.0.0.40", False, id="routed, without a live system"),
        pytest.param("172.17.0.1", PROXY, LIVE, "10.0.0.40", True, id="NAT"),
        pytest.param("10.0.0.5", PROXY, LIVE, "10.0.0.40", True, id="a reverse proxy in a guest"),
        pytest.param("10.0.0.5", PROXY, None, "10.0.0.5", False, id="that proxy, without a live system"),
        pytest.param("10.0.0.41", SECOND, LIVE, "10.0.0.41", False, id="another card"),
    ],
)
def test_only_a_lease_of_the_management_card_is_proven(sender, sender_mac, reported, lease, is_proven):
    found = find_lease(ip_address(sender), sender_mac, reported, NIC, [NIC, SECOND])
    assert found == (ip_address(lease), is_proven)
