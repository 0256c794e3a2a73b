"""A few of the drawn homelabs, from Connect to the return. PROVD_HOMELABS=7,20-30 runs others."""

import pytest
import trio
from attrs import evolve

from scenarios.homelabs.builder import build
from scenarios.homelabs.generator import DAY, HOUR, Backup, Disk, Guest, Homelab, draw
from scenarios.homelabs.judge import Judge, doubles
from scenarios.homelabs.owner import Owner
from scenarios.homelabs.seeds import chosen_seeds
from scenarios.homelabs.trial import findings_in
from scenarios.recovery.faulty_programs import faulty
from support.timeouts import TIMEOUT


@pytest.mark.parametrize("seed", chosen_seeds("3,19,21,2082"))
async def test_the_forecast_comes_true(tmp_path, seed):
    with trio.fail_after(3 * TIMEOUT):
        assert await findings_in(tmp_path, draw(seed)) == []


async def test_guests_come_back_whose_disks_or_backups_are_out_of_reach_at_first(tmp_path):
    def guest(vmid, *places, backups=(), ha="anywhere"):
        disks = tuple(
            Disk(key, place, key == "rootfs") for key, place in zip(("rootfs", "mp0"), places, strict=False)
        )
        return Guest(
            vmid=vmid, name=f"app{vmid}", node="pve3", kind="lxc", disks=disks, backups=backups, ha=ha
        )

    nodes = ("pve1", "pve2", "pve3")
    old = Backup("nas", 30 * DAY)
    new = Backup("dump", HOUR)
    home = Homelab(
        nodes=nodes,
        storages=dict.fromkeys(("local", "local-lvm", "tank", "dump", "nas", "pbs"), nodes),
        victim="pve3",
        failure="system_disk",
        guests=(
            guest(100, "tank"),
            guest(101, "local-lvm", "tank", backups=(old,)),
            guest(102, "local-lvm", backups=(new,)),
            guest(103, "tank", "local-lvm"),
            guest(104, "local-lvm", "tank", backups=(old, new), ha=""),
            evolve(guest(105, "nas", ha=""), name="keeper"),
            evolve(
                guest(106, backups=(old, Backup("pbs", HOUR, lacks="mp0")), ha=""),
                disks=(Disk("rootfs", "local-lvm"), Disk("mp0", "local-lvm")),
            ),
        ),
    )
    with trio.fail_after(3 * TIMEOUT):
        assert await findings_in(tmp_path, home) == []


async def test_a_vm_comes_back_whose_surviving_disk_has_no_room_for_a_second_copy(tmp_path):
    nodes = ("pve1", "pve2", "pve3")
    disks = (Disk("scsi0", "local-lvm"), Disk("scsi1", "nas", size=4096))
    media = Guest(vmid=100, name="app", node="pve3", kind="qemu", disks=disks, backups=(Backup("nas", HOUR),))
    storages = dict.fromkeys(("local", "local-lvm", "nas"), nodes)
    home = Homelab(nodes=nodes, storages=storages, victim="pve3", failure="machine", guests=(media,))
    with trio.fail_after(3 * TIMEOUT):
        assert await findings_in(tmp_path, home) == []


def with_old_replica_and_older_backup():
    nodes = ("pve1", "pve2")
    keeper = Guest(vmid=100, name="keeper", node="pve2", kind="lxc", disks=(Disk("rootfs", "nas"),))
    app = evolve(keeper, vmid=101, name="app", disks=(Disk("rootfs", "tank"), Disk("mp0", "/tank", False)))
    app = evolve(app, backups=(Backup("pbs", 30 * DAY),), replica="pve1", replica_age=3 * DAY)
    storages = dict.fromkeys(("local", "local-lvm", "tank", "nas", "pbs"), nodes)
    return Homelab(nodes=nodes, storages=storages, victim="pve2", failure="machine", guests=(keeper, app))


async def test_a_rescue_restores_no_awaited_backup_that_is_older_than_the_replica(tmp_path, capsys):
    with trio.fail_after(3 * TIMEOUT):
        assert await findings_in(tmp_path, with_old_replica_and_older_backup()) == []
    assert "no usable backup that is newer than its replica" in capsys.readouterr().out


async def test_a_rescue_that_leaves_out_a_failing_backup_server_uses_the_other_copy(tmp_path):
    async with build(tmp_path, with_old_replica_and_older_backup()) as site:
        owner = Owner(site)
        cluster = site.world.cluster
        await owner.connect()
        [node] = (await owner.forecast())["nodes"]
        site.work()
        before = cluster.read()
        await site.kill()
        judge = Judge.at_death(before, cluster.read(), site.writes, node["scenarios"][1]["guests"])
        with faulty(site.machines["pve1"].root, "pct", "start?100*", "echo broken >&2; exit 1"):
            await owner.rescue({100, 101})
            assert "a rescue that leaves 100 out" in owner.failures.pop()
            await owner.rescue({101})
        state = cluster.read()
        assert [(guest.vmid, guest.node) for guest in state.guests if guest.status == "running"] == [
            (101, "pve1")
        ]
        assert [*owner.failures, *doubles(state, cluster.pve), *judge.harm(state)] == []
