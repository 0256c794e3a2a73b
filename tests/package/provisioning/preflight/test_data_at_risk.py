"""A rebuild needs an override only for the owner's data, and for what provd could not read."""

import pytest
from attrs import evolve

from package.domain.disk_layouts import (
    DATA,
    OLD_PVE,
    ON_BTRFS,
    OTHER_SYSTEMS,
    PROXMOX_SYSTEMS,
    PVE,
    ROOT_POOL,
    TABLE,
    TANK,
    WITH_GUESTS,
    nvme,
    part,
)
from package.provisioning.preflight.rebuild_facts import (
    GOOD,
    HARDWARE,
    NO_KEY,
    found,
    host,
    lab,
    with_facts,
)
from provd.baremetal.installer.disk_setup import disk_selector
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Result
from provd.domain.data_loss import Nature
from provd.domain.disks.clearance import Clearance
from provd.domain.disks.contents import RUNNING_SYSTEM, Content
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskList
from provd.domain.failures import NoAnswer
from provd.domain.hosts import HostOptions
from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootMode
from provd.host_os.restore.preview import PreviewItem
from provd.provisioning.preflight.checks.data.disk_data import guarded_selection
from provd.provisioning.preflight.known_system import NEW, USED, KnownSystem
from provd.provisioning.preflight.run import run_checks

UNFINISHED = KnownSystem(is_unfinished=True, clearance=Clearance(own_tables=("table",)))
OF_REMOVED_HOST = KnownSystem(clearance=Clearance(knows_system=True))
SYSTEM_DISK = evolve(nvme(None), system=True)
NAMES = ["/dev/nvme0n1", "smallest nvme", "system disk"]
WINDOWS = OTHER_SYSTEMS["Windows"]
ASKING = DATA | PROXMOX_SYSTEMS


def machine(name="/dev/nvme0n1", *, known=None, mode=BootMode.LIVE, system=NEW, is_learned=False):
    """The facts of a host outside the cluster."""
    is_new = system in (NEW, OF_REMOVED_HOST)
    return with_facts(
        GOOD,
        host=host(
            hostname="new",
            state=State.REGISTERED if is_new else State.FAILED,
            ip=None,
            declared=HostOptions(disks=None if is_learned else (name,)),
        ),
        plan=evolve(GOOD.plan, disks=(name,)),
        hardware=known and evolve(HARDWARE, disks=(known,)),
        boot_mode=mode,
        known=system,
    )


def blockers(facts):
    return {check.name for check in run_checks(facts).blockers} & {"system", "data", "settings"}


def after_inspection(facts, volumes):
    selection = guarded_selection(facts).after_list(DiskList((nvme(volumes),), "boot"))
    # The live system repeats its report.
    return selection.after_list(DiskList((nvme(volumes),), "boot"))


@pytest.mark.parametrize("volumes", [(), *OTHER_SYSTEMS.values()], ids=["blank", *OTHER_SYSTEMS])
def test_a_blank_disk_or_another_operating_system_needs_no_question(volumes):
    for name in NAMES:
        assert not blockers(machine(name))
        assert not blockers(machine(name, known=nvme(volumes)))
        assert after_inspection(machine(name), volumes).erased == (nvme(volumes),)


@pytest.mark.parametrize(("volumes", "named"), ASKING.values(), ids=ASKING)
def test_anything_else_waits_for_one_answer(volumes, named):
    for facts in (*map(machine, NAMES), machine("S6B0001", is_learned=True)):
        selection = after_inspection(facts, volumes)

        assert named in selection.question
        with pytest.raises(UnclearDisk, match=named):
            disk_selector(selection)
        assert disk_selector(selection.decided(["S6B0001"])) == {"filter": {"ID_SERIAL_SHORT": "S6B0001"}}


