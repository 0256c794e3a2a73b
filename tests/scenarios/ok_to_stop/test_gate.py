"""Each kind of operation meets each trouble twice: before its start, and just before its last look.

A restart has the checks and the last look of an update.
"""

import re
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from itertools import count

import pytest
from attrs import define, field

from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.state import Guest, HaResource, Task
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.cluster.final_backup.checks import final_backup, left_out
from provd.cluster.ok_to_stop import guests, quorum
from provd.cluster.ok_to_stop.conditions import CONDITIONS
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from scenarios.ok_to_stop.held_gate import HOLDS
from scenarios.ok_to_stop.held_gate import hold as hold
from scenarios.ok_to_stop.troubles import (
    CANNOT_BE,
    DURING_THE_SHUTDOWN,
    GOES_ON,
    KINDS,
    REFUSED,
    TROUBLES,
    WAITS,
    WARNS,
)
from scenarios.recovery.faulty_programs import held
from scenarios.updates.small_clusters import SHUT_DOWN, cluster_of, dry_run, run, running, with_gpu


@define
class Lab:
    world: object
    two: object
    three: object
    other: dict
    host: dict
    kind: str
    numbers: count = field(factory=count)

    async def start(self, expect):
        path = f"/api/hosts/{self.host['id']}"
        if self.kind == "removal":
            return await self.world.call("DELETE", f"{path}?cluster=remove", expect=expect)
        body = {"drain": True} if self.kind == "rebuild" else {}
        return await self.world.call("POST", f"{path}/{self.kind}", body, expect=expect)

    async def dry_run(self):
        """Whether it is blocked, and what the checks say. That of a removal has only its problem."""
        path = f"/api/hosts/{self.host['id']}"
        if self.kind == "removal":
            problem = (await self.world.call("POST", f"{path}/removal-check", {}))["problem"]
            return problem is not None, problem or ""
        body = {"drain": True} if self.kind == "rebuild" else {}
        report = await self.world.call("POST", f"{path}/{self.kind}?dry_run=true", body)
        return report["verdict"] == "blocked", " ".join(check["message"] for check in report["checks"])

    def set_backup(self, name):
        """A backup on pve3 keeps the operation at its last look."""
        with self.world.cluster.edit() as state:
            state.tasks = [task for task in state.tasks if task.type != "vzdump"]
            state.tasks += [Task(node="pve3", id=name)] if name else []

    async def next_look(self, operation):
        """Why it waits, after a look that began after this call."""
        for _ in range(2):
            name = f"mark{next(self.numbers)}x"
            self.set_backup(name)
            said = await self.world.when(
                partial(self.world.own_messages, operation),
                lambda lines, name=name: name in lines[-1] or not lines[-1].startswith(("waiting", HOLDS)),
            )
            assert name in said[-1], "it has passed the gate"
        return said[-1]


@asynccontextmanager
async def open_lab(directory, kind):
    async with cluster_with(directory / "lab", 2, 3, nodes=1) as (world, machines, hosts):
        offer_updates(machines[1].root, KERNEL)
        yield Lab(world, *machines, *hosts, kind)


def test_each_condition_has_a_trouble():
    """Some need a cluster of two, or the operator's choice. They have their own tests."""
    own = {quorum.without_quorum, guests.shut_down_guests, final_backup, left_out}
    assert {trouble.condition for trouble in TROUBLES.values()} - {None} == set(CONDITIONS) - own


async def test_a_restart_of_one_of_two_waits_while_ha_is_armed(tmp_path, hold):
    async with cluster_of(tmp_path / "lab", 2, 3) as (world, [_, three], [_other, host]):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), with_gpu(101, "pve3")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve2"))
        path = f"/api/hosts/{host['id']}/restart"
        boots = three.boots
        report, _ = await dry_run(world, path, SHUT_DOWN)
        assert {"fencing", "shut down"} <= {check["name"] for check in report["checks"]}
        operation = await world.call("POST", path, SHUT_DOWN, expect=202)
        await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
        with world.cluster.edit() as state:
            state.ha_disarmed = False
        hold.unlink()
        await world.reported(operation, Event.OPERATION_WAITS, "HA is still armed")
        assert three.boots == boots
        assert running(world) == {100, 101}
        with world.cluster.edit() as state:
            state.ha_disarmed = True
        assert (await world.until_over(operation))["outcome"] == "done"


