"""Saved settings, if a program fails or leaves a field empty."""

import pytest

from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup.browse.diff_versions import changes
from provd.host_os.config_backup.read.collect import read_settings
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.compare import differences
from provd.host_os.restore.mounts import mounted
from provd.host_os.restore.preview import forecast


@pytest.mark.parametrize(("program", "fact"), [("ip", "addresses"), ("corosync-cfgtool", "corosync")])
async def test_what_a_program_does_not_list_is_unread(old, program, fact):
    old.add("etc/corosync/corosync.conf", "")
    old.program(program, "exit 1")
    assert fact in (await read_settings(old.run)).names("unread")


@pytest.mark.parametrize("body", ["", "exit 1"])
async def test_a_service_of_ceph_is_not_taken_for_its_release(old, body):
    old.add("etc/pve/ceph.conf", "")
    old.add("var/lib/ceph/mon/ceph-pve1/keyring", "")
    old.program("ceph", body)
    with pytest.raises(ProfileFailed, match="ceph"):
        await read_settings(old.run)


async def test_empty_fields_of_packages_and_mounts(old):
    old.program("dpkg-query", r"printf 'nut\tall\tinstalled\tinstall\t1\t\t,udev\t\n'")
    old.program("findmnt", r"printf '/a \n/b /dev/sdb\n'")
    found = await read_settings(old.run)
    assert mounted(found) == {"/a": "", "/b": "/dev/sdb"}
    assert installed(found)["nut"].version == "1"
    assert installed(found)["nut"].needs == {"udev"}


@pytest.mark.parametrize(("body", "is_unread"), [("exit 1", False), ("echo Failed >&2; exit 1", True)])
async def test_a_failed_list_of_disabled_units_differs_from_an_empty_one(old, body, is_unread):
    old.program("systemctl", body)
    assert ("disabled-units" in (await read_settings(old.run)).names("unread")) is is_unread


async def test_odd_names_of_packaged_files_stay_intact(old):
    kept, changed, deleted = (f"etc/{word} ä%s*: OK" for word in ("kept", "changed", "deleted"))
    for name in (kept, changed, deleted):
        old.conffile(name, "default\n")
    old.add(changed, "own\n")
    (old.root / deleted).unlink()
    found = await read_settings(old.run)
    assert {kept, changed} & set(found.lines("provd/packaged")) == {kept}
    assert found.read(changed) == "default\nown\n"
    assert found.lines("provd/deleted") == [deleted]


async def test_the_words_of_the_boot_loader_are_no_changed_kernel_arguments(old):
    system = await read_settings(old.run)

    def booted_with(words):
        return SystemFiles({**system.files, "provd/cmdline": Entry.of(words)}), NodeFacts()

    before = booted_with("vmlinuz initrd=initrd.magic ro nomodeset")
    assert changes(*before, *booted_with("ro")) == ["removed kernel arguments: nomodeset"]


async def test_a_list_that_was_not_read_is_no_change_and_is_announced_for_a_restore(old):
    old.program("systemctl", "echo chrony-wait.service disabled")
    whole = await read_settings(old.run)
    old.program("systemctl", "echo Failed >&2; exit 1")
    partial = await read_settings(old.run)
    assert changes(whole, NodeFacts(), partial, NodeFacts()) == []
    assert changes(partial, NodeFacts(), whole, NodeFacts()) == ["the disabled units can be read again"]
    plan = await old.plan()
    assert any("Which units were disabled" in str(item) for item in forecast(plan, whole.release).lost)
    assert "not compared" not in differences(plan, whole)
