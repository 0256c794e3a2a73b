"""With described requests, a host gets one entry in the inventory, and no other entry changes."""

from functools import partial

import pytest
import trio

from package.web.page_lab import register
from provd.admin.doctor.inventory import check_inventory
from provd.domain.errors import Conflict, Invalid, InventoryFailed
from provd.store import hosts, inventory_outbox
from provd.web.app import create_app
from support.described_inventory import (
    ONLY_CREATES,
    REST,
    TOKEN,
    RestService,
    finish_installation,
    installed,
    provd_with,
    remove,
    section_of,
    send,
    set_serial,
)

PVE1 = {"id": 1, "name": "pve1", "ip": "192.0.2.1", "mac": "52:54:00:00:00:01", "type_id": 3}
BY_NAME = {"path": "/servers?name={hostname}", "match": {"name": "{hostname}"}}
BY_SERIAL = {
    "find": {"path": "/servers?serial={serial}", "match": {"serial": "{serial}"}},
    "create": {"path": "/servers", "body": {"name": "{hostname}", "serial": "{serial}"}},
}
UNCERTAIN = {"no reply": None, "500": (500, {}), "504": (504, {}), "303": (303, {}), "no ID": (201, "ok")}


@pytest.fixture
async def service():
    async with RestService().up() as service:
        yield service


@pytest.fixture
def provd(tmp_path, service):
    return lambda **changes: provd_with(tmp_path, section_of(REST, service.base_url, **changes))


async def rename(parts, host, name):
    await parts.store.write(lambda db: hosts.rename(db, host.id, name))


async def test_the_manuals_example_creates_updates_and_removes(provd, service):
    async with provd() as parts:
        host = await installed(parts)
        assert await send(parts, host) == ""
        assert service.servers == {1: PVE1}
        await rename(parts, host, "pve9")
        assert await send(parts, host) == ""
        assert service.servers == {1: PVE1 | {"name": "pve9"}}
        assert await remove(parts, host) == "removed pve9 from the inventory"
    assert service.requests[0] == "GET /api/servers?mac=52%3A54%3A00%3A00%3A00%3A01"
    assert service.changes == ["POST /api/servers", "PUT /api/servers/1", "DELETE /api/servers/1"]


async def test_only_create_is_required(provd, service):
    create = {"path": "/servers", "body": {"name": "{hostname}"}}
    service.afterwards["POST"] = (200, "thanks")
    async with provd(find=None, update=None, remove=None, server_type_map=None, create=create) as parts:
        host = await installed(parts)
        assert [await send(parts, host), await send(parts, host)] == ["", ""]
        assert "stays in the inventory" in await remove(parts, host)
    assert service.requests == ["POST /api/servers"]


async def test_a_value_of_the_host_can_be_the_id(provd, service):
    async with provd(find=None, create={"path": "/servers", "body": {}, "id": "{hostname}"}) as parts:
        host = await installed(parts)
        await send(parts, host)
        await rename(parts, host, "pve9")
        await remove(parts, host)
    assert service.changes[-1] == "DELETE /api/servers/pve1"


async def test_an_ignored_filter_changes_no_other_entry(provd, service):
    service.ignores_filters = True
    other = dict(service.add(name="nas", mac="52:54:00:00:00:99"))
    async with provd() as parts:
        host = await installed(parts)
        assert [await send(parts, host), await send(parts, host)] == ["", ""]
        await remove(parts, host)
    assert service.changes == ["POST /api/servers", "PUT /api/servers/2", "DELETE /api/servers/2"]
    assert service.servers == {1: other}


async def test_several_matches_change_nothing(provd, service):
    async with provd() as parts:
        host = await installed(parts)
        await send(parts, host)
        service.add(mac=PVE1["mac"].upper())
        assert "2 entries match mac" in await send(parts, host)
        with pytest.raises(InventoryFailed, match="2 entries match"):
            await remove(parts, host)
    assert service.changes == ["POST /api/servers"]


