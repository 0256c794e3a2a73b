"""When a final backup stands for its guest, and when it does not."""

from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from package.operations.step_lab import FakeServices
from provd.cluster.final_backup import back_up, commands, hold, restore
from provd.cluster.final_backup.back_up import require_guests_off
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.way_back import disable
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import CannotInstall, ClusterFailed, ProfileFailed
from provd.domain.guests.final_backup import BackedUpGuest, FinalBackupPlan
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import UNEXPLAINED, Kind, Outcome
from provd.host_os.config_backup.etc_pve.prepare import ClusterFiles
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.storage.tar import Entry
from provd.provisioning.rebuild.steps import last_state
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.placement import resources
from provd.store import hosts, operations
from provd.store.database import now
from provd.store.guests import final_backup
from support.fake_root import FakeRoot

VOLUME = "local-lvm:vm-100-disk-0"
CONFIG = GuestConfig.parse(f"rootfs: {VOLUME}")
GUEST = StoredGuest(vmid=100, kind="lxc", node="pve3", config=CONFIG, checksum="")
PLANNED = BackedUpGuest(vmid=100, kind="lxc", erased=("rootfs",), uses=CONFIG.data_locations)


@pytest.fixture
async def context(monkeypatch):
    """Its guest is off, and has the backup `nas:first`. `answers` stands for all commands on the node."""
    fake = AsyncMock(
        node="pve3", run_name="first", must_leave=True, host=Mock(state=State.PXE_READY), saved={}
    )
    fake.services = FakeServices()
    fake.safeguards = Mock(final_backup_plan=FinalBackupPlan(storage="nas", guests=(PLANNED,)))
    fake.answers.is_running.return_value = False
    fake.answers.read_guests.return_value = [GUEST]
    fake.answers.read_volumes.return_value = {VOLUME}
    fake.answers.read_last_start.return_value = "a start"
    fake.answers.back_up.side_effect = ["nas:first", "nas:second"]
    fake.answers.options_for = Mock()
    monkeypatch.setattr(back_up, "temporary_options", AsyncMock())
    monkeypatch.setattr(back_up, "guest_reader", fake.answers)
    monkeypatch.setattr(
        back_up, "_save", AsyncMock(side_effect=lambda _, config: fake.saved.update({100: config}))
    )
    for module in (back_up, restore):
        monkeypatch.setattr(module, "commands", fake.answers)
        monkeypatch.setattr(module, "recorded", lambda _: fake.saved)
    fake.has_left = fake.is_answered = fake.departure.keep_entry = False
    fake.with_password.return_value = fake
    fake.services.admin.cluster = AsyncMock(return_value=Mock())
    monkeypatch.setattr(disable, "own_record", lambda _: WayBack(operation_id=1, node="pve3"))
    monkeypatch.setattr(disable, "_read_unused", AsyncMock())
    monkeypatch.setattr(disable, "require_not_enabled", Mock())
    await back_up.BACK_UP_GUESTS.do(fake)
    return fake


@pytest.mark.parametrize(
    ("run", "last_start", "volumes", "backup"),
    [
        ("first", "a start", {VOLUME}, "nas:first"),
        ("first", "another start", {VOLUME}, "nas:second"),
        ("later", "a start", {VOLUME}, "nas:second"),  # A rollback or `pct mount` needs no start.
        ("later", "", {VOLUME}, "nas:second"),  # The node keeps only its latest tasks.
        ("later", "", set(), "nas:first"),
    ],
)
async def test_an_earlier_backup_only_stands_for_volumes_that_are_gone(
    context, run, last_start, volumes, backup
):
    context.run_name = run
    context.answers.read_last_start.return_value = last_start
    context.answers.read_volumes.return_value = volumes
    assert await back_up.BACK_UP_GUESTS.do(context) == backup


