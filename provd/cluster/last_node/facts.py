"""A replacement when no node of the cluster is left: the saved /etc/pve, and whether the others are off."""

from collections.abc import Collection, Iterator, Sequence
from datetime import datetime

from attrs import evolve, frozen

from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.lost_storages import Outage, known_servers
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.storage.location import backups_in, locate
from provd.domain.baremetal.power import PowerState
from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ProfileFailed, StoreError, StoreUnavailable
from provd.domain.guests.condition import GONE, GuestCondition, Place, VolumeCondition
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption, recovery_of
from provd.domain.hosts import Host
from provd.domain.recovery.last_node import Revival
from provd.domain.text.channels import use_option
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration, listed
from provd.host_os.config_backup.etc_pve.prepare import CLUSTER_ID, HA, REPLICATION, STORAGE, ClusterFiles
from provd.host_os.config_backup.etc_pve.save import cluster_part
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.proxmox.read.guest_config import Volume, is_runtime_path, is_true
from provd.proxmox.read.guests import StoredGuest
from provd.store import hosts
from provd.store.database import Db
from provd.store.host_os import config_backup

NAME = "last node"
NEW_ID = "The cluster gets a new ID, because Proxmox VE lets nobody write the old one."


@frozen(kw_only=True)
class LastNode:
    """The facts for restoring a cluster on one node: its saved /etc/pve, and which other nodes are on."""

    files: ClusterFiles
    saved_at: datetime
    """When those files were last known to be current."""
    revival: Revival
    running: Sequence[str]
    """The other nodes that answer."""
    powered: Sequence[str]
    """The other nodes that a power driver reports as on."""
    passed_over: str = ""
    """Why the newest configuration is not used, as a sentence."""
    newer: ClusterFiles | None = None
    """The newest configuration, if the owner has chosen an older one."""


async def read_last_node(
    old_system: SystemReader, machines: OldMachines, host: Host, wanted: int | None
) -> LastNode | None:
    """Choose the saved /etc/pve from which the host restores its cluster, and probe the other nodes.

    It is that of the configuration backup `wanted`, else the newest of any node that lists the host. Returns
    None if none can be read.
    """
    read = old_system.store.read
    passed_over = ""
    for saved_at, backup in read(lambda db: _candidates(db, wanted)):
        files = await open_cluster_files(old_system, backup)
        if files is None or host.hostname not in map(str.lower, files.nodes):
            passed_over = passed_over or _why_not(backup, files, host)
            continue
        known = {other.hostname: other for other in read(hosts.everyone)}
        others = [
            known[name] for name in map(str.lower, files.nodes) if name in known.keys() - {host.hostname}
        ]
        addresses = {other.hostname: str(other.ip) for other in others if other.ip is not None}
        addresses |= {node.name.lower(): node.address for node in old_system.connection.remembered()}
        addresses.pop(host.hostname, None)
        # The files can be from before the owner has created or dissolved a cluster of one.
        is_standalone = old_system.connection.is_standalone and len(files.nodes) == 1
        cluster = "" if is_standalone else files.name or old_system.connection.cluster_name
        return LastNode(
            files=files,
            saved_at=saved_at,
            revival=Revival(cluster=cluster, config_backup_id=backup.id, others=addresses),
            running=await machines.running(addresses),
            powered=[
                other.hostname for other in others if (await machines.power_of(other))[0] is PowerState.ON
            ],
            passed_over=passed_over,
            newer=await _newer_files(old_system, backup) if backup.id == wanted else None,
        )
    return None


async def _newer_files(old_system: SystemReader, chosen: ConfigBackup) -> ClusterFiles | None:
    """Return the newest readable /etc/pve that is newer than the `chosen` backup, or None."""
    for _, backup in old_system.store.read(lambda db: _candidates(db, None)):
        if backup.id == chosen.id:
            break
        if (files := await open_cluster_files(old_system, backup)) is not None:
            return files
    return None


def _dropped(chosen: ClusterFiles, newer: ClusterFiles) -> Iterator[str]:
    """Yield the guests, disks and storages that only the newer configuration has in their present place."""
    old_guests = {guest.vmid: guest for guest in chosen.guests}
    for guest in newer.guests:
        label = f"{'CT' if guest.kind == 'lxc' else 'VM'} {guest.vmid}"
        label += f" ({guest.name})" if guest.name else ""
        old = old_guests.get(guest.vmid)
        if old is None or old.kind != guest.kind or old.config.is_of(guest.config) is False:
            yield label
        elif old.node != guest.node:
            yield f"the move of {label} to {guest.node}"
        else:
            old_disks = {disk.name for disk in old.disks}
            yield from (f"{disk.name} of {label}" for disk in guest.disks if disk.name not in old_disks)
    yield from (f"the storage {name}" for name in sorted(newer.storages.keys() - chosen.storages.keys()))


