"""The order of a trial's steps, its result, and how a kept directory continues, with fake machines."""

import re
from functools import partial
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
import trio
from attrs import evolve

from deploy.lab.vm_lab.iso import data_disk, evidence, judge, pool, trial
from deploy.lab.vm_lab.iso.__main__ import INTERRUPTED, Result, conclude
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.options import BootMode, Options, Release
from deploy.lab.vm_lab.iso.state import Image, open_state
from deploy.lab.vm_lab.iso.timeline import Timeline

CHECKSUM = "ab" * 32
FIRST = ["create_cluster pve1", "judge pve1", "check_volume pve1", "check_inventory pve1", "shrink pve1"]
NEW_SYSTEM = ["check_volume pve2", "check_inventory pve2", "check_container pve2"]
SECOND = [
    "snapshot pve1",
    "install pve2",
    "judge pve1 pve2",
    "create_container pve2",
    *NEW_SYSTEM,
    "shrink pve2",
]
BEFORE_BOOT = ["snapshot pve1", "snapshot pve2", "grow pve2"]
REHEARSAL = [*BEFORE_BOOT, "rehearse pve2", "judge pve1 pve2", "check_rehearsed pve2", "shrink pve2"]
REBUILT = ["check_old_password pve2", "judge pve1 pve2", "check_rebuilt pve2", *NEW_SYSTEM]
RESET = ["reset pve2", "judge pve1 pve2", "check_container pve2"]
REBUILD = [*BEFORE_BOOT, "rebuild pve2", *REBUILT, *RESET, "shrink pve2"]


class Bench:
    """Runs trials, and notes their actions. Before an action, it calls what `faults` has for it."""

    def __init__(self, directory, monkeypatch):
        self.options = Options(source=Release("9"), state=directory / "kept", once=True)
        self.faults = {}
        self.actions = []
        self.activity = []
        orders = ("create_cluster", "install", "rehearse", "rebuild")
        owner = AsyncMock(**{name: self.action(name) for name in orders})
        monkeypatch.setattr(trial, "Owner", lambda **_: owner)
        monkeypatch.setattr(trial, "import_iso", self.import_iso)
        monkeypatch.setattr(judge, "check_cluster", lambda nodes: self.action("judge")(*nodes))
        monkeypatch.setattr(judge, "mark", AsyncMock())
        for name in ("rehearsed", "rebuilt", "volume", "inventory", "old_password"):
            act = self.action(f"check_{name}")
            monkeypatch.setattr(judge, f"check_{name}", lambda node, *_, act=act: act(node))
        for name in ("create_container", "check_container"):
            act = self.action(name)
            monkeypatch.setattr(pool, name, lambda node, *_, act=act: act(node))
        self.collect = AsyncMock()
        monkeypatch.setattr(evidence, "collect", self.collect)

    async def import_iso(self, *_):
        await self.action("import")()
        return Image("proxmox-ve_9.2-1", CHECKSUM)

    async def list_activity(self, _, path):
        _, is_later, rest = path.partition("after=")
        return {"activity": self.activity[int(rest.partition("&")[0]) :] if is_later else self.activity[-1:]}

    def warning(self, event, message):
        async def log():
            row = {"level": "warning", "event": event, "hostname": "pve2", "message": message}
            self.activity.append(row | {"id": len(self.activity) + 1})

        return log

    def action(self, verb):
        async def act(*machines, **_):
            action = " ".join([verb, *(machine.name for machine in machines)])
            self.actions.append(action)
            self.timeline.enter(verb)
            if action in self.faults:
                await self.faults.pop(action)()

        return act

    def machine(self, name):
        directory = self.options.state / name
        directory.mkdir(exist_ok=True)
        machine = SimpleNamespace(name=name, address=name, directory=directory, failure=None, process=True)
        machine.system_serial = f"{name}-system"
        machine.pool_serial = f"{name}-pool"
        machine.has_pool = name == "pve2"
        machine.read = AsyncMock(side_effect=lambda _: f"boot {self.actions.count(f'reset {name}')}")
        machine.iso_damage = None
        machine.data_disk = self.options.state / f"{name}.img"
        data_disk.write(machine.data_disk)
        for method in ("power_on", "reset", "shrink", "grow", "take_snapshot", "roll_back"):
            act = self.action(method.removeprefix("take_"))
            setattr(machine, method, lambda act=act: act(machine))
        return machine

    async def run(self, has_kvm=True, **changes):
        """Returns whether the trial has passed."""
        self.actions = []
        self.timeline = Timeline()
        options = evolve(self.options, **changes)
        with open_state(options) as state:
            self.machines = (self.machine("pve1"), self.machine("pve2"))
            provd = AsyncMock(**{"provd.return_value": "the public report", "sign_in_link.return_value": ""})
            provd.call = self.list_activity
            lab = SimpleNamespace(provd=provd, machines=self.machines, node=lambda machine, *_: machine)
            lab.loader_dir = options.state
            lab.inventory = Mock()
            self.passwords = {name: state.progress.password_of(name) for name in ("pve1", "pve2")}
            lab.login = AsyncMock(passwords=self.passwords)
            lab.login.change_password.side_effect = self.passwords.__setitem__
            self.result = Result()
            await conclude(
                trial.Trial(options=options, state=state, lab=lab, timeline=self.timeline, has_kvm=has_kvm),
                self.result,
            )
        return self.result.status == 0

    @property
    def output(self):
        return "\n".join(self.timeline.lines)