@pytest.mark.parametrize("installed_in", [None, 1, 2, 3])
@pytest.mark.parametrize("room", [resources.Inactive("not active"), ClusterFailed("no response"), 1 << 30])
async def test_a_failed_listing_is_no_erased_volume(context, db, monkeypatch, installed_in, room):
    """The backup is from the second of three operations."""
    host = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "nuc", HostOptions(), now())
    for _ in range(3):
        operation = operations.open_(db, host, Kind.REBUILD, "anna", now())
        db.execute("UPDATE operations SET answered_at = started_at WHERE id = ?", (installed_in,))
        operations.close(db, operation.id, Outcome.FAILED, UNEXPLAINED, now())
    context.host_id = host.id
    context.store.read = lambda read: read(db)
    context.saved[100] = evolve(context.saved[100], backed_up_in="2-20260101030000")
    context.answers.read_volumes.side_effect = [ClusterFailed("timeout"), {VOLUME}]
    monkeypatch.setattr(resources, "read_free_space", AsyncMock(side_effect=[room]))
    if installed_in in (2, 3) and isinstance(room, resources.Inactive):
        assert await back_up.BACK_UP_GUESTS.do(context) == "nas:first"
        return
    with pytest.raises(CannotInstall, match="Nothing was erased"):
        await back_up.BACK_UP_GUESTS.do(context)
    assert context.saved[100].backup == "nas:first"
    assert await back_up.BACK_UP_GUESTS.do(context) == "nas:second"


@pytest.mark.parametrize(
    "step", [back_up.verify_final_backups, disable.DISABLE_AND_REBOOT.do, require_guests_off]
)
@pytest.mark.parametrize(
    ("question", "answer"),
    [
        ("read_last_start", "another start"),
        ("read_last_start", ClusterFailed("no response")),
        ("is_running", True),
        ("read_guests", [evolve(GUEST, node="pve1")]),
        ("read_guests", [evolve(GUEST, config=GuestConfig.parse(f"rootfs: {VOLUME}\tmp0: local:new"))]),
    ],
)
async def test_no_node_goes_if_its_guest_may_have_changed(context, step, question, answer):
    getattr(context.answers, question).side_effect = [answer]
    with pytest.raises(CannotInstall, match="CT 100"):
        await step(context)
    context.services[ClusterLeave].take_offline.assert_not_called()


async def test_no_node_goes_if_a_backup_has_gone_with_a_server(context):
    context.answers.require_complete.side_effect = ClusterFailed("storage is not online")
    with pytest.raises(CannotInstall, match="not online"):
        await back_up.verify_final_backups(context)


async def test_a_node_that_could_still_start_its_guests_does_not_wait_for_the_installer(context):
    context.departure.keep_entry = True
    with pytest.raises(CannotInstall, match="could start"):
        await disable.DISABLE_AND_REBOOT.do(context)


@pytest.mark.parametrize(
    "step", [lambda context: hold.FINAL_BACKUP.release(context, Mock()), restore.BRING_BACK.do]
)
async def test_a_backup_that_is_not_restored_is_named_before_provd_forgets_it(context, monkeypatch, step):
    """The rebuild is cancelled, or the node comes back without the guest."""
    nothing = AsyncMock(return_value=[])
    backups = Mock(settled_recoveries=nothing, carry_out_in_order=nothing, chosen_orders=lambda _: [])
    monkeypatch.setattr(restore, "restore_steps", backups)
    monkeypatch.setattr(hold, "commands", context.answers)
    monkeypatch.setattr(hold, "temporary_options", AsyncMock())
    context.store.read = lambda _: [] if step is restore.BRING_BACK.do else context.saved
    context.answers.resume.return_value = {}
    context.report.reset_mock()
    await step(context)
    assert "nas:first" in str(context.report.call_args)


