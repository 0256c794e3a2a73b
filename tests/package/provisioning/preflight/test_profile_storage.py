"""The plan's warning about a directory storage that could fill the system disk."""

import pytest
from attrs import evolve

from package.provisioning.preflight.networks import facts_of, system
from provd.domain.provisioning.profile import Profile
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.provisioning.storage_definitions import definition_of
from provd.provisioning.preflight.checks.joining.profile_storage import definitions

DUMPS = ProfileStorage(id="dumps", path="/mnt/data/pve", content=("backup",))


@pytest.mark.parametrize(
    ("mounts", "is_guarded", "warns"),
    [("/mnt/data /dev/sdb1", False, True), ("/mnt/data /dev/sdb1", True, False), ("", False, False)],
)
def test_a_directory_on_a_data_disk_needs_its_mount_point(mounts, is_guarded, warns):
    facts = facts_of(system(files={"provd/mounts": f"/ /dev/mapper/pve-root\n{mounts}"}))
    survey = evolve(facts.survey, storages=(evolve(definition_of(DUMPS), has_mount_point=is_guarded),))
    check = definitions(evolve(facts, survey=survey, profile=Profile(storage=(DUMPS,))))
    assert (check is not None and "`pvesm set dumps --is_mountpoint /mnt/data`" in check.message) == warns
