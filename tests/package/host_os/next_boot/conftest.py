import pytest

from deploy.lab.machine import kernels, packages
from deploy.lab.machine.kernels import NEW_KERNEL
from deploy.lab.machine.programs import install_programs
from support.fake_root import FakeRoot


@pytest.fixture
async def node(tmp_path):
    """A simulated node that has just got a new kernel."""
    root = FakeRoot(tmp_path)
    for directory in ("usr/local/sbin", "var/log"):
        (tmp_path / directory).mkdir(parents=True)
    for name in ("systemctl", "ip", "corosync-quorumtool", "cryptsetup"):
        root.program(name)
    install_programs(tmp_path)
    packages.boot_kernel(tmp_path)
    await root.run(f"{kernels.INSTALL_KERNEL}install_kernel {NEW_KERNEL}")
    return root
