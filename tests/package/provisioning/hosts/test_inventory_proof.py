"""provd removes only an entry that is provably its own, and creates one only if there provably is none."""

import sqlite3
from contextlib import closing
from datetime import timedelta

import pytest
import trio

from provd.admin.doctor.inventory import check_inventory
from provd.domain.errors import Conflict
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.provisioning.hosts import inventory_entry
from provd.provisioning.hosts.inventory_outbox import InventoryOutbox
from provd.store import hosts, operations
from provd.store.backup import back_up
from provd.store.database import now
from provd.store.restore import restore
from support.described_inventory import (
    ONLY_CREATES,
    REST,
    RestService,
    installed,
    provd_with,
    remove,
    section_of,
    send,
)

MAC = "52:54:00:00:00:01"
SPARE = "52:54:00:00:00:99"
BODY = {"name": "{hostname}", "mac": "{mac}"}
BY_NAME = {"path": "/servers?name={hostname}", "match": {"name": "{hostname}"}}
NAME_AS_ID = {"path": "/servers", "body": BODY, "id": "{hostname}"}
POST = "POST /api/servers"
CREATE = "`provd host inventory pve1 --create`"
NAME_IT = "`provd host inventory pve1 --id ID`"
STAYS = "it stays, because provd cannot prove"


@pytest.fixture
async def service():
    async with RestService().up() as service:
        yield service


@pytest.fixture
def provd(tmp_path, service):
    return lambda **changes: provd_with(tmp_path, section_of(REST, service.base_url, **changes))


@pytest.fixture
def wait(monkeypatch):
    """A function that lets some minutes pass for the entries."""

    def wait(minutes):
        later = inventory_entry.now() - now() + timedelta(minutes=minutes)
        monkeypatch.setattr(inventory_entry, "now", lambda: now() + later)

    return wait


async def rename(parts, host, name):
    await parts.store.write(lambda db: hosts.rename(db, host.id, name))


async def lose_reply_and_search(parts, service, host):
    """Make an attempt in which `create` has its effect, and a gateway answers it and the next search."""
    service.afterwards["POST"] = reply = trio.Event()
    async with trio.open_nursery() as nursery:
        nursery.start_soon(send, parts, host)
        while not service.servers:
            await trio.sleep(0.01)
        service.instead["GET"] = (502, {})
        reply.set()


@pytest.mark.parametrize("is_sent_again", [True, False])
@pytest.mark.parametrize("change", ["name", "machine"])
async def test_an_uncertain_create_claims_no_entry_with_other_values(provd, service, change, is_sent_again):
    service.add(name="pve2", mac=SPARE)
    service.instead["POST"] = (503, {})
    async with provd(**{"find": BY_NAME} if change == "name" else {}) as parts:
        host = await installed(parts)
        await send(parts, host)
        if change == "name":
            await rename(parts, host, "pve2")
        else:
            await parts.store.write(lambda db: hosts.set_machine(db, host.id, Mac.parse(SPARE)))
        if is_sent_again:
            assert await send(parts, host) == ""
        assert STAYS in await remove(parts, host)
    assert list(service.servers) == [1]


@pytest.mark.parametrize("reply", [(503, {}), (200, {"status": "error"})])
async def test_an_entry_that_the_owner_adds_after_a_failed_create_stays(provd, service, reply):
    service.instead["POST"] = reply
    async with provd() as parts:
        host = await installed(parts)
        assert await send(parts, host)
        service.add(mac=MAC)
        assert await send(parts, host) == ""
        assert STAYS in await remove(parts, host)
    assert list(service.servers) == [1]


@pytest.mark.parametrize(("minutes", "left"), [(1, 0), (60, 1)])
async def test_the_first_answered_search_proves_an_entry_only_soon(provd, service, wait, minutes, left):
    async with provd(create=ONLY_CREATES) as parts:
        host = await installed(parts)
        await lose_reply_and_search(parts, service, host)
        wait(minutes)
        assert await send(parts, host) == ""
        await remove(parts, host)
    assert len(service.servers) == left
    assert service.changes.count(POST) == 1


