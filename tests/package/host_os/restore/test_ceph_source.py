"""A restore does not bring Ceph's entry back into provd's own file."""

import pytest

SOURCES = "etc/apt/sources.list.d"
OWN_FILE = f"{SOURCES}/provd-no-subscription.sources"
ENTRY = "Types: deb\nURIs: http://download.proxmox.com/debian/{}\nSuites: trixie\nComponents: {}\n\n"


@pytest.mark.parametrize(("version", "is_kept"), [("19.2.3-pve1", False), ("20.2.0-pve1", True)])
async def test_only_the_entry_of_the_old_release_comes_back(old, new, version, is_kept):
    own = ENTRY.format("pve", "pve-no-subscription")
    old.add(OWN_FILE, ENTRY.format("ceph-tentacle", "no-subscription") + own)
    for system, installed in ((old, version), (new, "19.2.3-pve1")):
        system.add("run/packages", f"ceph-common\tall\tinstalled\tinstall\t{installed}\toptional\t,\t\n")
        system.add("var/lib/dpkg/status", f"Package: ceph-common\nVersion: {installed}\n\n")
    plan = await old.plan()
    await new.restore(plan)
    assert new.read(OWN_FILE) == own
    assert ("ceph-tentacle" in new.files().get(f"{SOURCES}/ceph.sources", "")) is is_kept
    assert await new.differences(plan) == {}
