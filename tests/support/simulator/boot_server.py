"""Asks provd's proxy DHCP for a boot loader, and tells provd what its TFTP server would have seen.

The simulator has no network for these protocols, so it calls the functions behind the sockets.
"""

from ipaddress import IPv4Address

from attrs import frozen

from provd.baremetal.pxe.dhcp.packet import NOBODY, DhcpRequest, MessageType
from provd.baremetal.pxe.dhcp.proxy import Arrival, BootLocations, DhcpPort, Ports, ReplyDecision, decide
from provd.config.provisioning import Unknown
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import Mac
from support.simulator.daemon import SimulatedDaemon

UEFI_X64 = 7
LOADER = "ipxe.efi"
ARRIVAL = Arrival(dhcp_port=DhcpPort.DHCP, local=IPv4Address("127.0.0.1"), peer=("0.0.0.0", 68))
LOCATIONS = BootLocations(
    loader_for=lambda firmware, wanted: wanted or LOADER,
    loader_url=lambda address, name: f"http://{address}/{name}",
    script_url=lambda address, mac: f"http://{address}/ipxe/{mac}",
)


@frozen(eq=False)
class SimulatedBootServer:
    """The lab's `BootServer`. A daemon in another process cannot be asked, and always offers a loader."""

    world: object

    async def download_loader(self, mac):
        if (policy := await self._policy()) is None:
            return True
        decision = _ask(policy, mac)
        if not isinstance(decision, ReplyDecision):
            return False
        name = decision.reply.file.decode()
        message = f"downloaded {name} by TFTP"
        policy.on_contact(BootContact(mac=Mac(mac), hop=Hop.LOADER, message=message, loader=name))
        return True

    async def announce_ipxe(self, mac):
        if (policy := await self._policy()) is not None:
            _ask(policy, mac, b"iPXE")

    async def _policy(self):
        """Like each request of a machine, this one waits while the daemon is stopped."""
        if not isinstance(self.world.daemon, SimulatedDaemon):
            return None
        while not self.world.proxy.open.is_set():
            await self.world.proxy.open.wait()
        return self.world.daemon.parts.baremetal.boot_policy


def _ask(policy, mac, *user_classes):
    request = DhcpRequest(
        xid=1,
        secs=0,
        flags=0,
        hops=0,
        ciaddr=NOBODY,
        giaddr=NOBODY,
        mac=Mac(mac),
        chaddr=bytes.fromhex(mac.replace(":", "")).ljust(16, b"\0"),
        message_type=MessageType.DISCOVER,
        architectures=(UEFI_X64,),
        vendor_class=b"PXEClient",
        user_classes=user_classes,
        ipxe_features=frozenset(),
        server_id=None,
        requested_address=None,
        machine_id=b"",
        relay_agent=b"",
        max_size=1472,
    )
    decision = decide(
        request, ARRIVAL, policy_of=policy.policy, directions=LOCATIONS, unknown=Unknown.LOG, ports=Ports()
    )
    policy.on_contact(decision.contact)
    return decision
