"""Which copy is an old volume, and where a removed replication job comes back."""

import pytest

from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.recovery.paused_replication import Dataset, PausedJob, PausedReplication, ZfsSnapshot


@pytest.mark.parametrize(
    ("snapshots", "written", "expected"),
    [
        ({"common": 9}, 0, False),
        ({"common": 9}, 1, True),
        ({"older": 9, "common": 9, "hourly": 0}, 0, False),
        ({"common": 9, "hourly": 1}, 0, True),
        ({"unrelated": 0}, 0, True),
        ({}, 0, True),
    ],
)
def test_only_writes_after_the_last_common_snapshot_make_an_old_volume(snapshots, written, expected):
    history = tuple(ZfsSnapshot(name, name, size) for name, size in snapshots.items())
    assert Dataset("tank/vm-100-disk-0", 1, written, history).has_own_data({"common"}) == expected


@pytest.mark.parametrize(
    ("node", "existing", "expected"),
    [
        ("pve2", {"100-0": "pve1"}, {"100-0": "pve1", "100-1": "pve3"}),
        ("pve3", {"100-0": "pve1"}, {"100-0": "pve1", "100-1": "pve2"}),
        ("pve3", {"100-0": "pve2"}, {"100-0": "pve2", "100-1": "pve1"}),
        ("pve2", {}, {"100-1": "pve3"}),
        ("pve2", {"100-0": "pve1", "100-1": "pve3"}, {"100-0": "pve1", "100-1": "pve3"}),
        ("pve2", {"100-0": "pve1", "100-1": "pve4"}, {"100-0": "pve1", "100-2": "pve3"}),
        ("pve2", {"100-0": "pve1", "100-7": "pve3"}, {"100-0": "pve1"}),
    ],
)
def test_paused_jobs_follow_the_guest_and_the_changes_of_the_owner(node, existing, expected):
    jobs = (
        PausedJob(id="100-0", target="pve1", was_enabled=True),
        PausedJob(id="100-1", target="pve3", was_enabled=True, is_removed=True),
    )
    paused = PausedReplication(vmid=100, settings={}, nodes=("pve1", "pve2", "pve3"), jobs=jobs)
    now = [ReplicationJob(id=job, guest=100, source=node, target=target) for job, target in existing.items()]
    assert {job.id: job.target for job in paused.following(node, now).jobs} == expected


def test_a_job_whose_removal_was_interrupted_stays_in_the_record_when_it_turns_around():
    job = PausedJob(id="100-0", target="pve3", was_enabled=True, is_removed=True)
    paused = PausedReplication(vmid=100, settings={}, nodes=("pve2", "pve3"), jobs=(job,))
    turned = ReplicationJob(id="100-0", guest=100, source="pve3", target="pve2", disabled=True)
    [followed] = paused.following("pve3", [turned]).jobs
    assert followed.id == "100-0"
    assert followed.target == "pve2"
    assert followed.was_enabled is True


@pytest.mark.parametrize("is_removed", [False, True])
@pytest.mark.parametrize("is_marked", [False, True])
def test_the_last_order_of_the_owner_decides_whether_a_job_comes_back(is_removed, is_marked):
    job = PausedJob(
        id="100-0", target="pve3", was_enabled=True, is_removed=is_removed, stays_removed=not is_marked
    )
    paused = PausedReplication(vmid=100, settings={}, nodes=("pve1", "pve2", "pve3"), jobs=(job,))
    now = ReplicationJob(id="100-0", guest=100, source="pve2", target="pve3", removing=is_marked)
    [followed] = paused.following("pve2", [now]).jobs
    assert followed.id == "100-0"
    assert followed.target == "pve3"
    assert followed.stays_removed == is_marked


@pytest.mark.parametrize(
    ("is_gone", "target", "disabled", "expected"),
    [
        pytest.param(True, "pve3", True, True, id="back, and disabled by the owner"),
        pytest.param(False, "pve3", False, True, id="back, and running"),
        pytest.param(False, "pve3", True, False, id="its removal has only begun"),
        pytest.param(True, "pve1", False, False, id="another job has its ID"),
    ],
)
def test_a_removed_job_is_back_only_if_it_was_created_again(is_gone, target, disabled, expected):
    job = PausedJob(id="100-0", target="pve3", was_enabled=True, is_removed=True, is_gone=is_gone)
    existing = ReplicationJob(id="100-0", guest=100, source="pve2", target=target, disabled=disabled)
    assert PausedReplication(vmid=100, settings={}, jobs=(job,)).is_back(existing) == expected
