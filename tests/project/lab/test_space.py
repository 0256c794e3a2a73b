"""ZFS volumes take space in their pool."""

from deploy.lab.cluster import Storage
from deploy.lab.cluster.commands import replication
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.storage import contents, space
from project.lab.replicated_vm import DISK, GIB, replicated_cluster


def free_on_pve2(state):
    return space.free(state, "pve2", contents.storage_of(state, DISK)) // GIB


def test_a_replica_takes_space_until_it_is_freed(tmp_path):
    cluster = replicated_cluster(tmp_path)
    assert free_on_pve2(cluster.read()) == 800
    run_program(cluster.machine_root("pve2"), "pvesm", "free", DISK)
    assert free_on_pve2(cluster.read()) == 1000


def test_declared_free_space_accounts_for_the_volumes_of_that_moment(tmp_path):
    cluster = replicated_cluster(tmp_path)
    with cluster.edit() as state:
        contents.storage_of(state, DISK).free["pve2"] = 5 * GIB
    assert free_on_pve2(cluster.read()) == 5
    run_program(cluster.machine_root("pve2"), "pvesm", "free", DISK)
    assert free_on_pve2(cluster.read()) == 205


def test_the_storages_of_a_pool_share_its_space(tmp_path):
    state = replicated_cluster(tmp_path).read()
    other = Storage(storage="other", type="zfspool", size=1000 * GIB, options={"pool": "tank/other"})
    state.storages.append(other)
    assert space.status(state, "pve2", other) == {"total": 800 * GIB, "used": 0, "avail": 800 * GIB}


def test_a_full_copy_fails_without_room(tmp_path):
    state = replicated_cluster(tmp_path).read()
    contents.put(state, "pve3", "tank:vm-100-old", "old", 900 * GIB)
    state.replication[0].target = "pve3"
    assert "out of space" in replication.run_jobs(state, 2)["100-0"]
