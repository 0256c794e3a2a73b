"""What a rescued guest gets back, and which way its volumes take."""

import pytest
from attrs import evolve

from package.recovery.failback.rescued_guests import AT, HOME, OLD, PHOTOS, STORAGES, given, rescued, stored
from provd.cluster.rescued_guests import storage_route
from provd.cluster.rescued_guests.devices import is_same_guest
from provd.cluster.rescued_guests.observe import _has_disks
from provd.domain.cluster.cluster import Guest
from provd.domain.guests.migration import Migration


@pytest.mark.parametrize(
    ("line", "now", "slots"),
    [
        (PHOTOS, stored(), ["mp0"]),
        (PHOTOS, stored(rootfs=OLD), ["mp0"]),  # On pve1, that name means another volume.
        (PHOTOS, stored(mp0="/srv,mp=/srv"), ["mp1"]),
        (PHOTOS, stored("pve3", mp0=PHOTOS[1]), []),
        (("usb0", "host=1-2"), stored(usb1="host=1-2"), []),
        (("hostpci0", "01:00"), stored(), ["hostpci0"]),
    ],
)
def test_a_line_returns_once_and_replaces_nothing(line, now, slots):
    found = given(line, now)
    assert found.lines == [(slot, line[1]) for slot in slots]
    assert found.lacks == []


@pytest.mark.parametrize(
    ("line", "now", "home", "reason", "waits"),
    [
        (PHOTOS, stored(), {"listed": {"lvm": {}}}, "no longer has", False),
        (PHOTOS, stored("pve3", rootfs=OLD), {"in_use": {OLD}}, "no longer has", False),
        (PHOTOS, stored(), {"listed": {"lvm": {OLD: AT.timestamp() + 3600}}}, "newer", False),
        (PHOTOS, stored(), {"listed": {}}, "does not answer", True),
        (PHOTOS, stored(mp3="/srv,mp=/photos/"), {}, "mp3 is mounted", True),
        (("mp1", "/srv,mp=/srv"), stored(), {"absent": frozenset({"/srv"})}, "not mounted", True),
        (("hostpci0", "01:00,pcie=1"), stored(), {"machine": "new"}, "another machine", False),
        (("usb0", "mapping=zigbee"), stored(), {}, "usb:zigbee", True),
        (("args", "-old"), stored(args="-new"), {}, "taken", True),
    ],
)
def test_what_the_node_lacks_is_named_and_not_attached(line, now, home, reason, waits):
    found = given(line, now, **home)
    assert found.lines == []
    assert reason in found.lacks[0]
    assert found.waiting == ([line] if waits else [])


def test_another_guest_with_its_id_is_not_it():
    guest = rescued(net0="hwaddr=BC:24:11:00:00:01", hostname="a")
    assert is_same_guest(guest, stored(net0="hwaddr=BC:24:11:00:00:01", hostname="b"))
    assert not is_same_guest(guest, stored(net0="hwaddr=BC:24:11:00:00:02", hostname="a"))


@pytest.mark.parametrize(
    ("now", "working", "status", "way"),
    [
        ("other", ["lvm"], "stopped", ({"other": "lvm"}, {})),
        ("nas", ["lvm", "nas"], "stopped", ({}, {"scsi0": "lvm"})),
        ("pool", ["lvm"], "running", ({"pool": "lvm"}, {})),
        ("pool", ["lvm", "tank"], "stopped", ({"pool": "tank"}, {"scsi0": "lvm"})),
        ("pool", ["lvm", "nas"], "stopped", ({"scsi0": "nas"}, {"scsi0": "lvm"})),
        ("pool", ["pool"], "stopped", ({}, {})),
        ("pool", ["lvm"], "stopped", None),
    ],
)
def test_a_volume_takes_a_way_that_proxmox_ve_can_go(now, working, status, way):
    guest = rescued(scsi0=OLD)
    there = stored(scsi0=f"{now}:vm-100-disk-0")
    home = evolve(HOME, listed={name: {} for name in working})
    asked = Migration(
        guest=Guest(vmid=100, kind="qemu", node="pve1", name="", status=status), nodes=frozenset()
    )
    found, route = storage_route.route_migration(asked, guest, there, home, [], {("pve1", "nas"): 1})
    assert (
        None
        if found.obstacle
        else (route.hops | route.mapped, storage_route.moves(guest, there, home, route))
    ) == way


@pytest.mark.parametrize(("content", "kinds"), [("vm-vol,iso", ["qemu"]), ("ct-vol", ["lxc"]), ("iso", [])])
def test_a_return_uses_a_storage_by_the_content_types_of_9_3(content, kinds):
    storage = evolve(STORAGES["lvm"], content=content)
    home = evolve(HOME, storages=STORAGES | {"lvm": storage})
    assert _has_disks(storage) is bool(kinds)
    for kind, key in (("qemu", "scsi0"), ("lxc", "rootfs")):
        restored = evolve(stored(**{key: "nas:vm-100-disk-0"}), kind=kind)
        assert storage_route.origins(rescued(**{key: OLD}), restored, home) == (
            {key: "lvm"} if kind in kinds else {}
        )


@pytest.mark.parametrize("absent", [frozenset(), frozenset({"/srv/\x1b[2J"})])
def test_the_plan_escapes_control_characters_of_a_path(absent):
    line = "mp1", "/srv/\x1b[2J,mp=/mnt/\x07"
    found = given(line, stored(), absent=absent)
    assert "".join([*found.notes, *found.lacks]).isprintable()
    assert [*found.lines, *found.waiting] == [line]
