"""Fixed and random facts for the plan of a rescue."""

from datetime import timedelta

from attrs import evolve

from package.provisioning.preflight.rebuild_facts import SURVEY, cluster
from provd.cluster.dead_node.lost_storages import Outage
from provd.domain.guests.condition import Backup, GuestCondition, Place, Replica, VolumeCondition
from provd.domain.guests.infrastructure_guests import (
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.domain.guests.migration import Capacity, CpuModel, Migrations
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.recovery.rescue import RescueRequest
from provd.proxmox.read.backups import ListedBackup
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.placement.resources import Offers
from provd.recovery.rescue.decide import decide
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts

NOW = SURVEY.at
NODES = ("pve1", "pve2")
SERVED = {"pbs": 200, "files": 201}
SHARED = frozenset({"nas", *SERVED})
SERVERS = InfrastructureGuests(
    services=tuple(
        Service(role=InfrastructureRole.STORAGE, host=f"10.0.0.{n}", storage=name)
        for name, n in SERVED.items()
    ),
    candidates={n: KnownGuest(vmid=n, configured=frozenset({f"10.0.0.{n}"})) for n in SERVED.values()},
)
LOCAL, ON_NAS, ON_FILES = (f"scsi0: {storage}:a,size=10G" for storage in ("lvm", "nas", "files"))


def guest(vmid, *lines, backup=None, holder="", replica="", synced=0.1, was_off=False, node="pve3", **more):
    """`backup` and `synced` are ages in hours. Copies have only the first disk."""
    config = GuestConfig.parse("\t".join(("memory: 1024", *lines)))
    kind = "lxc" if "rootfs" in config.settings else "qemu"
    stored = StoredGuest(vmid=vmid, kind=kind, node=node, config=config, checksum="")
    places = {"nas": Place.SHARED, "files": Place.UNREACHABLE}
    holds = frozenset({"scsi0", "rootfs"})
    volume = f"{'local' if holder else 'nas'}:backup/{vmid}"
    at = NOW - timedelta(hours=backup or 0)
    remains = GuestCondition(
        vmid=vmid,
        kind=kind,
        node=node,
        is_node_online=node in NODES,
        has_moved=node != "pve3",
        volumes=[
            VolumeCondition(disk.key, disk.name, places.get(disk.storage, Place.SYSTEM_DISK))
            for disk in stored.disks
        ],
        backup=Backup(volume, at, holds) if backup else None,
        replica=Replica(replica, NOW - timedelta(hours=synced), holds) if replica else None,
        **more,
    )
    listed = (
        [ListedBackup(volume=volume, kind=kind, vmid=vmid, at=at, defect="", node=holder)] if backup else []
    )
    found = recovery_of(Outage(SERVERS, SERVED.values()).explain(remains), NOW)
    return AffectedGuest(stored=stored, found=found, backups=listed, was_off=was_off)


def facts(*guests, memory=(8, 8), lvm=100, zfs=100, nas=0, **more):
    """Sizes are in GiB. Only pve2 has vmbr1, a graphics card and a mapped stick."""
    processor = CpuModel(vendor="GenuineIntel", flags=frozenset({"sse4_2", "aes"}))
    one, two = (Capacity(memory=size << 30, processor=processor) for size in memory)
    sizes = {"lvm": lvm, "zfs": zfs, "nas": nas}
    nodes = Migrations(
        each=(),
        room={(node, name): size << 30 for node in NODES for name, size in sizes.items()},
        inactive=frozenset((node, name) for node in NODES for name in SERVED),
        capacities={
            "pve1": one,
            "pve2": evolve(two, interfaces={"vmbr1"}, paths={"/dev/dri/card0", "/dev/ttyUSB0"}),
        },
        shared=SHARED,
    )
    found = RescueFacts(
        node="pve3",
        at=NOW,
        cluster=cluster(3, 3),
        guests=guests,
        storages={
            size: StorageDefinition(storage=size, content="images,rootdir", shared=size in SHARED)
            for size in (*sizes, *SERVED)
        },
        infrastructure_guests=SERVERS,
        offers=Offers(migrations=nodes, cores={"pve1": 4, "pve2": 8}, mappings={("pve2", "usb:stick")}),
    )
    return evolve(found, **more)


def rows(found, *choices, **asked):
    return {guest.vmid: guest for guest in decide(found, RescueRequest(guests=choices, **asked)).guests}


def random_facts(pick):
    guests = [
        guest(
            vmid,
            f"scsi0: {pick(['lvm', 'lvm', 'zfs', 'nas', 'files'])}:a,size={pick([4, 10, 25])}G",
            f"memory: {pick([512, 1024, 4096])}",
            pick(["", "", "usb0: host=1-2", "net0: bridge=vmbr1", "scsi1: zfs:b,size=8G", "scsi1: nas:b"]),
            backup=pick([0, 2, 90]),
            holder=pick(["", "", *NODES]),
            unsearched=pick([[], ["pbs"], ["pbs", "files"]]),
            was_off=pick([False] * 4 + [True]),
            replica=pick(["", "", "", *NODES]),
        )
        for vmid in (*range(100, 107), *SERVED.values())
    ]
    sizes = {name: pick([0, 15, 30, 200]) for name in ("lvm", "zfs", "nas")}
    return facts(
        *guests, memory=(pick([1, 5, 16]), pick([2, 9])), closed=pick([{}, {}, {"pve1": "busy"}]), **sizes
    )
