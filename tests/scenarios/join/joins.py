"""Starts a join, and checks what it leaves behind."""

from deploy.lab.machine.machine import Machine
from support.daemon.world import Json, World


async def started(world: World, **fields: str) -> tuple[Machine, Json]:
    """A rebuild whose machine has just been powered on."""
    await world.start()
    machine = world.machine()
    operation = await world.rebuild(await world.register(machine, **fields))
    world.power_on(machine)
    return machine, operation


async def assert_nothing_lingers(world: World, machine: Machine, *, retry: bool = False) -> None:
    """No key, lock or logged password. For a `retry`, the host keeps the temporary key."""
    (public,) = world.rows("SELECT public_key FROM operations ORDER BY id DESC")[0]
    ours = public.split()[1]
    for file in (machine.root / "root/.ssh").iterdir():
        kept = retry and file.name == "authorized_keys2"
        assert not file.is_file() or (ours in file.read_text()) is kept, file
    assert bool(world.rows("SELECT * FROM retries")) is retry
    assert ours not in " ".join(world.cluster.authorized_keys())
    assert (machine.root / "etc/corosync/authkey").exists() is bool(world.node_states().get("nuc1"))
    assert world.rows("SELECT * FROM locks") == []
    told = world.rows("SELECT group_concat(message) FROM activity")[0][0] + world.log.read_text()
    assert world.password not in told
