"""The restore of only the lost disks of a VM, run by a real shell and Perl, with stand-ins for Proxmox VE."""

import json
import shutil
from pathlib import Path

import pytest

from package.cluster.guests.restore_volumes.archives import opened
from package.cluster.guests.restore_volumes.stand_in_storage import PVESM, volumes
from provd.cluster.guests.restore import restore
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.guests import read_guests
from support.fake_root import FakeRoot

CONFIG = "etc/pve/nodes/pve3/qemu-server/101.conf"
SURVIVOR = "tank:vm-101-disk-0"
FILE = "nas:backup/a b.vma.zst"
SERVER = "pbs:backup/vm/101/2026-01-01T03:00:00Z"
MACHINE = f"""\
ide2: old:vm-101-cloudinit,media=cdrom
scsi0: old:vm-101-disk-0,ssd=1,size=8G
scsi1: {SURVIVOR},size=3T
tpmstate0: old:vm-101-disk-1,size=4M,version=v2.0
vmgenid: old
"""
SIZES = {"drive-scsi0": 1025, "drive-scsi1": 3 << 40, "drive-tpmstate0-backup": 4 << 20}
HINTS = "".join(f"#qmdump#map:{device.split('-')[1]}:{device}:old:qcow2:\n" for device in SIZES)
VMA = """\
[ "$1" != list ] || exec cat
sed 's/.* //' | while read -r device; do
    grep -qx "skip=$device" "$4" && continue
    line="$(grep "^format=raw:[01]:$device=" "$4")" || exit
    case "$line" in *:1:*) zeros=" and zeros";; *) zeros=;; esac
    printf %s ", $device$zeros" >>"${line##*=}"
done || exit
"""
PBS_RESTORE = """\
[ "$PBS_PASSWORD $PBS_FINGERPRINT $2 $4 $6 $7" = \
"secret aa:bb server:store run/key home vm/101/2026-01-01T03:00:00Z" ] || exit
case "$*" in *--skip-zero) zeros=;; *) zeros=" and zeros";; esac
printf %s ", ${8%.img.fidx}$zeros" >>"$9"
"""
PVESH = """\
[ "$3" != --storage ] || exec cat run/status
ls volumes | sed 's/.*/"volid":"&"/'
"""


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path)
    programs = {"hostname": "echo pve3", "pvesm": PVESM, "pvesh": PVESH, "sync": "", "vma": VMA}
    programs |= {"pbs-restore": PBS_RESTORE, "unpack": 'cat "$1"', "qm": "echo qm has run; exit 1"}
    for name, body in (programs | {"perl": f'exec {shutil.which("perl")} -Iusr/lib "$@"'}).items():
        node.program(name, body)
    images = [{"filename": f"{device}.img.fidx", "size": size} for device, size in SIZES.items()]
    for name, text in {
        "usr/lib/PVE/QemuServer.pm": Path(__file__).with_name("stand_in.pm").read_text(),
        "run/an archive": "".join(
            f"DEV: dev_id=1 size: {size} devname: {name}\n" for name, size in SIZES.items()
        ),
        "run/index.json": json.dumps({"files": [{"filename": "qemu-server.conf.blob", "size": 9}, *images]}),
        "run/status": json.dumps([{"active": 1, "avail": 1 << 40}]),
        "run/saved": MACHINE + HINTS,
        "run/key": "",
        "var/lock/.keep": "",
        f"volumes/{SURVIVOR}": "current data",
        CONFIG: MACHINE,
    }.items():
        node.put(name, text)
    return node


async def restore_lost(node, archive=FILE):
    [guest] = await read_guests(node.run, "pve3")
    backup = opened(MACHINE, volume=archive)[1]
    storages = {"scsi0": "ssd", "tpmstate0": "tank"}
    return await restore(node.run, guest, backup, storages=storages, is_home=True)


async def assert_fails(node, words, archive=FILE):
    with pytest.raises(ClusterFailed, match=words):
        await restore_lost(node, archive)
    assert node.files("usr", "run", "var") == {CONFIG: MACHINE, f"volumes/{SURVIVOR}": "current data"}


