"""A rescue and a recovery take the newest data, whatever the zones and clocks are, or they ask."""

import re
import shlex
from contextlib import asynccontextmanager
from unittest.mock import AsyncMock

import pytest
import trio
from attrs import evolve, frozen

from deploy.lab.cluster.commands.backups import add as add_backup
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.storage import contents
from deploy.lab.runtime import SIMULATOR, true_time
from provd.proxmox.read import backups as backup_reader
from scenarios.homelabs.builder import build
from scenarios.homelabs.data import held_by
from scenarios.homelabs.generator import DAY, HOUR, Backup, Disk, Guest, Homelab
from scenarios.homelabs.owner import Owner
from support.daemon.command import provd

pytestmark = pytest.mark.simulated

NODES = ("pve1", "pve2", "pve3")
APP = Guest(
    vmid=100,
    name="app",
    node="pve3",
    kind="qemu",
    disks=(Disk("scsi0", "local-zfs"),),
    backups=(Backup("nas", HOUR),),
    replica="pve1",
    replica_age=600,
)
CONTAINER = evolve(APP, kind="lxc", disks=(Disk("rootfs", "local-zfs"),))
HOME = Homelab(
    nodes=NODES,
    storages=dict.fromkeys(("local", "local-zfs", "nas", "pbs"), NODES),
    system="zfs",
    victim="pve3",
    failure="system_disk",
)
RESCUE = "host rescue pve3 --old-system-is-off --yes --wait"
RECOVER = "host recover pve3 --old-system-is-off --yes --wait"


@frozen
class Night:
    owner: Owner
    forecast: dict

    async def run(self, line):
        """Return the exit status of a command, and its output in one line."""
        done = await provd(*shlex.split(line), config=self.owner.world.lab.configuration)
        print(line, done.out, done.err)
        return done.status, " ".join(f"{done.out} {done.err}".split())

    async def recover(self, options=""):
        world = self.owner.world

        async def switch_on():
            await world.when(
                lambda: world.call("GET", self.owner.path), lambda now: now["state"] == "pxe_ready"
            )
            world.power_on(self.owner.site.machines["pve3"])

        async with trio.open_nursery() as nursery:
            nursery.start_soon(switch_on)
            result = await self.run(f"{RECOVER} {options}")
            nursery.cancel_scope.cancel()
        return result

    @property
    def running_age(self):
        """The age of the data from which the guest has booted, or None if it is off."""
        state = self.owner.world.cluster.read()
        [guest] = state.guests
        mark = held_by(state, guest)["scsi0" if guest.type == "qemu" else "rootfs"]
        return self.owner.site.writes[-1] - mark.at if guest.status == "running" else None


@asynccontextmanager
async def dead_node(directory, guest=APP, **changes):
    async with build(directory, evolve(HOME, guests=(guest,), **changes)) as site:
        site.world.time_limit = 3600
        owner = Owner(site)
        await owner.connect()
        [forecast] = (await owner.forecast())["nodes"]
        await site.kill()
        yield Night(owner, forecast["scenarios"][0])


async def test_a_newer_backup_wins_west_of_utc(tmp_path):
    guest = evolve(CONTAINER, backups=(Backup("nas", 120), Backup("pbs", 300)))
    async with dead_node(tmp_path, guest, zones=(("pve3", "America/Los_Angeles"),)) as night:
        status, said = await night.run(RESCUE)
        assert (status, night.running_age) == (0, 120)
        assert re.search(r"(\d+) min old", said)[1] in ("2", "3")


async def test_a_newer_replica_wins_east_of_utc_and_its_recovery_ends_finished(tmp_path):
    async with dead_node(tmp_path, zones=(("pve3", "Europe/Berlin"),)) as night:
        status, said = await night.recover()
        assert (status, night.running_age) == (0, 600), said


async def test_a_recovery_waits_for_the_replication_that_its_restore_has_paused(tmp_path):
    async with dead_node(tmp_path, evolve(APP, backups=(Backup("nas", 120),))) as night:
        world = night.owner.world
        await night.owner.replace(start_restored=True)
        status, said = await night.run(RECOVER)
        assert (status, night.running_age) == (0, 120), said
        assert [(job.target, job.disable) for job in world.cluster.read().replication] == [("pve1", False)]


@pytest.mark.parametrize(("choice", "age"), [("--from-replica", 600), ("--backup", HOUR)])
async def test_only_the_owner_chooses_if_a_clock_was_wrong(tmp_path, choice, age):
    async with dead_node(tmp_path, clock_ahead=2 * HOUR) as night:
        assert [guest["way"] for guest in night.forecast["guests"]] == ["rescue"]
        assert "a rescue waits for your choice" in str(night.forecast)
        for options in ("", "--accept-missing --accept-old-backup"):
            status, said = await night.run(f"{RESCUE} {options}")
            assert (status, night.running_age) == (1, None)
        assert "cannot tell whether its backup or its replica is newer" in said
        assert "1 min old" not in said
        [command] = re.findall(f"`provd (host rescue pve3 {choice} [^`]*)`", said)
        status, _ = await night.run(f"{command} --old-system-is-off --yes --wait")
        assert (status, night.running_age) == (0, age)


