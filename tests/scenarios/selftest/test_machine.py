"""provd destroys the machine of a test, also later, and never anything else."""

import pytest
import trio

from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.state import Guest
from scenarios.cluster.connecting import connect
from scenarios.selftest.bench import Bench
from support.daemon.world import open_world


@pytest.fixture
async def kept(bench):
    """The result of a failed test whose machine stays for an hour."""
    await bench.start()
    bench.with_fault(write_error=True)
    over, result = await bench.run(keep_minutes=60)
    assert over["outcome"] == "failed"
    assert result["machine_exists"] is True
    assert result["keep_until"]
    assert result["machine"] in over["evidence"]
    return result


async def destroy(bench, expect=200):
    return await bench.world.call("DELETE", "/api/selftests/1/machine", expect=expect)


async def test_a_kept_machine_ends_with_its_time_also_after_a_crash(bench, kept):
    assert [guest.status for guest in bench.guests] == ["running"]
    await bench.world.request_script(kept["mac"])
    await bench.world.stop()
    assert bench.world.rows("SELECT mac FROM sightings") == []
    bench.change_database("UPDATE selftests SET keep_until = '2020-01-01T00:00:00.000Z'")
    await bench.world.start()
    await bench.until_gone({"id": 1})
    assert bench.guests == []


async def test_the_command_destroys_a_machine_that_has_moved(bench, kept):
    with bench.world.cluster.edit() as state:
        ha.move_guest(state, kept["vmid"], "pve1")
        state.guests.append(Guest(vmid=100, node="pve1"))
    assert (await bench.check())["other test"]["result"] == "warning"
    ended = await bench.command("selftest", "--destroy")
    assert ended.status == 0, ended.err
    assert "on pve1" in ended.out, ended.err
    assert [guest.vmid for guest in bench.guests] == [100]


async def test_a_guest_without_the_mark_stays(bench, kept):
    """Somebody has restored another guest under its ID. Only a snapshot has the mark."""
    file = bench.config_file(kept)
    notes, _, settings = file.read_text().partition("\n")
    file.write_text(f"{settings}\n[before]\n{notes}\n")
    assert "lacks the mark" in (await destroy(bench))["machine"]
    assert [guest.status for guest in bench.guests] == ["running"]


async def test_a_machine_with_somebody_elses_disk_stays(bench, kept):
    file = bench.config_file(kept)
    before = file.read_text()
    file.write_text(f"{before}scsi3: local-lvm:vm-{kept['vmid']}-disk-9,size=900G\n")
    assert "scsi3" in (await destroy(bench, 502))["detail"]
    assert [guest.status for guest in bench.guests] == ["running"]
    # Nothing uses a detached disk, so the machine at least gives its memory back.
    file.write_text(f"{before}unused0: local-lvm:vm-{kept['vmid']}-disk-9\n")
    assert "unused0" in (await destroy(bench, 502))["detail"]
    assert [guest.status for guest in bench.guests] == ["stopped"]
    file.write_text(before)
    assert (await destroy(bench))["machine_exists"] is False


async def test_a_node_that_is_off_delays_the_end(bench, kept):
    await bench.world.power_off(bench.node)
    await destroy(bench, 502)
    assert "could not be destroyed" in (await bench.result({"id": 1}))["machine"]
    await bench.world.power_on_node(bench.node)
    await bench.world.restart_killed()
    await bench.until_gone({"id": 1})
    assert bench.guests == []


async def test_disks_that_stay_are_named(bench):
    await bench.start()
    bench.world.set_faults(volumes_busy=True)
    over, result = await bench.run(keep_minutes=60)
    assert over["outcome"] == "done"
    assert result["machine_exists"] is True
    assert result["keep_until"] is None
    assert f"local-lvm:vm-{result['vmid']}-disk-0" in over["detail"]


async def test_of_two_simultaneous_tests_one_starts_and_keeps_nothing_if_it_is_cancelled(bench):
    async def begin():
        response = await bench.world.client.post("/api/selftests", json={"keep_minutes": 60})
        statuses.append(response.status_code)

    statuses = []
    await bench.start()
    bench.with_fault(never_powers_on=True)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(begin)
        nursery.start_soon(begin)
    assert sorted(statuses) == [202, 409]
    assert len(bench.world.rows("SELECT * FROM hosts")) == 2

    await bench.world.when(lambda: bench.world.call("GET", "/api/operations/1/progress"), boots)
    await destroy(bench, 409)
    await bench.world.call("POST", "/api/operations/1/cancel")
    assert (await bench.result({"id": 1}))["machine_exists"] is False
    assert bench.guests == []


def boots(progress):
    return any(
        row["name"] == "boot" and row["since"] for phase in progress["steps"] for row in phase["steps"]
    )


async def test_a_machine_that_somebody_has_destroyed_is_not_called_kept(bench):
    def destroy_by_hand(machine):
        machine.faults.never_powers_on = True
        with bench.world.cluster.edit() as state:
            state.guests = []
            state.volumes = {}

    await bench.start()
    bench.hypervisor.prepare = destroy_by_hand
    over, result = await bench.run(keep_minutes=60)
    assert "was destroyed" in over["cause"]
    assert result["machine_exists"] is False


async def test_a_restored_database_pauses_its_test_and_names_machines_that_it_does_not_know(bench):
    world = bench.world
    backup = str(bench.world.lab.directory / "backup.db")
    await bench.start()
    bench.with_fault(never_powers_on=True)
    await world.until({"id": (await bench.begin())["host_id"]}, "pxe_ready")
    await bench.command("backup", backup)
    await world.stop()
    await bench.command("restore", backup, "--yes")
    with world.cluster.edit() as state:
        state.guests.append(Guest(vmid=900000001, node="pve1", name="provd-test-123456"))
    await world.start()

    assert 'id="paused-1"' in (await world.client.get("/")).text
    assert (await bench.check())["old machines"]["message"].endswith(": VM 900000001 (provd-test-123456).")
    await world.call("POST", "/api/operations/1/cancel")
    assert [guest.vmid for guest in bench.guests] == [900000001]


async def test_a_disconnection_does_not_forget_a_kept_machine(tmp_path):
    def forget(document):
        del document["proxmox"]["existing_node"], document["proxmox"]["join_fingerprint"]
        del document["credentials"]["cluster_password_file"]

    async with open_world(tmp_path / "lab", nodes=2) as world:
        world.configure(forget)
        bench = Bench(world, world.hypervisor())
        await bench.start()
        await connect(world)
        bench.with_fault(write_error=True)
        _, result = await bench.run(keep_minutes=60, like="pve3")
        refused = await bench.command("cluster", "disconnect", "--yes")
        assert refused.status == 1
        assert "selftest --destroy" in refused.err
        forced = await bench.command("cluster", "disconnect", "--yes", "--force")
        assert forced.status == 0
        assert str(result["vmid"]) in forced.out + forced.err
