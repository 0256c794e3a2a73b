"""The identity with which a node that provd has not installed reaches a described inventory."""

from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity
from provd.domain.errors import Conflict
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.node.machine import Machine
from provd.store import hosts
from support.described_inventory import REST, RestService, provd_with, register, section_of, send

BY_ID = {
    "find": {"path": "/servers?uuid={hardware_id}", "match": {"uuid": "{hardware_id}"}},
    "create": {"path": "/servers", "body": {"uuid": "{hardware_id}", "serial": "{serial}", "ip": "{ip}"}},
}
OTHER_NIC = Link("eno2", Mac("02:00:00:00:09:09"))


@pytest.fixture
def read_node(monkeypatch):
    monkeypatch.setattr(ClusterAdmin, "machine_of", reader := AsyncMock(return_value=None))
    return reader


async def imported(parts):
    host = await register(parts, "pve1", 1)

    def write(change):
        hosts.set_found(change.db, host.id, "192.0.2.1", None)
        hosts.set_state(change.db, host.id, State.READY, change.at)

    await parts.app_state.change(write)
    return host, Identity(serials=("G6AN1234",), links=(Link("eno1", host.mac), OTHER_NIC))


async def test_a_node_without_uuid_keeps_its_entry_if_an_installation_reports_another_nic(
    tmp_path, read_node
):
    service = RestService()
    async with service.up(), provd_with(tmp_path, section_of(REST, service.base_url, **BY_ID)) as parts:
        host, machine = await imported(parts)
        read_node.return_value = Machine(machine, {})
        assert await send(parts, host) == ""
        read_node.return_value = None  # The earlier reading counts.
        assert await send(parts, host) == ""
        await parts.store.write(
            lambda db: hosts.set_address(db, host.id, "192.0.2.7", f"mac-{OTHER_NIC.mac}")
        )
        assert await send(parts, host) == ""
    entry = {"id": 1, "uuid": f"mac-{host.mac}", "serial": "G6AN1234", "ip": "192.0.2.7"}
    assert list(service.servers.values()) == [entry]


async def test_sends_nothing_about_an_unread_node_or_another_machine(tmp_path, read_node):
    service = RestService()
    async with service.up(), provd_with(tmp_path, section_of(REST, service.base_url, find=None)) as parts:
        host, machine = await imported(parts)
        with pytest.raises(Conflict, match=r"cannot read the hardware ID.*provd cluster connect"):
            await send(parts, host)
        assert await send(parts, host, id="7") == ""
        read_node.return_value = Machine(evolve(machine, links=(OTHER_NIC,)), {})
        with pytest.raises(Conflict, match="another machine"):
            await send(parts, host)
    assert service.requests == []
