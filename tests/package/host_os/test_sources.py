"""Ceph's repository in `sources.sh`, and its preview, judged by the real apt."""

import re
import subprocess
from pathlib import Path

import pytest

from provd.domain.provisioning.profile import Repositories
from provd.host_os.sources import SourcesPreview, preview_sources, set_sources
from support.fake_root import FakeRoot
from support.tiers import needs

pytestmark = [needs("apt-get"), pytest.mark.parametrize("suite", ["bookworm", "trixie"])]

SOURCES = "etc/apt/sources.list.d"
OWN_FILE = f"{SOURCES}/provd-no-subscription.sources"
FREE = "no-subscription"


def entry(suite: str, place: str, component: str, *, is_line: bool) -> str:
    server = "https://enterprise" if "enterprise" in component else "http://download"
    address = f"{server}.proxmox.com/debian/{place}"
    if is_line:
        return f"deb {address} {suite} {component}\n"
    key = "Signed-By: /usr/share/keyrings/proxmox-archive-keyring.gpg\n" * (suite == "trixie")
    return f"Types: deb\nURIs: {address}\nSuites: {suite}\nComponents: {component}\n{key}"


def write(node: FakeRoot, suite: str, name: str, place: str, component: str) -> None:
    """Replace a file as the installer and `pveceph install` of that release do."""
    is_line = suite == "bookworm"
    text = entry(suite, place, component, is_line=is_line)
    node.put(f"{SOURCES}/{name}.{'list' if is_line else 'sources'}", text)


def new_node(root: Path, suite: str, ceph: str, *packages: str) -> FakeRoot:
    """A new system whose installer names the release `ceph`. A package is like `ceph-common 19.2.3-pve1`."""
    node = FakeRoot(root)
    node.put("etc/os-release", f"VERSION_CODENAME={suite}\n")
    write(node, suite, "pve-enterprise", "pve", "pve-enterprise")
    write(node, suite, "ceph", f"ceph-{ceph}", "enterprise")
    paragraphs = (
        f"Package: {name}\nStatus: install ok installed\nVersion: {version}\n\n"
        for name, version in map(str.split, packages)
    )
    node.put("var/lib/dpkg/status", "".join(paragraphs))
    return node


def old_node(root: Path, suite: str, ceph: str, *packages: str) -> FakeRoot:
    """A system that provd 0.10 has switched to no-subscription."""
    node = new_node(root, suite, ceph, *packages)
    for file in (root / SOURCES).iterdir():
        text = file.read_text()
        file.write_text(f"# {text}" if file.suffix == ".list" else f"{text}Enabled: no\n")
    copies = ((f"ceph-{ceph}", FREE), ("pve", f"pve-{FREE}"))
    node.put(OWN_FILE, "".join(entry(suite, *copy, is_line=False) + "\n" for copy in copies))
    return node


def repositories(node: FakeRoot) -> set[str]:
    parts = ["-o", f"Dir::Etc::sourceparts={node.root / SOURCES}", "-o", "Dir::Etc::sourcelist=/dev/null"]
    shown = subprocess.run(
        ["apt-get", "update", "--print-uris", *parts], capture_output=True, text=True, check=True
    )
    assert not shown.stderr  # such as an entry that is there twice
    return {" ".join(found) for found in re.findall(r"/debian/(\S+)/dists/\w+/(\S+)/binary-", shown.stdout)}


async def change(node: FakeRoot, wanted: Repositories | None) -> set[str]:
    """Run the script, which its preview announces and a second run leaves alone. Returns Ceph's sources."""
    before = node.files()
    assert (await preview_sources(node.run, wanted)).would_change
    assert node.files() == before
    assert await set_sources(node.run, wanted)
    assert await preview_sources(node.run, wanted) == SourcesPreview(wanted or FREE, would_change=False)
    assert not await set_sources(node.run, wanted)
    assert "ceph" not in node.files().get(OWN_FILE, "")
    return repositories(node) - {f"pve pve-{wanted or FREE}"}


async def test_pveceph_replaces_the_free_entry(tmp_path, suite):
    node = new_node(tmp_path, suite, "squid", "ceph-common 19.2.3-pve1")
    assert await change(node, Repositories.NO_SUBSCRIPTION) == {f"ceph-squid {FREE}"}
    write(node, suite, "ceph", "ceph-reef", FREE)
    assert repositories(node) == {f"pve pve-{FREE}", f"ceph-reef {FREE}"}


async def test_the_installers_entry_brings_no_other_release(tmp_path, suite):
    node = new_node(tmp_path, suite, "tentacle", "ceph-common 19.2.3-pve1")
    assert await change(node, Repositories.NO_SUBSCRIPTION) == set()


async def test_a_node_with_daemons_keeps_the_release_that_its_owner_has_named(tmp_path, suite):
    node = new_node(tmp_path, suite, "tentacle", "ceph-base 19.2.3-pve1", "ceph-common 19.2.3-pve1")
    assert await change(node, Repositories.NO_SUBSCRIPTION) == {f"ceph-tentacle {FREE}"}


async def test_a_node_with_daemons_keeps_its_only_entry(tmp_path, suite):
    node = old_node(tmp_path, suite, "tentacle", "ceph-base 19.2.3-pve1", "ceph-common 19.2.3-pve1")
    assert await change(node, None) == {f"ceph-tentacle {FREE}"}


@pytest.mark.parametrize(
    ("version", "by_pveceph", "expected"),
    [
        ("20.2.0-pve1", "", {"tentacle"}),
        ("2:20.2.0-pve1", "tentacle", {"tentacle"}),
        ("19.2.3-pve1", "", set()),
        ("19.2.3-pve1", "squid", {"squid"}),
        ("20.2.0-pve1", "squid", {"squid", "tentacle"}),
        ("", "", {"tentacle"}),
    ],
)
async def test_an_existing_node_keeps_the_updates_of_its_release(
    tmp_path, suite, version, by_pveceph, expected
):
    node = old_node(tmp_path, suite, "tentacle", *[f"ceph-common {version}"] * bool(version))
    if by_pveceph:
        write(node, suite, "ceph", f"ceph-{by_pveceph}", FREE)
    assert await change(node, None) == {f"ceph-{release} {FREE}" for release in expected}
    write(node, suite, "ceph", "ceph-reef", FREE)
    assert repositories(node) == {f"pve pve-{FREE}", f"ceph-reef {FREE}"}


async def test_an_existing_node_gets_its_release_from_enterprise(tmp_path, suite):
    node = old_node(tmp_path, suite, "squid", "ceph-common 19.2.3-pve1")
    assert await change(node, Repositories.ENTERPRISE) == {"ceph-squid enterprise"}


async def test_a_restored_entry_is_judged_by_the_old_release(tmp_path, suite):
    node = old_node(tmp_path, suite, "tentacle", "ceph-common 19.2.3-pve1")
    await set_sources(node.run, ceph_version="20.2.0-pve1")
    assert f"ceph-tentacle {FREE}" in repositories(node)


async def test_the_preview_names_the_present_repository(tmp_path, suite):
    node = new_node(tmp_path, suite, "squid")
    assert await preview_sources(node.run, None) == SourcesPreview("enterprise", would_change=False)
    wanted = Repositories.NO_SUBSCRIPTION
    assert await preview_sources(node.run, wanted) == SourcesPreview("enterprise", would_change=True)
    node.put("etc/apt/sources.list", entry(suite, "pve", "pvetest", is_line=True))
    assert (await preview_sources(node.run, None)).repository == "test"
