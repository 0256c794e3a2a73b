"""What the owner, the guests and Proxmox VE do to a cluster. Each event gets its state and the time.

An event that the state does not allow changes nothing, so that a life can go on after provd has interfered.
"""

from itertools import count

from deploy.lab.cluster.commands import replication
from deploy.lab.cluster.guests import ha, ha_rounds, ha_shutdown, migration
from deploy.lab.cluster.state import ReplicationJob
from deploy.lab.cluster.storage import contents, transfers


def write(state, now):
    for guest in (guest for guest in state.guests if guest.status == "running"):
        for key, volid in contents.named(guest).items():
            if volume := contents.find(state, guest.node, volid):
                contents.overwrite(state, volume, f"{volume.data}, {key} at {now}")


def replicate(state, now):
    replication.run_jobs(state, now)


def run_ha(state, now):
    ha_rounds.run_round(state, now)


def take_snapshot(state, now, vmid):
    _guest(state, vmid).snapshots.append(f"snapshot{now}")


def add_job(state, now, vmid, target):
    guest = _guest(state, vmid)
    taken = {job.id for job in state.replication}
    if target != guest.node and not transfers.job_to(state, guest, target):
        name = next(name for number in count() if (name := f"{vmid}-{number}") not in taken)
        job = ReplicationJob(id=name, guest=vmid, source=guest.node, target=target)
        job.complete = job.has_state = False
        state.replication.append(job)


def migrate(state, now, vmid, target):
    guest = _guest(state, vmid)
    is_live = (guest.type, guest.status) == ("qemu", "running")
    can_start = target != guest.node and state.nodes[guest.node].online
    if can_start and not migration.refusal(state, guest, target, online=is_live, force=False):
        ha.move_guest(state, vmid, target, migrated_at=now)


def shut_down(state, now, node, policy):
    """If a service cannot leave, the owner cuts the power."""
    ha_shutdown.before_shutdown(state, node, now, policy=policy)


def reboot(state, now, node, policy):
    ha_shutdown.before_shutdown(state, node, now, policy=policy, reboot=True)


def power_off(state, now, node):
    _stop_guests(state, node)
    state.nodes[node].online = False


def power_on(state, now, node):
    state.nodes[node].online = True
    ha_shutdown.after_boot(state, node)
    managed = {service.vmid for service in state.ha_resources}
    for guest in state.guests:
        if guest.node == node and guest.vmid not in managed and not guest.lost:
            guest.status = "running"


def pull_cable(state, now, node):
    state.nodes[node].online = False


def plug_cable(state, now, node):
    power_on(state, now, node)


def fail_over(state, now, node):
    """HA recovers the services of a node that is away. If it still ran them, its watchdog has reset it."""
    if any(service.node == node for service in state.ha_resources):
        _stop_guests(state, node)
    ha.recover(state, node)


def _stop_guests(state, node):
    for guest in (guest for guest in state.guests if guest.node == node):
        guest.status = "stopped"


def _guest(state, vmid):
    return next(guest for guest in state.guests if guest.vmid == vmid)
