"""No node gets a kernel unchecked, or one that has failed unnoticed."""

from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
from attrs import evolve

from deploy.lab.machine.packages import FIRST_KERNEL, NEW_KERNEL
from package.cluster.join.join_context import context as context
from provd.cluster.join import match_versions
from provd.domain.errors import ClusterFailed, Incomplete, UpdateFailed
from provd.domain.operations import Outcome
from provd.domain.steps import StepRow
from provd.domain.updates.packages import Package, Running, UpdateReport, Updates
from provd.domain.updates.rollout import Rollout
from provd.domain.updates.schedule import STARTED_BY
from provd.host_os.next_boot.facts import NextBoot
from provd.provisioning.rebuild.steps import set_up
from provd.recovery.repair.operation import REPAIR
from provd.store import steps
from provd.store.database import now
from provd.store.updates import pending
from provd.updates.checks import NodeChecks
from provd.updates.failed_kernels import check_kernel
from provd.updates.pending import PendingUpdates
from provd.updates.start import UpdateStarter
from provd.updates.steps import packages

OLD = Updates(kernel=FIRST_KERNEL, next_kernel=FIRST_KERNEL)
BAD, NEWER = (Package(f"proxmox-kernel-{kernel}-signed", new="1") for kernel in (NEW_KERNEL, "6.17.13-1-pve"))


async def end_trial(context, step="check_kernel", outcome=Outcome.FAILED, **options):
    def write(db):
        own = context.operation.id
        pending.begin(db, own, may_restart=True, **options)
        pending.set_next_kernel(db, own, NEW_KERNEL)
        pending.set_trial(db, own, FIRST_KERNEL, reset_helps=True)
        pending.set_before_restart(db, own, Running(boot_id="1"))
        steps.put(db, own, [StepRow(name=step, title="", phase="")])
        steps.start_next(db, own, now())
        steps.end_current(db, own, outcome, "", now())

    await context.app_state.store.write(write)
    return context.app_state.store.read(pending.failed_kernels)


@pytest.mark.parametrize(
    ("found", "gets_it"),
    [
        (evolve(OLD, packages=(BAD,)), True),
        (evolve(OLD, next_kernel=NEW_KERNEL), True),
        (evolve(OLD, next_kernel=NEW_KERNEL, packages=(NEWER,), kernel_pinned=True), True),
        (evolve(OLD, packages=(BAD,), kernel_pinned=True), False),
        (evolve(OLD, packages=(NEWER, BAD)), False),
        (Updates(kernel=NEW_KERNEL, next_kernel=NEW_KERNEL), False),
    ],
)
def test_only_the_kernel_that_would_boot_counts(found, gets_it):
    assert bool(check_kernel("pve2", found, {NEW_KERNEL: "pve1"})) == gets_it


@pytest.mark.parametrize("step", ["wait_for_boot", "check_kernel"])
async def test_a_kernel_counts_as_failed_until_that_node_runs_it(context, step):
    assert await end_trial(context, step) == {NEW_KERNEL: "pve1"}
    report = UpdateReport(at=now(), updates=Updates(kernel=NEW_KERNEL))
    await context.app_state.store.write(lambda db: pending.put_report(db, context.host_id, report))
    assert context.app_state.store.read(pending.failed_kernels) == {}


async def test_a_restart_that_was_withdrawn_says_nothing_about_the_kernel(context):
    await end_trial(context, "wait_for_boot")
    await context.app_state.store.write(lambda db: pending.withdraw_restart(db, context.operation.id))
    assert context.app_state.store.read(pending.failed_kernels) == {}


async def test_a_scheduled_update_that_has_begun_does_not_install_it(context, monkeypatch):
    await end_trial(context, is_scheduled=True)
    context.services[NodeChecks] = SimpleNamespace(pending=PendingUpdates(context.app_state, None, None))
    monkeypatch.setattr(packages, "read_updates", AsyncMock(return_value=evolve(OLD, packages=(BAD,))))
    with pytest.raises(UpdateFailed, match="did not work on pve1"):
        await packages.INSTALL_UPDATES.do(context)


@pytest.mark.parametrize(("outcome", "pins"), [(Outcome.FAILED, [FIRST_KERNEL]), (Outcome.DONE, [])])
async def test_a_new_system_stays_away_from_a_failed_kernel(context, monkeypatch, outcome, pins):
    await end_trial(context, outcome=outcome)
    monkeypatch.setattr(match_versions.drivers, "build_or_pin", AsyncMock(return_value=""))
    monkeypatch.setattr(match_versions.drivers, "pin", pin := AsyncMock())
    context.machine.put(f"boot/vmlinuz-{NEW_KERNEL}", "")
    await context.mark_unfinished(match_versions.MATCH_VERSIONS.name, match_versions.UNFINISHED)
    await match_versions.MATCH_VERSIONS.do(context)
    assert [call.args[1] for call in pin.await_args_list] == pins


@pytest.mark.parametrize(
    "unfinished_work", ["restore_packages", "restore_files", "match_versions", "check_restart"]
)
def test_each_repair_that_can_change_the_boot_checks_it(unfinished_work):
    assert REPAIR.steps["check_restart"].when(SimpleNamespace(unfinished={unfinished_work}))


async def test_a_repair_advises_a_restart_only_if_the_node_would_come_back(context, monkeypatch):
    good = NextBoot(running=FIRST_KERNEL, kernel=NEW_KERNEL)
    replies = [ClusterFailed("no reply"), evolve(good, initrd_lacks=("nvme",)), good]
    monkeypatch.setattr(set_up, "read_next_boot", AsyncMock(side_effect=replies))
    monkeypatch.setattr(set_up, "keep_nic_drivers", AsyncMock(return_value="removed a blacklist"))
    context.machine.put("run/provd-restart-wanted", "")
    for cause in ("no reply", "lacks nvme"):
        with pytest.raises(Incomplete, match=f"do not reboot pve1 yet.*{cause}"):
            await set_up.CHECK_RESTART.do(context)
    assert "provd host restart pve1" in await set_up.CHECK_RESTART.do(context)
    assert "removed a blacklist" in context.log()


@pytest.mark.parametrize("is_scheduled", [True, False])
async def test_the_rollout_tells_whether_an_update_is_scheduled(is_scheduled):
    starter = UpdateStarter(Mock(update=AsyncMock(return_value=MagicMock())), AsyncMock())
    rollout = Rollout(started_by=STARTED_BY, started_at=now(), closes_at=now() if is_scheduled else None)
    await starter.start_node(1, STARTED_BY, rollout)
    assert starter.operations.start.await_args.args[-1].is_scheduled is is_scheduled
