"""What provd saves of a system before a rebuild, with the real dpkg."""

import shutil
import subprocess
from hashlib import md5
from pathlib import Path

import pytest

from provd.host_os.config_backup.read.collect import read_settings
from provd.host_os.config_backup.saved_system import SystemFiles
from support.fake_root import FakeRoot

CONTROL = "Package: nut\nVersion: 1\nArchitecture: all\nMaintainer: A <a@example.org>\nDescription: demo\n"


@pytest.fixture
def host(tmp_path: Path) -> FakeRoot:
    """Has a package with two configuration files."""
    host = FakeRoot(tmp_path / "root")
    for name in ("status", "info/format", "updates/.", "triggers/."):
        (host.root / "var/lib/dpkg" / name).parent.mkdir(parents=True, exist_ok=True)
    host.put("var/lib/dpkg/status", "")
    host.put("proc/cmdline", "quiet\n")
    package = FakeRoot(tmp_path / "nut")
    package.put("DEBIAN/control", CONTROL, 0o644)
    package.put("DEBIAN/conffiles", "/etc/nut/ups.conf\n/etc/nut/nut.conf\n", 0o644)
    package.put("etc/nut/ups.conf", "none\n")
    package.put("etc/nut/nut.conf", "MODE=none\n")
    (package.root / "DEBIAN").chmod(0o755)
    deb = tmp_path / "nut.deb"
    subprocess.run(["dpkg-deb", "--build", package.root, deb], check=True, capture_output=True)
    install = [
        "dpkg",
        "--force-not-root",
        "--force-bad-path",
        f"--root={host.root}",
        "--log=/dev/null",
        "-i",
        deb,
    ]
    subprocess.run(install, check=True, capture_output=True)
    host.program(
        "dpkg-query", f'exec {shutil.which("dpkg-query")} --admindir="$PROVD_ROOT/var/lib/dpkg" "$@"\n'
    )
    host.program("zpool", "echo tank\n")
    host.program("vgs", "echo '  data'\n")
    host.program("lsblk", "echo '{}'\n")
    for name in ("systemctl", "corosync-cfgtool", "ip", "apt-cache", "lvs"):
        host.program(name)
    return host


async def settings_of(host: FakeRoot) -> SystemFiles:
    return await read_settings(host.run)


@pytest.mark.skipif(shutil.which("dpkg") is None, reason="needs dpkg")
async def test_saves_what_belongs_to_no_package(host: FakeRoot) -> None:
    """And changed configuration files."""
    host.put("etc/nut/ups.conf", "[ups]\n")
    host.put("etc/cron.d/backup", "0 3 * * * root backup\n")
    host.put("etc/alternatives/editor", "vim\n")
    old = await settings_of(host)
    assert {name for name in old.files if name.startswith("etc/")} == {
        "etc/nut/ups.conf",
        "etc/cron.d/backup",
    }
    assert old.names("zfs-pools") == {"tank"}
    assert old.names("volume-groups") == {"data"}
    assert old.read("etc/nut/ups.conf") == "[ups]\n"
    assert old.defaults["etc/nut/ups.conf"] == md5(b"none\n", usedforsecurity=False).hexdigest()
    assert old.names("installed") == {"nut"}


@pytest.mark.skipif(shutil.which("dpkg") is None, reason="needs dpkg")
async def test_a_node_of_ceph_has_its_services(host: FakeRoot) -> None:
    """Every node of Proxmox VE has the program `ceph`."""
    host.program("ceph", "echo 'ceph version 19.2.3 (c92aebb2) squid (stable)'\n")
    assert (await settings_of(host)).read("provd/ceph") == ""
    host.put("etc/pve/ceph.conf", "")
    for daemon in ("osd/ceph-4", "mon/ceph-pve3", "mgr/ceph-pve3"):
        (host.root / "var/lib/ceph" / daemon).mkdir(parents=True)
    assert (await settings_of(host)).read("provd/ceph").split() == ["squid", "mgr", "mon"]
