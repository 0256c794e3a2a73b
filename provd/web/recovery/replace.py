"""The replacement of a dead node: checks, dialog and start."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, TypedDict

import trio
from attrs import evolve
from quart import Blueprint, Response, g, request

from provd.cluster.dead_node import confirmation
from provd.cluster.dead_node.power_check import votes_to_lower
from provd.domain.baremetal.power import PowerState
from provd.domain.checks import Result
from provd.domain.cluster.untested import Untested
from provd.domain.disks.recognition import stable_name
from provd.domain.errors import Conflict
from provd.domain.guests.condition import Place
from provd.domain.guests.data_sources import rank_sources
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation
from provd.domain.provisioning.plan_rows import PlanRowView, plan_lines
from provd.domain.provisioning.restore import Restore
from provd.domain.recovery.forecast.expendable import Mark
from provd.domain.text.wording import duration
from provd.host_os.restore import network
from provd.parts import Parts
from provd.provisioning.manual_install.sheet.offer import blocks_pxe_boot
from provd.provisioning.preflight.choices import (
    choice,
    dead_node_consents,
    password_choice,
    untested_consents,
    untested_parts,
)
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    check_views,
    pinned_losses,
    plan_view,
    restore_details,
    restore_losses,
)
from provd.provisioning.preflight.plan_rows import rebuild_rows
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.view import (
    ForecastView,
    RootPasswordView,
    forecast_view,
    password_choices,
    password_section,
    root_password_view,
    with_discarded,
)
from provd.recovery.replace import guest_checks
from provd.recovery.replace.facts import ReplacementFacts, ReplaceRequest
from provd.recovery.replace.start import options_of
from provd.status.waits import needs_password
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.store.database import Db, now
from provd.store.host_os import config_backup
from provd.web.hosts.host_views import check_password
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, sent_fields, show_plan, started
from provd.web.provisioning.manual_install import sheet_for
from provd.web.recovery import failback, rescue
from provd.web.recovery import guests as guest_tasks
from provd.web.rendering import wants_fragment


class CardMappingView(TypedDict):
    name: str
    old_mac: str
    mac: str | None
    """The card that takes the name."""
    used: bool
    """The network of the old system needs it."""


class VolumeFateView(TypedDict):
    key: str
    volume: str
    place: Place
    message: str
    in_replica: bool | None
    """None: provd has found no replica."""
    in_backup: bool | None


class GuestFateView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    fate: RecoveryOption
    message: str
    backup: str | None
    """What `restore_guests` would restore."""
    restorable: bool
    """`restore_guests` can name it. Without `backup`, provd looks for one after the join."""
    had_no_backup: bool
    """The last forecast saw no backup of it that would survive."""
    may_have_newer_data: bool
    """Its replica is newer than `backup`, or `backup` is old and provd cannot read all backup storages."""
    warning: str
    """Why another source may be better than its backup."""
    replica: str | None
    """The node on which provd can start it from a replica."""
    only_on_old_system: Sequence[str]
    """The keys of its volumes that may stay in the old system, and have no known backup or replica."""
    partly_saved: bool
    """It has such volumes, and can come back without them."""
    lost: bool
    """provd knows of nothing outside the old system with which it could come back."""
    leaves_data: bool
    """`only_on_old_system` has data that is not expendable, and a repaired old system could still rejoin."""
    has_disks_left: bool
    """Some of its disks may have survived."""
    volumes: Sequence[VolumeFateView]


class ReplacementView(OperationPlanView):
    hostname: str
    lockout: str
    """What happens to the old system, as a clause without a subject."""
    snapshot: int | None
    snapshot_at: Time | None
    snapshot_current_at: Time | None
    """When these settings were saved, or last found unchanged."""
    restore: Restore
    root_password: RootPasswordView
    forecast: ForecastView | None
    """What comes back from the configuration backup, and what does not."""
    cards: Sequence[CardMappingView]
    """Empty for the same machine."""
    new_cards: Mapping[str, str]
    """The present name of each card of an inspected machine, by MAC address."""
    new_disks: Mapping[str, str]
    """Its disks, by serial number."""
    guests: Sequence[GuestFateView]
    newer_replicas: Mapping[str, int]
    """By guest ID, the Unix time of each replica that is newer than the backup. Send it with the start."""
    recommended_guests: Sequence[int]
    """The `restore_guests` that provd recommends: those whose backup is their best source."""
    needs_word: bool
    """No power driver reports the old system as off, so `old_system_is_off` is needed."""
    last_node: bool
    """No node answers, so it gets the cluster's configuration. That needs `all_nodes_are_off`."""
    standalone: bool
    """It comes back without a cluster."""
    needs_lower_votes: bool
    untested: Sequence[Untested]
    plan: Sequence[PlanRowView]
    """The values of the installation, each with its source. provd chooses the disks on the machine."""


