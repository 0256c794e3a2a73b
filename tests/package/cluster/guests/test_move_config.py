"""The move of a configuration without its disks, and its way back, run by real shells."""

import pytest

from deploy.lab.cluster.commands.backups import STUB_WITH_IDENTITY
from provd.cluster.guests import move_config
from provd.proxmox.read import guests
from support.fake_root import FakeRoot

OLD, NEW = (f"etc/pve/nodes/{name}/lxc/101.conf" for name in ("pve3", "pve2"))
TEXT = "rootfs: local-lvm:vm-101-disk-0\nlxc.mount.entry = /dev/ttyUSB0 dev/ttyUSB0\n"


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("hostname", "echo pve2")
    node.put("var/lock/.keep", "")
    node.put(OLD, TEXT)
    return node


async def move(node, *dropped, **more):
    [guest] = await guests.read_guests(node.run, "pve3")
    return await node.run(move_config.take_over_command(guest, dropped, **more))


@pytest.mark.parametrize(
    ("lock", "is_dead", "stays"), [("backup", True, False), ("backup", False, True), ("rollback", True, True)]
)
async def test_only_a_harmless_lock_of_a_dead_node_is_removed(node, lock, is_dead, stays):
    node.put(OLD, f"lock: {lock}\n{TEXT}")
    node.put("etc/pve/.members", '"nodelist": {\n  "pve3": { "id": 3, "online": 0}\n')
    await move(node, is_dead=is_dead)
    assert node.read(NEW) == (f"lock: {lock}\n{TEXT}" if stays else TEXT)


@pytest.mark.parametrize(("online", "place"), [(0, NEW), (1, OLD)])
async def test_a_guest_stays_if_its_node_has_just_returned(node, online, place):
    rows = f'  "pve3": {{ "id": 3, "online": {online}}},\n  "pve33": {{ "id": 4, "online": 1}}\n'
    node.put("etc/pve/.members", f'"nodelist": {{\n{rows}')
    assert (await move(node, is_dead=True)).exit_status == online
    assert node.read(place) == TEXT


@pytest.mark.parametrize("nodes", [None, "", '{\n"nodename": "pve1",\n"version": 0\n}\n'])
async def test_a_guest_stays_if_it_is_unknown_whether_its_node_has_returned(node, nodes):
    if nodes is not None:
        node.put("etc/pve/.members", nodes)
    done = await move(node, is_dead=True)
    assert done.exit_status == 1
    assert node.read(OLD) == TEXT
    assert "it is unknown whether pve3 is online again" in done.stderr


@pytest.mark.parametrize(
    "left", ["lock: create\n", STUB_WITH_IDENTITY, None, "rootfs: pool:subvol-101-disk-1\n"]
)
async def test_a_guest_goes_back_unless_it_was_restored(node, left):
    await move(node, "lxc.mount.entry", home="pve3")
    assert node.read(NEW) == f"lock: create\n{TEXT.replace('lxc.', '#lxc.')}"
    if left is None:
        (node.root / NEW).rename(node.root / f"{NEW}.restoring")
    else:
        node.put(NEW, left)
    [found] = await move_config.read_unfinished(node.run, "pve3")
    assert found.target == "pve2"
    assert found.has_ended == ("rootfs" in (left or ""))
    for _ in range(2):
        assert (await node.run(move_config.take_back_command(found))).exit_status == 0
        assert node.files("usr", "run", "var") == ({NEW: left} if found.has_ended else {OLD: TEXT})


async def test_a_guest_that_was_deleted_after_its_restore_does_not_come_back(node):
    await move(node, home="pve3")
    (node.root / NEW).unlink()
    [found] = await move_config.read_unfinished(node.run, "pve3")
    done = await node.run(move_config.settle_command(found))
    assert found.has_ended is True
    assert done.exit_status == 0
    assert done.stdout.strip() == ""
    assert node.files("usr", "run", "var") == {f"{NEW}.before-deletion": TEXT}


@pytest.mark.parametrize("suffix", ["", ".restoring"])
async def test_a_restore_on_a_third_node_is_not_taken_back(node, suffix):
    """The first restore has succeeded, and its target has died before provd saw that."""
    await move(node, home="pve3")
    [found] = await move_config.read_unfinished(node.run, "pve3")
    (node.root / NEW).unlink()
    node.put(NEW.replace("pve2", "pve1") + suffix, "lock: create\n")
    before = node.files("usr", "run", "var")
    done = await node.run(move_config.take_back_command(found))
    assert done.exit_status == 1
    assert node.files("usr", "run", "var") == before


@pytest.mark.parametrize("image", ["local:iso/a.iso", "none"])
async def test_a_dropped_cd_image_leaves_an_empty_drive(node, image):
    node.put(OLD, f"ide2: {image},media=cdrom\n")
    await move(node, "ide2")
    [moved] = await guests.read_guests(node.run, "pve2")
    assert moved.config.without(["ide2"]).settings == {"ide2": "none,media=cdrom"}
