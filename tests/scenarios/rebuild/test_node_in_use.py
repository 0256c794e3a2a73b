"""A rebuild does not go on with a node that its owner uses again after the last checks."""

from pkgutil import resolve_name

import pytest
import trio

from deploy.lab.cluster.storage import contents
from deploy.lab.machine.faults import Faults
from provd.cluster.way_back import old_system
from provd.domain.cluster.way_back import RELEASE_GUESTS, enable_command
from provd.proxmox.ssh.shell import shell
from scenarios.cluster.clusters import cluster_with
from scenarios.rebuild.failed_boots import NAME, VOLUME, node_of
from scenarios.recovery.following_advice import until
from support.daemon.command import provd
from support.daemon.world import patch_daemons

pytestmark = pytest.mark.simulated

DISABLE = "provd.cluster.leave.leave._disable_services"
STOP_VOTING = "provd.cluster.leave.leave.stop_voting"
REBOOT = "provd.cluster.way_back.disable.reboot"
SELECT_PXE = "provd.baremetal.pxe.start_machine.NetworkStart.select_network_boot"
ENABLE = enable_command(has_qdevice=False)


def stop_before(target, directory, *, patch):
    """Make the first call of `target` wait until the file `go` exists."""
    original = resolve_name(target)

    async def stop_once(*arguments, **keywords):
        if not (directory / "reached").exists():
            (directory / "reached").touch()
            while not (directory / "go").exists():
                await trio.sleep(0.5)
        return await original(*arguments, **keywords)

    patch.setattr(target, stop_once)


def stop_before_logging(directory, *, patch):
    """Stop when the node is disabled, but provd has no record of that."""

    async def disable(context, session, disarm):
        await disarm(session)
        (directory / "reached").touch()
        await trio.sleep_forever()

    if not (directory / "reached").exists():
        patch.setattr(DISABLE, disable)


def stop_and_miss_probes(target, directory, *, patch):
    """After the restart, the node is too slow for each probe, but not for other commands."""
    if (directory / "reached").exists():
        patch.setattr(old_system, "PROBE_SECONDS", 0)
    stop_before(target, directory, patch=patch)


def stop_and_miss_login(target, directory, *, patch):
    """After the restart, the node is too slow for the login that disables it."""
    if (directory / "reached").exists():
        patch.setattr("provd.cluster.leave.leave.ONLY_LOGIN_SECONDS", 0)
    stop_before(target, directory, patch=patch)


async def stopped_rebuild(node, directory):
    rebuild = await node.rebuild("iso")
    node.machine.faults = Faults()
    await until((directory / "reached").exists)
    return rebuild


async def assert_spared(node, rebuild, cause, boots):
    assert cause in (await node.world.until_over(rebuild))["cause"]
    assert node.machine.boots == boots
    assert node.machine.wipes() == node.before["erasures"]


@pytest.mark.parametrize(
    ("size", "stop"),
    [
        (1, (stop_before, REBOOT)),
        (3, (stop_before, REBOOT)),
        (3, (stop_before, STOP_VOTING)),
        (3, (stop_and_miss_probes, STOP_VOTING)),
        (3, (stop_before_logging,)),
    ],
)
async def test_a_restarted_provd_does_not_reboot_a_node_that_is_enabled_again(
    tmp_path, monkeypatch, size, stop
):
    patch_daemons(monkeypatch, *stop, tmp_path)
    async with node_of(tmp_path, size) as node:
        rebuild = await stopped_rebuild(node, tmp_path)
        await node.world.kill()
        await node.type_at_console(RELEASE_GUESTS if size == 1 else ENABLE)
        boots = node.machine.boots
        await node.world.start()
        await assert_spared(node, rebuild, "Somebody has enabled the old system", boots)


@pytest.mark.parametrize("size", [1, 3])
async def test_a_disabled_node_that_runs_again_without_its_mark_is_not_rebooted(tmp_path, monkeypatch, size):
    patch_daemons(monkeypatch, stop_before, REBOOT, tmp_path)
    async with node_of(tmp_path, size) as node:
        rebuild = await stopped_rebuild(node, tmp_path)
        await node.world.kill()
        await node.type_at_console(RELEASE_GUESTS if size == 1 else ENABLE)
        (node.machine.root / "var/lib/provd-rebuild").unlink()
        boots = node.machine.boots
        await node.world.start()

        await assert_spared(node, rebuild, "Somebody has enabled the old system", boots)


async def test_a_failed_login_does_not_leave_an_enabled_node_armed(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, stop_and_miss_login, STOP_VOTING, tmp_path)
    async with node_of(tmp_path, 3) as node:
        rebuild = await node.world.rebuild({"id": 1}, drain=False, force=NAME)
        await until((tmp_path / "reached").exists)
        await node.world.kill()
        await node.type_at_console(ENABLE)
        boots = node.machine.boots
        await node.world.start()
        await assert_spared(node, rebuild, "Somebody has enabled the old system", boots)