@pytest.mark.parametrize("reply", [(500, []), (403, []), (200, "<html>"), (200, [{"mac": PVE1["mac"]}])])
async def test_a_failed_search_creates_nothing(provd, service, reply):
    service.instead["GET"] = reply
    async with provd() as parts:
        assert await send(parts, await installed(parts))
    assert service.changes == []


async def test_404_is_no_match_if_the_path_names_one_entry(provd, service):
    service.id_field = "name"
    async with provd(find=BY_NAME | {"path": "/servers/{hostname}"}) as parts:
        assert await send(parts, await installed(parts)) == ""
    assert service.servers == {1: PVE1}


async def test_an_entry_that_was_only_found_is_updated_but_never_removed(provd, service):
    service.add(mac=PVE1["mac"])
    async with provd() as parts:
        host = await installed(parts)
        assert await send(parts, host) == ""
        assert "removed nothing" in await remove(parts, host)
    assert service.servers == {1: PVE1}


@pytest.mark.parametrize("reply", UNCERTAIN.values(), ids=UNCERTAIN)
async def test_an_entry_that_is_found_after_an_uncertain_create_is_provds(provd, service, reply):
    service.afterwards["POST"] = reply
    async with provd(create=ONLY_CREATES) as parts:
        host = await installed(parts)
        await send(parts, host)
        assert await send(parts, host) == ""
        assert service.servers == {1: PVE1}
        await remove(parts, host)
    assert service.servers == {}


async def test_an_entry_that_is_found_after_a_refused_create_is_not_provds(provd, service):
    service.instead["POST"] = (400, {"error": TOKEN})
    async with provd() as parts:
        host = await installed(parts)
        assert "answered 400" in await send(parts, host)
        service.add(mac=PVE1["mac"])
        assert await send(parts, host) == ""
        await remove(parts, host)
    assert service.servers == {1: PVE1}


@pytest.mark.parametrize("reply", UNCERTAIN.values(), ids=UNCERTAIN)
async def test_without_find_the_owner_names_the_entry_of_an_uncertain_create(provd, service, reply):
    service.afterwards["POST"] = reply
    async with provd(find=None) as parts:
        host = await installed(parts)
        for _ in range(2):
            assert "`provd host inventory pve1 --id ID`" in await send(parts, host)
        with pytest.raises(InventoryFailed, match="does not know its ID"):
            await remove(parts, host)
        assert await send(parts, host, id="1") == ""
        assert "it stays" in await remove(parts, host)
    assert service.changes == ["POST /api/servers", "PUT /api/servers/1"]


async def test_without_find_the_owner_allows_another_create(provd, service):
    service.instead["POST"] = (502, {})
    async with provd(find=None) as parts:
        host = await installed(parts)
        assert "`provd host inventory pve1 --create`" in await send(parts, host)
        assert await send(parts, host, create=True) == ""
    assert service.servers == {1: PVE1}


async def test_without_find_a_create_is_not_repeated_after_a_stop(provd, service):
    service.afterwards["POST"] = trio.Event()
    async with provd(find=None) as parts, trio.open_nursery() as nursery:
        host = await installed(parts)
        nursery.start_soon(send, parts, host)
        await service.has_acted.wait()
        nursery.cancel_scope.cancel()
    async with provd(find=None) as parts:
        assert "may have arrived" in await send(parts, host)
    assert service.changes == ["POST /api/servers"]


@pytest.mark.parametrize("status", [308, 400, 401, 429])
async def test_without_find_a_create_that_has_had_no_effect_is_repeated(tmp_path, status):
    service = RestService(instead={"POST": (status, {})})
    async with provd_with(tmp_path, section_of(REST, service.base_url, find=None)) as parts:
        host = await installed(parts)
        assert "Connection refused" in await send(parts, host)
        async with service.up():
            assert f"answered {status}" in await send(parts, host)
            assert await send(parts, host) == ""
    assert service.servers == {1: PVE1}


