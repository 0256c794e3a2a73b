"""A cluster of three nodes with pools of 1000 GiB. HA runs VM 100 on pve1, and pve2 has its replica."""

from deploy.lab.cluster import Cluster, Guest, HaResource, ReplicationJob, Storage
from deploy.lab.cluster.commands import replication

DISK = "tank:vm-100-disk-0"
GIB = 1 << 30


def add_replicated_vm(state, gibibytes=200):
    state.storages.append(Storage(storage="tank", type="zfspool", size=1000 * GIB))
    state.guests.append(Guest(vmid=100, node="pve1", config={"scsi0": f"{DISK},size={gibibytes}G"}))
    state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
    state.replication.append(ReplicationJob(id="100-0", guest=100, source="pve1", target="pve2"))
    replication.run_jobs(state, 1)


def replicated_cluster(directory, **options):
    cluster = Cluster.create(directory, first_node=None, **options)
    for number in (1, 2, 3):
        cluster.add_cluster_node(f"pve{number}", f"127.0.0.{number}")
    with cluster.edit() as state:
        add_replicated_vm(state)
    return cluster