@pytest.mark.parametrize(("volumes", "named"), ASKING.values(), ids=ASKING)
def test_known_data_blocks_until_its_disk_is_named_or_the_check_is_overridden(volumes, named):
    facts = machine(known=nvme(volumes))
    check = found(facts, "data")

    assert (check.result, check.final) == (Result.BLOCKED, False)
    assert named in check.message
    assert "`provd host rebuild new --disk S6B0001`" in check.advice
    assert not after_inspection(facts, volumes).question
    learned = machine("S6B0001", known=nvme(volumes), is_learned=True)
    assert blockers(learned) == {"data"}
    requested = evolve(learned, choices=evolve(learned.choices, disks=("S6B0001",)))
    for by_serial in (requested, machine("S6B0001", known=nvme(volumes)), machine("S6B0001")):
        assert not blockers(by_serial)
        assert not after_inspection(by_serial, volumes).question


@pytest.mark.parametrize("name", ["/dev/nvme0n1", "S6B0001"])
@pytest.mark.parametrize(
    ("shown", "now"),
    [
        ((), TANK),
        (OLD_PVE, WITH_GUESTS),
        (OLD_PVE, (*OLD_PVE[:-1], evolve(PVE, uuid="installed again"))),
        (WINDOWS, DATA["Windows with D:"][0]),
    ],
)
def test_a_disk_is_not_erased_with_more_than_the_plan_has_shown(name, shown, now):
    assert after_inspection(machine(name, known=nvme(shown)), now).question


@pytest.mark.parametrize("volumes", [OLD_PVE, ROOT_POOL, OTHER_SYSTEMS["Debian"]])
def test_no_serial_number_gives_up_the_system_of_a_removed_host(volumes):
    assert "removed host" in after_inspection(machine("S6B0001", system=OF_REMOVED_HOST), volumes).question
    inspected = machine("S6B0001", system=OF_REMOVED_HOST, known=nvme(volumes))
    assert found(inspected, "data").advice.endswith("override this check.")
    assert not after_inspection(inspected, volumes).question
    assert not after_inspection(machine(system=OF_REMOVED_HOST), ()).question
    assert after_inspection(machine("S6B0001", system=OF_REMOVED_HOST), DATA["Debian with /home"][0]).question
    for mode in (BootMode.PLAIN, BootMode.ORIGINAL):
        assert blockers(machine("S6B0001", system=OF_REMOVED_HOST, mode=mode)) == {"data"}


@pytest.mark.parametrize("mode", [BootMode.PLAIN, BootMode.RELAY])
def test_a_disk_that_provd_cannot_read_needs_its_serial_number_or_an_override(mode):
    facts = machine(mode=mode)

    assert found(facts, "data").result is Result.UNKNOWN
    assert "serial number" in found(facts, "data").advice
    assert not blockers(machine("S6B0001", mode=mode))
    assert not after_inspection(facts, None).question


def test_a_disk_that_the_live_system_has_missed_waits_for_the_owner():
    assert "has not read" in after_inspection(machine(), None).question
    assert "has not read" in after_inspection(machine(system=UNFINISHED, known=SYSTEM_DISK), None).question
    with pytest.raises(UnclearDisk, match="has not read"):
        disk_selector(guarded_selection(machine(known=nvme(None))))


@pytest.mark.parametrize("name", ["/dev/nvme0n1", "S6B0001"])
@pytest.mark.parametrize("is_empty", [False, True])
def test_an_unfinished_installation_is_repeated_if_it_is_known_to_have_no_guest(name, is_empty):
    """A command and the dialog send the serial number by themselves."""
    system = evolve(UNFINISHED, clearance=evolve(UNFINISHED.clearance, own_has_no_guests=is_empty))
    facts = machine(name, system=system, known=SYSTEM_DISK)

    assert not blockers(facts)
    assert not after_inspection(facts, OLD_PVE).question
    without_pool = (*OLD_PVE[:-1], evolve(PVE, logical_volumes=1))
    unformatted = (TABLE, part("unknown"))
    for opaque in (ROOT_POOL, ON_BTRFS, without_pool, unformatted, PROXMOX_SYSTEMS["backup server"][0]):
        assert bool(after_inspection(facts, opaque).question) != is_empty
    assert "volumes of guests" in after_inspection(facts, WITH_GUESTS).question
    assert "tank" in after_inspection(facts, TANK).question
    by_hand = (evolve(TABLE, table="another"), *OLD_PVE[1:])
    assert "has not read" in after_inspection(facts, by_hand).question