def replacement_view(parts: Parts, report: PreflightReport, facts: ReplacementFacts) -> ReplacementView:
    """Return the dry run of a node's replacement: checks, configuration backup, NICs, guests and steps."""
    used = network.used_nics(facts.old) if facts.old is not None else frozenset()
    seen = facts.candidate.inspected if facts.candidate is not None else None
    disks = facts.new_disks or ()
    new_cards = {str(link.mac): link.name for link in (seen.links if seen is not None else ())}
    new_disks = {
        serial: disk.detailed + (": blank" if disk.blank else "")
        for disk in disks
        if (serial := stable_name(disk, disks))
    }
    is_alive = facts.life.answers or (facts.cluster_node is not None and facts.cluster_node.online)
    marks = parts.recovery.forecasts.marks()
    steps = parts.sequencer.plan(Kind.REPLACE, facts.newcomer.host, options_of(report, facts))
    checks = check_views(report.checks)
    needs_word = not is_alive and facts.life.power is not PowerState.OFF and not facts.last_node
    is_last = facts.last_node is not None and not is_alive and not facts.last_node.running
    is_standalone = facts.last_node is not None and not facts.last_node.revival.cluster
    lowers_votes = facts.cluster is not None and bool(votes_to_lower(facts.cluster, facts.name))
    password = root_password_view(facts.newcomer)
    forecast = with_discarded(facts.newcomer.restoration.forecast, report)
    rows = [row for row in rebuild_rows(facts.newcomer) if not row["label"].startswith("Disk")]
    lockout = _lockout(facts.name, is_last=is_last, is_standalone=is_standalone)
    consents = dead_node_consents(
        checks,
        facts.request,
        facts.name,
        old_system_is_off=needs_word,
        all_nodes_are_off=is_last,
        lower_expected_votes=lowers_votes,
    )
    is_moved = facts.move is not None and not facts.move.has_run_again  # provd has switched it off itself.
    plan = plan_view(
        checks,
        report.message,
        choices=[
            *(_machine_choices(parts, facts) if facts.request.manual_install is None else ()),
            *_card_choices(facts, used, new_cards),
            *(_disk_choices(report, facts, new_disks) if facts.request.manual_install is None else ()),
            *(consent for consent in consents if not (is_moved and consent["value"])),
            *untested_consents(report.checks),
            *password_choices(facts.name, password),
            *([choice("restore", facts.newcomer.restoration.restore)] if facts.config_backup else ()),
            *password_choice(needs_password(parts, facts.host)),
        ],
        still_blocked=(),  # Most checks depend on the consents.
        override={"force": [check.name for check in report.blockers]},
        changes={
            "Replace": [_what_happens(report, facts)],
            "Settings": plan_lines(rows),
            **(password_section(password) if password["is_kept"] else {}),
        },
        losses={**restore_losses(forecast), **({} if password["is_kept"] else password_section(password))},
        details=restore_details(forecast),
        steps=[row.title for row in steps],
        effect=f"This {lockout}, and {_target(facts.request)}.",
        as_shown=_as_shown(report, facts),
    )
    return {
        **plan,
        "hostname": facts.name,
        "lockout": lockout,
        "snapshot": facts.config_backup.id if facts.config_backup is not None else None,
        "snapshot_at": rfc3339(facts.config_backup.taken_at) if facts.config_backup is not None else None,
        "snapshot_current_at": rfc3339(facts.current_at) if facts.current_at is not None else None,
        "restore": facts.newcomer.restoration.restore,
        "root_password": password,
        "forecast": forecast_view(forecast),
        "cards": [
            {
                "name": nic.name,
                "old_mac": str(nic.mac),
                "mac": str(facts.cards[nic.name]) if nic.name in facts.cards else None,
                "used": nic.name in used,
            }
            for nic in (facts.old_nics if facts.candidate is not None else ())
        ],
        "new_cards": new_cards,
        "new_disks": new_disks,
        "guests": [_guest_recovery_view(facts, guest, marks) for guest in facts.prediction.recoveries],
        "newer_replicas": facts.prediction.newer_replicas,
        "recommended_guests": facts.prediction.recommended(report.at),
        "needs_word": needs_word,
        "last_node": is_last,
        "standalone": is_standalone,
        "needs_lower_votes": lowers_votes,
        "untested": untested_parts(report.checks),
        "plan": rows,
    }


