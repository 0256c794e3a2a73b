"""Settings of a running node as the options of its host."""

from pathlib import Path

import pytest

from provd.domain.errors import ProfileFailed
from provd.domain.hosts import Discovery, HostOptions
from provd.domain.provisioning.network import find_management, interfaces_file
from provd.domain.provisioning.profile import Profile, Repositories
from provd.host_os.profile.current_settings import read_current_settings
from support.fake_root import FakeRoot

INTERFACES = Path(__file__).with_name("interfaces").read_text()


@pytest.fixture
def host(tmp_path: Path) -> FakeRoot:
    host = FakeRoot(tmp_path)
    host.put("etc/network/interfaces", INTERFACES)
    host.put("etc/resolv.conf", "search lab.example\nnameserver 10.9.0.53\n")
    host.put("etc/chrony/chrony.conf", "pool 2.debian.pool.ntp.org iburst\nserver ntp.lab.example iburst\n")
    host.put("proc/cmdline", "BOOT_IMAGE=/boot/vmlinuz root=/dev/mapper/pve-root ro quiet nosmt\n")
    host.put("etc/apt/sources.list.d/pve.sources", "Components: pve-no-subscription\n")
    return host


async def read(host: FakeRoot, options: HostOptions) -> tuple[HostOptions, list[str]]:
    present = await read_current_settings(host.run, options)
    return present.options, list(present.problems)


async def test_a_rebuild_restores_the_present_settings(host: FakeRoot) -> None:
    """The network file that provd writes is the one that it has read. Other options stay."""
    before = HostOptions(discovery=Discovery.OFF, profile=Profile(packages=("htop",), dns=()))
    options, problems = await read(host, before)
    assert problems == []
    assert options.discovery is Discovery.OFF
    assert options.address is not None
    assert str(options.address.cidr) == "10.9.0.21/24"
    assert str(options.address.dns) == "10.9.0.53"
    profile = options.profile
    assert profile is not None
    assert interfaces_file(profile.network or (), find_management(INTERFACES)) == INTERFACES
    assert profile.packages == ("htop",)
    assert profile.kernel_arguments == ("nosmt",)
    assert profile.ntp == ("ntp.lab.example",)
    assert profile.repositories == Repositories.NO_SUBSCRIPTION


async def test_names_what_a_profile_cannot_have(host: FakeRoot) -> None:
    host.put("etc/network/interfaces", INTERFACES.replace("-fd 0\n", "-fd 0\n\tpost-up ip rule\n"))
    assert (await read(host, HostOptions()))[1] == ["vmbr0: post-up ip rule"]
    host.put("etc/network/interfaces", "")
    with pytest.raises(ProfileFailed, match="no interface in /etc/network/interfaces"):
        await read(host, HostOptions())


@pytest.mark.parametrize(
    ("udev", "name"),
    [
        ("ID_NET_NAME_PATH=enp2s0", "enp2s0"),
        ("ID_NET_NAME_PATH=enp2s0 ID_NET_NAME_ONBOARD=eno1", "eno1"),
        ("ID_BUS=usb ID_NET_NAME_PATH=enp0s2u1 ID_NET_NAME_MAC=enx020000000003", "enx020000000003"),
    ],
)
async def test_a_pinned_name_becomes_that_of_a_new_installation(host, udev, name):
    host.put("sys/class/net/nic0/device", "")
    host.put("sys/class/net/nic0/address", "02:00:00:00:00:03\n")
    host.program("udevadm", f"printf '%s\\n' {udev}")
    bridge = "iface vmbr0 inet static\n address 10.9.0.21/24\n gateway 10.9.0.1\n bridge-ports nic0\n"
    host.put("etc/network/interfaces", f"# --- storage ---\n{bridge}")
    present = await read_current_settings(host.run, HostOptions())
    assert present.options.profile.network[0].bridge_ports == (name,)
    assert name in present.management_ports


@pytest.mark.parametrize(
    ("lines", "named"),
    [
        ("iface vmbr0 inet6 static\n address 2001:db8::3/64", "2001:db8::3/64"),
        ("iface vmbr1 inet manual\npost-up iptables -j MASQUERADE", "MASQUERADE"),
        ("iface eno2 inet dhcp", "eno2: dhcp"),
        ("source interfaces.d/*", "/etc/network/interfaces.d/mesh"),
        ("", "netmask"),
    ],
)
async def test_adopts_no_network_that_would_lose_a_line(host, lines, named):
    address = "10.9.0.21/24" if lines else "10.9.0.21\n netmask 255.255.255.0"
    bridge = f"iface vmbr0 inet static\n address {address}\n gateway 10.9.0.1\n bridge-ports eno1\n"
    host.put("etc/network/interfaces", f"{bridge}{lines}\n")
    host.put("etc/network/interfaces.d/mesh", "iface eno3 inet manual\n")
    options, problems = await read(host, HostOptions())
    assert named in " ".join(problems)
    assert str(options.address.cidr) == "10.9.0.21/24"
    assert options.profile.network is None


@pytest.mark.parametrize(
    ("server", "first"),
    [("100.100.100.100", "10.9.0.53"), ("127.0.0.1", "10.9.0.1"), ("10.6.0.1", "10.9.0.1")],
)
async def test_the_installer_gets_a_name_server_that_needs_no_service(host, server, first):
    host.put("etc/resolv.conf", f"nameserver {server}\n")
    host.put("etc/resolv.pre-tailscale-backup.conf", "nameserver 10.9.0.53\n")
    host.put("sys/class/net/wg0/type", "65534\n")
    host.program("ip", 'case "$*" in *10.6.0.1) echo "10.6.0.1 dev wg0 src 10.6.0.2";; esac')
    options, _ = await read(host, HostOptions())
    assert str(options.address.dns) == first
    assert options.profile.dns is None
