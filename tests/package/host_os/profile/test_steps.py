"""The scripts that set up a host, run by a shell in a directory with the files of Proxmox VE 9."""

import re
import shutil
import subprocess
from ipaddress import ip_address, ip_interface
from pathlib import Path

import pytest
from attrs import evolve

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.network import Interface, Management, Special, interfaces_file
from provd.domain.provisioning.profile import Acme, EarlierProfiles, Profile, Repositories
from provd.host_os.profile.steps import network_step, steps_of
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

KEYRING = "Signed-By: /usr/share/keyrings/proxmox-archive-keyring.gpg\n"
ADDRESS = "Types: deb\nURIs: https://enterprise.proxmox.com/debian"
PVE = f"{ADDRESS}/pve\nSuites: trixie\nComponents: pve-enterprise\n"
CEPH = f"{ADDRESS}/ceph-squid\nSuites: trixie\nComponents: enterprise\n"
DEBIAN = "Types: deb\nURIs: http://deb.debian.org/debian/\nSuites: trixie\nComponents: main\n"
SOURCES = "etc/apt/sources.list.d"
FREE = {
    "http://download.proxmox.com/debian/pve/dists/trixie/pve-no-subscription",
    "http://download.proxmox.com/debian/ceph-squid/dists/trixie/no-subscription",
}
ENTERPRISE = {
    "https://enterprise.proxmox.com/debian/pve/dists/trixie/pve-enterprise",
    "https://enterprise.proxmox.com/debian/ceph-squid/dists/trixie/enterprise",
}


@pytest.fixture
def host(tmp_path: Path) -> FakeRoot:
    host = FakeRoot(tmp_path)
    for name, text in {"pve-enterprise": PVE, "ceph": CEPH, "debian": DEBIAN}.items():
        host.put(f"{SOURCES}/{name}.sources", text + KEYRING)
    host.put("proc/cmdline", "BOOT_IMAGE=/boot/vmlinuz root=/dev/mapper/pve-root ro quiet\n")
    host.put("etc/kernel/cmdline", "root=ZFS=rpool/ROOT/pve-1 boot=zfs quiet\n")
    host.put("proc/mounts", "")
    for program in ("apt-get", "update-grub", "proxmox-boot-tool", "systemctl", "zpool"):
        host.program(program)
    return host


async def apply(host: FakeRoot, profile: Profile, **known) -> list[str]:
    """What each step changed. It has found that drift before. Taken again, it changes nothing."""

    async def run(command: str, stdin: bytes = b"") -> Completed:
        done = await host.run(command, stdin)
        assert done.exit_status or not done.stderr
        return done

    changes = []
    for step in steps_of(profile, EarlierProfiles(**known)):
        files = host.files("run/calls")
        drift = await step.compare(run)
        assert host.files("run/calls") == files
        if change := await step.take(run):
            changes.append(change)
        assert bool(drift) == bool(change)
        files = host.files("run/calls")
        assert await step.compare(run) == []
        assert await step.take(run) == ""
        assert host.files("run/calls") == files
    return changes


def repositories(host: FakeRoot) -> set[str]:
    """Those of Proxmox from which the real apt would load its lists."""
    parts = ["-o", f"Dir::Etc::sourceparts={host.root / SOURCES}", "-o", "Dir::Etc::sourcelist=/dev/null"]
    shown = subprocess.run(
        ["apt-get", "update", "--print-uris", *parts], capture_output=True, text=True, check=True
    )
    assert not shown.stderr
    return set(re.findall(r"^'(\S+proxmox\S+)/binary-\S+/Packages", shown.stdout, re.MULTILINE))


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="needs apt")
async def test_repositories_without_and_with_a_subscription(host: FakeRoot) -> None:
    """Each repository of Proxmox has its counterpart, and the way back leaves the files as they were."""
    assert repositories(host) == ENTERPRISE
    before = host.files("run/calls")
    await apply(host, Profile(repositories=Repositories.NO_SUBSCRIPTION))
    assert repositories(host) == FREE
    await apply(host, Profile(repositories=Repositories.ENTERPRISE))
    assert {name: text.strip() for name, text in host.files("run/calls").items()} == {
        name: text.strip() for name, text in before.items()
    }


