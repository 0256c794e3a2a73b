"""The contract leaves alone what is not its own. These tests always use the simulator."""

import pytest

from components.contract.backends import MARKER, ROOT, simulated
from components.contract.scratch import open_scratch
from deploy.lab.cluster import Cluster


@pytest.fixture
def backend(tmp_path):
    return simulated(tmp_path, "pve92")


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        (f"rm {ROOT}{MARKER}", "pve3 lacks /etc/provd-contract"),
        ("qm create 9001", "are in use"),
        ("pvesm alloc tank 9000 vm-9000-disk-0 4M", "are in use"),
    ],
)
async def test_changes_need_the_marker_and_unused_ids(pve, tmp_path, command, reason):
    await pve.nodes[2].output(command)
    before = Cluster.open(tmp_path / "cluster").read()
    with pytest.raises(AssertionError, match=reason):
        async with open_scratch(pve):
            pass
    assert Cluster.open(tmp_path / "cluster").read() == before


async def test_a_case_removes_only_what_it_has_made(pve, tmp_path):
    await pve.nodes[0].output("qm create 100 --scsi0 tank:1")
    before = Cluster.open(tmp_path / "cluster").read()
    async with open_scratch(pve) as scratch:
        await scratch.machine("--scsi0 tank:1 --protection 1")
        await scratch.backup()
        await scratch.replicate()
    assert Cluster.open(tmp_path / "cluster").read() == before
