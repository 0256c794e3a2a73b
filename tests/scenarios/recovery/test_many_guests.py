"""The rescue, the forecast and the rebuild work with 1,000 guests of 30 snapshots each."""

import json

from deploy.lab.cluster.state import Guest
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import share

VMIDS = range(100, 1100)
SNAPSHOTS = [f"before-update-{number}" for number in range(30)]


def machine(vmid):
    config = {
        "scsi0": f"nas:{vmid}/vm-{vmid}-disk-0.qcow2,discard=on,iothread=1,size=1G",
        "net0": f"virtio=02:00:00:00:{vmid >> 8:02X}:{vmid & 255:02X},bridge=vmbr0,firewall=1",
        "memory": "16",
        "tags": ";".join(f"tag{number}" for number in range(60)),
    }
    return Guest(vmid=vmid, node="pve3", status="stopped", config=config, snapshots=SNAPSHOTS)


async def test_the_plans_have_all_guests_and_can_be_confirmed(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [node], _):
        with world.cluster.edit() as state:
            state.storages.append(share("nas", []))
            state.guests += map(machine, VMIDS)

        rebuild = await world.call("POST", "/api/hosts/1/rebuild?dry_run=true", {"drain": True})
        assert [check for check in rebuild["checks"] if check["result"] == "blocked"] == []
        await world.call("POST", "/api/hosts/1/snapshots")
        forecast = await world.call("POST", "/api/recovery/check", {})
        [own] = [found for found in forecast["nodes"] if found["node"] == "pve3"]
        assert [guest["vmid"] for guest in own["scenarios"][0]["guests"]] == list(VMIDS)

        await world.power_off(node)
        path = "/api/hosts/1/rescue?dry_run=true"
        plan = await world.call("POST", path, {"old_system_is_off": True})
        assert len(json.dumps(plan["confirmation"])) > 100_000
        confirmed = await world.call("POST", path, plan["confirmation"])
        assert [guest["vmid"] for guest in confirmed["guests"] if guest["verdict"] == "comes"] == list(VMIDS)
