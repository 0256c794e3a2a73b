"""No step takes a command that was killed before its first word for a good answer."""

from contextlib import nullcontext
from functools import partial
from unittest.mock import AsyncMock, Mock

import pytest

from provd.admin.self_backup import nodes
from provd.baremetal.installer.first_boot import restart_command, restart_if_needed
from provd.cluster.guests import autostart
from provd.cluster.join import join
from provd.domain.errors import ClusterFailed, JoinFailed, OutsideFailed
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.daily import read_running_node
from provd.host_os.config_backup.read.unpackaged_files import read_disk_files
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore.kernel import drivers
from provd.provisioning.hosts.import_nodes import NodeImporter
from provd.provisioning.preflight.install_facts import InstallFactsReader
from provd.provisioning.rebuild.steps import set_up
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.commands.leave import clean_up_command
from provd.proxmox.read.node.machine import parse_machine
from provd.proxmox.read.placement.migrations import read_migrations
from provd.proxmox.ssh import key_removal
from provd.recovery.replace import steps
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

KILLED = Completed(137, "", "Killed")
SILENT = Completed(0, "", "")


def answering(*replies):
    """It stands for a context, for the cluster and for a session."""
    fake = Mock(
        run=AsyncMock(side_effect=replies), report=AsyncMock(), cluster=AsyncMock(return_value=Mock())
    )
    fake.admin = fake.services.admin = fake.old_system.admin = fake._admin = fake
    fake.open = fake.open_node = lambda *_: nullcontext(fake)
    fake._shell = lambda avoid: nullcontext(("pve1", fake))
    return fake


@pytest.mark.parametrize(
    "ask",
    [
        lambda fake: autostart._stopped(fake, [Mock(vmid=100)]),
        lambda fake: steps._root_key(fake, "pve1"),
        set_up.CHECK_RESTART.do,
        lambda fake: read_migrations(fake.open_node, "pve1", []),
        lambda fake: ClusterAdmin.clean_up(fake, "pve2", "1"),
        lambda fake: read_running_node(fake.old_system, Mock()),
        lambda fake: transfer.fetch(fake.run, ["etc/hosts"]),
        lambda fake: transfer.upload(fake.run, {}),
        lambda fake: read_disk_files(fake.run, SystemFiles({}), (), 1),
        lambda fake: drivers.build(fake.run, [Mock()]),
        lambda fake: drivers.build_or_pin(fake.run, "6.1"),
    ],
)
async def test_a_killed_command_fails(ask):
    with pytest.raises(OutsideFailed, match=r"Killed|137"):
        await ask(answering(KILLED))


async def test_a_failed_search_does_not_prove_that_the_key_is_gone(monkeypatch):
    monkeypatch.setattr(key_removal, "evolve", lambda ssh, **_: ssh)
    ssh = Mock(key=Mock(body="A" * 68), run=lambda _, work: work(answering(SILENT, KILLED)))
    with pytest.raises(JoinFailed, match="could not verify"):
        await key_removal.remove_and_verify(Mock(), ssh)


async def test_a_host_does_not_join_unchecked(monkeypatch):
    for name in ("_own_name", "resolve_names"):
        monkeypatch.setattr(join, name, AsyncMock())
    for name in ("obstacle", "fit_links"):
        monkeypatch.setattr(join, name, Mock(return_value={}))
    fake = answering(KILLED)
    with pytest.raises(JoinFailed, match="could not check"):
        await join.ClusterJoin._add(fake, fake, [], fake)
    fake.add_node.assert_not_called()


@pytest.mark.parametrize("text", ["", "YQ==\n", "\nYQ==", "YQ==\nY"])
async def test_a_new_node_needs_both_files_of_corosync(text):
    with pytest.raises(ClusterFailed, match="did not send"):
        await ClusterAdmin.add_node(answering(Completed(0, text, "")), "pve2", {}, None)


async def test_a_node_is_not_imported_with_unread_disks():
    importer = AsyncMock(app_state=Mock())
    node = Mock()
    importer.app_state.store.read.return_value = [node]
    importer.admin.machine_of.return_value = parse_machine(Completed(137, "\n\nMAC=02:00:00:00:00:01", ""))
    with pytest.raises(ClusterFailed, match="could not read its disks"):
        await NodeImporter._read(importer, node, {})


async def test_the_boot_has_ended_only_when_systemd_says_so(tmp_path, monkeypatch):
    monkeypatch.setattr("provd.baremetal.installer.first_boot.Pauses", lambda _: AsyncMock())
    node = FakeRoot(tmp_path)
    replies = [KILLED]
    for body in ("exit 1", "echo 9 pve-guests.service start waiting", ""):
        node.program("systemctl", body)
        replies.append(await node.run(restart_command()))
    fake = answering(*replies)
    await restart_if_needed(fake, fake)
    assert fake.run.await_count == len(replies)


async def test_copies_that_cannot_be_listed_are_not_absent(tmp_path, monkeypatch):
    node = FakeRoot(tmp_path)
    monkeypatch.setattr(nodes, "run_as_root", lambda _, command: node.run(command))
    assert await nodes.read_heads(Mock()) == []
    node.put(f".{nodes.DIRECTORY}/provd-1.copy", "head")
    assert await nodes.read_heads(Mock()) == [b"head"]
    node.program("find", "exit 1")
    with pytest.raises(ClusterFailed, match="could not list"):
        await nodes.read_heads(Mock())


async def test_the_clean_up_keeps_guests_that_it_cannot_list(tmp_path):
    node = FakeRoot(tmp_path)
    node.put("etc/pve/priv/authorized_keys", "")
    guest = node.put("etc/pve/nodes/pve2/lxc/100.conf", "")
    node.program("ls", "exit 1")
    assert (await node.run(clean_up_command("pve2", "1"))).exit_status == 1
    assert guest.exists()


async def test_files_that_were_not_compared_are_not_unchanged(tmp_path):
    node = FakeRoot(tmp_path)
    node.put("var/lib/dpkg/info/a.list", "/usr/bin/a\n")
    sums = node.put("var/lib/dpkg/info/a.md5sums", f"{'0' * 32}  usr/bin/a\n")
    while node.put("usr/bin/a", "patched").stat().st_ctime <= sums.stat().st_ctime:
        continue  # The clock of a file system ticks only every few milliseconds.
    node.program("md5sum", "exit 137")
    with pytest.raises(OutsideFailed, match="md5sum"):
        await read_disk_files(node.run, SystemFiles({}), (), 60)


async def test_cards_that_cannot_be_read_are_a_fact_for_the_dry_run():
    fake = answering(KILLED)
    fake._resolve_names = AsyncMock()
    fake._samples = fake.open
    fake._read_node = partial(InstallFactsReader._read_node, fake)
    assert (
        "cards could not be read" in (await InstallFactsReader.read(fake, Mock(), Mock(), None, None)).unread
    )
