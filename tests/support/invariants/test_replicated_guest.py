"""The judge objects to unasked changes, overfull pools and lost replicas, and not to what resembles them."""

import sqlite3
from contextlib import asynccontextmanager, closing

import pytest

from deploy.lab.cluster import Guest
from deploy.lab.cluster.commands import replication
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.root_directory import write_file
from deploy.lab.runtime import SIMULATOR
from project.lab.replicated_vm import DISK, GIB, add_replicated_vm
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated

ORDER = "POST /api/hosts/1/rescue?"
NEW_JOB = "pvesr create-local-job 100-1 pve3"
BREAK_REPLICA = "zfs rename tank/vm-100-disk-0@__replicate_100-0_1__ @kept"
FREE_REPLICA = f"pvesm free {DISK}"


@asynccontextmanager
async def expecting(directory, violations):
    """Yield a world with a replicated VM. Its end fails unless the judge has these objections."""
    async with open_world(directory, nodes=3) as world:
        await world.start()
        with world.cluster.edit() as state:
            add_replicated_vm(state)
        world.expected_violations = violations
        yield world


async def send(world, command, during="GET /?"):
    """Run a command on pve2 as provd does, while it answers a request."""
    with world.judge.consent.during_request(during):
        done = await SIMULATOR.get().execute(world.nodes["pve2"].ssh_server, command, b"")
    assert done.returncode == 0, done


def write_undo_file(world, job):
    write_file(world.cluster.pve / f"priv/provd-paused-replication/{job}.json", "{}")


@pytest.mark.parametrize(
    "command",
    [
        "echo cores: 2 >>$PROVD_ROOT/etc/pve/nodes/pve1/qemu-server/100.conf",
        "pvesr update 100-0 --schedule yearly",
        "pvesr update 100-0 --rate=1",
        "pvesr update 100-0 --comment=mine",
        NEW_JOB,
        "ha-manager set vm:100 --failback 0",
    ],
)
async def test_objects_to_an_unasked_change(tmp_path, command):
    async with expecting(tmp_path, ["I6"]) as world:
        await send(world, command)


async def test_objects_to_a_volume_that_is_freed_unasked(tmp_path):
    async with expecting(tmp_path, ["I6", "I5"]) as world:
        await send(world, FREE_REPLICA)


async def test_objects_to_votes_that_are_lowered_unasked(tmp_path):
    async with expecting(tmp_path, ["I6"]) as world:
        await world.node_down("pve1")
        await world.node_down("pve3")
        await send(world, "pvecm expected 1")


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (ORDER, []),
        (f"{ORDER}dry_run=true", ["I6"]),
        ("POST /api/recovery/check?", ["I6"]),
        ("POST /api/cluster/connection?", ["I6"]),
        ("PUT /api/recovery/expendable/100?", ["I6"]),
    ],
)
async def test_only_an_order_allows_a_change(tmp_path, line, expected):
    async with expecting(tmp_path, expected) as world:
        await send(world, NEW_JOB, during=line)


@pytest.mark.parametrize(("has_ended", "expected"), [(False, []), (True, ["I6"])])
async def test_an_operation_allows_changes_until_it_ends(tmp_path, has_ended, expected):
    async with expecting(tmp_path, expected) as world:
        operation = await world.rebuild(await world.register(world.machine(5), hostname="pve5"))
        if has_ended:
            await world.client.post(f"/api/operations/{operation['id']}/cancel")
            await world.until_over(operation)
        await send(world, NEW_JOB)


async def test_the_owner_may_change_a_job_beside_a_command_of_provd(tmp_path):
    async with expecting(tmp_path, []) as world:
        with world.judge.during("pvesr status"):
            run_program(world.nodes["pve1"].root, *NEW_JOB.split())


@pytest.mark.parametrize(("job", "expected"), [("100-1", []), ("101-0", ["I6"])])
async def test_provd_may_finish_only_what_an_order_has_listed(tmp_path, job, expected):
    async with expecting(tmp_path, expected) as world:
        with world.judge.consent.during_request(ORDER):
            write_undo_file(world, job)
        await world.restart_killed()
        await send(world, NEW_JOB)


@pytest.mark.parametrize(("is_inherited", "expected"), [(True, []), (False, ["I6"])])
async def test_a_record_without_an_order_must_be_inherited(tmp_path, is_inherited, expected):
    async with expecting(tmp_path, expected) as world:
        write_undo_file(world, "100-1")
        if is_inherited:
            world.judge.consent.is_state_inherited = True
        await world.restart_killed()
        await send(world, NEW_JOB)


@pytest.mark.parametrize(("free_gibibytes", "expected"), [(400, []), (399, ["Space"])])
async def test_the_replicas_of_all_new_jobs_must_fit_together(tmp_path, free_gibibytes, expected):
    async with expecting(tmp_path, expected) as world:
        with world.cluster.edit() as state:
            state.guests.append(
                Guest(vmid=101, node="pve1", config={"scsi0": "tank:vm-101-disk-0,size=200G"})
            )
            contents.storage_of(state, DISK).free["pve3"] = free_gibibytes * GIB
        await send(world, f"{NEW_JOB} && pvesr create-local-job 101-0 pve3", during=ORDER)


async def test_a_pool_that_the_owner_has_overfilled_is_no_violation(tmp_path):
    async with expecting(tmp_path, []) as world:
        await send(world, NEW_JOB, during=ORDER)
        with world.cluster.edit() as state:
            contents.put(state, "pve3", "tank:vm-101-disk-0", "films", 900 * GIB)
        await send(world, "pvesr status")


@pytest.mark.parametrize("command", [BREAK_REPLICA, FREE_REPLICA, "pvesr delete 100-0"])
@pytest.mark.parametrize(("listed_job", "expected"), [("100-0", []), ("101-0", ["I5"])])
async def test_a_lost_replica_must_be_listed(tmp_path, command, listed_job, expected):
    async with expecting(tmp_path, expected) as world:
        await world.register(world.machine(5), hostname="pve5")
        with closing(sqlite3.connect(world.database)) as db, db:
            db.execute("INSERT INTO leftovers (host_id, step, message) VALUES (1, 'job', ?)", [listed_job])
        await send(world, command, during=ORDER)


@pytest.mark.parametrize("command", [BREAK_REPLICA, FREE_REPLICA])
async def test_a_second_replica_does_not_excuse_the_loss_of_the_first(tmp_path, command):
    async with expecting(tmp_path, ["I5"]) as world:
        await send(world, NEW_JOB, during=ORDER)
        with world.cluster.edit() as state:
            replication.run_jobs(state, 1)
        await send(world, command, during=ORDER)
