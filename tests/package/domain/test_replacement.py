"""Which card takes which old name, and which disk a replacement may erase."""

import pytest
from attrs import evolve
from hypothesis import given, settings
from hypothesis import strategies as st

from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.disks.contents import ZFS, Content
from provd.domain.disks.selection import DiskList, DiskSelection, Pick
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.recovery.replace import check_nic_mapping, propose_nic_mapping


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
    proposal = propose_nic_mapping(old, set(used), new, Link("a", mac(11)))
    assert proposal == {name: mac(number) for name, number in expected.items()}


MACHINES = st.builds(
    lambda names, numbers: cards(**dict(zip(names, numbers, strict=False))),
    st.permutations("abcde"),
    st.lists(st.integers(1, 8), min_size=1, max_size=5, unique=True),
)


@settings(max_examples=60, derandomize=True, deadline=None)
@given(MACHINES, MACHINES, st.sets(st.sampled_from("abcde")))
def test_a_proposal_is_valid_and_serves_used_names_while_there_are_cards(old, new, used):
    used = (used & {link.name for link in old}) | {old[0].name}
    proposal = propose_nic_mapping(old, used, new, Link(old[0].name, new[0].mac))
    check_nic_mapping(proposal, old, new)
    assert len(used & proposal.keys()) == min(len(used), len(new))


@pytest.mark.parametrize(
    ("mapping", "problem"),
    [
        ({"c": 11}, "had no network card 'c'"),
        ({"a": 11, "b": 11}, "only one name"),
        ({"a": 13}, "has no network card"),
    ],
)
def test_a_mapping_that_cannot_work_is_refused(mapping, problem):
    with pytest.raises(Invalid, match=problem):
        check_nic_mapping(
            {name: mac(number) for name, number in mapping.items()}, cards(a=1, b=2), cards(x=11, y=12)
        )


@pytest.mark.parametrize(("contents", "asks"), [((), False), ((Content(ZFS, "tank"),), True), (None, True)])
@pytest.mark.parametrize("name", ["/dev/sda", "WD1234"])
def test_after_a_change_of_hardware_only_a_blank_disk_is_erased_without_a_question(name, contents, asks):
    disks = (
        Disk(device="/dev/sda", serial="WD1234", contents=contents),
        Disk(device="/dev/nvme0n1", serial="S1234"),
    )
    selection = DiskSelection(names=(name,), pick=Pick.NAMED_IF_BLANK).after_list(DiskList(disks, "boot"))
    assert bool(selection.question) == asks
    assert selection.erased == (() if asks else disks[:1])
    if asks:
        assert selection.decided(["S1234"]).erased == disks[1:]


def blank(letter, **more):
    return Disk(
        **{"device": f"/dev/sd{letter}", "serial": f"NEW{letter}", "size": 100, "contents": ()} | more
    )


@pytest.mark.parametrize(
    ("names", "disks", "erased"),
    [
        (["DEAD1"], [blank("a")], ["NEWa"]),
        (["/dev/sda"], [blank("a", contents=(Content(ZFS, "tank"),)), blank("b")], ["NEWb"]),
        (["DEAD1"], [blank("a"), blank("b")], []),
        (["/dev/sda"], [blank("a", usb=True), blank("b")], ["NEWb"]),
        (["/dev/sda"], [blank("a", usb=True)], []),
        (["DEAD1"], [blank("a", size=0)], []),
        (["DEAD1"], [blank("a", device="/dev/mmcblk0")], []),
        (["DEAD1"], [blank("a", contents=None)], []),
        (["/dev/sda"], [blank("a", serial="RAW1234")], []),
        (["/dev/sda"], [blank("a", serial="RAW1234"), blank("b")], ["NEWb"]),
        (["DEAD1", "DEAD2"], [blank("a"), blank("b")], ["NEWa", "NEWb"]),
        (["DEAD1", "DEAD2"], [blank("a"), blank("b", size=400)], []),
        (["DEAD1", "NEWb"], [blank("a"), blank("b", contents=(Content(ZFS, "rpool"),))], []),
    ],
)
def test_the_only_blank_disks_need_no_question_and_are_remembered(names, disks, erased):
    before = DiskSelection(names=tuple(names), pick=Pick.ANY_BLANK, spared=("RAW1234",))
    found = DiskList(tuple(disks), "boot")
    after = before.after_list(found)
    assert bool(after.question) == (not erased)
    assert [disk.serial for disk in after.erased] == erased
    assert after.new_names == tuple(erased)
    assert evolve(before, spared=None).after_list(found).question


def test_a_disk_is_remembered_if_an_operator_has_chosen_it_and_not_if_its_name_fits():
    found = DiskList((blank("a"), blank("b")), "boot")
    assert DiskSelection(names=("DEAD1",)).after_list(found).decided(["NEWb"]).new_names == ("NEWb",)
    assert DiskSelection(names=("/dev/sda",), pick=Pick.NAMED_IF_BLANK).after_list(found).new_names == ()
