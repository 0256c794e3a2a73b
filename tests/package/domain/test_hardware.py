"""What counts as a difference between two reports of a machine's hardware."""

from collections.abc import Sequence
from typing import Any

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Disk, Hardware, Link, differences, with_volatile_links
from provd.domain.hosts import Mac

SAMSUNG = Disk(device="/dev/nvme0n1", model="Samsung SSD 980", serial="S6B0", firmware="3B2QGXA7")
DATA = Disk(device="/dev/sda", model="ST4000VN006", serial="ZW61")
VIRTUAL = Disk(device="/dev/vda")
ENO1 = Link("eno1", Mac("02:00:00:00:00:01"))
ENO2 = Link("eno2", Mac("02:00:00:00:00:02"))
BEFORE = Hardware(
    identity="x",
    product="NUC13ANHi5",
    installer=(9, 1),
    links=(ENO1,),
    disks=(SAMSUNG, DATA),
    memory_mib=32_029,
    processor="Intel Core i5",
    firmware="0075 10/12/2023",
)


@pytest.mark.parametrize(
    ("after", "expected"),
    [
        ({"memory_mib": 15_893}, ["16 GiB less memory"]),
        ({"memory_mib": 40_093}, ["8 GiB more memory"]),
        ({"memory_mib": 31_800}, []),
        ({"processor": "Intel Core i7"}, ["processor Intel Core i7 instead of Intel Core i5"]),
        ({"firmware": "0080"}, ["firmware 0080 instead of 0075 10/12/2023"]),
        ({"memory_mib": None, "processor": "", "firmware": "", "disks": None, "links": ()}, []),
        ({"installer": (9, 2), "links": (evolve(ENO1, name="nic0"),)}, []),
        (
            {"disks": (evolve(DATA, device="/dev/nvme0n1"), evolve(SAMSUNG, device="/dev/nvme1n1"))},
            [],
        ),
        ({"disks": (SAMSUNG,)}, ["missing disk /dev/sda (ST4000VN006, serial ZW61)"]),
        (
            {"disks": (SAMSUNG, evolve(DATA, serial="ZW62"))},
            [
                "new disk /dev/sda (ST4000VN006, serial ZW62)",
                "missing disk /dev/sda (ST4000VN006, serial ZW61)",
            ],
        ),
        (
            {"disks": (evolve(SAMSUNG, firmware="5B2QGXA7"), DATA)},
            ["firmware 5B2QGXA7 instead of 3B2QGXA7 on /dev/nvme0n1 (Samsung SSD 980, serial S6B0)"],
        ),
        ({"links": (ENO1, ENO2)}, ["new network card eno2 (02:00:00:00:00:02)"]),
        ({"identity": "y", "product": "NUC14"}, ["another machine, NUC14"]),
    ],
    ids=str,
)
def test_differences(after: dict[str, Any], expected: Sequence[str]) -> None:
    """Names and the order of devices do not count, nor does what a report lacks."""
    assert list(differences(BEFORE, evolve(BEFORE, **after))) == expected


def test_counts_disks_without_a_serial_number() -> None:
    """As in virtual machines."""
    one, three = (evolve(BEFORE, disks=(VIRTUAL,) * count) for count in (1, 3))
    assert list(differences(one, three)) == ["new disk /dev/vda"] * 2


@pytest.mark.parametrize(("prefix", "changes"), [("0a", 0), ("08", 2)])
def test_a_random_address_of_a_usb_card_is_no_change_whatever_its_name(prefix: str, changes: int) -> None:
    """Only the first report knows the bus. The others are the installer's."""
    first, second, third = (
        evolve(
            BEFORE, links=(ENO1, Link("eth0", Mac(f"{prefix}:00:00:00:00:0{boot}"), is_volatile=boot == 1))
        )
        for boot in (1, 2, 3)
    )
    assert len(list(differences(first, second))) == changes
    assert len(list(differences(with_volatile_links(first, second), third))) == changes