@pytest.fixture
def bench(tmp_path, monkeypatch):
    return Bench(tmp_path, monkeypatch)


async def test_installs_one_machine_at_a_time_and_judges_each_step(bench, autojump_clock):
    bench.faults["install pve2"] = partial(trio.sleep, 125)
    assert await bench.run(rebuild=True)
    assert bench.actions == ["import", *FIRST, *SECOND, *REHEARSAL, *REBUILD]
    assert re.search(r"  install +2:05\n", bench.output)
    assert "the public report\n\nPASSED with proxmox-ve_9.2-1, after 2:05:\n" in bench.output
    bench.collect.assert_not_awaited()


async def test_a_later_run_judges_the_kept_nodes_and_continues(bench):
    assert await bench.run()
    assert await bench.run(rebuild=True)
    boot = ["power_on pve1", "shrink pve1", "power_on pve2", "shrink pve2", "judge pve1 pve2"]
    assert bench.actions == [*boot, *REHEARSAL, *REBUILD]


async def test_a_boot_mode_passes_only_if_a_machine_has_booted_in_it(bench):
    assert await bench.run()
    assert not await bench.run(boot_mode=BootMode.ORIGINAL)
    assert "none is left for original" in bench.output
    assert await bench.run(boot_mode=BootMode.ORIGINAL, rebuild=True)
    assert "install pve2, and join it (boot mode auto, in an earlier run)" in bench.output
    assert bench.output.endswith("rebuild pve2 (boot mode original)")


@pytest.mark.parametrize(
    ("sha256", "state", "is_named"),
    [(None, "installing", True), (CHECKSUM, "installing", False), (None, "joining", False)],
)
async def test_a_file_without_a_checksum_may_be_the_cause(bench, tmp_path, sha256, state, is_named):
    async def fail():
        bench.timeline.enter(state)
        raise Failed("it has failed")

    (tmp_path / "own.iso").touch()
    bench.faults["create_cluster pve1"] = fail
    assert not await bench.run(source=tmp_path / "own.iso", sha256=sha256)
    assert (f"published one: {CHECKSUM}" in bench.output) is is_named


async def test_a_failed_step_is_named_and_begins_again_from_its_snapshots(bench):
    database = bench.options.state / "state/provd.db"
    image = bench.options.state / "state/images/proxmox.iso"

    async def succeed():
        database.write_text("one node")
        image.parent.mkdir()
        image.write_text("an ISO")

    async def fail():
        database.write_text("half of a second node")
        database.with_suffix(".db-wal").touch()
        (bench.machines[1].directory / "system.qcow2").touch()
        raise Failed("no quorum")

    bench.faults = {"create_cluster pve1": succeed, "install pve2": fail}
    assert not await bench.run()
    assert 'FAILED at the step "install pve2, and join it", in the state install:\nno quorum' in bench.output
    bench.collect.assert_awaited_once()

    assert await bench.run()
    assert bench.actions == ["roll_back pve1", "power_on pve1", "shrink pve1", "judge pve1", *SECOND]
    assert {path.name for path in database.parent.iterdir()} == {"provd.db", "images"}
    assert (database.read_text(), image.read_text()) == ("one node", "an ISO")
    assert not bench.machines[1].directory.exists()


async def test_the_judge_overrules_a_success_of_provd(bench):
    bench.faults["judge pve1 pve2"] = AsyncMock(side_effect=Failed("corosync is not running on pve2"))
    assert not await bench.run(rebuild=True)
    assert bench.actions[-1] == "judge pve1 pve2"
    assert "in the state judge:\ncorosync is not running on pve2" in bench.output


async def test_the_verdict_repeats_the_warnings(bench):
    bench.faults["install pve2"] = bench.warning("host.machine_new", "confirm it")
    assert await bench.run()
    assert bench.output.endswith("provd's warnings in this run:\n  expected: pve2: confirm it")


@pytest.mark.parametrize("event", ["boot.missing_hop", "host.power", "inventory.pending"])
async def test_an_unexpected_warning_fails_its_step_but_no_later_run(bench, event):
    bench.faults["shrink pve2"] = bench.warning(event, "look")
    assert not await bench.run(rebuild=True)
    assert bench.actions == ["import", *FIRST, *SECOND]
    assert "provd has logged an unexpected warning: pve2: look\n" in bench.output
    assert bench.output.endswith("  UNEXPECTED: pve2: look")
    assert await bench.run()
    assert "install pve2" in bench.actions


