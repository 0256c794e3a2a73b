"""The live system's task that erases disks, with real block devices below a directory that has no others."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from attrs import asdict

from package.baremetal.live_system.loop_disks import SIZE, Machine, Provd
from package.baremetal.live_system.loop_disks import pytestmark as pytestmark
from provd.domain.disks.volumes import Volume


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    with ExitStack() as stack:
        yield Machine(tmp_path, stack)


def test_erases_only_the_disks_that_provd_names(machine: Machine) -> None:
    """All of it, and reports what the machine has."""
    erased = machine.add_disk("sda")
    kept = machine.add_disk("sdb")
    before = kept.read_bytes()
    (machine.root / "sys/class/net/eth0/device/modalias").write_text("usb:v046BpFFB0\n")
    provd = Provd("erase sda\n")
    assert machine.run(provd) == 3
    assert erased.read_bytes() == bytes(SIZE)
    assert kept.read_bytes() == before
    assert provd.last == {"sda": "erased 100 overwrite"}
    assert provd.machine["dmi"]["system"]["serial"] == "G6 TN"
    assert provd.machine["network_interfaces"] == [
        {"link": "eth0", "mac": "02:00:00:00:00:01", "volatile": True, "driver": "", "carrier": False}
    ]
    assert provd.machine["disks"][0] == {
        "device": "/dev/sda",
        "model": "Lab disk",
        "serial": "Xsda",
        "wwid": "",
        "size": SIZE,
        "usb": False,
        "vendor": "",
        "usb_serial": "",
        "rotational": True,
        "volumes": [asdict(Volume(kind="unknown", size=SIZE))],
        "root_pool": [],
    }


def test_a_disk_that_cannot_be_written(machine: Machine) -> None:
    """The others are erased."""
    machine.add_disk("sda", writable=False)
    good = machine.add_disk("sdb")
    provd = Provd("erase sda sdb\n")
    assert machine.run(provd) == 3
    assert provd.last == {"sda": "failed 100 overwrite: 2 write errors", "sdb": "erased 100 overwrite"}
    assert good.read_bytes() == bytes(SIZE)


def test_another_disk_got_the_name(machine: Machine) -> None:
    """Between the report and the order. It is not erased."""
    disk = machine.add_disk("sda")
    before = disk.read_bytes()
    size = machine.root / "sys/block/sda/size"
    provd = Provd("erase sda\n", before_orders=lambda: size.write_text("16384\n"))
    assert machine.run(provd) == 3
    assert provd.last == {"sda": "failed 0 it is not the same disk any more"}
    assert disk.read_bytes() == before


def test_continues_while_provd_is_away(machine: Machine) -> None:
    """Only a refusal stops it."""
    disk = machine.add_disk("sda")
    provd = Provd("erase sda\n", lambda _: 503 if len(provd.reports) < 3 else 200)
    assert machine.run(provd) == 3
    assert disk.read_bytes() == bytes(SIZE)
    assert len(provd.reports) >= 4


def test_a_cancelled_operation(machine: Machine) -> None:
    """The task ends at the next report."""
    machine.add_disk("sda")
    provd = Provd("erase sda\n", lambda _: 404)
    assert machine.run(provd) == 3
    assert len(provd.reports) == 1


HDPARM = """\
echo "$*" >>/tmp/hdparm
case "$1" in
    -I) printf 'Model Number: x\\nSecurity: \\n\\tMaster password revision code = 65534\\n\\t\\tsupported\\n'
        printf '\\tnot\\tenabled\\n\\tnot\\tlocked\\n%s\\tfrozen\\n' "$(cat /tmp/frozen)"
        printf '\\tnot\\texpired: security count\\n%s\\tsupported: enhanced erase\\n' "$(cat /tmp/enhanced)"
        echo Logical Unit WWN ;;
    --security-erase*) dd if=/tmp/pattern of="$3" bs=1M conv=notrunc 2>/dev/null ;;
esac
"""
"""Prints the states of an ATA drive like hdparm 9.65."""


@pytest.mark.parametrize(
    ("frozen", "enhanced"),
    [(False, True), (False, False), (True, True)],
    ids=["enhanced", "not enhanced", "frozen"],
)
def test_ata_secure_erase(machine: Machine, *, frozen: bool, enhanced: bool) -> None:
    """Only of solid-state drives. If the firmware has disabled it, the drive is overwritten."""
    file = machine.add_disk("sda", rotational=False)
    machine.add_disk("sdb")
    machine.add_program("hdparm", HDPARM)
    (machine.root / "tmp/frozen").write_text("" if frozen else "\tnot")
    (machine.root / "tmp/enhanced").write_text("\t" if enhanced else "\tnot")
    pattern = b"\xff" * SIZE
    (machine.root / "tmp/pattern").write_bytes(pattern)
    provd = Provd("erase sda sdb\n")
    assert machine.run(provd) == 3
    method = "overwrite" if frozen else "ATA secure erase"
    assert provd.last == {"sda": f"erased 100 {method}", "sdb": "erased 100 overwrite"}
    assert file.read_bytes() == (bytes(SIZE) if frozen else pattern)
    commands = (machine.root / "tmp/hdparm").read_text().splitlines()
    erase = "--security-erase-enhanced" if enhanced else "--security-erase"
    erased = ["--security-set-pass provd /dev/sda", f"{erase} provd /dev/sda"]
    assert [command for command in commands if "security" in command] == ([] if frozen else erased)


def test_a_drive_that_only_pretends(machine: Machine) -> None:
    """If data is still there after a secure erase, the drive is overwritten."""
    file = machine.add_disk("sda", rotational=False)
    machine.add_program("hdparm", HDPARM)
    (machine.root / "tmp/frozen").write_text("\tnot")
    (machine.root / "tmp/enhanced").write_text("\t")
    (machine.root / "tmp/pattern").write_bytes(b"")
    provd = Provd("erase sda\n")
    assert machine.run(provd) == 3
    assert provd.last == {"sda": "erased 100 overwrite"}
    assert file.read_bytes() == bytes(SIZE)


@pytest.mark.parametrize(
    ("vendor", "doubt"), [("ATA", ": it is unknown whether the drive hides sectors"), ("QEMU", "")]
)
def test_a_drive_that_does_not_tell_its_real_size(machine, vendor, doubt):
    machine.add_disk("sda", writable=False)
    (machine.root / "sys/block/sda/device/vendor").write_text(vendor)
    machine.add_program("hdparm", "exit 5")
    (machine.root / "tasks/result.sh").write_text(". /disks.sh; set_erased sda overwrite")
    assert machine.run(Provd(""), "result") == 0
    assert (machine.root / "tmp/states/sda").read_text() == f"sda erased 100 overwrite{doubt}\n"
