"""Which versions a new system gets. This computer's apt plans on a database in a directory, and installs
nothing."""

import hashlib
import shutil
import subprocess

import pytest
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.cluster.versions import STATUS
from deploy.lab.machine import packages
from provd.domain.errors import ClusterFailed
from provd.domain.updates.versions import Lag, is_older, lags, may_lack_machine, newest
from provd.host_os.apt import commands, version_cap
from provd.host_os.apt.checks import check_updates
from provd.host_os.apt.replies import parse_updates
from provd.proxmox.read.node.versions import installed_command, parse_installed
from support.fake_root import FakeRoot

needs_apt = pytest.mark.skipif(shutil.which("apt-get") is None, reason="needs apt")

VERSIONS = st.from_regex(r"([01]:)?[019][019a.+~]{0,3}(-[019a+~]{1,3})?", fullmatch=True)
NAMES = ("pve-manager", "qemu-server", "zfsutils-linux", "libzfs")


def paragraph(name, version, more):
    """The two packages of ZFS have one source, and need each other in the same version."""
    more += "Source: zfs-linux\n" if "zfs" in name else ""
    more += f"Depends: libzfs (= {version})\n" if name == "zfsutils-linux" else ""
    return f"Package: {name}\nVersion: {version}\nArchitecture: all\nInstalled-Size: 1\n{more}\n"


