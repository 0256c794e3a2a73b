"""A script whose files are in place still has to finish what failed after it wrote them."""

import pytest

from provd.domain.errors import ProfileFailed
from provd.host_os import scripts
from support.fake_root import FakeRoot


@pytest.mark.parametrize(
    ("name", "values", "program"),
    [
        ("REPOSITORIES", ["no-subscription", ""], "apt-get"),
        ("KERNEL", ["iommu=pt"], "update-grub"),
        ("PASSTHROUGH", ["10de:2684"], "update-initramfs"),
        ("NTP", ["192.0.2.1"], "systemctl"),
    ],
)
async def test_repeats_the_failed_command_until_it_works(tmp_path, name, values, program):
    host = FakeRoot(tmp_path)
    script = getattr(scripts, name)
    host.put(
        "etc/apt/sources.list.d/pve.sources",
        "Types: deb\nURIs: https://enterprise.proxmox.com/debian\nComponents: pve-enterprise\n",
    )
    for file in ("etc/chrony/chrony.conf", "etc/modprobe.d/x", "etc/modules-load.d/x", "proc/cmdline"):
        host.put(file, "")
    host.program(program, "echo broken >&2; exit 1")
    for _ in range(2):
        with pytest.raises(ProfileFailed, match="broken"):
            await scripts.run_script(host.run, script, *values)
    host.program(program)
    assert await scripts.run_script(host.run, script, *values) == values[0]
    assert await scripts.run_script(host.run, script, *values) == ""
    assert len(host.calls()) == 1
