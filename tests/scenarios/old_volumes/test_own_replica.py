"""provd starts from an older state, such as the replica of its own container, and no data or job is lost."""

import re
import shutil
from functools import partial
from operator import ne

import pytest
import trio

from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob
from deploy.lab.cluster.storage import contents, transfers
from deploy.lab.runtime import true_time, wait_for_change
from scenarios.old_volumes.replicated_lab import replicated
from scenarios.recovery.faulty_programs import faulty
from scenarios.self_backup.provd_backups import lose_provd, turn_on, until
from support.container_script import CHECKOUT, REPLICATE, create_in_cluster, pvecm

pytestmark = pytest.mark.simulated

UNTIL_ADOPTED = ["I5"]
"""The judge also looks between the start with another database and the first reading of /etc/pve."""
REMOVALS = "SELECT count(*) FROM activity WHERE message LIKE '%is removed for now'"


async def replicate_provd(world):
    """Return a function that starts provd from the database that it has now."""
    await world.stop()
    replica = shutil.copy(world.database, world.lab.directory / "replica.db")
    await world.start()

    async def start_replica():
        if world.daemon.poll() is None:
            await world.kill()
        for file in world.database.parent.glob("provd.db*"):
            file.unlink()
        shutil.copy(replica, world.database)
        await world.start()

    return start_replica


def undo_files(lab):
    return sorted(file.name for file in lab.world.cluster.pve.glob("priv/provd-paused-replication/*"))


@pytest.mark.parametrize("decision", ["keep", "restore"])
async def test_an_outdated_provd_puts_the_job_back_after_the_decision(tmp_path, decision):
    async with replicated(tmp_path) as lab:
        world = lab.world
        key = tmp_path / "key"
        key.write_text(await turn_on(world))
        start_replica = await replicate_provd(world)
        await world.call("POST", "/api/recovery/copies")
        await lab.die()
        await lab.keep()
        world.expected_violations = UNTIL_ADOPTED
        await start_replica()
        await until(world, lambda now: now["outdated"])
        await world.power_on_node(lab.machine)
        lab.run_jobs()
        lab.migrate("pve3")
        options = {"keep": "-y", "restore": f"--replace --key-file {key}"}[decision]
        await lab.provd(f"recovery {decision} {options}")
        await lab.until_targets(pve1=True, pve2=True)
        await lab.until_nothing_is_left()
        assert undo_files(lab) == []
        await lab.use_old()


async def test_jobs_come_back_although_provd_has_lost_their_record(tmp_path):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        start_replica = await replicate_provd(lab.world)
        await lab.die()
        await lab.keep()
        assert undo_files(lab) == ["100-1.json"]
        (lab.world.cluster.pve / "priv/provd-paused-replication/100-7.json").write_text('{"paused": 7}\n')
        lab.world.expected_violations = UNTIL_ADOPTED * 2  # the job and the HA service
        await start_replica()
        await lab.until_unfinished("paused the replication of VM 100")
        await lab.world.power_on_node(lab.machine)
        await lab.until_targets(pve1=True, pve3=True)
        await lab.until_nothing_is_left()
        assert undo_files(lab) == ["100-7.json"]
        assert lab.world.cluster.read().ha_resources[0].state == "started"
        with lab.world.cluster.edit() as state:
            state.ha_resources.clear()
        lab.migrate("pve3")
        await lab.use_old()


@pytest.mark.parametrize(("knows_it", "disabled"), [(True, "100-1"), (False, "")])
async def test_an_outdated_record_changes_no_job_that_is_back(tmp_path, disabled, knows_it):
    async with replicated(tmp_path) as lab:
        await turn_on(world := lab.world)
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        await lab.die()
        await lab.keep()
        start_replica = await replicate_provd(world)
        await world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        lab.run_jobs()
        assert not disabled or lab.type(f"pvesr disable {disabled}") == 0
        before = lab.targets
        if knows_it:
            await world.call("POST", "/api/recovery/copies")
        await start_replica()
        await world.when(partial(checks_of_jobs, world), partial(ne, await checks_of_jobs(world)))
        assert not knows_it or (await world.call("GET", "/api/recovery"))["outdated"]
        assert lab.targets == before
        assert world.rows(REMOVALS) == [(1,)]


async def test_a_restart_after_the_return_of_the_node_removes_no_job_again(tmp_path):
    async with replicated(tmp_path) as lab:
        with (world := lab.world).cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        await lab.die()
        await lab.keep()
        await world.stop()
        await world.power_on_node(lab.machine)
        await world.start()
        await world.when(partial(checks_of_jobs, world), partial(ne, await checks_of_jobs(world)))
        await lab.until_nothing_is_left()
        assert lab.targets == {"pve1": True, "pve3": True}
        assert world.rows(REMOVALS) == [(1,)]
        assert undo_files(lab) == []