def _why_not(backup: ConfigBackup, files: ClusterFiles | None, host: Host) -> str:
    """Return why a newer configuration backup is not used: it is unreadable or lacks the host."""
    if files is None:
        return f"The newer configuration backup {backup.id} has none that can be read."
    return f"A newer one is of a cluster without {host.hostname}: replace {listed(files.nodes)} first."


async def open_cluster_files(old_system: SystemReader, backup: ConfigBackup) -> ClusterFiles | None:
    """Return the /etc/pve in a configuration backup, or None if it has none that can be read."""
    try:
        files = cluster_part(await old_system.backup_files.open(backup))
    except StoreUnavailable:
        raise
    except StoreError, ProfileFailed:
        return None
    if files is None:
        return None
    return ClusterFiles(files, old_system.store.read(lambda db: config_backup.saved_by(db, backup.id)))


def _candidates(db: Db, wanted: int | None) -> list[tuple[datetime, ConfigBackup]]:
    """Return the regular configuration backups of all hosts with dates: `wanted` first, then the newest.

    Those of a half-restored cluster come last. A host's newest backup counts from when it was last confirmed.
    """
    backups = []
    for host in hosts.everyone(db):
        backups += [
            (at, backup) for at, backup in config_backup.dated_history(db, host.id) if backup.is_regular
        ]

    def preference(dated: tuple[datetime, ConfigBackup]) -> tuple[bool, bool, datetime, int]:
        """Return the sort key of a dated backup. The highest is the best."""
        at, backup = dated
        return backup.id == wanted, not backup.facts.half_revived, at, backup.id

    backups.sort(key=preference, reverse=True)
    return backups


def still_running(names: Collection[str]) -> Check:
    """Return the check that forbids restoring the cluster, because these nodes still answer.

    The operation probes them again before it installs, and before it writes the configuration.
    """
    return impossible(
        NAME,
        f"These nodes still answer: {listed(sorted(names))}. provd never writes a saved configuration "
        "beside a living cluster.",
        advice="Run `provd cluster check`, and repair provd's access. If they are dead, switch them off.",
    )


def check_others_off(last: LastNode, name: str, *, is_confirmed: bool) -> Check:
    """Return the check that all other nodes are off, so that `name` may restore the cluster alone.

    `is_confirmed` says that the owner has confirmed that.
    """
    if last.running:
        return still_running(last.running)
    nodes = {node: node for node in last.revival.others} | {node.lower(): node for node in last.files.nodes}
    others = [nodes[node] for node in sorted(nodes.keys() - {name})]
    cluster = last.revival.cluster
    if not is_confirmed:
        danger = (
            f" If {listed(others)} still ran, two clusters would write to the same disks." if others else ""
        )
        confirm = use_option(
            "--all-nodes-are-off", '"all_nodes_are_off": true', "All old nodes are off, and stay off"
        )
        return impossible(
            NAME,
            f"No node of {cluster} answers, so {name} would come back as its only node.{danger}"
            if cluster
            else f"{name} does not answer, so it would come back with its saved configuration.",
            advice=f"Make sure that all old nodes are off, and stay off. Then {confirm}.",
        )
    if last.powered:
        advice = "Switch it off. Override this check only if it has no old system any more."
        return blocked(NAME, f"A power driver reports that {listed(last.powered)} is on.", advice=advice)
    if others:
        message = f"{name} comes back as the only node of {cluster}. Replace {listed(others)} afterwards."
        return warning(NAME, message, advice="Never start their old systems again on this network.")
    return ok(NAME, f"You have confirmed that {f'the only node of {cluster}' if cluster else name} is off.")