@pytest.mark.parametrize("cluster", DURING_THE_SHUTDOWN)
async def test_a_vote_that_is_lost_during_the_shutdown_stops_the_restart(tmp_path, cluster):
    numbers = (2, 3) if cluster == "three nodes" else (3,)
    async with cluster_with(tmp_path, *numbers, nodes=1) as (world, machines, hosts):
        lab = Lab(world, machines[0], machines[-1], hosts[0], hosts[-1], "restart")
        if len(numbers) == 1:
            qdevice.set_up(world.cluster)
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve1"), with_gpu(101, "pve3")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
        path = f"/api/hosts/{lab.host['id']}/restart"
        boots = lab.three.boots
        async with AsyncExitStack() as trouble:
            async with held([lab.three.root], "pvesh", "*stopall*") as reached:
                operation = await world.call("POST", path, SHUT_DOWN, expect=202)
                await reached()
                await trouble.enter_async_context(DURING_THE_SHUTDOWN[cluster](lab))
            over = await world.until_over(operation)
            assert over["outcome"] == "failed"
            assert lab.three.boots == boots
            assert running(world) == {100, 101}
            assert "have 1 of the 2 that they need" in over["detail"]
        await run(world, path, SHUT_DOWN)
        assert lab.three.boots == boots + 1
        assert running(world) == {100, 101}
        assert never_below_quorum(world) is True


@pytest.mark.parametrize("kind", KINDS)
async def test_before_the_start(tmp_path, kind):
    async with open_lab(tmp_path, kind) as lab:
        for title, trouble in TROUBLES.items():
            expected = trouble.at_start[KINDS.index(kind)]
            async with trouble.lasts(lab):
                is_blocked, said = await lab.dry_run()
                is_named = re.search(trouble.words, said) is not None
                assert is_blocked == (expected == REFUSED), (title, said)
                assert is_named == (expected != GOES_ON) or (kind, expected) == ("removal", WAITS), (
                    title,
                    said,
                )
                if expected == REFUSED:
                    assert re.search(trouble.words, (await lab.start(409))["detail"]), title
        assert lab.world.rows(f"SELECT id FROM operations WHERE host_id = {lab.host['id']}") == []


@pytest.mark.parametrize("kind", KINDS)
async def test_at_the_last_look(tmp_path, hold, kind):
    async with open_lab(tmp_path, kind) as lab:
        world = lab.world
        boots = lab.three.boots
        operation = await lab.start(202)
        await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
        lab.set_backup("first")
        hold.unlink()
        for title, trouble in TROUBLES.items():
            expected = trouble.at_last_look[KINDS.index(kind)]
            if expected == CANNOT_BE:
                continue
            async with trouble.lasts(lab):
                if trouble.condition is None and expected == WAITS:  # It is asked when all others agree.
                    lab.set_backup("")
                    await world.reported(operation, Event.OPERATION_WAITS, trouble.words)
                    await lab.next_look(operation)
                    continue
                said = await lab.next_look(operation)
            assert (re.search(trouble.words, said) is not None) == (expected == WAITS), (title, said)
            assert expected == WAITS or re.fullmatch(r"[^.]*ended: vzdump[^.]*\.[^.]*\.", said), (title, said)
        assert lab.three.boots == boots
        assert lab.three.wipes() == 0
        assert world.node_states()["pve3"] is True
        lab.set_backup("")
        over = await world.until_over(operation)
        assert over["outcome"] == "done"
        assert over["detail"] == ""
        assert never_below_quorum(world)


async def test_a_maintenance_that_loses_a_vote_says_to_keep_the_node_on(tmp_path, hold):
    async with open_lab(tmp_path, "maintenance") as lab:
        world = lab.world
        column = KINDS.index("maintenance")
        for title, trouble in TROUBLES.items():
            if trouble.at_last_look[column] != WARNS:
                continue
            hold.touch()
            operation = await lab.start(202)
            await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
            async with trouble.lasts(lab):
                hold.unlink()
                assert (await world.until_over(operation))["outcome"] == "done"
            said = " ".join(await world.messages(operation))
            assert re.search(f"do not switch it off: .*({trouble.words})", said), (title, said)
            assert "you can shut it down" not in said
            await world.until_over(
                await world.call("DELETE", f"/api/hosts/{lab.host['id']}/maintenance", expect=202)
            )
