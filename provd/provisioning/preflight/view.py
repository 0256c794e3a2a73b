"""The result of a preflight, for the API and the command line."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Annotated, TypedDict

from attrs import evolve

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import plan_guests
from provd.cluster.final_backup.plan import BackupPlan
from provd.cluster.ok_to_stop.guests import immovable
from provd.domain.checks import Result
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.untested import Untested
from provd.domain.disks.recognition import stable_name
from provd.domain.hosts import HostId
from provd.domain.provisioning.plan_rows import PlanRowView, plan_lines
from provd.domain.provisioning.restore import Restore, describe_root_password
from provd.domain.text.channels import use_option
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.checks.data.restore import rebuild_forecast
from provd.provisioning.preflight.checks.joining.profile_storage import pool_disks
from provd.provisioning.preflight.choices import choice, untested_consents, untested_parts
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.losses import configured_disks, erased_disks
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    Sections,
    check_views,
    interruptions,
    pinned_losses,
    plan_view,
    restore_details,
    restore_losses,
)
from provd.provisioning.preflight.plan_rows import rebuild_rows
from provd.provisioning.preflight.run import PreflightReport
from provd.store.database import timestamp

_KEEP_PASSWORD = use_option("--keep-root-password", '"keep_root_password": true', "Keep the root password")


class ForecastItemView(TypedDict):
    text: str
    """One line for people, with the first names."""
    title: str
    names: Sequence[str]
    size: int | None
    """In bytes."""
    blocks: bool
    usual: bool
    """Every system has such things, so it needs no attention."""


class ForecastView(TypedDict):
    comes_back: Sequence[ForecastItemView]
    changes: Sequence[ForecastItemView]
    archived: Sequence[ForecastItemView]
    """It does not come back, but provd keeps a copy for some time."""
    lost: Sequence[ForecastItemView]


class GivenUpView(TypedDict):
    vmid: int
    name: str
    node: str
    text: str
    """For people. It names the node of a guest that is on another node."""


class RootPasswordView(TypedDict):
    message: str
    """Which password root has on the new system."""
    can_keep: bool
    """provd knows the old one, so `keep_root_password` in the request can choose."""
    is_kept: bool


class PreflightView(OperationPlanView):
    host_id: HostId
    hostname: str
    at: Annotated[str, datetime]
    missing_options: Sequence[str]
    """The fields that the request has to set to true, so that no guest is lost."""
    erases: Sequence[str]
    """The disks that a rebuild erases, as the configuration names them."""
    disks: Sequence[str]
    """The same disks with model and size, if known."""
    serials: Sequence[str]
    """The same disks by serial number, for `disks` of the request. Empty: not all are known."""
    member: bool
    """The cluster lists the host."""
    first_installation: bool
    """provd knows no earlier system of the host."""
    only_node: bool
    """It lists no other one, so a rebuild needs `back_up_guests`."""
    guests: Sequence[str]
    """On that node, as far as they are known."""
    given_up: Sequence[GivenUpView]
    """The guests that are discarded if you override the blocked checks. The others move, or lose nothing."""
    migrating: Sequence[str]
    """The guests that migrate to other nodes first."""
    restarting: Sequence[str]
    """The guests that must restart to migrate, and need `restart_guests` for that."""
    interrupted: Sequence[str]
    """All running guests that restart if they migrate."""
    sitting_out: Sequence[str]
    """The guests that go through a backup, or that need `back_up_guests` for that."""
    labels: Mapping[str, str]
    """Each guest of these lists as Proxmox VE names it, like `VM 100 (web)` for `100 web`."""
    back_up_guests: bool
    backup_storage: str
    """It takes their backups. Empty: none is needed, or none is fit."""
    backup_storages: Sequence[str]
    """All that are fit."""
    can_move_guests: bool
    drain: bool
    can_drain: bool
    restart_guests: bool
    restore: Restore
    root_password: RootPasswordView
    untested: Sequence[Untested]
    """The parts of this rebuild that need your consent, in `accept_untested` of the request."""
    accept_untested: Sequence[Untested]
    forecast: ForecastView | None
    """What becomes of the old system, if there is one."""
    plan: Sequence[PlanRowView]
    """The values of the installation, each with its source."""


def report_view(report: PreflightReport, facts: RebuildFacts, steps: Sequence[str] = ()) -> PreflightView:
    """Build the API's view of a preflight: its verdict and checks, and the affected disks and guests."""
    selection = facts.disk_selection
    guests = plan_guests(facts.stop_request, facts)
    backups = BackupPlan.of(facts.stop_request, facts)
    # A serial number gives up what is on a disk, so none is offered for a disk that provd has not read.
    serials = [
        stable_name(disk, selection.latest.disks) if disk.system or disk.contents is not None else ""
        for disk in selection.chosen
    ]
    restarting = [move.guest for move in guests.moves if move.way is MigrationMode.RESTARTS]
    backed_up = guests.via_backup or immovable(facts.stop_request, facts)
    serials = serials if all(serials) else []
    storage = backups.decided().storage if backups else ""
    forecast = with_discarded(rebuild_forecast(facts), report)
    password = root_password_view(facts)
    rows = rebuild_rows(facts)
    disks = erased_disks(facts)
    migrating = _labels(move.guest for move in guests.moves) if facts.choices.drain else ""
    way_back = (check for check in report.checks if (check.name, check.result) == ("way back", Result.OK))
    for_pools = pool_disks(facts)
    pinned = {"disks": serials, "backup_storage": storage, "pool_disks": for_pools}
    is_password_lost = not (password["is_kept"] or facts.is_first_installation)
    plan = plan_view(
        check_views(report.checks),
        report.message,
        choices=[
            *_migration_choice(report, facts),
            *_restore_choices(report, facts, password),
            *_guest_choices(report, facts, restarting, backed_up),
            *_storage_choice(backups),
            *untested_consents(report.checks),
        ],
        still_blocked=(check.name for check in report.missing.remaining),
        override={
            "force": facts.host.hostname,
            "force_only": [check.name for check in report.blockers],
            "give_up": [guest.vmid for guest in report.discarded],
        },
        changes={
            "Install" if facts.is_first_installation else "Rebuild": [_what_happens(report.hostname, facts)],
            "Settings": plan_lines(rows),
            "Way back": [f"{check.message} {check.advice}".strip() for check in way_back],
            **({} if is_password_lost else password_section(password)),
        },
        losses={
            "Migrated": [migrating] if migrating else [],
            **interruptions(report),
            **restore_losses(forecast),
            **(password_section(password) if is_password_lost else {}),
        },
        details=restore_details(forecast),
        steps=steps,
        effect=f"This erases {', '.join(disks) or 'the disk'} of {report.hostname}"
        f"{discarded_clause(report, facts.guests)}.{uses_for_pools(for_pools)}",
        as_shown={field: value for field, value in pinned.items() if value} | pinned_losses(report),
    )
    return {
        **plan,
        "host_id": report.host_id,
        "hostname": report.hostname,
        "at": timestamp(report.at),
        "missing_options": report.missing.names,
        "erases": configured_disks(facts),
        "disks": disks,
        "serials": serials,
        "member": facts.cluster_node is not None,
        "first_installation": facts.is_first_installation,
        "only_node": facts.is_only_node,
        "guests": [guest.id_and_name for guest in facts.guests],
        "given_up": discarded_guests_view(report),
        "migrating": [move.guest.id_and_name for move in guests.moves],
        "restarting": [guest.id_and_name for guest in restarting],
        "interrupted": [guest.id_and_name for guest in guests.restarted],
        "sitting_out": [guest.id_and_name for guest in backed_up],
        "labels": {
            guest.id_and_name: guest.label
            for guest in (*facts.guests, *restarting, *guests.restarted, *backed_up)
        },
        "back_up_guests": facts.choices.final_backup_plan is not None,
        "backup_storage": storage,
        "backup_storages": list(backups.choices) if backups else [],
        "can_move_guests": _can_move_guests(facts),
        "drain": facts.choices.drain,
        "can_drain": facts.credentials.ssh_key and facts.cluster_node is not None,
        "restart_guests": facts.choices.restart_guests,
        "plan": rows,
        "restore": facts.restoration.restore,
        "root_password": password,
        "untested": untested_parts(report.checks),
        "accept_untested": facts.choices.accept_untested,
        "forecast": forecast_view(forecast),
    }