@pytest.mark.parametrize("changes", [{}, {"find": None}], ids=["find", "no find"])
async def test_a_deleted_entry_is_created_again_only_on_request(provd, service, changes):
    async with provd(**changes) as parts:
        host = await installed(parts)
        await send(parts, host)
        service.servers.clear()
        assert "`provd host inventory pve1 --create`" in await send(parts, host)
        assert service.servers == {}
        assert await send(parts, host, create=True) == ""
        assert service.servers.pop(1) == PVE1
        assert "removed nothing" in await remove(parts, host)


async def test_a_reused_id_is_left_alone(provd, service):
    async with provd() as parts:
        host = await installed(parts)
        await send(parts, host)
        service.servers[1] = {"id": 1, "name": "nas", "mac": "52:54:00:00:00:99"}
        assert "find does not return its entry 1" in await send(parts, host)
        assert "removed nothing" in await remove(parts, host)
    assert service.changes == ["POST /api/servers"]


async def test_without_find_an_id_that_another_host_has_got_is_left_alone(provd, service):
    async with provd(find=None) as parts:
        first = await installed(parts)
        await send(parts, first)
        service.servers.clear()
        await send(parts, await installed(parts, "pve2", 2))
        with pytest.raises(Invalid, match="belongs to the host pve2"):
            await send(parts, first, id="1")
        await remove(parts, first)
    assert service.servers[1]["name"] == "pve2"


async def test_an_entry_that_the_owner_has_created_again_is_not_removed(provd, service):
    async with provd() as parts:
        host = await installed(parts)
        await send(parts, host)
        service.add(mac=PVE1["mac"])
        del service.servers[1]
        assert "removed nothing" in await remove(parts, host)
    assert list(service.servers) == [2]


async def test_the_entry_follows_a_host_that_is_renamed_again_and_again(provd, service):
    async with provd(find=BY_NAME) as parts:
        host = await installed(parts)
        for name in ("pve1", "pve2", "pve3"):
            await rename(parts, host, name)
            assert await send(parts, host) == ""
            assert service.servers == {1: PVE1 | {"name": name}}
        await rename(parts, host, "pve4")
        await remove(parts, host)
    assert service.servers == {}


@pytest.mark.parametrize("is_own", [True, False])
async def test_a_replaced_machine_takes_over_only_an_entry_of_provd(provd, service, is_own):
    if not is_own:
        service.add(name="pve1", serial="SERIAL-1")
    async with provd(**BY_SERIAL) as parts:
        host = await installed(parts)
        await send(parts, host)
        await set_serial(parts, host, "SERIAL-2")
        assert ("--create" in await send(parts, host)) is not is_own
    assert [server["serial"] for server in service.servers.values()] == ["SERIAL-2" if is_own else "SERIAL-1"]


async def test_two_hosts_never_share_an_entry(provd, service):
    async with provd(**BY_SERIAL) as parts:
        await send(parts, await installed(parts))
        assert "belongs to the host pve1" in await send(parts, await installed(parts, "pve2", 2))
    assert service.changes == ["POST /api/servers"]


async def test_a_placeholder_serial_number_is_not_searched(provd, service):
    async with provd(**BY_SERIAL) as parts:
        assert "no value for {serial}" in await send(parts, await installed(parts, serial="Default string"))
    assert service.requests == []


@pytest.mark.parametrize("changes", [{}, {"find": None}], ids=["find", "no find"])
async def test_an_id_is_not_used_at_another_service(tmp_path, provd, changes):
    async with provd(**changes) as parts:
        host = await installed(parts)
        await send(parts, host)
    async with (
        RestService().up() as other,
        provd_with(tmp_path, section_of(REST, other.base_url, **changes)) as parts,
    ):
        other.add(name="nas", mac="")
        with pytest.raises(InventoryFailed, match="no longer uses"):
            await remove(parts, host)
        if changes:
            assert "--create" in await send(parts, host)
        assert await send(parts, host, create=bool(changes)) == ""
    assert other.changes == ["POST /api/servers"]


