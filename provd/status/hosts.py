"""Decides whether a host needs a person, and why."""

from collections.abc import Mapping
from typing import Literal

from attrs import evolve

from provd.baremetal.pxe.stalled_loaders import is_offered_anything
from provd.domain.baremetal.identity import Question
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation
from provd.parts import Parts
from provd.provisioning.progress.delays import ON_TIME, Delay, Timing, assess_delay
from provd.store import activity, unfinished_steps
from provd.store.baremetal import disk_selections, identities, wipes
from provd.store.cluster import maintenance
from provd.store.database import Db, now

Attention = Literal[
    "failed", "paused", "machine", "disks", "password", "refused", "late", "leftovers", "maintenance"
]
"""The reasons why a host can need the operator's attention."""


def question_of(parts: Parts, host: Host) -> Question | None:
    """Return what an operator has to decide about the machine that claims to be this host, or None."""
    identity = parts.store.read_cached(identities.undecided).get(host.id)
    return (
        identity.question(host.state, must_confirm=parts.proxmox.access.must_confirm(host))
        if identity is not None
        else None
    )


def displayed_host(parts: Parts, host: Host) -> Host:
    """Return the host as pages show it: registered instead of failed, if it is new and was only cancelled.

    A cancellation that has changed nothing on a new machine needs no attention.
    """
    is_new = host.state is State.FAILED and host.ip is None
    if is_new and parts.store.read_cached(activity.cancelled_untouched, host.id):
        return evolve(host, state=State.REGISTERED)
    return host


def unresolved_hosts(db: Db) -> Mapping[HostId, Attention]:
    """Return `maintenance` or `leftovers` for each host that has unfinished steps.

    The unfinished steps of a maintenance are intended.
    """
    return {
        host_id: "maintenance" if maintenance.is_on(db, host_id) else "leftovers"
        for host_id in unfinished_steps.hosts(db)
    }


def delay_of(parts: Parts, host: Host, operation: Operation | None) -> Delay:
    """Return the diagnosis if the host's operation is stuck, or takes longer than usual.

    An operation that is paused, or waits for a choice of machine or disks, is on time.
    """
    if operation is None or operation.paused or question_of(parts, host) is not None:
        return ON_TIME
    deadlines = parts.baremetal.deadlines
    is_inspection = operation.kind is Kind.INSPECTION
    allowed = deadlines.seconds_allowed(host, State.PXE_READY if is_inspection else host.state)
    if _asks_for_disks(parts, host) or (allowed is None and not is_offered_anything(parts.app_state, host)):
        return ON_TIME
    tracker = parts.baremetal.boot_tracker
    seen = tracker.observed(host, operation)
    return assess_delay(
        evolve(seen, cluster_trouble=parts.monitoring.cluster_monitor.trouble),
        Timing(
            since=operation.started_at if is_inspection else deadlines.waiting_since(host),
            now=now(),
            usual=parts.provisioning.usual_times.usual(host, operation),
            allowed=allowed,
            boot=tracker.boot_of(host.mac) if seen.is_booting and seen.reached is not None else None,
            is_downloading=parts.baremetal.downloads.is_downloading(host.id),
        ),
    )


def needs_password(parts: Parts, host: Host) -> bool:
    """Whether each rebuild of the host needs the cluster's root password to be entered."""
    return parts.proxmox.access.joins(host) and parts.proxmox.passwords.must_be_entered


def lacks_password(parts: Parts, host: Host, operation: Operation | None) -> bool:
    """Whether the operation waits, or will wait, for the cluster's root password."""
    return (
        operation is not None
        and needs_password(parts, host)
        and parts.proxmox.passwords.of(operation.id) is None
    )


def _asks_for_disks(parts: Parts, host: Host) -> bool:
    """Whether the host has PXE-booted, and its rebuild waits until an operator selects the disks."""
    return host.state is State.PXE_BOOTED and parts.store.read_cached(disk_selections.is_asking, host.id)


def idle_attention(host: Host, unresolved: Attention | None) -> Attention | None:
    """Return why an idle host needs attention: `failed`, or else what its unfinished steps mean, if any."""
    return "failed" if host.state is State.FAILED else unresolved


def attention_of(parts: Parts, host: Host, operation: Operation | None) -> Attention | None:
    """Return why the host needs attention, such as `failed`, `paused` or `late`, or None if it does not."""
    if operation is None or host.state is State.FAILED:
        return idle_attention(host, parts.store.read_cached(unresolved_hosts).get(host.id))
    if operation.paused:
        return "paused"
    if question_of(parts, host) is not None:
        return "machine"
    wipe = parts.store.read(lambda db: wipes.find(db, operation.id))
    if (wipe is not None and wipe.needs_decision) or _asks_for_disks(parts, host):
        return "disks"
    if lacks_password(parts, host, operation):
        return "password"
    delay = delay_of(parts, host, operation)
    if delay.is_refused:
        return "refused"
    return "late" if delay.late else None
