"""Replies about the files, drivers, cards and disks of a machine, with empty fields."""

from pathlib import Path
from unittest.mock import AsyncMock, Mock

import pytest

from provd.admin.self_backup.directory import is_remote
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.wipe import DiskState, WipedDisk
from provd.domain.errors import ProfileFailed
from provd.domain.hosts import Mac
from provd.host_os.config_backup.read.unpackaged_files import DiskFile, FileKind, stock
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.config_backup.transfer import fetch
from provd.host_os.restore import coverage
from provd.host_os.restore.kernel.drivers import drivers
from provd.provisioning.callbacks.wipe_reports import _with_progress
from provd.proxmox.read.node.management_nic import find_management_nic
from provd.store.database import now
from provd.system.ssh.ssh_client import Completed


@pytest.mark.parametrize("text", ["", "9\n", "\nH4sI", "0\n", "3\nH4sI", "9\nH4s"])
async def test_a_transfer_with_a_gap_is_no_empty_archive(text):
    with pytest.raises(ProfileFailed):
        await fetch(AsyncMock(return_value=Completed(0, text, "")), ["etc/hosts"])


@pytest.mark.parametrize("gap", ["", "f  1 - a", "f 1 1  a", "f 1 1 - "])
def test_a_gap_in_the_stock_shifts_no_other_file(gap):
    system = SystemFiles({"provd/stock": Entry.of(f"{gap}\0f 0 1 - srv/my file\0")})
    assert stock(system) == {"srv/my file": DiskFile(FileKind.FILE)}


@pytest.mark.parametrize(("rivals", "replaces"), [("r8169", True), ("-", False), ("?", True), ("", True)])
def test_a_driver_with_unknown_rivals_may_replace_any(rivals, replaces):
    (driver,) = drivers(SystemFiles({"provd/drivers": Entry.of(f"r8125/9 - 6.1 r8125 {rivals}\n")}))
    assert driver.package == ""
    assert driver.replaces(["r8169"]) == replaces


@pytest.mark.parametrize(
    ("line", "found"),
    [
        *((gap, ("waiting", "", "")) for gap in ("", " 100 overwrite", "erased  overwrite", "erased 100 ")),
        ("failed 0 ", ("failed", "", "")),
        ("failed 100 overwrite: errors", ("failed", "", "overwrite: errors")),
        ("erased 100 overwrite: a doubt", ("erased", "overwrite", "a doubt")),
    ],
)
def test_only_a_whole_report_says_that_a_disk_is_erased(line, found):
    disk = _with_progress(WipedDisk(names=(), device="/dev/sda", state=DiskState.WAITING), line, now())
    assert (disk.state, disk.method, disk.detail) == found


@pytest.mark.parametrize("gap", ["", None])
@pytest.mark.parametrize(
    ("key", "is_known"), [("altnames", True), ("gateway", False), ("bridge_ports", False)]
)
def test_the_management_card_is_not_guessed(gap, key, is_known):
    cards = [Link(f"eno{n}", Mac(f"02:00:00:00:00:0{n}")) for n in (1, 2)]
    bridge = {"iface": "vmbr0", "gateway": "10.0.0.1", "bridge_ports": "eno2", key: gap}
    rows = [{"iface": "eno1", "gateway": gap, "address": gap}, bridge]
    assert find_management_nic(rows, cards, "10.0.0.2") == (cards[1] if is_known else None)


def test_a_mount_without_a_source_still_hides_a_share():
    mounts = "nas:/x /mnt nfs4 rw 0 0\n /mnt/a tmpfs rw 0 0\n"
    assert [is_remote(Path(path), mounts) for path in ("/mnt/a", "/mnt/b")] == [False, True]


def test_a_dataset_with_an_empty_last_column_is_listed(monkeypatch):
    monkeypatch.setattr(coverage.mounts.Devices, "is_erased", lambda *_: True)
    old = SystemFiles({"provd/datasets": Entry.of("rpool/own\tvolume\t9\t0\t\n")})
    assert [(name, item.size) for name, item in coverage.volumes(Mock(old=old))] == [("rpool/own", 9)]