async def test_a_removal_ends_the_retries(provd, service):
    service.afterwards["POST"] = None
    async with provd(create=ONLY_CREATES) as parts:
        host = await installed(parts)
        await send(parts, host)
        await remove(parts, host)
        assert parts.store.read(inventory_outbox.everything) == []
    assert service.servers == {}


async def test_refuses_a_host_that_was_not_installed_and_an_id_beside_find(provd, service):
    async with provd() as parts:
        with pytest.raises(Conflict, match="when it has installed"):
            await send(parts, await register(parts, "pve2", 2))
        with pytest.raises(Invalid, match="without find"):
            await send(parts, await installed(parts), id="1")
    assert service.requests == []


async def test_without_find_the_owner_can_name_an_entry_before_the_installation(provd, service):
    service.add(name="pve1")
    async with provd(find=None) as parts:
        host = await register(parts, "pve1")
        assert await send(parts, host, id="1") == ""
        assert service.requests == []
        assert await send(parts, await finish_installation(parts, host)) == ""
        assert "removed nothing" in await remove(parts, host)
    assert service.servers == {1: PVE1}


async def test_a_dry_run_shows_the_requests_and_sends_none(provd, service):
    async with provd() as parts:
        host = await installed(parts)
        browser = create_app(parts).test_client()
        response = await browser.post(f"/api/hosts/{host.id}/inventory?dry_run=true", json={})
        requests = (await response.get_json())["requests"]
    body = '{"name": "pve1", "ip": "192.0.2.1", "mac": "52:54:00:00:00:01", "type_id": 3}'
    assert requests == {
        "find": f"GET {service.base_url}/servers?mac=52%3A54%3A00%3A00%3A00%3A01",
        "create": f"POST {service.base_url}/servers {body}",
        "update": f"PUT {service.base_url}/servers/{{id}} {body}",
        "remove": f"DELETE {service.base_url}/servers/{{id}}",
    }
    assert service.requests == []


async def test_a_dry_run_shows_the_chosen_id_and_saves_none(provd, service):
    async with provd(find=None) as parts:
        host = await installed(parts)
        await send(parts, host)
        browser = create_app(parts).test_client()
        for choice, shown in (({"id": "5"}, "5"), ({"create": True}, "{id}"), ({}, "1")):
            response = await browser.post(f"/api/hosts/{host.id}/inventory?dry_run=true", json=choice)
            assert (await response.get_json())["requests"]["remove"].endswith(f"/servers/{shown}")


async def test_the_api_says_whether_it_has_only_saved_the_id(provd, service):
    service.add(name="pve1")
    async with provd(find=None) as parts:
        host = await register(parts, "pve1")
        post = partial(create_app(parts).test_client().post, f"/api/hosts/{host.id}/inventory")
        assert (await post(json={"id": "x" * 201})).status_code == 422
        assert (await (await post(json={"id": "1"})).get_json())["registered"] is False
        await finish_installation(parts, host)
        assert (await (await post(json={})).get_json())["registered"] is True


async def test_the_doctor_only_searches(provd, service):
    service.add(name="nas", mac="52:54:00:00:00:99")
    async with provd() as parts:
        [works] = await check_inventory(parts.config, {})
        service.ignores_filters = True
        [ignored] = await check_inventory(parts.config, {})
        service.instead["GET"] = (403, {"error": TOKEN})
        [refused] = await check_inventory(parts.config, {})
    assert [check.result for check in (works, ignored, refused)] == ["ok", "warning", "blocked"]
    assert 'answered 403 X {"error": "***"}' in refused.message
    assert service.changes == []
