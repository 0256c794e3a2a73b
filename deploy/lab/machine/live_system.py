"""Simulates the tasks of provd's live system (provd/baremetal/live_system/guest/tasks)."""

import json
import re
import shlex
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from uuid import uuid4

import trio
from attrs import frozen

from deploy.lab.machine.boot.ipxe import Boots, Image
from deploy.lab.machine.errors import InstallerRefused
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.hardware import Disk, Hardware
from deploy.lab.machine.reports import system_information
from deploy.lab.machine.requests import request
from deploy.lab.machine.signatures import Volume

_SETTINGS = re.compile(rb"070701[0-9A-Fa-f]{48}([0-9A-Fa-f]{8})[0-9A-Fa-f]{48}provd/settings\0")
_PAUSE = 0.05
_LONGEST_PAUSE = 1.0
_DOWNLOADS = 5


class Refused(Exception):
    """provd has nothing for this machine."""


def find_settings(boots: Boots) -> Mapping[str, str] | None:
    """The shell variables in the initrd. None: provd added nothing. Without `task`: only the relay."""
    for image in boots.initrds:
        if (found := _SETTINGS.search(image.content)) is not None:
            start = found.start() + (found.end() - found.start() + 3) // 4 * 4
            text = image.content[start : start + int(found[1], 16)].decode()
            return dict(word.split("=", 1) for word in shlex.split(text))
    return None


@frozen(kw_only=True)
class LiveSystem:
    settings: Mapping[str, str]
    hardware: Hardware
    network_entries: list[int]
    release: str
    source_ip: str
    faults: Faults
    say: Callable[[str], None]
    erase: Callable[[Disk], None]
    volumes: Callable[[Disk], list[Volume]]
    root_pool: Callable[[Disk], list[str]]
    moment: Callable[[float], Awaitable[None]]
    """Waits for a visible step with this weight."""

    async def run_wipe(self) -> None:
        """Ask what to erase, and erase it. Raises `Refused`."""
        names = await self._ask_disks("disks", "erase")
        states = dict.fromkeys(names, "waiting 0")
        for disk in self.hardware.disks:
            if disk.name not in names:
                continue
            self.say(f"erases {disk.device}")
            for percent in (10, 30, 50, 70, 90):
                states[disk.name] = f"erasing {percent} overwrite"
                await self._report(states)
                await self.moment(1)
            while self.faults.disk_stalls:
                await trio.sleep(_PAUSE)
                await self._report(states)
            if disk.slot == self.faults.broken_disk:
                states[disk.name] = "failed 100 overwrite: 3 write errors"
            else:
                self.erase(disk)
                states[disk.name] = "erased 100 overwrite"
            await self._report(states)

    async def run_inspection(self) -> None:
        """Report the machine until provd lets it boot again. Raises `Refused`."""
        await self._ask_disks("hardware", "boot")

    async def inspect(self, *, read_only: bool = False) -> Sequence[str]:
        """Returns the devices that the installer will erase, once provd knows them. Raises `Refused`."""
        return await self._ask_disks("inspection", "install", read_only=read_only)

    async def run_test(self, disks: Sequence[str]) -> bool:
        """Test disks and memory. Returns whether the machine can be installed. Raises `Refused`."""
        for disk in disks:
            await self._post("progress", f"testing the disk {disk}")
            await self.moment(2)
        minutes = int(self.settings["seconds"]) // 60
        await self._post(
            "progress", f"testing {self.hardware.memory >> 20} MiB of memory: 0 of {minutes} min"
        )
        await self.moment(4)
        if self.faults.defective_memory:
            await self._post("failed", "the memory is defective: FAILURE: 0x10 != 0x00 at offset 0x00000400")
            return False
        await self._post("progress", "memory and disks passed their tests")
        return True

    async def download_iso(self) -> Image | None:
        """Download the ISO as a file in the initial file system, like iPXE.

        Returns None if every attempt fails. Raises `Refused`.
        """
        for _ in range(_DOWNLOADS):
            with suppress(InstallerRefused):
                reply = await request("GET", self.settings["iso"], source_ip=self.source_ip, at_most=4 << 30)
                if len(reply.body) == int(self.settings["size"]):
                    return Image(url=self.settings["iso"], arguments="proxmox.iso", content=reply.body)
            await trio.sleep(_PAUSE)
        await self._post("gave-up", "the live system cannot download the installer")
        return None

    async def _ask_disks(self, kind: str, verb: str, **more: bool) -> Sequence[str]:
        boot = str(uuid4())
        pause = _PAUSE
        while True:
            order = await self._post(kind, json.dumps({**self._describe(kind, boot), **more}))
            if order.startswith(verb):
                return order.split()[1:]
            for disk in self.hardware.disks:
                if order.startswith("erase") and disk.device in order.split():
                    self.say(f"erases {disk.device}")
                    self.erase(disk)
            await trio.sleep(pause)
            pause = min(2 * pause, _LONGEST_PAUSE)

    def _describe(self, kind: str, boot: str) -> Mapping[str, object]:
        known = system_information(self.hardware, self.release)
        body = {
            "boot": boot,
            "bios": not self.hardware.uefi,
            "dmi": known["dmi"],
            "network_interfaces": [
                {"link": f"eth{number}", "mac": nic.mac, "driver": nic.driver, "carrier": nic.wired}
                | ({"volatile": True} if nic.is_volatile else {})
                for number, nic in enumerate(self.hardware.nics)
            ],
            "network_entries": self.network_entries,
            "firmware": " ".join(self.hardware.bios.values()),
            "processor": self.hardware.cpu_model,
            "memory_mib": (self.hardware.memory * 63 // 64) >> 20,
            "gpus": "".join(
                f"{gpu.address}/0x{gpu.pci_class}/0x{gpu.id.replace(':', '/0x')}/ "
                for gpu in self.hardware.gpus
            )
            + "end",
            "disks": [
                {
                    "device": disk.device,
                    "model": disk.model,
                    "serial": disk.serial,
                    "wwid": (disk.wwn or "").replace("0x", "naa."),
                    "size": disk.size,
                    "usb": disk.usb,
                    "vendor": "ATA" if disk.udev.get("ID_BUS") == "ata" else "",
                    "rotational": disk.rotational,
                    "volumes": self.volumes(disk),
                    "root_pool": self.root_pool(disk),
                }
                for disk in self.hardware.disks
                if disk.live_driver
            ],
        }
        if kind in ("hardware", "inspection"):
            lease = self.hardware.lease
            body["lease"] = {"cidr": lease.cidr, "gateway": lease.gateway, "dns": lease.dns}
        return body

    async def _report(self, states: Mapping[str, str]) -> None:
        await self._post("erasing", "\n".join(f"{name} {state}" for name, state in states.items()))

    async def _post(self, kind: str, body: str) -> str:
        """Repeated until provd answers."""
        while True:
            try:
                reply = await request(
                    "POST",
                    f"{self.settings['url']}/{kind}",
                    source_ip=self.source_ip,
                    body=body.encode(),
                    headers={"authorization": f"Bearer {self.settings['token']}"},
                    at_most=4096,
                )
            except InstallerRefused:
                reply = None
            if reply is not None and reply.status == 404:
                raise Refused
            if reply is not None and reply.status == 200:
                return reply.text
            await trio.sleep(_PAUSE)
