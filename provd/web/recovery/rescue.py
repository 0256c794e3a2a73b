"""The rescue of a dead node's guests: plan, dialog and start."""

from collections.abc import Mapping, Sequence
from typing import Annotated, TypedDict

from quart import Blueprint, Response, g, request

from provd.domain.checks import Result
from provd.domain.guests.copy_time import how_old
from provd.domain.guests.data_sources import Source
from provd.domain.hosts import HostId
from provd.domain.recovery.rescue import PlannedGuest, RescuePlan, RescueRequest, Verdict
from provd.domain.text.labels import check_words
from provd.domain.text.wording import counted, listed
from provd.parts import Parts
from provd.provisioning.preflight.choices import (
    choice,
    dead_node_consents,
)
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    check_views,
    plan_view,
)
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started
from provd.web.recovery.dead_node import next_step_with
from provd.web.recovery.dead_node_rows import obstacles, planned_rows
from provd.web.rendering import fragment

_STAYS = {
    Verdict.CANNOT_COME: "cannot be rescued",
    Verdict.LEFT_OUT: "is left out",
    Verdict.BY_HA: "is left to HA",
    Verdict.DONE: "needs no rescue",
}
"""The summary for each verdict with which provd does not rescue a guest."""


class LossView(TypedDict):
    key: str
    """Of its configuration, like `mp0` or `usb0`."""
    reason: str
    needs_consent: bool
    """False for a CD image that is only ejected."""


class BackupChoiceView(TypedDict):
    volume: str
    at: Time


class PlannedGuestView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    verdict: Verdict
    """With `needs_consent`, it comes only if the request names its losses in `without`, or its
    outdated backup in `backup`.
    """
    summary: str
    """Its target, its source and the age of its data, in a few words."""
    message: str
    advice: str
    source: Source | None
    target: str | None
    data_at: Time | None
    """The time of its replica or backup. None: its data is current, or its backup is chosen later."""
    backup: str | None
    losses: Sequence[LossView]
    after: Sequence[int]
    """The guests for which it waits, because they serve its disks or its backup."""
    starts: bool
    needs_overcommit: bool
    """It only fits if the request sets its `overcommit`."""
    has_outdated_backup: bool
    """Its backup is old, and older than its replica. It only comes if the request names that `backup`."""
    is_undecided: bool
    """provd cannot tell which copy is the newest. It only comes with `backup` or `from_replica`."""
    has_replica: bool
    targets: Sequence[str]
    """The nodes that could take it."""
    backups: Sequence[BackupChoiceView]


class ConfirmedGuestView(TypedDict):
    vmid: int
    target: str
    backup: str
    from_replica: bool
    without: Sequence[str]
    storages: Mapping[str, str]
    overcommit: bool


class ConfirmationView(TypedDict):
    leave_out: Sequence[int]
    guests: Sequence[ConfirmedGuestView]
    only_chosen: bool
    old_system_is_off: bool
    lower_expected_votes: bool
    discard_old_data: bool
    keep_old_data: bool
    old_data_of: Sequence[int]


class OldDataView(TypedDict):
    vmid: int
    label: str
    sizes: Mapping[str, int]
    """The bytes of its old volumes, by storage. If they are kept, a new replica needs as much again."""
    has_other_replica: bool
    can_discard: bool
    is_kept: bool


class RescueView(OperationPlanView):
    hostname: str
    guests: Sequence[PlannedGuestView]
    """Servers come before their clients."""
    needs_word: bool
    """No power driver reports the old system as off, so `old_system_is_off` is needed."""
    needs_lower_votes: bool
    old_data: Sequence[OldDataView]
    """The replicated guests that may have newer data on the dead node."""
    confirmation: ConfirmationView
    """The request that carries out exactly this plan, and accepts its losses."""


