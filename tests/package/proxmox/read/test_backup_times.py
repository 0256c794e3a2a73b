"""A backup file has the time in its header, whatever its name and modification time say."""

import gzip
import json
import os
import shutil
import struct
import subprocess
import time
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from provd.domain.guests.copy_time import ANY_TIME, WIDEST_ZONES, TimeRange, is_order_in_doubt
from provd.proxmox.read.backups import DATED_FILES, read_backups
from support.fake_root import FakeRoot

HOUR = 3600
BEGUN = int(time.time()) - HOUR
NAME = time.strftime("vzdump-qemu-100-%Y_%m_%d-%H_%M_%S", time.gmtime(BEGUN))
STORAGE = 'package PVE::Storage; sub config {} sub path { "$ENV{PROVD_ROOT}/dump/" . $_[1] =~ s{.*/}{}r } 1;'


def moment(seconds):
    return datetime.fromtimestamp(seconds, UTC)


def vma(begun):
    return struct.pack(">4sI16sq", b"VMA", 1, b"uuid", begun).ljust(1 << 20, b"\0")


class Nas:
    """A node with a storage, whose listing has each file two hours too late."""

    def __init__(self, directory):
        self.node = FakeRoot(directory)
        self.rows = []
        self.node.put("usr/share/perl5/PVE/Storage.pm", STORAGE)
        self.node.program("perl", 'exec /usr/bin/perl -I "$PROVD_ROOT/usr/share/perl5" "$@"')
        self.node.program("pvesh", 'cat "$PROVD_ROOT/listing"')

    def add(self, name, content, modified=BEGUN + 60, listed=BEGUN + 2 * HOUR):
        file = self.node.put(f"dump/{name}", "")
        file.write_bytes(content)
        os.utime(file, (modified, modified))
        self.rows.append({"ctime": listed, "size": 9, "volid": f"nas:backup/{name}"})

    def container(self, written, program="cat", *options):
        """Return an archive as vzdump makes it."""
        os.utime(self.node.put("tmp/etc/vzdump/pct.conf", "arch: amd64\n"), (written, written))
        tar = ["tar", "cpf", "-", *options, f"--directory={self.node.root}/tmp", "./etc/vzdump/pct.conf"]
        return subprocess.check_output([program], input=subprocess.check_output(tar))

    async def backups(self, zone=None):
        self.node.put("listing", json.dumps(self.rows, separators=(",", ":")))
        return await read_backups(self.node.run, "nas", [100], zone)


@pytest.fixture
def nas(tmp_path):
    return Nas(tmp_path)


@pytest.mark.parametrize("modified", [BEGUN + 60, BEGUN + HOUR], ids=["written", "copied"])
@pytest.mark.parametrize("name", [NAME, "vzdump-qemu-100-it's $(mine)"], ids=["dated", "renamed"])
async def test_a_vm_has_the_time_in_its_header(nas, name, modified):
    nas.add(f"{name}.vma", vma(BEGUN), modified)
    nas.add(f"{name}.vma.gz", gzip.compress(vma(BEGUN)), modified)
    assert [(backup.at, backup.time_range) for backup in await nas.backups()] == 2 * [(moment(BEGUN), None)]


@pytest.mark.parametrize("options", [[], ["--xattrs", "--acls"]], ids=["gnu", "pax"])
@pytest.mark.parametrize(("ending", "program"), [("", "cat"), (".gz", "gzip"), (".zst", "zstd")])
async def test_a_container_has_the_time_of_its_configuration(nas, options, ending, program):
    if not shutil.which(program):
        pytest.skip(f"needs {program}")
    nas.add(f"vzdump-lxc-100-mine.tar{ending}", nas.container(BEGUN, program, *options))
    [found] = await nas.backups()
    assert (found.at, found.time_range) == (moment(BEGUN), None)


@pytest.mark.parametrize("named", ["2025-10-26T00:30Z", "2025-10-26T01:30Z"], ids=["summer", "winter"])
@pytest.mark.parametrize("server_ahead", [0, -HOUR // 3, 5 * HOUR, -1000 * 24 * HOUR])
async def test_the_name_of_a_container_has_to_confirm_its_header(nas, named, server_ahead):
    written = int(datetime.fromisoformat(named).timestamp()) + server_ahead
    listed = written - server_ahead + 2 * HOUR
    nas.add("vzdump-lxc-100-2025_10_26-02_30_00.tar", nas.container(written), written + 60, listed)
    [found] = await nas.backups(ZoneInfo("Europe/Berlin"))
    if server_ahead:
        assert found.at.astimezone(ZoneInfo("Europe/Berlin")).strftime("%F %R") == "2025-10-26 02:30"
        assert found.time_range == TimeRange(*sorted((found.at, moment(written))))
    else:
        assert (found.at, found.time_range) == (datetime.fromisoformat(named), None)


@pytest.mark.parametrize("content", [b"", b"VMA\0", bytes(1024)])
async def test_without_a_header_any_time_zone_is_possible(nas, content):
    nas.add(f"{NAME}.vma", content)
    nas.add(f"{NAME}.vma.gz", content)
    nas.add("vzdump-qemu-100-mine.vma", content)
    plain, compressed, renamed = await nas.backups()
    assert plain.time_range == TimeRange(plain.at - WIDEST_ZONES, plain.at + WIDEST_ZONES)
    assert compressed.time_range == plain.time_range
    assert renamed.time_range.earliest == ANY_TIME


@pytest.mark.parametrize("options", ["", "\tcontent-dirs iso=a,backup=dump\n"])
async def test_a_file_in_its_usual_place_needs_no_library_of_proxmox(nas, options):
    nas.add(f"{NAME}.vma", vma(BEGUN))
    nas.node.put("etc/pve/storage.cfg", f"dir: nas2\n\tpath /other\n\nnfs: nas\n{options}\tpath /\n")
    nas.node.put("usr/share/perl5/PVE/Storage.pm", "die;")
    [found] = await nas.backups()
    assert (found.at, found.time_range) == (moment(BEGUN), None)


async def test_a_failed_reading_leaves_the_backup_with_a_doubt(nas):
    nas.add(f"{NAME}.vma", vma(BEGUN))
    nas.node.put("usr/share/perl5/PVE/Storage.pm", "die;")
    [found] = await nas.backups()
    assert found.time_range.earliest < moment(BEGUN) < found.time_range.latest


@pytest.mark.parametrize(
    ("begun", "modified", "earliest"),
    [(BEGUN, BEGUN - HOUR, BEGUN - HOUR), (BEGUN + 9 * HOUR, BEGUN, BEGUN), (2**31, 2**31, 0)],
    ids=["before its file", "future on a share", "future on its node"],
)
async def test_a_wrong_clock_shows(nas, begun, modified, earliest):
    nas.add(f"{NAME}.vma", vma(begun), modified)
    [found] = await nas.backups()
    assert found.time_range == TimeRange(moment(earliest), moment(begun))


@pytest.mark.parametrize("interval", [HOUR, 24 * HOUR])
async def test_the_newest_of_many_is_beyond_doubt_without_reading_all(nas, interval):
    for number in range(60):
        at = BEGUN - number * interval
        name = f"vzdump-qemu-100-{moment(at):%Y_%m_%d-%H_%M_%S}.vma"
        nas.add(name, vma(at)[:512], at, at + 2 * HOUR)
    newest, *older = await nas.backups()
    assert newest.at == moment(BEGUN)
    assert older[DATED_FILES - 2].at == newest.at - timedelta(seconds=(DATED_FILES - 1) * interval)
    assert not older[-1].is_dated
    assert not any(is_order_in_doubt(newest, other) for other in older)