def _what_happens(name: str, facts: RebuildFacts) -> str:
    """Return a sentence on what a rebuild does to a host: as the only node, a node, or outside a cluster."""
    if facts.is_only_node:
        return f"{name} is saved, installed, and gets the configuration of its cluster back."
    if facts.cluster_node is None:
        return f"{name} boots from the network, and is installed."
    return f"{name} boots the installer, leaves the cluster, is installed, and joins it again."


def uses_for_pools(disks: Sequence[str]) -> str:
    """Return the sentence, after a space, that names the blank disks of new pools, if there are any."""
    return f" It uses the blank disks {', '.join(disks)} for data." if disks else ""


def _can_move_guests(facts: RebuildFacts) -> bool:
    return evolve(facts, choices=evolve(facts.choices, drain=True)).drains


def _migration_choice(report: PreflightReport, facts: RebuildFacts) -> Iterator[PlanChoiceView]:
    """Yield the choice whether the guests of a node migrate. It is a consent if that is off by default."""
    is_missing = "drain" in report.missing.names
    is_unread = any((check.name, check.result) == ("guests", Result.UNKNOWN) for check in report.checks)
    if is_missing or (_can_move_guests(facts) if facts.guests else is_unread):
        question = f"Migrate its guests, and bring them back: {_labels(facts.guests)}?"
        yield choice(
            "drain",
            None if is_missing else facts.choices.drain,
            label="Its guests",
            options={"true": "Migrate them away and back", "false": "Discard them, losing local disks"},
            default=True,
            **{"question": question, "check": "guests"} if is_missing else {},
        )


