"""The setup of GPU passthrough and its check, by a real shell in the directory of a simulated node."""

from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from deploy.lab.machine.hardware import GRAPHICS_CARD, PciFunction, gpu_node, nuc
from deploy.lab.machine.kernel_view import write_kernel_view
from provd.domain.baremetal.gpus import parse_gpus
from provd.domain.baremetal.hardware import Hardware, differences
from provd.domain.errors import Incomplete, ProfileFailed
from provd.domain.provisioning.profile import Profile
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.gpu import gpu_step
from provd.host_os.profile.steps import steps_of
from provd.provisioning.rebuild.steps.gpu import CHECK_GPU
from provd.proxmox.read.node.machine import DESCRIBE_GPUS
from support.fake_root import FakeRoot
from support.tiers import needs

MAC = "02:00:00:00:00:07"
TOWER = gpu_node(MAC, "10.0.0.7")
ROOT = "root=ZFS=rpool/ROOT/pve-1 boot=zfs"
CARD = "0000:01:00.0/0x030000/0x10de/0x2684/nouveau"
RESTART = "run/provd-restart-wanted"


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path / "o'root $x")
    node.put("etc/kernel/cmdline", f"{ROOT}\n")
    node.put("etc/kernel/proxmox-boot-uuids", "1234-ABCD\n")
    node.put("etc/default/grub", 'GRUB_CMDLINE_LINUX_DEFAULT="quiet"\n')
    boot(node)
    for program in ("update-grub", "update-initramfs", "proxmox-boot-tool"):
        node.program(program)
    return node


def boot(node, hardware=TOWER):
    write_kernel_view(node.root, hardware, pins={}, bridged=MAC)
    node.put("run/calls", "")


async def apply(node, **profile):
    return [await step.take(node.run) for step in (*steps_of(Profile(**profile)), gpu_step())]


async def check(node, *, ids=None, is_new=True, has_failed=False):
    profiles = Mock(of=lambda _: Profile(pci_passthrough=ids))
    context = Mock(node="gpu1", run=node.run, report=AsyncMock(), has_temporary_key=is_new)
    context.services = Mock(__getitem__=lambda _, kind: {HostProfiles: profiles}[kind])
    context.has_unfinished.return_value = has_failed
    context.incomplete = lambda _, message: Incomplete(message)
    return await CHECK_GPU.do(context)


@pytest.mark.parametrize("shell", ["sh", pytest.param("busybox sh", marks=needs("busybox"))])
async def test_lists_each_function_of_each_gpu_once(node, shell):
    others = (
        PciFunction("0000:00:02.0", "030000", "8086:a7a0", "i915"),
        PciFunction("0000:00:02.1", "038000", "8086:a7a1"),
        PciFunction("0000:00:02.2", "030000", "8086:a7a0", "a virtual function"),
        PciFunction("0000:00:02.3", "0c0330", "1022:1639", "xhci_hcd"),
        PciFunction("0000:00:1f.3", "040300", "8086:51ca", "snd_hda_intel"),
    )
    boot(node, evolve(TOWER, gpus=(*GRAPHICS_CARD, *others)))
    node.put("sys/bus/pci/devices/0000:00:02.2/physfn", "")
    script = f"{DESCRIBE_GPUS}describe_gpus".encode()
    assert [gpu.described for gpu in parse_gpus((await node.run(shell, script)).stdout)] == [
        "Intel 8086:a7a0, display 8086:a7a1",
        "NVIDIA 10de:2684, audio 10de:22ba",
    ]
    (node.root / "sys/bus/pci/devices/0000:01:00.1/vendor").unlink()
    assert parse_gpus((await node.run(shell, script)).stdout) is None


@pytest.mark.parametrize(
    "line", [None, 7, "", CARD, f"{CARD}<b> end", f"{CARD} " * 300 + "end"], ids=range(6)
)
def test_a_broken_report_is_unknown(line):
    assert parse_gpus(line) is None


def test_unknown_gpus_are_no_change_of_hardware():
    unknown = Hardware(identity="", product="", installer=(9, 2), links=())
    without, with_card = (evolve(unknown, gpus=parse_gpus(line)) for line in ("end", f"{CARD} end"))
    assert [*differences(unknown, with_card), *differences(with_card, unknown)] == []
    assert list(differences(with_card, without)) == ["missing GPU NVIDIA 10de:2684"]
    assert list(differences(without, with_card)) == ["new GPU NVIDIA 10de:2684"]


async def gpu_differences(run):
    return [(drift.setting, drift.old, drift.new) for drift in await gpu_step().compare(run)]