async def test_the_undo_files_are_only_trusted_with_quorum(tmp_path):
    async with replicated(tmp_path) as lab:
        with (world := lab.world).cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        start_replica = await replicate_provd(world)
        await lab.die()
        await lab.keep()
        await world.kill()
        world.expected_violations = UNTIL_ADOPTED
        with world.cluster.edit() as state:
            state.ha_resources.clear()
            state.nodes["pve2"].online = False
        files = world.cluster.pve / "priv/provd-paused-replication"
        files.rename(tmp_path / "unseen")  # as on a node that was away when they were written
        await start_replica()
        await world.when(partial(checks_of_jobs, world), partial(ne, await checks_of_jobs(world)))
        (tmp_path / "unseen").rename(files)
        with world.cluster.edit() as state:
            state.nodes["pve2"].online = True
        await world.power_on_node(lab.machine)
        await lab.until_targets(pve1=True, pve3=True)


async def checks_of_jobs(world):
    await trio.lowlevel.checkpoint()
    return world.rows("SELECT succeeded_at FROM duties WHERE duty = 'replication_jobs'")


async def test_a_new_provd_lists_the_jobs_on_the_dead_node_once_that_is_registered(tmp_path):
    async with replicated(tmp_path) as lab:
        world = lab.world
        listed = "SELECT hostname FROM leftovers JOIN hosts ON hosts.id = host_id ORDER BY 1"
        await lab.die()
        await lab.rescue()
        world.expected_violations = UNTIL_ADOPTED
        await lose_provd(world)
        with trio.fail_after(world.time_limit):
            while not world.rows("SELECT 1 FROM paused_replication"):
                await wait_for_change(0.2)
        await world.register(world.machine(14), hostname="nas")
        await world.register_bare_node("pve1")
        assert world.rows(listed) == [("nas",)]
        await world.register_node(lab.machine)
        assert world.rows(listed) == [("nas",), ("pve3",)]
        await world.register_bare_node("pve2")
        await world.power_on_node(lab.machine)
        await lab.until_targets(pve1=True, pve3=True)
        lab.run_jobs()
        with trio.fail_after(world.time_limit):
            while world.rows(listed):
                await wait_for_change(0.2)


@pytest.mark.parametrize(
    ("fault", "error"), [("exit 1", "cannot note its paused jobs"), ("sleep 60; exit 1", "/etc/pve in time")]
)
async def test_a_job_is_removed_although_its_undo_cannot_be_written(tmp_path, fault, error):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        first, second = (lab.world.nodes[name].root for name in ("pve1", "pve2"))
        with (
            faulty(first, "mkdir", "*provd-paused*", fault),
            faulty(second, "mkdir", "*provd-paused*", fault),
        ):
            await lab.die()
            await lab.keep()
            with trio.fail_after(lab.world.time_limit):
                while error not in str(lab.world.rows("SELECT * FROM duties")):
                    await wait_for_change(0.2)
        with trio.fail_after(lab.world.time_limit):
            while undo_files(lab) != ["100-1.json"]:
                await wait_for_change(0.2)


async def test_the_printed_commands_start_the_replica_of_provd_and_keep_its_newest_data(tmp_path):
    printed = create_in_cluster(tmp_path, pvecm(1, 1, 1, quorum=2), *REPLICATE)[0].stderr
    commands = "".join(re.findall(r"(?m)^    (.*\n)", printed))
    assert commands in (CHECKOUT / "deploy/docs/install.md").read_text()
    async with replicated(tmp_path / "lab") as lab:
        cluster = lab.world.cluster
        volume = "tank:subvol-100-disk-0"
        await lab.world.kill()
        with cluster.edit() as state:
            state.guests[:] = [Guest(vmid=100, node="pve3", type="lxc", config={"rootfs": volume})]
            state.replication[:] = [ReplicationJob(id="100-0", guest=100, source="pve3", target="pve2")]
        with cluster.edit() as state:
            contents.write(state, "pve3", volume, "replicated")
            transfers.replicate(state, state.guests[0], state.replication[0], true_time())
            contents.describe(state)
            contents.write(state, "pve3", volume, "newest")
        await lab.world.power_off(lab.machine)
        with cluster.edit() as state:
            state.guests[0].status = "stopped"
        root = cluster.machine_root("pve2")
        (root / "etc/pve/local/lxc").mkdir(exist_ok=True)
        for command in commands.replace("/etc/pve", f"{root}/etc/pve").split("&&\n"):
            if command.startswith("mv"):
                await trio.run_process(["sh", "-c", command])
            else:
                assert lab.type(command, "pve2") == 0
        assert lab.guest.node == "pve2"
        assert lab.guest.status == "running"
        await lab.world.power_on_node(lab.machine)
        assert [lab.type(line) for line in ("pct shutdown 100", "pct migrate 100 pve3")] == [0, 0]
        assert contents.read(cluster.read(), "pve3", volume) == "newest"