LINES = {
    "pve-enterprise": "https://enterprise.proxmox.com/debian/pve bookworm pve-enterprise\n",
    "ceph": "https://enterprise.proxmox.com/debian/ceph-squid bookworm enterprise\n",
}


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="needs apt")
@pytest.mark.parametrize("options", ["", "[arch=amd64 signed-by=/etc/apt/keyrings/pve.gpg] "])
async def test_repositories_of_release_8(host: FakeRoot, options: str) -> None:
    host.put("etc/os-release", "VERSION_CODENAME=bookworm\n")
    for name, line in LINES.items():
        (host.root / SOURCES / f"{name}.sources").unlink()
        host.put(f"{SOURCES}/{name}.list", f"deb {options}{line}")
    host.put(f"{SOURCES}/off.list", "# deb " + LINES["ceph"].replace("squid", "quincy"))
    before = host.files("run/calls")
    await apply(host, Profile(repositories=Repositories.NO_SUBSCRIPTION))
    assert repositories(host) == {source.replace("trixie", "bookworm") for source in FREE}
    free = host.read(f"{SOURCES}/provd-no-subscription.sources")
    assert ("Signed-By: /etc/apt/keyrings/pve.gpg\n" in free) == bool(options)
    await apply(host, Profile(repositories=Repositories.ENTERPRISE))
    assert host.files("run/calls") == before


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="needs apt")
async def test_repositories_from_before_an_upgrade_stay_off(host: FakeRoot) -> None:
    host.put("etc/os-release", "VERSION_CODENAME=trixie\n")
    for name, line in LINES.items():
        host.put(f"{SOURCES}/{name}.list", f"#deb {line}")
    for wanted, expected in ((Repositories.NO_SUBSCRIPTION, FREE), (Repositories.ENTERPRISE, ENTERPRISE)):
        await apply(host, Profile(repositories=wanted))
        assert repositories(host) == expected


async def test_kernel_arguments_replace_those_of_the_last_profile(host: FakeRoot) -> None:
    """Others stay. provd restarts the host as long as the kernel runs without them."""
    await apply(host, Profile(kernel_arguments=("iommu=pt", "pcie_aspm=off")))
    await apply(host, Profile(kernel_arguments=("pcie_aspm=off", "nosmt")))
    assert host.read("etc/kernel/cmdline") == "root=ZFS=rpool/ROOT/pve-1 boot=zfs quiet pcie_aspm=off nosmt\n"
    grub = f'. "{host.root}/etc/default/grub.d/provd-profile.cfg"; echo "$GRUB_CMDLINE_LINUX_DEFAULT"'
    shown = await host.run(f"GRUB_CMDLINE_LINUX_DEFAULT=quiet; {grub}")
    assert shown.stdout == "quiet pcie_aspm=off nosmt\n"
    assert "run/provd-restart-wanted" in host.files()


async def test_a_removed_kernel_argument_does_not_stay_in_the_installers_file(host: FakeRoot) -> None:
    path = "etc/default/grub.d/installer.cfg"
    host.put(path, 'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX intel_iommu=off nomodeset iommu=off"\n')
    await apply(host, Profile(kernel_arguments=("iommu=off",)))
    await apply(host, Profile(kernel_arguments=("nosmt",)))
    assert host.read(path) == 'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX intel_iommu=off nomodeset"\n'


async def test_deleted_arguments_and_keys_go_and_those_of_the_owner_stay(host):
    host.put("etc/kernel/cmdline", "root=ZFS=rpool nosmt hugepages=4\n")
    host.put("root/.ssh/authorized_keys2", "ssh-ed25519 AAAA owner\n")
    before = host.files("run/")
    arguments = ("nosmt", "hugepagesz=1G", "hugepages=4", "hugepagesz=2M", "hugepages=4")
    await apply(host, Profile(kernel_arguments=arguments, ssh_keys=("ssh-ed25519 BBBB me",)))
    host.put("proc/cmdline", host.read("etc/kernel/cmdline"))
    (host.root / "run/provd-restart-wanted").unlink()

    assert len(await apply(host, Profile())) == 2

    assert host.files("run/", "proc/cmdline") | {"proc/cmdline": before["proc/cmdline"]} == before
    assert "the removal of the kernel argument hugepagesz=1G" in host.read("run/provd-restart-wanted")


