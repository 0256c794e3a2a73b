"""Network changes on a host in a network namespace, made by the real ifupdown2."""

import re
from collections.abc import Iterator
from ipaddress import ip_address, ip_interface
from pathlib import Path
from shlex import quote

import pytest
import trio
from attrs import frozen

from provd.domain.errors import Invalid, ProfileFailed
from provd.domain.provisioning.network import (
    Interface,
    Management,
    address_in,
    find_management,
    interfaces_file,
    link_addresses,
)
from provd.domain.provisioning.profile import Profile
from provd.domain.text.input_parser import InputErrors, new_parser, parse, show_path
from provd.host_os.network import NETWORK_IN_USE, check_network, set_up_network
from provd.store.host_options import PARSER
from provd.system.ssh.ssh_client import Completed
from support.debian_packages import files_of
from support.fake_root import FakeRoot
from support.namespaces import Namespace, bridge, namespaces, needs_namespaces, plug
from support.timeouts import TIMEOUT

INSTALLED = """\
auto lo
iface lo inet loopback

iface enp1s0 inet manual

auto vmbr0
iface vmbr0 inet static
	address 10.9.0.21/24
	gateway 10.9.0.1
	bridge-ports enp1s0
	bridge-stp off
	bridge-fd 0

iface enp2s0 inet manual


source /etc/network/interfaces.d/*
"""
MANAGEMENT = Management(ip_interface("10.9.0.21/24"), ip_address("10.9.0.1"))


def network(*interfaces: dict[str, object]) -> tuple[Interface, ...]:
    found = PARSER.structure({"network": list(interfaces)}, Profile).network
    assert found is not None
    return found


VMBR0 = {"name": "vmbr0", "address": "management", "bridge_ports": ["enp1s0"]}


@frozen
class Host:
    files: FakeRoot
    inside: Namespace
    lan: Namespace

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        """Like SSH: it waits until the host can be reached."""
        with trio.fail_after(TIMEOUT):
            while not await self.reachable():
                await trio.sleep(0.1)
        done = await trio.run_process(
            self.inside.command("sh", "-c", command),
            stdin=stdin,
            capture_stdout=True,
            capture_stderr=True,
            check=False,
            env={
                "PROVD_ROOT": str(self.files.root),
                "PATH": f"{self.files.root}/usr/local/bin:/usr/bin:/bin:/sbin",
            },
        )
        return Completed(done.returncode, done.stdout.decode(), done.stderr.decode())

    async def reachable(self) -> bool:
        """It refuses a connection from the LAN, because nothing listens there."""
        with self.lan.entered():
            probe = trio.socket.socket()
        with probe, trio.move_on_after(0.5):
            try:
                await probe.connect(("10.9.0.21", 22))
            except ConnectionRefusedError:
                return True
            except OSError:
                return False
        return False


@pytest.fixture
def host(tmp_path: Path) -> Iterator[Host]:
    """Installed, with two network cards in one LAN."""
    files = FakeRoot(tmp_path)
    files.put("etc/network/interfaces", INSTALLED)
    files.put(
        "etc/network/ifupdown2.conf",
        f"template_enable=0\naddon_scripts_support=0\nstate_dir={tmp_path}/state\n"
        f"default_interfaces_configfile={tmp_path}/etc/network/interfaces\n",
    )
    (tmp_path / "run").mkdir()
    runner = Path(__file__).with_name("run_ifupdown2.py")
    # Installed, it would replace the network configuration of this computer.
    package = files_of("ifupdown2")
    command = ["/usr/bin/python3", "-E", str(runner), str(package), str(tmp_path), "ifreload"]
    files.put("usr/local/bin/ifreload", f'#!/bin/sh\nexec {" ".join(map(quote, command))} "$@"\n', 0o755)
    with namespaces("host", "lan") as (inside, lan):
        bridge(lan, "switch", "10.9.0.1/24")
        for card in ("enp1s0", "enp2s0"):
            plug(inside, card, lan, "switch")
        inside.run(str(tmp_path / "usr/local/bin/ifreload"), "-a")
        yield Host(files, inside, lan)


@needs_namespaces
async def test_a_network_that_works_stays(host: Host) -> None:
    """The address for the second corosync link is up. The second time, nothing changes."""
    wanted = network(VMBR0, {"name": "enp2s0", "address": "10.9.50.0/24", "mtu": 9000, "corosync_link": True})
    assert await set_up_network(host.run, wanted) == "vmbr0, enp2s0"
    assert "10.9.50.21/24" in host.inside.ip("-o", "address", "show", "enp2s0")
    assert "mtu 9000" in host.inside.ip("link", "show", "enp2s0")
    assert "address 10.9.50.21/24" in host.files.read("etc/network/interfaces")
    assert await set_up_network(host.run, wanted) == ""


@needs_namespaces
@pytest.mark.parametrize(
    ("interfaces", "problem"),
    [
        ([VMBR0 | {"bridge_ports": []}], "could not reach the host"),
        ([VMBR0, {"name": "enp9s0", "address": "10.9.50.0/24"}], 'Device "enp9s0" does not exist'),
    ],
)
async def test_a_network_that_fails_is_taken_back(
    host: Host, interfaces: list[dict[str, object]], problem: str
) -> None:
    """By the host itself. On disk, the old one stays."""
    with pytest.raises(ProfileFailed, match=problem):
        await set_up_network(host.run, network(*interfaces), seconds=2)
    assert await host.reachable()
    assert host.files.read("etc/network/interfaces") == INSTALLED
    assert "vmbr0" in host.files.read("etc/network/interfaces.provd-rejected")


