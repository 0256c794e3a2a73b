"""The checks before a move, and before the rebuild of the only node."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.cluster.final_backup.stop_requests import CONSENT
from package.cluster.ok_to_stop.stop_facts import disk, guest
from package.cluster.ok_to_stop.stop_facts import read as read
from package.provisioning.manual_install.installed_systems import POOL, with_data_disk
from package.provisioning.preflight.rebuild_facts import GOOD, NOW, STATIC, lab, nodes, seen, with_facts
from package.recovery.replace.replacement_facts import SYSTEM, dead
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import LVM, Content
from provd.domain.disks.kept import NewSystem
from provd.domain.disks.selection import DiskList
from provd.domain.errors import Invalid
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.guests.final_backup import BackedUpGuest, FinalBackupPlan
from provd.domain.guests.infrastructure_guests import Correction, InfrastructureGuests, InfrastructureRole
from provd.domain.recovery.move import Move
from provd.provisioning.preflight.fact_groups import Restoration
from provd.provisioning.preflight.install_facts import InstallFacts
from provd.provisioning.preflight.run import run_checks
from provd.recovery.move.checks import run_move_checks
from provd.recovery.replace.checks import data_disks

ALONE = with_facts(
    lab(1, nodes=nodes(3)[2:]),
    final_backup_plan=FinalBackupPlan(),
    install_facts=InstallFacts(address=STATIC),
)


def rebuild(facts):
    return {blocker.name: blocker for blocker in run_checks(facts).blockers}


def move(facts, earlier=None, **options):
    options = {"is_half_restored": False, "leave_behind": False, **options}
    report = run_move_checks(with_facts(facts, is_move=True, drain=True), earlier, **options)
    assert not report.overridable
    return {blocker.name: blocker for blocker in report.blockers}


def test_a_move_needs_nothing_of_network_boot():
    assert move(with_facts(GOOD, image=None, network_confirmed=False, plan=NoPlan("no root password"))) == {}


def test_a_move_does_not_begin_if_its_replacement_could_not_follow():
    assert "members" in move(lab(5, 1))
    assert "protection" in move(with_facts(GOOD, protected="pve3 is protected"))
    assert "move" in move(GOOD, is_half_restored=True)
    assert "move" in move(GOOD, Move(prepared_by=1, off_at=NOW - timedelta(hours=1)))


def test_only_known_data_can_be_left_behind():
    assert "`--leave-behind`" in move(with_facts(GOOD, listed_backups=2))["backups"].advice
    assert move(with_facts(GOOD, listed_backups=2), leave_behind=True) == {}
    assert "backups" in move(with_facts(GOOD, listed_backups=NoAnswer("no response")), leave_behind=True)


@pytest.mark.parametrize("refusals", [rebuild, move])
def test_the_only_node_goes_unless_it_has_provd_or_ceph(refusals):
    assert refusals(ALONE) == {}
    own = refusals(with_facts(ALONE, own_guest="provd runs in guest 100", drain=True))["provd"]
    assert own.final is True
    assert "provd manual backups" in own.advice
    assert refusals(seen(ALONE, ceph_nodes=frozenset({"pve3"})))["only node"].final


async def test_the_only_node_with_the_router_is_sent_to_a_move_that_passes(read):
    found = await read(CONSENT, guest(100, disk("data")), cluster=ALONE.cluster)
    facts = with_facts(
        ALONE, **{key: getattr(found, key) for key in ("survey", "configs", "views", "contents")}
    )
    facts = seen(
        facts,
        infrastructure_guests=InfrastructureGuests(
            corrections=(Correction(vmid=100, role=InfrastructureRole.GATEWAY),)
        ),
    )
    assert "network-boot" in rebuild(facts)
    assert any(
        "`provd host move pve3 --back-up-guests`" in check.advice for check in run_checks(facts).checks
    )
    assert move(facts) == {}
    assert list(move(with_facts(facts, public_url="http://192.0.2.5:8080"))) == ["way to provd"]


def test_a_failed_rebuild_of_the_only_node_leads_to_a_replacement():
    check = rebuild(evolve(GOOD, survey=NoAnswer("no response"), restoration=Restoration(is_last_node=True)))[
        "cluster"
    ]
    assert check.final is True
    assert "`provd host replace pve3`" in check.advice


@pytest.mark.parametrize("answer", [([SYSTEM.serial],), (["NEW1234"], [SYSTEM.serial])])
def test_no_answer_about_disks_erases_the_old_one_of_a_move(answer):
    old = evolve(SYSTEM, size=1 << 38, contents=(Content(LVM, "pve"),))
    found = DiskList((old, Disk(device="/dev/sdb", serial="NEW1234", size=1 << 38, contents=())))

    def question(facts):
        return evolve(facts.disk_selection, system=NewSystem(bios=True)).after_list(found)

    assert not question(dead()).decided(*answer).question
    moving = question(evolve(dead(), move=Move(prepared_by=1, off_at=NOW)))
    with pytest.raises(Invalid, match="never erases"):
        moving.decided(*answer)
    assert moving.decided(["NEW1234"], keep=[SYSTEM.serial]).erased == found.disks[1:]


def test_a_move_does_not_end_without_a_disk_that_may_have_the_final_backups():
    backed_up_guests = {100: BackedUpGuest(vmid=100, kind="lxc", backup="data:backup/one")}
    assert data_disks(evolve(with_data_disk(POOL, None), backed_up_guests=backed_up_guests)).blocks
    assert not data_disks(evolve(with_data_disk(POOL, [POOL]), backed_up_guests=backed_up_guests)).blocks