async def test_the_same_id_at_another_service_is_not_provds(tmp_path, provd):
    async with provd(find=None) as parts:
        host = await installed(parts)
        await send(parts, host)
    async with (
        RestService().up() as other,
        provd_with(tmp_path, section_of(REST, other.base_url, find=None)) as parts,
    ):
        other.add(name="pve1")
        assert await send(parts, host, id="1") == ""
        assert STAYS in await remove(parts, host)
    assert list(other.servers) == [1]


@pytest.mark.parametrize("changes", [{}, {"find": None}], ids=["find by another value", "no find"])
@pytest.mark.parametrize(("status", "left"), [(200, 1), (201, 0)])
async def test_a_put_has_created_an_entry_only_with_201(provd, service, changes, status, left):
    service.id_field = "name"
    server = service.add(name="pve1", mac="")
    service.afterwards["PUT"] = (status, server)
    create = {"method": "PUT", "path": "/servers/{hostname}", "body": BODY, "id": "name"}
    find = section_of(REST, "")["find"] | {"id": "name"}
    async with provd(create=create, **{"find": find} | changes) as parts:
        host = await installed(parts)
        assert await send(parts, host) == ""
        await remove(parts, host)
    assert len(service.servers) == left


@pytest.mark.parametrize(
    "find",
    [None, BY_NAME | {"id": "name"}, {"path": "/servers?mac={mac}", "match": {"mac": "{mac}"}, "id": "name"}],
    ids=["no find", "by name", "by MAC"],
)
@pytest.mark.parametrize("is_reply_lost", [False, True])
async def test_a_name_as_the_id_follows_a_rename(provd, service, find, is_reply_lost):
    service.id_field = "name"
    async with provd(find=find, create=NAME_AS_ID) as parts:
        host = await installed(parts)
        await send(parts, host)
        await rename(parts, host, "pve9")
        if is_reply_lost:
            service.afterwards["PUT"] = None
        assert bool(await send(parts, host)) is is_reply_lost
        service.add(name="pve1", mac=SPARE)
        await remove(parts, host)
    names = [server["name"] for server in service.servers.values()]
    assert names == (["pve9", "pve1"] if is_reply_lost else ["pve1"])


async def test_the_owner_names_an_id_that_may_not_have_followed_a_rename(provd, service):
    service.id_field = "key"
    async with provd(find=None, create=NAME_AS_ID, update={"path": "/servers/{id}"}) as parts:
        host = await installed(parts)
        await send(parts, host)
        service.servers[1]["key"] = "pve1"
        await rename(parts, host, "pve9")
        assert "may now have the ID pve9" in await send(parts, host)
        assert await send(parts, host, id="pve1") == ""


@pytest.mark.parametrize("others", [9, 10])
async def test_a_full_page_of_other_entries_needs_the_owners_word(provd, service, others):
    service.ignores_filters = True
    for number in range(others):
        service.add(mac=f"other-{number}")
    async with provd() as parts:
        host = await installed(parts)
        if others == 10:
            assert CREATE in await send(parts, host)
            assert service.changes == []
            service.instead["POST"] = (429, {})
            assert "answered 429" in await send(parts, host, create=True)
        assert await send(parts, host) == ""
    assert len(service.servers) == others + 1


async def test_a_slow_create_is_not_repeated(provd, service, wait):
    service.instead["POST"] = (504, {})
    async with provd() as parts:
        host = await installed(parts)
        await send(parts, host)
        wait(4)
        assert "provd searches for the entry" in await send(parts, host)
        service.add(mac=MAC)
        assert await send(parts, host) == ""
    assert service.changes.count(POST) == 1


async def test_an_uncertain_create_is_repeated_only_once(provd, service, wait):
    async with provd() as parts:
        host = await installed(parts)
        for _ in range(4):
            service.instead["POST"] = (500, {})
            error = await send(parts, host)
            wait(6)
        assert CREATE in error
        service.instead.clear()
        assert service.changes == [POST, POST]
        assert await send(parts, host, create=True) == ""


