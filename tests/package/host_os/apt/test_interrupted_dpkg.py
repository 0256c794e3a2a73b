"""Follows the advice for unfinished packages with the real apt and dpkg, in a root directory of their own."""

import re

import pytest

from package.host_os.apt.debian_root import Debian
from provd.host_os.apt.checks import FINISH_PACKAGES
from support.tiers import needs

pytestmark = needs("apt-get", "dpkg", "dpkg-deb")


@pytest.mark.parametrize("script", ["library.preinst", "server.preinst", "library.postinst"])
def test_the_advice_finishes_all_packages_and_keeps_their_configuration(tmp_path, script):
    node = Debian(tmp_path)
    node.offer("1")
    node.run("apt-get install server")
    (tmp_path / "etc/server").write_text("the owner's")
    node.offer("10")
    (tmp_path / f"kill-{script}").touch()
    node.run("apt-get dist-upgrade", check=False)
    *repairs, audit, reinstall = re.findall(r"`(.+?)`", FINISH_PACKAGES)
    assert node.run(audit)

    for command in repairs:
        node.run(command, check=False)
    for package in set(re.findall(r"(?m)^ (\S+)", node.run(audit))):
        node.run(reinstall.replace("PACKAGE", package))

    assert node.run(audit) == ""
    node.run("apt-get dist-upgrade")
    found = [(tmp_path / path).read_text() for path in ("opt/library", "opt/server", "etc/server")]
    assert found == ["10", "10", "the owner's"]
