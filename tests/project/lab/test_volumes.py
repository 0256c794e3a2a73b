"""What the contract cannot try: the loss of a disk."""

from pathlib import Path

from deploy.lab.cluster import Cluster, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.existing_node import make_existing_node
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Machine


def test_a_disk_takes_its_volumes_along(tmp_path: Path) -> None:
    cluster = Cluster.create(tmp_path / "cluster", first_node=None)
    mac = "02:00:00:00:00:01"
    ip = "127.0.0.2"
    machine = Machine(
        mac=mac,
        ip=ip,
        ssh_port=0,
        directory=tmp_path / "pve1",
        public_url="",
        cluster_dir=cluster.directory,
        hardware=gpu_node(mac, ip),
    )
    make_existing_node(machine, "pve1")
    write_data(machine, "sda", Kind.ZFS, "tank")
    volumes = [
        (node, f"{name}:vm-100-disk-0")
        for node, name in (("pve1", "tank"), ("pve1", "local-zfs"), ("pve1", "other"), ("pve2", "local-zfs"))
    ]
    with cluster.edit() as state:
        state.storages += [Storage(storage=name, type="zfspool") for name in ("tank", "local-zfs", "other")]
        for node, volid in volumes:
            contents.write(state, node, volid, "data")
    for gone, slot in enumerate(("sda", "nvme0n1"), 1):
        machine.replace_disk(slot, serial=f"NEW{gone}")
        assert [volume for volume in volumes if contents.read(cluster.read(), *volume)] == volumes[gone:]
