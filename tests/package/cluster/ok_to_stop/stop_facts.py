"""Reads the gate's facts from scripted nodes, and runs its conditions."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import SURVEY, cluster
from provd.cluster.ok_to_stop import conditions
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import Credentials, Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import parse_view, view_command
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Guest
from provd.domain.disks.contents import LVM, RUNNING_SYSTEM, ZFS, Content
from provd.domain.guests.migration import Capacity, Migration, Migrations
from provd.domain.operations import Guests
from provd.proxmox.read.cluster.survey_parse import parse_storages
from provd.proxmox.read.guest_config import GuestConfig
from support.fake_root import FakeRoot

DISKS = tuple(Disk(device=f"/dev/sd{letter}", serial=f"SERIAL{letter}") for letter in "abcd")
CONTENTS = {
    "/dev/sda": [RUNNING_SYSTEM, Content(LVM, "pve"), Content(ZFS, "fast"), Content("btrfs", "pair")],
    "/dev/sdb": [Content("ext4", mount_point="/mnt/my data")],
    "/dev/sdc": [Content(ZFS, "tank")],
    "/dev/sdd": [Content(LVM, "vg"), Content("btrfs", mount_point="/mnt/pair")],
}
MOUNTS = {
    "pve3": r"""/ /dev/mapper/pve-root ext4 rw
/mnt/my\x20data /dev/sdb1 ext4 rw
/tank tank zfs rw
/mnt/pair /dev/sdd2 btrfs rw
/mnt/bound /srv/photos fuse rw
/mnt/ram tmpfs tmpfs rw
/mnt/ocfs /dev/sdx1 ocfs2 rw
/mnt/nas nas.lan:/vms nfs4 rw,addr=10.0.0.50
/mnt/self 10.9.0.3:/srv/vms nfs4 rw,addr=10.9.0.3""",
    "pve1": """/ rpool/ROOT/pve-1 zfs rw
/mnt/nas nas.lan:/vms nfs4 rw,addr=10.0.0.50
/mnt/media files:/tank/media nfs4 rw,clientaddr=10.9.0.1,addr=10.9.0.3
/mnt/share //10.0.0.3/share cifs rw""",
}
MAC = "BC:24:11:00:00:60"
STORAGES = {
    "local": {"type": "dir", "path": "/var/lib/vz"},
    "claimed": {"type": "dir", "path": "/var/lib/vz", "shared": 1},
    "data": {"type": "dir", "path": "/mnt/my data"},
    "dir": {"type": "dir", "path": "/mnt/my data"},
    "linked": {"type": "dir", "path": "/mnt/my data/linked"},
    "unmounted": {"type": "dir", "path": "/mnt/usb"},
    "pair": {"type": "btrfs", "path": "/mnt/pair"},
    "ram": {"type": "dir", "path": "/mnt/ram"},
    "ocfs": {"type": "dir", "path": "/mnt/ocfs", "shared": 1},
    "fstab": {"type": "dir", "path": "/mnt/nas", "shared": 1},
    "self": {"type": "dir", "path": "/mnt/self", "shared": 1},
    "tank": {"type": "zfspool", "pool": "tank/vms"},
    "fast": {"type": "zfspool", "pool": "fast"},
    "local-zfs": {"type": "zfspool", "pool": "rpool/data"},
    "local-lvm": {"type": "lvmthin", "vgname": "pve"},
    "lvm-claimed": {"type": "lvm", "vgname": "pve", "shared": 1},
    "vg": {"type": "lvmthin", "vgname": "vg"},
    "san": {"type": "lvm", "vgname": "san", "shared": 1},
    "ceph": {"type": "rbd", "pool": "rbd"},
    "nas": {"type": "nfs", "server": "10.0.0.50", "export": "/vms"},
    "nfs-system": {"type": "nfs", "server": "10.0.0.3", "export": "/srv/vms"},
    "nfs-tank": {"type": "nfs", "server": "10.9.0.3", "export": "/tank/vms"},
    "nfs-name": {"type": "nfs", "server": "files.lan", "export": "/tank/vms"},
    "nfs-v6": {"type": "nfs", "server": "[FD00:0::3]", "export": "/tank/vms"},
    "passed-on": {"type": "nfs", "server": "10.0.0.2", "export": "/mnt/pve/nfs-system/more"},
    "smb": {"type": "cifs", "server": "PVE3.home.arpa", "share": "vms"},
    "lun": {"type": "iscsi", "portal": "10.0.0.3:3260"},
    "on-lun": {"type": "lvm", "vgname": "x", "shared": 1, "base": "lun:0.0.1.scsi-1"},
    "fabric": {"type": "nvmeof", "portals": "10.0.0.60:4420,[fd00::60]"},
    "on-fabric": {"type": "lvm", "vgname": "y", "shared": 1, "base": "fabric:nvme-eui.1"},
    "plugin": {"type": "truenasplugin", "shared": 1},
    "on-plugin": {"type": "lvm", "vgname": "z", "shared": 1, "base": "plugin:1"},
    "vm-by-mac": {"type": "nfs", "server": "10.0.0.60", "export": "/a"},
    "vm-by-address": {"type": "nfs", "server": "10.5.0.60", "export": "/a"},
    "vm-by-name": {"type": "nfs", "server": "truenas.lan", "export": "/a"},
    "routed": {"type": "nfs", "server": "10.7.0.1", "export": "/a"},
    "pbs-system": {"type": "pbs", "server": "10.0.0.3", "datastore": "one", "content": "backup"},
    "pbs-tank": {"type": "pbs", "server": "10.0.0.3", "datastore": "two", "content": "backup"},
}
REBUILD = StopRequest(purpose=Purpose.REBUILD, guests=Guests.RESTART, erases=True, erased_disks=DISKS[:1])
RESTART = StopRequest(purpose=Purpose.RESTART, guests=Guests.RESTART)
REMOVAL = StopRequest(purpose=Purpose.REMOVAL, guests=Guests.MOVE)