def _restore_choices(
    report: PreflightReport, facts: RebuildFacts, password: RootPasswordView
) -> Iterator[PlanChoiceView]:
    """Yield the choices about what comes back from the old system, if there is one."""
    if facts.cluster_node is not None or facts.restoration.forecast is not None:
        yield choice("restore", facts.restoration.restore, question="What does it get back?")
        yield from password_choices(report.hostname, password)


def _guest_choices(
    report: PreflightReport, facts: RebuildFacts, restarting: Sequence[Guest], backed_up: Sequence[Guest]
) -> Iterator[PlanChoiceView]:
    """Yield the consents to the restarts and backups that the guests need."""
    needed = dict.fromkeys(report.missing.names, "guests")
    if restarting or "restart_guests" in needed:
        question = f"These guests cannot migrate live: {_labels(restarting)}. May they restart?"
        yield choice(
            "restart_guests",
            facts.choices.restart_guests,
            question=question if restarting else "",
            default=True,
            check=needed.get("restart_guests", ""),
            follows=True,
        )
    has_reason = bool(backed_up) or facts.is_only_node
    if has_reason or "back_up_guests" in needed:
        named = _labels(backed_up) or "none needs one"
        question = f"Guests that cannot migrate go through a backup, and are off meanwhile: {named}. Do that?"
        yield choice(
            "back_up_guests",
            facts.choices.final_backup_plan is not None,
            label=f"Guests that cannot migrate go through a backup: {named}",
            within="drain",
            question=question if has_reason else "",
            default=facts.is_only_node,
            check=needed.get("back_up_guests", ""),
            follows=True,
        )


