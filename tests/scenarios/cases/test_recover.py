"""`provd host recover` leads from a dead node to its guests at home."""

import re
from functools import partial
from operator import itemgetter
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.root_directory import write_file
from provd.domain.baremetal.power import PowerState
from provd.recovery.replace.facts import ReplaceRequest
from scenarios.cases.building import build_case
from scenarios.cases.case_file import read_case
from scenarios.cases.dead_node import after_death
from scenarios.cases.past_operations import kinds
from scenarios.cases.running_guests import running
from scenarios.cases.terminal import Terminal
from scenarios.homelabs.owner import Owner
from scenarios.recovery.faulty_programs import faulty
from support.daemon.command import Answer

FOLDER = Path(__file__).parent
CONTROL = read_case(FOLDER / "control.yaml")
"""CT 100 has a backup, and VM 101 is on shared storage."""
RECOVER = "host recover pve1"
OFF = "--old-system-is-off"
GO = "--yes --wait"
HOW = "How does pve1 come back?"
RESCUE = Answer("Is pve1 off, does it stay off, and may provd begin?", "y")
NEW_DISK = Answer(HOW)
NOT_NOW = Answer(HOW, "4")
STAYS_OFF = Answer("Is the old system off, and does it stay off?", "y")
REPLACE = Answer("This locks the old pve1 out of its cluster", "y")
RETURN = Answer("Return these guests?", "y")


def case_with(tmp_path, *replacements):
    text = (FOLDER / "control.yaml").read_text()
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    (tmp_path / "case.yaml").write_text(text)
    return read_case(tmp_path / "case.yaml")


def at_home(terminal):
    state = terminal.site.world.cluster.read()
    return {guest.vmid for guest in state.guests if guest.node == terminal.host} & running(state)


async def test_one_command_asks_for_each_consent_once(tmp_path):
    async with after_death(tmp_path, case_with(tmp_path, ("qdevice: 192.0.2.3\n", ""))) as terminal:
        status, said = await terminal.converse(RECOVER, RESCUE, NEW_DISK, REPLACE, RETURN)
        assert status == 0
        assert at_home(terminal) == {100, 101}
        assert [said.count(text) for text in ("stay off", "lowers the expected votes", "Error")] == [1, 1, 0]
        assert await kinds(terminal) == ["guests", "replacement", "homecoming"]
        assert shadow.accepts(terminal.site.machines["pve1"].root, terminal.site.world.password)
        assert (await terminal.converse(RECOVER))[0] == 0
        assert len(await kinds(terminal)) == 3


async def test_a_script_learns_all_consents_at_once_and_starts_one_step_at_a_time(tmp_path):
    async with after_death(tmp_path, case_with(tmp_path, ("qdevice: 192.0.2.3\n", ""))) as terminal:
        status, said = await terminal.run(RECOVER)
        consents = said.partition("To go on, add: ")[2]
        assert status == 3
        assert consents == f"{OFF} --lower-expected-votes --yes"
        status, said = await terminal.run(f"{RECOVER} --dry-run")
        assert status == 0
        assert "2 guests can be rescued" in said
        assert await kinds(terminal) == []
        assert (await terminal.run(f"{RECOVER} {consents}"))[0] == 0
        assert await kinds(terminal) == ["guests"]
        assert (await terminal.run(f"{RECOVER} {consents} --wait"))[0] == 0
        assert at_home(terminal) == {100, 101}


async def test_a_node_that_starts_again_is_not_replaced(tmp_path):
    async with after_death(tmp_path, CONTROL, loses_disk=False) as terminal:
        status, said = await terminal.converse(RECOVER, RESCUE, NOT_NOW)
        assert status == 0
        assert said.endswith("provd host recover pve1")
        await terminal.site.switch_on(terminal.site.machines["pve1"])
        status, said = await terminal.converse(RECOVER, RETURN)
        assert status == 0
        assert at_home(terminal) == {100, 101}
        assert "provd host volumes pve1" in said
        assert await kinds(terminal) == ["guests", "homecoming"]