async def replacement_warns_of_its_guest(world):
    operations = (await world.call("GET", "/api/operations"))["operations"]
    [page] = (f"/ops/{it['id']}" for it in operations if it["kind"] == "replacement")
    result = (await world.client.get(page)).text.partition('id="result"')[2].partition("</section>")[0]
    return "keeps its configuration" in result.partition("earlier-warnings")[0]


async def test_no_later_command_decides_a_doubt(tmp_path):
    async with dead_node(tmp_path, clock_ahead=2 * HOUR) as night:
        cluster = night.owner.world.cluster
        replica = contents.owned_by(cluster.read(), "pve1", 100)
        for _ in range(2):
            status, said = await night.recover("--accept-missing --accept-old-backup")
            assert (status, night.running_age) == (1, None)
        assert contents.owned_by(cluster.read(), "pve1", 100) == replica
        assert not contents.owned_by(cluster.read(), "pve3", 100)
        assert "--restore-guest 100" in said
        assert "--from-replica 100" in said
        assert await replacement_warns_of_its_guest(night.owner.world)
        status, _ = await night.run("host guests pve3 --from-replica 100 --yes --wait")
        assert (status, night.running_age) == (0, 600)
        assert not await replacement_warns_of_its_guest(night.owner.world)


async def test_only_the_owner_chooses_between_backups_whose_order_is_in_doubt(tmp_path):
    guest = evolve(APP, replica="", replica_age=0, backups=(Backup("nas", HOUR), Backup("pbs", 3 * HOUR)))
    async with dead_node(tmp_path, guest) as night:
        with night.owner.world.cluster.edit() as state:
            [details] = contents.storage_of(state, "nas").backup_details.values()
            details["modified"] -= DAY
        status, said = await night.run(RESCUE)
        assert (status, night.running_age) == (1, None)
        [command] = re.findall("`provd (host rescue pve3 --backup 100=pbs[^`]*)`", said)
        status, _ = await night.run(f"{command} --old-system-is-off --yes --wait")
        assert (status, night.running_age) == (0, 3 * HOUR)


async def test_a_storage_with_a_wrong_clock_keeps_the_order_of_its_own_backups(tmp_path):
    backups = tuple(Backup("nas", HOUR + days * DAY) for days in range(8))
    async with dead_node(tmp_path, evolve(APP, replica="", replica_age=0, backups=backups)) as night:
        with night.owner.world.cluster.edit() as state:
            for details in contents.storage_of(state, "nas").backup_details.values():
                details["modified"] -= 1000 * DAY
        status, said = await night.run(RESCUE)
        assert (status, night.running_age) == (0, HOUR)
        assert "The time of its backup is uncertain" in said


WITH_OLD_BACKUP = evolve(APP, disks=(*APP.disks, Disk("scsi1", "local")), backups=(Backup("nas", 20 * DAY),))


async def test_a_script_needs_a_flag_for_an_old_backup_behind_the_replica(tmp_path):
    async with dead_node(tmp_path, WITH_OLD_BACKUP) as night:
        request = {"old_system_is_off": True}
        await night.owner.world.call("POST", f"{night.owner.path}/rescue", request, expect=409)
        status, said = await night.run(f"{RESCUE} --accept-missing")
        assert (status, night.running_age) == (1, None)
        assert "--accept-old-backup" in said
        assert "--from-replica 100" in said
        status, _ = await night.run(f"{RESCUE} --accept-old-backup")
        assert (status, night.running_age) == (0, 20 * DAY)


@pytest.mark.parametrize(("options", "age"), [("--accept-missing", None), ("--accept-old-backup", 20 * DAY)])
async def test_a_recovery_needs_that_flag_too(tmp_path, options, age):
    async with dead_node(tmp_path, WITH_OLD_BACKUP) as night:
        await night.recover(options)
        assert night.running_age == age


def misdate(night, storage, seconds):
    """Let the only backup on the storage be newer by its header than by its modification time."""
    with night.owner.world.cluster.edit() as state:
        [details] = contents.storage_of(state, storage).backup_details.values()
        details["header"] = details["modified"] + seconds


async def test_a_fuller_backup_with_a_wrong_date_is_not_taken_unasked(tmp_path):
    async with dead_node(tmp_path, WITH_OLD_BACKUP) as night:
        misdate(night, "nas", 30 * DAY)
        status, _ = await night.run(f"{RESCUE} --accept-missing --accept-old-backup")
        assert (status, night.running_age) == (1, None)


async def test_a_doubtful_backup_does_not_stand_in_for_the_replica(tmp_path):
    async with dead_node(
        tmp_path, evolve(APP, backups=(Backup("nas", 20 * HOUR), Backup("pbs", 3 * HOUR)))
    ) as night:
        misdate(night, "nas", 19 * HOUR)
        status, said = await night.run(f"{RESCUE} --target 100=pve2")
        assert (status, night.running_age) == (1, None)
        assert "choose another node or backup" in said


