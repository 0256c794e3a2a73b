"""Simulates firmware with iPXE: follows its boot order, requests a boot script and runs it."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Protocol
from urllib.parse import quote

from attrs import frozen

from deploy.lab.machine.boot.ipxe import Boots, FetchFailed, run_script
from deploy.lab.machine.errors import InstallerRefused
from deploy.lab.machine.hardware import Hardware
from deploy.lab.machine.requests import request

IPXE = "1.21.1+git20250501.dad20602+dfsg-1"
"""The version in Debian 13."""

_DOWNLOAD_AT_MOST = 4 << 30

# The numbers of the boot entries.
NETWORK = "0001"
DISK = "0002"


class BootServer(Protocol):
    """provd's proxy DHCP and TFTP, which the lab has no network for."""

    async def download_loader(self, mac: str) -> bool:
        """Ask for a boot loader as the firmware does, and return whether provd has sent one."""

    async def announce_ipxe(self, mac: str) -> None:
        """Ask for the address of the script, as iPXE does when it has started."""


@frozen
class BootOrder:
    """The UEFI variables, as files. The program `efibootmgr` of the installed system uses them too."""

    directory: Path

    def set_up(self, mac: str) -> None:
        """A new machine has network boot first."""
        if not self.directory.exists():
            self.directory.mkdir()
            self.put_first(NETWORK)
        (self.directory / "entries").write_text(
            f"Boot{NETWORK}* UEFI PXEv4\tPciRoot(0x0)/MAC({mac.replace(':', '')},1)/IPv4(0.0.0.0,0,DHCP)\n"
            f"Boot{DISK}* proxmox\tHD(2,GPT,5c4cf4a0-0c1a-4cf3-9f4f-0d2f0a3a4b5c,0x800,0x200000)\n"
        )

    @property
    def first(self) -> str:
        return (self.directory / "BootOrder").read_text().partition(",")[0]

    @property
    def network_entries(self) -> list[int]:
        """Return the numbers of the PXE boot entries, as the live system and the relay report them."""
        return [int(NETWORK, 16)] if self.first == NETWORK else []

    def put_first(self, entry: str) -> None:
        (self.directory / "BootOrder").write_text(f"{entry},{DISK if entry == NETWORK else NETWORK}")

    def choose_network_once(self) -> None:
        """Select PXE boot for the next start only, like an operator in the boot menu."""
        (self.directory / "BootNext").write_text(NETWORK)

    def take_next(self) -> str:
        """The entry for this start."""
        once = self.directory / "BootNext"
        entry = once.read_text() if once.exists() else self.first
        once.unlink(missing_ok=True)
        return entry


async def network_boot(
    public_url: str, mac: str, hardware: Hardware, ip: str, say: Callable[[str], None]
) -> Boots | None:
    """The result of the boot script at `/ipxe/{mac}?serial=…`. None for the local disk."""
    serial = quote(hardware.system.get("serial", ""), safe="")
    product = quote(hardware.system.get("name", ""), safe="")
    url = f"{public_url}/ipxe/{mac.replace(':', '-')}?serial={serial}&product={product}"
    fetch = partial(_fetch, ip)
    try:
        script = (await fetch(url)).decode("utf-8", "replace")
    except FetchFailed as failure:
        say(f"iPXE: {url}: {failure}; booting from the local disk")
        return None
    settings = {
        **dict.fromkeys(("mac", "net0/mac", "netX/mac"), mac),
        **dict.fromkeys(("ip", "net0/ip"), ip),
        "platform": "efi",
        "buildarch": "x86_64",
        "version": IPXE,
        "uuid": hardware.system.get("uuid", ""),
        "serial": hardware.system.get("serial", ""),
        "product": hardware.system.get("name", ""),
    }
    run = await run_script(script, base=url, settings=settings, fetch=fetch)
    for line in run.echoed:
        say(f"iPXE: {line}")
    if isinstance(run.outcome, Boots):
        return run.outcome
    say(f"iPXE: {run.outcome.reason}; boots its own disk")
    return None


async def _fetch(ip: str, url: str) -> bytes:
    try:
        reply = await request(
            "GET", url, source_ip=ip, headers={"user-agent": f"iPXE/{IPXE}"}, at_most=_DOWNLOAD_AT_MOST
        )
    except InstallerRefused as failure:
        raise FetchFailed(str(failure)) from failure
    if reply.status != 200:
        raise FetchFailed(f"status {reply.status}")
    return reply.body