@pytest.mark.parametrize(
    ("hardware", "words"), [(TOWER, "iommu=pt"), (nuc(MAC, "10.0.0.7"), "intel_iommu=on iommu=pt")]
)
async def test_changes_what_its_differences_name_and_only_once(node, hardware, words):
    boot(node, hardware)
    before = node.files()
    assert await gpu_differences(node.run) == [
        ("vfio modules", "", "vfio vfio_iommu_type1 vfio_pci"),
        ("IOMMU arguments of GRUB", "", words),
        ("IOMMU arguments in /etc/kernel/cmdline", "", words),
    ]
    assert node.files() == before

    await apply(node)
    assert node.read("etc/kernel/cmdline") == f"{ROOT} {words}\n"
    assert node.read("etc/modules-load.d/provd-vfio.conf") == "vfio\nvfio_iommu_type1\nvfio_pci\n"
    assert node.calls() == ["update-initramfs -u -k all", "update-grub ", "proxmox-boot-tool refresh"]
    applied = node.files()
    assert RESTART in applied
    assert await gpu_differences(node.run) == []
    assert await apply(node) == [""]
    assert node.files() == applied

    boot(node, hardware)
    assert await apply(node) == [""]
    assert RESTART not in node.files()


async def test_a_system_with_only_grub_keeps_the_owners_arguments(node):
    for name in ("cmdline", "proxmox-boot-uuids"):
        (node.root / "etc/kernel" / name).unlink()
    node.put("etc/default/grub", '#GRUB_CMDLINE_LINUX=x\nGRUB_CMDLINE_LINUX_DEFAULT="quiet iommu=pt"\n')
    await apply(node)
    assert sorted(name for name in node.files() if name.startswith("etc/")) == [
        "etc/default/grub",
        "etc/modules-load.d/provd-vfio.conf",
    ]
    assert "proxmox-boot-tool refresh" not in node.calls()


async def test_does_not_compete_with_the_kernel_arguments_of_the_profile(node):
    for arguments in (("iommu=pt", "pcie_aspm=off"), ("pcie_aspm=off",), ("nomodeset",)):
        await apply(node, kernel_arguments=arguments)
        assert node.read("etc/kernel/cmdline") == f"{ROOT} iommu=pt {arguments[-1]}\n"
        assert await gpu_differences(node.run) == []
        assert await apply(node, kernel_arguments=arguments) == ["", ""]


async def test_a_failed_update_of_the_boot_loader_is_a_difference_until_it_is_repeated(node):
    node.program("update-grub", "echo no space >&2; exit 1")
    with pytest.raises(ProfileFailed, match="no space"):
        await apply(node)
    assert RESTART not in node.files()
    assert [setting for setting, _, _ in await gpu_differences(node.run)] == ["boot files for the IOMMU"]
    node.program("update-grub")
    await apply(node)
    assert "update-grub " in node.calls()
    assert await gpu_differences(node.run) == []


async def test_arguments_that_a_later_file_drops_are_a_failure(node):
    node.put("etc/default/grub.d/zz.cfg", "GRUB_CMDLINE_LINUX_DEFAULT=quiet\n")
    with pytest.raises(ProfileFailed, match="a later file"):
        await apply(node)


async def test_names_the_argument_that_turns_the_iommu_off(node):
    with pytest.raises(ProfileFailed, match="the kernel gets amd_iommu=off"):
        await apply(node, kernel_arguments=("amd_iommu=off",))
    boot(node)
    with pytest.raises(Incomplete, match="off, because the kernel has the argument amd_iommu=off"):
        await check(node)


async def test_a_pending_reboot_resolves_no_failure(node):
    ids = ("10de:2684",)
    with pytest.raises(Incomplete, match="vfio-pci does not hold 10de:2684"):
        await check(node, ids=ids)
    node.put(RESTART, "")
    assert "needs a reboot of gpu1" in await check(node, ids=ids, is_new=False)
    for situation in ({"is_new": True}, {"is_new": False, "has_failed": True}):
        with pytest.raises(Incomplete, match="needs a reboot of gpu1"):
            await check(node, ids=ids, **situation)


async def test_an_iommu_without_groups_or_unread_devices_are_not_ok(node):
    (node.root / "sys/kernel/iommu_groups/0").rmdir()
    with pytest.raises(Incomplete, match=r"The IOMMU is off\. `dmesg"):
        await check(node)
    (node.root / "sys/bus/pci/devices/0000:00:00.0/class").unlink()
    with pytest.raises(Incomplete, match="could not read"):
        await check(node)


async def test_an_argument_that_turns_the_iommu_off_is_not_overridden(node):
    await apply(node)
    line = (node.root / "etc/kernel/cmdline").read_text()
    node.put("etc/kernel/cmdline", f"{line.strip()} intel_iommu=off\n")
    before = node.files()
    [drift] = await gpu_step().compare(node.run)
    assert "/etc/kernel/cmdline" in drift.obstacle
    with pytest.raises(ProfileFailed, match="the kernel gets intel_iommu=off"):
        await apply(node)
    assert node.files() == before
    node.put("etc/kernel/cmdline", line)
    assert await gpu_step().compare(node.run) == []
