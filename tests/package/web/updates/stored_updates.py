"""Pending, running and past updates for a cluster of `web/stored_cluster.py`."""

from datetime import timedelta

from attrs import evolve

from package.web.stored_cluster import add_nodes
from provd.domain.errors import Reason
from provd.domain.health import Contact, Reading
from provd.domain.operations import UNEXPLAINED, Kind, Outcome
from provd.domain.steps import StepRow
from provd.domain.updates.kernels import Kernel
from provd.domain.updates.packages import Package, Updates
from provd.domain.updates.results import GuestResult, Interruption, UpdateResult
from provd.domain.updates.schedule import Opening, RunResult, ScheduledRun
from provd.store import operations, steps
from provd.store.cluster import nodes
from provd.store.database import now
from provd.store.monitoring import node_readings
from provd.store.updates import results, rollouts, schedule

OLD = "6.17.2-1-pve"
NEW = "6.17.4-2-pve"
PACKAGES = (
    Package("zfsutils-linux", "2.3.3-pve1", "2.3.4-pve1"),
    Package("pve-manager", "9.1.1", "9.1.4"),
    Package(f"proxmox-kernel-{NEW}-signed", "", "6.17.4-2"),
)
CURRENT = Updates(kernel=OLD, next_kernel=OLD)
OUTDATED = evolve(CURRENT, packages=PACKAGES)
PINNED = evolve(CURRENT, kernel_pinned=True, can_unpin=True, kernels=(Kernel(OLD), Kernel(NEW)))
UNSUBSCRIBED = evolve(
    CURRENT, repository_errors=("https://enterprise.proxmox.com/debian/pve 401 Unauthorized",)
)
RESULT = UpdateResult(
    packages=PACKAGES,
    old_kernel=OLD,
    new_kernel=NEW,
    restarted=True,
    guests=(GuestResult(vmid=104, name="files", interruption=Interruption.OFF, off_seconds=40),),
    kept_files=("/etc/lvm/lvm.conf",),
)


async def cluster_of(parts, *answers, days_ago=0, contact=Contact.ONLINE, outsiders=()):
    """One node for each answer. None: provd has not asked it."""
    hosts = await add_nodes(parts, answers, days_ago)
    at = now()
    names = [*(host.hostname for host in hosts), *outsiders]

    def write(db):
        seen = nodes.KnownNode(name="", address="127.0.0.1", fingerprint="", seen_at=at)
        nodes.remember(db, [evolve(seen, name=name) for name in names])
        node_readings.replace_all(db, dict.fromkeys(names, Reading(contact=contact, pools_at=at)))

    await parts.store.write(write)
    return hosts


def _start(db, hosts, at):
    ids = [host.id for host in hosts]
    rollouts.start(db, ids, started_by="anna", restart_guests=True, window=None, at=at, kind=Kind.UPDATE)


async def past_update(parts, hosts, days_ago, result=RESULT, failure=""):
    def write(db):
        at = now() - timedelta(days_ago)
        _start(db, hosts, at)
        for host in hosts[:1] if failure else hosts:
            operation = operations.open_(db, host, Kind.UPDATE, "anna", at)
            at += timedelta(minutes=8)
            results.put(db, operation.id, result)
            ending = (Outcome.FAILED, Reason(failure)) if failure else (Outcome.DONE, UNEXPLAINED)
            operations.close(db, operation.id, *ending, at)
        rollouts.end(db, at)

    await parts.store.write(write)


async def skipped_window(parts, days_ago):
    at = now() - timedelta(days_ago)
    run = ScheduledRun(at=at, result=RunResult.NOT_STARTED, message="pve2 is offline")
    await parts.store.write(
        lambda db: schedule.add_run(db, Opening(name=str(at), opens_at=at, closes_at=at), run)
    )


async def running_update(parts, hosts):
    """The first node is at its second step."""

    def write(db):
        _start(db, hosts, now())
        operation = operations.open_(db, hosts[0], Kind.UPDATE, "anna", now())
        first = StepRow(name="a", title="Install the updates", phase="update", outcome=Outcome.DONE)
        steps.put(db, operation.id, [first, StepRow(name="b", title="Migrate the guests", phase="update")])

    await parts.store.write(write)