@needs_namespaces
async def test_ifreload_can_fail_once(host: Host) -> None:
    """On a busy host it can use the index of the old bridge for the new one, which then has no address."""
    ifreload = host.files.root / "usr/local/bin/ifreload"
    ifreload.rename(ifreload.with_name("ifreload.real"))
    failed = host.files.root / "failed"
    host.files.put(
        "usr/local/bin/ifreload",
        f"""#!/bin/sh
        ifreload.real "$@" && [ -e {failed} ] && exit
        ip address flush dev vmbr0
        touch {failed}
        echo "error: netlink: vmbr0: cannot add address: operation failed with 'No such device' (19)" >&2
        exit 1
        """,
        0o755,
    )
    wanted = network(VMBR0, {"name": "enp2s0", "address": "10.9.50.0/24"})
    assert await set_up_network(host.run, wanted) == "vmbr0, enp2s0"
    assert "10.9.0.21/24" in host.inside.ip("-o", "address", "show", "vmbr0")


def test_writes_what_proxmox_ve_reads() -> None:
    """Bond, VLAN-aware bridge, VLAN and MTU, which this kernel may not have."""
    interfaces = network(
        {"name": "bond0", "bond_slaves": ["enp1s0", "enp2s0"], "bond_mode": "802.3ad"},
        VMBR0 | {"bridge_ports": ["bond0"], "bridge_vlan_aware": True, "mtu": 9000},
        {"name": "vmbr0.40", "address": "fd00:40::/64", "mtu": 1500, "corosync_link": True},
    )
    text = interfaces_file(interfaces, MANAGEMENT)
    assert text == Path(__file__).with_name("interfaces").read_text()
    assert find_management(text) == find_management(INSTALLED) == MANAGEMENT
    assert link_addresses(interfaces, MANAGEMENT) == (ip_address("fd00:40::15"),)


def test_a_host_has_the_same_number_in_every_network() -> None:
    """If the network is large enough. A complete address stays as it is."""
    for wanted, found in {
        "10.0.40.0/24": "10.0.40.21/24",
        "10.0.40.32/27": "10.0.40.53/27",
        "10.0.40.7/24": "10.0.40.7/24",
        "10.0.40.7/32": "10.0.40.7/32",
    }.items():
        assert str(address_in(ip_interface(wanted), MANAGEMENT)) == found
    with pytest.raises(Invalid, match="has no address with the number 21"):
        address_in(ip_interface("10.0.40.0/28"), MANAGEMENT)


@pytest.mark.parametrize(
    ("interfaces", "problem"),
    [
        ([VMBR0 | {"address": "10.0.0.1/24"}], "network: needs one interface with the address management"),
        ([VMBR0, VMBR0], "network[0].name: vmbr0 is in the list twice"),
        ([VMBR0 | {"bridge_ports": ["bond0"]}], "network[0]: needs bond0, which is not in the list"),
        (
            [VMBR0, {"name": "vmbr1", "bridge_ports": ["enp1s0"]}],
            "network[1]: needs enp1s0, which belongs to vmbr0",
        ),
        (
            [VMBR0, {"name": "enp1s0", "address": "10.0.0.0/24"}],
            "network[0]: needs enp1s0, which has an address",
        ),
        ([VMBR0, {"name": "vmbr0.5", "mtu": 9000}], "network[1].mtu: is larger than the MTU of vmbr0"),
        ([{"name": "eno1", "bridge_ports": []}], "network[0].bridge_ports: are for bridges"),
        ([{"name": "bond0", "bond_slaves": ["eno1"]}], "network[0].bond_mode: is for bonds, which need one"),
        ([{"name": "vmbr0.5000"}], "network[0].name: 'vmbr0.5000' is not the name of an interface"),
        (
            [VMBR0 | {"bridge_vids": "5-2", "bridge_vlan_aware": True}],
            "network[0].bridge_vids: '5-2' is not a list",
        ),
    ],
)
def test_rejects_a_network_that_cannot_work(interfaces: list[dict[str, object]], problem: str) -> None:
    with pytest.raises(InputErrors) as caught:
        parse(Profile, {"network": interfaces}, new_parser(strict=True))
    assert problem in [f"{show_path(path)}: {reason}"[: len(problem)] for path, reason in caught.value.found]


@needs_namespaces
async def test_a_network_that_the_cluster_needs_is_only_compared(host: Host) -> None:
    wanted = network(VMBR0, {"name": "enp2s0", "address": "10.9.50.0/24"})
    before = host.files.read("etc/network/interfaces")
    with pytest.raises(ProfileFailed, match=re.escape(NETWORK_IN_USE)):
        await check_network(host.run, wanted)
    assert host.files.read("etc/network/interfaces") == before
    await set_up_network(host.run, wanted)
    assert await check_network(host.run, wanted) == ""