def rescue_view(plan: RescuePlan) -> RescueView:
    """Return the API view of a rescue plan, with the request that confirms exactly this plan."""
    has_guest_problem = any(
        guest.stays_behind or guest.has_real_loss or guest.needs_overcommit for guest in plan.guests
    )
    warns = has_guest_problem or any(check.result is Result.WARNING for check in plan.checks)
    unless_blocked = Result.WARNING if warns else Result.OK
    confirmation: ConfirmationView = {
        "leave_out": plan.request.leave_out,
        "guests": [
            {
                "vmid": guest.vmid,
                "target": guest.target,
                "backup": guest.backup,
                "from_replica": guest.from_replica,
                "without": guest.without,
                "storages": guest.storages,
                "overcommit": guest.overcommit,
            }
            for guest in plan.accepted()
        ],
        "only_chosen": True,
        "old_system_is_off": plan.request.old_system_is_off,
        "lower_expected_votes": plan.request.lower_expected_votes,
        "discard_old_data": plan.request.discard_old_data,
        "keep_old_data": plan.request.keep_old_data,
        "old_data_of": [old.vmid for old in plan.old_data],
    }
    checks = check_views(plan.checks)
    consents = dead_node_consents(
        checks,
        plan.request,
        plan.node,
        old_system_is_off=plan.needs_off_confirmation,
        lower_expected_votes=plan.lowers_votes,
    )
    label = f"Discard what the guests wrote on {plan.node} after their last replication"
    discards = [choice("discard_old_data", plan.request.discard_old_data, label=label)]
    choices = [*consents, *(discards if any(old.can_discard for old in plan.old_data) else ())]
    return {
        **plan_view(checks, _conclusion(plan), choices=choices, effect=_effect(plan), as_shown=confirmation),
        "overridable": False,
        "hostname": plan.node,
        "verdict": Result.BLOCKED if plan.is_blocked else unless_blocked,
        "guests": [_guest_view(guest, plan) for guest in plan.guests],
        "needs_word": plan.needs_off_confirmation,
        "needs_lower_votes": plan.lowers_votes,
        "old_data": [
            {
                "vmid": old.vmid,
                "label": old.label,
                "sizes": old.sizes,
                "has_other_replica": old.has_other_replica,
                "can_discard": old.can_discard,
                "is_kept": old.is_kept,
            }
            for old in plan.old_data
        ],
        "confirmation": confirmation,
    }


def _conclusion(plan: RescuePlan) -> str:
    """Sum up a rescue plan in sentences: what blocks it, or which guests can and cannot be rescued."""
    if blocking := dict.fromkeys(check_words(check.name) for check in plan.checks if check.blocks):
        return f"The rescue is blocked ({', '.join(blocking)})."
    coming = plan.accepted()
    undecided = [guest.label for guest in plan.guests if guest.is_undecided]
    staying = (guest.label for guest in plan.guests if guest.verdict is Verdict.CANNOT_COME)
    stuck = [label for label in staying if label not in undecided]
    partly = sum(guest.has_real_loss for guest in plan.guests)
    losses = f", {partly} of them with losses" if partly else ""
    sentences = [
        "provd gives the cluster its quorum back." if plan.lowers_votes else "",
        f"{counted(coming, 'guest')} can be rescued{losses}." if coming else "",
        f"{listed(stuck)} cannot be rescued." if stuck else "",
        f"Choose the source of {listed(undecided)}." if undecided else "",
    ]
    if plan.old_data and not coming:
        verb = "discards" if plan.request.discard_old_data else "keeps"
        sentences.append(f"The rescue {verb} the old data of {counted(plan.old_data, 'guest')}.")
    return " ".join(filter(None, sentences)) or f"No guest of {plan.node} is left to rescue."


def _effect(plan: RescuePlan) -> str:
    """Return what a rescue does, and what each guest comes without. It is empty if there is nothing to do."""
    effects = ["lowers the expected votes"] if plan.lowers_votes else []
    if coming := [guest for guest in plan.guests if guest.verdict in (Verdict.COMES, Verdict.NEEDS_CONSENT)]:
        effects.append(f"rescues {counted(coming, 'guest')}")
    for verb, is_kept in (("keeps", True), ("discards", False)):
        if guests := [old for old in plan.old_data if old.is_kept == is_kept]:
            effects.append(f"{verb} the old data of {counted(guests, 'guest')}")
    sentences = [f"This {', and '.join(effects)}."] if effects else []
    sentences += [
        f"{guest.label} comes without {', '.join(loss.key for loss in guest.losses)}."
        for guest in coming
        if guest.losses
    ]
    sentences += [
        f"{guest.label} gets an old backup, although its replica is newer."
        for guest in plan.guests
        if guest.has_outdated_backup
    ]
    return "\n".join(sentences)


