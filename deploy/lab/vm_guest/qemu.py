"""QEMU options for the software in a lab machine. The caller adds disks, NICs and firmware."""

import os
from collections.abc import Sequence
from pathlib import Path

from deploy.lab.vm_guest.shared_files import PROJECT, PYTHON

KVM = ("-accel", "kvm", "-cpu", "host")
SOFTWARE_EMULATION = ("-accel", "tcg", "-cpu", "qemu64", "-smp", "1,maxcpus=2")
"""Without room for a second CPU, QEMU 7.2 omits the memory barriers that virtio needs."""


def accelerator(cpu_info: Path = Path("/proc/cpuinfo"), kvm: Path = Path("/dev/kvm")) -> Sequence[str]:
    """KVM if the processor has hardware virtualization, otherwise software emulation.

    /dev/kvm is not enough: inside some virtual machines it exists, but is many times slower than software
    emulation.
    """
    hardware = {"vmx", "svm"} & set(cpu_info.read_text().split())
    return KVM if hardware and os.access(kvm, os.R_OK | os.W_OK) else SOFTWARE_EMULATION


def qemu_arguments(*, uuid: str, serial: str, root: Path, cluster: Path, virtiofsd_fd: int) -> list[str]:
    """Arguments for `qemu-system-x86_64`, without firmware, disk, NIC and console.

    `root` is shared with the machine. `cluster` is the directory of a simulated cluster that the installed
    system can join and change, and `virtiofsd_fd` is the connection to its server. `uuid` and `serial` are
    the machine's DMI data. With software emulation, a second CPU makes it slower.
    """
    settings = {"python": str(PYTHON), "project": str(PROJECT), "cluster": str(cluster.resolve())}
    arguments = [
        *accelerator(),
        # virtiofsd reads and writes the memory of the machine.
        "-object",
        "memory-backend-memfd,id=memory,size=768M,share=on",
        "-machine",
        "memory-backend=memory",
        # With the default chipset, Linux needs half a second to find the interrupt of each PCI device.
        "-machine",
        "q35,sata=off,smbus=off",
        # Without a screen, SeaBIOS and its boot loaders also print on the serial port.
        "-machine",
        "graphics=off",
        "-vga",
        "none",
        "-device",
        "virtio-rng-pci,addr=1c",
        "-smbios",
        f"type=1,manufacturer=provd,product=Lab machine,serial={quoted(serial)},uuid={uuid}",
        # The shares have their own PCI slots, so that NICs and disks keep theirs.
        "-fsdev",
        f"local,id=hostroot,path={quoted(str(root))},security_model=none,multidevs=remap,readonly=on",
        "-device",
        "virtio-9p-pci,fsdev=hostroot,mount_tag=hostroot,addr=1d",
        "-chardev",
        f"socket,id=cluster,fd={virtiofsd_fd}",
        "-device",
        "vhost-user-fs-pci,chardev=cluster,tag=cluster,addr=1e",
    ]
    for name, value in settings.items():
        arguments += ["-fw_cfg", f"name=opt/provd/{name},string={quoted(value)}"]
    return arguments


def quoted(value: str) -> str:
    """Commas are escaped by doubling."""
    return value.replace(",", ",,")
