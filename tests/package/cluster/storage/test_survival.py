"""One rule says where a volume is and whether it survives, for a running node and for its saved settings."""

import pytest
from attrs import evolve

from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.storage.layout import ClusterLayout, Mount, NodeLayout
from provd.cluster.storage.location import backups_in, locate
from provd.cluster.storage.survival import NodeLoss, Survival, survives
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.disks.contents import LVM, RUNNING_SYSTEM, ZFS, Content
from provd.domain.guests.condition import Place
from provd.domain.guests.infrastructure_guests import (
    Correction,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.host_os.config_backup.browse.diff_versions import with_machine
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.proxmox.api.responses import parse
from provd.proxmox.read.cluster.survey_parse import StorageRow
from provd.proxmox.read.guests import StorageDefinition
from provd.proxmox.read.node.machine import Machine
from provd.proxmox.read.placement.migrations import PathRow

YES, NO, UNKNOWN, WITH_GUEST = Survival
DISKS = tuple(Disk(device=f"/dev/sd{letter}", serial=f"SERIAL{letter}") for letter in "abcd")
CONTENTS = {
    "/dev/sda": (RUNNING_SYSTEM, Content(LVM, "pve"), Content(ZFS, "fast"), Content(ZFS, "spanning")),
    "/dev/sdb": (Content("ext4", mount_point="/mnt/data"), Content("ext4", mount_point="/var/lib/vz/dump")),
    "/dev/sdc": (
        Content("xfs", mount_point="/mnt/media"),
        Content(ZFS, "tank"),
        Content(ZFS, "mirror"),
        Content(ZFS, "spanning"),
    ),
    "/dev/sdd": (Content(LVM, "vg"), Content(ZFS, "mirror"), Content("ext4", mount_point="/usr")),
}
MOUNTS = {
    "/": "/dev/mapper/pve-root",
    "/usr": "/dev/sdd2",
    "/mnt/data": "/dev/sdb1",
    "/var/lib/vz/dump": "/dev/sdb2",
    "/tank": "tank",
    "/mnt/ram": "tmpfs",
    "/mnt/bound": "/srv/photos",
    "/mnt/nas": "10.0.0.50:/vms",
    "/mnt/self": "10.0.0.3:/srv/vms",
    "/mnt/loop": "10.0.0.3:/mnt/loop",
    "/mnt/files": "//10.0.0.60/share",
    "/mnt/gluster": "localhost:/gv0",
    "/mnt/media": "/dev/mapper/pve--data-media",
}
STORAGES = {
    name: StorageDefinition(storage=name, **settings)
    for name, settings in {
        "local": {"type": "dir", "path": "/var/lib/vz"},
        "claimed": {"type": "dir", "path": "/srv/claimed", "shared": 1},
        "moved": {"type": "dir", "path": "/var/lib/vz", "content_dirs": "backup=own"},
        "local-lvm": {"type": "lvmthin", "vgname": "pve"},
        "vg": {"type": "lvmthin", "vgname": "vg"},
        **{pool: {"type": "zfspool", "pool": pool} for pool in ("fast", "tank", "mirror", "spanning", "new")},
        "ceph": {"type": "rbd", "shared": 1},
        "nas": {"type": "nfs", "server": "10.0.0.50", "export": "/vms"},
        "own-system": {"type": "nfs", "server": "10.0.0.3", "export": "/srv/vms"},
        "own-tank": {"type": "nfs", "server": "localhost", "export": "/tank/vms"},
        "passed-on": {"type": "nfs", "server": "10.0.0.3", "export": "/mnt/files/vms"},
        "loop": {"type": "nfs", "server": "10.0.0.3", "export": "/mnt/loop"},
        "files": {"type": "nfs", "server": "10.0.0.60", "export": "/vms"},
        "in-guest": {"type": "pbs", "server": "10.0.0.60", "datastore": "main"},
        "vendor": {"type": "of-a-vendor"},
    }.items()
}
SERVERS = InfrastructureGuests(candidates={60: KnownGuest(vmid=60, configured=frozenset({"10.0.0.60"}))})
ADDRESSES = frozenset({"10.0.0.3"})
SYSTEM_DISK = NodeLoss(node="pve3", guests=[60])
LOSSES = (
    SYSTEM_DISK,
    evolve(SYSTEM_DISK, data_disks=frozenset({"/dev/sdc"})),
    evolve(SYSTEM_DISK, is_whole_machine=True),
)


def dead(new_disks=None):
    rows = "".join(f"{point} {source}\n" for point, source in MOUNTS.items())
    settings = with_machine(
        SystemFiles(
            {
                "provd/mounts": Entry.of(rows),
                "etc/fstab": Entry.of("localhost:/gv0 /mnt/gluster glusterfs defaults 0 0"),
            }
        ),
        Machine(Identity(disks=DISKS), CONTENTS),
    )
    return DeadNode(settings, new_disks, ADDRESSES)


def saved(servers=SERVERS):
    return dead().in_cluster("pve3", STORAGES, servers)


def running(servers=SERVERS):
    mounts = {point: Mount(source) for point, source in MOUNTS.items()}
    mounts["/mnt/gluster"] = Mount("localhost:/gv0", "fuse.glusterfs")
    return ClusterLayout(
        storages={name: storage.parsed() for name, storage in STORAGES.items()},
        infrastructure_guests=servers,
        nodes={"pve3": NodeLayout(addresses=ADDRESSES, mounts=mounts, contents=CONTENTS)},
    )


@pytest.mark.parametrize("layout", [running, saved])
@pytest.mark.parametrize(
    ("volumes", "expected"),
    [
        ("local:100/vm-100-disk-0.raw claimed local-lvm fast own-system moved:backup/", [NO, NO, NO]),
        ("/srv /usr/share/data /mnt/ram/a /mnt/self/a /dev/sda4 /dev/pve/own /dev/zvol/fast/a", [NO, NO, NO]),
        ("local:backup/ vg /mnt/data/a /dev/sdb3 /dev/vg/own", [YES, YES, NO]),
        ("tank own-tank /mnt/media/a /tank/a /dev/zvol/tank/a", [YES, NO, NO]),
        ("mirror", [YES, UNKNOWN, NO]),
        ("spanning", [UNKNOWN, NO, NO]),
        ("new vendor loop undefined:vm-100-disk-0 /mnt/bound/a /dev/sdz", [UNKNOWN, UNKNOWN, NO]),
        ("nas ceph /mnt/nas/a /mnt/gluster/a", [YES, YES, YES]),
        ("in-guest passed-on /mnt/files/a", [WITH_GUEST] * 3),
    ],
)
def test_survival_of_the_system_disk_of_one_more_disk_and_of_the_machine(layout, volumes, expected):
    for volume in volumes.split():
        assert [survives(locate(volume, "PVE3", layout()), loss) for loss in LOSSES] == expected, volume


@pytest.mark.parametrize("directories", ["backup=own", {"backup": "own"}])
def test_a_storage_names_its_directories_as_text_or_as_an_object(directories):
    row = {"storage": "local", "type": "dir", "path": "/var/lib/vz", "content_dirs": directories}
    for shape in (StorageRow, StorageDefinition):
        assert parse(shape, row, "a test").parsed().path_of(backups_in("local")) == "/var/lib/vz/own"
    assert parse(PathRow, row, "a test").content_dirs == "backup=own"


@pytest.mark.parametrize("volume", ["local", "local-lvm", "tank", "own-tank", "/srv", "/dev/sda"])
def test_nothing_is_known_to_survive_on_a_node_that_was_never_read(volume):
    layout = DeadNode().in_cluster("pve3", STORAGES, SERVERS)
    assert survives(locate(volume, "pve3", layout), SYSTEM_DISK) is UNKNOWN


@pytest.mark.parametrize(
    ("volume", "expected"),
    [
        ("tank", YES),
        ("own-tank", YES),
        ("own-system", NO),
        ("in-guest", WITH_GUEST),
        ("/mnt/pve/files/a", WITH_GUEST),
    ],
)
def test_another_node_only_loses_what_this_one_serves(volume, expected):
    assert survives(locate(volume, "pve1", saved()), SYSTEM_DISK) is expected


@pytest.mark.parametrize("layout", [running, saved])
def test_the_server_that_the_owner_has_named_does_not_hide_the_disk(layout):
    servers = evolve(
        SERVERS, corrections=(Correction(vmid=60, role=InfrastructureRole.STORAGE, storage="claimed"),)
    )
    location = locate("claimed", "pve3", layout(servers))
    assert [survives(location, loss) for loss in (SYSTEM_DISK, NodeLoss(node="pve3"))] == [WITH_GUEST, NO]


@pytest.mark.parametrize(
    ("volume", "place"),
    [
        (backups_in("local"), Place.DATA_DISK),
        ("tank", Place.MISSING_DISK),
        ("mirror", Place.DATA_DISK),
        ("spanning", Place.UNKNOWN),
        ("/mnt/nas/a", Place.DATA_DISK),
        ("/mnt/unmounted/a", Place.UNKNOWN),
    ],
)
def test_the_place_of_a_volume_if_the_new_machine_lacks_a_disk(volume, place):
    node = dead(new_disks=(DISKS[1], DISKS[3]))
    share = Service(role=InfrastructureRole.STORAGE, host="10.0.0.50", path="/mnt/unmounted", node="pve3")
    layout = node.in_cluster("pve3", STORAGES, InfrastructureGuests(services=(share,)))
    assert node.place_of(locate(volume, "pve3", layout), "pve3") is place