def _button(plan: RescuePlan) -> str:
    """Return the label of the button that starts a rescue, or an empty text if it has nothing to do."""
    if coming := plan.accepted():
        loses = any(guest.has_real_loss or guest.has_outdated_backup for guest in plan.guests)
        return f"Rescue {counted(coming, 'guest')}{', with these losses' if loses else ''}"
    if plan.lowers_votes:
        return "Lower the votes"
    return f"{'Discard' if plan.request.discard_old_data else 'Keep'} the old data" if plan.old_data else ""


def _summary(guest: PlannedGuest, plan: RescuePlan) -> str:
    """Return a guest's planned rescue in a few words (target, source, data age), or why it is not rescued."""
    if guest.is_undecided:
        return "needs your choice of its source"
    if guest.verdict in _STAYS:
        return _STAYS[guest.verdict]
    words = [f"to {guest.target}"]
    words.append("with its own disks" if guest.source is Source.SHARED else f"from a {guest.source}")
    if guest.data_at is not None:
        words.append(how_old(guest.data_at, plan.at, guest.earliest))
    if guest.after:
        labels = {other.vmid: other.label for other in plan.guests}
        words.append("after " + " and ".join(labels.get(vmid, f"guest {vmid}") for vmid in guest.after))
    return ", ".join(words if guest.starts else [*words, "stays off"])


def _guest_view(guest: PlannedGuest, plan: RescuePlan) -> PlannedGuestView:
    """Return the API view of one guest in a rescue plan."""
    return {
        "vmid": guest.vmid,
        "name": guest.name,
        "label": guest.label,
        "verdict": guest.verdict,
        "summary": _summary(guest, plan),
        "message": guest.message,
        "advice": guest.advice,
        "source": guest.source,
        "target": guest.target or None,
        "data_at": rfc3339(guest.data_at) if guest.data_at is not None else None,
        "backup": guest.backup or None,
        "losses": [
            {"key": loss.key, "reason": loss.reason, "needs_consent": loss.needs_consent}
            for loss in guest.losses
        ],
        "after": guest.after,
        "starts": guest.starts,
        "needs_overcommit": guest.needs_overcommit,
        "has_outdated_backup": guest.has_outdated_backup,
        "is_undecided": guest.is_undecided,
        "has_replica": guest.has_replica,
        "targets": guest.targets,
        "backups": [{"volume": backup.volume, "at": rfc3339(backup.at)} for backup in guest.backups],
    }


def _as_rows(parts: Parts, host_id: HostId, plan: RescuePlan) -> Response:
    """Render a rescue plan as the HTML table of guests on the page of the dead node."""
    report = parts.monitoring.node_watch.reports().get(plan.node.lower())
    blocking = obstacles(plan)
    has_choices = any(
        guest.target or guest.needs_overcommit or (guest.stays_behind and guest.backups)
        for guest in plan.guests
    )
    return fragment(
        "hosts/host/banners/outage-plan.html",
        rows=planned_rows(plan, report.reading.guests if report is not None else ()),
        host_id=host_id,
        vmids=[guest.vmid for guest in plan.guests],
        obstacles=check_views(blocking),
        is_idle=not (has_choices or plan.lowers_votes or plan.old_data or blocking),
        next_step=next_step_with(parts, parts.app_state.host(host_id), plan),
    )


def add_routes(api: Blueprint, parts: Parts) -> None:
    """Add the API route that plans and starts the rescue of a dead node's guests."""

    @api.post("/hosts/<id:host_id>/rescue")
    @endpoint
    async def rescue_guests(
        host_id: HostId,
        body: RescueRequest,
        *,
        dry_run: DryRun = False,
        assume_confirmed: Annotated[
            bool, "In a dry run, assume the confirmations about the dead node that it needs."
        ] = False,
    ) -> Accepted[OperationView] | RescueView | Response:
        """Bring the guests of a dead node up on the other nodes, from shared storage, replicas and backups.

        A guest stays behind if the request does not accept its losses. To carry out a plan as it was shown,
        send its `confirmation`. A rescue that is blocked, or has nothing to do, gets status 409.
        """
        if not dry_run:
            operation, _ = await parts.recovery.rescues.start(host_id, body, g.actor)
            return started(parts, operation)
        plan = await parts.recovery.rescues.plan(host_id, body, confirmed=assume_confirmed)
        if request.headers.get("X-Fragment") == "rows":
            return _as_rows(parts, host_id, plan)
        title = f"Rescue the guests of {plan.node}?"
        return await show_plan(
            rescue_view(plan), title, _button(plan), "rescue", manual="dead-node", asked=body
        )
