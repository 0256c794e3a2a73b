"""The result of a preflight, for the API and the command line."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Annotated, TypedDict

from attrs import evolve

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import plan_guests
from provd.cluster.final_backup.plan import BackupPlan
from provd.cluster.ok_to_stop.guests import immovable
from provd.domain.checks import Check, CheckView, Result, check_view
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.untested import Untested
from provd.domain.disks.recognition import stable_name
from provd.domain.failures import NoPlan
from provd.domain.hosts import HostId
from provd.domain.provisioning.plan_rows import PlanRowView
from provd.domain.provisioning.restore import Restore, describe_root_password
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.checks.data.restore import rebuild_forecast
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.plan_rows import rebuild_rows
from provd.provisioning.preflight.run import PreflightReport
from provd.store.database import timestamp


class PreflightCheckView(CheckView):
    overridable: bool
    """A rebuild can be started anyway, with the host's name in `force`."""
    note: bool
    """A warning that only informs: there is nothing to do about it."""
    routine: bool
    """A note that only repeats what you have asked for."""
    href: str
    """The page of the dashboard that resolves it; empty if there is none."""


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


class PreflightView(TypedDict):
    host_id: HostId
    hostname: str
    at: Annotated[str, datetime]
    verdict: Result
    """`blocked`, `warning` or `ok`."""
    message: str
    overridable: bool
    """All blocked checks can be overridden."""
    missing_options: Sequence[str]
    """The fields that the request has to set to true, so that no guest is lost."""
    still_blocked: Sequence[str]
    """The checks that block even with those, and with `untested` accepted."""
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
    steps: Sequence[str]
    """What the operation would do, in order. Empty in a check of several hosts."""
    checks: Sequence[PreflightCheckView]


def report_view(report: PreflightReport, facts: RebuildFacts, steps: Sequence[str] = ()) -> PreflightView:
    """Build the API's view of a preflight: its verdict and checks, and the affected disks and guests."""
    erases = [] if isinstance(facts.plan, NoPlan) else list(facts.plan.disks)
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
    return {
        "host_id": report.host_id,
        "hostname": report.hostname,
        "at": timestamp(report.at),
        "verdict": report.verdict,
        "message": report.message,
        "overridable": report.overridable,
        "missing_options": report.missing.names,
        "still_blocked": [check.name for check in report.missing.remaining],
        "erases": erases,
        "disks": [disk.detailed for disk in selection.chosen] or erases,
        "serials": serials if all(serials) else [],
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
        "backup_storage": backups.decided().storage if backups else "",
        "backup_storages": list(backups.choices) if backups else [],
        "can_move_guests": evolve(facts, choices=evolve(facts.choices, drain=True)).drains,
        "drain": facts.choices.drain,
        "can_drain": facts.credentials.ssh_key and facts.cluster_node is not None,
        "restart_guests": facts.choices.restart_guests,
        "plan": rebuild_rows(facts),
        "steps": steps,
        "restore": facts.restoration.restore,
        "root_password": root_password_view(facts),
        "untested": untested_parts(report.checks),
        "accept_untested": facts.choices.accept_untested,
        "forecast": forecast_view(forecast, report) if (forecast := rebuild_forecast(facts)) else None,
        "checks": [preflight_check_view(check) for check in report.checks],
    }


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


def untested_parts(checks: Sequence[Check]) -> Sequence[Untested]:
    """Return the untested parts of a rebuild whose checks need the operator's consent."""
    return [Untested(check.name) for check in checks if check.needs_consent]


def discarded_guests_view(report: PreflightReport) -> Sequence[GivenUpView]:
    """Build the API's list of the guests that are discarded if the blocking checks are overridden."""

    def text(guest: Guest) -> str:
        """Return the guest's label, with its node if that is not the checked host."""
        return guest.label if guest.node.lower() == report.hostname else f"{guest.label} on {guest.node}"

    return [
        {"vmid": guest.vmid, "name": guest.name, "node": guest.node, "text": text(guest)}
        for guest in report.discarded
    ]


def preflight_check_view(check: Check) -> PreflightCheckView:
    """Build the API's view of a check, with whether it can be overridden or is only a note."""
    return {
        **check_view(check),
        "overridable": check.blocks and not check.final,
        "note": check.is_note,
        "routine": check.is_note and check.routine,
        "href": check.href,
    }


def forecast_view(forecast: RestorePreview, report: PreflightReport) -> ForecastView:
    """Build the API's view of what a rebuild restores, changes, archives and loses, with discarded guests."""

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

    names = tuple(guest["text"] for guest in discarded_guests_view(report))
    guests = [PreviewItem("guests that an override discards", names, breaks=True)] if names else []
    return {
        "comes_back": views(forecast.comes_back),
        "changes": views([*forecast.changes, *forecast.saved]),
        "archived": views(forecast.archived),
        "lost": views([*guests, *forecast.lost]),
    }
