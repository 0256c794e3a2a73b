"""Checks what must hold after a step has failed."""

import trio

from deploy.lab.machine.data_disks import is_in_use, read_data
from provd.domain.lifecycle import SETTLED
from scenarios.steps.faults import CAUSE
from scenarios.steps.scenarios import NAME
from support.timeouts import TIMEOUT


async def check_promises(scenario):
    world = scenario.world
    machine = scenario.machine
    with trio.fail_after(TIMEOUT):  # HA moves its services back some time after a maintenance.
        while world.cluster.read().ha_moves_at:
            await trio.sleep(0.05)
    assert "Traceback" not in world.log.read_text()
    assert set(world.rows("SELECT detail FROM steps WHERE outcome = 'failed'")) <= {(CAUSE,)}
    assert world.rows("SELECT * FROM locks") == []
    assert world.rows("SELECT id FROM operations WHERE coalesce(sealed_key, sealed_answer) NOTNULL") == []
    for moment in world.cluster.history()[world.begun :]:
        assert moment.quorate or (scenario.others == 1 and not moment.watched)
        assert not moment.down
    [(orders,)] = world.rows(
        "SELECT count(*) FROM operations WHERE answered_at NOTNULL OR id IN (SELECT operation_id FROM wipes)"
    )
    assert machine.wipes("nvme0n1") <= orders + scenario.own_installations
    assert {disk: read_data(machine, disk) for disk in scenario.data} == scenario.data
    for state, armed_until in world.rows("SELECT state, armed_until FROM hosts"):
        assert state in SETTLED
        assert armed_until is None
        cluster = world.cluster.read()
        left = await scenario.unfinished()
        assert not cluster.ha_maintenance or "end_maintenance" in left
        assert not cluster.ceph_noout or "end_noout" in left
        assert not cluster.ha_disarmed or "arm_ha" in left
        assert all(resource.state != "ignored" for resource in cluster.ha_resources) or "return_to_ha" in left
        assert all(job.complete and not job.disable for job in cluster.replication) or (
            "resume_replication" in left
        )
        for guest in cluster.guests:
            is_rescued = (guest.vmid,) in scenario.world.rows("SELECT vmid FROM rescued_guests")
            assert guest.node == NAME or is_rescued or str(guest.vmid) in " ".join(left.values())
        if state == "ready" and not scenario.is_dead:
            assert cluster.nodes[NAME].online
            assert cluster.nodes[NAME].qdevice or "connect_qdevice" in left
            assert left or all(is_in_use(machine, disk) for disk in scenario.data)
