"""Decides whether an active operation waits for a person, for what, and how to answer.

The host's `attention`, the alerts and the operation's `waiting_for` all come from `wait_of`.
"""

from collections.abc import Mapping
from typing import Literal

from attrs import evolve, frozen

from provd.baremetal.progress.manual_start import open_request
from provd.baremetal.pxe.stalled_loaders import is_offered_anything
from provd.domain.activity import Event
from provd.domain.baremetal.identity import Identity, Question
from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation
from provd.domain.text.wording import capitalized
from provd.parts import Parts
from provd.provisioning.progress.delays import ON_TIME, Delay, Timing, assess_delay
from provd.store import activity
from provd.store.baremetal import disk_selections, identities, wipes
from provd.store.database import now

WaitAttention = Literal["paused", "machine", "disks", "password", "blocked", "refused", "late", "power"]
WaitReason = Literal[WaitAttention, "other_machine"]


@frozen
class Request:
    """A request to provd's API. In `body`, the owner has to fill in each value that is None."""

    method: str
    path: str
    body: Mapping[str, object] | None = None


@frozen(kw_only=True)
class Wait:
    """What an operation needs from a person."""

    reason: WaitReason
    shown_as: WaitAttention | None = None
    """The host's `attention`, where that is less exact than `reason`."""
    message: str
    """What it waits for and what to do, in whole sentences."""
    request: Request | None = None
    """None if the remedy is at the machine or in the cluster, or if only a person may decide."""
    command: str | None = None
    """The command that does the same as `request`."""

    @property
    def attention(self) -> WaitAttention:
        """The host's `attention` during this wait."""
        return "machine" if self.reason == "other_machine" else self.shown_as or self.reason


def wait_of(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    """Return the most urgent thing for which the host's active operation needs a person, or None."""
    if operation.paused:
        return _paused(operation)
    machine = _for_machine(parts, host, operation)
    if machine is not None and not _is_asked_early(parts, host):
        return machine
    return (
        _for_system_disks(parts, host, operation)
        or _for_disks_to_erase(parts, host, operation)
        or _for_password(parts, host, operation)
        or _for_blocker(parts, operation)
        or _for_stuck_machine(parts, host, operation)
        or _for_power(parts, host, operation)
        or _for_stalled_transfer(parts, operation)
        or machine
    )


def question_of(parts: Parts, host: Host) -> Question | None:
    """Return what an operator has to decide about the machine that claims to be this host, or None."""
    identity = parts.store.read_cached(identities.undecided).get(host.id)
    return (
        identity.question(host.state, must_confirm=parts.proxmox.access.must_confirm(host))
        if identity is not None
        else None
    )


def delay_of(parts: Parts, host: Host, operation: Operation | None) -> Delay:
    """Return the diagnosis if the host's operation is stuck, or takes longer than usual.

    An operation that is paused, or waits for a choice of machine or disks, is on time.
    """
    if operation is None or operation.paused:
        return ON_TIME
    if question_of(parts, host) is not None and not _is_asked_early(parts, host):
        return ON_TIME
    deadlines = parts.baremetal.deadlines
    is_inspection = operation.kind is Kind.INSPECTION
    allowed = deadlines.seconds_allowed(host, State.PXE_READY if is_inspection else host.state)
    expects_no_boot = allowed is None and not is_offered_anything(parts.app_state, host)
    if expects_no_boot or _undecided_disks(parts, host) is not None:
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
        and operation.kind not in (Kind.INSPECTION, Kind.WIPE)  # Their steps do not log in to the cluster.
        and needs_password(parts, host)
        and parts.proxmox.passwords.of(operation.id) is None
    )


def _paused(operation: Operation) -> Wait:
    verb = "resume" if operation.can_resume else "cancel"
    return Wait(
        reason="paused",
        message=f"It is paused: {operation.paused.rstrip('.')}. "
        f"Check the host, then {operation.after_pause} it.",
        request=Request("POST", f"/api/operations/{operation.id}/{verb}"),
        command=f"provd operation {verb} {operation.id}",
    )