@pytest.mark.parametrize("has_kvm", [False, True])
async def test_only_an_emulated_machine_may_boot_slowly(bench, has_kvm):
    slow = "The installer has finished, but the new system has not called."
    bench.faults["shrink pve2"] = bench.warning("boot.missing_hop", slow)
    assert await bench.run(has_kvm) is not has_kvm
    assert f"  {'UNEXPECTED' if has_kvm else 'expected'}: pve2: {slow}" in bench.output


async def test_the_password_that_is_set_before_a_rebuild_counts_once_that_has_passed(bench):
    """A failed rebuild returns to the snapshot, which has the former one."""
    bench.faults["rebuild pve2"] = AsyncMock(side_effect=Failed("no disk"))
    assert not await bench.run(rebuild=True)
    assert bench.passwords["pve2"] != bench.passwords["pve1"]
    assert await bench.run()
    assert bench.passwords["pve2"] == bench.passwords["pve1"]
    assert await bench.run(rebuild=True)
    after_rebuild = bench.passwords
    assert await bench.run(rebuild=True)
    assert bench.passwords == after_rebuild
    assert bench.passwords["pve2"] != bench.passwords["pve1"]


async def test_a_rebuilt_node_that_does_not_return_from_its_reboot_fails(bench, autojump_clock):
    async def stay_away():
        bench.machines[1].read.side_effect = Failed("No route to host")

    bench.faults["reset pve2"] = stay_away
    assert not await bench.run(rebuild=True)
    assert "so far. Not yet: No route to host" in bench.output
    assert 'FAILED at the step "rebuild pve2", in the state reset:\nNo route to host' in bench.output


async def test_a_signal_names_the_step_and_keeps_the_evidence(bench):
    async def interrupt():
        bench.result.steps.cancel()
        await trio.sleep_forever()

    bench.faults["install pve2"] = interrupt
    await bench.run()
    assert bench.result == Result(status=INTERRUPTED, steps=None)
    assert 'INTERRUPTED at the step "install pve2, and join it", in the state install.' in bench.output
    bench.collect.assert_awaited_once()


async def test_a_reminder_says_what_the_trial_waits_for_and_how_old_the_news_is(autojump_clock):
    timeline = Timeline()
    timeline.enter("installed")
    timeline.quote("installed as pve2")
    with trio.move_on_after(121):
        await timeline.remind()
    timeline.enter("judge")
    with trio.move_on_after(61):
        await timeline.remind()
    assert [" ".join(line.split()) for line in timeline.lines[1:]] == [
        "the new system boots 2:00 so far. provd's last message, 2:00 ago: installed as pve2",
        "the new system boots 2:01",
        "the judge tests the cluster 1:00 so far",
    ]


async def test_a_kernel_panic_ends_the_wait_and_a_changed_disk_is_named_too(bench, autojump_clock):
    async def panic():
        bench.machines[0].failure = "Kernel panic"
        bench.machines[0].data_disk.write_bytes(b"")
        await trio.sleep_forever()

    bench.faults["create_cluster pve1"] = panic
    assert not await bench.run()
    assert "Kernel panic\nThe second disk of pve1 has another checksum" in bench.output
    assert trio.current_time() <= trial.WATCH_SECONDS


async def test_a_damaged_file_system_of_the_iso_is_the_cause_of_its_panic(bench, tmp_path):
    async def panic():
        real = BlankMachine(
            name="pve1", directory=tmp_path, address="", mac="", uuid="", lan=None, tap="", has_kvm=False
        )
        assert real.iso_damage is None
        real.console_file.write_text("SQUASHFS error: xz decompression failed, data probably corrupt\r\n")
        bench.machines[0].iso_damage = real.iso_damage
        bench.timeline.enter("pxe_booted")
        raise Failed("Kernel panic")

    bench.faults["create_cluster pve1"] = panic
    assert not await bench.run()
    assert "pxe_booted:\nThe ISO is damaged, so get it again. pve1 has printed: SQUASHFS" in bench.output
    assert "--boot-mode original" not in bench.output


async def test_a_directory_keeps_its_iso_once_that_is_imported(bench):
    bench.faults["import"] = AsyncMock(side_effect=Failed("damaged"))
    assert not await bench.run(source=Release("8"))
    assert await bench.run()
    for other in ({"source": Release("8")}, {"sha256": "0" * 64}):
        with pytest.raises(Failed, match=r"has a trial of another ISO: proxmox-ve_9\.2-1, from release 9"):
            await bench.run(**other)


async def test_a_directory_keeps_its_file_system(bench):
    assert await bench.run(zfs=True)
    with pytest.raises(Failed, match="has a trial with --zfs"):
        await bench.run(rebuild=True)


def test_leaves_a_directory_with_other_files_alone(tmp_path):
    (tmp_path / "state").mkdir()
    with (
        pytest.raises(Failed, match="has other files"),
        open_state(Options(source=Release("9"), state=tmp_path)),
    ):
        pass
    assert [path.name for path in tmp_path.iterdir()] == ["state"]


def test_a_directory_has_one_trial_at_a_time(tmp_path):
    options = Options(source=Release("9"), state=tmp_path)
    with open_state(options), pytest.raises(Failed, match="Another trial runs"), open_state(options):
        pass