@pytest.mark.parametrize("archive", [FILE, SERVER])
async def test_only_the_lost_disks_are_written(node, archive):
    assert await restore_lost(node, archive) == []
    assert {name: node.read(f"volumes/{name}") for name in volumes(node)} == {
        SURVIVOR: "current data",
        "ssd:vm-101-disk-0": "2 KiB raw, drive-scsi0",
        "tank:vm-101-disk-1": "4096 KiB raw, drive-tpmstate0-backup and zeros",
        "ssd:vm-101-cloudinit": "4096 KiB raw",
    }
    assert node.read(CONFIG) == MACHINE.replace("old:", "ssd:", 2).replace("old:", "tank:").replace(
        "old", "new"
    )
    assert not any(word in call for call in node.calls() for word in (SURVIVOR, "secret"))


async def test_a_template_gets_base_volumes(node):
    node.put("run/saved", f"{MACHINE}template: 1\n{HINTS}")
    await restore_lost(node)
    assert {"template: 1", "scsi0: ssd:base-101-disk-0,ssd=1,size=8G"} < set(node.read(CONFIG).splitlines())


@pytest.mark.parametrize(
    ("archive", "program", "body", "words"),
    [
        (FILE, "vma", f"{VMA}kill -9 $$", "vma failed"),
        (FILE, "unpack", 'cat "$1"; exit 1', "cannot be read to its end"),
        (FILE, "vma", f"{VMA}kill $PPID; exec sleep 600", "interrupted by signal"),
        (SERVER, "pbs-restore", f"{PBS_RESTORE}exit 1", "pbs-restore failed"),
    ],
)
async def test_a_failed_write_leaves_the_guest_as_it_was(node, archive, program, body, words):
    node.program(program, body)
    await assert_fails(node, words, archive)


@pytest.mark.parametrize("broken", ["usr/lib/PVE/QemuServer.pm", "run/status"])
async def test_proxmox_restores_it_if_modules_or_free_space_cannot_be_read(node, broken):
    node.put(broken, "")
    await assert_fails(node, "qm has run")


async def test_with_enough_room_it_only_follows_a_restore_that_has_run_out_of_space(node):
    node.put("run/status", json.dumps([{"active": 1, "avail": 4 << 40}]))
    await assert_fails(node, "qm has run")
    node.program("qm", "echo No space left on device; exit 1")
    assert await restore_lost(node) == []


async def test_no_second_attempt_follows_a_failed_clean_up(node):
    node.put("run/status", "")
    node.program("qm", "touch volumes/ssd:vm-101-disk-0; echo No space left on device; exit 1")
    node.program("pvesm", f'[ "$1" != free ] || exit 1\n{PVESM}')
    with pytest.raises(ClusterFailed, match="`pvesm free ssd:vm-101-disk-0` on pve3"):
        await restore_lost(node)


@pytest.mark.parametrize(
    "error",
    ["blk_pwrite to  failed (-28)", "blk_pwrite to  failed (-122)", "not enough free space (1024 < 4096)"],
)
async def test_the_words_of_vma_and_lvm_for_a_full_storage_are_understood(node, error):
    node.put("run/status", "")
    node.program("qm", f"echo '{error}'; exit 1")
    assert await restore_lost(node) == []


def change_module(node, code):
    module = "usr/lib/PVE/QemuServer.pm"
    node.put(module, f"{node.read(module)}{code};\n1;\n")


@pytest.mark.parametrize("function", ["QemuConfig::lock_config", "Storage::PBSPlugin::run_raw_client_cmd"])
async def test_a_timeout_does_not_start_the_restore_that_lacks_room(node, function):
    change_module(node, f'*PVE::{function} = sub {{ die "got timeout\\n" }}')
    await assert_fails(node, "got timeout$", SERVER)


async def test_an_unreadable_archive_does_not_start_the_restore_that_lacks_room(node):
    node.put("run/an archive", "")
    await assert_fails(node, "has no data of scsi0$")


@pytest.mark.parametrize(
    ("code", "error"),
    [
        ("delete $PVE::Storage::{archive_info}", "Undefined subroutine"),
        ("delete $PVE::QemuConfig::{lock_config}", "locate object method"),
        ("use v5.36; *PVE::Storage::path = sub ($volume) { }", "Too many arguments"),
        ("*PVE::Storage::archive_info = sub { [] }", "Not a HASH"),
    ],
)
async def test_proxmox_restores_it_after_its_interface_has_changed(node, code, error):
    change_module(node, code)
    await assert_fails(node, f"qm has run.*{error}")
