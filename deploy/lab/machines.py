"""The machines of the lab."""

from attrs import evolve, frozen


@frozen(kw_only=True)
class LabMachine:
    """A machine of the lab. `register` is False for the one that provd has to discover.

    Machines with a `hostname` are cluster nodes from the start.
    """

    mac: str
    ip: str
    server_type: str
    register: bool
    hostname: str | None = None
    memory_fails: bool = False
    """After its first installation."""
    plug: bool = False
    """provd switches it on and off with a smart plug, and the operator leaves it alone."""
    router: str = ""
    """Its gateway and name server. Empty: the first address of its subnet, which pve1 has too."""
    has_updates: bool = False
    """The repositories have newer packages than the installer, so each new system has updates."""


MACHINES = (
    LabMachine(mac="02:00:00:00:00:01", ip="127.77.0.11", server_type="nuc", register=True),
    LabMachine(
        mac="02:00:00:00:00:02", ip="127.77.0.12", server_type="gpu-node", register=True, memory_fails=True
    ),
    LabMachine(mac="02:00:00:00:00:03", ip="127.77.0.13", server_type="nuc", register=False),
    LabMachine(mac="02:00:00:00:00:04", ip="127.77.0.3", server_type="nuc", register=True, hostname="pve3"),
)

ALL_NODES = (
    *(evolve(machine, plug=machine.server_type == "gpu-node") for machine in MACHINES),
    LabMachine(mac="02:00:00:00:00:05", ip="127.77.0.1", server_type="nuc", register=True, hostname="pve1"),
    LabMachine(mac="02:00:00:00:00:06", ip="127.77.0.2", server_type="nuc", register=True, hostname="pve2"),
)
"""A cluster of which every node is a machine that provd can rebuild."""

BARE = tuple(evolve(machine, register=True, hostname=None) for machine in MACHINES)
"""The same machines without a system, for a lab without a cluster."""

NEW = tuple(evolve(machine, register=False) for machine in BARE)
"""The same, and provd knows none of them."""

UNKNOWN = tuple(evolve(node, register=False) for node in ALL_NODES if node.hostname or not node.register)
"""A cluster and one new machine, none of which provd knows."""
