"""Which card takes which old name, what becomes of each guest, and which disk a replacement may erase."""

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from provd.domain.cluster.fates import Backup, Fate, GuestRemains, Place, Replica, fate_of
from provd.domain.cluster.replacement import check_cards, propose_cards
from provd.domain.disks.selection import DiskList, DiskSelection
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.machines.hardware import Disk, Link

NOW = datetime(2026, 3, 1, tzinfo=UTC)
BACKUP, REPLICA = (
    Backup("nas:backup/a", NOW - timedelta(days=3)),
    Replica("pve2", NOW - timedelta(minutes=12)),
)


def mac(number):
    return Mac(f"02:00:00:00:00:{number:02}")


def cards(**numbers):
    return [Link(name, mac(number)) for name, number in numbers.items()]


@pytest.mark.parametrize(
    ("old", "used", "new", "expected"),
    [
        # The boot card takes the name with the address, whatever it is called now.
        (cards(a=1, b=2), "ab", cards(a=12, b=11), {"a": 11, "b": 12}),
        # A card that has moved along keeps its name.
        (cards(a=1, b=2, c=3), "abc", cards(x=11, y=3, z=12), {"a": 11, "b": 12, "c": 3}),
        # A name in use comes before a spare one, even if the card has that name now.
        (cards(a=1, b=2, c=3), "ac", cards(a=11, b=12), {"a": 11, "c": 12}),
        (cards(a=1, b=2), "ab", cards(x=11, wlan0=12), {"a": 11}),
        (cards(a=1, b=2), "a", cards(x=11, y=12, z=13), {"a": 11, "b": 12}),
    ],
)
def test_cards_are_proposed(old, used, new, expected):
    proposal = propose_cards(old, set(used), new, Link("a", mac(11)))
    assert proposal == {name: mac(number) for name, number in expected.items()}


MACHINES = st.builds(
    lambda names, numbers: cards(**dict(zip(names, numbers, strict=False))),
    st.permutations("abcde"),
    st.lists(st.integers(1, 8), min_size=1, max_size=5, unique=True),
)


@settings(max_examples=60, derandomize=True, deadline=None)
@given(MACHINES, MACHINES, st.sets(st.sampled_from("abcde")))
def test_a_proposal_is_valid_and_serves_used_names_while_there_are_cards(old, new, used):
    used = (used & {one.name for one in old}) | {old[0].name}
    proposal = propose_cards(old, used, new, Link(old[0].name, new[0].mac))
    check_cards(proposal, old, new)
    assert len(used & proposal.keys()) == min(len(used), len(new))


@pytest.mark.parametrize(
    ("mapping", "problem"),
    [({"c": 11}, "had no card 'c'"), ({"a": 11, "b": 11}, "only one name"), ({"a": 13}, "has no card")],
)
def test_a_mapping_that_cannot_work_is_refused(mapping, problem):
    with pytest.raises(Invalid, match=problem):
        check_cards({name: mac(one) for name, one in mapping.items()}, cards(a=1, b=2), cards(x=11, y=12))


@pytest.mark.parametrize(
    ("places", "more", "fate", "words", "restorable"),
    [
        ("SHARED", {}, Fate.SHARED, "shared storage", False),
        ("SHARED DATA_DISK", {"backup": BACKUP}, Fate.KEPT_DISK, "data disk", False),
        ("SYSTEM_DISK", {"backup": BACKUP}, Fate.BACKUP, "3 days old", True),
        ("SYSTEM_DISK SHARED", {"backup": BACKUP}, Fate.BACKUP, "in Proxmox VE", False),
        ("MISSING_DISK", {"backup": BACKUP}, Fate.BACKUP, "not moved along", False),
        ("SYSTEM_DISK", {"backup": BACKUP, "replica": REPLICA}, Fate.REPLICA, "12 min old", False),
        ("SYSTEM_DISK", {}, Fate.LOST, "no replica", False),
        ("SYSTEM_DISK", {"unsearched": ["nas"]}, Fate.UNKNOWN, "copy on nas", False),
        ("UNKNOWN", {}, Fate.UNKNOWN, "does not know", False),
        ("SYSTEM_DISK", {"moved_to": "pve1"}, Fate.MOVED, "on pve1", False),
        ("SHARED", {"moved_to": "pve1", "ha_state": "started", "runs": True}, Fate.RECOVERED, "runs", False),
        (
            "SYSTEM_DISK",
            {"moved_to": "pve1", "ha_state": "error"},
            Fate.LOST,
            "only its configuration",
            False,
        ),
        (
            "SYSTEM_DISK",
            {"moved_to": "pve1", "ha_state": "error", "backup": BACKUP},
            Fate.BACKUP,
            "pve1",
            False,
        ),
    ],
)
def test_the_fate_of_a_guest(places, more, fate, words, restorable):
    disks = {f"scsi{number}": Place[name] for number, name in enumerate(places.split())}
    found = fate_of(GuestRemains(vmid=100, kind="qemu", places=disks, **more), NOW)
    assert (found.fate, found.backup is not None) == (fate, restorable)
    assert words in found.message


@pytest.mark.parametrize(("contents", "asks"), [((), False), (("ZFS pool tank",), True), (None, True)])
@pytest.mark.parametrize("name", ["/dev/sda", "WD1234"])
def test_after_a_change_of_hardware_only_a_blank_disk_is_erased_without_a_question(name, contents, asks):
    disks = (
        Disk(device="/dev/sda", serial="WD1234", contents=contents),
        Disk(device="/dev/nvme0n1", serial="S1234"),
    )
    selection = DiskSelection(names=(name,), only_blank=True).after_list(DiskList(disks, "boot"))
    assert (bool(selection.question), selection.erased) == (asks, () if asks else disks[:1])
    if asks:
        assert selection.decided(["S1234"]).erased == disks[1:]