async def test_a_script_locks_out_no_node_that_has_the_only_data_of_a_guest(tmp_path):
    case = case_with(tmp_path, ("all 1", "vmid 101"))
    async with after_death(tmp_path, case, loses_disk=False) as terminal:
        for options, expected in (("", 3), ("--dry-run", 0), (f"{OFF} {GO}", 3), ("--dry-run --yes", 0)):
            status, said = await terminal.run(f"{RECOVER} {options}")
            assert status == expected
            assert "locks the old pve1 out" in said
            assert "in the old system: rootfs of CT 100 (wiki)." in said
        status, said = await terminal.converse(RECOVER, NEW_DISK, STAYS_OFF, Answer(REPLACE.question, "n"))
        assert status == 130
        assert "If you can repair pve1, start it" in said
        await terminal.site.switch_on(terminal.site.machines["pve1"])
        assert (await terminal.converse(RECOVER, RETURN))[0] == 0
        assert at_home(terminal) == {100, 101}
        assert await kinds(terminal) == ["guests", "homecoming"]


PHOTOS = "memory: 512", "mp0: local-lvm:vm-100-disk-1,mp=/photos,size=8G"
DETACHED = "memory: 512", "unused0: local-lvm:vm-100-disk-1"
HOST_PATH = "memory: 512", "lxc.mount.entry: /srv/photos photos none bind 0 0"
UNREAD = "export /pve", "export /pve\n    nodes pve1"
STANDALONE = ("qdevice: 192.0.2.3\n", ""), ("  pve2: {}\n", "")


@pytest.mark.parametrize(
    ("changes", "key"),
    [
        ((PHOTOS, UNREAD), "mp0"),
        ((DETACHED,), "unused0"),
        ((DETACHED, *STANDALONE), "unused0"),
        ((HOST_PATH, *STANDALONE), "lxc.mount.entry"),
    ],
)
async def test_a_script_stops_for_the_unsaved_part_of_a_guest(tmp_path, changes, key):
    async with build_case(tmp_path / "lab", case_with(tmp_path, *changes)) as site:
        terminal = Terminal(site)
        is_standalone = len(site.machines) == 1
        await terminal.connect()
        await terminal.run("recovery check pve1")
        await site.world.power_off(site.machines["pve1"])
        status, said = await terminal.run(f"{RECOVER} {'--all-nodes-are-off' if is_standalone else OFF} {GO}")
        assert status == 3
        assert "replacement" not in await kinds(terminal)
        assert f"old system: {key} of CT 100 (wiki). The rest of CT 100 (wiki) comes back." in said
        assert ("its cluster" in said) == (not is_standalone)
        assert ("rejoin" in said) == (not is_standalone)
        assert "--yes stops" not in (await terminal.run(f"{RECOVER} --dry-run --accept-missing"))[1]
        await terminal.run("recovery check")
        await terminal.run(f"recovery expendable 100 {key}")
        await terminal.run("recovery check")
        assert "--yes stops" not in (await terminal.run(f"{RECOVER} --dry-run"))[1]


async def test_a_single_node_gets_its_guests_back_and_a_loss_has_exit_code_1(tmp_path):
    others = "".join(
        f"      lxc/{vmid}.conf: |\n        hostname: {name}\n        onboot: {starts}\n"
        f"        rootfs: local-lvm:vm-{vmid}-disk-0,size=8G\n"
        for vmid, name, starts in ((102, "spare", 0), (103, "scratch", 1))
    )
    changes = ("qdevice: 192.0.2.3\n", ""), ("  pve2: {}\n", others), ("all 1", "vmid 100,101,102")
    async with after_death(tmp_path, case_with(tmp_path, *changes)) as terminal:
        status, said = await terminal.run(f"{RECOVER} {GO}")
        assert status == 3
        assert said.endswith("add: --all-nodes-are-off")
        status, said = await terminal.run(f"{RECOVER} --all-nodes-are-off {GO}")
        assert status == 3
        assert said.endswith("add: --abandon-guest 103")
        assert await kinds(terminal) == []
        status, said = await terminal.run(f"{RECOVER} --all-nodes-are-off {GO} --abandon-guest 103")
        assert status == 1
        assert at_home(terminal) == {100, 101}
        assert "Lost: CT 103 (scratch). To accept that: provd host guests pve1 --dismiss 103" in said
        assert "Error:" not in said
        assert said.count("CT 103 (scratch): ") == 1
        assert "CT 103 (scratch) of pve1" in (await terminal.run("status"))[1]
        page = (await terminal.site.world.client.get("/ops/1")).text
        assert "Restore the Proxmox VE configuration" in page
        assert "Join the cluster" not in page
        await terminal.run("recovery expendable 103")
        assert (await terminal.run(f"{RECOVER} {GO}"))[0] == 0
        await terminal.run("host guests pve1 --dismiss 103")
        assert (await terminal.read("host guests pve1"))["guests"] == []