def _machine_choices(parts: Parts, facts: ReplacementFacts) -> Iterator[PlanChoiceView]:
    """Yield the choice of the machine that provd installs, and for another one its type and serial number."""
    request = facts.request
    machines = parts.store.read(lambda db: _candidates(db, facts.host))
    yield choice(
        "mac",
        str(request.mac or ""),
        label="Machine",
        options={"": "The same machine, with a new system disk"}
        | {mac: f"{mac}: {about}" for mac, (about, _) in machines.items()},
        hint="" if machines else "To choose another machine, boot it from the network first.",
    )
    if request.mac is not None:
        types = {key: key for key in parts.server_types.current}
        yield choice("server_type", facts.newcomer.host.server_type, options=types, within="mac")
        yield choice(
            "serial",
            next(iter(request.serial.serials), request.serial.uuid) if request.serial else None,
            label="Serial number on its label",
            hint="Without it, you confirm the machine before it joins.",
            within="mac",
        )


def _card_choices(
    facts: ReplacementFacts, used: frozenset[str], new_cards: Mapping[str, str]
) -> Iterator[PlanChoiceView]:
    """Yield the choice of the network card of another machine that takes each old name."""
    options = {mac: f"{mac}, now {name}" for mac, name in new_cards.items()}
    for nic in facts.old_nics if facts.candidate is not None else ():
        yield choice(
            f"cards.{nic.name}",
            str(facts.cards.get(nic.name, "")),
            label=f"{nic.name}, which was {nic.mac}{'' if nic.name in used else ', not in use'}",
            options={"": "No network card", **options} if options else {},
            group="Which network card takes which old name",
            within="mac",
        )


def _disk_choices(
    report: PreflightReport, facts: ReplacementFacts, new_disks: Mapping[str, str]
) -> Iterator[PlanChoiceView]:
    """Yield the choice of the system disks: among those of an inspected machine, or else by serial number."""
    named = facts.request.disks
    for serial, about in new_disks.items():
        group = "Disks to erase for the system"
        yield choice("disks", serial in named, label=about, item=serial, group=group, within="mac")
    if not new_disks:
        is_asked = any(check.name == "disks" and check.result is not Result.OK for check in report.checks)
        yield choice(
            "disks",
            " ".join(named),
            label="Serial number of the new system disk",
            kind="words",
            is_rare=not (named or is_asked),
            within="mac",
        )


def _lockout(name: str, *, is_last: bool, is_standalone: bool) -> str:
    if is_standalone:
        return f"gives the name and address of {name} to a new system"
    return (
        f"makes {name} the only node of its cluster"
        if is_last
        else f"locks the old {name} out of its cluster"
    )


def _target(request: ReplaceRequest) -> str:
    """Return what happens to the new machine, as a clause without a subject."""
    if request.manual_install is not None:
        return f"takes over the system at {request.manual_install.address}"
    return f"erases {', '.join(request.disks) or 'a blank disk, or one that you select later'}"


