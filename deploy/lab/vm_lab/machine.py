"""A virtual machine for the lab's own ISO, which shares this computer's files and the simulated cluster."""

import signal
import socket
from collections.abc import Sequence
from enum import StrEnum
from pathlib import Path

import trio
from attrs import define, field

from deploy.lab.vm_guest.packages import default_cache, newer_files
from deploy.lab.vm_guest.qemu import qemu_arguments
from deploy.lab.vm_guest.shared_files import share_files
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.cluster_share import start_virtiofsd
from deploy.lab.vm_lab.qemu_machine import QemuMachine

DISK_MIB = 1024


class Firmware(StrEnum):
    UEFI = "uefi"
    """OVMF, PXE: proxy-DHCP and TFTP."""
    UEFI_HTTP = "uefi-http"
    """OVMF with PXE switched off: HTTP boot (UEFI 2.10 §24.7)."""
    SECURE_BOOT = "secure-boot"
    """OVMF, PXE, with Secure Boot enforced and Microsoft's keys."""
    BIOS = "bios"
    """SeaBIOS, and iPXE in the NIC's own ROM."""
    ARM64 = "arm64"
    """AAVMF, PXE. The lab's system is for x86, so such a machine only gets as far as its boot script."""


AAVMF = (Path("/usr/share/AAVMF/AAVMF_CODE.fd"), Path("/usr/share/AAVMF/AAVMF_VARS.fd"))
"""Firmware code and initial variables for arm64, from Debian's package."""


def firmware_files(firmware: Firmware) -> tuple[Path, Path]:
    """Firmware code and initial variables. Not for SeaBIOS, which is part of QEMU. Raises `CannotFetch`.

    Uses Debian 13's OVMF: that of Debian 12 waits two seconds for a TPM at each start.
    """
    if firmware is Firmware.ARM64:
        return AAVMF
    directory = newer_files("ovmf", default_cache()) / "usr/share/OVMF"
    kind = "4M.ms" if firmware is Firmware.SECURE_BOOT else "4M"
    return directory / f"OVMF_CODE_{kind}.fd", directory / f"OVMF_VARS_{kind}.fd"


ARM64_MACHINE = [
    # Since 2024, this firmware boots from the network only if the processor makes random numbers.
    "-machine",
    "virt",
    "-cpu",
    "max,pauth-impdef=on",
    "-accel",
    "tcg,thread=multi",
    "-smp",
    "1",
    "-m",
    "512",
]


@define(eq=False, kw_only=True)
class VirtualMachine(QemuMachine):
    firmware: Firmware
    cluster_dir: Path
    """The cluster that the installed system joins."""
    more_disks: Sequence[tuple[Path, str]] = ()
    """Files, and the devices of QEMU for them, like `nvme,serial=X1`."""
    force_boot_order: bool = True
    """QEMU puts the network first at each start. Without this, UEFI uses the order that it has stored."""
    has_pxe: bool = True
    """Without PXE, any OVMF uses HTTP boot."""
    virtiofsd: trio.Process | None = field(default=None)

    @property
    def has_crashed(self) -> bool:
        """Whether QEMU or virtiofsd has ended although nobody has switched the machine off."""
        if self.virtiofsd is not None and self.virtiofsd.poll() not in (None, 0):
            return True
        return self.process is not None and self.process.poll() not in (None, 0, -signal.SIGKILL)

    async def power_on(self) -> None:
        assert not self.on, f"{self.name} is on"
        await self.power_off()  # Ends the virtiofsd of a machine that has switched itself off.
        self.directory.mkdir(parents=True, exist_ok=True)
        await trio.to_thread.run_sync(self._make_parts)
        shown = share_files(self.directory / "shown")
        with socket.socket(socket.AF_UNIX) as connection:
            self.virtiofsd = await start_virtiofsd(self.cluster_dir, connection, self.log)
            qemu = self._command(shown.directory, connection.fileno())
            command = self.lan.inside(self.lan.lan, shown.beneath(qemu))
            self.process = await processes.start(command, self.log, pass_fds=[connection.fileno()])

    async def power_off(self) -> None:
        """Cut the power without a warning."""
        virtiofsd = self.virtiofsd
        self.virtiofsd = None  # It fails if QEMU ends during a request, which is no crash.
        await super().power_off()
        await processes.kill(virtiofsd)

    def _make_parts(self) -> None:
        disk = self.directory / "disk.img"
        if not disk.exists():
            with disk.open("wb") as file:
                file.truncate(DISK_MIB << 20)
        if self.firmware is not Firmware.BIOS:
            self.copy_firmware(*firmware_files(self.firmware))

    def _command(self, root: Path, virtiofsd_fd: int) -> list[str]:
        first, second = (",bootindex=0", ",bootindex=1") if self.force_boot_order else ("", "")
        nic = f"virtio-net-pci,netdev=lan,mac={self.mac}{first}"
        program = "qemu-system-x86_64"
        inside = qemu_arguments(
            uuid=self.uuid, serial=self.name, root=root, cluster=self.cluster_dir, virtiofsd_fd=virtiofsd_fd
        )
        if self.firmware is Firmware.ARM64:
            program = "qemu-system-aarch64"
            inside = ARM64_MACHINE
        return [
            program,
            *self.common_arguments(),
            # Without a ROM, OVMF uses its own network stack. The ROM has iPXE.
            "-device",
            nic if self.firmware is Firmware.BIOS else f"{nic},romfile=",
            "-drive",
            f"if=none,id=disk,format=raw,cache=unsafe,file={self.directory / 'disk.img'}",
            "-device",
            f"virtio-blk-pci,drive=disk,serial=PROVD-DISK{second}",
            *self._more_disks(),
            *self._firmware_arguments(),
            *inside,
        ]

    def _more_disks(self) -> list[str]:
        arguments = []
        for number, (file, device) in enumerate(self.more_disks):
            arguments += ["-drive", f"if=none,id=more{number},format=raw,cache=unsafe,file={file}"]
            arguments += ["-device", f"{device},drive=more{number}"]
        return arguments

    def _firmware_arguments(self) -> list[str]:
        if self.firmware is Firmware.BIOS:
            return []
        arguments = self.uefi_arguments()
        if self.firmware is Firmware.SECURE_BOOT:
            # It keeps its keys where only System Management Mode can write.
            arguments += ["-machine", "smm=on", "-global", "driver=cfi.pflash01,property=secure,value=on"]
        if self.firmware is Firmware.UEFI_HTTP or not self.has_pxe:
            arguments += ["-fw_cfg", "name=opt/org.tianocore/IPv4PXESupport,string=n"]
        return arguments