async def test_it_waits_for_a_survivor_that_ha_has_reset_and_a_no_starts_nothing_further(tmp_path):
    async with after_death(tmp_path, CONTROL) as terminal:
        site = terminal.site
        await site.world.power_off(site.machines["pve2"])
        status, said = await terminal.run(f"{RECOVER} {GO}")
        assert status == 3
        assert "HA has probably reset them" in said
        status, said = await terminal.converse(RECOVER, Answer("Are all old nodes off", "n"))
        assert status == 1
        assert "Waiting for another node" in said
        assert await kinds(terminal) == []
        await site.switch_on(site.machines["pve2"])

        assert (await terminal.converse(RECOVER, Answer(RESCUE.question, "n")))[0] == 130
        assert await kinds(terminal) == []
        assert (await terminal.converse(RECOVER, RESCUE, NEW_DISK, Answer(REPLACE.question, "n")))[0] == 130
        assert await kinds(terminal) == ["guests"]
        assert (await terminal.run(f"{RECOVER} {OFF} {GO}"))[0] == 0


async def test_the_node_comes_back_from_a_usb_stick(tmp_path):
    async with after_death(tmp_path, CONTROL) as terminal:
        site = terminal.site
        password = tmp_path / "password"
        assert (await terminal.converse(RECOVER, RESCUE, NOT_NOW))[0] == 0
        manual_install = await site.world.install_by_hand(site.machines["pve1"])
        password.write_text(manual_install["password"])
        answers = (
            Answer(HOW, "3"),
            Answer("enter its address", manual_install["address"]),
            Answer("Is it the same?", "y"),
            STAYS_OFF,
            REPLACE,
            RETURN,
        )
        status, said = await terminal.converse(f"{RECOVER} --password-file {password}", *answers)
        assert status == 0
        assert at_home(terminal) == {100, 101}
        assert manual_install["fingerprint"] in said


def set_damaged(terminal, is_damaged):
    with terminal.site.world.cluster.edit() as state:
        for backup in contents.storage_of(state, "nas").backup_details.values():
            backup["damaged"] = is_damaged


async def test_after_a_failed_rescue_the_same_command_does_what_is_left(tmp_path):
    async with after_death(tmp_path, CONTROL) as terminal:
        set_damaged(terminal, True)
        status, said = await terminal.run(f"{RECOVER} {OFF} {GO}")
        assert status == 1
        assert f"run `provd {RECOVER}` again" in said
        set_damaged(terminal, False)
        assert (await terminal.run(f"{RECOVER} {OFF} {GO}"))[0] == 0
        assert at_home(terminal) == {100, 101}
        assert await kinds(terminal) == ["guests", "guests", "replacement", "homecoming"]


async def test_a_guest_that_came_without_a_volume_stays_on_the_list_until_it_is_dismissed(tmp_path):
    rootfs = "        rootfs: local-lvm:vm-100-disk-0,size=8G\n"
    cache = "        mp0: local-lvm:vm-100-disk-1,mp=/cache,size=1G\n"
    async with after_death(tmp_path, case_with(tmp_path, (rootfs, rootfs + cache))) as terminal:
        await terminal.run(f"host replace pve1 {OFF} --restore-guest 100 {GO}")
        status, said = await terminal.run(f"{RECOVER} {GO}")
        assert status == 1
        assert "without the data of mp0" in said
        assert "add --dismiss VMID" in said
        await terminal.run("host guests pve1 --dismiss 100")
        assert (await terminal.run(f"{RECOVER} {GO}"))[0] == 0
        await Owner(terminal.site).type_at("pve1", "pct start 100")
        assert at_home(terminal) == {100, 101}


