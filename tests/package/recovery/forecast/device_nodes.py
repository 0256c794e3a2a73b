"""A node with devices that are passed through."""

import pytest

PCI = {"01:00.0": "030000", "01:00.2": "0c0330", "02:00.0": "020000", "03:00.0": "010700"}
PCI |= {"04:00.0": "010802", "05:00.0": "0c0330"}
MAPPINGS = {
    "pci": "hba\n\tmap id=1:2,node=pve3,path=0000:03:00\n\nnic\n\tmap node=pve1,path=0000:03:00\n"
    '\tmap node=pve3,path=0000:02:00.0,description="not,path=0000:03:00"\n',
    "usb": "disk\n\tmap id=0bc2:ab08,node=pve3\n",
    "directory": "photos\n\tmap node=pve1,path=/srv\n\tmap node=pve3,path=/mnt/data\n",
}
JOB = {"id": "night", "all": 1, "storage": "nas"}


@pytest.fixture
def home(lab):
    node = lab.nodes["pve3"]
    for address, kind in PCI.items():
        node.put(f"sys/bus/pci/devices/0000:{address}/class", f"0x{kind}\n")
    for port, kind in (("1-2.1", "08"), ("1-3", "02")):
        node.put(f"sys/bus/usb/devices/{port}:1.0/bInterfaceClass", f"{kind}\n")
        node.put(f"sys/bus/usb/devices/{port}/idVendor", "0bc2\n")
        node.put(f"sys/bus/usb/devices/{port}/idProduct", f"ab{kind}\n")
    for kind, text in MAPPINGS.items():
        node.put(f"etc/pve/mapping/{kind}.cfg", text)
    return lab


async def look_at(home, *lines):
    home.guest(100, *lines)
    home.back_up(100, "nas", 5)
    return await home.observe()