async def test_a_node_that_is_enabled_while_provd_disables_it_is_not_rebooted(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, stop_before, STOP_VOTING, tmp_path)
    async with node_of(tmp_path, 2) as node:
        rebuild = await stopped_rebuild(node, tmp_path)
        await node.type_at_console(ENABLE)
        boots = node.machine.boots
        (tmp_path / "go").touch()
        await assert_spared(node, rebuild, "Somebody has enabled the old system", boots)
        assert list(await node.unfinished()) == ["return_guests"]
        await node.repair()
        await node.assert_unchanged()


@pytest.mark.parametrize("size", [1, 3])
async def test_a_node_that_is_enabled_after_the_last_look_is_not_rebooted(tmp_path, monkeypatch, size):
    patch_daemons(monkeypatch, stop_before, SELECT_PXE, tmp_path)
    async with node_of(tmp_path, size) as node:
        rebuild = await stopped_rebuild(node, tmp_path)
        await node.type_at_console(RELEASE_GUESTS if size == 1 else ENABLE)
        boots = node.machine.boots
        (tmp_path / "go").touch()

        await assert_spared(node, rebuild, "Somebody has enabled the old system", boots)
        await node.repair()
        await node.assert_unchanged()
        assert not (node.machine.root / "var/lib/provd-rebuild").is_symlink()


def refuse_one_look(directory, *, patch):
    """The node refuses the first login after it was disabled, as while it reboots."""
    command = old_system.command
    verbs = []

    def refusing(verb="describe", *arguments):
        verbs.append(verb)
        if verbs[-2:] != ["disable", "describe"]:
            return command(verb, *arguments)
        (directory / "refused").touch()
        return shell("echo Connection refused >&2; exit 255")

    patch.setattr(old_system, "command", refusing)


async def test_a_node_that_refuses_one_login_is_asked_again(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, refuse_one_look, tmp_path)
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        assert (await world.until_over(await world.rebuild({"id": 1})))["outcome"] == "done"
    assert (tmp_path / "refused").exists()


async def test_a_restarted_provd_does_not_reboot_a_node_that_has_got_a_guest(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, stop_before, DISABLE, tmp_path)
    async with node_of(tmp_path, 3) as node:
        rebuild = await stopped_rebuild(node, tmp_path)
        await node.world.kill()
        with node.world.cluster.edit() as state:
            [guest] = [guest for guest in state.guests if guest.vmid == 100]
            guest.node = NAME
        boots = node.machine.boots
        await node.world.start()
        await assert_spared(node, rebuild, "VM 100", boots)
        await node.repair()
        await node.assert_unchanged()


@pytest.mark.parametrize(
    ("size", "marks"),
    [
        (1, ["var/lib/provd-holds-guests"]),
        (3, ["var/lib/provd-holds-guests", "etc/corosync/authkey.units-of-provd"]),
    ],
)
async def test_a_node_that_was_enabled_by_hand_after_an_earlier_rebuild_is_rebuilt(tmp_path, size, marks):
    async with node_of(tmp_path, size) as node:
        for mark in marks:
            (node.machine.root / mark).touch()
        rebuild = await node.rebuild("iso")
        node.machine.faults = Faults()
        assert (await node.world.until_over(rebuild))["outcome"] == "done"


def stop_and_fail_to_read(target, directory, *, patch):
    """After the restart, the node cannot be read until the file `mended` exists."""
    command = old_system.command

    def failing(*verb):
        is_mended = (directory / "mended").exists()
        return command(*verb) if is_mended else shell("echo Input/output error >&2; exit 1")

    if (directory / "reached").exists():
        patch.setattr(old_system, "command", failing)
    stop_before(target, directory, patch=patch)


@pytest.mark.parametrize("size", [1, 3])
async def test_a_node_that_may_be_in_use_is_not_offered_the_installer(tmp_path, monkeypatch, size):
    patch_daemons(monkeypatch, stop_and_fail_to_read, REBOOT, tmp_path)
    async with node_of(tmp_path, size) as node:
        rebuild = await stopped_rebuild(node, tmp_path)
        await node.world.kill()
        boots = node.machine.boots
        await node.world.start()
        await assert_spared(node, rebuild, "could not check whether pve3 is in use again", boots)
        assert "as soon as that system answers" in (await node.world.until_over(rebuild))["detail"]
        (tmp_path / "mended").touch()
        await node.until_repaired()
        checked = await provd("cluster", "check", config=node.world.lab.configuration)
        assert NAME in checked.out, checked.err
        again = await node.rebuild("iso")
        node.machine.faults = Faults()
        assert (await node.world.until_over(again))["outcome"] == "done"
        assert contents.read(node.world.cluster.read(), NAME, VOLUME) == node.before["data"]


async def test_a_node_without_a_corosync_key_does_not_count_as_enabled(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        (machine.root / "etc/corosync/authkey").unlink()
        assert (await world.until_over(await world.rebuild({"id": 1})))["outcome"] == "done"
