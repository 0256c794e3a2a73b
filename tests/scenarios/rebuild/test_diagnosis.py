"""An installation gets stuck for a real cause. Each channel gives the advice that helps."""

import html
import re
import shlex
from collections.abc import Callable
from functools import partial
from unittest.mock import AsyncMock

import pytest
import trio
import yaml
from attrs import Factory, define, evolve, frozen

from deploy.lab.machine.boot import firmware
from deploy.lab.machine.boot.ipxe import FetchFailed
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.hardware import nuc
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.machine.reports import system_information
from provd.domain.activity import Event
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import StoreUnavailable
from provd.domain.hosts import Mac
from provd.domain.notifications import TOPICS
from provd.status import late_boots
from scenarios.rebuild.failed_boots import HOST, node_of
from support.daemon.command import provd
from support.daemon.world import World

pytestmark = pytest.mark.simulated

OTHER_MAC = "02:00:00:00:01:77"


@define
class Homelab:
    world: World
    machine: Machine
    monkeypatch: pytest.MonkeyPatch
    registered_mac: str = ""
    advice: str = ""
    blocks_images: bool = False

    def __attrs_post_init__(self):
        fetch = firmware._fetch

        async def through_firewall(ip, url):
            if self.blocks_images and not url.startswith(self.machine.public_url):
                raise FetchFailed("Connection timed out")
            return await fetch(ip, url)

        self.monkeypatch.setattr(firmware, "_fetch", through_firewall)
        self.world.time_limit = 3600
        self.machine.needs_loader = True

    @property
    def tracker(self):
        return self.world.daemon.parts.baremetal.boot_tracker

    async def edit_type(self, **keys):
        """Set keys of all server types, or remove those that are None, and wait until provd has them."""
        reloads = "SELECT count(*) FROM activity WHERE event = 'server_types.reloaded'"
        before = self.world.rows(reloads)
        path = self.world.lab.directory / "server-types.yaml"
        document = yaml.safe_load(path.read_text())
        for name, server_type in document["server_types"].items():
            merged = {**server_type, **keys}
            document["server_types"][name] = {
                key: value for key, value in merged.items() if value is not None
            }
        path.with_suffix(".new").write_text(yaml.safe_dump(document))
        path.with_suffix(".new").replace(path)
        await self.world.when(partial(self._rows, reloads), lambda rows: rows != before)

    async def _rows(self, query):
        return self.world.rows(query)

    async def run_advised_commands(self):
        for command in re.findall(r"`provd ([^`]+)`", self.advice):
            ended = await provd(*shlex.split(command), config=self.world.lab.configuration)
            assert ended.status == 0, ended.err


async def nothing(lab):
    pass


async def repair_hardware(lab):
    lab.machine.faults = Faults()


async def register_another_card(lab):
    lab.registered_mac = OTHER_MAC


async def change_card(lab):
    [operation] = (await lab.world.call("GET", "/api/operations"))["operations"]
    await lab.world.call("POST", f"/api/operations/{operation['id']}/cancel")
    await lab.run_advised_commands()


async def block_images(lab):
    lab.blocks_images = True


async def allow_images(lab):
    lab.blocks_images = False


async def stop_pxe_server(lab):
    lab.world.daemon.parts.baremetal.boot.trouble = "eth0 has no address in 192.0.2.0/24"


async def start_pxe_server(lab):
    lab.world.daemon.parts.baremetal.boot.trouble = ""
    lab.machine.faults = Faults()


async def boot_older_installer(lab):
    lab.machine.release = "8.2"


async def boot_newer_installer(lab):
    lab.machine.release = "9.2"


async def select_unread_disk(lab):
    """The next boot has no live system, so provd cannot read the disk, and asks."""
    request = {"hostname": "nuc1", "disks": [lab.machine.hardware.disks[0].serial]}

    async def answer():
        await lab.world.reported({"id": 1}, Event.DISKS_UNDECIDED)
        await lab.world.call("POST", "/api/operations/1/system-disks", request)

    lab.world.nursery.start_soon(answer)
    await trio.lowlevel.checkpoint()


async def add_nomodeset(lab):
    await lab.edit_type(installer_arguments=["nomodeset"])


async def name_missing_nic(lab):
    await lab.edit_type(management_nic="enp87s0")


