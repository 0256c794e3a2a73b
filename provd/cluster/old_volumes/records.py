"""Keeps the record of each guest's paused jobs, and the unfinished steps that list them."""

from collections import defaultdict
from collections.abc import Collection, Sequence

from attrs import evolve

from provd.cluster.old_volumes.nodes import host_of
from provd.cluster.rescued_guests.devices import is_same_guest
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import HaService, ReplicationJob
from provd.domain.hosts import Host
from provd.domain.recovery.paused_replication import PausedJob, PausedReplication
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StoredGuest
from provd.store import hosts, unfinished_steps
from provd.store.cluster import paused_replication
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.recovery import discarded_old_data, failback

_FORMER_STATES = {"started": "started", "starting": "started", "disabled": "disabled", "error": "disabled"}
"""Any other state, such as `request_stop`, comes back as `stopped`, which starts nothing."""


def unprotected(db: Db) -> dict[int, set[str]]:
    """Return, for each guest, the nodes that provd still has to check for old volumes, in lower case."""
    nodes = defaultdict(set)
    for vmid, paused in paused_replication.by_guest(db).items():
        if paused.is_open or not paused.unlisted_hosts:
            nodes[vmid] = {job.target.lower() for job in paused.jobs}
    for hostname, vmid in unfinished_steps.guests_with_paused_replication(db):
        nodes[vmid].add(hostname)
    for hostname, vmid, volume in failback.all_old_volumes(db):
        if not volume.is_protected:
            nodes[vmid].add(hostname)
    return dict(nodes)


def listed_on(db: Db, vmid: int) -> list[Host]:
    """Return the hosts that have an unfinished step for the replication of this guest."""
    return [
        hosts.named(db, name)
        for name, guest in sorted(unfinished_steps.guests_with_paused_replication(db))
        if guest == vmid
    ]


def record_pause(host: Host, guest: StoredGuest, jobs: Sequence[ReplicationJob], change: Change) -> None:
    """Add these jobs to the record of their guest, and list that as an unfinished step of the host."""
    db = change.db
    vmid = guest.vmid
    before = paused_replication.by_guest(db).get(vmid)
    current = guest.config.without(["cipassword"])
    rescue = failback.of(db, host.id).get(vmid)
    if before is not None and GuestConfig(before.settings, False).is_of(current) is not False:
        paused = before
    else:
        settings = rescue.settings if rescue and is_same_guest(rescue, guest) else dict(current.settings)
        paused = PausedReplication(vmid=vmid, settings=settings)
    ends = {node for job in jobs for node in (job.source, job.target)}
    paused = evolve(paused, nodes=tuple(sorted(ends.union(paused.nodes))), lacks_disabled_jobs=False)
    if paused.listed_by == host.hostname:
        paused = evolve(paused, listed_by="")
    for job in jobs:
        if paused.job(job.id) is None:
            was_enabled = not job.disabled or job.id in unfinished_steps.suspended_jobs(db)
            paused = paused.with_job(
                PausedJob(id=job.id, target=job.target, was_enabled=was_enabled, stays_removed=job.removing)
            )
    paused_replication.put(db, paused)
    message = _message(paused, host, ())
    unfinished_steps.list_paused_replication(db, host.id, vmid, [job.id for job in jobs], message)
    if paused != before:
        change.note(
            NewActivity(
                event=Event.CLUSTER_REPLICATION, message=message, level=Level.WARNING, host_id=host.id
            )
        )


def adopt(found: PausedReplication, hostnames: Collection[str], change: Change) -> bool:
    """Add jobs that another state of provd has paused to the record of their guest, and list them.

    Returns False, and changes nothing, if this state has recorded another guest with the same ID.
    """
    db = change.db
    vmid = found.vmid
    paused = before = paused_replication.by_guest(db).get(vmid) or found.without_jobs()
    if GuestConfig(paused.settings, False).is_of(GuestConfig(found.settings, False)) is False:
        return False
    for job in found.jobs:
        if (known := paused.job(job.id)) is None or (job.is_removed and not known.is_removed):
            paused = evolve(paused.with_job(job), nodes=tuple(sorted({*paused.nodes, *found.nodes})))
    for job in found.copying:
        if paused.job(job.id) is None and job not in paused.copying:
            paused = paused.with_job_back(job)
    if found.ignored_service and not paused.ignored_service:
        paused = evolve(paused, ignored_service=found.ignored_service, former_ha_state=found.former_ha_state)
    if paused != before:
        listed = {host.hostname for host in listed_on(db, vmid)}
        unlisted = {*paused.unlisted_hosts, *hostnames} - listed
        paused_replication.put(db, evolve(paused, unlisted_hosts=tuple(sorted(unlisted))))
        list_adopted(db)
    return True


