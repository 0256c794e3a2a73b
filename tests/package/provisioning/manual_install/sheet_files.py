"""The configuration backup from which an installer sheet is written."""

from package.web.page_lab import EVIL
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.disks.contents import RUNNING_SYSTEM, ZFS, Content
from provd.domain.provisioning.layout import Layout
from provd.proxmox.read.node.machine import Machine
from provd.store.json_columns import to_json

SYSTEM = Disk(device="/dev/nvme0n1", model="Samsung 980", serial="SYS1", size=500_107_862_016)
TANK = Disk(device="/dev/sda", model="WDC WD40EFRX", serial="WX1", size=4_000_787_030_016)
MACHINE = Machine(
    Identity(disks=(SYSTEM, TANK, Disk(device="/dev/sdb", model=EVIL))),
    {SYSTEM.device: (RUNNING_SYSTEM,), TANK.device: (Content(ZFS, "tank"),)},
    layout=Layout(domain="lan", timezone="Europe/Berlin", filesystem="zfs", raid="raid0"),
)
ADDRESS = "inet static\n address 10.0.20.3/24\n gateway 10.0.20.1\n"
FILES = {
    "etc/hostname": "PVE1\n",
    "etc/resolv.conf": "nameserver 10.0.20.53\n",
    "etc/network/interfaces": "iface bond0 inet manual\n bond-slaves b c\n bond-mode 802.3ad\n"
    f"iface vmbr0 inet manual\n bridge-ports bond0\n bridge-vlan-aware yes\niface vmbr0.20 {ADDRESS}",
    "provd/cards": "".join(f"{name} 02:00:00:00:00:0{name}\n" for name in "abc"),
    "provd/installed": "pve-manager installed optional\n",
    "provd/packages": "pve-manager\tinstall\t8.4.14\t\n",
    "provd/machine.json": to_json(MACHINE),
}
