"""The lab's downloads from a different Debian release, with the real apt."""

import pytest

from deploy.lab.vm_guest.packages import release_files
from package.host_os.apt.debian_root import Debian
from support.tiers import needs

pytestmark = needs("apt-get")

PIN = "Package: library\nPin: version 1\nPin-Priority: -1\n"


@pytest.mark.parametrize(
    "settings",
    [
        {},
        {"preferences": PIN},
        {"preferences.d/library": PIN},
        {"apt.conf.d/release": 'APT::Default-Release "trixie";'},
    ],
    ids=["no settings", "preferences", "preferences.d", "default release"],
)
def test_an_older_version_is_fetched_whatever_this_computer_prefers(tmp_path, monkeypatch, settings):
    computer = Debian(tmp_path / "computer")
    computer.offer("2")
    computer.run("apt-get install library")
    for name, text in settings.items():
        file = computer.root / "etc/apt" / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)
    monkeypatch.setenv("APT_CONFIG", str(computer.root / "apt.conf"))
    mirror = Debian(tmp_path / "mirror")
    mirror.offer("1")
    sources = tmp_path / "cache/bookworm/sources.list"
    sources.parent.mkdir(parents=True)
    sources.write_text(f"deb [trusted=yes] copy:{mirror.root}/repository ./\n")

    files = release_files("library", "bookworm", tmp_path / "cache")

    assert (files / "opt/library").read_text() == "1"
