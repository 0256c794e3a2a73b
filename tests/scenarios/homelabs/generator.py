"""Draws a homelab and its bad night from a seed."""

from random import Random

from attrs import evolve, frozen

HOUR = 3600
DAY = 86400
SERVED = {"files": "files", "pbs": "keeper"}
"""The storages that a guest can serve, and the name of that guest."""
ZONES = (
    "Europe/Berlin",
    "America/Los_Angeles",
    "Australia/Lord_Howe",
    "Asia/Kathmandu",
    "Pacific/Kiritimati",
)
"""The first three have daylight saving time."""


@frozen
class Disk:
    key: str
    place: str
    """A storage, or the parent of a bind mount."""
    is_backed_up: bool = True
    size: int = 1
    """In GiB. Half of it is used."""


@frozen
class Backup:
    storage: str
    age: int
    """Seconds."""
    lacks: str = ""
    """The key of a disk that was excluded at that time."""
    was_copied: bool = False
    """Its file has a new modification time."""


@frozen(kw_only=True)
class Guest:
    vmid: int
    name: str
    node: str
    kind: str
    disks: tuple[Disk, ...]
    """It boots from the first. A server keeps what it serves in the last."""
    device: str = ""
    runs: bool = True
    is_protected: bool = False
    backups: tuple[Backup, ...] = ()
    job: str = ""
    """Its backup job is `enabled`, `disabled`, or runs `elsewhere`."""
    replica: str = ""
    """The node that has it."""
    replica_age: int = 0
    """If it is older than a day, its job is disabled."""
    second_replica: str = ""
    """The node that has an older one."""
    is_template: bool = False
    ha: str = ""
    """HA may start it `anywhere`, or is `restricted` to the node with its replica."""


@frozen(kw_only=True)
class Homelab:
    nodes: tuple[str, ...]
    release: str = "pve93"
    vlan: str = ""
    other_ssh_port: bool = False
    qdevice: str = ""
    """It is `outside`, or a `guest`."""
    provd: str = "outside"
    """Or `guest`, or the name of a node."""
    storages: dict[str, tuple[str, ...]]
    """With the nodes that have each."""
    guests: tuple[Guest, ...] = ()
    """A router, name server or backup server that is not among them is outside."""
    victim: str
    failure: str
    prepares: bool = False
    """The owner takes the next steps of the forecast beforehand."""
    prefers_stick: bool = False
    system: str = "ext4"
    """The file system of all nodes."""
    full: tuple[tuple[str, str], ...] = ()
    """Storages, each with a node on which it has almost no room."""
    has_umlauts: bool = False
    """In the name of the NAS's share."""
    is_cluster_of_one: bool = False
    """The owner lets provd make the only node a cluster. Otherwise it stays standalone."""
    zones: tuple[tuple[str, str], ...] = ()
    """The nodes that do not have UTC, each with its time zone."""
    clock_ahead: int = 0
    """The seconds by which the victim's clock was wrong when it made its backups and replicas."""

    def guest(self, name: str) -> Guest | None:
        return next((guest for guest in self.guests if guest.name == name), None)

    def loses(self, name: str) -> bool:
        return any((guest.name, guest.node) == (name, self.victim) for guest in self.guests)

    def zone_of(self, node: str) -> str:
        return dict(self.zones).get(node, "UTC")

    def clock_ahead_on(self, node: str) -> int:
        return self.clock_ahead if node == self.victim else 0

    @property
    def loses_provd(self) -> bool:
        return self.provd == self.victim or self.loses("provd")


class _Dice(Random):
    def chance(self, share: float) -> bool:
        return self.random() < share


def draw(seed: int) -> Homelab:
    dice = _Dice(seed)
    nodes = tuple(f"pve{n + 1}" for n in range(dice.choice([1, 1, 2, 2, 2, 3, 3, 3, 4, 5])))
    victim = dice.choice(nodes)
    home = Homelab(
        nodes=nodes,
        release=dice.choice(["pve84", "pve91", "pve92", "pve93"]),
        vlan=dice.choice(["", "", "", "40"]),
        other_ssh_port=dice.chance(0.25),
        qdevice="" if len(nodes) % 2 else dice.choice(["", "", "outside", "outside", "guest"]),
        provd=dice.choice(["outside", "outside", "guest", dice.choice(nodes)]),
        storages=_storages(dice, nodes, victim),
        victim=victim,
        failure=dice.choice(["system_disk", "machine"]),
        prepares=dice.chance(0.35),
        prefers_stick=dice.chance(0.3),
        is_cluster_of_one=len(nodes) == 1 and _Dice(f"cluster {seed}").chance(0.3),
    )
    servers = {
        "router": dice.chance(0.25),
        "names": dice.chance(0.25),
        "files": "files" in home.storages,
        "keeper": "pbs" in home.storages and dice.chance(0.7),
        "voter": home.qdevice == "guest",
        "provd": home.provd == "guest",
    }
    names = [name for name, exists in servers.items() if exists]
    names += [f"app{n}" for n in range(dice.randint(2, 4))]
    vmids = dice.sample(range(100, 130), len(names))
    guests = tuple(_guest(dice, home, *identity) for identity in zip(vmids, names, strict=True))
    return _with_clocks(_Dice(f"clocks {seed}"), evolve(home, guests=guests))


def _with_clocks(dice: _Dice, home: Homelab) -> Homelab:
    def copied(guest: Guest) -> Guest:
        backups = (evolve(backup, was_copied=dice.chance(0.2)) for backup in guest.backups)
        return evolve(guest, backups=tuple(backups))

    return evolve(
        home,
        zones=tuple((node, dice.choice(ZONES)) for node in home.nodes if dice.chance(0.5)),
        clock_ahead=dice.choice([-3 * HOUR, -600, 1200, 2 * HOUR]) if dice.chance(0.2) else 0,
        guests=tuple(map(copied, home.guests)),
    )


