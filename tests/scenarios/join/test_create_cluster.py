"""Creates a cluster from bare machines. The operator enters no address, fingerprint or password."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from provd.domain.activity import Event
from support.daemon.world import World, open_world


@pytest.fixture
async def bare(tmp_path: Path) -> AsyncIterator[World]:
    """A lab without a cluster."""
    async with open_world(tmp_path / "lab", nodes=0) as world:
        yield world


async def test_bare_machines_become_a_cluster(bare: World) -> None:
    """The first host creates it, and the others join. This continues after provd was killed."""
    await bare.start()
    machines = [bare.machine(number) for number in (1, 2, 3)]
    hosts = [await bare.register(machine) for machine in machines[:2]]
    hosts.append(await bare.register(machines[2], options={"profile": {"repositories": "enterprise"}}))
    request = {"name": "homelab", "hosts": [host["id"] for host in hosts]}
    checked = await bare.call("POST", "/api/cluster/create?dry_run=true", request)
    assert [host["verdict"] for host in checked["hosts"]] == ["warning"] * 3  # their disks are unknown
    begun = await bare.call("POST", "/api/cluster/create", request, expect=202)
    first, *others = begun["operations"]
    for machine in machines:
        bare.power_on(machine)
    await bare.reported(others[0], Event.OPERATION_WAITS)
    await bare.restart_killed()
    for operation in begun["operations"]:
        over = await bare.until_over(operation)
        assert over["outcome"] == "done", await bare.messages(operation)
    assert bare.node_states() == {"nuc1": True, "nuc2": True, "nuc3": True}
    assert bare.cluster.read().name == "homelab"
    assert Event.CLUSTER_CREATED in await bare.events(first)
    sources = [machine.root / "etc/apt/sources.list.d" for machine in machines]
    assert [(source / "provd-no-subscription.sources").exists() for source in sources] == [True, True, False]
    assert "Enabled: no" in (sources[0] / "pve-enterprise.sources").read_text()

    # provd's own key and token are sufficient for everything that follows.
    cluster = await bare.call("POST", "/api/cluster")
    assert cluster["name"] == "homelab"
    assert cluster["quorate"] is True
    again = await bare.call("POST", "/api/cluster/create", request, expect=409)
    assert "already has a cluster" in again["detail"]

    # provd can forget it. Its nodes keep running.
    assert "Disconnect the cluster homelab?" in (await bare.client.get("/cluster")).text
    await bare.call("DELETE", "/api/cluster/create", expect=422)
    await bare.call("DELETE", "/api/cluster/create?name=homelab", expect=204)
    assert set(bare.node_states().values()) == {True}
    assert (await bare.call("GET", "/api/cluster"))["remembered"] == []
    another = {**request, "name": "another"}
    refused = await bare.call("POST", "/api/cluster/create", another, expect=409)
    assert "nuc1 was last seen as the node nuc1" in refused["detail"]
    await bare.call("DELETE", "/api/cluster/members/nuc1", expect=204)
    refused = await bare.call("POST", "/api/cluster/create", another, expect=409)
    assert "`provd host erase nuc1`" in refused["detail"]
    await bare.power_off(machines[0])
    erasure = await bare.call("POST", f"/api/hosts/{hosts[0]['id']}/wipe", {"hostname": "nuc1"}, expect=202)
    bare.power_on(machines[0])
    assert (await bare.until_over(erasure))["outcome"] == "done"
    checked = await bare.call("POST", "/api/cluster/create?dry_run=true", another)
    assert [host["verdict"] == "blocked" for host in checked["hosts"]] == [False, True, True]