def node(directory, name):
    root = FakeRoot(directory / name)
    root.put("etc/pve/corosync.conf", "")
    root.put("run/mounts", MOUNTS[name])
    root.program("findmnt", 'cat "$PROVD_ROOT/run/mounts"')
    own = f"2: a inet 10.9.0.{name[-1]}/24 scope global\n3: b inet6 fd00::{name[-1]}/64"
    seen = (
        f"10.0.0.60 dev vmbr0 lladdr {MAC.lower()} STALE\n10.0.0.50 dev vmbr0 lladdr 00:11:32:00:00:01 STALE"
    )
    root.program("ip", f'case "$1" in neighbour) echo "{seen}";; *) echo "{own}";; esac')
    root.program("getent", '[ "$2" = files.lan ] && echo "10.9.0.3   STREAM files.lan"')
    root.program("testparm", '[ "$3" = vms ] && echo /tank/smb')
    root.put(
        "etc/proxmox-backup/datastore.cfg",
        "datastore: one\n\tpath /backup\n\ndatastore: two\n\tpath /tank/b\n",
    )
    root.program("hostname", f"echo {name}")
    root.put(
        "etc/pve/mapping/directory.cfg",
        "photos\n\tmap node=pve1,path=/tank/photos\n\tmap node=pve3,path=/srv/photos\n\n"
        "kept\n\tmap node=pve30,path=/srv\n\tmap path=/mnt/my data/a,node=pve3\n",
    )
    root.put("mnt/my data/linked/dump/a", "")
    (root.root / "mnt/my data/linked/images").symlink_to(root.root / "var/lib/vz/images")
    (root.root / "var/lib/vz/images/100").mkdir(parents=True)
    (root.root / "var/lib/vz/images/100/linked.raw").symlink_to(root.root / "tank/linked.raw")
    for file in ("dev/ttyUSB0", "srv/photos/a", "tank/photos/a", "mnt/nas/a"):
        root.put(file, "")
    return root


def guest(vmid, *lines, on="pve3", status="running", kind="qemu", name=""):
    return Guest(vmid=vmid, kind=kind, node=on, name=name, status=status), GuestConfig.parse("\t".join(lines))


def disk(storage, vmid=100):
    return f"scsi0: {storage}:{vmid}/vm-{vmid}-disk-0.raw,size=8G"


@pytest.fixture
def read(tmp_path):
    """The facts about a cluster with these guests and the storages that they use. Proxmox VE can move all."""
    roots = {name: node(tmp_path, name) for name in MOUNTS}

    async def read(stop_request, *guests, more=(), fixed=(), backups=(), **survey):
        used = {volume.storage for _, config in guests for volume in config.all_volumes()} | {
            "local",
            *more,
            *backups,
        }
        used |= {name.removeprefix("on-") for name in used}
        rows = [{"storage": name, **STORAGES[name]} for name in used - {""}]
        storages = parse_storages(
            [row | {"content": "backup"} if row["storage"] in backups else row for row in rows], "a test"
        )
        every = tuple(guest for guest, _ in guests)
        moves = [
            Migration(guest=guest, nodes={"pve1"}, obstacle="it is fixed" if guest.vmid in fixed else "")
            for guest in every
            if guest.node == "pve3"
        ]
        facts = StopFacts(
            name="pve3",
            survey=evolve(
                SURVEY,
                **{"cluster": cluster(3), "guests": every, "ha_services": (), "storages": storages, **survey},
            ),
            credentials=Credentials(password=False, token=True, ssh_key=True),
            configs={guest.vmid: config for guest, config in guests},
            migrations=Migrations(each=moves, room={}, capacities={"pve1": Capacity()}),
            machine=Identity(disks=DISKS) if stop_request.erases else None,
            contents=CONTENTS if stop_request.erases else {},
        )
        places = Places(stop_request, facts)
        asked = places.questions(every) + places.server_names_to_resolve()
        views = {name: parse_view(await root.run(view_command(asked)), asked) for name, root in roots.items()}
        return evolve(facts, views=views)

    read.roots = roots
    return read


def blocked(stop_request, facts):
    """The guests that each blocking check names."""
    return {
        check.name: {guest.vmid for guest in check.guests}
        for check in conditions.check(stop_request, facts)
        if check.blocks
    }


def found(stop_request, facts, name):
    return next(check for check in conditions.check(stop_request, facts) if check.name == name)
