"""Wrong values of a host, which each form, each command and the API must refuse alike."""

from attrs import frozen

from deploy.lab.machine.machine import Machine
from support.daemon.new_machine import inspect
from support.daemon.world import Json, World

FREE_MAC = "02:00:00:00:01:50"
ROUTES = {"gateway": "127.77.1.254", "dns": "127.77.1.254"}


@frozen
class BadValue:
    values: dict[str, str]
    """By field: hostname, mac, serial, cidr, gateway or dns."""
    field: str
    words: str

    @property
    def body(self) -> Json:
        """The values as the API takes them for an edit."""
        address = {name: self.values[name] for name in ("cidr", "gateway", "dns") if name in self.values}
        others = {name: value for name, value in self.values.items() if name not in address}
        return others | ({"address": address} if address else {})

    @property
    def fits_install(self) -> bool:
        """An installation takes the MAC address and the serial number from its inspection."""
        return self.field not in ("mac", "serial")


BAD_VALUES = (
    BadValue({"hostname": "no_name"}, "hostname", "is not a host name"),
    BadValue({"hostname": "localhost"}, "hostname", "calls itself localhost"),
    BadValue({"hostname": "SPARE"}, "hostname", "machine is called spare"),
    BadValue({"hostname": "pve3"}, "hostname", "machine is called pve3"),
    BadValue({"mac": "ff:ff:ff:ff:ff:ff"}, "mac", "group or null address"),
    BadValue({"mac": "02-00-00-00-01-05"}, "mac", "belongs to the host spare"),
    BadValue({"serial": "Default string"}, "serial", "is a placeholder"),
    BadValue({"serial": "spare-4711"}, "serial", "belongs to the host spare"),
    BadValue({"cidr": "127.77.1.3/24", **ROUTES}, "cidr", "is the address of the node pve3"),
    BadValue({"cidr": "127.77.1.5/24", **ROUTES}, "cidr", "is the address of spare"),
    BadValue({"cidr": "127.0.0.1/8", **ROUTES}, "cidr", "is the address of provd"),
    BadValue({"cidr": "127.77.1.60", **ROUTES}, "cidr", "needs its prefix length"),
    BadValue({"cidr": "127.77.1.0/24", **ROUTES}, "cidr", "first or last address"),
    BadValue({"cidr": "", "gateway": "127.77.1.253", "dns": "127.77.1.253"}, "cidr", "is missing"),
    BadValue(
        {"cidr": "127.77.1.60/24", **ROUTES, "gateway": "127.9.0.1"}, "gateway", "not in the host's network"
    ),
    BadValue({"cidr": "127.77.1.60/24", **ROUTES, "dns": "nowhere"}, "dns", "IPv4 or IPv6 address"),
)


async def inspect_among_others(world: World) -> tuple[Machine, Json]:
    """Starts the node pve3, and registers the host spare. Returns the inspected machine new, and its host."""
    node = world.node_machine(3)
    await world.register_node(node)
    await world.power_on_node(node)
    address = {"cidr": "127.77.1.5/24", **ROUTES}
    await world.register(world.machine(5), hostname="spare", serial="SPARE4711", options={"address": address})
    machine = world.machine(4)
    return machine, await inspect(world, machine)
