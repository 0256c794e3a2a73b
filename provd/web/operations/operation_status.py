"""What the page of an operation shows beside its log: steps, failure, what can be tried again."""

import json
from collections.abc import Sequence
from typing import Any, TypedDict

from attrs import evolve

from provd.baremetal.progress.failures import explain, how_left, with_erased
from provd.domain.activity import Activity, Event, Level
from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.guests.last_guests import LastGuest
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import BUILDS, TRAITS, Kind, Operation, Outcome, Traits
from provd.domain.steps import StepRow
from provd.operations.runner import fails_at_stop
from provd.parts import Parts
from provd.status.hosts import is_new_machine
from provd.status.waits import lacks_password
from provd.store import activity, hosts
from provd.store.baremetal import selftests, wipes
from provd.store.database import Db, now
from provd.store.guests import guest_orders, guest_progress
from provd.store.host_os import config_backup, profile_steps
from provd.store.monitoring import node_readings
from provd.web.operations.aftermath import Aftermath, aftermath_of, stop_report
from provd.web.operations.operation_steps import StepView, phases
from provd.web.operations.result import RESULT_EVENTS, OperationResult, result_of
from provd.web.operations.unfinished_steps import unfinished_steps_view
from provd.web.provisioning.installer_log import installer_log_view
from provd.web.provisioning.selftest import selftest_view
from provd.web.provisioning.system_disks import system_disks_view
from provd.web.provisioning.wipe import certificate
from provd.web.recovery.failback import return_card
from provd.web.recovery.guests import guest_tasks_view
from provd.web.recovery.rescue_result import partly_rescued, with_lost_guests

EVIDENCE = 2
"""The number of log lines shown with a failure."""


def progress(parts: Parts, operation: Operation) -> dict[str, Any]:
    """Return the variables for an operation's page: steps, result, failure, and the effects of cancelling.

    `retry` is what can be tried again: `rejoin`, `Traits.again` or None.
    """
    read = parts.store.read
    host = _host_of(parts, operation)
    lines = read(lambda db: activity.state_change_rows(db, operation.id))
    profile = read(lambda db: profile_steps.of(db, operation.id))
    wipe = read(lambda db: wipes.find(db, operation.id))
    old = read(lambda db: config_backup.taken_by(db, operation.id))
    since = read(lambda db: aftermath_of(db, operation))
    installer = installer_log_view(parts.store, operation)
    is_done = operation.outcome is Outcome.DONE
    rows = parts.sequencer.rows(operation)
    guests = read(lambda db: _guest_views(db, operation))
    result = _result(parts, operation, rows, since)
    is_open = not since.later and not operation.active and not (result and result.is_final)
    leftovers = unfinished_steps_view(parts, host) if host is not None and since.is_latest else None
    unfinished = [step["message"] for step in leftovers["leftovers"]] if leftovers else []
    failure = explain(
        operation,
        _ended_in(lines),
        _evidence(parts, operation),
        wipe,
        installer_failed=bool(installer["error"]),
        erased=_erased(parts, operation),
    )
    is_rebuilt = any(later.kind in BUILDS for later in since.later)
    return {
        "result": result,
        "has_new_host_keys": operation.kind in BUILDS and is_done and host is not None and not is_rebuilt,
        "installer": installer,
        "leftovers": leftovers,
        "guest_tasks": guest_tasks_view(parts, host) if host and is_open else None,
        "going_home": return_card(parts, host) if host and since.is_latest and is_done else {},
        "guest_progress": guests,
        "steps": phases(operation, rows),
        "selftest": read(lambda db: selftest_view(db, selftests.get(db, operation.id)))
        if operation.kind is Kind.SELFTEST
        else None,
        "wipe": certificate(operation, wipe) if wipe is not None else None,
        "system_disks": system_disks_view(parts, operation.id),
        "undecided": wipe is not None and wipe.needs_decision,
        "profile": profile,
        "old_settings": old if old is not None and old.has_archive else None,
        "missing": json.loads(old.missing) if old is not None and old.missing else {},
        "undo": _cancel_effects(parts, operation, host) if operation.active and host is not None else [],
        "failure": failure,
        "report": stop_report(operation, failure, since, unfinished) if failure else None,
        "retry": _retry_action(operation, host) if is_open else None,
        "again": _retry_traits(parts, operation),
        "newer": since.later[-1].id if since.later else None,
        "since": since,
        "needs_password": operation.active and host is not None and lacks_password(parts, host, operation),
    }


class ProfileStepView(TypedDict):
    title: str
    outcome: Outcome | None
    """`done` or `failed`. None: not taken yet."""
    detail: str


class GuestProgressView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    stage: GuestStage
    node: str | None
    """The node on which it is to run."""
    detail: str
    """What it waits for, how far its restore is, or why it does not run."""


class ProgressView(TypedDict):
    steps: Sequence[StepView]
    guests: Sequence[GuestProgressView]
    """Those that a rescue, a replacement or a return moves, restores or starts."""
    profile: Sequence[ProfileStepView]
    undo: Sequence[str]
    installer_percent: int | None
    """None if the Proxmox installer has reported no progress."""
    installer_step: str


def progress_view(parts: Parts, operation: Operation) -> ProgressView:
    """Return an operation's progress for the API: steps, guests, installer, and what cancelling undoes."""
    details = progress(parts, operation)
    return {
        "steps": details["steps"],
        "guests": details["guest_progress"],
        "profile": [
            {"title": step.title, "outcome": step.outcome, "detail": step.detail}
            for step in details["profile"]
        ],
        "undo": details["undo"],
        "installer_percent": details["installer"]["percent"],
        "installer_step": details["installer"]["step"],
    }


