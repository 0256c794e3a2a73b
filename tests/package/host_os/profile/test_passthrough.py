"""Each ID of `pci_passthrough`, by a real shell in the directory of a simulated node."""

import pytest
from attrs import evolve

from deploy.lab.machine.hardware import PciFunction, gpu_node
from deploy.lab.machine.kernel_view import write_kernel_view
from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup.paths import PASSTHROUGH
from provd.host_os.profile.passthrough import apply, drift
from support.fake_root import FakeRoot

MAC = "02:00:00:00:00:07"
SAS = PciFunction("0000:05:00.0", "010700", "1000:0087", "mpt3sas")
TOWER = evolve(gpu_node(MAC, "10.0.0.7"), controllers=(SAS,))


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path)
    for file in ("etc/kernel/cmdline", "etc/modprobe.d/x", "etc/modules-load.d/x"):
        node.put(file, "")
    boot(node)
    node.program("update-initramfs")
    node.program("zpool", 'cat "$PROVD_ROOT/zpool"\n')
    node.program("modprobe", 'for alias; do :; done; cat "$PROVD_ROOT/run/modules/$alias"\n')
    return node


def boot(node):
    write_kernel_view(node.root, TOWER, pins={}, bridged=MAC)


async def test_the_driver_of_each_device_waits_and_an_absent_id_is_named(node):
    ids = ("10de:2204", "1000:0087")
    assert await apply(node.run, ids) == "10de:2204,1000:0087; no device has the ID 10de:2204"
    assert node.read("run/provd-restart-wanted") == "the passthrough of 10de:2204, 1000:0087\n"
    assert await drift(node.run, ids) == []
    boot(node)
    assert "DRIVER=vfio-pci" in node.read(f"sys/bus/pci/devices/{SAS.address}/uevent")
    assert (await drift(node.run, ids), await apply(node.run, ids)) == ([], "")

    node.put(PASSTHROUGH, node.read(PASSTHROUGH).replace("softdep mpt3sas pre: vfio-pci\n", ""))
    boot(node)
    assert [(each.setting, each.obstacle) for each in await drift(node.run, ids)] == [(f"/{PASSTHROUGH}", "")]


async def test_a_file_without_effect_is_a_difference(node):
    await apply(node.run, ["1000:0087"])
    (node.root / "run/provd-restart-wanted").unlink()
    [held] = await drift(node.run, ["1000:0087"])
    assert (held.setting, held.old, held.new) == ("driver of 1000:0087", "mpt3sas", "vfio-pci")

    await apply(node.run, ["10de:2204"])
    [absent] = await drift(node.run, ["10de:2204"])
    assert absent.obstacle.startswith("no device has the ID 10de:2204")


async def test_a_deleted_passthrough_is_removed(node):
    await apply(node.run, ["10de:2684", "10de:22ba"])
    boot(node)
    assert [(each.old, each.new) for each in await drift(node.run, ())] == [("10de:2684, 10de:22ba", "")]
    assert await apply(node.run, ()) == "removed"
    assert (await drift(node.run, ()), await apply(node.run, ())) == ([], "")
    assert PASSTHROUGH not in node.files()
    assert "run/provd-restart-wanted" in node.files()


BEHIND = f"sys/devices/pci0000:00/{SAS.address}"
SUBSYSTEM = "sys/devices/virtual/nvme-subsystem/nvme-subsys0"


@pytest.mark.parametrize(
    ("link", "target", "file", "text"),
    [
        ("block/sdz2", f"{BEHIND}/block/sdz/sdz2", "proc/mounts", "/dev/sdz2 / ext4 rw 0 0\n"),
        ("block/sdz3", f"{BEHIND}/block/sdz/sdz3", "sys/class/block/sdz3/holders/dm-0", ""),
        ("block/sdz1", f"{BEHIND}/block/sdz/sdz1", "zpool", "\t  /dev/sdz1  ONLINE\n"),
        ("block/nvme9n1", f"{SUBSYSTEM}/nvme9n1", "proc/mounts", "/dev/nvme9n1 /srv ext4 rw 0 0\n"),
        ("net/eth9", f"{BEHIND}/net/eth9", "sys/class/net/eth9/operstate", "up\n"),
    ],
    ids=["mount", "LVM", "ZFS", "NVMe multipath", "NIC"],
)
async def test_a_device_that_the_node_uses_is_not_taken_from_it(node, link, target, file, text):
    for directory in (target, SUBSYSTEM, f"{BEHIND}/nvme/nvme9"):
        (node.root / directory).mkdir(parents=True, exist_ok=True)
    (node.root / SUBSYSTEM / "nvme9").symlink_to(node.root / BEHIND / "nvme/nvme9")
    (node.root / "sys/class" / link).symlink_to(node.root / target)
    assert [each.obstacle for each in await drift(node.run, [SAS.id])] == [""]
    node.put(file, text)

    with pytest.raises(ProfileFailed, match=f"would take .*{link.partition('/')[2]} from the node"):
        await apply(node.run, [SAS.id])

    assert PASSTHROUGH not in node.files()
    assert "Remove 1000:0087" in (await drift(node.run, [SAS.id]))[0].obstacle
    if "holders" in file:  # As `vgchange -an` does.
        (node.root / file).unlink()
        assert await apply(node.run, [SAS.id]) == SAS.id
