"""The sign-in links in the log, which must not open a provd that has a cluster."""

import re

import httpx
import trio

from scenarios.cluster.connecting import connect, forget_cluster
from scenarios.cluster.connecting import unconnected as unconnected
from support.daemon.command import provd
from support.daemon.world import World
from support.timeouts import TIMEOUT

LINK = r"/sign-in\?token=(\S+)"
HINT = r"nobody has signed in yet: for a link to the dashboard, run: .*provd.* sign-in"


async def logged(world: World, pattern: str) -> list[str]:
    with trio.fail_after(TIMEOUT):
        while not (found := re.findall(pattern, world.log.read_text())):
            await trio.sleep(0.02)
    return found


async def opens_session(world: World, token: str) -> bool:
    async with httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as browser:
        return (await browser.post("/sign-in", data={"token": token})).status_code == 303


async def new_link(world: World) -> str:
    [token] = re.findall(LINK, (await provd("sign-in", config=world.lab.configuration)).out)
    return str(token)


async def test_connecting_a_cluster_revokes_only_the_logged_link(unconnected: World) -> None:
    [in_log] = await logged(unconnected, LINK)
    printed = await new_link(unconnected)
    await connect(unconnected)
    await logged(unconnected, HINT)
    assert not await opens_session(unconnected, in_log)
    assert await opens_session(unconnected, printed)


async def test_a_start_with_a_cluster_logs_no_link_and_revokes_earlier_ones(world: World) -> None:
    """The command that the log names instead gives a link that works."""
    with_cluster = world.lab.configuration.read_text()
    world.configure(forget_cluster)
    await world.start()
    [in_log] = await logged(world, LINK)
    await world.stop()
    world.lab.configuration.write_text(with_cluster)
    await world.start()
    await logged(world, HINT)
    assert await logged(world, LINK) == [in_log]
    assert not await opens_session(world, in_log)
    assert await opens_session(world, await new_link(world))
