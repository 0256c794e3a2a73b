"""Decides whether the owner's confirmation that a node is off still counts.

Any sign of life ends it for the rest of the operation: the node has started its guests then, and may only be
cut off now.
"""

from datetime import timedelta
from functools import partial

from provd.cluster.dead_node.heartbeat import read_heartbeat_age
from provd.cluster.dead_node.power_check import OldMachines
from provd.domain.baremetal.power import PowerState
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.health import Reading
from provd.domain.hosts import Host
from provd.domain.operations import Kind, Operation
from provd.operations.context import Context
from provd.proxmox.admin import ClusterAdmin
from provd.store import operations
from provd.store.cluster import signs_of_life
from provd.store.database import Db, Store, now
from provd.store.guests import guest_orders
from provd.store.host_changes import Change
from provd.store.monitoring import node_readings

RESUMES_WITHIN = timedelta(hours=12)
CLOCK_SKEW_SECONDS = 10
"""How far the clocks of two nodes may differ."""


def is_recent(operation: Operation) -> bool:
    """Whether an operation that resumes may still rely on the confirmation that it began with."""
    return not _is_clock_set_back(operation) and now() - operation.started_at < RESUMES_WITHIN


def _is_clock_set_back(operation: Operation) -> bool:
    return now() < operation.started_at - timedelta(seconds=CLOCK_SKEW_SECONDS)


async def lasting_rescue(
    store: Store, admin: ClusterAdmin, host: Host, node: str, uptime: float
) -> Operation | None:
    """Return the recent rescue for which the owner has confirmed that the node is off, if that still counts.

    provd must have run ever since without an answer from the node. The cluster's last heartbeat of it must be
    older too, which shows that it has not rejoined while provd reached no node. Neither detects a node that
    runs without a network, so the owner has to see the confirmation again.
    """
    rescue = store.read(partial(_confirmed_rescue, host=host))
    if rescue is None or not is_recent(rescue):
        return None
    seconds = (now() - rescue.started_at).total_seconds()
    if uptime < seconds:
        return None
    try:
        age = await read_heartbeat_age(partial(admin.run, avoid=node), node)
    except ClusterFailed, SshFailed:
        return None
    return rescue if age is not None and age >= int(seconds) else None


def end_after_rescue(change: Change, host: Host) -> None:
    """Record a sign of life for the host's finished rescue, so that its confirmation never counts again."""
    rescue = _confirmed_rescue(change.db, host)
    if rescue is not None and not rescue.active:
        change.note(signs_of_life.new_record(rescue))


def _confirmed_rescue(db: Db, host: Host) -> Operation | None:
    """Return the host's last operation if that is a rescue whose confirmation no answer has ended."""
    last = next(iter(operations.latest(db, 1, host_id=host.id)), None)
    if last is None or last.kind is not Kind.RESCUE or signs_of_life.is_recorded(db, last):
        return None
    silent_since = node_readings.everyone(db).get(host.hostname, Reading()).silent_since
    if silent_since is None or silent_since > last.started_at:
        return None
    return last if guest_orders.orders(db, last.id).old_system_is_off else None


async def record_sign_of_life(context: Context) -> None:
    """Record, once per operation, that the node has run since the owner confirmed that it is off."""
    if not await _is_recorded(context):
        record = signs_of_life.new_record(context.operation)
        await context.app_state.change(lambda change: change.note(record))


async def why_ended(context: Context, *, has_cluster: bool = True) -> str:
    """Return why the node no longer counts as off, or an empty string. Raises `ClusterFailed`."""
    reason = f"{context.node} has run since this operation began, and may still run guests."
    if not await _is_recorded(context):
        if _is_clock_set_back(context.operation):
            reason = f"The clock was set back, so provd cannot tell whether {context.node} has stayed off."
        elif has_cluster and await _has_new_heartbeat(context):
            await record_sign_of_life(context)
        else:
            return ""
    power, _ = await context.services[OldMachines].power_of(context.host)
    return "" if power is PowerState.OFF else reason


async def _is_recorded(context: Context) -> bool:
    """Whether a sign of life of the node is recorded for this operation. It first writes pending changes."""
    await context.app_state.write_pending()
    return context.store.read(lambda db: signs_of_life.is_recorded(db, context.operation))


async def _has_new_heartbeat(context: Context) -> bool:
    """Whether the cluster has seen the node during the operation, perhaps while provd was stopped."""
    seconds = (now() - context.operation.started_at).total_seconds() - CLOCK_SKEW_SECONDS
    if seconds <= 0:
        return False
    age = await read_heartbeat_age(partial(context.services.admin.run, avoid=context.node), context.node)
    return age is not None and age < seconds
