"""The daemon while its database cannot be written, or is damaged."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, suppress
from functools import partial

import httpx
import pytest
import trio

from scenarios.rebuild.boot_scripts import script_of
from support.daemon.command import provd
from support.daemon.slow_commit import make_slow_commit
from support.daemon.world import Json, World
from support.disk_trouble import damage, locked, small_disk
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real

INSTALLER = "proxmox-start-auto-installer"

Trouble = Callable[[], AbstractContextManager[None]]


@pytest.fixture(params=["full", "locked"])
def trouble(request: pytest.FixtureRequest, world: World) -> Iterator[Trouble]:
    """A context in which the database cannot be written."""
    state = world.lab.directory / "state"
    if request.param == "locked":
        yield partial(locked, world.database)
    else:
        world.use_installer_url()  # The small disk hides the image.
        with small_disk(state) as disk:
            yield disk.full


async def armed(world: World, number: int = 1) -> tuple[Json, Json]:
    """A host that is offered the installer, and its rebuild. It does not need an answer of the cluster."""
    host = await world.register(world.machine(number), options={"cluster": "none"})
    operation = await world.rebuild(host, force=host["hostname"])
    assert INSTALLER in await script_of(world, host)
    return host, operation


async def events(world: World) -> list[str]:
    """All events of the activity log, newest first."""
    lines = await world.call("GET", "/api/activity?limit=1000")
    return [line["event"] for line in lines["activity"]]


async def test_cancel_without_a_database(world: World, trouble: Trouble) -> None:
    """The response says that it is not saved yet. No host is offered an installer, and it is saved later."""
    await world.start()
    host, operation = await armed(world)
    other = await world.register(world.machine(2), options={"cluster": "none"})
    with trouble():
        refused = await world.call("POST", f"/api/operations/{operation['id']}/cancel", expect=503)
        assert "its installer is no longer offered, but this is not saved yet" in refused["detail"]
        for checked in (host, other):
            assert INSTALLER not in await script_of(world, checked)
        ready = await world.call("GET", "/api/readiness")
        assert "Database" in [item["name"] for item in ready["checks"] if item["result"] == "blocked"]
        assert (await world.client.get("/healthz")).status_code == 503
        assert "Changes cannot be saved" in (await world.client.get("/")).text
    assert (await world.until_over(operation))["outcome"] == "cancelled"
    assert (await world.host(host))["state"] == "failed"
    with trio.fail_after(TIMEOUT):
        while "database.unavailable" not in await events(world):
            await trio.sleep(0.05)
    assert (await events(world)).count("database.unavailable") == 1


async def test_a_restart_resumes_an_operation_whose_cancel_was_not_saved(world: World) -> None:
    """The operator got an error, and can cancel it again."""
    await world.start()
    host, operation = await armed(world)

    async def cancel() -> None:
        with suppress(httpx.HTTPError):
            response = await world.client.post(f"/api/operations/{operation['id']}/cancel")
            assert response.status_code == 503

    async with trio.open_nursery() as nursery:
        with locked(world.database):
            nursery.start_soon(cancel)
            with trio.fail_after(TIMEOUT):
                while INSTALLER in await script_of(world, host):
                    await trio.sleep(0.01)
            await world.stop()
    await world.start()
    assert (await world.operation(operation))["active"]
    over = await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    assert over["outcome"] == "cancelled"


async def test_many_cancels_on_a_slow_disk(world: World) -> None:
    """All 25 requests succeed, although each commit takes a second."""
    slow, environment = make_slow_commit(world.lab.directory)
    await world.start(**environment)
    operations: list[Json] = []

    async def arm(number: int) -> None:
        operations.append((await armed(world, number))[1])

    async def cancel(operation: Json) -> None:
        over = await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert over["outcome"] == "cancelled"

    async with trio.open_nursery() as nursery:
        for number in range(1, 26):
            nursery.start_soon(arm, number)
    slow.touch()
    async with trio.open_nursery() as nursery:
        for operation in operations:
            nursery.start_soon(cancel, operation)
    hosts = (await world.call("GET", "/api/hosts"))["hosts"]
    assert [host["state"] for host in hosts] == ["failed"] * 25


async def test_a_damaged_database_is_reported_at_the_start(world: World) -> None:
    """In one line that says what to do. The exit code keeps systemd from trying again."""
    await world.start()
    await world.stop()
    damage(world.database, "activity")
    ended = await provd("serve", config=world.lab.configuration)
    assert ended.status == 2
    [line] = ended.err.splitlines()
    assert line.startswith("provd: the database ")
    assert "is damaged" in line
    assert "Restore a backup" in line


async def test_a_database_damaged_later_does_not_stop_the_daemon(world: World) -> None:
    """Only requests that need the damaged page fail."""
    await world.start()
    host = await world.register(world.machine(), options={"cluster": "none"})
    damage(world.database, "sightings")
    await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": {"cluster": "none"}})
    refused = await world.call("GET", "/api/sightings", expect=503)
    assert "is damaged" in refused["detail"]
    assert INSTALLER not in await script_of(world, host)
