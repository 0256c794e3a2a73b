"""Creates a machine that is already a cluster node."""

import subprocess

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.versions import set_installed
from deploy.lab.machine.answer_file.answer_rules import check_document
from deploy.lab.machine.machine import Machine
from deploy.lab.machine.programs import install_programs
from deploy.lab.machine.root_directory import build_root


def make_existing_node(
    machine: Machine, hostname: str, *, root_password: str = "secret", filesystem: str = "ext4"
) -> None:
    """Write the system of an existing node to the disk of a machine that is off.

    The cluster lists it as offline until the machine runs.
    """
    assert machine.hardware is not None
    order = check_document(_answer(machine, hostname, filesystem), machine.release, machine.hardware)
    build_root(machine.root, order, leaked=(), first_boot=None, release=machine.release)
    Cluster.open(machine.cluster_dir).add_cluster_node(
        hostname, machine.ip, root_password=root_password, online=False, root=machine.root
    )
    shadow.write(machine.root, shadow.hashed(root_password))
    set_installed(machine.root, machine.packages)
    install_programs(machine.root)
    for name, line in (("curlrc", "interface"), ("wgetrc", "bind_address")):
        (machine.root / f"root/.{name}").write_text(f"{line} = {machine.ip}\n")
    subprocess.run([machine.root / "usr/local/bin/update-grub"], check=True, stdin=subprocess.DEVNULL)
    machine.write_boot_loader(order)


def _answer(machine: Machine, hostname: str, filesystem: str = "ext4") -> dict[str, object]:
    """The settings of its installation."""
    assert machine.hardware is not None
    layout = {filesystem: {"raid": "raid0"}} if filesystem in ("zfs", "btrfs") else {}
    return {
        "global": {
            "country": "us",
            "keyboard": "en-us",
            "timezone": "UTC",
            "fqdn": f"{hostname}.home.arpa",
            "mailto": "root@home.arpa",
            "root-password": "an-old-password",
        },
        "network": {"source": "from-dhcp"},
        "disk-setup": {"filesystem": filesystem, **layout, "disk-list": [machine.hardware.disks[0].name]},
    }
