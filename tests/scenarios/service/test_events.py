"""The daemon's event stream: each client gets every event once, and a slow client does not delay others."""

from contextlib import AsyncExitStack
from pathlib import Path

import pytest
import trio

from support.daemon.command import provd
from support.daemon.event_reader import EventReader, open_reader
from support.daemon.world import World
from support.timeouts import TIMEOUT

BROWSERS = 2
TABS = 6
"""As many connections as a browser opens to one server."""
BACKLOG = 10_000
"""Bytes that the daemon cannot send to a stalled client."""


async def test_a_stalled_client_does_not_delay_the_others(world: World) -> None:
    """They get all events in order, until SIGTERM ends their streams."""
    await world.start()
    port = world.lab.ports.daemon
    async with AsyncExitStack() as stack, trio.open_nursery() as nursery:
        stalled = await stack.enter_async_context(open_reader(port, last_id=0, small=True))
        readers = [
            await stack.enter_async_context(open_reader(port, last_id=0)) for _ in range(BROWSERS * TABS)
        ]
        for reader in readers:
            nursery.start_soon(reader.read)
        with trio.fail_after(TIMEOUT):
            while len(readers[0].raw) - in_the_kernel(stalled) < BACKLOG:
                await come_and_go(world)
                await readers[0].until_id(ids(world)[-1])
        for reader in readers:
            await reader.until_id(ids(world)[-1])
        assert in_the_kernel(stalled), "the others had to wait until it was given up"

        _, operation = await world.whole_rebuild(world.machine())
        assert operation["outcome"] == "done", await world.messages(operation)
        told = ids(world)
        for reader in readers:
            await reader.until_id(told[-1])
            assert reader.ids == told
        await world.stop()
        with trio.fail_after(TIMEOUT):
            for reader in readers:
                await reader.ended.wait()


async def come_and_go(world: World) -> None:
    """Create many activity rows."""

    async def one(number: int) -> None:
        body = {"mac": f"02:00:00:00:02:{number:02x}", "server_type": "nuc", "hostname": f"{number:h>60}"}
        host = await world.call("POST", "/api/hosts", body, expect=201)
        await world.call("DELETE", f"/api/hosts/{host['id']}", expect=204)

    async with trio.open_nursery() as nursery:
        for number in range(1, 41):
            nursery.start_soon(one, number)


def in_the_kernel(reader: EventReader) -> int:
    """Bytes that were sent but not read (proc_pid_net(5)). 0 if the connection is closed."""
    ours, theirs = (f":{port:04X}" for port in (reader.stream.socket.getsockname()[1], reader.port))
    waiting = 0
    for line in Path("/proc/net/tcp").read_text().splitlines()[1:]:
        _, local, remote, _, queues, *_ = line.split()
        if (local[8:], remote[8:]) in ((ours, theirs), (theirs, ours)):
            waiting += sum(int(queue, 16) for queue in queues.split(":"))
    return waiting


def ids(world: World) -> list[int]:
    return [number for (number,) in world.rows("SELECT id FROM activity ORDER BY id")]


@pytest.mark.parametrize("end", ["SIGTERM", "kill -9"])
async def test_a_client_resumes_the_stream_after_a_restart(world: World, end: str) -> None:
    """With the ID of its last event. It misses no event and gets none twice."""
    await world.start()
    machine = world.machine(pace=0.1)
    host = await world.register(machine)
    operation = await world.rebuild(host)
    world.power_on(machine)
    seen = [0]
    for state in ("installing", "joining"):
        async with open_reader(world.lab.ports.daemon, last_id=seen[-1]) as reader:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(reader.read)
                await reader.until(f'"after":"{state}"')
                await (world.stop() if end == "SIGTERM" else world.kill())
            seen += reader.ids
        # Everything that it received is on disk.
        assert seen[1:] == ids(world)[: len(seen) - 1]
        await world.start()
    async with open_reader(world.lab.ports.daemon, last_id=seen[-1]) as reader:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(reader.read)
            await reader.until('"event":"operation.done"')
            await reader.stream.send_eof()
        seen += reader.ids
    assert (await world.operation(operation))["outcome"] == "done", await world.messages(operation)
    assert seen[1:] == ids(world)
    assert seen == sorted(set(seen))


async def test_a_revoked_token_ends_its_stream_only(world: World) -> None:
    """At the next event or heartbeat. It gets no event that happened after the revocation."""
    await world.start()
    port = world.lab.ports.daemon
    tokens = [
        (await provd("token", "create", name, config=world.lab.configuration)).out.strip() for name in "ab"
    ]
    async with AsyncExitStack() as stack, trio.open_nursery() as nursery:
        busy, quiet = [
            await stack.enter_async_context(open_reader(port, headers={"Authorization": f"Bearer {token}"}))
            for token in tokens
        ]
        good = await stack.enter_async_context(open_reader(port))
        for reader in (busy, quiet, good):
            nursery.start_soon(reader.read)
            await reader.until("retry:")
        assert (await provd("token", "revoke", "a", config=world.lab.configuration)).status == 0
        await world.register(world.machine())
        for reader in (quiet, good):
            await reader.until("host.registered")
        with trio.fail_after(TIMEOUT):
            await busy.ended.wait()
        assert busy.ids == []
        assert (await provd("token", "revoke", "b", config=world.lab.configuration)).status == 0
        await good.until("event: beat")
        with trio.fail_after(TIMEOUT):
            await quiet.ended.wait()
        # The revocation of the other token, and the host.
        assert len(quiet.ids) == 2
        nursery.cancel_scope.cancel()
