"""Differences in the hardware of ready hosts, as cluster nodes report them."""

import os
import time
from collections.abc import Mapping
from pathlib import Path

from deploy.lab.machine.root_directory import write_file
from package.proxmox.admin_lab import Lab, open_admin
from provd.domain.activity import Event
from provd.domain.baremetal.hardware import Disk, Hardware, Link
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.provisioning.hosts.hardware_history import NodeHardware, record_hardware
from provd.store import hosts
from provd.store.baremetal import hardware
from provd.store.host_changes import Change

MAC = Mac("02:00:00:00:00:01")
SSD = Disk(device="/dev/nvme0n1", model="Samsung SSD 980", serial="S6B0", firmware="5B2QGXA7")
CARD = Disk(device="/dev/mmcblk0", serial="0x1")
"""Proxmox VE does not list it."""
INSTALLED = Hardware(
    identity="x",
    product="NUC",
    installer=(9, 2),
    links=(Link("eno1", MAC),),
    disks=(SSD, CARD),
    memory_mib=32_000,
)


def equip(lab: Lab, memory_mib: int, disks: Mapping[str, str], *, started: float) -> None:
    """What pve1 consists of from now on: memory and the serial numbers of its disks.

    `started`: how many seconds ago it was started.
    """
    root = lab.nodes.nodes["pve1"].root
    write_file(root / "proc/meminfo", f"MemTotal: {memory_mib * 1024} kB\n")
    os.utime(root / "proc/meminfo", (time.time() - started,) * 2)
    for name, serial in disks.items():
        udev = f"SUBSYSTEM=block\nDEVNAME=/dev/{name}\nID_MODEL=Samsung_SSD_980\nID_SERIAL_SHORT={serial}\n"
        write_file(root / "run/udev" / name, udev)


async def test_notices_a_difference_between_installations(tmp_path: Path) -> None:
    """Once, after a restart. Disks keep what only the installer can report."""

    def register(change: Change) -> None:
        host = hosts.register(change.db, "pve1", MAC, "nuc", HostOptions(), change.at)
        hosts.set_state(change.db, host.id, State.READY, change.at)
        hardware.keep(change.db, host.id, INSTALLED, change.at)
        record_hardware(change, host.id, lambda known: known)

    async with open_admin(tmp_path, 1) as lab:
        watch = NodeHardware(lab.app_state, lab.connection, lab.admin)
        equip(lab, 32_000, {"nvme0n1": "S6B0"}, started=3600)
        await lab.app_state.change(register)
        await watch.observe()
        (host,) = lab.store.read(hosts.everyone)
        (entry,) = lab.store.read(lambda db: hardware.history(db, host.id))
        assert entry.hardware == INSTALLED
        assert entry.last_at > entry.first_at

        for started, entries in ((3600, 1), (0, 2), (0, 2)):
            equip(lab, 15_872, {"nvme0n1": "S6B0", "sda": "S6B1"}, started=started)
            await watch.observe()
            assert len(lab.store.read(lambda db: hardware.history(db, host.id))) == entries
        (line,) = [line for line in lab.activity() if line.event == Event.HOST_HARDWARE_CHANGED]
        assert line.message.endswith(": 16 GiB less memory; new disk /dev/sda (Samsung SSD 980, serial S6B1)")

        root = lab.nodes.nodes["pve1"].root
        for name, text in {"class": "0x030000", "vendor": "0x10de", "device": "0x2684", "uevent": ""}.items():
            write_file(root / "sys/bus/pci/devices/0000:01:00.0" / name, f"{text}\n")
        await watch.observe()
        latest, _ = lab.store.read(lambda db: hardware.history(db, host.id))  # They were unknown: no change.
        assert [gpu.key for gpu in latest.hardware.gpus] == ["10de:2684"]