def check_saved_configuration(last: LastNode, at: datetime) -> Check:
    """Return the check that says how old the restored cluster configuration is.

    It blocks if a newer one was passed over or has more, and warns if HA, jobs or storages stay disabled.
    """
    who = "The cluster" if last.revival.cluster else "The node"
    old = duration(max(0, (at - last.saved_at).total_seconds()))
    message = f"{who} gets its configuration of {old} ago: guests, storages, users, jobs and firewall."
    if CLUSTER_ID in last.files.files:
        message += f" {NEW_ID}"
    if last.passed_over:
        advice = "If you override this check, all later changes are lost, such as new guests."
        return blocked("cluster configuration", f"{message} {last.passed_over}", advice=advice)
    if last.newer is not None and (dropped := ", ".join(map(one_line, _dropped(last.files, last.newer)))):
        advice = (
            "Use the newest configuration backup, and get older files afterwards: "
            "see `provd manual saved-files`. "
            "If you override this check, all later changes of the configuration are lost."
        )
        return blocked(
            "cluster configuration", f"{message} Unlike the newest, it lacks {dropped}.", advice=advice
        )
    if held := " ".join(held_back(last.files)):
        return warning("cluster configuration", f"{message} {held}", advice="The host's page reminds you.")
    return ok("cluster configuration", message, f"from configuration backup {last.revival.config_backup_id}")


def held_back(files: ClusterFiles) -> Iterator[str]:
    """Yield a sentence for each thing that the restore leaves off: HA, replication, Ceph and QDevice."""
    if services := files.held(HA):
        yield (
            f"HA ignores {listed(services, 20)}. With three votes in the cluster, give each its state "
            "again: `ha-manager set SERVICE --state STATE`."
        )
    if jobs := files.held(REPLICATION):
        yield f"Replication would overwrite replicas, so these jobs are disabled: {listed(jobs, 20)}."
    if storages := files.held(STORAGE):
        yield f"provd does not bring Ceph back, and disables {listed(storages, 20)}. Keep its disks."
    if files.has_qdevice:
        yield "The cluster has no QDevice until you run `pvecm qdevice setup ADDRESS`."
        yield "That needs an even number of nodes, all online."


def saved_recoveries(
    files: ClusterFiles,
    node: str,
    dead: DeadNode,
    at: datetime,
    record: InfrastructureGuests,
) -> list[GuestRecovery]:
    """Return the recovery option of each guest of a dead node, judged only by the saved configuration.

    No node is left that could search for disks or backups.
    """
    storages = files.storages
    own = [guest for guest in files.guests if guest.node.lower() == node.lower()]
    servers = known_servers(record, own, storages.values(), node, dead.settings)
    layout = dead.in_cluster(node, storages, servers)
    outage = Outage(servers, {guest.vmid for guest in own}, layout)

    def place_of(volume: str) -> Place:
        """Return where a volume of the dead node is, such as on its system disk."""
        return dead.place_of(locate(volume, node, layout), node)

    with_backups = [
        storage.storage
        for storage in storages.values()
        if "backup" in storage.content.split(",")
        and (storage.is_shared or place_of(backups_in(storage.storage)) is not Place.SYSTEM_DISK)
    ]
    unsearched = with_backups or (["the other nodes"] if len(files.nodes) > 1 else [])

    needs_guests = with_backups and all(outage.why_dead(storage, node) for storage in with_backups)

    def volume_condition(volume: Volume) -> VolumeCondition:
        """Return the volume with its place. One on a shared or unknown storage counts as unreachable."""
        if is_runtime_path(volume.name):
            return VolumeCondition(volume.key, volume.name, Place.UNKNOWN, is_in_memory=True)
        storage = storages.get(volume.storage)
        is_unread = volume.storage and (storage is None or storage.is_shared)
        return VolumeCondition(
            volume.key, volume.name, Place.UNREACHABLE if is_unread else place_of(volume.name)
        )

    def recovery_for(guest: StoredGuest) -> GuestRecovery:
        """Return the recovery option of one guest, with a message about its lost volumes and backups."""
        volumes = [volume_condition(disk) for disk in guest.disks]
        condition = GuestCondition(
            vmid=guest.vmid,
            kind=guest.kind,
            name=guest.name,
            node=node,
            volumes=volumes,
            machine=guest.machine,
            identity=guest.config.identity,
            starts_at_boot=is_true(guest.config.settings.get("onboot")),
        )
        recovery = recovery_of(outage.explain(evolve(condition, unsearched=unsearched)), at)
        if not with_backups and any(volume.place in GONE for volume in volumes):
            return evolve(
                recovery, message=f"{recovery.message} The backups of {node} were on its old system disk."
            )
        if recovery.recovery_option is not RecoveryOption.UNKNOWN or needs_guests:
            return recovery
        losses = "".join(f"{volume}. " for volume in volumes if volume.place in GONE)
        return evolve(recovery, message=f"{losses}provd looks for its disks and backups when {node} is back.")

    return [recovery_for(guest) for guest in own]