async def test_the_next_step_has_no_plan_of_a_replacement_with_a_wrong_password(tmp_path):
    async with build_case(tmp_path / "lab", CONTROL) as site:
        world = site.world
        terminal = Terminal(site)
        await terminal.connect()
        await terminal.run("recovery check pve1")
        await site.kill()
        path = f"/api/hosts/{(await terminal.read('host show pve1'))['id']}/recovery/check"
        for password, has_plan in (("wrong", False), (world.password, True)):
            answer = await world.call("POST", path, {"replace": {"cluster_password": password}})
            assert (answer["replacement"] is not None) is has_plan
        assert (await terminal.run(f"{RECOVER} {OFF} --dry-run"))[0] == 0


async def test_the_plans_explain_a_limited_storage_and_a_mount_point_from_run(tmp_path):
    changes = ("export /pve", "export /pve\n    nodes pve1"), ("memory: 512", "mp0: /run/agent,mp=/agent")
    async with build_case(tmp_path / "lab", case_with(tmp_path, *changes)) as site:
        terminal = Terminal(site)
        await terminal.connect()
        await site.kill()
        _, said = await terminal.run(f"host rescue pve1 {OFF} --dry-run")
        assert "edit nas, and add the other nodes" in said
        assert "mount its disk" not in said
        with site.world.cluster.edit() as state:
            contents.storage_of(state, "nas").nodes.append("pve2")
        _, said = await terminal.run(f"host rescue pve1 {OFF} --dry-run")
        assert "CT 100 (wiki): to pve2" in said
        assert "/run/agent was in the memory of pve1" in said
        wiki, _ = (await terminal.read(f"host replace pve1 {OFF} --dry-run"))["guests"]
        assert "mp0 is in its node's memory" in wiki["message"]
        assert "lacks" not in wiki["message"]
        assert wiki["only_on_old_system"] == []


USB_DISK = """\
  pve1:
    disks:
      sdb: {ext4: 2f6c1a90-5d3e-4b7a-9c11-7e0d4a8b6c21, usb: true}
    files:
      /etc/fstab: UUID=2f6c1a90-5d3e-4b7a-9c11-7e0d4a8b6c21 /mnt/usb ext4 nofail 0 2
"""
USB_BACKUPS = """\
  dir: usb
    path /mnt/usb
    content backup
    nodes pve1
    is_mountpoint 1
jobs.cfg: |
  vzdump: weekly
    schedule sun 01:00
    storage usb
    vmid 100
"""


def set_disabled(terminal, storage, is_disabled):
    with terminal.site.world.cluster.edit() as state:
        options = contents.storage_of(state, storage).options
        if is_disabled:
            options["disable"] = "1"
        else:
            del options["disable"]


async def test_an_old_backup_on_a_data_disk_waits_until_the_storage_with_the_newer_one_answers(tmp_path):
    case = case_with(tmp_path, ("  pve1:\n", USB_DISK), ("jobs.cfg: |\n", USB_BACKUPS))
    async with after_death(tmp_path, case) as terminal:
        set_disabled(terminal, "nas", True)
        _, said = await terminal.run(f"host replace pve1 {OFF} --restore-guest 100 --start-restored {GO}")
        assert re.search(r"may have newer data than usb:.* `provd host guests pve1`", said)
        assert "enable it if it is disabled" in (await terminal.run("host guests pve1"))[1]
        set_disabled(terminal, "nas", False)
        assert "Its newest suitable backup is 10 h old: nas:" in (await terminal.run("host guests pve1"))[1]
        await terminal.tend_guests(ran={100, 101})
        assert at_home(terminal) == {100, 101}


DAILY_BACKUPS = """\
  nfs: other
    server 192.0.2.6
    content backup
jobs.cfg: |
  vzdump: daily
    schedule 03:00
    storage other
    vmid 100
"""


