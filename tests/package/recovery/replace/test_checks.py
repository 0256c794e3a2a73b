"""Whether a dead node can be replaced, and on which disks its guests were."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, SURVEY, cluster, with_facts
from package.recovery.replace.replacement_facts import NEW_ONE, NEW_TWO, OLD, SYSTEM, TANK, dead, saved_place
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.power_check import SignsOfLife
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.power import PowerState
from provd.domain.cluster.cluster import HaService
from provd.domain.disks.contents import RUNNING_SYSTEM, ZFS, Content
from provd.domain.disks.selection import DiskList
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import GuestCondition, Place, VolumeCondition
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.hosts import Mac
from provd.domain.provisioning.boot_mode import BootMode
from provd.host_os.config_backup.browse.diff_versions import with_machine
from provd.host_os.restore import network
from provd.proxmox.read.guests import StorageDefinition
from provd.proxmox.read.node.machine import Machine
from provd.recovery.replace import checks, guest_checks
from provd.recovery.replace.facts import OtherMachine

OTHER = OtherMachine(mac=Mac(NEW_ONE))
ON, OFF = (SignsOfLife(power=state, driver="IPMI") for state in (PowerState.ON, PowerState.OFF))


def with_service(state, nodes=None, node="pve3"):
    facts = dead(nodes)
    services = (HaService(sid="vm:100", node=node, state=state),)
    return evolve(facts, survey=evolve(facts.survey, ha_services=services))


def no_quorum(count, *offline, **more):
    return cluster(count, *offline, quorate=False, **more)


@pytest.mark.parametrize(
    ("check", "facts", "expected"),
    [
        (checks.old_system, dead(), "final"),
        (checks.old_system, dead(life=OFF), "ok"),
        (checks.old_system, dead(life=ON), "final"),
        (checks.old_system, dead(old_system_is_off=True), "ok"),
        (checks.old_system, dead(life=ON, old_system_is_off=True), "warning"),
        (checks.old_system, dead(life=ON, candidate=OTHER, old_system_is_off=True), "blocked"),
        (checks.old_system, dead(life=evolve(OFF, answers=True), old_system_is_off=True), "final"),
        (checks.old_system, dead(cluster(5), life=OFF, old_system_is_off=True), "final"),
        (checks.quorum, dead(), "ok"),
        (checks.quorum, dead(no_quorum(3, 2, 3), lower_expected_votes=True), "final"),
        (checks.quorum, dead(evolve(no_quorum(3, 3), nodes=cluster(3, 3).nodes[1:])), "final"),
        (
            checks.quorum,
            dead(evolve(no_quorum(3, 3), nodes=cluster(3, 3).nodes[1:]), lower_expected_votes=True),
            "warning",
        ),
        (
            checks.quorum,
            dead(no_quorum(3, 3, qdevice_votes=2, qdevice_online=False), lower_expected_votes=True),
            "final",
        ),
        (checks.new_key, dead(cluster(5, 3, 4)), "blocked"),
        (checks.disks, dead(), "final"),  # Without the live system, any disk may have the configured name.
        (checks.disks, dead(disks=("NEW1234",)), "warning"),
        (checks.disks, dead(disks=("TANK1234",)), "blocked"),
        (checks.disks, dead(disks=("SYS1234",)), "blocked"),
        (guest_checks.guests, evolve(dead(), guests=NoAnswer("no response")), "unknown"),
        (checks.configuration_backup, dead(), "blocked"),
    ],
)
def test_checks(check, facts, expected):
    found = check(facts)
    assert ("final" if found.final else found.result) == expected


@pytest.mark.parametrize(
    ("storage", "new_disks", "place"),
    [
        ({"type": "lvmthin", "vgname": "pve"}, None, Place.SYSTEM_DISK),
        ({"type": "zfspool", "pool": "fast/guests"}, None, Place.SYSTEM_DISK),
        ({"type": "zfspool", "pool": "tank/guests"}, None, Place.DATA_DISK),
        ({"type": "zfspool", "pool": "tank"}, (evolve(TANK, device="/dev/sdc"),), Place.DATA_DISK),
        (
            {"type": "zfspool", "pool": "tank"},
            (Disk(device="/dev/sda", serial="NEW1234"),),
            Place.MISSING_DISK,
        ),
        ({"type": "dir", "path": "/var/lib/vz"}, None, Place.SYSTEM_DISK),
        ({"type": "dir", "path": "/mnt/data/guests"}, None, Place.DATA_DISK),
        ({"type": "of-a-vendor"}, None, Place.UNKNOWN),
    ],
)
def test_the_place_of_a_storage(storage, new_disks, place):
    assert saved_place(DeadNode(OLD, new_disks), "it", it=StorageDefinition(storage="it", **storage)) is place


@pytest.mark.parametrize(
    ("old", "device", "spared"),
    [
        (OLD, "/dev/disk/by-id/ata-WD_RAW1-part2", ("TANK1234", "/dev/disk/by-id/ata-WD_RAW1")),
        (OLD, "/dev/sda", ("TANK1234",)),
        (None, "/dev/sda", None),
        (with_machine(OLD, Machine(Identity(disks=(SYSTEM, Disk(device="/dev/sda"))), {})), "nas:a", None),
    ],
)
def test_disks_of_the_old_system_and_of_its_guests_are_spared(old, device, spared):
    guest = GuestCondition(
        vmid=100, kind="qemu", node="pve3", volumes=[VolumeCondition("scsi1", device, Place.UNKNOWN)]
    )
    facts = evolve(dead(), old=old, guests=[recovery_of(guest, SURVEY.at)])
    assert facts.disk_selection.spared == spared


def test_old_names_move_to_the_cards_of_another_machine():
    assert network.used_nics(OLD) == {"lan", "san"}
    moved = network.with_nics(OLD, {"lan": NEW_ONE, "san": NEW_TWO})
    assert network.nic_names(moved) == {NEW_ONE: "lan", NEW_TWO: "san"}
    assert f"hwaddress {NEW_ONE}" in moved.read("etc/network/interfaces")
    own = {path: file for path, file in moved.files.items() if path.endswith(".link")}
    pinned = {
        file.text.split()[1]: file.text.split()[-1]
        for file in network.link_files(network.nic_names(moved), own).values()
    }
    assert pinned == {f"MACAddress={NEW_ONE}": "Name=lan", f"MACAddress={NEW_TWO}": "Name=san"}


@pytest.mark.parametrize(
    ("facts", "blocks"),
    [
        (with_service("recovery"), False),
        (with_service("recovery", cluster(2)), False),
        (with_service("fence", no_quorum(3, 2, 3)), False),
        (with_service("fence"), True),
    ],
)
def test_it_names_the_services_that_ha_starts_at_the_join(facts, blocks):
    check = checks.ha(facts)
    assert check.blocks == blocks
    assert "HA can start vm:100" in check.message


def test_services_that_ha_has_recovered_or_disabled_need_no_warning():
    assert checks.ha(with_service("started", node="pve1")) is checks.ha(with_service("disabled")) is None


def test_a_missing_image_is_not_reported_as_a_risk_for_the_disks():
    facts = dead()
    assert checks.disks(evolve(facts, newcomer=with_facts(facts.newcomer, image=None))) is None


@pytest.mark.parametrize("is_lowered", [False, True])
def test_only_one_check_says_what_to_do_about_another_dead_node(is_lowered):
    rest = evolve(SURVEY, cluster=cluster(2, 2, quorate=True))
    facts = evolve(dead(cluster(3, 2, 3, quorate=is_lowered)), newcomer=evolve(GOOD, survey=rest))
    found = checks.run_replacement_checks(facts).blockers
    assert [check.name for check in found if "pve2" in check.message + check.advice] == ["quorum"]


def named(*names, **newcomer):
    unseen = with_facts(GOOD, contents={}, hardware=None, plan=evolve(GOOD.plan, disks=names), **newcomer)
    return evolve(dead(disks=names), newcomer=unseen)


@pytest.mark.parametrize(
    ("name", "old", "serial", "asks"),
    [
        ("largest disk", OLD, TANK.serial, True),
        ("largest disk", OLD, SYSTEM.serial, True),
        ("largest disk", None, TANK.serial, True),
        ("/dev/sdb", OLD, TANK.serial, True),
        ("largest disk", OLD, "USED1234", False),
        ("smallest disk", None, TANK.serial, False),
        (TANK.serial, OLD, TANK.serial, False),
        (TANK.serial, None, TANK.serial, False),
    ],
)
def test_a_rule_or_a_kernel_name_takes_no_disk_of_the_dead_node_without_a_question(name, old, serial, asks):
    new = Disk(device="/dev/nvme0n1", serial="NEW1234", size=1 << 38, contents=())
    used = Disk(device="/dev/sdb", serial=serial, size=1 << 42, contents=(Content(ZFS, "tank"),))
    selection = evolve(named(name), old=old).disk_selection.after_list(DiskList((new, used)))
    assert bool(selection.question) == asks
    assert bool(selection.erased) == (not asks)
    if asks:
        assert selection.decided([serial]).erased == (used,)


@pytest.mark.parametrize(("name", "blocks"), [("/dev/sdb", True), ("/dev/vda", False), ("NEW1234", False)])
def test_without_an_inspection_a_kernel_name_must_not_fit_a_data_disk(name, blocks):
    assert checks.disks(named(name, boot_mode=BootMode.PLAIN)).blocks == blocks


@pytest.mark.parametrize(("name", "blocks"), [("/dev/vda", True), ("smallest ssd", True), ("NEW1234", False)])
def test_the_boot_mode_original_needs_the_serial_number_of_the_new_disk(name, blocks):
    facts = named(name, boot_mode=BootMode.ORIGINAL)
    assert checks.disks(facts).final == blocks
    assert facts.disk_selection.boots_original


@pytest.mark.parametrize(
    ("system", "guests"), [(evolve(SYSTEM, serial=""), ()), (SYSTEM, NoAnswer("no response"))]
)
@pytest.mark.parametrize(("name", "asks"), [("largest disk", True), (TANK.serial, False)])
def test_a_data_disk_that_looks_blank_stays_spared_if_other_facts_are_missing(system, guests, name, asks):
    old = with_machine(OLD, Machine(Identity(disks=(system, TANK)), {system.device: (RUNNING_SYSTEM,)}))
    selection = evolve(named(name), old=old, guests=guests).disk_selection
    assert bool(selection.after_list(DiskList((evolve(TANK, size=1 << 42, contents=()),))).question) == asks