async def remove_nic_name(lab):
    await lab.edit_type(management_nic=None)


@frozen
class Case:
    words: str
    """What the first advice says."""
    follow: Callable = repair_hardware
    faults: dict = Factory(dict)
    arrange: Callable = nothing
    is_known: bool = False


CASES = {
    "no cable": Case("has a cable", faults={"no_boot_offer": True}),
    "switched off": Case("the machine is on", faults={"never_powers_on": True}),
    "provd's DHCP server waits": Case(
        "eth0 has no address", start_pxe_server, {"no_boot_offer": True}, stop_pxe_server, is_known=True
    ),
    "boots from another card": Case("--mac 02:00:00:00:01:01", change_card, arrange=register_another_card),
    "the loader hangs": Case("next loader", faults={"hangs_in": "loader"}),
    "the image port is blocked": Case("Allow TCP port", allow_images, arrange=block_images),
    "the live system hangs": Case("the installer directly", select_unread_disk, {"hangs_in": "live_system"}),
    "the kernel needs nomodeset": Case("add nomodeset", add_nomodeset, {"needs_argument": "nomodeset"}),
    "the port forwards late": Case("edge port", faults={"port_forwards_late": True}, is_known=True),
    "no such management NIC": Case(
        "remove this optional key", remove_nic_name, arrange=name_missing_nic, is_known=True
    ),
    "the installer is too old for the answer file": Case(
        "Import a newer ISO", boot_newer_installer, arrange=boot_older_installer, is_known=True
    ),
    "no first-boot script": Case(
        "can reach http://127", faults={"first_boot_script_lost": True}, is_known=True
    ),
    "the disk fails": Case("installer's log", faults={"write_error": True}, is_known=True),
}
WITH_OWN_TEST = ("switched off", "no such management NIC", "the installer is too old for the answer file")
"""A longer test checks and follows their advice."""


async def first_advice(lab, operation):
    """Return the cause with the next step, and the other guesses, once each channel shows them."""
    world = lab.world

    def is_news(line):
        return line["level"] != "info" and (line["event"] in TOPICS)

    lines = await world.when(partial(world.activity, operation), lambda lines: any(map(is_news, lines)))
    notified = next(filter(is_news, lines))["message"]
    over = await world.operation(operation)
    if not over["active"]:
        assert over["advice"][0] in notified
        return f"{over['cause']} {over['advice'][0]}", [
            text for text in over["advice"] if text.startswith("Or")
        ]
    first, *guesses = [
        reason["message"] for reason in (await world.call("GET", f"{HOST}/lateness"))["reasons"]
    ]
    status = await provd("status", config=world.lab.configuration)
    channels = {"notification": notified, "journal": world.log.read_text(), "status": status.out}
    for path in ("/", "/hosts/1", f"/ops/{operation['id']}"):
        channels[path] = html.unescape(re.sub(r"<[^>]+>", "", (await world.client.get(path)).text))
    for sentence in first.split(". "):
        assert not [name for name, text in channels.items() if words_of(sentence) not in words_of(text)]
    return first, guesses


def words_of(text):
    return " ".join(re.findall(r"\w+", text.lower()))


async def boot_again(lab, operation, **request):
    """Reboot or start again, as the advice says. Return the operation when it has ended."""
    world = lab.world
    if lab.machine.phase is not Phase.OFF:
        await world.power_off(lab.machine)
    if "start again" in lab.advice.lower() or not (await world.operation(operation))["active"]:
        if "operation cancel" in lab.advice:
            await lab.run_advised_commands()
        operation = await world.rebuild({"id": 1}, **request)
    world.power_on(lab.machine)
    return await world.until_over(operation)


async def start(world, monkeypatch, case):
    await world.start()
    lab = Homelab(world, world.machine(faults=Faults(**case.faults)), monkeypatch)
    lab.tracker._pxe = True  # The simulated boot server stands in for DHCP.
    await case.arrange(lab)
    await world.register(lab.machine, mac=lab.registered_mac or lab.machine.mac, options={"cluster": "none"})
    operation = await world.rebuild({"id": 1})
    world.power_on(lab.machine)
    return lab, operation


async def expect_advice(lab, operation, case):
    lab.advice, guesses = await first_advice(lab, operation)
    assert case.words in lab.advice
    assert not (case.is_known and guesses)


