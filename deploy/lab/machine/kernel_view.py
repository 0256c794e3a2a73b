"""Makes ROOT/sys and ROOT/proc with the machine's hardware and kernel command line, and an empty ROOT/run."""

import os
import re
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path

from deploy.lab.machine.hardware import HOST_BRIDGE, Hardware
from deploy.lab.machine.root_directory import write_file
from deploy.lab.runtime import true_time

SECURE_BOOT = "sys/firmware/efi/efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c"

_LINK_NAME = re.compile(r"[^\s/:]{1,15}")


def write_kernel_view(root: Path, hardware: Hardware, *, pins: Mapping[str, str], bridged: str) -> None:
    """Create them again for each boot. `bridged` is the MAC of the NIC in vmbr0."""
    for directory in ("sys", "proc", "run"):
        shutil.rmtree(root / directory, ignore_errors=True)
        (root / directory).mkdir()
    (root / "run/lock").mkdir()
    groups = (("product", hardware.system), ("board", hardware.baseboard), ("chassis", hardware.chassis))
    for prefix, group in groups:
        for key, value in group.items():
            write_file(root / f"sys/class/dmi/id/{prefix}_{key}", f"{value}\n")
    for key, value in hardware.bios.items():
        write_file(root / f"sys/class/dmi/id/bios_{key}", f"{value}\n")
    if hardware.uefi:
        write_file(root / SECURE_BOOT, "\6\0\0\0" + chr(hardware.secure_boot))
    write_file(root / "dev/kvm", "")
    write_file(root / "proc/mounts", "")
    network = root / "sys/class/net"
    write_file(network / "lo/address", "00:00:00:00:00:00\n")
    pins = {**pins, **_pinned_names(root)}
    for nic in hardware.nics:
        name = pins.get(nic.mac, nic.name)
        if _LINK_NAME.fullmatch(name):
            write_file(network / name / "address", f"{nic.mac}\n")
            write_file(network / name / "carrier", f"{int(nic.wired)}\n")
            write_file(network / name / "addr_assign_type", f"{nic.is_volatile:d}\n")
            (network / name / "device").mkdir()
            udev = nic.udev | {"INTERFACE": name, "ID_NET_NAME": name}
            write_file(root / f"run/udev/{name}", "".join(f"{key}={text}\n" for key, text in udev.items()))
            if nic.mac == bridged:
                write_file(network / "vmbr0/address", f"{nic.mac}\n")
                (network / "vmbr0/brif" / name).mkdir(parents=True)
                write_file(network / "vmbr0/bridge/vlan_filtering", "0\n")
    for disk in hardware.disks:
        write_file(root / f"sys/class/block/{disk.name}/size", f"{disk.size // 512}\n")
        write_file(root / f"sys/class/block/{disk.name}/queue/rotational", f"{disk.rotational:d}\n")
        (root / f"sys/class/block/{disk.name}/device").mkdir()
        write_file(root / f"run/slots/{disk.name}", f"{disk.slot}\n")
        write_file(
            root / f"run/udev/{disk.name}", "".join(f"{key}={text}\n" for key, text in disk.udev.items())
        )
    write_file(root / "proc/meminfo", f"MemTotal: {hardware.memory // 1024 * 63 // 64} kB\n")
    os.utime(root / "proc/meminfo", (true_time(), true_time()))  # The API counts the uptime from it.
    write_file(root / "proc/cmdline", f"BOOT_IMAGE=/boot/vmlinuz {_boot_loader_words(root)}\n")
    vendor = "GenuineIntel" if "Intel" in hardware.cpu_model else "AuthenticAMD"
    processors = (
        f"processor\t: {number}\nvendor_id\t: {vendor}\nmodel name\t: {hardware.cpu_model}\n\n"
        for number in range(hardware.threads)
    )
    write_file(root / "proc/cpuinfo", "".join(processors))
    _write_pci(root, hardware)


def _write_pci(root: Path, hardware: Hardware) -> None:
    """The PCI devices with their drivers, and the IOMMU, which Proxmox's kernels turn on by default."""
    options = "".join(file.read_text() for file in root.glob("etc/modprobe.d/*.conf"))
    for_vfio = ",".join(re.findall(r"(?m)^options vfio.pci ids=(\S+)", options)).lower().split(",")
    for function in (HOST_BRIDGE, *hardware.gpus, *hardware.controllers):
        directory = root / "sys/bus/pci/devices" / function.address
        vendor, device = function.id.split(":")
        for name, value in (("class", function.pci_class), ("vendor", vendor), ("device", device)):
            write_file(directory / name, f"0x{value}\n")
        waits = not function.driver or f"softdep {function.driver} pre: vfio-pci" in options
        driver = "vfio-pci" if function.id in for_vfio and waits else function.driver
        write_file(directory / "modalias", f"pci:{function.id}\n")
        write_file(root / f"run/modules/pci:{function.id}", f"{function.driver}\n" * bool(function.driver))
        write_file(
            directory / "uevent", f"DRIVER={driver}\n" * bool(driver) + f"PCI_ID={function.id.upper()}\n"
        )
    write_file(root / "sys/firmware/acpi/tables/FACP", "")
    if not hardware.iommu:
        return
    maker, table, unit = (
        ("intel", "DMAR", "dmar0") if "Intel" in hardware.cpu_model else ("amd", "IVRS", "ivhd0")
    )
    write_file(root / f"sys/firmware/acpi/tables/{table}", "")
    if {"iommu=off", f"{maker}_iommu=off"}.isdisjoint(_boot_loader_words(root).split()):
        (root / "sys/class/iommu" / unit).mkdir(parents=True)
        (root / "sys/kernel/iommu_groups/0").mkdir(parents=True)


def write_root_view(root: Path, filesystem: str, raid: str | None, devices: Sequence[str]) -> None:
    """What `findmnt`, `zpool status` and sysfs say about the root file system."""
    write_file(root / "run/filesystem", f"{filesystem}\n")
    if filesystem == "btrfs":
        write_file(
            root / f"sys/fs/btrfs/allocation/data/{raid if len(devices) > 1 else 'single'}/used_bytes", "0\n"
        )
    if filesystem != "zfs":
        return
    parts = [f"{device}{'p' if device[-1].isdigit() else ''}3" for device in devices]
    width = 2 if raid == "raid10" else len(parts)
    kind = (raid or "").replace("-", "")
    rows = ["rpool"]
    for number, start in enumerate(range(0, len(parts), width)):
        group = [] if raid == "raid0" else [f"  {kind if 'z' in kind else 'mirror'}-{number}"]
        rows += [*group, *(f"{'    ' if group else '  '}{part}" for part in parts[start : start + width])]
    write_file(root / "run/rpool", "config:\n\n" + "".join(f"\t{row}  ONLINE  0  0  0\n" for row in rows))


def _pinned_names(root: Path) -> Mapping[str, str]:
    """The names in link files, by MAC address."""
    files = (*root.glob("usr/local/lib/systemd/network/*.link"), *root.glob("etc/systemd/network/*.link"))
    pattern = re.compile(r"MACAddress=(\S+).*\nName=(\S+)", re.DOTALL)
    return {found[1]: found[2] for file in files if (found := pattern.search(file.read_text()))}


def _boot_loader_words(root: Path) -> str:
    """The command line from `update-grub`. With ZFS, systemd-boot reads /etc/kernel/cmdline instead."""
    own = (root / "etc/kernel/cmdline").read_text().strip()
    grub = root / "boot/grub/cmdline"
    return own if own.startswith("root=ZFS=") or not grub.exists() else grub.read_text().strip()
