"""The MAC and IP addresses of this machine."""

import socket
from ipaddress import ip_address
from pathlib import Path

import psutil
import pytest

from provd.system import own_machine
from provd.system.own_machine import is_own, own_macs


def test_reads_the_real_addresses_of_bonded_cards(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """In a bond, all cards show the same address. Loopback has none."""
    monkeypatch.setattr(own_machine, "SYS_NET", tmp_path)
    for name, content in {
        "lo/address": "00:00:00:00:00:00",
        "tun0/address": "",
        "eno1/address": "02:00:00:00:00:01",
        "eno2/address": "02:00:00:00:00:01",
        "eno2/bonding_slave/perm_hwaddr": "02:00:00:00:00:0A",
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{content}\n")
    assert own_macs() == {"02:00:00:00:00:01", "02:00:00:00:00:0a"}


def test_recognizes_own_addresses() -> None:
    """Loopback addresses belong to every machine."""
    mine = [
        address.address
        for addresses in psutil.net_if_addrs().values()
        for address in addresses
        if address.family == socket.AF_INET
    ]
    for text in mine:
        assert is_own(ip_address(text)) is not ip_address(text).is_loopback
    for text in ("127.0.0.1", "::1", "0.0.0.0", "192.0.2.1", "2001:db8::1"):
        assert not is_own(ip_address(text))
