"""At a terminal, a command asks the questions of its dialog. A script keeps its defaults."""

import re
from pathlib import Path

from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.domain.lifecycle import State
from scenarios.cases.case_file import read_case
from scenarios.cases.past_operations import kinds
from scenarios.cases.three_nodes import connected
from support.daemon.command import Answer

REBUILD = "host rebuild pve3 --accept-untested network-boot --wait"


async def test_a_script_learns_all_options_at_once_and_gets_the_new_password(tmp_path):
    async with connected(tmp_path) as terminal:
        status, said = await terminal.run("host rebuild pve3 --yes")
        options = said.partition("To go on, add: ")[2]
        assert status == 3
        assert "discard" not in said.partition("Error")[2]
        assert "--force" not in said
        assert "To allow that, add `--restart-guests`" in said
        assert options.split() == ["--restart-guests"]
        options += " --new-root-password --restore essentials"
        status, said = await terminal.run(f"host rebuild pve3 {options} --dry-run")
        assert status == 0
        assert "add `--keep-root-password`" in said
        assert await kinds(terminal) == []
        assert re.search(r"pve3 can be rebuilt, with \d warnings? \(.*settings", said)
        status, said = await terminal.run(f"host rebuild pve3 {options} --yes --wait")
        assert status == 0
        assert re.search(r"Migrated .*CT 111 \(wiki\).*This erases /dev/nvme0n1.*Rebuild 1 of pve3", said)
        assert not shadow.accepts(terminal.site.machines["pve3"].root, terminal.site.world.password)


async def test_a_new_disk_leads_to_a_move_which_erases_nothing(tmp_path):
    async with connected(tmp_path) as terminal:
        status, said = await terminal.converse(
            REBUILD,
            Answer("Where do you install pve3?", "2"),
            Answer("May guests restart to migrate?"),
            Answer("Continue?", "y"),
        )
        assert status == 0
        assert await kinds(terminal) == ["move"]
        assert "This switches pve3 off" in said
        terminal.site.machines["pve3"].replace_disk("nvme0n1", serial="NEWDISK")
        terminal.site.world.nursery.start_soon(terminal.boot_when_asked, terminal.site.machines["pve3"])
        assert (
            await terminal.converse(
                "host recover pve3",
                Answer("How does pve3 come back?"),
                Answer("This locks the old pve3 out", "y"),
            )
        )[0] == 0
        guests = terminal.site.world.cluster.read().guests
        assert {guest.vmid for guest in guests if guest.node == "pve3"} == {111, 112, 113}


async def test_install_offers_a_usb_stick(tmp_path):
    async with connected(tmp_path) as terminal:
        assert (await terminal.run("host install"))[0] == 2
        status, said = await terminal.converse("host install", Answer("How do you install it?", "2"))
        assert status == 130
        assert "Enter this in the installer" in said
        assert await kinds(terminal) == []


async def test_a_command_that_follows_a_cancelled_update_of_the_cluster_fails(tmp_path):
    """`test_manual_commands.py` follows one that succeeds."""
    async with connected(tmp_path) as terminal:
        for machine in terminal.site.machines.values():
            offer_updates(machine.root, KERNEL)
        terminal.site.world.nursery.start_soon(cancel_first_operation, terminal)
        status, said = await terminal.converse(
            "cluster update --wait", Answer("May guests restart to migrate?"), Answer("in this order?", "y")
        )
        assert status == 1
        assert len(await kinds(terminal)) == 1
        assert "cancelled" in said


async def cancel_first_operation(terminal):
    world = terminal.site.world
    found = await world.when(lambda: world.call("GET", "/api/operations"), lambda found: found["operations"])
    await world.client.post(f"/api/operations/{found['operations'][0]['id']}/cancel")


async def test_no_dry_run_starts_or_changes_anything(tmp_path):
    async with connected(tmp_path) as terminal:
        hosts = [(host["id"], host["state"]) for host in await terminal.read("host list")]
        for line in (
            "host inspect pve2",
            "host apply-profile pve2",
            "host retry pve2",
            "host repair pve2",
            "host erase pve2",
            "host remove pve2 --cluster keep",
            "host remove pve2 --cluster remove --erase",
            "host guests pve3 --start 111",
            "host volumes pve3 --use-old 111",
            "host maintenance pve2 on",
            "host maintenance pve2 off",
            "host recover pve2",
            "cluster rebuild pve2 --accept-untested network-boot",
            "cluster restart --restart-guests",
        ):
            status, said = await terminal.run(f"{line} --dry-run --yes --wait")
            assert status in (0, 1, 2, 3)
            assert "No such option" not in said
            assert "Traceback" not in said
        assert await kinds(terminal) == []
        assert [(host["id"], host["state"]) for host in await terminal.read("host list")] == hosts
        assert await terminal.read("cluster rollout") is None


async def test_the_advice_for_a_limited_storage_makes_a_rescue_possible(tmp_path):
    async with connected(
        tmp_path, read_case(Path(__file__).with_name("backup-storage-of-one-node.yaml"))
    ) as terminal:
        with terminal.site.world.cluster.edit() as state:
            contents.storage_of(state, "nas").nodes.append("pve2")
        _, said = await terminal.run("recovery check pve1")
        assert "on pve2" in said
        assert "no other node may use" not in said


async def test_the_owner_clears_the_alert_of_a_cancelled_installation(tmp_path):
    async with connected(tmp_path) as terminal:
        await terminal.run("host register 02:00:00:00:01:1e --name new")
        assert (await terminal.run("host rebuild new --yes"))[0] == 0
        machine = terminal.prepare_new_machine(())
        terminal.site.world.power_on(machine)
        await terminal.site.world.hold_at(machine, await terminal.read("host show new"), State.INSTALLING)
        assert (await terminal.run("host cancel new --yes"))[0] == 0
        terminal.site.world.release()
        assert (await terminal.run("host repair new --mark-ready"))[0] == 1
        assert (await terminal.run("attention accept failed:new"))[0] == 0


async def test_without_pxe_boot_the_forecast_has_no_steps_for_it(tmp_path):
    async with connected(tmp_path) as terminal:
        for image in (await terminal.read("image list"))["images"]:
            assert (await terminal.run(f"image remove {image['name']} --yes"))[0] == 0
        assert "USB stick works" in (await terminal.run("recovery check"))[1]
        await terminal.run("settings guide skip-network-boot")
        assert "USB stick works" not in (await terminal.run("recovery check"))[1]


async def test_the_first_installation_of_a_standalone_host_is_no_rebuild_and_no_join(tmp_path):
    async with connected(tmp_path) as terminal:
        world = terminal.site.world
        await terminal.run("host register 02:00:00:00:01:1e --name new --cluster none")
        world.nursery.start_soon(terminal.boot_when_asked, terminal.prepare_new_machine(()))
        _, said = await terminal.run("host rebuild new --yes --wait")
        assert "Done: installation 1 of new" in said
        assert not re.search("Rebuild|rebuild (started|of)", said)
        assert "new" not in world.node_states()
        assert await kinds(terminal) == ["rebuild"]
        page = (await world.client.get("/ops/1")).text
        assert "<h1>Installation of" in page
        assert "Join the cluster" not in page
        assert "Rebuild new" in (await terminal.run("host rebuild new --dry-run --force"))[1]
