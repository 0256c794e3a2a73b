from contextlib import asynccontextmanager

import pytest
import trio
from attrs import Factory, define

from provd.domain.errors import SshFailed
from provd.proxmox.ssh.kept_login import IDLE_SECONDS, RESPONSE_SECONDS, REUSE_SECONDS, KeptLogins
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import Completed

LOGIN = 0.25
COMMAND = 2
KEY = KeyPair.generate("test")


@define
class Session:
    commands: list = Factory(list)
    state: str = "open"
    is_worth_keeping = True

    async def run(self, command, seconds=0):
        if KEY.body in command:
            await trio.sleep(3600 if self.state == "silent" else 0)
            if self.state != "open":
                raise SshFailed("connection lost")
            return Completed(0, "", "")
        self.commands.append(command)
        await trio.sleep(seconds)
        if command == "lost" or self.state != "open":
            raise SshFailed("connection lost")
        return Completed(0, "", "")


@define
class Nodes:
    logins: KeptLogins = Factory(KeptLogins)
    sessions: list = Factory(list)

    @asynccontextmanager
    async def log_in(self):
        await trio.sleep(LOGIN)
        self.sessions.append(session := Session())
        try:
            yield session
        finally:
            session.state = "closed"

    async def run(self, command, node="pve1", parameters=(), seconds=COMMAND):
        async with self.logins.lend(node, KEY, parameters, self.log_in) as session:
            await session.run(command, seconds)

    @property
    def commands(self):
        return [" ".join(session.commands) for session in self.sessions]

    @property
    def states(self):
        return [session.state for session in self.sessions]


@pytest.fixture
async def nodes():
    nodes = Nodes()
    async with nodes.logins.keep():
        yield nodes
    assert set(nodes.states) == {"closed"}


async def test_logs_in_again_after_an_error_or_a_cancellation_and_repeats_nothing(autojump_clock, nodes):
    await nodes.run("first")
    with pytest.raises(SshFailed):
        await nodes.run("lost")
    with trio.move_on_after(1):
        await nodes.run("slow")
    await nodes.run("last")
    assert nodes.commands == ["first lost", "slow", "last"]
    assert nodes.states == ["closed", "closed", "open"]


async def test_a_login_serves_only_its_node_and_parameters(autojump_clock, nodes):
    await nodes.run("a")
    await nodes.run("b", node="pve2")
    await nodes.run("c", parameters="another key")
    await nodes.run("d", node="PVE1")
    assert nodes.commands == ["a d", "b", "c"]


async def test_a_cancellation_does_not_affect_another_user(autojump_clock, nodes):
    await nodes.run("first")
    async with trio.open_nursery() as nursery:
        nursery.start_soon(nodes.run, "other")
        with trio.move_on_after(1):
            await nodes.run("cancelled")
    assert nodes.commands == ["first cancelled", "other"]
    assert nodes.states == ["closed", "open"]


@pytest.mark.parametrize(("state", "delay"), [("reset", 0), ("silent", RESPONSE_SECONDS)])
async def test_dead_connections_get_no_command_and_delay_only_once(autojump_clock, nodes, state, delay):
    async with trio.open_nursery() as nursery:
        for _ in range(3):
            nursery.start_soon(nodes.run, "before")
    for session in nodes.sessions:
        session.state = state
    began = trio.current_time()
    await nodes.run("a")
    await nodes.run("b")
    assert nodes.commands == ["before"] * 3 + ["a b"]
    assert trio.current_time() - began == delay + LOGIN + 2 * COMMAND


@pytest.mark.parametrize("after", [LOGIN / 2, 1, 5], ids=["logging in", "running", "idle"])
@pytest.mark.parametrize(("node", "commands"), [(None, ["a", "b"]), ("PVE1", ["a", "b"]), ("pve2", ["a b"])])
async def test_a_forgotten_login_ends_its_command_and_gets_no_other(
    autojump_clock, nodes, after, node, commands
):
    async with trio.open_nursery() as nursery:
        nursery.start_soon(nodes.run, "a")
        await trio.sleep(after)
        nodes.logins.forget(node)
    await nodes.run("b")
    assert nodes.commands == commands


async def test_an_idle_login_closes(autojump_clock, nodes):
    await nodes.run("a")
    await trio.sleep(IDLE_SECONDS + 1)
    assert nodes.states == ["closed"]


async def test_a_login_that_cannot_be_closed_ends_nothing_else(autojump_clock, nodes, caplog):
    @asynccontextmanager
    async def log_in():
        yield Session()
        raise RuntimeError("can't start new thread")

    async with nodes.logins.lend("pve1", KEY, (), log_in):
        pass
    await trio.sleep(IDLE_SECONDS + 1)
    await nodes.run("a")
    assert nodes.commands == ["a"]
    assert "can't start new thread" in caplog.text


async def test_an_old_login_ends_its_command_and_gets_no_other(autojump_clock, nodes):
    await nodes.run("a")
    await nodes.run("long", seconds=REUSE_SECONDS)
    await nodes.run("b")
    assert nodes.commands == ["a long", "b"]


async def test_nothing_is_kept_outside_of_the_block(autojump_clock):
    nodes = Nodes()
    await nodes.run("a")
    assert nodes.states == ["closed"]
