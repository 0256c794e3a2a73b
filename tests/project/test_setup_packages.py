"""`provd setup` gets its packages with the real apt and dpkg, which work in a folder with small packages."""

import shutil
import subprocess

import pytest

from provd.baremetal.live_system import system
from provd.setup import debian_packages
from provd.setup.debian_packages import install_packages
from provd.setup.machine import SetupTarget, run
from provd.setup.versions import Versions
from provd.system.unpacked import UNPACKED, UNPACKED_BUSYBOX, UNPACKED_IPXE

pytestmark = pytest.mark.skipif(shutil.which("apt-get") is None, reason="needs apt")

PUBLISH = r"""
umask 022
mkdir -p "$1/DEBIAN" "$1/${3%/*}"
echo "$1 $2" >"$1/$3"
printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: none\nDescription: test\nConflicts: %s\n' \
    "$1" "$2" "$4" | tee "$1/DEBIAN/control" >>Packages
deb=$1_$2.deb
dpkg-deb --build -Znone "$1" "$deb"
printf 'Filename: %s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(wc -c <"$deb")" "$(sha256sum "$deb")" >>Packages
"""


def publish(machine, name, file, *, version="1", conflicts="nothing"):
    command = ["sh", "-euc", PUBLISH, "sh", name, version, file, conflicts]
    subprocess.run(command, cwd=machine.path("/mirror"), check=True)


def installed():
    return run("dpkg-query", "--show", "--showformat", "${Package} ").stdout.split()


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """It has the package busybox, as a node does."""
    directories = "etc/apt/apt.conf.d var/lib/dpkg var/lib/apt var/cache/apt/archives var/log/apt"
    for directory in (*directories.split(), "mirror/ipxe/usr/lib/ipxe"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] copy:{tmp_path}/mirror ./\n")
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}"; DPkg::Options {{ "--root={tmp_path}"; "--force-not-root"; "--log=/dev/null"; }};'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path / "var/lib/dpkg"))
    monkeypatch.setenv("LC_ALL", "C")
    monkeypatch.setattr(debian_packages, "bundled", lambda path: "busybox-static\nhdparm\nipxe\n")
    (tmp_path / "mirror/ipxe/usr/lib/ipxe/ipxe.efi").symlink_to("/boot/ipxe.efi")
    machine = SetupTarget(tmp_path)
    publish(machine, "busybox", "bin/busybox")
    publish(machine, "busybox-static", "bin/busybox", conflicts="busybox")
    publish(machine, "hdparm", "sbin/hdparm")
    publish(machine, "ipxe", "boot/ipxe.efi")
    run("apt-get", "install", "-y", tmp_path / "mirror/busybox_1.deb")
    return machine


def test_busybox_and_ipxe_are_only_unpacked(machine):
    assert install_packages(machine) == []
    assert installed() == ["busybox", "hdparm"]
    assert machine.path(f"{UNPACKED_BUSYBOX}").read_text() == "busybox-static 1\n"
    assert machine.path(f"{UNPACKED_IPXE}/ipxe.efi").read_text() == "ipxe 1\n"
    Versions(machine).remove()
    assert not machine.path(UNPACKED).exists()


def test_an_upgrade_renews_the_unpacked_files_and_keeps_them_without_a_mirror(machine):
    install_packages(machine)
    publish(machine, "ipxe", "boot/ipxe.efi", version="2")
    install_packages(machine)
    shutil.rmtree(machine.path("/mirror"))
    assert install_packages(machine) == []
    assert machine.path(f"{UNPACKED_IPXE}/ipxe.efi").read_text() == "ipxe 2\n"


def test_a_package_that_apt_would_remove_is_named_and_stays(machine, capsys):
    publish(machine, "hdparm", "sbin/hdparm", version="2", conflicts="busybox")
    assert install_packages(machine) == ["hdparm"]
    assert "REMOVED:\n  busybox" in capsys.readouterr().err
    assert installed() == ["busybox"]


def test_shows_the_errors_of_apt_and_succeeds_after_their_correction(machine, capsys):
    away = machine.path("/mirror").rename(machine.path("/away"))
    assert install_packages(machine) == ["busybox-static", "hdparm", "ipxe"]
    assert "Unable to locate package hdparm" in capsys.readouterr().err
    away.rename(machine.path("/mirror"))
    assert install_packages(machine) == []


def test_the_live_system_takes_the_unpacked_busybox_instead_of_a_dynamic_one(tmp_path, monkeypatch):
    (tmp_path / "busybox").symlink_to("/bin/true")
    (tmp_path / "unpacked").touch()
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(system, "UNPACKED_BUSYBOX", tmp_path / "unpacked")
    assert system.build_system().binaries == {"provd/bin/busybox": tmp_path / "unpacked"}