@pytest.mark.parametrize("known", [None, SYSTEM_DISK])
def test_a_used_host_outside_the_cluster_blocks_and_its_override_is_enough(known):
    facts = machine(system=USED, known=known)

    assert blockers(facts) == {"system"}
    assert not found(facts, "system").final
    assert not after_inspection(facts, WITH_GUESTS).question
    assert "tank" in after_inspection(facts, TANK).question
    assert "btrfs" in after_inspection(facts, DATA["btrfs"][0]).question


def test_the_override_of_a_system_gives_up_no_other_system():
    assert after_inspection(machine(system=USED), PROXMOX_SYSTEMS["renamed"][0]).question
    system_disk = Disk(device="/dev/sda", serial="WX1234", system=True)
    facts = evolve(machine(system=USED), hardware=evolve(HARDWARE, disks=(system_disk, nvme(None))))
    assert "volumes of guests" in after_inspection(facts, WITH_GUESTS).question


def test_a_running_node_is_known_by_the_uuids_of_its_volumes():
    read = evolve(nvme(ROOT_POOL).without_contents(), uuids=nvme(ROOT_POOL).uuids)
    facts = with_facts(
        GOOD,
        machine=evolve(GOOD.machine, disks=(read,)),
        contents={read.device: [RUNNING_SYSTEM]},
        plan=evolve(GOOD.plan, disks=("S6B0001",)),
        boot_mode=BootMode.LIVE,
    )

    assert not after_inspection(facts, ROOT_POOL).question
    assert after_inspection(facts, (*ROOT_POOL[:-1], evolve(ROOT_POOL[-1], uuid="new"))).question
    assert after_inspection(facts, (*ROOT_POOL, part("ext4"))).question


@pytest.mark.parametrize(("name", "blocks"), [("/dev/nvme0n1", False), ("S6B0001", False), ("WX1234", True)])
def test_a_repetition_beside_a_protected_copy_takes_the_planned_or_the_selected_disks(name, blocks):
    facts = evolve(machine(name, system=UNFINISHED), away=Away(set_aside=frozenset({("new", 103)})))
    released = evolve(facts.restoration, released_disks=[("/dev/nvme0n1",), ("S6B0001",)])

    assert (found(evolve(facts, restoration=released), "set aside") is not None) == blocks


def test_an_offline_node_blocks_and_points_to_a_replacement():
    check = found(lab(5, 3), "system")

    assert check.result is Result.UNKNOWN
    assert "`provd host replace pve3`" in check.advice
    assert found(with_facts(lab(5, 3), known=UNFINISHED), "system") is None


def test_a_disk_that_a_running_node_uses_is_not_erased_with_its_system():
    disks = (HARDWARE.disks[0], Disk(device="/dev/sda", serial="WX1234"))
    facts = with_facts(
        GOOD,
        machine=evolve(GOOD.machine, disks=disks),
        contents={"/dev/nvme0n1": [RUNNING_SYSTEM], "/dev/sda": [Content("ext4", mount_point="/srv")]},
        plan=evolve(GOOD.plan, disks=("S6B", "WX1234")),
    )

    assert "ext4 on /srv" in found(facts, "data").message
    assert found(facts, "data").blocks


@pytest.mark.parametrize(
    ("unsaved", "result"),
    [
        ((), Result.OK),
        ([PreviewItem("other data", ("/srv/photos",), nature=Nature.OWN)], Result.BLOCKED),
        (NoAnswer("no shell"), Result.UNKNOWN),
    ],
)
def test_without_an_ssh_key_only_a_node_without_data_passes(unsaved, result):
    check = found(with_facts(NO_KEY, unsaved=unsaved), "system")

    assert check.result is result
    assert ("`provd cluster connect`" in check.advice) == check.blocks
