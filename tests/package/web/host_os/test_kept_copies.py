"""Deleting archives, and the saved files of removed hosts."""

from datetime import timedelta
from functools import partial

import pytest
import trio
from click.testing import CliRunner

from package.web.page_lab import app_of, get, host_in
from provd.admin.doctor.storage import check_disk
from provd.cli.client import Client
from provd.cli.host_os.saved_files import files
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.domain.roles import Role
from provd.provisioning.hosts.register import HostDefinition
from provd.store import operations
from provd.store.database import now
from provd.store.host_os import config_backup, removed_hosts
from provd.web.http import server
from provd.web.http.request_security import class_of
from support.saved_files import add_examples

BACKUPS = ["snapshot-3", "snapshot-2", "snapshot-1"]


@pytest.fixture
async def host(parts):
    host = await host_in(parts, State.READY)
    await add_examples(parts, host)
    return host


@pytest.fixture
async def command(parts, host, nursery):
    [(_, port)] = await nursery.start(server.serve, app_of(parts), [server.listen("127.0.0.1:0")])
    client = Client.at(f"http://127.0.0.1:{port}", "", "")
    return lambda *words: trio.to_thread.run_sync(
        partial(CliRunner().invoke, files, words, obj=client, catch_exceptions=False)
    )


async def names(parts, host):
    listed = await (await get(parts, f"/api/hosts/{host.id}/files/sources")).get_json()
    return [source["name"] for source in listed["sources"]]


async def page(parts, path):
    return await (await get(parts, path)).get_data(as_text=True)


async def test_deletes_an_archive_only_after_a_confirmation(parts, host, command):
    assert class_of("/api/saved-files/<name>").write is Role.ADMIN
    assert 'data-deletes="archive-1"' in await page(parts, "/hosts/1/files")
    assert "Confirm it with --yes" in (await command("--delete", "archive-1")).output
    assert "would delete archive-1 of pve1" in (await command("--delete", "archive-1", "--dry-run")).output
    assert (await command("--delete", "settings-1", "-y")).exit_code == 1
    assert (await command("pve1", "/opt", "--delete", "archive-1", "-y")).exit_code == 2
    assert await names(parts, host) == ["archive-1", *BACKUPS]
    assert (await command("pve1", "--delete", "archive-1", "-y")).exit_code == 0
    assert await names(parts, host) == BACKUPS


async def test_refuses_to_delete_an_archive_of_a_busy_host(parts, host, command):
    await parts.store.write(lambda db: operations.open_(db, host, Kind.REBUILD, "a test", now()))
    assert "pve1 is busy" in (await command("--delete", "archive-1", "-y")).output
    assert "archive-1" in await names(parts, host)


async def test_the_disk_check_names_the_deletion_while_there_is_an_archive(parts, host, command):
    paths = parts.config.paths
    before = check_disk(paths.state_dir, paths.archives, 1 << 60)
    await command("--delete", "archive-1", "-y")
    after = check_disk(paths.state_dir, paths.archives, 1 << 60)
    assert "provd host files --delete" in before.advice
    assert "provd host files" not in after.advice


async def test_the_files_of_a_removed_host_can_be_read_and_deleted(parts, host, command):
    await parts.provisioning.registry.remove(host.id, "a test")
    await parts.host_os.system_reader.backup_files.sweep()
    assert (await command()).output.count("pve1 (removed, ID 1") == 4
    assert (await command("pve1", "/opt/app/config.yml", "--to", "-")).stdout == "mine"
    assert "10.0.0.2" in (await command("pve1", "/etc/hosts", "--to", "-")).stdout
    assert 'href="/hosts/1/files"' in await page(parts, "/")
    assert 'data-deletes="snapshot-3"' in await page(parts, "/hosts/1/files")
    for name in ("archive-1", "settings-1", "settings-2", "settings-3"):
        assert (await command("--delete", name, "-y")).exit_code == 0
    assert await names(parts, host) == []
    assert 'href="/hosts/1/files"' not in await page(parts, "/")


async def test_backups_of_a_removed_host_stay_30_days_even_if_the_clock_was_behind(parts, host):
    await parts.store.write(lambda db: removed_hosts.remove(db, host, now() - timedelta(days=400)))
    for days, kept in ((0, BACKUPS), (29, BACKUPS), (31, [])):
        await parts.store.write(partial(removed_hosts.expire, confirmed=now() + timedelta(days=days)))
        await parts.store.write(config_backup.prune)
        assert await names(parts, host) == ["archive-1", *kept]


@pytest.mark.parametrize(("name", "is_same_mac"), [("pve1", True), ("pve1", False), ("other", True)])
async def test_only_the_same_name_and_machine_get_the_saved_files_back(parts, host, name, is_same_mac):
    registry = parts.provisioning.registry
    await registry.remove(host.id, "a test")
    mac = host.mac if is_same_mac else Mac("02:00:00:00:00:99")
    again = await registry.register(
        HostDefinition(mac=mac, server_type=host.server_type, hostname=name), "a test"
    )
    owner, other = (again, host) if name == "pve1" and is_same_mac else (host, again)
    assert await names(parts, owner) == ["archive-1", *BACKUPS]
    assert await names(parts, other) == []
