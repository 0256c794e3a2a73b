"""Breaks each source of facts in turn. A node that could be rebuilt before is then blocked."""

from itertools import product
from math import inf

import pytest
import trio

from provd.cluster.ok_to_stop.replies import view_command, votes_command
from provd.config.provisioning import load_config
from provd.domain.checks import Result
from provd.domain.errors import ClusterFailed, Conflict, SshFailed
from provd.provisioning.rebuild.start import RebuildRequest
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import NodeRefused
from provd.proxmox.read.node.machine import describe_command
from provd.proxmox.read.node.risks import risks_command
from provd.system.ssh.ssh_client import Completed
from provd.wiring import open_parts
from scenarios.cluster.clusters import cluster_with
from support.simulator.ssh import SimulatedSession

# A request, the check that needs it, and whether a removal with wipe needs it too.
API = [
    ("/cluster/status", "cluster", True),
    ("/cluster/config/nodes", "cluster", True),
    ("/cluster/ha/status/current", "cluster", True),
    ("/cluster/config/qdevice", "qdevice", True),
    ("/cluster/resources?type=vm", "guests", True),
    ("/cluster/ceph/metadata", "ceph", True),
    ("/nodes/pve3/ceph/mon", "ceph", True),
    ("/cluster/ha/status/manager_status", "maintenance", True),
    ("/cluster/ha/rules", "rules", False),
    ("/cluster/replication", "replication", True),
    ("/storage", "storage", True),
    ("/cluster/tasks", "tasks", True),
    ("/nodes/pve3/storage/local/content?content=backup", "backups", False),
]
SSH = [
    (describe_command(), "system", False),
    (risks_command("pve3"), "system", False),
    (votes_command(), "qdevice", False),
    (view_command([]), "storage", False),
]


def breaking(original, request, fault):
    """`ClusterNode.get` or `Session.run` with a fault in one request."""

    async def broken(self, asked, *more, **options):
        if asked != request:
            return await original(self, asked, *more, **options)
        is_api = isinstance(self, ApiClient)
        if fault == "timeout":
            assert trio.current_effective_deadline() < inf, f"{request} has no time limit"
            await trio.sleep_forever()
        if fault == "error":
            raise NodeRefused("broken", 500) if is_api else SshFailed("broken")
        return None if is_api else Completed(0, "", "")

    return broken


@pytest.mark.parametrize(
    ("client", "method", "sources"),
    [(ApiClient, "get", API), (SimulatedSession, "run", SSH)],
    ids=["API", "SSH"],
)
@pytest.mark.simulated
async def test_a_broken_source_blocks(tmp_path, client, method, sources):
    async with cluster_with(tmp_path, 3, nodes=2, trusted=client is SimulatedSession) as (world, _, [host]):
        await world.stop()
        world.configure(lambda document: document.setdefault("deadlines", {}).update(read="1m"))
        environ = {"PROVD_LIVE_PROGRAMS": str(world.lab.programs)}
        async with open_parts(load_config(world.lab.configuration, {}), environ) as parts:

            async def unknown():
                report, _ = await parts.provisioning.rebuild_starter.check(host["id"], RebuildRequest())
                return {check.name for check in report.blockers if check.result is Result.UNKNOWN}

            assert not await unknown() & {name for _, name, _ in sources}
            for (request, name, for_removal), fault in product(sources, ("error", "empty", "timeout")):
                with pytest.MonkeyPatch.context() as patch:
                    patch.setattr(client, method, breaking(getattr(client, method), request, fault))
                    # One request that hangs can use up the time for the whole cluster.
                    expected = {name, "cluster"} if fault == "timeout" else {name}
                    assert await unknown() & expected, (request, fault)
                    if for_removal:
                        with pytest.raises((ClusterFailed, Conflict), match=r"broken|unexpected|within"):
                            await parts.provisioning.decommission_starter.start(
                                host["id"], None, "a test", wipe=True
                            )