def list_adopted(db: Db) -> None:
    """List adopted jobs as an unfinished step of each of their hosts that is registered by now.

    That step protects the host's volumes. Until one is registered, another host only lists the jobs.
    """
    waiting = [paused for paused in paused_replication.by_guest(db).values() if paused.unlisted_hosts]
    for paused in waiting:
        everyone = hosts.everyone(db)
        own = [host for host in everyone if host.hostname in paused.unlisted_hosts]
        stand_in = [] if own or not paused.jobs or listed_on(db, paused.vmid) else everyone[:1]
        unlisted = set(paused.unlisted_hosts).difference(host.hostname for host in own)
        former = "" if paused.listed_by in paused.unlisted_hosts else paused.listed_by
        listed_by = stand_in[0].hostname if stand_in else former
        paused_replication.put(
            db, evolve(paused, unlisted_hosts=tuple(sorted(unlisted)), listed_by=listed_by)
        )
        for host in (*own, *stand_in):
            job_ids = [job.id for job in paused.jobs]
            message = _message(paused, host, ())
            unfinished_steps.list_paused_replication(db, host.id, paused.vmid, job_ids, message)


def save(paused: PausedReplication, change: Change) -> None:
    """Store the record of a guest's paused replication jobs."""
    paused_replication.put(change.db, paused)


def record_ignored(service: HaService, change: Change) -> None:
    """Record that provd lets HA ignore the service of a guest with paused jobs."""
    paused = paused_replication.by_guest(change.db)[service.vmid]
    if paused.ignored_service:
        return
    state = _FORMER_STATES.get(service.state, "stopped")
    save(evolve(paused, ignored_service=service.sid, former_ha_state=state), change)
    describe(service.vmid, (), (), change)
    note(service.node, f"HA ignores {service.sid} until its replication works again", change)


def record_ha_state(vmid: int, state: str, change: Change) -> None:
    """Change the state that the guest's ignored HA service gets back."""
    if (paused := paused_replication.by_guest(change.db).get(vmid)) and paused.ignored_service:
        save(evolve(paused, former_ha_state=state), change)


def note(node: str, message: str, change: Change) -> None:
    """Log a replication event in the activity of the node's host."""
    host = host_of(change.db, node)
    change.note(
        NewActivity(event=Event.CLUSTER_REPLICATION, message=message, host_id=host.id if host else None)
    )


def describe(vmid: int, reasons: Sequence[str], protected: Collection[str], change: Change) -> None:
    """Update the guest's unfinished replication steps with the reasons to wait, or resolve them.

    A host's step is resolved once all is undone and the host is `protected`, or has only listed the jobs.
    The record goes with the last step, unless it waits for a host that is not registered yet.
    """
    db = change.db
    step = unfinished_steps.paused_replication_step(vmid)
    if (paused := paused_replication.by_guest(db).get(vmid)) is None:
        return
    for host in listed_on(db, vmid):
        if paused.is_open or host.hostname not in (*protected, paused.listed_by):
            unfinished_steps.put(db, host.id, step, _message(paused, host, reasons))
        else:
            unfinished_steps.resolve(db, host.id, step)
    if not (paused.is_open or paused.unlisted_hosts or listed_on(db, vmid)):
        paused_replication.forget(db, vmid)


def ended_discards(db: Db, online: Collection[str]) -> list[tuple[str, int]]:
    """Return the choices to discard old data whose node is `online`, and needs no more work."""
    waiting = unprotected(db)
    return [
        (hostname, vmid)
        for hostname, vmid in discarded_old_data.everyone(db)
        if hostname in map(str.lower, online) and hostname not in waiting.get(vmid, ())
    ]


def forget_ended_discards(online: Collection[str], change: Change) -> None:
    """Delete the `ended_discards`, so that the owner chooses again after the next failure."""
    for hostname, vmid in ended_discards(change.db, online):
        discarded_old_data.forget(change.db, hosts.named(change.db, hostname).id, [vmid])


def may_return_stale(db: Db, vmid: int, node: str) -> bool:
    """Whether a node that has left the cluster may join again with old data that the owner wants."""
    return host_of(db, node) is not None and (node.lower(), vmid) not in discarded_old_data.everyone(db)


def _message(paused: PausedReplication, host: Host, reasons: Sequence[str]) -> str:
    """Return the text of the unfinished step for a guest's paused replication, with the reasons to wait."""
    if jobs := ", ".join(job.id for job in paused.pending_jobs):
        text = (
            f"provd has paused the replication of {paused.label} ({jobs}), so that it overwrites no "
            "newer data. Each job comes back by itself when both of its nodes are online and the old "
            "volumes are safe."
        )
    elif jobs := ", ".join(job.id for job in paused.copying):
        text = (
            f"The replication of {paused.label} ({jobs}) is back, but its first run has not completed. "
            "`pvesr status` on the guest's node shows its state."
        )
    else:
        text = f"{host.hostname} may have newer data of {paused.label}. provd looks when it is online."
    if paused.ignored_service:
        text += f" HA ignores {paused.ignored_service} meanwhile."
        if not any(reasons) and any(job.target.lower() == host.hostname for job in paused.jobs):
            text += (
                " If you need HA more than all its old volumes there, begin with "
                f"`provd host volumes {host.hostname} --give-up {paused.vmid}`."
            )
    return " ".join([text, *(f"It has to wait: {reason.removesuffix('.')}." for reason in reasons if reason)])
