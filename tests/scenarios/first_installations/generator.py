"""Draws a first installation: the cluster, the LAN, the machine and the way in."""

from random import Random

from attrs import frozen

DAY = 86400
YEAR = 365 * DAY
ROUTER = "127.77.1.1"
"""The gateway and the DNS server in each lease."""
FORMER = "nuc1"
"""The first name of the server type, which a removed node can have had."""
BY_COMMAND = ("install command", "rebuild command", "file")
BY_API = ("install API", "rebuild API")
CREATE = "cluster create"


@frozen(kw_only=True)
class Draw:
    way: str = "rebuild API"
    nodes: int = 2
    """With four, the last one is off."""
    has_key: bool = True
    repositories: tuple[str, ...] = ("enterprise",)
    """Of the nodes in turn, like the next two."""
    timezones: tuple[str, ...] = ("UTC",)
    dns: tuple[str, ...] = (ROUTER,)
    has_list_files: bool = False
    """Whether the nodes write their sources as Proxmox VE 8 does."""
    second_bridge: str = ""
    """`used` or `idle`: all nodes have vmbr1, with or without a guest. `one`: only pve1, with a guest."""
    former: str = ""
    """What a removed node has left: `guests`, or only its `directory`."""
    takes_former_name: bool = False
    lease_owner: str = ""
    """`guest`, `node` or `host`."""
    clock: int = 0
    """The seconds by which the machine's clock is ahead."""
    chosen_repository: str | None = None


def draw(seed: int) -> Draw:
    random = Random(seed)
    way = random.choice([*BY_COMMAND, *BY_API, CREATE])
    clock = random.choice([0, 0, 90, 3 * DAY, 14 * YEAR, -25 * YEAR])
    chosen = random.choice([None, None, None, "enterprise", "no-subscription"])
    if way == CREATE:
        owner = random.choice(["", "", "host"])
        return Draw(way=way, nodes=0, clock=clock, lease_owner=owner, chosen_repository=chosen)
    nodes = random.choice([1, 2, 3, 4])
    former = random.choice(["", "", "guests", "directory"])
    return Draw(
        way=way,
        nodes=nodes,
        has_key=random.random() < 0.7,
        repositories=random.choice(
            [("enterprise",), *2 * [("no-subscription",)], ("enterprise", "no-subscription")]
        ),
        timezones=random.choice([("UTC",), ("Etc/UTC", "UTC"), ("Europe/Berlin",), ("Asia/Tokyo", "UTC")]),
        dns=random.choice([(ROUTER,), (ROUTER,), ("127.77.1.53",), ("127.77.1.53", "127.77.1.54")]),
        has_list_files=random.random() < 0.3,
        second_bridge=random.choice(["", "used", "used", "idle", "one"]),
        former=former,
        takes_former_name=bool(former) and random.random() < 0.4,
        lease_owner=random.choice(["", "", "", "guest", "host", "node" if nodes == 4 else "guest"]),
        clock=clock,
        chosen_repository=chosen,
    )
