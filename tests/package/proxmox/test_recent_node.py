"""After a search for a node, reads cost fewer requests, and still say what is true now."""

import pytest
import trio

from deploy.lab.cluster.state import Guest, HaResource
from package.proxmox.connection_lab import open_lab
from package.proxmox.served_cluster import PASSWORD
from package.proxmox.traffic import counting
from provd.domain.text.secrets import Secret
from provd.proxmox import connection
from provd.proxmox.api.client import HA_STATUS, LoginRefused
from provd.proxmox.read.cluster.survey import read_ha_services


@pytest.fixture
async def lab(tmp_path, simulation):
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        yield lab


async def reader(lab, **more):
    node, _ = await lab.connection.reader(PASSWORD, **more)
    return node.node_name


async def test_one_request_confirms_the_quorum_and_lists_the_present_services(lab):
    with lab.cluster.edit() as state:
        state.guests.append(Guest(vmid=100, node="pve2"))
        state.ha_resources.append(HaResource(sid="vm:100", node="pve2"))
    with counting() as traffic:
        [service] = await read_ha_services(*await lab.connection.reader(PASSWORD))
    assert service.sid == "vm:100"
    assert traffic.requests == {HA_STATUS: 1}


@pytest.mark.parametrize("down", [[], ["pve1"]], ids=["cut off", "dead"])
async def test_another_node_answers_as_soon_as_the_recent_one_drops_out(lab, down):
    with lab.cluster.edit() as state:
        state.faults.peer_down = down
        state.nodes["pve1"].online = False
    assert await reader(lab) in ("pve2", "pve3")


async def test_the_recent_node_does_not_answer_for_itself_or_for_another_password(lab):
    assert await reader(lab, avoid=["PVE1"]) in ("pve2", "pve3")
    assert await reader(lab) == "pve1"
    with pytest.raises(LoginRefused):
        await lab.connection.reader(Secret("a guess"))


async def test_a_forgotten_node_is_learned_again(lab):
    await lab.connection.known.forget("pve2")
    await reader(lab)
    assert "pve2" in lab.remembered()


async def test_an_old_search_is_repeated(lab):
    await trio.sleep(connection.RECENT_SECONDS)
    with counting() as traffic:
        await reader(lab)
    assert traffic.requests["/nodes"] == 1


async def test_a_survey_without_details_has_the_present_nodes_and_guests(lab):
    await lab.connection.survey(PASSWORD, node_details=False)
    with lab.cluster.edit() as state:
        state.nodes["pve3"].online = False
        state.guests.append(Guest(vmid=100, node="pve2"))
    survey = await lab.connection.survey(PASSWORD, node_details=False)
    assert list(survey.cluster.offline) == ["pve3"]
    assert [guest.vmid for guest in survey.guests] == [100]
    assert not survey.processors