@pytest.mark.parametrize("name", [name for name in CASES if name not in WITH_OWN_TEST])
async def test_the_first_advice_helps(world, monkeypatch, name):
    case = CASES[name]
    lab, operation = await start(world, monkeypatch, case)
    await expect_advice(lab, operation, case)
    await case.follow(lab)
    over = await boot_again(lab, operation)
    assert over["outcome"] == "done", over["detail"]


@pytest.mark.parametrize("name", ["no cable", "the image port is blocked", "no such management NIC"])
async def test_the_failure_has_the_same_diagnosis_also_after_a_restart(world, monkeypatch, name):
    lab, operation = await start(world, monkeypatch, CASES[name])
    first, _ = await first_advice(lab, operation)
    await world.restart_killed()
    lab.tracker._pxe = True
    over = await world.until_over(operation)
    cause, remedy = first.removesuffix(" Then reboot the machine by PXE.").split(". ", 1)
    assert over["cause"].startswith(cause) if CASES[name].is_known else over["cause"].endswith(f"{cause}.")
    assert over["advice"][0] == f"{remedy} Then start again."


async def test_a_diagnosis_that_waits_for_a_full_disk_is_logged_once(world, monkeypatch):
    lab, operation = await start(world, monkeypatch, CASES["switched off"])
    await world.until({"id": 1}, "pxe_ready")
    app_state = world.daemon.parts.app_state
    with monkeypatch.context() as full:
        full.setattr(app_state, "change", AsyncMock(side_effect=StoreUnavailable("the disk is full")))
        while not any(row.event == Event.BOOT_MISSING_HOP for row, _ in app_state.unwritten):
            await trio.sleep(late_boots.POLL_SECONDS)
        await trio.sleep(3 * late_boots.POLL_SECONDS)
    await expect_advice(lab, operation, CASES["switched off"])
    assert (await world.events(operation)).count(Event.BOOT_MISSING_HOP) == 1
    await repair_hardware(lab)
    over = await boot_again(lab, operation)
    assert over["outcome"] == "done", over["detail"]


async def test_a_refused_installer_waits_for_the_owner_and_the_next_plan_knows_why(world, monkeypatch):
    lab, operation = await start(world, monkeypatch, CASES["no such management NIC"])
    await world.reported(operation, Event.MACHINE_TURNED_AWAY)
    assert (await world.call("GET", HOST))["attention"] == "refused"
    await world.call("POST", "/api/cluster")
    assert 'class="state" data-tone="warning"' in (await world.client.get("/")).text
    over = await world.until_over(operation)
    assert Event.BOOT_MISSING_HOP not in await world.events(over)
    assert "nomodeset" not in over["detail"]
    await world.restart_killed()

    async def nic_check():
        plan = await world.call("POST", f"{HOST}/rebuild?dry_run=true", {})
        return next(check for check in plan["checks"] if check["name"] == "nic")

    blocked = await nic_check()
    assert blocked["result"] == "blocked"
    assert lab.machine.mac in str(blocked["evidence"])
    await remove_nic_name(lab)
    assert (await nic_check())["result"] == "ok"


async def test_the_next_plan_names_another_refusal_until_an_installer_gets_its_answer(world, monkeypatch):
    case = CASES["the installer is too old for the answer file"]
    lab, operation = await start(world, monkeypatch, case)
    await expect_advice(lab, operation, case)
    await world.until_over(operation)

    async def warnings():
        plan = await world.call("POST", f"{HOST}/rebuild?dry_run=true", {})
        return [check["message"] for check in plan["checks"] if check["name"] == "last attempt"]

    [warning] = await warnings()
    assert "Import a newer ISO" in warning
    await case.follow(lab)
    assert (await boot_again(lab, operation))["outcome"] == "done"
    assert await warnings() == []


@pytest.mark.parametrize(
    ("case", "never"),
    [
        (Case("boot order", faults={"ignores_boot_entry": True}), "machine is on"),
        (CASES["the image port is blocked"], "boot menu"),
    ],
    ids=["the firmware starts the disk", "the image port is blocked"],
)
async def test_a_node_that_starts_its_old_system_gets_the_advice_for_its_last_step(
    tmp_path, monkeypatch, case, never
):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        lab = Homelab(world, node.machine, monkeypatch)
        lab.machine.faults = Faults(**case.faults)
        await case.arrange(lab)
        request = {"drain": True, "back_up_guests": True, "accept_untested": ["replication"]}
        operation = await world.rebuild({"id": 1}, **request)
        lab.advice, _ = await first_advice(lab, operation)
        assert case.words in lab.advice
        assert "runs its old system" in lab.advice
        assert never not in lab.advice
        await case.follow(lab)
        over = await boot_again(lab, operation)
        assert over["outcome"] == "done", over["detail"]