def draw_for_life(seed: int) -> Homelab:
    """Return `draw(seed)` with more replicas and more kinds of storage, and with provd outside."""
    dice = _Dice(f"more {seed}")
    home = draw(seed)
    system = dice.choice(["ext4", "zfs", "zfs", "btrfs"])
    own = {"ext4": "local-lvm", "zfs": "local-zfs", "btrfs": "local-btrfs"}[system]
    storages = {own if name == "local-lvm" else name: nodes for name, nodes in home.storages.items()}
    if home.nodes[2:] and dice.chance(0.25):
        storages["ceph"] = home.nodes
    home = evolve(home, system=system, storages=storages, provd="outside", has_umlauts=dice.chance(0.3))
    return evolve(
        home,
        guests=tuple(_varied(dice, home, guest, own) for guest in home.guests if guest.name != "provd"),
        full=tuple((name, node) for name, nodes in storages.items() for node in nodes if dice.chance(0.07)),
    )


def _varied(dice: _Dice, home: Homelab, guest: Guest, system_storage: str) -> Guest:
    pools = [name for name in ("tank", "local-zfs") if {guest.node} < set(home.storages.get(name, ()))]
    places = {"local-lvm": "ceph" if "ceph" in home.storages and dice.chance(0.6) else system_storage}
    if pools and not guest.replica and dice.chance(0.45):
        places = dict.fromkeys(("local-lvm", *home.storages), pool := dice.choice(pools))
        replica = dice.choice([node for node in home.storages[pool] if node != guest.node])
        guest = evolve(guest, replica=replica, replica_age=dice.randint(60, 900))
    disks = tuple(evolve(disk, place=places.get(disk.place, disk.place)) for disk in guest.disks)
    others = [node for node in home.storages[disks[0].place] if node not in (guest.node, guest.replica)]
    return evolve(
        guest,
        disks=disks,
        second_replica=dice.choice(others) if guest.replica and others and dice.chance(0.6) else "",
        is_template=not guest.runs and dice.chance(0.5),
    )


def _storages(dice: _Dice, nodes: tuple[str, ...], victim: str) -> dict[str, tuple[str, ...]]:
    found = {"local": nodes, "local-lvm": nodes}
    for name, share in (("tank", 0.7), ("fast", 0.25)):
        if dice.chance(share):
            found[name] = tuple(node for node in nodes if node == victim or dice.chance(0.75))
    if "tank" in found and dice.chance(0.4):
        found["dump"] = found["tank"]
    shares = {"nas": 0.65, "pbs": 0.4, "files": 0.3}
    return found | {name: nodes for name, share in shares.items() if dice.chance(share)}


def _guest(dice: _Dice, home: Homelab, vmid: int, name: str) -> Guest:
    node = home.victim if name == "app0" or dice.chance(0.55) else dice.choice(home.nodes)
    kind = dice.choice(["lxc", "qemu"])
    is_app = name.startswith("app")

    def present(*storages: str) -> list[str]:
        return [storage for storage in storages if node in home.storages.get(storage, ())]

    peers = [other for other in home.storages.get("tank", ()) if other != node and present("tank")]
    replica = dice.choice(peers) if peers and dice.chance(0.3) else ""
    ha = ""
    if len(home.nodes) > 1 and dice.chance(0.4 if replica else 0.12):
        ha = "restricted" if replica and dice.chance(0.6) else "anywhere"
    places = present(
        "local", "local-lvm", "local-lvm", "tank", "fast", "nas", *(["files", "files"] if is_app else [])
    )
    if replica:
        places = ["tank"]
    elif ha and present("nas"):
        places = ["nas"]
    disks = [Disk("rootfs" if kind == "lxc" else "scsi0", dice.choice(places))]
    for number in range(dice.choice([0, 1, 1, 2] if is_app else [0, 1])):
        key = f"mp{number}" if kind == "lxc" else f"scsi{number + 1}"
        if kind == "lxc" and not ha and name not in SERVED.values() and dice.chance(0.3):
            disks.append(Disk(key, "/" + dice.choice(["srv", *present("tank", "tank")]), False))
        else:
            disks.append(Disk(key, dice.choice(places), dice.chance(0.65)))
    if is_app and dice.chance(0.08):
        disks.append(Disk("unused0", dice.choice(places), False))
    shelves = present("local", "dump", *["nas", "pbs", "files"] * 2)
    return Guest(
        vmid=vmid,
        name=name,
        node=node,
        kind=kind,
        disks=tuple(disks),
        device=dice.choice(["usb0", "hostpci0"]) if kind == "qemu" and not ha and dice.chance(0.25) else "",
        runs=bool(ha) or not is_app or dice.chance(0.85),
        is_protected=dice.chance(0.1),
        backups=tuple(_backup(dice, shelves, disks) for _ in range(dice.choice([0, 1, 1, 1, 2, 2]))),
        job=dice.choice(["", "enabled", "enabled", "disabled", "elsewhere" if home.nodes[1:] else ""]),
        replica=replica,
        replica_age=dice.randint(60, 900) + 20 * DAY * dice.chance(0.25) if replica else 0,
        ha=ha,
    )


def _backup(dice: _Dice, storages: list[str], disks: list[Disk]) -> Backup:
    age = dice.randint(HOUR, 20 * HOUR) if dice.chance(0.65) else dice.randint(10 * DAY, 90 * DAY)
    optional = [disk.key for disk in disks[1:] if disk.is_backed_up]
    return Backup(dice.choice(storages), age, dice.choice(optional) if optional and dice.chance(0.3) else "")