@pytest.mark.parametrize(("recorded", "kept"), [({"nomodeset"}, ""), (set(), " nomodeset")])
async def test_the_file_of_an_earlier_release_is_the_profiles_only_by_its_record(host, recorded, kept):
    line = 'GRUB_CMDLINE_LINUX_DEFAULT="$GRUB_CMDLINE_LINUX_DEFAULT nomodeset"'
    host.put("etc/default/grub.d/provd-profile.cfg", f"# Added by provd: nomodeset\n{line}\n")
    host.put("etc/kernel/cmdline", "root=ZFS=rpool nomodeset\n")
    for profile in (Profile(), Profile(kernel_arguments=("nosmt",)), Profile()):
        await apply(host, profile, kernel_arguments=recorded)
        wanted = f"{kept}{' nosmt' if profile.kernel_arguments else ''}"
        grub = await host.run(
            "for f in etc/default/grub.d/*.cfg; do [ ! -e $f ] || . ./$f; done; "
            'echo "$GRUB_CMDLINE_LINUX_DEFAULT"'
        )
        assert (host.read("etc/kernel/cmdline"), grub.stdout) == (f"root=ZFS=rpool{wanted}\n", f"{wanted}\n")


@pytest.mark.skipif(shutil.which("dpkg-query") is None, reason="needs dpkg")
async def test_a_package_that_another_one_provides_is_installed(host):
    usual = "Version: 1\nArchitecture: all\nMaintainer: x\nDescription: x\n"
    paragraph = f"Package: {{}}\nStatus: {{}}\n{usual}Provides: {{}}\n\n"
    host.put(
        "dpkg/status",
        paragraph.format("bind9-dnsutils", "install ok installed", "dig (= 1), dnsutils")
        + paragraph.format("mawk", "deinstall ok config-files", "awk"),
    )
    host.program("dpkg-query", f'exec {shutil.which("dpkg-query")} --admindir "$PROVD_ROOT/dpkg" "$@"\n')
    profile = Profile(packages=("dnsutils", "dig", "awk", "dns"))
    assert [setting for setting, _, _ in await drift_of(host, profile)] == ["package awk", "package dns"]


async def test_time_servers_dns_and_keys(host: FakeRoot) -> None:
    """They replace the defaults, and leave the lines of others."""
    host.put("etc/chrony/chrony.conf", "pool 2.debian.pool.ntp.org iburst\nsourcedir /etc/chrony/sources.d\n")
    host.put("etc/resolv.conf", "search lab.example\nnameserver 192.0.2.1\n")
    host.put("root/.ssh/authorized_keys2", "restrict ssh-ed25519 AAAA provd-operation-1")
    profile = Profile(
        ntp=("ntp.lab.example",), dns=(), ssh_keys=("ssh-ed25519 BBBB me", "ssh-ed25519 CCCC you")
    )
    assert await apply(host, profile) == ["ntp.lab.example", "2 in /root/.ssh/authorized_keys2"]
    assert host.read("etc/chrony/chrony.conf").startswith("# pool 2.debian")
    assert host.read("etc/chrony/sources.d/provd.sources") == "server ntp.lab.example iburst\n"
    assert "systemctl restart chrony" in host.calls()
    assert host.read("etc/resolv.conf") == "search lab.example\nnameserver 192.0.2.1\n"
    keys = host.read("root/.ssh/authorized_keys2").splitlines()
    assert keys[0] == "restrict ssh-ed25519 AAAA provd-operation-1"
    assert keys[2:4] == ["ssh-ed25519 BBBB me", "ssh-ed25519 CCCC you"]


async def test_a_certificate_for_the_name_of_the_host(host: FakeRoot) -> None:
    """Ordered once."""
    host.program("hostname", "echo pve3.lab.example\n")
    host.program("pvenode", '[ "$1" != acme ] || : >"$PROVD_ROOT/etc/pve/local/pveproxy-ssl.pem"\n')
    (host.root / "etc/pve/local").mkdir(parents=True)
    assert await apply(host, Profile(acme=Acme(plugin="cloudflare"))) == ["pve3.lab.example"]
    assert [call for call in host.calls() if call.startswith("pvenode")] == [
        "pvenode config set --acme account=default --acmedomain0 domain=pve3.lab.example,plugin=cloudflare",
        "pvenode acme cert order",
    ]


