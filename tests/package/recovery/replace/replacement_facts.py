"""The facts for the replacement of a dead node."""

from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, SURVEY, cluster, host
from provd.cluster.dead_node.power_check import SignsOfLife
from provd.cluster.storage.location import locate
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.disks.contents import RUNNING_SYSTEM, ZFS, Content
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.host_os.config_backup.browse.diff_versions import with_machine
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.proxmox.read.node.machine import Machine
from provd.recovery.replace.facts import ReplacementFacts, ReplaceRequest

SYSTEM = Disk(device="/dev/nvme0n1", serial="SYS1234")
TANK = Disk(device="/dev/sda", serial="TANK1234")
ONE, TWO, NEW_ONE, NEW_TWO = (f"02:00:00:00:00:0{digit}" for digit in "abcd")
LINK = "etc/systemd/network/10-{}.link"
FILES = {
    "provd/cards": f"lan {ONE}\nsan {TWO}\n",
    "provd/mounts": "/ /dev/mapper/pve-root\n/mnt/data /dev/sdb1\n",
    "etc/network/interfaces": f"iface vmbr0 inet static\n address 10.0.0.3/24\n gateway 10.0.0.1\n"
    f" bridge-ports lan\n hwaddress {ONE}\niface san.5 inet static\n address 10.5.0.3/24\n",
    LINK.format("lan"): f"[Match]\nMACAddress={ONE.upper()}\n[Link]\nName=lan\n",
    LINK.format("san"): "[Match]\nPath=pci-0000:03:00.0\n[Link]\nName=san\n",
}
OLD = with_machine(
    SystemFiles({path: Entry.of(text) for path, text in FILES.items()}),
    Machine(
        Identity(disks=(SYSTEM, TANK)),
        {SYSTEM.device: (RUNNING_SYSTEM, Content(ZFS, "fast")), TANK.device: (Content(ZFS, "tank"),)},
    ),
)


def saved_place(node, volume, **storages):
    return node.place_of(
        locate(volume, "pve3", node.in_cluster("pve3", storages, InfrastructureGuests())), "pve3"
    )


def dead(nodes=None, life=None, candidate=None, **request):
    return ReplacementFacts(
        request=ReplaceRequest(**request),
        host=host(),
        survey=evolve(SURVEY, cluster=nodes or cluster(5, 3)),
        newcomer=GOOD,
        life=life or SignsOfLife(),
        config_backup=None,
        old=OLD,
        candidate=candidate,
        old_nics=(),
        cards={},
        guests=(),
    )