def node_with_apt(directory, *, offered=("9.1", "9.2", "9.10"), installed="9.1", held="", pin="", more=()):
    """`more`: other offers, each with its name, version and further fields."""
    node = FakeRoot(directory)
    file = f"Filename: x.deb\nSize: 1\nSHA256: {'0' * 64}\n"
    index = "".join(paragraph(name, version, file) for name in NAMES for version in offered)
    index += "".join(paragraph(name, version, fields + file) for name, version, fields in more)
    node.put("mirror/Packages", index)
    digest = hashlib.sha256(index.encode()).hexdigest()
    node.put(
        "mirror/Release", f"Date: Wed, 01 Jan 2025 00:00:00 UTC\nSHA256:\n {digest} {len(index)} Packages\n"
    )
    node.put("etc/apt/sources.list", f"deb [trusted=yes] copy:{directory}/mirror ./\n")
    node.put("etc/apt/preferences.d/owner", pin)
    states = {name: f"Status: {'hold' if name == held else 'install'} ok installed\n" for name in NAMES}
    node.put("var/lib/dpkg/status", "".join(paragraph(name, installed, states[name]) for name in NAMES))
    for name in ("var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "etc/apt/apt.conf.d"):
        (directory / name).mkdir(parents=True)
    config = node.put(
        "apt.conf",
        f'Dir "{directory}/"; Dir::State::status "{directory}/var/lib/dpkg/status";\n'
        'Dir::Bin::dpkg "/bin/false"; APT::Sandbox::User "root";\n',
    )
    for name in ("apt-get", "apt-cache"):
        node.program(name, f'APT_CONFIG="{config}" exec {shutil.which(name)} "$@"\n')
    for name in ("dpkg", "systemctl"):
        node.program(name)
    packages.boot_kernel(directory)
    return node


async def plan_with_ceiling(node, wanted):
    await node.run(commands.read_command(refresh=True))
    own = parse_installed(await node.run(installed_command()))
    offers = version_cap.parse_offers((await node.run(version_cap.offers_command(wanted))).stdout)
    await node.run(
        version_cap.write_command(), version_cap.cap_preferences(wanted, offers, own.sources).encode()
    )
    return own, offers, parse_updates(await node.run(commands.read_command(refresh=False, limited=True)))


def pin_of(name, version):
    return f"Package: {name}\nPin: version {version}\nPin-Priority: 1001\n"


@needs_apt
@given(VERSIONS, VERSIONS)
def test_versions_are_ordered_as_by_dpkg(one, other):
    by_dpkg = subprocess.run(["dpkg", "--compare-versions", one, "lt", other], check=False)
    assert is_older(one, other) is (by_dpkg.returncode == 0)


def test_only_shared_packages_of_proxmox_can_be_behind():
    nodes = [
        {"qemu-server": "9.1.9", "ceph-fuse": "20.1", "proxmox-kernel-7.0": "7.0.6", "pve-manager": "9.1"},
        {"qemu-server": "9.1.10", "pve-manager": "9.0"},
    ]
    own = {"qemu-server": "9.1.9", "ceph-fuse": "19.2", "pve-manager": "9.2"}
    assert lags(own, newest(nodes)) == [Lag("qemu-server", "9.1.9", "9.1.10")]


@pytest.mark.parametrize(
    ("machine", "qemu_server", "expected"),
    [
        ("", "9.2", False),
        ("pc-i440fx-9.2+pve1", "9.2", False),
        ("pc-q35-10.1", "9.2", False),
        ("pc-q35-10.1+pve1", "9.1", False),
        ("pc-q35-10.1+pve1", "9.2", True),
        ("pc-q35-10.2", "9.1", True),
        ("virt-11.0", "9.1", True),
    ],
)
def test_a_pinned_machine_type_needs_its_qemu_and_its_revision(machine, qemu_server, expected):
    own = {"pve-qemu-kvm": "10.1.2-3", "qemu-server": "9.1"}
    assert (
        may_lack_machine(machine, own, {"pve-qemu-kvm": "11.0.0-1", "qemu-server": qemu_server}) is expected
    )


def test_the_headers_stop_at_the_version_of_their_kernel():
    offers = version_cap.OfferedVersions({"proxmox-kernel-7.0": ["7.0.8-1", "7.0.6-1"]}, frozenset())
    assert version_cap.cap_preferences({"proxmox-kernel-7.0": "7.0.6-1"}, offers, {}) == (
        "Package: proxmox-kernel-7.0 proxmox-headers-7.0\nPin: version 7.0.8-1\nPin-Priority: -1\n\n"
    )


async def test_a_system_without_a_list_of_packages_is_not_up_to_date(tmp_path):
    with pytest.raises(ClusterFailed):
        parse_installed(await FakeRoot(tmp_path).run(installed_command()))


@needs_apt
@pytest.mark.parametrize(
    ("system", "expected"),
    [
        ({}, dict.fromkeys(NAMES, "9.2")),
        ({"offered": ("9.1", "9.3", "9.10")}, dict.fromkeys(NAMES, "9.3")),
        ({"held": "pve-manager"}, dict.fromkeys(NAMES[1:], "9.2")),
        ({"pin": pin_of("pve-manager", "9.1")}, dict.fromkeys(NAMES[1:], "9.2")),
        ({"pin": pin_of("pve-manager", "9.10")}, dict.fromkeys(NAMES, "9.2") | {"pve-manager": "9.10"}),
    ],
)
async def test_apt_stops_at_the_clusters_versions_and_obeys_the_owner(tmp_path, system, expected):
    node = node_with_apt(tmp_path, **system)
    wanted = dict.fromkeys(NAMES[:3], "9.2")
    own, offers, found = await plan_with_ceiling(node, wanted)
    assert {package.name: package.new for package in found.packages} == expected
    assert found.apt_errors == ()
    assert bool(own.held) == ("held" in system)
    assert bool(offers.pinned) == ("pin" in system)


@needs_apt
@pytest.mark.parametrize(("theirs", "added"), [("6.14", []), ("6.17", ["6.17"]), ("7.0", ["7.0"])])
async def test_the_default_kernel_brings_no_series_that_the_nodes_lack(tmp_path, theirs, added):
    offers = [
        offer
        for kind in ("kernel", "headers")
        for number, series in enumerate(("6.14", "6.17", "7.0"))
        for offer in (
            (f"proxmox-default-{kind}", f"2.{number}", f"Depends: proxmox-{kind}-{series}\n"),
            (f"proxmox-{kind}-{series}", "1", ""),
        )
    ]
    node = node_with_apt(tmp_path, offered=("9.1",), more=offers)
    image = [
        paragraph(name, version, f"{fields}Status: install ok installed\n")
        for name, version, fields in offers
        if "6.14" in name + fields
    ]
    node.put(STATUS, node.read(STATUS) + "".join(image))
    _, _, found = await plan_with_ceiling(node, {"pve-manager": "9.1", f"proxmox-kernel-{theirs}": "1"})
    expected = {f"proxmox-{kind}-{series}" for kind in ("kernel", "headers") for series in added}
    assert {package.name for package in found.packages if not package.old} == expected
    assert found.apt_errors == ()


@needs_apt
async def test_a_pin_that_needs_a_downgrade_is_named_with_the_error_of_apt(tmp_path):
    node = node_with_apt(tmp_path, installed="9.2", pin=pin_of("qemu-server", "9.1"))
    found = parse_updates(await node.run(commands.read_command(refresh=True)))
    [check] = [update for update in check_updates("pve1", found) if update.name == "packages"]
    assert check.blocks is True
    assert "without --allow-downgrades" in check.message
    assert "A pin makes apt downgrade qemu-server 9.2 to 9.1" in check.advice