def _storage_choice(backups: BackupPlan | None) -> Iterator[PlanChoiceView]:
    """Yield the choice among the storages that are fit for the backups of guests."""
    if backups and backups.choices:
        options = {name: name for name in sorted(backups.choices)}
        yield choice("backup_storage", backups.decided().storage, options=options)


def root_password_view(facts: RebuildFacts) -> RootPasswordView:
    """Say which password root has on the new system, and whether it can keep the old one."""
    plan = facts.restoration.plan
    is_manual_install = facts.manual_install is not None
    is_kept = facts.restoration.keeps_root_password and not is_manual_install
    message = f"{describe_root_password(is_manual_install=is_manual_install, is_kept=is_kept)}."
    if is_manual_install or is_kept:
        return {"message": message, "can_keep": is_kept, "is_kept": is_kept}
    if plan is not None or facts.cluster_node is not None:
        message += f" No other one works on {facts.name} then."
    return {
        "message": message,
        "can_keep": plan is not None and plan.can_keep_root_password,
        "is_kept": False,
    }


def password_section(password: RootPasswordView) -> Sections:
    """Return the section of a plan that says which password root gets."""
    offer = (
        f" To keep the old one, {_KEEP_PASSWORD}." if password["can_keep"] and not password["is_kept"] else ""
    )
    return {"Password": [password["message"] + offer]}


def password_choices(name: str, password: RootPasswordView) -> Iterator[PlanChoiceView]:
    """Yield the choice whether root keeps its password, if it can."""
    if password["can_keep"]:
        question = f"Keep the root password of {name}?"
        yield choice("keep_root_password", password["is_kept"], question=question, within="restore")


def discarded_guests_view(report: PreflightReport) -> Sequence[GivenUpView]:
    """Build the API's list of the guests that are discarded if the blocking checks are overridden."""

    def text(guest: Guest) -> str:
        """Return the guest's label, with its node if that is not the checked host."""
        return guest.label if guest.node.lower() == report.hostname else f"{guest.label} on {guest.node}"

    return [
        {"vmid": guest.vmid, "name": guest.name, "node": guest.node, "text": text(guest)}
        for guest in report.discarded
    ]


def discarded_clause(report: PreflightReport, guests: Iterable[Guest] = ()) -> str:
    """Return the end of a sentence that names the guests that an override discards, or an empty text."""
    if named := ", ".join(guest["text"] for guest in discarded_guests_view(report)):
        return f", and discards the guests {named}"
    if any(check.name == "guests" and not check.final for check in report.blockers):
        return f", and discards its guests {_labels(guests)}".rstrip()
    return ""


def _labels(guests: Iterable[Guest]) -> str:
    return ", ".join(guest.label for guest in guests)


def with_discarded(preview: RestorePreview | None, report: PreflightReport) -> RestorePreview | None:
    """Return the preview with the guests that an override discards among its losses."""
    names = tuple(guest["text"] for guest in discarded_guests_view(report))
    if preview is None or not names:
        return preview
    guests = PreviewItem("guests that an override discards", names, breaks=True)
    return evolve(preview, lost=[guests, *preview.lost])


def forecast_view(forecast: RestorePreview | None) -> ForecastView | None:
    """Build the API's view of what a rebuild restores, changes, archives and loses."""

    def views(items: Sequence[PreviewItem]) -> Sequence[ForecastItemView]:
        """Convert items of the forecast to their views for the API."""
        return [
            {
                "text": str(item),
                "title": item.heading,
                "names": item.names,
                "size": item.size,
                "blocks": item.blocks,
                "usual": item.is_usual,
            }
            for item in items
        ]

    if forecast is None:
        return None
    return {
        "comes_back": views(forecast.comes_back),
        "changes": views([*forecast.changes, *forecast.saved]),
        "archived": views(forecast.archived),
        "lost": views(forecast.lost),
    }