def _guest_views(db: Db, operation: Operation) -> list[GuestProgressView]:
    """Return the progress of each guest that the operation moves, restores or starts."""
    if not (guests := guest_progress.of(db, operation.id)):
        return []
    known = _known_guests(db, guests)
    return [
        {
            "vmid": guest.vmid,
            "name": known[guest.vmid].name,
            "label": known[guest.vmid].label,
            "stage": guest.stage,
            "node": guest.node or None,
            "detail": guest.detail,
        }
        for guest in guests
    ]


def _known_guests(db: Db, guests: Sequence[GuestProgress]) -> dict[int, LastGuest]:
    """Return these guests as they were last seen on any node, by VMID. An unknown one only has its ID."""
    readings = node_readings.everyone(db).values()
    seen = {guest.vmid: guest for reading in readings for guest in reading.guests if guest.name}
    return {guest.vmid: seen.get(guest.vmid, LastGuest(vmid=guest.vmid)) for guest in guests}


def _result(
    parts: Parts, operation: Operation, rows: Sequence[StepRow], since: Aftermath
) -> OperationResult | None:
    """Return the headline and problems of a finished operation, or None if it has no result to show.

    A rescue has its own if it saved only some guests. The latest rescue of an offline node also names the
    lost guests, and warns of lowered votes.
    """
    read = parts.store.read
    host_id = operation.host_id
    lines = read(lambda db: activity.milestones(db, operation.id, RESULT_EVENTS))
    result = result_of(operation, rows, lines, since)
    if operation.kind is Kind.RESCUE and operation.outcome in (Outcome.DONE, Outcome.FAILED):
        guests = read(lambda db: guest_progress.of(db, operation.id))
        if partial := partly_rescued(guests, read(lambda db: _known_guests(db, guests))):
            history = OperationResult(partial.title, (), earlier=partial.problems)
            result = history if since.is_superseded else partial
    if result and since.is_latest and host_id is not None and _is_rescue_of_offline_node(parts, operation):
        votes = read(lambda db: activity.milestones(db, operation.id, [Event.CLUSTER_EXPECTED_VOTES]))
        warnings = [line.message for line in votes if line.level is Level.WARNING]
        result = evolve(result, problems=[*result.problems, *warnings])
        return with_lost_guests(result, operation.hostname, read(lambda db: guest_orders.of(db, host_id)))
    return result


def _is_rescue_of_offline_node(parts: Parts, operation: Operation) -> bool:
    report = (
        parts.monitoring.node_watch.reports().get(operation.hostname)
        if operation.kind is Kind.RESCUE
        else None
    )
    return report is not None and report.reading.contact is Contact.OFFLINE


def _cancel_effects(parts: Parts, operation: Operation, host: Host) -> list[str]:
    """Return the sentences that say what cancelling the operation now would do and leave behind."""
    name = operation.hostname
    if operation.ending is Outcome.DONE:
        return [f"{name} keeps working. Guests that have not migrated back stay where they are."]
    if operation.cleaning_up is not None:
        return [f"The {operation.noun} has already stopped. provd finishes its clean-up."]
    effects = parts.sequencer.cancel_effects(operation)
    if not fails_at_stop(host):
        return [*effects, *how_left(operation, None)]
    is_new = operation.is_first_installation and is_new_machine(parts, host)
    result = "stays without an installation" if is_new else "is marked as failed"
    return [
        f"{name} {result}, and boots from its local disk.",
        *with_erased(how_left(operation, host.state), _erased(parts, operation)),
        *effects,
    ]


def _erased(parts: Parts, operation: Operation) -> Sequence[Activity]:
    """Return the log entries which record that the operation has erased disks."""
    return parts.store.read(lambda db: activity.milestones(db, operation.id, [Event.DISKS_ERASED]))


def _host_of(parts: Parts, operation: Operation) -> Host | None:
    host_id = operation.host_id
    return parts.store.read(lambda db: hosts.get(db, host_id)) if host_id is not None else None


def _ended_in(lines: Sequence[Activity]) -> State | None:
    """Return the state in which the host was when it failed, or None if these log entries show no failure."""
    return next((line.before for line in reversed(lines) if line.after is State.FAILED), None)


def _evidence(parts: Parts, operation: Operation) -> Sequence[Activity]:
    """Return the log entries that explain a failed or cancelled operation: its last warnings or last line.

    Empty if it runs or has succeeded.
    """
    if operation.active or operation.outcome is Outcome.DONE:
        return []
    warned = parts.store.read(lambda db: activity.warnings_and_errors(db, operation.id, EVIDENCE))
    return warned or parts.store.read(lambda db: activity.last_row_before_end(db, operation.id))


def _retry_traits(parts: Parts, operation: Operation) -> Traits:
    """Return the texts of the operation's kind, which include the action and the label for trying again.

    While the node of a rescue is offline, that action is another rescue for the remaining guests.
    """
    traits = TRAITS[operation.kind]
    if not _is_rescue_of_offline_node(parts, operation):
        return traits
    return evolve(traits, again="rescue", again_label="Rescue the remaining guests")


def _retry_action(operation: Operation, host: Host | None) -> str | None:
    """Return the action that retries a failed or cancelled operation, or None if there is nothing to retry.

    It is `rejoin` while the installed system can still join the cluster.
    """
    if host is None or operation.active or operation.outcome is Outcome.DONE:
        return None
    again = TRAITS[operation.kind].again
    can_rejoin = host.retry_until is not None and host.retry_until > now()
    return "rejoin" if can_rejoin and host.state is State.FAILED and operation.kind in BUILDS else again
