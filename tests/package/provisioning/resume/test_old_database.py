"""An old copy of the database never offers the installer to a machine that has moved on."""

import json
from datetime import timedelta
from pathlib import Path
from shutil import copyfile, rmtree

import pytest
import trio

from package.provisioning.resume.old_states import (
    MAC,
    REQUEST,
    SERVER_TYPES,
    is_offered_the_installer,
    lead_to,
    record_rebuild,
    start_rebuild,
    until_paused,
)
from package.provisioning.resume.old_states import cluster_without_the_host as cluster_without_the_host
from provd.daemon import resume_operations
from provd.domain.errors import Conflict, MachineRefused
from provd.domain.lifecycle import BOOTS, REBUILD_STATES, Boots, State
from provd.operations.sequence import Sequencer
from provd.proxmox.connection import ClusterConnection
from provd.store import operations, run_marker
from provd.store.run_marker import RunMarker
from provd.wiring import open_parts
from support.example_config import example_config
from support.timeouts import TIMEOUT


@pytest.mark.parametrize("state", REBUILD_STATES[:-1])
@pytest.mark.parametrize("trouble", ["copy", "snapshot"])
async def test_an_old_copy_installs_nothing(tmp_path: Path, state: State, trouble: str) -> None:
    """`copy`: only the database is old. `snapshot`: the whole machine is, and it was started again."""
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    run = tmp_path / "run"
    database = config.paths.database
    copy = tmp_path / "copy"
    async with open_parts(config, {}) as parts:
        await record_rebuild(parts)
        await lead_to(parts, state)
        parts.store.read(lambda db: db.execute("VACUUM INTO ?", (str(copy),)))
        await lead_to(parts, State.READY)
        RunMarker(run, parts.store).save()
    copyfile(copy, database)
    if trouble == "snapshot":
        rmtree(run)
    for _ in range(2):  # the second start finds a marker that fits the old copy
        async with open_parts(config, {}) as parts, trio.open_nursery() as nursery:
            await nursery.start(resume_operations, parts, RunMarker(run, parts.store))
            assert not await is_offered_the_installer(parts)
            await until_paused(parts)
            assert not await is_offered_the_installer(parts)
            RunMarker(run, parts.store).save()
            nursery.cancel_scope.cancel()


@pytest.mark.parametrize(
    ("state", "stopped", "minutes", "file_system", "continues"),
    [
        pytest.param(State.PXE_READY, True, 2, "ext4", True, id="migrated"),
        pytest.param(State.PXE_READY, True, 1, "zfs", True, id="migrated faster than a failover"),
        pytest.param(State.PXE_READY, True, 2, "zfs", False, id="the replica that a migration has left"),
        pytest.param(State.INSTALLING, True, 2, "zfs", True, id="that replica, installing"),
        pytest.param(State.PXE_READY, False, 2, "zfs", False, id="failed over"),
        pytest.param(State.INSTALLING, False, 2, "zfs", True, id="failed over, installing"),
        pytest.param(State.INSTALLING, False, 10, "zfs", False, id="old replica"),
        pytest.param(State.INSTALLING, True, 10, "ext4", False, id="long off"),
    ],
)
async def test_a_container_on_another_node(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    state: State,
    stopped: bool,
    minutes: float,
    file_system: str,
    continues: bool,
) -> None:
    """It continues if its data is current. After a failure, it may be a replica, so nothing is erased."""
    monkeypatch.setattr(run_marker, "CONTAINER", tmp_path)
    monkeypatch.setattr(run_marker, "MOUNTS", tmp_path / "mounts")
    run_marker.MOUNTS.write_text(f"volume / {file_system} rw 0 0\n")
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    run = tmp_path / "run"
    note = config.paths.database.with_name("last-run.json")
    async with open_parts(config, {}) as parts, trio.open_nursery() as nursery:
        await start_rebuild(parts)
        await lead_to(parts, state)
        nursery.start_soon(
            RunMarker(run, parts.store).serve, parts.app_state.change_signal, parts.operations.pause
        )
        await until_written(note)
        nursery.cancel_scope.cancel()
    last = json.loads(note.read_text())
    assert last["stopped"]
    note.write_text(json.dumps(last | {"stopped": stopped, "time": last["time"] - minutes * 60}))
    rmtree(run)
    async with open_parts(config, {}) as parts, trio.open_nursery() as nursery:
        await nursery.start(resume_operations, parts, RunMarker(run, parts.store))
        await until_written(note)  # operations were paused before, if necessary
        [operation] = parts.store.read(operations.active)
        assert (not operation.paused) == continues
        assert await is_offered_the_installer(parts) == (continues and state is State.PXE_READY)
        nursery.cancel_scope.cancel()


async def until_written(file: Path) -> None:
    with trio.fail_after(TIMEOUT):
        while not file.exists():
            await trio.sleep(0.01)


async def test_the_installer_is_offered_again_after_resume(tmp_path: Path) -> None:
    """For as long as at the start of a rebuild. A second resume is refused."""
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    run = tmp_path / "run"
    async with open_parts(config, {}) as parts:
        await start_rebuild(parts)
    async with open_parts(config, {}) as parts, trio.open_nursery() as nursery:
        await nursery.start(resume_operations, parts, RunMarker(run, parts.store))
        operation = await until_paused(parts)
        await parts.operations.resume_paused(operation.id, "a test")
        assert await is_offered_the_installer(parts)
        with pytest.raises(Conflict, match="is not paused"):
            await parts.operations.resume_paused(operation.id, "a test")
        nursery.cancel_scope.cancel()


@pytest.mark.parametrize("state", REBUILD_STATES[:-1])
async def test_a_clock_jump_pauses_a_running_rebuild(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, state: State
) -> None:
    """After its resume, the installer is offered only to a machine that was not installed before."""

    async def run(*_: object) -> None:
        await trio.sleep_forever()

    monkeypatch.setattr(Sequencer, "run", run)  # there is no machine
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    async with open_parts(config, {}) as parts:
        operation = await start_rebuild(parts)
        assert parts.baremetal.boot_policy.policy(MAC).boots is Boots.INSTALLER
        await lead_to(parts, state)
        await parts.operations.pause("the clock jumped")
        assert not await is_offered_the_installer(parts)
        assert (await until_paused(parts)).paused == "the clock jumped"
        await parts.operations.resume_paused(operation.id, "a test")
        assert await is_offered_the_installer(parts) is (BOOTS[state] is Boots.INSTALLER)


@pytest.mark.parametrize("minutes", [-20, 20, 0.5, None])
async def test_the_clock_is_compared_before_an_answer(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, minutes: float | None
) -> None:
    """A VM that was rolled back while it ran has an old clock. None: no node of a cluster responded."""

    async def difference(_: ClusterConnection) -> timedelta | None:
        await trio.lowlevel.checkpoint()
        return timedelta(minutes=minutes) if minutes is not None else None

    monkeypatch.setattr(ClusterConnection, "clock_difference", difference)
    async with open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts:
        await start_rebuild(parts)
        await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
        if minutes in (-20, 20):
            with pytest.raises(MachineRefused):
                await parts.provisioning.callbacks.installer_requests.answer(REQUEST, "192.0.2.9")
            assert (await until_paused(parts)).paused.endswith("differs from the cluster's by 20 min")
        else:
            assert await parts.provisioning.callbacks.installer_requests.answer(REQUEST, "192.0.2.9")