def _what_happens(report: PreflightReport, facts: ReplacementFacts) -> str:
    """Return one sentence on how the node is replaced, and which configuration backup it gets."""
    onto = facts.request.manual_install
    what = (
        f"The system at {onto.address} becomes {facts.name}" if onto else f"{facts.name} is installed again"
    )
    if (saved := facts.config_backup) is None:
        return f"{what}, without a configuration backup."
    age = duration(max(0, (report.at - (facts.current_at or saved.taken_at)).total_seconds()))
    return f"{what}, with configuration backup {saved.id}, which was current {age} ago."


def _as_shown(report: PreflightReport, facts: ReplacementFacts) -> dict[str, Any]:
    """Return the fields that pin the configuration backup, the replicas, the cards and the losses."""
    replicas = facts.request.newer_replicas
    shown: dict[str, Any] = {
        "snapshot": facts.config_backup.id if facts.config_backup is not None else None,
        "newer_replicas": facts.prediction.newer_replicas if replicas is None else dict(replicas),
        **pinned_losses(report),
    }
    if facts.candidate is not None and facts.old_nics:
        shown["cards"] = {
            nic.name: str(facts.cards[nic.name]) for nic in facts.old_nics if nic.name in facts.cards
        }
    return shown


def _guest_recovery_view(
    facts: ReplacementFacts, recovery: GuestRecovery, marks: Sequence[Mark]
) -> GuestFateView:
    """Return the API view of how a guest and each of its volumes would come back in a replacement."""
    guest = recovery.guest
    final = facts.prediction.final_backup(recovery)
    ranking = rank_sources(guest)
    is_removed = facts.cluster is not None and facts.cluster_node is None
    return {
        "vmid": guest.vmid,
        "name": guest.name,
        "label": guest.label,
        "fate": recovery.recovery_option,
        "message": f"{recovery.message} provd restores its final backup {final}."
        if final
        else recovery.message,
        "backup": recovery.backup.volume if recovery.backup is not None else None,
        "restorable": facts.prediction.can_restore(recovery) and not final,
        "had_no_backup": recovery.had_no_backup,
        "may_have_newer_data": ranking.may_have_newer_data(now()),
        "warning": " ".join(doubt.value for doubt in ranking.doubts_against_restore(now())),
        "replica": recovery.replica.node if recovery.replica is not None else None,
        "only_on_old_system": facts.prediction.only_on_old_system(recovery),
        "partly_saved": facts.prediction.is_partly_saved(recovery),
        "lost": facts.prediction.is_lost(recovery),
        "leaves_data": not is_removed and facts.prediction.leaves_needed_data(recovery, marks),
        "has_disks_left": bool(guest.disks_left),
        "volumes": [
            {
                "key": volume.key,
                "volume": volume.name,
                "place": volume.place,
                "message": f"{volume}.",
                "in_replica": volume.key in guest.replica.holds if guest.replica is not None else None,
                "in_backup": volume.key in guest.backup.holds if guest.backup is not None else None,
            }
            for volume in guest.volumes
        ],
    }


def _candidates(db: Db, host: Host) -> Mapping[str, tuple[str, HostId | None]]:
    """Return the discovered machines and spare hosts that can replace `host`, by MAC address.

    Each has a description. A spare host also has its ID.
    """
    machines: dict[str, tuple[str, HostId | None]] = {
        str(seen.mac): (", ".join(filter(None, ["discovered", seen.model, seen.label, seen.address])), None)
        for seen in hosts.sightings(db, replaced=host.id)
        if not seen.ignored
    }
    for other in hosts.everyone(db):
        is_node = (
            node_machines.of_host(db, other) is not None or config_backup.latest(db, other.id) is not None
        )
        if other.id != host.id and other.state is State.REGISTERED and not other.protected and not is_node:
            machines[str(other.mac)] = f"the spare host {other.hostname}", other.id
    return machines


async def _confirming_rescue(parts: Parts, facts: ReplacementFacts) -> Operation | None:
    """Return the rescue whose confirmation that the node is off counts, unless the request has an answer."""
    if facts.life.answers or facts.life.power is PowerState.ON:
        await parts.app_state.change(lambda change: confirmation.end_after_rescue(change, facts.host))
        return None
    is_answered = "old_system_is_off" in await sent_fields()
    if is_answered or facts.move is not None:
        return None
    uptime = trio.current_time() - parts.started
    return await confirmation.lasting_rescue(parts.store, parts.proxmox.admin, facts.host, facts.node, uptime)


