"""In the dry run of a rollout, a node is not asked once more for each other node."""

from contextlib import asynccontextmanager

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.packages import KERNEL, offer_updates
from endtoend.world import open_world
from provd.config.provisioning import load_config
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.updates.start import ClusterUpdateRequest
from provd.wiring import open_parts
from proxmox.traffic import counting
from web.page_lab import host_in


@asynccontextmanager
async def connected(directory, size):
    """Each node is a host with a guest on a local disk, and needs a restart. provd has a token and a key."""
    async with open_world(directory, nodes=size, trusted=True) as world:
        world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
        world.proxy.open.set()  # No daemon runs, so a trial download fails at once.
        with world.cluster.edit() as state:
            state.storages[0].content += ",images"
            for vmid, name in enumerate(world.nodes, 101):
                disk = f"local:{vmid}/vm-{vmid}-disk-0.qcow2,size=1G"
                state.guests.append(Guest(vmid=vmid, node=name, config={"scsi0": disk}))
        async with open_parts(load_config(world.lab.configuration, {}), {}) as parts:
            for number, node in enumerate(world.nodes.values(), 1):
                offer_updates(node.root, KERNEL)
                await host_in(parts, State.READY, node.name, number, "nuc")
            await parts.proxmox.connection.survey()
            yield parts


async def test_the_checks_of_an_update_share_their_answers(tmp_path):
    async with connected(tmp_path, 3) as parts:
        with counting() as traffic:
            found = await parts.updates.rollouts.check(ClusterUpdateRequest(), Kind.UPDATE)
        assert [report.update_preview.restarts for report, _ in found] == [True] * 3
        assert not any(facts.survey.asked.startswith(facts.name) for _, facts in found)
        assert traffic.requests["/cluster/tasks"] == 2, (
            "the second survey is for the node that gave the first"
        )
        assert traffic.logins.total() <= 7 * 3 + 2
