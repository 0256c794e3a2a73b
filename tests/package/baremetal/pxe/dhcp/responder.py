"""provd's proxy-DHCP server as a program for a network namespace. Every machine boots the installer.

It prints one JSON document per line: its address, then each reported contact.
"""

import argparse
import json
from collections import Counter
from ipaddress import IPv4Network

import trio
from attrs import frozen

from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.proxy import BootLocations, Ports
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.dhcp.server import serve
from provd.baremetal.pxe.neighbours import Neighbours
from provd.config.provisioning import Unknown
from provd.domain.baremetal.machine_contacts import BootContact
from provd.domain.hosts import Mac
from provd.domain.lifecycle import Boots

INSTALL = Policy(boots=Boots.INSTALLER)
DIRECTIONS = BootLocations(
    loader_for=lambda firmware, wanted: wanted or f"{firmware.architecture}.efi",
    loader_url=lambda address, name: f"http://{address}:8081/loaders/{name}",
    script_url=lambda address, mac: f"http://{address}:8080/ipxe/{str(mac).replace(':', '-')}",
)


def say(**fields: str) -> None:
    print(json.dumps(fields), flush=True)


@frozen
class InstallerPolicy:
    quiet: bool

    def policy(self, mac: Mac) -> Policy:
        return INSTALL

    def on_contact(self, contact: BootContact) -> None:
        if not self.quiet:
            say(mac=str(contact.mac), hop=contact.hop, message=contact.message)


class NoRecorder:
    def record(self, mac: Mac, *, source: tuple[str, int], target: tuple[str, int], payload: bytes) -> None:
        pass


async def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--interface", required=True)
    parser.add_argument("--subnet", type=IPv4Network, required=True)
    parser.add_argument("--quiet", action="store_true", help="say nothing of contacts")
    arguments = parser.parse_args()
    async with trio.open_nursery() as nursery:
        start = nursery.start
        post, sharing = await start(serve_here, arguments.interface, arguments.subnet, arguments.quiet)
        say(address=str(post.address), sharing=sharing.name)


async def serve_here(
    interface: str, subnet: IPv4Network, quiet: bool, task_status: trio.TaskStatus[object]
) -> None:
    await serve(
        InstallerPolicy(quiet),
        interface=interface,
        subnet=subnet,
        directions=DIRECTIONS,
        unknown=Unknown.LOG,
        neighbours=Neighbours(),
        recorder=NoRecorder(),
        replies=Counter(),
        ports=Ports(),
        reservation=PortReservation(None),
        task_status=task_status,
    )


if __name__ == "__main__":
    trio.run(main)