async def _with_proposals(
    body: ReplaceRequest, report: PreflightReport, facts: ReplacementFacts
) -> ReplaceRequest:
    """Return the request of the dialog, in which the recommended guests come back by default."""
    sent = await sent_fields()
    guests = body.restore_guests if "restore_guests" in sent else facts.prediction.recommended(report.at)
    starts = body.start_as_before if "start_as_before" in sent else bool(guests)
    return evolve(body, restore_guests=guests, start_as_before=starts)


async def _form(
    parts: Parts,
    plan: ReplacementView,
    report: PreflightReport,
    facts: ReplacementFacts,
    confirmed: Operation | None,
) -> ReplacementView | Response:
    """Return the form of a replacement. `confirmed` is the rescue whose confirmation it takes over.

    The page names its way in `X-Fragment`. Without one, it gets the USB stick if a PXE boot is blocked.
    """
    way = request.headers["X-Fragment"]
    if way not in ("pxe", "stick"):
        way = "stick" if any(map(blocks_pxe_boot, report.checks)) else "pxe"
    needs_system = way == "stick" and facts.request.manual_install is None
    spare = facts.candidate.spare if facts.candidate is not None else None
    return await show_plan(
        plan,
        f"Replace {facts.name}?",
        "" if needs_system else "Replace" if way == "stick" else "Erase and replace",
        "replace",
        start="" if needs_system else f"POST {request.path}{f'?rescue={confirmed.id}' if confirmed else ''}",
        typed="" if way == "stick" else facts.name,
        manual="dead-node#bring-the-node-back",
        way=way,
        sheet=await sheet_for(parts, facts.host) if needs_system else None,
        asked=facts.request,
        confirmed=confirmed,
        guests_check=guest_checks.guests(facts, has_list=True),
        inspection=f"/api/hosts/{spare.id}/inspect"
        if spare
        else f"/api/sightings/{facts.request.mac}/inspect",
    )


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes for a dead node: its replacement, guest tasks, rescue and failback."""
    api = Blueprint("replace", __name__, url_prefix="/api")

    @api.post("/hosts/<id:host_id>/replace")
    @endpoint
    async def replace_host(
        host_id: HostId,
        body: ReplaceRequest,
        *,
        dry_run: DryRun = False,
        rescue: Annotated[
            int | None, "For the start: take `old_system_is_off` from this rescue, if that still counts."
        ] = None,
    ) -> Accepted[OperationView] | ReplacementView | Response:
        """Replace a dead cluster node with a new disk or another machine, from its configuration backup.

        A replacement that is blocked gets status 409 with the blocking `checks`.
        """
        await check_password(parts, host_id, body.cluster_password)
        if not dry_run:
            if rescue is not None:
                _, facts = await parts.recovery.replace_starter.check(host_id, body)
                confirmed = await _confirming_rescue(parts, facts)
                if confirmed is None or confirmed.id != rescue:
                    raise Conflict(
                        f"{facts.name} may have run since. Check again, and confirm that it is off"
                    )
                body = evolve(body, old_system_is_off=True)
            operation = await parts.recovery.replace_starter.start(host_id, body, g.actor)
            return started(parts, operation)
        report, facts = await parts.recovery.replace_starter.check(host_id, body)
        confirmed = await _confirming_rescue(parts, facts) if wants_fragment() else None
        preset = await _with_proposals(body, report, facts) if wants_fragment() else body
        if confirmed is not None:
            preset = evolve(preset, old_system_is_off=True)
        if preset != body:
            body = preset
            report, facts = await parts.recovery.replace_starter.check(host_id, body)
        plan = replacement_view(parts, report, facts)
        return await _form(parts, plan, report, facts, confirmed) if wants_fragment() else plan

    guest_tasks.add_routes(api, parts)
    rescue.add_routes(api, parts)
    failback.add_routes(api, parts)
    return api
