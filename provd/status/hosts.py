"""Decides whether a host needs a person, and why."""

from collections.abc import Mapping
from typing import Literal

from attrs import evolve

from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Operation, Outcome
from provd.parts import Parts
from provd.status.waits import WaitAttention, wait_of
from provd.store import activity, operations, unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import Db, now

Attention = Literal["failed", WaitAttention, "leftovers", "maintenance"]
"""The reasons why a host can need the operator's attention."""


def displayed_host(parts: Parts, host: Host) -> Host:
    """Return the host as pages show it: registered instead of failed, if it is new and was only cancelled.

    A cancellation that has changed nothing on a new machine needs no attention. An expired retry of the join
    is left out.
    """
    if host.retry_until is not None and host.retry_until <= now():
        host = evolve(host, retry_until=None)
    if host.state is State.FAILED and is_new_machine(parts, host):
        last = parts.store.read_cached(_last_outcome, host.id)
        return evolve(host, state=State.REGISTERED) if last is Outcome.CANCELLED else host
    return host


def is_new_machine(parts: Parts, host: Host) -> bool:
    """Whether the host has never had a system that provd knows of."""
    return host.ip is None and parts.store.read_cached(activity.is_untouched, host.id)


def _last_outcome(db: Db, host_id: HostId) -> Outcome | None:
    return next((last.outcome for last in operations.latest(db, 1, host_id=host_id)), None)


def unresolved_hosts(db: Db) -> Mapping[HostId, Attention]:
    """Return `maintenance` or `leftovers` for each host that has unfinished steps.

    The unfinished steps of a maintenance are intended.
    """
    return {
        host_id: "maintenance" if maintenance.is_on(db, host_id) else "leftovers"
        for host_id in unfinished_steps.hosts(db)
    }


def idle_attention(host: Host, unresolved: Attention | None) -> Attention | None:
    """Return why an idle host needs attention: `failed`, or else what its unfinished steps mean, if any."""
    return "failed" if host.state is State.FAILED else unresolved


def attention_of(parts: Parts, host: Host, operation: Operation | None) -> Attention | None:
    """Return why the host needs attention, such as `failed`, `paused` or `late`, or None if it does not."""
    if operation is None or host.state is State.FAILED:
        return idle_attention(host, parts.store.read_cached(unresolved_hosts).get(host.id))
    wait = wait_of(parts, host, operation)
    return wait.attention if wait is not None else None