async def test_a_long_outage_that_begins_during_create_ends_with_one_entry(tmp_path, wait):
    service = RestService(instead={"POST": (502, {})})
    async with provd_with(tmp_path, section_of(REST, service.base_url)) as parts:
        host = await installed(parts)
        async with service.up():
            await send(parts, host)
            for _ in range(3):
                wait(60)
                service.instead["GET"] = (503, {})
                assert "answered 503" in await send(parts, host)
        assert "Connection refused" in await send(parts, host)
        async with service.up():
            service.instead["POST"] = (429, {})
            assert "answered 429" in await send(parts, host)
            assert await send(parts, host) == ""
            assert len(service.servers) == 1
            assert await remove(parts, host) == "removed pve1 from the inventory"


@pytest.mark.parametrize(
    "path", ["/server/by-name/{hostname}", "/server?name={hostname}", "/servers/?name={hostname}"]
)
async def test_the_404_of_a_mistyped_find_proves_nothing(provd, service, path):
    async with provd(find=BY_NAME | {"path": path}) as parts:
        [check] = await check_inventory(parts.config, {})
        assert check.result == "warning"
        host = await installed(parts)
        assert "no match or a wrong path" in await send(parts, host)
        assert service.changes == []
        for error in (await send(parts, host, create=True), await send(parts, host)):
            assert "correct infrastructure.find" in error
        assert "If it still exists, remove it there" in await remove(parts, host)
    assert service.changes == [POST]


@pytest.mark.parametrize("reply", [(404, {"error": "no match"}), (200, {})])
async def test_a_service_can_answer_a_query_without_a_list(provd, service, reply):
    service.no_match = reply
    async with provd() as parts:
        host = await installed(parts)
        assert [await send(parts, host), await send(parts, host)] == ["", ""]
        await remove(parts, host)
    assert service.changes == [POST, "PUT /api/servers/1", "DELETE /api/servers/1"]


async def test_a_404_is_no_match_once_find_has_found_another_host(provd, service):
    service.no_match = (404, {})
    async with provd(create={"path": "/new", "body": BODY}) as parts:
        service.add(mac=MAC)
        await send(parts, await installed(parts))
        await send(parts, await installed(parts, "pve2", 2))
    assert service.changes[-1] == "POST /api/new"


async def test_without_find_a_conflict_waits_for_the_id(provd, service):
    service.add(name="pve1")
    service.instead["POST"] = (409, {})
    async with provd(find=None) as parts:
        host = await installed(parts)
        for _ in range(2):
            assert NAME_IT in await send(parts, host)
        assert await send(parts, host, id="1") == ""
    assert service.changes == [POST, "PUT /api/servers/1"]


async def test_a_removal_does_not_take_404_as_proof(provd, service):
    async with provd(find=None, remove={"path": "/server/{id}"}) as parts:
        host = await installed(parts)
        await send(parts, host)
        assert "infrastructure.remove.path is wrong and the entry stays" in await remove(parts, host)


async def test_a_retry_waits_idly_until_the_host_is_ready_again(provd, service, monkeypatch):
    spare = dict(service.add(name="spare", mac=SPARE))
    service.instead["GET"] = (503, {})
    rounds = []
    deliverable = InventoryOutbox._deliverable
    monkeypatch.setattr(InventoryOutbox, "_deliverable", lambda *args: rounds.append(1) or deliverable(*args))
    async with provd() as parts, trio.open_nursery() as nursery:
        host = await installed(parts)
        await send(parts, host)

        def become(change, mac, state):
            hosts.set_machine(change.db, host.id, Mac.parse(mac))
            hosts.set_state(change.db, host.id, state, change.at)

        await parts.app_state.change(lambda change: become(change, SPARE, State.FAILED))
        nursery.start_soon(parts.provisioning.inventory.serve)
        await trio.sleep(0.5)
        assert service.changes == []
        assert len(rounds) <= 2
        await parts.app_state.change(lambda change: become(change, MAC, State.READY))
        while parts.app_state.host(host.id).inventory_pending:
            await trio.sleep(0.01)
        nursery.cancel_scope.cancel()
    assert (service.changes, service.servers[1]) == ([POST], spare)