async def refuse_until_the_date_has_passed(night):
    """Date the backup on the backup server in the future, try a rescue, and let that time come."""
    with night.owner.world.cluster.edit() as state:
        backups = contents.storage_of(state, "pbs").backups
        backups.update(dict.fromkeys(backups, true_time() + 900))
    assert (await night.run(RESCUE))[0] == 1
    await SIMULATOR.get().skip(1200)


async def test_a_doubt_outlasts_its_date_a_restart_a_replacement_and_another_failure(tmp_path):
    async with dead_node(tmp_path, evolve(APP, backups=(Backup("pbs", HOUR),))) as night:
        world = night.owner.world
        await refuse_until_the_date_has_passed(night)
        await world.restart_killed()
        status, _ = await night.recover("--accept-missing")
        assert (status, night.running_age) == (1, None)
        await world.power_off(night.owner.site.machines["pve3"])
        status, said = await night.run(RESCUE)
        assert (status, night.running_age) == (1, None)
        assert "cannot tell whether its backup or its replica is newer" in said


UNDER_HA = evolve(APP, ha="anywhere", replica="", backups=(Backup("pbs", 5 * HOUR), Backup("nas", HOUR)))


@pytest.mark.parametrize(
    "guest", [evolve(APP, backups=(Backup("pbs", HOUR),)), UNDER_HA], ids=["plain", "HA"]
)
async def test_a_date_after_the_failure_is_a_doubt_although_nobody_saw_it_coming(tmp_path, guest):
    async with dead_node(tmp_path, guest) as night:
        world = night.owner.world
        await world.call("POST", "/api/cluster")
        await SIMULATOR.get().skip(1200)
        with world.cluster.edit() as state:
            backups = contents.storage_of(state, "pbs").backups
            backups.update(dict.fromkeys(backups, true_time() - 300))
            ha.recover(state, "pve3")
            for service in state.ha_resources:
                service.state = "disabled"
        status, said = await night.run(RESCUE)
        assert (status, night.running_age) == (1, None)
        assert "provd cannot tell" in said


async def test_a_node_that_ran_while_provd_was_stopped_has_made_true_backups(tmp_path):
    async with dead_node(tmp_path) as night:
        world = night.owner.world
        await world.call("POST", "/api/cluster")
        await world.stop()
        await SIMULATOR.get().skip(1200)
        with world.cluster.edit() as state:
            add_backup(contents.storage_of(state, "nas"), state.guests[0], true_time(), is_compressed=True)
        await world.start()
        status, said = await night.run(RESCUE)
        assert status == 0
        assert "from a backup, 1 min old" in said


async def test_a_doubt_follows_a_guest_that_ha_has_moved(tmp_path):
    async with dead_node(tmp_path, UNDER_HA) as night:
        await refuse_until_the_date_has_passed(night)
        with night.owner.world.cluster.edit() as state:
            ha.recover(state, "pve3")
        status, said = await night.run(RESCUE)
        assert (status, night.running_age) == (1, None)
        assert "cannot tell which of its backups is the newest" in said


async def test_in_one_time_zone_an_unread_header_is_no_doubt(tmp_path, monkeypatch):
    monkeypatch.setattr(backup_reader, "read_file_times", AsyncMock(return_value={}))
    guest = evolve(APP, backups=(Backup("nas", HOUR), Backup("nas", DAY)))
    async with dead_node(tmp_path, guest, zones=tuple((node, "Europe/Berlin") for node in NODES)) as night:
        status, _ = await night.run(RESCUE)
        assert (status, night.running_age) == (0, 600)


async def test_no_choice_is_offered_where_ha_takes_the_replica(tmp_path):
    async with dead_node(tmp_path, evolve(APP, ha="anywhere"), clock_ahead=2 * HOUR) as night:
        plan = await night.owner.post(f"{night.owner.path}/rescue?dry_run=true", old_system_is_off=True)
        [guest] = plan["guests"]
        assert (guest["source"], guest["is_undecided"]) == ("replica", False)
        assert "provd waits for HA" in guest["message"]


async def test_recover_names_the_command_that_has_the_advised_flag(tmp_path):
    async with dead_node(tmp_path, WITH_OLD_BACKUP) as night:
        _, said = await night.run("host recover pve3 --old-system-is-off --dry-run")
        assert "add `--accept-old-backup`" in said
        advised = re.search("For the replica, run `provd (.*?)`", said)[1]
        status, _ = await night.run(f"{advised} --old-system-is-off --accept-missing --yes --wait")
        assert (status, night.running_age) == (0, 600)


async def test_a_blocked_recover_names_the_command_that_takes_a_disk(tmp_path):
    async with dead_node(tmp_path) as night:
        world = night.owner.world
        await world.call("PATCH", night.owner.path, {"options": {"boot_mode": "original"}})
        status, said = await night.recover()
        assert status == 3
        advised = re.search("run `provd (host replace pve3 --disk) SERIAL`", said)[1]
        serial = night.owner.site.machines["pve3"].hardware.disks[0].serial
        status, said = await night.run(f"{advised} {serial} --old-system-is-off --dry-run")
        assert status == 0, said