async def test_the_restore_of_an_old_backup_names_the_storage_that_provd_could_not_read(tmp_path):
    case = case_with(tmp_path, ("schedule 02:00", "schedule sun 02:00"), ("jobs.cfg: |\n", DAILY_BACKUPS))
    async with after_death(tmp_path, case) as terminal:
        set_disabled(terminal, "other", True)
        _, said = await terminal.run(f"host replace pve1 {OFF} --restore-guest 100 --start-restored {GO}")
        assert "CT 100 (wiki) may have a newer backup or replica on other, where" in said
        await terminal.tend_guests(ran={100, 101})
        set_disabled(terminal, "other", False)
        # The forecast has promised the data of the daily backup.
        owner = Owner(terminal.site)
        newest = max(re.findall(r"other:\S+", await owner.type_at("pve1", "pvesm list other --vmid 100")))
        await owner.type_at("pve1", f"pct stop 100 && pct restore 100 {newest} --force 1 --storage local-lvm")
        await owner.type_at("pve1", "pct start 100")


@pytest.mark.parametrize("doubt", ["", "restart", pytest.param("sign of life", marks=pytest.mark.simulated)])
async def test_the_dialog_of_the_replacement_keeps_the_confirmation_of_the_rescue(
    tmp_path, monkeypatch, doubt
):
    async with after_death(tmp_path, CONTROL) as terminal:
        world = terminal.site.world
        host = await terminal.read("host show pve1")
        path = f"/api/hosts/{host['id']}/replace"

        async def is_ticked(**body):
            form = await world.client.post(f"{path}?dry_run=true", json=body, headers={"X-Fragment": "1"})
            box = re.search(r'<input[^>]* name="old_system_is_off"[^>]*', form.raise_for_status().text)
            has_tick = bool(box) and " checked" in box[0]
            assert ("root confirmed for the rescue that it is off (<time" in form.text) == has_tick
            assert ("data-implied" in form.text) == has_tick
            return has_tick

        await world.when(lambda: world.host(host), lambda seen: seen["health"]["silent_since"])
        assert not await is_ticked()
        await terminal.run(f"host rescue pve1 {OFF} {GO}")
        assert await is_ticked()
        assert not await is_ticked(old_system_is_off=False)
        await world.call("POST", path, {}, expect=409)
        await world.call("POST", f"{path}?rescue=2", {}, expect=409)
        if doubt == "restart":
            await world.restart_killed()
        elif doubt:
            starter = world.daemon.parts.recovery.replace_starter
            report, facts = await starter.check(host["id"], ReplaceRequest())
            is_on = evolve(facts, life=evolve(facts.life, power=PowerState.ON))
            with monkeypatch.context() as patch:
                patch.setattr(type(starter), "check", AsyncMock(return_value=(report, is_on)))
                assert not await is_ticked()
        await world.call("POST", f"{path}?rescue=1", {}, expect=409 if doubt else 202)


async def test_a_lost_guest_keeps_the_warning_about_its_surviving_disk(tmp_path):
    disk = "        scsi0: nas:101/vm-101-disk-0.qcow2,size=8G\n"
    disks = "        scsi0: local-lvm:vm-101-disk-1,size=8G\n" + disk.replace("scsi0", "scsi1")
    async with after_death(tmp_path, case_with(tmp_path, (disk, disks), ("all 1", "vmid 100"))) as terminal:
        _, said = await terminal.run(f"{RECOVER} {OFF} {GO} --abandon-guest 101")
        result = said.split("1. Get the guests running")[0]  # Standard output comes first.
        plan = said.split("2. Bring the node back")[1]
        assert "These disks may be left: scsi1" in plan
        assert "These disks may be left: scsi1" in result
        assert "all guests that could be saved" in result
        _, later = await terminal.run(f"{RECOVER} {GO}")
        assert "pve1 is online. Lost: VM 101 (app)." in later


