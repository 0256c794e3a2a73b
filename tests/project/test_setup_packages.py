"""`provd setup` gets its packages with the real apt and dpkg, which work in a folder with small packages."""

import shutil
import subprocess

import pytest

from provd.baremetal.live_system.system import build_system
from provd.setup import debian_packages
from provd.setup.amd64_packages import PROGRAMS, unpack
from provd.setup.debian_packages import install_packages
from provd.setup.machine import SetupFailed, run
from support.debian_packages import live_programs

pytestmark = pytest.mark.skipif(shutil.which("apt-get") is None, reason="needs apt")

PUBLISH = r"""
umask 022
mkdir -p "$1/DEBIAN" "$1/usr/share/doc/$2"
echo "by the authors of $2" >"$1/usr/share/doc/$2/copyright"
printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: none\nDescription: test\n%s\n' \
    "$2" "$3" "$4" "$5" | tee "$1/DEBIAN/control" >>Packages
dpkg-deb --build -Znone "$1" "$1.deb"
deb=$1.deb
printf 'Filename: %s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(wc -c <"$deb")" "$(sha256sum "$deb")" >>Packages
"""


def publish(root, name, files, *, version="1", architecture="all", relation="Conflicts: nothing"):
    """`files` has the content of each file, or the target of a link as a text."""
    tree = root / f"mirror/{name}_{version}_{architecture}"
    for path, content in files.items():
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).symlink_to(content) if isinstance(content, str) else (tree / path).write_bytes(content)
    command = ["sh", "-euc", PUBLISH, "sh", tree.name, name, version, architecture, relation]
    subprocess.run(command, cwd=root / "mirror", check=True)


def publish_for_hosts(root, architecture="amd64"):
    """With the real programs and libraries for amd64, and with unusable ones for another architecture."""

    def content(path):
        return path.read_bytes() if architecture == "amd64" else b"for another processor"

    live = live_programs()
    for program, package in PROGRAMS.items():
        files = {f"usr/sbin/{program}": content(live / "bin" / program)}
        publish(root, package, files, architecture=architecture, relation="Depends: libraries, unused")
    libraries = {f"lib/x86_64-linux-gnu/{path.name}": content(path) for path in live.glob("lib*/*")}
    publish(root, "libraries", libraries, architecture=architecture)


def publish_ipxe(root, version):
    files = {"boot/ipxe.efi": version.encode(), "usr/lib/ipxe/ipxe.efi": "/boot/ipxe.efi"}
    publish(root, "ipxe", files, version=version)


def installed():
    return run("dpkg-query", "--show", "--showformat", "${Package} ").stdout.split()


def contents(directory):
    return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


@pytest.fixture
def root(tmp_path, monkeypatch):
    """A machine that has the package busybox, as a node does."""
    for directory in [
        "mirror",
        "etc/apt/apt.conf.d",
        "var/lib/dpkg",
        "var/lib/apt",
        "var/cache/apt/archives",
        "var/log/apt",
    ]:
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{tmp_path}/mirror ./\n")
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}"; DPkg::Options {{ "--root={tmp_path}"; "--force-not-root"; "--log=/dev/null"; }};'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path / "var/lib/dpkg"))
    monkeypatch.setenv("LC_ALL", "C")
    monkeypatch.setattr(debian_packages, "bundled", lambda path: "ipmitool\n")
    for name in ("busybox", "ipmitool", "unused"):
        publish(tmp_path, name, {f"lib/x86_64-linux-gnu/{name}": b""})
    publish_ipxe(tmp_path, "1")
    run("apt-get", "install", "-y", tmp_path / "mirror/busybox_1_all.deb")
    return tmp_path


def test_an_arm64_machine_gets_the_same_live_system_and_runs_none_of_it(root, monkeypatch):
    for architecture in ("arm64", "amd64"):
        publish_for_hosts(root, architecture)
    unpack(root / "on-amd64")
    (root / "etc/apt/apt.conf.d/own").write_text(
        'APT::Architecture "arm64"; APT::Architectures { "arm64"; "armhf"; };'
        f'APT::Update::Post-Invoke {{ "touch {root}/var/lib/apt/hook"; }};'
    )
    before = contents(root / "var")
    started = set()
    popen = subprocess.Popen
    monkeypatch.setattr(
        subprocess, "Popen", lambda words, **more: started.add(words[0]) or popen(words, **more)
    )
    unpack(root / "on-arm64")

    assert contents(root / "on-arm64") == contents(root / "on-amd64")
    assert contents(root / "on-arm64/live") == contents(live_programs())
    assert build_system(root / "on-arm64/live").archive == build_system(live_programs()).archive
    assert started == {"apt-get", "dpkg-deb"}
    assert contents(root / "var") == before
    copyrights = {path.name.partition("_")[0] for path in (root / "on-arm64/copyright").iterdir()}
    assert copyrights == {*PROGRAMS.values(), "ipxe", "libraries"}


def test_an_upgrade_renews_the_files_and_a_failed_download_keeps_them(root):
    publish_for_hosts(root)
    unpack(root / "amd64")
    publish_ipxe(root, "2")
    unpack(root / "amd64")
    assert (root / "amd64/ipxe/ipxe.efi").read_text() == "2"
    before = contents(root / "amd64")
    publish_ipxe(root, "3")
    (root / "mirror/hdparm_1_amd64.deb").unlink()
    with pytest.raises(SetupFailed, match="hdparm"):
        unpack(root / "amd64")
    assert contents(root / "amd64") == before


def test_a_package_that_apt_would_remove_is_named_and_stays(root, capsys):
    publish(root, "ipmitool", {"bin/ipmitool": b""}, version="2", relation="Conflicts: busybox")
    assert install_packages() == ["ipmitool"]
    assert "REMOVED:\n  busybox" in capsys.readouterr().err
    assert installed() == ["busybox"]


def test_shows_the_errors_of_apt_and_succeeds_after_their_correction(root, capsys):
    away = (root / "mirror").rename(root / "away")
    assert install_packages() == ["ipmitool"]
    assert "Unable to locate package ipmitool" in capsys.readouterr().err
    away.rename(root / "mirror")
    assert install_packages() == []
    assert installed() == ["busybox", "ipmitool"]
