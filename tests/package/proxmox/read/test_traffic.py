"""What provd asks while nothing happens, and that it still notices each change."""

import pytest
import trio
import trio.testing
from attrs import evolve

from package.cluster.monitor_lab import open_lab
from package.proxmox.read.watched_cluster import requests_of, watched
from provd.cluster import monitor
from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact
from provd.monitoring.health import watch
from provd.proxmox.api.client import LoginRefused
from provd.proxmox.read.cache import once_per_dry_run, one_dry_run
from provd.store.monitoring import node_readings

OF_ONE_NODE = "/nodes/pve2/certificates/info"


async def test_an_idle_hour(tmp_path, mock_clock):
    async with watched(tmp_path) as (lab, nodes):
        whole = await requests_of(lab.observe())
        first = lab.watch.last.survey
        mock_clock.jump(120)
        poll = await requests_of(nodes.observe(is_routine=True))
        routine = await requests_of(lab.watch.observe(is_routine=True))
        assert poll == {"/cluster/status": 1, "/cluster/ha/status/current": 1}
        surveys = whole.total() + (3600 / monitor.EVERY - 1) * routine.total()
        assert 3600 / watch.EVERY * poll.total() + surveys <= 560
        assert OF_ONE_NODE in whole
        assert OF_ONE_NODE not in routine
        assert evolve(lab.watch.last.survey, at=first.at) == first
        assert await requests_of(lab.connection.survey()) == whole, "an operation reads everything"
        assert "/nodes" in await requests_of(nodes.observe()), "and so does an operator"

        with lab.cluster.edit() as state:
            state.tokens.clear()
        with pytest.raises(LoginRefused):
            await lab.connection.api_client()


async def test_each_node_is_asked_again_after_a_change_or_in_time(tmp_path, mock_clock, monkeypatch):
    monkeypatch.setattr(monitor, "EACH_NODE_EVERY", 100)
    async with watched(tmp_path) as (lab, _):

        def lose_a_node():
            with lab.cluster.edit() as state:
                state.nodes["pve3"].online = False

        def renew():
            lab.cluster.renew_certificate("pve3", days=5)
            with lab.cluster.edit() as state:
                state.timings.cert_cache = 0

        for change in (lambda: mock_clock.jump(100), lab.watch.check_soon, renew, lose_a_node):
            assert OF_ONE_NODE not in await requests_of(lab.watch.observe(is_routine=True))
            change()
            assert OF_ONE_NODE in await requests_of(lab.watch.observe(is_routine=True))


async def test_a_routine_look_notices_maintenance_and_a_missing_node(tmp_path, mock_clock):
    async with watched(tmp_path) as (lab, nodes):

        async def seen(*, maintenance, online=True, survey=False):
            with lab.cluster.edit() as state:
                state.ha_maintenance = ["pve3"] if maintenance else []
                state.nodes["pve3"].online = online
            if survey:
                await lab.watch.observe(is_routine=True)
            await nodes.observe(is_routine=True)
            reading = lab.store.read(node_readings.everyone)["pve3"]
            return reading.ha_maintenance, reading.contact is Contact.ONLINE

        assert await seen(maintenance=True, survey=True) == (True, True)
        assert await seen(maintenance=False, survey=True) == (False, True)
        await lab.connection.known.forget("pve2")
        await nodes.observe(is_routine=True)
        assert len(lab.connection.remembered()) == 3
        assert await seen(maintenance=True, online=False) == (True, False)


async def test_a_dry_run_shares_a_survey_only_of_the_same_node_and_status(tmp_path):
    async with open_lab(tmp_path) as lab:
        survey = lab.connection.survey
        with one_dry_run():
            first = await survey()
            assert await survey(avoid={"pve3"}) is first
            assert not (await survey(avoid={"pve1"})).asked.startswith("pve1")
            with lab.cluster.edit() as state:
                state.nodes["pve3"].online = False
            assert not (await survey()).cluster.node("pve3").online


async def test_no_other_task_and_no_later_one_gets_an_answer_of_a_dry_run():
    numbers = iter(range(9))
    found = {}
    has_asked = trio.Event()
    is_over = trio.Event()

    async def ask():
        await trio.lowlevel.checkpoint()
        return next(numbers)

    async def fail():
        raise ClusterFailed("no answer")

    async def note(name, after=trio.lowlevel.checkpoint):
        await after()
        found[name] = await once_per_dry_run("question", ask)

    async with trio.open_nursery() as outer:
        outer.start_soon(note, "meanwhile", has_asked.wait)
        with one_dry_run():
            with pytest.raises(ClusterFailed):
                await once_per_dry_run("question", fail)
            async with trio.open_nursery() as checks:
                checks.start_soon(note, "first")
                checks.start_soon(note, "second")
            outer.start_soon(note, "later", is_over.wait)
            has_asked.set()
            await trio.testing.wait_all_tasks_blocked()
        is_over.set()
    assert found == {"first": 0, "second": 0, "meanwhile": 1, "later": 2}
