"""An old volume only counts as gone if its storage works."""

import pytest

from provd.cluster.rescued_guests.commands import read_times
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.guests import StorageDefinition
from provd.system.ssh.ssh_client import Completed


async def empty_group(active):
    async def run(command):
        said = "rows []" if "/content" in command else f'storage [{{"active":{active},"avail":0}}]'
        return Completed(exit_status=0, stdout=said, stderr="")

    return await read_times(run, "pve3", StorageDefinition(storage="data", type="lvm"))


async def test_a_missing_volume_group_is_not_an_empty_one():
    assert await empty_group(active=1) == {}
    with pytest.raises(ClusterFailed, match="not active"):
        await empty_group(active=0)