async def test_a_ready_host_with_a_running_operation_is_not_sent(provd, service):
    async with provd() as parts:
        host = await installed(parts)
        await parts.store.write(lambda db: operations.open_(db, host, Kind.REBUILD, "a test", now()))
        with pytest.raises(Conflict, match="is busy"):
            await send(parts, host)
    assert service.requests == []


@pytest.mark.parametrize("changes", [{}, {"find": None}], ids=["find", "no find"])
async def test_a_restored_pending_registration_creates_no_second_entry(tmp_path, provd, service, changes):
    backup = tmp_path / "backup.db"
    service.instead["POST"] = (429, {})
    async with provd(**changes) as parts:
        host = await installed(parts)
        await send(parts, host)
        with closing(sqlite3.connect(database := tmp_path / "state" / "provd.db")) as db:
            back_up(db, backup)
        assert await send(parts, host) == ""
    restore(backup, database)
    async with provd(**changes) as parts:
        error = await send(parts, host)
        assert NAME_IT in error if changes else error == ""
    assert len(service.servers) == 1


async def test_a_put_over_an_entry_that_differs_in_a_constant_has_not_created_it(provd, service):
    service.id_field = "name"
    service.afterwards["PUT"] = (200, service.add(name="pve1", status="planned"))
    find = BY_NAME | {"match": {"name": "{hostname}", "status": "active"}, "id": "name"}
    create = {
        "method": "PUT",
        "path": "/servers/{hostname}",
        "body": BODY | {"status": "active"},
        "id": "name",
    }
    async with provd(find=find, create=create) as parts:
        host = await installed(parts)
        await send(parts, host)
        assert STAYS in await remove(parts, host)
    assert len(service.servers) == 1


@pytest.mark.parametrize(
    ("changes", "is_reply_lost"),
    [({}, False), ({}, True), ({"find": None}, False)],
    ids=["find", "lost reply", "no find"],
)
async def test_an_entry_that_a_post_has_only_updated_stays(provd, service, changes, is_reply_lost):
    service.updates_by_name = True
    service.add(name="pve1", mac="", rack=4)
    if is_reply_lost:
        service.afterwards["POST"] = None
    async with provd(**changes) as parts:
        host = await installed(parts)
        assert [await send(parts, host), await send(parts, host)] == ["", ""]
        assert "the entry 1 of pve1 stays" in await remove(parts, host)
    assert [server["rack"] for server in service.servers.values()] == [4]


@pytest.mark.parametrize("changes", [{}, {"find": None}], ids=["find", "no find"])
async def test_the_owner_says_that_a_post_with_200_only_creates(provd, service, changes):
    service.afterwards["POST"] = (200, {"id": 1})
    async with provd(**changes) as parts:
        host = await installed(parts)
        await send(parts, host)
        [[logged]] = parts.store.read(
            lambda db: db.execute("SELECT message FROM activity ORDER BY id DESC LIMIT 1").fetchall()
        )
        assert "set infrastructure.create.never_updates to true" in logged
    async with provd(create=ONLY_CREATES, **changes) as parts:
        assert await remove(parts, host) == "removed pve1 from the inventory"
    assert service.servers == {}


async def test_a_put_over_an_entry_that_the_query_of_find_hides_has_not_created_it(provd, service):
    service.id_field = "name"
    service.add(name="pve1", status="planned")
    find = BY_NAME | {"path": "/servers?name={hostname}&status=active", "id": "name"}
    create = {
        "method": "PUT",
        "path": "/servers/{hostname}",
        "body": BODY | {"status": "active"},
        "id": "name",
    }
    async with provd(find=find, create=create) as parts:
        host = await installed(parts)
        assert await send(parts, host) == ""
        assert "the entry pve1 of pve1 stays" in await remove(parts, host)
    assert len(service.servers) == 1
