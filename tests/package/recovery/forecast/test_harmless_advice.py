"""The forecast finds the backups that exist, and advises nothing that would do harm."""

import pytest
from attrs import evolve

from package.recovery.forecast.forecast_lab import gaps, ways
from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.forecast.scripted_cluster import SERVER, SERVES, share
from provd.domain.recovery.forecast.gaps import gaps_of

JOB = {"id": "night", "all": 1, "storage": "nas"}


@pytest.fixture
def site(lab):
    """Each storage has 1 TiB free."""
    lab.jobs.append(JOB)
    return lab


async def test_a_disabled_storage_on_the_system_disk_leaves_no_hope(site):
    site.storages["local"]["disable"] = 1
    del site.storages["nas"]
    site.guest(100)
    assert gaps(await site.observe()) == [("no_storage", "", "loss", (100,))]


async def test_foreign_backups_are_opened_once_and_the_advice_names_a_namespace(site):
    site.guest(100)
    own = site.configs[100]
    site.configs[100] = site.configs[100].replace("ct100", "stranger")
    for hours in range(1, 8):
        site.back_up(100, "nas", hours)
    [gap] = gaps_of([await site.observe()])
    assert gap.name == "shared_id"
    assert "namespace" in gap.advice
    site.configs[100] = own
    site.back_up(100, "nas", 96)
    found = await site.observe()
    assert ways(found) == ["rescue backup:96"] * 2
    assert gaps(found) == []
    assert "namespace" in found.scenarios[0].guests[0].message
    site.commands.clear()
    await site.observe()
    assert not [command for command in site.commands if "extractconfig" in command]


@pytest.mark.parametrize("line", ["mp0: {},mp=/a", "lxc.mount.entry: {} a none bind"])
@pytest.mark.parametrize(("path", "has_data"), [("/var/run/agent", False), ("/run/media/disk", True)])
async def test_a_runtime_directory_has_no_data_but_is_needed(site, line, path, has_data):
    site.guest(100, line.format(path))
    site.back_up(100, "nas", 5)
    found = await site.observe()
    assert bool(gaps(found)) == has_data
    assert (f"has created {path}" in found.scenarios[0].guests[0].message) != has_data


@pytest.mark.parametrize(
    ("sizes", "included"),
    [([",size=4T", ",size=1G"], [101]), ([",size=600G", ",size=700G"], [100]), ([""], [])],
)
async def test_commands_only_include_the_disks_that_fit_together(site, sizes, included):
    for vmid, size in enumerate(sizes, 100):
        site.machine(vmid, f"scsi1: /dev/zvol/tank/raw{vmid},backup=0{size}")
        site.back_up(vmid, "nas", 5)
    found = gaps_of([await site.observe()])
    assert [vmid for gap in found if gap.commands for vmid in gap.guests] == included
    assert [gap.subject for gap in found if gap.name == "too_large"] == ["nas"]


async def test_no_command_creates_a_job_that_would_fill_its_storage(site):
    site.jobs.clear()
    site.machine(100, "scsi1: /dev/zvol/tank/raw,size=4T")
    assert [(gap.name, gap.commands) for gap in gaps_of([await site.observe()])] == [("too_large", ())]


@pytest.mark.parametrize("line", ["mp0: /mnt/data,mp=/store", "lxc.mount.entry: /mnt/data store none bind"])
async def test_a_mounted_datastore_is_not_moved_into_its_own_backup(site, line):
    site.storages["files"] = share(SERVER)
    site.jobs.append(JOB | {"id": "own", "storage": "files"})
    site.guest(139, SERVES, line)
    site.back_up(139, "nas", 5)
    assert gaps(await site.observe()) == [("holds_backups", "files", "loss", (139,))]


@pytest.mark.parametrize("is_disabled", [False, True])
async def test_no_command_runs_a_job_that_the_owner_has_disabled(site, is_disabled):
    site.guest(100, on="tank")
    site.replicate(100, 500)
    [job] = site.survey.replication
    site.survey = evolve(site.survey, replication=(evolve(job, disabled=is_disabled),))
    [gap] = gaps_of([await site.observe()])
    commands = [] if is_disabled else ["pvesr schedule-now 100-0"]
    assert gap.name == "replication"
    assert [command.line for command in gap.commands] == commands
    assert ("overwrites it" in gap.advice) == is_disabled