async def test_the_defaults_of_the_browser_bring_back_a_guest_whose_backup_lacks_a_volume(tmp_path):
    async with after_death(tmp_path, case_with(tmp_path, PHOTOS)) as terminal:
        world = terminal.site.world
        host = f"/hosts/{(await terminal.read('host show pve1'))['id']}"
        request = {"old_system_is_off": True, "start_as_before": True}
        headers = {"X-Fragment": "form"}
        form = await world.client.post(f"/api{host}/replace?dry_run=true", json=request, headers=headers)
        assert re.findall(r'id="plan-restore_guests-(\d+)"[^>]* checked', form.text) == ["100"]
        assert "no backup or replica of mp0" in form.text

        started = await world.call(
            "POST", f"/api{host}/replace", request | {"restore_guests": [100]}, expect=202
        )
        assert (await world.until_over(started))["outcome"] == "done"
        answer = await world.call("POST", f"/api{host}/recovery/check", {"accept_missing": True})
        assert not answer["has_unfinished_steps"]
        assert 100 not in at_home(terminal)
        page = (await world.client.get(host)).text
        assert answer["message"] in page
        assert re.search(r'class="primary" data-vmid="100"[^>]*>Start without mp0<', page)

        started = await world.call("POST", f"/api{host}/guests", {"guests": answer["orders"]}, expect=202)
        assert (await world.until_over(started))["outcome"] == "done"
        assert at_home(terminal) == {100, 101}


async def test_it_repeats_a_failed_join_and_then_an_unfinished_step(tmp_path):
    async with after_death(tmp_path, CONTROL) as terminal:
        world = terminal.site.world
        with faulty(terminal.site.machines["pve2"].root, "pvecm", "addnode*", "exit 1"):
            status, _ = await terminal.run(f"{RECOVER} {OFF} {GO}")
        assert status == 1

        root = terminal.site.machines["pve1"].root
        write_file(world.cluster.pve / "sdn/.running-config", '{"zones":{"ids":{"lab":{"type":"vlan"}}}}')
        generated = root / "etc/network/interfaces.d/sdn"
        generated.parent.mkdir(exist_ok=True)
        fails_once = f"[ -e {generated} ] && exit; touch {generated}; exit 1"
        with faulty(root, "pvesh", "set*/network", fails_once):
            answers = Answer("Try the join again?", "y"), RETURN, Answer("Repeat these steps?", "y")
            status, _ = await terminal.converse(RECOVER, *answers)
        assert status == 0
        assert at_home(terminal) == {100, 101}
        assert (await terminal.read("host unfinished pve1"))["leftovers"] == []


SPARE = """\
      qemu-server/105.conf: |
        name: spare
        boot: order=scsi0
        usb0: host=1a86:7523
        scsi0: nas:105/vm-105-disk-0.qcow2,size=8G
  pve2: {}
"""


async def test_a_discovered_machine_takes_the_place_of_the_node_and_a_guest_that_was_off_stays_off(tmp_path):
    """The rescue leaves that guest out."""

    async def advised_confirmations():
        messages = str(world.rows("SELECT message FROM activity"))
        return re.findall(r"`provd (machine confirm \w+)`", messages)

    async def boot_and_confirm():
        await terminal.boot_when_asked(machine)
        await terminal.run((await world.when(advised_confirmations, bool))[0])

    case = case_with(tmp_path, ("  pve2: {}\n", SPARE))
    async with after_death(tmp_path, case, loses_disk=False) as terminal:
        world = terminal.site.world
        assert "pve1" in (await terminal.run("recovery sheet"))[1]
        machine = terminal.prepare_new_machine(())
        world.power_on(machine)
        await world.when(partial(world.call, "GET", "/api/sightings"), itemgetter("sightings"))
        await world.power_off(machine)
        assert machine.mac in (await terminal.run("machine discovered"))[1]
        world.nursery.start_soon(boot_and_confirm)
        answers = RESCUE, Answer(HOW, "2"), Answer("Which machine?", "1"), REPLACE, RETURN
        status, said = await terminal.converse(RECOVER, Answer("Rescue it anyway?", "n"), *answers)
        assert status == 0
        assert at_home(terminal) == {100, 101}
        assert "without usb0" in said
        assert 105 not in world.cluster.read().starts
        _, shown = await terminal.run("host show pve1")
        assert machine.mac in shown
        assert "CT 100 (wiki) running" in shown
