"""Gives a simulated cluster the storages and guests of a homelab, and the past in which its copies arose."""

from deploy.lab.cluster.commands import backup_jobs, backups
from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.state import ClusterState, Guest, HaResource, HaRule, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents, transfers
from scenarios.homelabs import data, generator
from scenarios.homelabs.generator import DAY, SERVED, Homelab

ADDRESSES = {
    "router": "127.77.1.254",
    "names": "127.77.1.53",
    "nas": "127.77.1.50",
    "files": "127.77.1.60",
    "keeper": "127.77.1.61",
    "voter": "127.77.1.62",
}
_DEVICES = {"usb0": "host=1a86:7523", "hostpci0": "0000:01:00.0"}
_SECOND_JOB_LAG = 300
_EXPORT = "/srv/share"
_STORAGES = {
    "local": ("dir", "images,rootdir,backup", {}),
    "local-lvm": ("lvmthin", "images,rootdir", {}),
    "local-zfs": ("zfspool", "images,rootdir", {}),
    "local-btrfs": ("btrfs", "images,rootdir", {"path": "/var/lib/pve/local-btrfs"}),
    "ceph": ("rbd", "images,rootdir", {"pool": "guests"}),
    "tank": ("zfspool", "images,rootdir", {}),
    "fast": ("lvmthin", "images,rootdir", {}),
    "dump": ("dir", "backup", {"path": "/tank/dump"}),
    "nas": ("nfs", "images,rootdir,backup", {"server": ADDRESSES["nas"], "export": "/pve"}),
    "files": ("nfs", "images,rootdir,backup", {"server": ADDRESSES["files"], "export": _EXPORT}),
    "pbs": ("pbs", "backup", {"server": ADDRESSES["keeper"], "datastore": "main"}),
}


def storage(name: str) -> Storage:
    kind, content, options = _STORAGES[name]
    return Storage(
        storage=name,
        type=kind,
        content=content,
        shared="server" in options or kind == "rbd",
        options={**options},
    )


def furnish(state: ClusterState, home: Homelab, now: int) -> list[float]:
    """Returns the times at which the guests have written."""
    state.storages = [storage(name) for name in home.storages]
    for listed_storage in state.storages:
        listed_storage.nodes = (
            [] if (nodes := home.storages[listed_storage.storage]) == home.nodes else list(nodes)
        )
        if keeper := home.guest(SERVED.get(listed_storage.storage, "")):
            listed_storage.kept_in = f"{keeper.vmid} {keeper.disks[-1].key}"
    if home.has_umlauts:
        contents.storage_of(state, "nas").options["export"] = "/Öffentlich"
    state.ceph_nodes = list(home.storages.get("ceph", ()))
    guests = {guest: _add_guest(state, guest) for guest in home.guests}
    ages = {
        0,
        *(guest.replica_age for guest in guests),
        *(backup.age for guest in guests for backup in guest.backups),
    }
    ages |= {guest.replica_age + _SECOND_JOB_LAG for guest in guests if guest.second_replica}
    for age in sorted(ages, reverse=True):
        data.work(state, now - age)
        for drawn, guest in guests.items():
            for backup in (backup for backup in drawn.backups if backup.age == age):
                _back_up(state, home, guest, backup, now)
            dated = now - age + home.clock_ahead_on(guest.node)
            if drawn.replica and drawn.replica_age == age:
                _replicate(state, guest, drawn, drawn.replica, dated)
            if drawn.second_replica and drawn.replica_age + _SECOND_JOB_LAG == age:
                _replicate(state, guest, drawn, drawn.second_replica, dated)
    for name, node in home.full:
        contents.storage_of(state, name).free[node] = 1 << 20
    return sorted(now - age for age in ages)


def jobs_of(home: Homelab) -> backup_jobs.Jobs:
    jobs = {}
    for guest in (listed_guest for listed_guest in home.guests if listed_guest.job):
        shelf = guest.backups[0].storage if guest.backups else "nas" if "nas" in home.storages else "local"
        job = {"schedule": "02:00", "vmid": str(guest.vmid), "storage": shelf}
        job["enabled"] = "0" if guest.job == "disabled" else "1"
        if guest.job == "elsewhere":
            job["node"] = next(node for node in home.nodes if node != guest.node)
        jobs[f"backup-{guest.vmid}"] = job
    return jobs


def _add_guest(state: ClusterState, drawn: generator.Guest) -> Guest:
    address = ADDRESSES.get(drawn.name, f"127.77.1.{drawn.vmid}")
    guest = server(drawn.vmid, drawn.name, drawn.node, address, **{drawn.disks[0].key: ""})
    if drawn.is_template:
        guest.template = True
        guest.config["template"] = "1"
    for disk in drawn.disks:
        guest.config[disk.key] = _add_disk(state, guest, disk)
    if drawn.device:
        guest.config[drawn.device] = _DEVICES[drawn.device]
    if drawn.is_protected:
        guest.config["protection"] = "1"
    if not drawn.runs:
        guest.status = "stopped"
        guest.config["onboot"] = "0"
    sid = f"{'ct' if drawn.kind == 'lxc' else 'vm'}:{drawn.vmid}"
    if drawn.ha:
        state.ha_resources.append(HaResource(sid=sid, node=drawn.node))
    if drawn.ha == "restricted":
        nodes = [drawn.node, drawn.replica]
        state.ha_rules.append(HaRule(rule=drawn.name, nodes=nodes, resources=[sid], strict=True))
    state.guests.append(guest)
    return guest


def _add_disk(state: ClusterState, guest: Guest, disk: generator.Disk) -> str:
    """Returns its line in the configuration."""
    mount = f"mp={_EXPORT}" if guest.name == "files" else f"mp=/mnt/{disk.key}"
    if disk.place.startswith("/"):
        return f"{disk.place}/{guest.name}-{disk.key},{mount}"
    volid = contents.free_name(state, guest.node, contents.storage_of(state, disk.place), guest, 1)
    if guest.template:
        volid = volid.replace("vm-1", "base-1").replace("subvol-", "basevol-")
    contents.put(state, guest.node, volid, "", disk.size << 30)
    if disk.key.startswith("unused"):
        return volid
    if disk.key.startswith("mp"):
        return f"{volid},{mount}{',backup=1' if disk.is_backed_up else ''},size={disk.size}G"
    return f"{volid}{'' if disk.is_backed_up else ',backup=0'},size={disk.size}G"


def _back_up(state: ClusterState, home: Homelab, guest: Guest, backup: generator.Backup, now: int) -> None:
    config = dict(guest.config)
    shelf = contents.storage_of(state, backup.storage)
    if backup.lacks:
        config[backup.lacks] = config[backup.lacks].replace(",backup=1", "") + ",backup=0"
    clock = {"zone": home.zone_of(guest.node), "clock_ahead": home.clock_ahead_on(guest.node)}
    volume = backups.add(shelf, guest, now - backup.age, is_compressed=True, **clock)
    shelf.backup_details[volume] |= {"config": config} | ({"modified": now} if backup.was_copied else {})
    contents.realize(state)


def _replicate(state: ClusterState, guest: Guest, drawn: generator.Guest, target: str, at: int) -> None:
    number = int(target != drawn.replica)
    job = ReplicationJob(id=f"{guest.vmid}-{number}", guest=guest.vmid, source=guest.node, target=target)
    job.disable = drawn.replica_age > DAY
    state.replication.append(job)
    transfers.replicate(state, guest, job, at)
    contents.describe(state)
