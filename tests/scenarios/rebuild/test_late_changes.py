"""A rebuild saves and restores a node as it is now, and follows a reset at its last moment."""

import pytest

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.boot.firmware import NETWORK
from provd.cluster.leave.leave import ClusterLeave
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from support.daemon.command import provd

pytestmark = pytest.mark.simulated


def put(machine, path, text="mine\n"):
    (machine.root / path).parent.mkdir(parents=True, exist_ok=True)
    (machine.root / path).write_text(text)


async def test_files_from_the_time_of_the_migration_are_saved(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        operation = await world.rebuild(host, drain=True)
        await world.reported(operation, Event.GUEST_MOVES)
        put(machine, "srv/backup/db.sql")
        put(machine, "etc/cron.d/late")

        over = await world.until_over(operation)

        assert (over["outcome"], over["unfinished_steps"]) == ("done", [])
        assert (machine.root / "etc/cron.d/late").exists()
        command = ("host", "files", "pve3", "/srv/backup/db.sql", "--to", "-")
        assert (await provd(*command, config=world.lab.configuration)).out == "mine\n"


async def test_a_package_that_does_not_install_freezes_no_settings(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        put(machine, "etc/cron.d/deleted")
        put(machine, "var/lib/dpkg/info/no-such-tool.list", "")
        first = await world.until_over(await world.rebuild(host))
        assert "no-such-tool" in str(first["unfinished_steps"])
        (machine.root / "etc/cron.d/deleted").unlink()
        put(machine, "etc/cron.d/added")
        await world.until_over(await world.call("POST", f"/api/hosts/{host['id']}/repair", {}, expect=202))
        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
        assert "all changes since" not in str(plan)

        second = await world.until_over(await world.rebuild(host))

        assert {"added", "deleted"} & {file.name for file in (machine.root / "etc/cron.d").iterdir()} == {
            "added"
        }
        assert "no-such-tool" in str(second["unfinished_steps"])


async def test_a_reset_right_before_the_reboot_does_not_fail_the_rebuild(tmp_path, monkeypatch):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        take_offline = ClusterLeave.take_offline

        async def with_reset(*arguments):
            await take_offline(*arguments)
            await world.power_off(machine)
            machine.boot_order.put_first(NETWORK)
            world.power_on(machine)

        monkeypatch.setattr(ClusterLeave, "take_offline", with_reset)

        over = await world.until_over(await world.rebuild(host))

        assert (over["outcome"], over["unfinished_steps"]) == ("done", []), over["detail"]
        assert Event.HOST_RESTARTED not in await world.events(over)
