"""The record of the guests that are servers, as the owner sees and corrects it."""

import json

from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.state import Storage
from deploy.lab.runtime import true_time
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.node_health import health
from support.daemon.command import provd

PATH = "/api/cluster/servers"


async def test_a_backup_server_is_recorded_warned_of_and_corrected(tmp_path):
    async with cluster_with(tmp_path, nodes=1) as (world, _, _):

        async def roles(*words):
            ended = await provd("cluster", "servers", *words, "-o", "json", config=world.lab.configuration)
            assert ended.status == 0, ended.err
            return [
                (server["vmid"], server["role"], server["proof"])
                for server in json.loads(ended.out)["servers"]
            ]

        def add_backup(state, name, kind, address, file):
            state.storages.append(
                Storage(
                    storage=name,
                    type=kind,
                    content="backup",
                    shared=True,
                    options={"server": address},
                    backups={f"{name}:backup/{file}": true_time()},
                )
            )

        keeper = (139, "backup_server", "mac")
        with world.cluster.edit() as state:
            state.guests = [server(139, "keeper", "pve1", "127.77.0.60", scsi0="local:139/vm-139-disk-0.raw")]
            add_backup(state, "pbs", "pbs", "127.77.0.60", "vm/139/2026-01-01T00:00:00Z")
        for status in ("running", "stopped"):
            with world.cluster.edit() as state:
                state.guests[0].status = status
            _, attention = await health(world)
            assert await roles("list") == [keeper]
            assert attention["own_backup"]["can_accept"]
        with world.cluster.edit() as state:
            add_backup(state, "nas", "nfs", "127.77.0.50", "vzdump-qemu-139-2026_01_01-00_00_00.vma.zst")
        assert await roles("add", "139", "gateway") == [(139, "gateway", "owner"), keeper]
        assert "own_backup" not in (await health(world))[1]

        assert keeper in await roles("deny", "139", "storage", "--storage", "nas")
        assert keeper not in await roles("deny", "139", "backup_server", "--storage", "pbs")
        assert await roles("deny", "139", "backup_server") == [(139, "gateway", "owner")]
        page = (await world.client.get("/cluster")).text
        assert all(f'data-{kind}="139"' in page for kind in ("server", "denied"))
        assert await roles("reset", "139") == [keeper]

        for field, body in (("storage", {}), ("storage", {"storage": "x"}), ("address", {"address": "-f"})):
            refused = await world.client.post(f"{PATH}/139", json={"role": "storage", **body})
            assert refused.is_client_error is True
            assert refused.json()["field"] == field
        assert (await world.client.post(f"{PATH}/999", json={"role": "gateway"})).status_code == 404
        assert (await world.client.delete(f"{PATH}/139")).status_code == 404
