"""`python -m deploy.lab.vm_lab.capture DIRECTORY`: captures network boots of real firmware as pcap files.

One boot per type of firmware, up to the iPXE script, captured by provd. DATA and ACK packets of TFTP are left
out. Created the files `netboot/pcaps/provd_*` in the tests.
"""

import argparse
import secrets
import struct
from collections.abc import Callable, Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import trio
from attrs import frozen

from deploy.lab.vm_guest.packages import default_cache, newer_ipxe
from deploy.lab.vm_lab.daemon import Json
from deploy.lab.vm_lab.machine import Firmware
from deploy.lab.vm_lab.vm_lab import open_vm_lab
from provd.domain.activity import Event
from provd.domain.lifecycle import Boots

TIMEOUT = 5 * 60.0
"""Seconds for one boot."""
FILE_HEADER = 24
RECORD_HEADER = struct.Struct("<IIII")
# The offset in a record, which is a plain IP packet without options.
UDP_AT = 20
PAYLOAD_AT = 28

DHCP_PORTS = frozenset({67, 68, 4011})
DATA = 3
ACK = 4


@frozen
class Boot:
    firmware: Firmware
    newer: bool = False
    """Use Debian 13's iPXE builds instead of this computer's."""
    discovery: str = "offer"
    """The host's option `discovery`."""


BOOTS = {
    "provd_uefi": Boot(Firmware.UEFI),
    "provd_uefi_newer": Boot(Firmware.UEFI, newer=True),
    "provd_uefi_4011": Boot(Firmware.UEFI, newer=True, discovery="boot-server"),
    "provd_uefi_http": Boot(Firmware.UEFI_HTTP, newer=True),
    "provd_bios": Boot(Firmware.BIOS),
    "provd_arm64": Boot(Firmware.ARM64, newer=True),
}


async def capture(boot: Boot, directory: Path, port: int) -> bytes:
    def configure(document: Json) -> None:
        if boot.newer:
            document["pxe"]["loader_dir"] = str(newer_ipxe(default_cache()))

    token = f"provd_{secrets.token_urlsafe(32)}"
    async with open_vm_lab(directory, port=port, token=token, configure=configure) as vm_lab:
        await vm_lab.import_stand_in()
        await vm_lab.start_provd()
        machine = vm_lab.add_machine(boot.firmware)
        host = await vm_lab.register(machine, options={"discovery": boot.discovery, "loader": "snponly.efi"})
        await vm_lab.rebuild(host)
        await machine.power_on()
        await vm_lab.reported(host, Event.HOST_SCRIPT_FETCHED, Boots.INSTALLER)
        answer = await vm_lab.client.get(f"/api/hosts/{host['id']}/packets.pcap")
        return answer.raise_for_status().content


def trimmed(pcap: bytes, wanted: Callable[[bytes], bool]) -> bytes:
    """The capture with the selected records only."""
    return pcap[:FILE_HEADER] + b"".join(record for record in records(pcap) if wanted(record[16:]))


def records(pcap: bytes) -> Iterator[bytes]:
    at = FILE_HEADER
    while at < len(pcap):
        end = at + RECORD_HEADER.size + RECORD_HEADER.unpack_from(pcap, at)[2]
        yield pcap[at:end]
        at = end


def tells_something(packet: bytes) -> bool:
    """Whether it is DHCP, or a request, OACK or error of TFTP."""
    if DHCP_PORTS & set(struct.unpack_from("!HH", packet, UDP_AT)):
        return True
    return struct.unpack_from("!H", packet, PAYLOAD_AT)[0] not in (DATA, ACK)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m deploy.lab.vm_lab.capture", description=__doc__)
    parser.add_argument("directory", type=Path, help="directory for the captures")
    parser.add_argument("--only", choices=BOOTS, help="firmware type; default: all")
    parser.add_argument("--port", type=int, default=8088, help="port of provd on 127.0.0.1")
    options = parser.parse_args()
    for name in [options.only] if options.only else BOOTS:
        with TemporaryDirectory() as scratch:

            async def bounded(boot: Boot = BOOTS[name], scratch: str = scratch) -> bytes:
                with trio.fail_after(TIMEOUT):
                    return await capture(boot, Path(scratch), options.port)

            pcap = trimmed(trio.run(bounded), tells_something)
        (options.directory / f"{name}.pcap").write_bytes(pcap)
        print(f"{name}: {len(list(records(pcap)))} packets, {len(pcap)} bytes", flush=True)


if __name__ == "__main__":
    main()
