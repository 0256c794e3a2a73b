"""What the simulator promises for a whole lab. `deploy/test --soak replay` compares 50 scenarios."""

import signal
from functools import partial

import trio

from provd.cluster.monitor import ClusterMonitor
from support.daemon.world import open_world
from support.simulator.simulation import Simulation


def test_a_seed_replays_a_rebuild(tmp_path):
    async def rebuild(directory):
        async with open_world(directory) as world:
            await world.start()
            host, _ = await world.whole_rebuild(world.machine())
            assert host["state"] == "ready"

    def trace(name, seed):
        simulation = Simulation(seed)
        simulation.run(partial(rebuild, tmp_path / name))
        assert {"login", "command", "api"} <= {sent.kind for sent in simulation.trace}
        return [sent.line() for sent in simulation.trace]

    assert trace("first", 5) == trace("again", 5) != trace("other", 6)


async def test_a_killed_daemon_neither_writes_nor_sends(simulation, world):
    state = world.database.parent
    cleaned = trio.Event()

    async def serve(monitor):
        try:
            await trio.sleep_forever()
        finally:
            (state / "late").touch()
            with trio.move_on_after(60, shield=True):
                await monitor.observe()
            cleaned.set()

    world.before = lambda patch: patch.setattr(ClusterMonitor, "serve", serve)
    await world.start()
    await world.register(world.machine())
    sent = len(simulation.trace)
    await world.kill()
    assert cleaned.is_set() is True
    assert world.daemon.returncode == -signal.SIGKILL
    assert simulation.trace[sent:] == []
    assert not (state / "late").exists()
    assert world.rows("SELECT count(*) FROM hosts") == [(1,)]
