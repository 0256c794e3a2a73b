"""The guests of a simulated node stop with it, and start at its boot as in Proxmox VE."""

import pytest

from deploy.lab.cluster.commands.systemctl import BOOTING
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.state import Guest, HaResource
from project.lab.cluster_lab import eventually
from project.lab.node_lab import open_nodes

ONBOOT, MANUAL, MANAGED, IGNORED, IGNORED_ONBOOT, ELSEWHERE = range(100, 106)


@pytest.fixture
async def lab(tmp_path):
    """Two nodes. pve2 has run all guests but one, and is off."""
    async with open_nodes(tmp_path, 2) as lab:
        with lab.cluster.edit() as state:
            state.guests += [Guest(vmid=vmid, node="pve2") for vmid in (MANUAL, MANAGED, IGNORED)]
            for vmid in (ONBOOT, IGNORED_ONBOOT):
                state.guests.append(Guest(vmid=vmid, node="pve2", config={"onboot": "1"}))
            state.guests.append(Guest(vmid=ELSEWHERE, node="pve1"))
            for vmid, wanted in ((MANAGED, "started"), (IGNORED, "ignored"), (IGNORED_ONBOOT, "ignored")):
                state.ha_resources.append(HaResource(sid=f"vm:{vmid}", node="pve2", state=wanted))
        await lab.nodes["pve2"].power_off()
        yield lab


def running(lab):
    return {guest.vmid for guest in lab.cluster.read().guests if guest.status == "running"}


async def test_guests_stop_with_their_node_and_count_as_down(lab):
    assert running(lab) == {ELSEWHERE}
    moment = lab.cluster.history()[-1]
    assert (len(moment.down), moment.stopped) == (5, ())


async def test_guests_start_when_their_node_has_quorum(lab):
    await lab.nodes["pve1"].power_off()
    await lab.up("pve2")
    booting = Machine(lab.nodes["pve2"].root).path(BOOTING)
    assert (running(lab), booting.exists()) == (set(), True)
    await lab.up("pve1")
    await eventually(lambda: running(lab) == {ONBOOT, MANAGED, IGNORED_ONBOOT})
    assert not booting.exists()


async def test_ha_starts_nothing_until_it_is_armed(lab):
    with lab.cluster.edit() as state:
        state.ha_disarmed = True
    await lab.up("pve2")
    assert running(lab) == {ELSEWHERE, ONBOOT, IGNORED_ONBOOT}
    with lab.cluster.edit() as state:
        state.ha_disarmed = False
    await eventually(lambda: MANAGED in running(lab))


async def test_ha_starts_nothing_on_a_node_whose_local_manager_is_disabled(lab):
    with Machine(lab.nodes["pve2"].root).edit() as own:
        own.disabled_units.append("pve-ha-lrm")
    await lab.up("pve2")
    assert running(lab) == {ELSEWHERE, ONBOOT, IGNORED_ONBOOT}


async def test_a_drop_in_holds_back_all_guests_but_those_of_ha(lab):
    root = lab.nodes["pve2"].root
    (root / "hold").write_text("true\n")
    drop_in = root / "etc/systemd/system/pve-guests.service.d/hold.conf"
    drop_in.parent.mkdir(parents=True)
    drop_in.write_text("[Service]\nExecStart=\nExecStart=/bin/sh /hold\n")
    await lab.up("pve2")
    assert running(lab) == {ELSEWHERE, MANAGED}
