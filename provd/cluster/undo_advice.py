"""Tells the owner how to undo a host's unfinished steps by hand, before provd forgets the host or cluster."""

from collections.abc import Iterator

from provd.cluster.ceph.steps import END_NOOUT, START_CEPH
from provd.cluster.drain.steps import END_MAINTENANCE
from provd.domain.cluster.way_back import RELEASE_GUESTS, enable_command
from provd.domain.health import Contact, Reading
from provd.domain.hosts import Host
from provd.store import unfinished_steps
from provd.store.cluster import departures, nodes, way_back
from provd.store.database import Db
from provd.store.guests import final_backup
from provd.store.monitoring import node_readings


def commands_by_hand(db: Db, host: Host, *, stays: bool = True) -> Iterator[str]:
    """Yield a sentence without a full stop for each command that undoes a change of provd, in their order.

    Unless the node `stays` in the cluster, only the changes of the whole cluster count.
    """
    unfinished = unfinished_steps.steps(db, host.id)
    node = next(
        (known.name for known in nodes.everyone(db) if known.name.lower() == host.hostname), host.hostname
    )
    stays = stays and not _has_left(db, host)
    if stays:
        yield from _for_old_system(db, host, node)
    if unfinished_steps.ARM_HA in unfinished:
        yield "To arm HA, run `ha-manager crm-command arm-ha` on a node with quorum"
    if END_NOOUT.name in unfinished:
        yield f"To clear Ceph's flag, run `ceph osd unset-group noout {node}`"
    if not stays:
        yield from for_suspended_jobs(db, host)
        return
    if START_CEPH.name in unfinished:
        yield (
            f"If {node} had a Ceph monitor, manager or metadata server, create it there again with "
            "`pveceph mon create`, `pveceph mgr create` or `pveceph mds create`"
        )
    if END_MAINTENANCE.name in unfinished:
        yield f"If HA has {node} in maintenance, run `ha-manager crm-command node-maintenance disable {node}`"
    if enable := " && ".join(f"pvesr enable {job}" for job in unfinished_steps.jobs(db, host.id)):
        yield f"To resume the replication to {node}, run `{enable}`"
    yield from _for_guests(db, host, node)


def _has_left(db: Db, host: Host) -> bool:
    """Whether the cluster no longer lists the node. Its last reading can be older than its departure."""
    if node_readings.everyone(db).get(host.hostname, Reading()).contact is Contact.UNLISTED:
        return True
    is_held = unfinished_steps.RELEASE_GUESTS in unfinished_steps.steps(db, host.id)
    return host.hostname in departures.gone(db) and departures.has_left(db, host.id) and not is_held


def for_suspended_jobs(db: Db, host: Host) -> Iterator[str]:
    """Yield the advice for each job that provd has suspended, and whose target has left the cluster."""
    for job in unfinished_steps.jobs(db, host.id):
        yield f"If the job {job} still has the target {host.hostname}, run `pvesr delete {job} --force`"


def _for_old_system(db: Db, host: Host, node: str) -> Iterator[str]:
    console = f"To keep the old system of {node}, start it, and run at its console:"
    record = way_back.of(db, host.id)
    if record is not None and not record.is_back:
        if record.obstacle:
            yield f"provd has not brought the old system of {node} back, because {record.obstacle}"
        departure = departures.of(db, record.operation_id)
        if not record.is_only_node and (departure is None or departure.votes > 1):
            yield (
                f"If {node} has several votes, enable it only while its corosync link works, or it can have "
                "quorum apart from the other nodes, and guests can run twice"
            )
        command = RELEASE_GUESTS if record.is_only_node else enable_command(has_qdevice=record.has_qdevice)
        yield f"{console} `{command}`"
    elif unfinished_steps.RELEASE_GUESTS in unfinished_steps.steps(db, host.id):
        yield f"{console} `{RELEASE_GUESTS}`"


def _for_guests(db: Db, host: Host, node: str) -> Iterator[str]:
    """Yield the sentences that start the guests which provd has stopped, and give them back to HA."""
    backed_up = final_backup.of(db, host.id)
    stopped = {vmid for vmid, guest in backed_up.items() if guest.ran}
    stopped.update(map(int, unfinished_steps.unfinished_guests(db, host.id, unfinished_steps.START_AGAIN)))
    services = unfinished_steps.unfinished_guests(db, host.id, unfinished_steps.RETURN_TO_HA)
    if (record := way_back.of(db, host.id)) is not None and not record.is_back:
        stopped.update(record.running)
        services += record.ignored
    if vmids := ",".join(map(str, sorted(stopped))):
        start = f"pvesh create /nodes/{node}/startall --force 1 --vms {vmids}"
        yield f"When {node} has quorum, and its guests have their disks, start them with `{start}`"
    were_off = {str(vmid) for vmid in backed_up.keys() - stopped}
    states = {sid: "stopped" if sid.partition(":")[2] in were_off else "started" for sid in services}
    if manage := " && ".join(f"ha-manager set {sid} --state {state}" for sid, state in states.items()):
        yield f"Then give its guests back to HA with `{manage}`"