@pytest.mark.parametrize(
    "warning",
    [
        'failed to open file: "photos": access denied',
        'warning: failed to stat file: "photos": access denied',
        'Access denied while listing "photos"',
        'warning: stale file handle encountered while reading: "photos"',
    ],
)
async def test_a_backup_server_that_has_skipped_a_file_has_no_final_backup(tmp_path, warning):
    node = FakeRoot(tmp_path)
    name = "ct/100/2026-01-01T03:00:00Z"
    node.put("etc/pve/nodes/pve3/lxc/100.conf", "")
    node.program("hostname", "echo pve3")
    node.program("pct", "echo status: stopped")
    node.program("pvesm", f"echo {tmp_path}")
    made = f"echo \"INFO: creating Proxmox Backup Server archive '{name}'\""
    node.program("vzdump", f"{made}; echo 'INFO: {warning}'")
    with pytest.raises(ClusterFailed, match="photos"):
        await commands.back_up(node.run, GUEST, ["rootfs"], "pbs", "first")
    node.program("vzdump", made)
    assert await commands.back_up(node.run, GUEST, ["rootfs"], "pbs", "first") == f"pbs:backup/{name}"


async def test_a_backup_that_is_only_in_memory_is_not_readable(tmp_path):
    node = FakeRoot(tmp_path)
    volume = "usb:backup/a.tar.zst"
    node.program("pvesm", f"echo {node.put('a.tar.zst', 'data')}")
    node.program("zstd")
    await commands.read_through(node.run, volume)
    assert node.read("a.tar.zst") == "data"
    node.program("sync", "echo Input/output error >&2; exit 1")
    with pytest.raises(ClusterFailed, match="Input/output"):
        await commands.read_through(node.run, volume)


@pytest.mark.parametrize(("pvesm", "cause"), [("", "photos"), ("echo no pool >&2; exit 1", "no pool")])
async def test_a_dataset_inside_a_volume_stops_the_backup(tmp_path, pvesm, cause):
    node = FakeRoot(tmp_path)
    node.program("pvesm", pvesm or f"echo {tmp_path}")
    node.program("find", '/usr/bin/find "$@"; echo "0 ${1}photos"')  # Only root could mount one.
    node.program("vzdump", f"touch {tmp_path}/ran")
    with pytest.raises(ClusterFailed, match=cause):
        await commands.back_up(node.run, GUEST, ["rootfs"], "nas", "first")
    assert not (tmp_path / "ran").exists()


async def test_the_node_refuses_a_guest_that_runs_on_and_an_exclusion_from_after_the_checks(tmp_path):
    node = FakeRoot(tmp_path)
    node.put("etc/pve/nodes/pve3/lxc/100.conf", "")
    node.put("etc/vzdump.conf", "exclude-path: /srv")
    for name, said in (("hostname", "pve3"), ("pvesm", tmp_path), ("pct", "status: running")):
        node.program(name, f"echo {said}")
    with pytest.raises(ClusterFailed, match="did not shut down"):
        await commands.shut_down(node.run, PLANNED)
    node.program("pct", "echo status: stopped")
    with pytest.raises(ClusterFailed, match="exclude-path"):
        await commands.back_up(node.run, GUEST, ["rootfs"], "nas", "first")


@pytest.mark.parametrize(("status", "backup"), [("running", ""), ("unknown", "nas:a")])
def test_a_guest_that_runs_again_gets_no_restore(db, status, backup):
    host = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "nuc", HostOptions(), now())
    hold.put(db, host.id, evolve(PLANNED, backup="nas:a"))
    hold.forget_outdated(db, [Guest(vmid=100, kind="lxc", node="pve3", name="", status=status)])
    assert final_backup.of(db, host.id)[100].backup == backup


@pytest.mark.parametrize(("lost", "cause"), [({"storage.cfg": Entry.of("a")}, "cannot read"), ({}, "lacks")])
async def test_no_node_goes_without_a_whole_copy_of_the_clusters_files(context, monkeypatch, lost, cause):
    saved = {"corosync.conf": Entry.of("name: pve3")}
    monkeypatch.setattr(last_state, "read_running_node", AsyncMock(return_value=(None, saved | lost, None)))
    monkeypatch.setattr(last_state, "with_cluster_files", Mock())
    monkeypatch.setattr(last_state, "open_cluster_files", AsyncMock(return_value=ClusterFiles(saved)))
    context.services[SystemReader].backup_files.saving = nullcontext
    context.store = Mock()
    context.services.admin.guests.return_value = [GUEST]
    with pytest.raises(ProfileFailed, match=cause):
        await last_state.save_last_state(context)
