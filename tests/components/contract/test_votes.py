"""Votes and quorum while nodes are away."""

import pytest
from attrs import evolve

from components.contract.quorum_waits import HA_IDLE_SECONDS, until_spare, votes
from components.contract.scratch import until
from provd.cluster.dead_node.heartbeat import read_heartbeat_age
from provd.domain.cluster.quorum import RESET_VOTES, regain_quorum_command
from provd.domain.errors import ClusterFailed
from provd.monitoring.health import pools
from provd.monitoring.health.qdevice import parse_qdevice
from provd.proxmox.commands.join import change_votes_command
from provd.proxmox.commands.leave import expected_command, stop_corosync_command
from provd.proxmox.read.cluster.fencing import Fencing, read_fencing
from provd.proxmox.read.cluster.survey import survey
from provd.recovery.replace.corosync_key import reload_command
from provd.updates.steps.fencing import ARM, DISARM


async def test_three_nodes_can_spare_one_vote(pve, each_release):
    found = await votes(pve.nodes[1])
    cluster = (await survey(pve.api)).cluster
    assert found.spare == 1
    assert found.qdevice is False
    assert parse_qdevice(await pve.nodes[1].run(pools.COMMAND)) is None
    assert cluster.quorate is True
    assert cluster.spare_votes() == 1
    assert cluster.offline == ()


async def test_a_last_node_changes_nothing_until_its_votes_are_lowered(pve, scratch):
    one, two, three = pve.nodes

    async def resets_no_node():
        return await read_fencing(pve.api, "") in (Fencing.UNUSED, Fencing.DISARMED)

    async def is_whole():
        return all(["quorum OK" in (await node.run("ha-manager status")).stdout for node in pve.nodes])

    if await read_fencing(pve.api, "") is Fencing.ARMED:
        scratch.afterwards(one.output, ARM)
        await one.output(DISARM)
    await until(resets_no_node, HA_IDLE_SECONDS)
    await one.refusal(expected_command(1))

    scratch.afterwards(until_spare, pve, 1)
    scratch.afterwards(until, is_whole)
    for node, spare in ((three, 0), (two, -1)):
        scratch.afterwards(node.output, "systemctl start corosync")
        await node.output(stop_corosync_command())
        await until_spare(pve, spare)
    with pytest.raises(ClusterFailed):
        await votes(three)
    assert await read_heartbeat_age(one.run, three.name) < 300
    assert await read_heartbeat_age(one.run, "no-such-node") is None
    assert "no quorum" in await one.refusal(f"qm create {scratch.vmid}")

    await one.output(expected_command(1))
    await until_spare(pve, 0)
    await scratch.machine()

    await one.output(reload_command((await survey(pve.api)).cluster))
    assert (await votes(one)).spare == 0

    await one.output("corosync-cfgtool -R")
    await until_spare(pve, -1)
    await one.output(expected_command(1))
    await until_spare(pve, 0)


async def test_raised_votes_do_not_show_in_the_api_and_end_with_a_reload(pve, scratch):
    (one, two, _) = pve.nodes
    before = (await survey(pve.api)).cluster
    scratch.afterwards(one.output, RESET_VOTES)
    await one.output(regain_quorum_command(evolve(before, qdevice_votes=1)))
    await until_spare(pve, 2)
    assert (await survey(pve.api)).cluster == before
    await two.output(RESET_VOTES)
    await until_spare(pve, 1)


async def test_a_node_gets_more_votes_only_if_it_still_has_the_old_ones(pve, scratch):
    (one, two, _) = pve.nodes
    before = (await survey(pve.api)).cluster
    scratch.afterwards(until_spare, pve, 1)
    scratch.afterwards(one.output, change_votes_command(two.name, old=3, new=1))
    for new in (3, 5):
        assert (await two.output(change_votes_command(two.name.upper(), old=1, new=new))).strip() == "3"
    await until_spare(pve, 2)
    assert (await survey(pve.api)).cluster.version == before.version + 1
    refused = await one.run(change_votes_command("no-such-node", old=1, new=2))
    assert refused.exit_status != 0
    assert "does not list no-such-node" in refused.stderr
