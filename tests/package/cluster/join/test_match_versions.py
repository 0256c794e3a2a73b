"""What the step `match_versions` refuses and reports, and when its result keeps guests away."""

from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest

from deploy.lab.cluster.versions import IMAGE, installed, set_installed
from deploy.lab.machine import packages
from package.cluster.join.join_context import context as context
from package.provisioning.preflight.rebuild_facts import cluster
from provd.cluster.drain.version_lag import why_too_old_for
from provd.cluster.join import match_versions
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, Incomplete, UpdateFailed
from provd.provisioning.rebuild.steps import set_up
from provd.store import unfinished_steps

MATCH = match_versions.MATCH_VERSIONS
NEWER = IMAGE | {"pve-qemu-kvm": "11.0.0-1"}
SILENT = ClusterFailed("no response")


async def test_a_retry_refuses_unfinished_packages_and_then_prepares_the_restart(context, monkeypatch):
    node = context.machine
    build = AsyncMock(return_value="")
    monkeypatch.setattr(match_versions.drivers, "build_or_pin", build)
    await context.mark_unfinished(MATCH.name, match_versions.UNFINISHED)
    node.put(f"boot/vmlinuz-{packages.NEW_KERNEL}", "")
    node.program("dpkg", "echo ' pve-qemu-kvm  Full virtualization'\n")
    with pytest.raises(UpdateFailed, match="unfinished packages"):
        await MATCH.do(context)
    node.program("dpkg")
    await MATCH.do(context)
    assert build.await_count == 1
    assert (node.root / "run/provd-restart-wanted").exists()


async def test_a_failed_read_ends_the_operation_only_if_apt_may_have_run(context):
    context.machine.put("var/lib/dpkg/status", "")
    with pytest.raises(Incomplete, match="does not list pve-manager"):
        await MATCH.do(context)
    await context.mark_unfinished(MATCH.name, match_versions.UNFINISHED)
    with pytest.raises(UpdateFailed, match="does not list pve-manager"):
        await MATCH.do(context)


async def test_a_refused_plan_is_not_installed(context):
    context.services.admin.versions.return_value = NEWER
    changes = [("pve-qemu-kvm", "10.1.2-3", "11.0.0-1"), ("proxmox-ve", "9.1.0", "")]
    packages.offer_updates(context.machine.root, changes)
    with pytest.raises(Incomplete, match="would remove proxmox-ve"):
        await MATCH.do(context)
    assert installed(context.machine.root) == IMAGE


async def test_nodes_that_do_not_answer_are_named(context):
    context.services.admin.cluster.return_value = cluster(4, 4)
    context.services.admin.versions.side_effect = [IMAGE, SILENT, SILENT, SILENT]
    assert (await MATCH.do(context)).endswith("it was not compared with pve3, pve4")
    assert "pve3: no response; pve4: it is offline" in context.log()
    with pytest.raises(Incomplete, match="pve2: no response"):
        await MATCH.do(context)


async def test_the_result_speaks_only_of_the_packages_that_were_compared(context):
    context.services.admin.versions.return_value = IMAGE | {"openssl": "3.5.4-1"}
    set_installed(context.machine.root, IMAGE | {"openssl": "3.5.1-1"})
    assert "5 Proxmox VE packages that provd compares; others may have updates" in await MATCH.do(context)


async def test_an_image_with_a_newer_qemu_gets_a_warning(context):
    set_installed(context.machine.root, NEWER)
    await MATCH.do(context)
    assert "newer than the cluster: it has pve-qemu-kvm 11.0.0-1 instead of 10.1.2-3" in context.log()


async def test_a_lag_that_appears_later_keeps_machines_away_until_the_owner_accepts_it(context):
    guest = Guest(vmid=100, kind="qemu", node="pve2", name="", status="running")
    assert await why_too_old_for(context, guest) == ""
    context.services.admin.versions.return_value = NEWER
    reason = await why_too_old_for(context, guest)
    assert reason == "pve1 has pve-qemu-kvm 10.1.2-3 instead of 11.0.0-1"
    assert "older packages than pve2" in context.unfinished()[MATCH.name]
    assert await why_too_old_for(context, guest) == reason
    await context.resolve(MATCH.name)  # A step that succeeds is no consent.
    assert await why_too_old_for(context, guest) == reason
    await context.app_state.change(
        lambda change: unfinished_steps.dismiss(change.db, context.host_id, MATCH.name)
    )
    assert await why_too_old_for(context, guest) == ""
    context.services.admin.versions.return_value = IMAGE | {"pve-qemu-kvm": "11.1.0-1"}
    assert "11.1.0-1" in await why_too_old_for(context, guest)


async def test_the_network_cards_are_secured_before_the_restart(context, monkeypatch):
    async def restart(*_):
        await context.report(set_up.Event.HOST_RESTARTED, "restarting")

    monkeypatch.setattr(set_up, "keep_nic_drivers", AsyncMock(return_value="removed a blacklist"))
    monkeypatch.setattr(set_up.first_boot, "restart_if_needed", restart)
    await set_up.RESTART.do(context)
    assert context.log().splitlines()[:2] == ["restarting", "removed a blacklist"]


async def test_nothing_is_installed_without_the_list_of_versions(context):
    context.services.admin.versions.return_value = NEWER
    packages.offer_updates(context.machine.root, [("pve-qemu-kvm", "10.1.2-3", "11.0.0-1")])
    context.machine.program("apt-cache", '[ "$1" != madison ]')
    before = context.machine.read("var/lib/dpkg/status")
    with pytest.raises(Incomplete, match="could not list the available versions"):
        await MATCH.do(context)
    assert context.machine.read("var/lib/dpkg/status") == before


async def test_a_restart_that_a_package_requests_is_not_blamed_on_the_kernel(context):
    node = context.machine
    node.put("run/reboot-required", "")
    await match_versions._prepare_restart(context)
    node.program("systemctl", 'rm -f "$PROVD_ROOT/run/provd-restart-wanted"\n')
    await set_up.first_boot.restart_if_needed(context, Mock(open=lambda: nullcontext(node)))
    assert context.log().splitlines()[0] == "rebooting once, for the updates"
