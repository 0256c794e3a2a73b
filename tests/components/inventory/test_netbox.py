"""The manual's example keeps one device for each host in the real NetBox, and touches no other device."""

import pytest
import trio
from attrs import frozen

from components.inventory.netbox import V1_TOKEN, V2_TOKEN, open_netbox
from provd.admin.doctor.inventory import check_inventory
from provd.domain.activity import Event
from provd.store import hosts
from provd.system.http import http_client
from support.daemon.command import provd
from support.daemon.world import open_world
from support.described_inventory import (
    NETBOX,
    add_inventory,
    installed,
    provd_with,
    remove,
    section_of,
    send,
    set_serial,
)
from support.tiers import needs

DEVICE = {"device_type": 1, "role": {"slug": "hypervisor"}, "site": {"slug": "home"}}


@pytest.fixture(scope="module")
def prepared():
    """NetBox with what the manual asks for, and with devices whose names are close to those of the hosts."""
    with open_netbox() as netbox:
        for site in ("home", "office"):
            netbox.call("POST", "/dcim/sites/", {"name": site, "slug": site})
        netbox.call("POST", "/dcim/device-roles/", {"name": "Hypervisor", "slug": "hypervisor"})
        maker = netbox.call("POST", "/dcim/manufacturers/", {"name": "Minisforum", "slug": "minisforum"})
        netbox.call(
            "POST", "/dcim/device-types/", {"manufacturer": maker["id"], "model": "MS-01", "slug": "a"}
        )
        for name, site in (("nuc1", "office"), ("pve1", "office"), ("nuc10", "home"), (None, "home")):
            netbox.call("POST", "/dcim/devices/", DEVICE | {"name": name, "site": {"slug": site}})
        yield netbox, netbox.devices()


@pytest.fixture
def netbox(prepared):
    netbox, others = prepared
    yield netbox
    assert [device for device in netbox.devices() if device["id"] <= len(others)] == others


@pytest.fixture
def new_devices(prepared):
    """A function that lists the devices that the test has added. They are deleted afterwards."""
    netbox, others = prepared

    def listed():
        return [device for device in netbox.devices() if device["id"] > len(others)]

    yield listed
    for device in listed():
        netbox.call("DELETE", f"/dcim/devices/{device['id']}/")


@pytest.fixture
def provd_for(tmp_path, netbox):
    def open_provd(token=V2_TOKEN, **changes):
        return provd_with(tmp_path, section_of(NETBOX, f"{netbox.url}/api", **changes), token)

    return open_provd


@needs("sshd")
async def test_an_installation_a_rebuild_and_an_outage_leave_one_device_and_a_removal_none(
    tmp_path, netbox, new_devices
):
    section = section_of(NETBOX, f"{netbox.url}/api", "nuc")
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        world.configure(lambda document: add_inventory(document, world.lab.directory, section, V2_TOKEN))
        await world.start()
        doctor = await provd("doctor", config=world.lab.configuration, COLUMNS="200")
        assert "The service answers the request find." in doctor.out
        machine = world.machine()
        serial = machine.hardware.system["serial"]
        host, installation = await world.whole_rebuild(machine)
        await world.reported(installation, Event.INVENTORY_TOLD)
        [device] = await trio.to_thread.run_sync(new_devices)
        assert (device["name"], device["serial"]) == ("nuc1", serial)
        assert device["device_type"]["model"] == "MS-01"
        assert (device["role"]["slug"], device["site"]["slug"]) == ("hypervisor", "home")

        edit = {"serial": "WRONG", "description": "top shelf"}
        await trio.to_thread.run_sync(netbox.call, "PATCH", f"/dcim/devices/{device['id']}/", edit)
        await trio.to_thread.run_sync(netbox.stop)
        try:
            rebuild = await world.rebuild(host)
            await world.reported(rebuild, Event.INVENTORY_PENDING, "Connection refused")
        finally:
            await trio.to_thread.run_sync(netbox.start)
        await world.reported(rebuild, Event.INVENTORY_TOLD)
        [again] = await trio.to_thread.run_sync(new_devices)
        assert (again["id"], again["serial"], again["description"]) == (
            device["id"],
            serial,
            "top shelf",
        )

        removal = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=202)
        assert (await world.until_over(removal))["outcome"] == "done", await world.messages(removal)
        assert V2_TOKEN not in world.log.read_text()
    assert new_devices() == []


@frozen
class LosesRepliesToPost(http_client.AsyncBaseTransport):
    inner: http_client.AsyncBaseTransport

    async def handle_async_request(self, request):
        response = await self.inner.handle_async_request(request)
        if request.method == "POST":
            await response.aclose()
            raise http_client.DROPPED[0]("the reply was lost")
        return response

    async def aclose(self):
        await self.inner.aclose()


async def test_a_lost_reply_leaves_one_device_which_is_provds(provd_for, new_devices):
    async with provd_for() as parts:
        host = await installed(parts)
        before = http_client.OPEN_TRANSPORT.set(
            lambda *tls: LosesRepliesToPost(http_client.open_transport(*tls))
        )
        assert await send(parts, host) == ""
        http_client.OPEN_TRANSPORT.reset(before)
        assert await send(parts, host) == ""
        assert len(new_devices()) == 1
        await remove(parts, host)
    assert new_devices() == []


async def test_the_device_follows_a_new_name_and_machine_with_a_v1_token(provd_for, new_devices):
    async with provd_for(V1_TOKEN, token_header="Authorization: Token {token}") as parts:
        host = await installed(parts, serial="Default string")
        assert await send(parts, host) == ""
        [before] = new_devices()
        await parts.store.write(lambda db: hosts.rename(db, host.id, "pve2"))
        await set_serial(parts, host, "SERIAL-2")
        assert await send(parts, host) == ""
    [after] = new_devices()
    assert before["serial"] == ""
    assert (after["id"], after["name"], after["serial"]) == (before["id"], "pve2", "SERIAL-2")


async def test_the_owners_device_keeps_its_serial_number_and_is_not_removed(provd_for, netbox, new_devices):
    netbox.call("POST", "/dcim/devices/", DEVICE | {"name": "PVE1", "serial": "FROM-THE-LABEL"})
    async with provd_for() as parts:
        host = await installed(parts, serial="Default string")
        assert await send(parts, host) == ""
        assert "removed nothing" in await remove(parts, host)
    assert [(device["name"], device["serial"]) for device in new_devices()] == [("pve1", "FROM-THE-LABEL")]


async def test_a_misspelled_filter_reaches_no_other_device(provd_for, new_devices):
    """NetBox ignores it, and lists all devices."""
    find = section_of(NETBOX, "")["find"] | {"path": "/dcim/devices/?hostname={hostname}"}
    async with provd_for(find=find | {"path": find["path"] + "&limit=2"}) as parts:
        host = await installed(parts)
        assert "it has more pages" in await send(parts, host)
        assert new_devices() == []
    async with provd_for(find=find) as parts:
        [check] = await check_inventory(parts.config, {})
        assert "seems to ignore the filter" in check.message
        assert [await send(parts, host), await send(parts, host)] == ["", ""]
    assert len(new_devices()) == 1


async def test_a_refusal_has_netboxs_reason(provd_for, new_devices):
    async with provd_for("nbt_provdtestkey.wrong") as parts:
        [check] = await check_inventory(parts.config, {})
        assert "Invalid v2 token" in check.message
    async with provd_for(server_type_map={"compute": 99}) as parts:
        assert "Related object not found" in await send(parts, await installed(parts))
    assert new_devices() == []
