"""A script whose files are in place still has to finish what failed after it wrote them."""

import pytest

from provd.domain.errors import ProfileFailed
from provd.host_os import kernel_arguments, scripts
from provd.host_os.profile import passthrough
from support.fake_root import FakeRoot


@pytest.mark.parametrize(
    ("take", "value", "program"),
    [
        (
            lambda run, value: scripts.run_script(run, scripts.REPOSITORIES, value, ""),
            "no-subscription",
            "apt-get",
        ),
        (lambda run, value: kernel_arguments.apply(run, [value]), "iommu=pt", "update-grub"),
        (lambda run, value: passthrough.apply(run, [value]), "10de:2684", "update-initramfs"),
        (lambda run, value: scripts.run_script(run, scripts.NTP, value), "192.0.2.1", "systemctl"),
    ],
    ids=["repositories", "kernel", "passthrough", "ntp"],
)
async def test_repeats_the_failed_command_until_it_works(tmp_path, take, value, program):
    host = FakeRoot(tmp_path)
    host.put(
        "etc/apt/sources.list.d/pve.sources",
        "Types: deb\nURIs: https://enterprise.proxmox.com/debian\nComponents: pve-enterprise\n",
    )
    for file in (
        "etc/chrony/chrony.conf",
        "etc/modprobe.d/x",
        "etc/modules-load.d/x",
        "proc/cmdline",
        "proc/mounts",
    ):
        host.put(file, "")
    host.put("sys/bus/pci/devices/0000:01:00.0/uevent", "PCI_ID=10DE:2684\n")
    host.put("sys/bus/pci/devices/0000:01:00.0/class", "0x030000\n")
    host.put("sys/bus/pci/devices/0000:01:00.0/modalias", "")
    host.program("zpool")
    host.program(program, "echo broken >&2; exit 1")
    for _ in range(2):
        with pytest.raises(ProfileFailed, match="broken"):
            await take(host.run, value)
    host.program(program)
    assert await take(host.run, value) == value
    assert await take(host.run, value) == ""
    assert len([call for call in host.calls() if call.startswith(program)]) == 1