def _is_asked_early(parts: Parts, host: Host) -> bool:
    """Whether a new machine can be confirmed, although its installer has yet to get the answer file.

    The boot goes on meanwhile, so its own problems come first.
    """
    return host.state is State.PXE_BOOTED and question_of(parts, host) is Question.NEW


def _for_machine(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    if (question := question_of(parts, host)) is None:
        return None
    machine = parts.store.read_cached(identities.undecided)[host.id].undecided
    assert isinstance(machine, Identity), "the question is about it"
    command = f"provd machine confirm {machine.key}"
    # A doubtful machine gets no request, so that no script confirms it as a matter of routine.
    if question is Question.OTHER:
        message = (
            f"Another machine than {host.hostname} has requested the installation: {machine.described}. "
            "Nothing was erased. Start the right machine. If you confirm this one instead, and reboot it, "
            f"provd erases its disk. To confirm it, run `{command}`."
        )
        return Wait(reason="other_machine", message=message)
    if warnings := parts.store.read(
        lambda db: activity.milestones(db, operation.id, [Event.HOST_SECOND_MACHINE])
    ):
        message = f"{warnings[-1].message}. To confirm the first one, run `{command}`."
        return Wait(reason="other_machine", message=message)
    return Wait(
        reason="machine",
        message=f"This machine joins the cluster only after you have confirmed it: {machine.described}.",
        request=Request("POST", f"/api/hosts/{host.id}/machine", {"key": machine.key}),
        command=command,
    )


def _undecided_disks(parts: Parts, host: Host) -> DiskSelection | None:
    """Return the disk selection of the host's installation, if that waits until an operator decides."""
    if host.state is not State.PXE_BOOTED:
        return None
    selection = parts.store.read_cached(disk_selections.of_host, host.id)
    return selection if selection is not None and selection.question else None


def _for_system_disks(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    if (selection := _undecided_disks(parts, host)) is None:
        return None
    question = capitalized(selection.question, [host.hostname]).rstrip(".")
    then = ", then reboot the machine by PXE" if selection.needs_restart else ""
    path = f"/api/operations/{operation.id}/system-disks"
    return Wait(
        reason="disks",
        message=f"{question}. Select the disks to install on{then}.",
        request=Request("POST", path, {"hostname": host.hostname, "disks": None}),
        command=f"provd operation disks {operation.id}",
    )


def _for_disks_to_erase(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    wipe = parts.store.read(lambda db: wipes.find(db, operation.id))
    if wipe is None or not wipe.needs_decision:
        return None
    path = f"/api/operations/{operation.id}/disks"
    return Wait(
        reason="disks",
        message="Select the disks to erase. Nothing is erased until then.",
        request=Request("POST", path, {"hostname": host.hostname, "disks": None}),
        command=f"provd host erase {host.hostname}",
    )


def _for_password(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    if not lacks_password(parts, host, operation):
        return None
    path = f"/api/operations/{operation.id}/cluster-password"
    return Wait(
        reason="password",
        message="Enter the cluster's root password. provd keeps it only in memory, until it restarts.",
        request=Request("POST", path, {"cluster_password": None}),
        command=f"provd operation password {operation.id}",
    )


def _for_blocker(parts: Parts, operation: Operation) -> Wait | None:
    blockers = parts.app_state.blockers.get(operation.id)
    return Wait(reason="blocked", message=blockers) if blockers else None


def _for_stalled_transfer(parts: Parts, operation: Operation) -> Wait | None:
    messages = [message for operation_id, message in parts.app_state.stalls if operation_id == operation.id]
    return Wait(reason="late", message=" ".join(messages)) if messages else None


def _for_stuck_machine(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    delay = delay_of(parts, host, operation)
    if delay.diagnosis is None:
        return None
    attention: WaitAttention = "refused" if delay.is_refused else "late"
    reason = "power" if delay.runs_old_system else attention
    return Wait(reason=reason, shown_as=attention, message=str(delay.diagnosis))


def _for_power(parts: Parts, host: Host, operation: Operation) -> Wait | None:
    if not (request := open_request(parts.store, host, operation)):
        return None
    return Wait(reason="power", message=f"{capitalized(request, [host.hostname]).rstrip('.')}.")
