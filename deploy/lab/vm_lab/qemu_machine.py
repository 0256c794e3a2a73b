"""What all virtual machines of the lab have: a QEMU process, a port of the LAN, a console and firmware."""

import re
import shutil
from pathlib import Path

import trio
from attrs import define

from deploy.lab.vm_guest.qemu import quoted
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.lan import Lan

# Copies of the firmware in the directory of a machine.
CODE = "firmware.fd"
VARIABLES = "firmware-variables.fd"


@define(eq=False, kw_only=True)
class QemuMachine:
    name: str
    mac: str
    uuid: str
    directory: Path
    lan: Lan
    tap: str
    process: trio.Process | None = None

    @property
    def console_file(self) -> Path:
        return self.directory / "console.log"

    @property
    def console(self) -> str:
        """The serial console since the first start, without control characters."""
        text = self.console_file.read_text(errors="replace") if self.console_file.exists() else ""
        return re.sub(r"[\x00-\x09\x0b-\x1f\x7f-\x9f]", "", text)

    async def printed(self, text: str) -> None:
        """Wait until `text` is on the console."""
        while text not in self.console:  # noqa: ASYNC110 - a file that QEMU writes
            await trio.sleep(0.1)

    @property
    def on(self) -> bool:
        return self.process is not None and self.process.poll() is None

    @property
    def log(self) -> Path:
        """The output of QEMU itself, and of its helper programs."""
        return self.directory / "qemu.log"

    async def power_off(self) -> None:
        """Cut the power without a warning."""
        await processes.kill(self.process)

    def copy_firmware(self, code: Path, variables: Path) -> None:
        """Give the machine its own UEFI firmware, unless it has one."""
        for source, name in ((code, CODE), (variables, VARIABLES)):
            if not (self.directory / name).exists():
                shutil.copy(source, self.directory / name)

    def common_arguments(self) -> list[str]:
        """QEMU's arguments for the console, and for the network backend `lan`."""
        return [
            *("-name", self.name),
            *("-display", "none"),
            *("-monitor", "none"),
            *("-chardev", f"file,id=console,path={quoted(str(self.console_file))},append=on"),
            *("-serial", "chardev:console"),
            *("-netdev", f"tap,id=lan,ifname={self.tap},script=no,downscript=no"),
        ]

    def uefi_arguments(self) -> list[str]:
        return [
            *("-drive", f"if=pflash,format=raw,readonly=on,file={quoted(str(self.directory / CODE))}"),
            *("-drive", f"if=pflash,format=raw,file={quoted(str(self.directory / VARIABLES))}"),
            *("-fw_cfg", "name=opt/org.tianocore/IPv6PXESupport,string=n"),
        ]
