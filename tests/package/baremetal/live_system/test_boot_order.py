"""The live system reads the UEFI boot order, with busybox, from a directory that replaces efivarfs."""

import json
import struct
import subprocess
from importlib.resources import files
from shutil import which

import pytest

pytestmark = pytest.mark.skipif(which("busybox") is None, reason="missing: busybox")

SCRIPT = files("provd.baremetal.live_system").joinpath("guest/boot-order.sh").read_text()


def load_option(kind, subtype, size, *, active=True):
    path = struct.pack("<BBH", kind, subtype, size).ljust(size, b"\0") + b"\x7f\xff\x04\x00"
    return struct.pack("<IH", active, len(path)) + "Entry\0".encode("utf-16-le") + path


DISK = 0
PXE = 0x1A
OTHER_CARD = 0x2003
VENDOR = 4
INACTIVE = 5
MISSING = 6
ENTRIES = {
    DISK: load_option(4, 1, 42),
    PXE: load_option(3, 11, 37),
    OTHER_CARD: load_option(3, 11, 37),
    VENDOR: load_option(1, 4, 20),
    INACTIVE: load_option(4, 1, 42, active=False),
}


def leading_entries(directory):
    command = ["busybox", "sh", "-c", f'{SCRIPT}\nefivars="$0"; leading_network_entries', directory]
    return json.loads(f"[{subprocess.check_output(command, text=True)}]")


@pytest.mark.parametrize(
    ("order", "current", "expected"),
    [
        ((PXE, DISK, OTHER_CARD), PXE, [PXE]),
        ((OTHER_CARD, PXE, DISK), PXE, [OTHER_CARD, PXE]),
        ((MISSING, INACTIVE, PXE), MISSING, [PXE]),
        ((VENDOR, DISK), VENDOR, [VENDOR]),
        ((VENDOR, PXE), PXE, []),
        ((DISK, PXE), PXE, []),
    ],
)
def test_finds_the_network_entries_that_come_first(tmp_path, order, current, expected):
    variables = {f"Boot{number:04X}": option for number, option in ENTRIES.items()}
    variables["BootOrder"] = struct.pack(f"<{len(order)}H", *order)
    variables["BootCurrent"] = struct.pack("<H", current)
    for name, content in variables.items():
        (tmp_path / f"{name}-8be4df61-93ca-11d2-aa0d-00e098032b8c").write_bytes(b"\7\0\0\0" + content)
    assert leading_entries(tmp_path) == expected


def test_finds_nothing_with_bios(tmp_path):
    assert leading_entries(tmp_path / "missing") == []
