"""Answers and refusals of Proxmox VE that a forecast has to expect."""

from types import SimpleNamespace

import pytest
from attrs import evolve

from package.recovery.forecast.forecast_lab import DATA, gaps
from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.replace.replacement_facts import dead
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.gaps import gaps_of
from provd.recovery.forecast.obstacles import of_replacement


async def test_a_disabled_job_of_vzdump_cron_is_read(lab):
    lab.jobs = [{"id": "5245b9:1", "enabled": "", "vmid": "100", "storage": "nas", "exclude-path": ["/tmp"]}]
    lab.guest(100)
    assert gaps(await lab.observe()) == [("job_disabled", "5245b9:1", "loss", (100,))]


async def test_another_node_answers_for_the_one_that_provd_asks_today(lab):
    async def foresee(_, assumed):
        found.append([effect.name for effect in of_replacement(evolve(dead(), survey=assumed))])
        return dead()

    found = []
    lab.forecaster.replacements.foresee = foresee
    for asked in ("pve1 (10.0.0.1)", "pve3 (10.0.0.3)"):
        lab.survey = evolve(lab.survey, asked=asked)
        await lab.observe()
    assert found[0] == found[1]


@pytest.mark.parametrize(("protection", "expected"), [(0, []), (1, ["0", "1"])])
async def test_the_protection_of_a_container_is_lifted_for_the_edit(lab, protection, expected):
    lab.guest(100, DATA, f"protection: {protection}")
    lab.back_up(100, "nas", 5)
    [gap] = gaps_of([await lab.observe()])
    assert [command.line[-1] for command in gap.commands if "--protection" in command.line] == expected
    assert ("Protection" in gap.advice) == bool(expected)


@pytest.mark.parametrize(("bios", "is_gap"), [("seabios", False), ("ovmf", True)])
async def test_a_backup_only_needs_an_efi_disk_that_is_used(lab, bios, is_gap):
    lab.guest(100, "efidisk0: local-lvm:vm-100-disk-1,size=4M", f"bios: {bios}")
    lab.back_up(100, "nas", 5)
    assert bool(gaps(await lab.observe())) == is_gap


async def test_the_place_of_backups_has_their_namespace(lab):
    lab.storages["nas"] |= {"type": "pbs", "datastore": "big", "namespace": "home"}
    lab.guest(100)
    assert (await lab.observe()).backup_places[-1].location == "10.0.0.50:big, namespace home"


async def test_nobody_is_told_to_back_up_a_volume_that_is_gone(lab):
    for vmid in (100, 101):
        lab.guest(vmid, status="stopped")
    del lab.configs[100]  # Its storage then lists no volume of it.
    assert gaps(await lab.observe()) == [("missing", "", "loss", (100,)), ("no_job", "", "loss", (101,))]


@pytest.mark.parametrize("is_half", [False, True])
def test_a_half_restored_node_is_finished_before_its_settings_are_saved(is_half):
    facts = evolve(dead(), newest=SimpleNamespace(facts=SimpleNamespace(half_restored=is_half)))
    [found] = [effect for effect in of_replacement(facts) if effect.name == "snapshot"]
    assert ("provd host unfinished pve3" in found.advice) == is_half


@pytest.mark.parametrize("storage", ["nas", "local"])
async def test_an_older_backup_of_an_excluded_volume_is_named_and_closes_no_gap(lab, storage):
    lab.guest(100, DATA)
    lab.back_up(100, storage, 5, node="pve2")
    lab.configs[100] = lab.configs[100].replace(DATA, f"{DATA},backup=1")
    lab.back_up(100, storage, 50, node="pve2")
    found = await lab.observe()
    [guest] = found.scenarios[-1].guests
    assert [words.exposure(volume) for volume in words.exposed(guest)] == ["only in an older backup"]
    assert "vzdump-lxc-100-50.tar.zst has mp0" in words.notes(guest)[-1]
    assert gaps(found) == [("excluded", "", "loss", (100,))]


@pytest.mark.parametrize(("disks", "expected"), [(1, ["unused"]), (2, [])])
async def test_a_replica_can_have_an_unused_disk(lab, disks, expected):
    lab.guest(100, "unused0: tank:vm-100-disk-1", on="tank")
    lab.replicate(100, 1, disks)
    assert [gap[0] for gap in gaps(await lab.observe())] == expected


async def test_the_old_replica_of_an_unused_disk_does_not_age_a_backup(lab):
    lab.guest(100, "unused0: tank:vm-100-disk-1", on="tank")
    lab.replicate(100, 900, disks=2)
    lab.back_up(100, "nas", 5)
    [guest] = (await lab.observe()).scenarios[-1].guests
    assert guest.data_at == guest.volumes[0].data_at > guest.volumes[1].data_at
    assert "unused0 is only left in the replica on pve2" in guest.message