async def drift_of(host, profile):
    found = [drift for step in steps_of(profile) for drift in await step.compare(host.run)]
    return [(drift.setting, drift.old, drift.new) for drift in found]


async def test_drift_has_the_old_and_the_new_value(host):
    host.put("etc/chrony/chrony.conf", "pool 2.debian.pool.ntp.org iburst\n")
    host.put("etc/resolv.conf", "nameserver 192.0.2.1\nsearch lab.example\n")
    host.program("dpkg-query", '[ "$4" = htop ] && printf installed\n')
    await apply(host, Profile(kernel_arguments=("nosmt",), ssh_keys=("ssh-ed25519 AAAA0123456789 old",)))
    profile = Profile(
        dns=("192.0.2.53",),
        ntp=("ntp.lab.example",),
        packages=("htop", "iperf3"),
        kernel_arguments=("iommu=pt",),
        ssh_keys=("ssh-ed25519 AAAA9876543210 new",),
    )

    assert await drift_of(host, profile) == [
        ("DNS servers", "192.0.2.1", "192.0.2.53"),
        ("time servers", "2.debian.pool.ntp.org", "ntp.lab.example"),
        ("package iperf3", "", "installed"),
        ("kernel arguments", "nosmt", "iommu=pt"),
        ("SSH key", "ssh-ed25519 …23456789 old", ""),
        ("SSH key", "", "ssh-ed25519 …76543210 new"),
    ]


async def test_another_order_of_lines_is_no_drift_and_stays(host):
    profile = Profile(dns=("192.0.2.1",), kernel_arguments=("nosmt",), ssh_keys=("ssh-ed25519 BBBB me",))
    host.put("etc/resolv.conf", "nameserver 192.0.2.1\nsearch lab.example\n")
    await apply(host, profile)
    for path in ("etc/kernel/cmdline", "root/.ssh/authorized_keys2"):
        host.put(path, host.read(path).replace("nosmt", "nosmt quiet") + "# by hand\n")

    assert await apply(host, profile) == []


async def test_a_change_by_hand_is_drift(host):
    profile = Profile(kernel_arguments=("nosmt",))
    await apply(host, profile)
    host.put("etc/kernel/cmdline", "root=ZFS=rpool\n")

    assert await drift_of(host, profile) == [
        ("/etc/kernel/cmdline", "root=ZFS=rpool", "root=ZFS=rpool nosmt")
    ]
    assert await apply(host, profile) == ["nosmt"]


async def test_arguments_that_a_later_file_of_grub_drops_are_drift(host):
    profile = Profile(kernel_arguments=("nosmt",))
    await apply(host, profile)
    host.put("etc/default/grub.d/zz.cfg", 'GRUB_CMDLINE_LINUX_DEFAULT="quiet"\n')
    assert await drift_of(host, profile) == [("kernel arguments of GRUB", "", "nosmt")]


async def test_a_step_that_has_written_its_files_and_then_failed_leaves_drift(host):
    profile = Profile(kernel_arguments=("nosmt",))
    host.program("update-grub", "exit 1\n")
    with pytest.raises(ProfileFailed):
        await apply(host, profile)
    host.program("update-grub")

    assert await apply(host, profile) == ["nosmt"]


async def test_network_drift_names_the_interface(host):
    bridge = Interface(name="vmbr0", bridge_ports=("eno1",), address=Special.MANAGEMENT)
    written = interfaces_file([bridge], Management(ip_interface("192.0.2.5/24"), ip_address("192.0.2.1")))
    host.put("etc/network/interfaces", written)
    assert await network_step([bridge]).compare(host.run) == []

    [drift] = await network_step([evolve(bridge, bridge_vlan_aware=True)]).compare(host.run)
    assert drift.setting == "network vmbr0"
    assert drift.new.removeprefix(drift.old) == ", bridge-vlan-aware yes, bridge-vids 2-4094"

    host.put("etc/network/interfaces", f"{written}source /root/more\n")
    assert [drift.setting for drift in await network_step([bridge]).compare(host.run)] == ["network"]

    host.put("etc/network/interfaces", f"{written}iface wlan0 inet dhcp\n\twpa-psk hunter2\n\tmtu 1400\n")
    assert [drift.old for drift in await network_step([bridge]).compare(host.run)] == [
        "dhcp, wpa-psk …, mtu 1400"
    ]
