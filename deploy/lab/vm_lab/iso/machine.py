"""A blank virtual machine for a Proxmox ISO: UEFI with its own boot order, a screen, and NVMe disks."""

import os
import shutil
import socket
from contextlib import suppress
from pathlib import Path
from typing import Any

import trio
from attrs import define

from deploy.lab.vm_guest.qemu import KVM, quoted
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.iso import data_disk, used_disk
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.monitor import Monitor
from deploy.lab.vm_lab.qemu_machine import VARIABLES, QemuMachine

GIB = 1 << 30
INSTALLER_MEMORY = 8 * GIB
NODE_MEMORY = 3 * GIB
SYSTEM_DISK_SIZE = 32 * GIB
POOL_DISK_SIZE = 8 * GIB
SHRINK_SECONDS = 600.0

OVMF_CODE = Path("/usr/share/OVMF/OVMF_CODE_4M.fd")
OVMF_VARIABLES = Path("/usr/share/OVMF/OVMF_VARS_4M.fd")
EMULATION = ("-accel", "tcg,thread=multi,tb-size=512", "-cpu", "qemu64")
SNAPSHOT = "before-step"


@define(eq=False, kw_only=True)
class BlankMachine(QemuMachine):
    address: str
    has_kvm: bool
    has_pool: bool = False
    """Whether it has a third disk, which is blank and for a data pool."""
    is_used: bool = False
    """Whether its system disk comes with a data file system."""
    _monitor: Monitor | None = None

    @property
    def serial(self) -> str:
        return f"TRIAL-{self.name.upper()}"

    @property
    def system_serial(self) -> str:
        """The serial number of the disk to install on."""
        return f"{self.serial}-SYSTEM"

    @property
    def pool_serial(self) -> str:
        return f"{self.serial}-POOL"

    @property
    def _writable_disks(self) -> dict[str, int]:
        """The sizes of the disks that provd may write to, by name."""
        return {"system": SYSTEM_DISK_SIZE} | ({"pool": POOL_DISK_SIZE} if self.has_pool else {})

    def _image(self, disk: str) -> str:
        return str(self.directory / f"{disk}.qcow2")

    @property
    def data_disk(self) -> Path:
        return self.directory / "data.img"

    @property
    def _saved_variables(self) -> Path:
        return self.directory / f"{SNAPSHOT}.fd"

    @property
    def failure(self) -> str | None:
        """Why the machine cannot go on, if that is known."""
        if self.process is None:
            return None
        if not self.on or "KVM internal error" in self.log.read_text(errors="replace"):
            output = self.log.read_text(errors="replace").strip()[-1000:]
            return f"The virtual machine {self.name} has stopped: {output or 'it has switched itself off'}"
        return self._quote("Kernel panic")

    @property
    def iso_damage(self) -> str | None:
        """The kernel's message about a damaged file system of the ISO, if there is one."""
        return self._quote("decompression failed, data probably corrupt")

    def _quote(self, words: str) -> str | None:
        line = next((line for line in self.console.splitlines() if words in line), None)
        return line and f"{self.name} has printed: {line.strip()}"

    async def power_on(self) -> None:
        """Start the machine with the installer's memory. It gets its disks if it has none."""
        assert self.process is None, f"{self.name} was started before"
        if not self.data_disk.exists():
            self.directory.mkdir(exist_ok=True)
            self.copy_firmware(OVMF_CODE, OVMF_VARIABLES)
            data_disk.write(self.data_disk)
            for disk, size in self._writable_disks.items():
                await self._create_disk(disk, size)
        for output_of_former_run in (self.console_file, self.log):
            output_of_former_run.unlink(missing_ok=True)
        ours, theirs = socket.socketpair()
        self._monitor = Monitor(trio.SocketStream(trio.socket.from_stdlib_socket(ours)))
        with theirs:
            command = self.lan.inside(self.lan.lan, self._command(theirs.fileno()))
            self.process = await processes.start(command, self.log, pass_fds=[theirs.fileno()])
        await self._execute("qmp_capabilities")

    async def _create_disk(self, disk: str, size: int) -> None:
        if disk == "system" and self.is_used:
            raw = self.directory / "used.img"
            used_disk.write(raw, size)
            await _qemu_img("convert", "-f", "raw", "-O", "qcow2", str(raw), self._image(disk))
            raw.unlink()
        else:
            await _qemu_img("create", "-f", "qcow2", self._image(disk), str(size))

    async def power_off(self) -> None:
        await processes.kill(self.process)
        if self._monitor is not None:
            await trio.aclose_forcefully(self._monitor.stream)

    async def reset(self) -> None:
        await self._execute("system_reset")

    async def grow(self) -> None:
        """Give the machine the installer's memory again."""
        await self._execute("balloon", value=INSTALLER_MEMORY)

    async def shrink(self) -> None:
        """Wait until the running system has given back the memory that only an installer needs."""
        await self._execute("balloon", value=NODE_MEMORY)
        with trio.move_on_after(SHRINK_SECONDS):
            while (await self._execute("query-balloon"))["actual"] > NODE_MEMORY:  # noqa: ASYNC110
                await trio.sleep(1)
            return
        raise Failed(f"{self.name} has not given its memory back. It has not booted, or lacks virtio_balloon")

    async def save_screen(self, file: Path) -> None:
        await self._execute("screendump", filename=str(file), format="png")

    async def take_snapshot(self) -> None:
        """Save the disks and the boot order of the running machine, in place of the last snapshot."""
        for disk in self._writable_disks:
            with suppress(Failed):  # There is none yet.
                await self._execute("blockdev-snapshot-delete-internal-sync", device=disk, name=SNAPSHOT)
            await self._execute("blockdev-snapshot-internal-sync", device=disk, name=SNAPSHOT)
        shutil.copy(self.directory / VARIABLES, self._saved_variables)

    async def roll_back(self) -> None:
        """Return the machine, which is off, to its snapshot."""
        for disk in self._writable_disks:
            await _qemu_img("snapshot", "-a", SNAPSHOT, self._image(disk))
        shutil.copy(self._saved_variables, self.directory / VARIABLES)
        data_disk.write(self.data_disk)

    async def _execute(self, command: str, **arguments: object) -> Any:
        assert self._monitor is not None, f"{self.name} is off"
        try:
            return await self._monitor.execute(command, **arguments)
        except Failed as error:
            raise Failed(self.failure or f"{self.name}: {error}") from error

    def _command(self, monitor_fd: int) -> list[str]:
        identity = f"manufacturer=provd,product=Trial machine,serial={self.serial},uuid={self.uuid}"
        # An emulated processor spins while it waits for another one that has no core.
        processors = 2 if self.has_kvm or len(os.sched_getaffinity(0)) >= 4 else 1
        disk = "if=none,cache=unsafe,discard=unmap"
        blank = []
        for name in self._writable_disks:
            blank += ["-drive", f"{disk},id={name},format=qcow2,file={quoted(self._image(name))}"]
            blank += ["-device", f"nvme,drive={name},serial={self.serial}-{name.upper()}"]
        return [
            *("qemu-system-x86_64", "-nodefaults", "-machine", "q35", *(KVM if self.has_kvm else EMULATION)),
            *("-smp", str(processors), "-m", f"{INSTALLER_MEMORY // GIB}G", "-smbios", f"type=1,{identity}"),
            *self.common_arguments(),
            *self.uefi_arguments(),
            *("-chardev", f"socket,id=monitor,fd={monitor_fd}", "-mon", "chardev=monitor,mode=control"),
            *("-device", "VGA"),
            # Without a ROM, OVMF uses its own network stack, which needs random numbers.
            *("-device", f"virtio-net-pci,netdev=lan,mac={self.mac},romfile=", "-device", "virtio-rng-pci"),
            # With deflate-on-oom, a shrunk node still reports all its memory, which a rebuild checks.
            *("-device", "virtio-balloon-pci,deflate-on-oom=on,free-page-reporting=on"),
            # The data disk has the first slot, so that taking the first disk is wrong.
            *("-drive", f"{disk},id=data,format=raw,file={quoted(str(self.data_disk))}"),
            *("-device", f"nvme,drive=data,serial={self.serial}-DATA"),
            *blank,
        ]


async def _qemu_img(*words: str) -> None:
    done = await processes.run(["qemu-img", *words])
    if done.returncode != 0:
        raise Failed(done.stderr.strip())
