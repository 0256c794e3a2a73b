"""Where the releases of Proxmox VE differ."""

import json

import pytest

from components.contract.scratch import until
from provd.proxmox.commands.leave import maintenance_command
from provd.proxmox.read.cluster.fencing import Fencing, read_fencing
from provd.proxmox.read.cluster.survey import read_ha_services
from provd.proxmox.read.placement.migrations import CLUSTER_PATHS, parse_migrations
from provd.proxmox.read.placement.preconditions import read_with_preconditions


async def test_containers_have_preconditions_since_release_9(each_release, pve, scratch):
    one, two, three = pve.nodes
    await scratch.container(f"--rootfs {pve.pool}:1")
    guests = [await scratch.guest()]
    answers, stored = await read_with_preconditions(one.run, one.name, guests, CLUSTER_PATHS, None)
    said = answers.text(f"/nodes/{one.name}/lxc/{scratch.vmid}/migrate")
    if pve.release < (9,):
        assert "No 'get' handler defined" in said
    else:
        assert set(json.loads(said)["allowed-nodes"]) == {two.name, three.name}
    [found] = parse_migrations(answers, guests, {guest.vmid: guest.config for guest in stored}).each
    assert found.obstacle == ""
    assert found.refused == {}


async def test_a_command_arms_ha_even_without_services(each_release, pve, scratch):
    one, two, _ = pve.nodes
    if await read_ha_services(pve.api):
        pytest.skip("needs a cluster without HA services")
    await one.output(maintenance_command(two.name, on=False))

    async def is_armed():
        expected = Fencing.ARMED if pve.release >= (9, 2) else Fencing.GOING_IDLE
        return await read_fencing(pve.api, two.name) is expected

    await until(is_armed)