async def test_a_boot_that_goes_on_after_a_late_fix_gets_no_new_warning(world, monkeypatch):
    hang_in = Machine._hang_in

    async def unpack_slowly(machine, stage):
        await trio.sleep(45 if stage == "installer" else 0)
        await hang_in(machine, stage)

    monkeypatch.setattr(Machine, "_hang_in", unpack_slowly)
    lab, operation = await start(world, monkeypatch, CASES["no such management NIC"])
    await expect_advice(lab, operation, CASES["no such management NIC"])
    await trio.sleep(8 * 60)
    await remove_nic_name(lab)
    over = await boot_again(lab, operation)
    assert over["outcome"] == "done", over["detail"]
    assert Event.BOOT_MISSING_HOP not in await world.events(over)


@pytest.mark.parametrize("is_same_machine", [True, False])
async def test_only_a_card_of_the_present_machine_is_proposed(world, monkeypatch, is_same_machine):
    lab, operation = await start(world, monkeypatch, Case(""))
    await world.until_over(operation)
    await world.power_off(lab.machine)
    other = lab.machine.hardware.nics[1].mac if is_same_machine else OTHER_MAC
    ended = await provd("host", "edit", "nuc1", "--mac", other, config=world.lab.configuration)
    assert ended.status == 0, ended.err
    operation = await world.rebuild({"id": 1}, force="nuc1")
    await world.until({"id": 1}, "pxe_ready")
    lab.tracker.on_contact(BootContact(mac=Mac(lab.machine.mac), hop=Hop.DISCOVER, message="asked"))
    advice, _ = await first_advice(lab, operation)
    assert (lab.machine.mac in advice) is is_same_machine


async def test_the_refusal_of_a_stranger_ends_with_the_next_report_of_the_machine(world, monkeypatch):
    lab, operation = await start(world, monkeypatch, CASES["the live system hangs"])
    await world.reported(operation, Event.BOOT_LIVE_SYSTEM)
    await world.client.post("/api/boot/answer", json=system_information(lab.machine.hardware, "9.2"))
    await world.reported(operation, Event.MACHINE_TURNED_AWAY)
    lab.tracker.on_contact(BootContact(mac=Mac(lab.machine.mac), hop=Hop.LIVE_SYSTEM, message="testing"))
    await world.reported(operation, Event.BOOT_LIVE_SYSTEM, "testing")
    assert (await world.call("GET", HOST))["attention"] is None


async def test_an_erasure_that_meets_another_machine_says_so_while_it_waits(world, monkeypatch):
    lab, operation = await start(world, monkeypatch, Case(""))
    await world.until_over(operation)
    await world.power_off(lab.machine)
    lab.machine.hardware = evolve(nuc(OTHER_MAC, lab.machine.ip), nics=lab.machine.hardware.nics)
    erasure = await world.call("POST", f"{HOST}/wipe", {"hostname": "nuc1"}, expect=202)
    world.power_on(lab.machine)
    advice, _ = await first_advice(lab, erasure)
    assert advice.endswith("none of its disks was changed. Start the right machine.")


@pytest.mark.parametrize(
    ("faults", "words"),
    [({"no_boot_offer": True}, "has a cable"), ({"hangs_in": "live_system"}, "edge port")],
)
async def test_a_stuck_inspection_gets_the_diagnosis_too(world, monkeypatch, faults, words):
    await world.start()
    lab = Homelab(world, world.machine(faults=Faults(**faults)), monkeypatch)
    await world.register(lab.machine, options={"cluster": "none"})
    inspection = await world.call("POST", f"{HOST}/inspect", expect=202)
    world.power_on(lab.machine)
    lab.advice, _ = await first_advice(lab, inspection)
    assert words in lab.advice
    await repair_hardware(lab)
    over = await boot_again(lab, inspection)
    assert (over["id"], over["outcome"]) == (inspection["id"], "done")
