"""The page of one host."""

from collections.abc import Sequence
from functools import partial

from quart import Blueprint, Response

from provd.baremetal.installer.plan import plan_or_reason
from provd.domain.baremetal.boot_loaders import GRUB
from provd.domain.baremetal.power import PowerAction, WakeOnLan
from provd.domain.errors import NotFound
from provd.domain.failures import NoPlan
from provd.domain.hosts import Discovery, Host, HostId, LocalBoot
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import Kind, Operation
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.products import Product
from provd.domain.text.labels import BOOT_MODES
from provd.domain.text.wording import ending
from provd.parts import Parts
from provd.provisioning.hosts.host_check import host_version
from provd.provisioning.progress.last_attempt import last_attempt
from provd.provisioning.rebuild.steps.join import has_joined
from provd.status.hosts import displayed_host
from provd.status.waits import delay_of, lacks_password
from provd.store import activity, operations
from provd.store.baremetal import hardware, rehearsals
from provd.store.cluster import node_machines, way_back
from provd.store.database import Db
from provd.store.host_os import config_backup
from provd.web.baremetal.boot_once import boot_once_view
from provd.web.host_os.config_backup import config_backups_view
from provd.web.hosts.host_cards import installation, inventory_status, machine_view
from provd.web.hosts.host_status import StatusFacts, blocked_actions, lasting_detail, status_line
from provd.web.hosts.host_views import single_host_view
from provd.web.hosts.machine_questions import undecided_machines
from provd.web.hosts.refusals import refused_actions
from provd.web.hosts.running_system import running_system
from provd.web.json_views import activity_view, operation_view, rfc3339
from provd.web.operations.unfinished_steps import unfinished_steps_view
from provd.web.provisioning.boot_progress import boot_progress_view
from provd.web.provisioning.wipe import certificates
from provd.web.recovery.dead_node import cost_of, next_step_of, outage_of
from provd.web.recovery.failback import return_card
from provd.web.recovery.guests import guest_tasks_view
from provd.web.recovery.move import move_view
from provd.web.rendering import RECENT, Pages
from provd.web.updates.api import node_updates_view

DISCOVERIES = (
    ("", "Named in the DHCP offer (default)"),
    (Discovery.BOOT_SERVER.value, "Requested on port 4011, for UEFI that ignores offers with option 43"),
    (Discovery.OFF.value, "None: provd does not answer its PXE boot"),
)
LOCAL_BOOTS = (
    ("", "Return to the firmware (default)"),
    (LocalBoot.SANBOOT.value, "Start the first disk, for firmware that stops in its setup menu"),
)
POWER_ACTIONS = {
    PowerAction.ON: "Power on",
    PowerAction.OFF: "Power off immediately, without shutting down its system",
    PowerAction.RESET: "Reset immediately, without shutting down its system",
    PowerAction.NETWORK_BOOT: "Boot from the network at its next start, once",
}
POWER_DRIVERS = {
    "": "Those of its server type, else Wake-on-LAN",
    "redfish": "Redfish: the BMC of a server, or a PiKVM",
    "ipmi": "IPMI: an older BMC",
    "amt": "Intel AMT (vPro)",
}
"""The labels of the power drivers that the form offers. The others have too many settings for a form."""


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the route of the page of one host."""
    routes = Blueprint("host", __name__)
    routes.register_error_handler(NotFound, pages.missing)
    read = parts.store.read

    @routes.get("/hosts/<id:host_id>")
    async def show_host(host_id: int) -> Response:
        page = pages.open("hosts/host.html")
        host = displayed_host(parts, parts.app_state.host(HostId(host_id)))
        server_type = parts.server_types.of(host)
        plan = plan_of(parts, host)
        reported = read(lambda db: hardware.get(db, host.id))
        facts = facts_of(parts, host, plan)
        summary = status_line(facts)
        late = delay_of(parts, host, facts.running)
        note = read(lambda db: note_of(db, host))
        system = running_system(parts, host)
        outage = outage_of(parts, host, facts.running)
        boot_choice = parts.server_types.boot_choice(host)
        is_node = read(lambda db: node_machines.of_host(db, host)) is not None
        return page.draw(
            host=single_host_view(parts, host),
            verb="Install" if host.state is State.REGISTERED and not is_node else "Rebuild",
            version=read(lambda db: host_version(db, host)),
            machines=undecided_machines(parts, host.id),
            snapshots=config_backups_view(parts, host),
            leftovers=unfinished_steps_view(parts, host),
            going_home=return_card(parts, host),
            guest_tasks=guest_tasks_view(parts, host),
            outage=outage,
            next_step=next_step_of(parts, host, outage),
            cost=cost_of(parts, host),
            move=move_view(parts, host),
            pending=node_updates_view(parts, host),
            outlook=summary,
            has_joined=facts.has_joined,
            note=summary.why or ("" if late.late else note),
            late=late,
            installer_reached_at=rfc3339(reached)
            if (reached := read(lambda db: rehearsals.installer_reached_at(db, host)))
            else None,
            system=system,
            can_inspect=boot_choice is BootChoice.AUTO
            and read(parts.baremetal.installer_access.find_live_image) is not None,
            boot_mode=boot_choice,
            boot_modes=BOOT_MODES,
            blocked=blocked_actions(facts),
            refused=refused_actions(parts, host),
            type_name=f"{server_type.display_name} ({server_type.key})" if server_type else host.server_type,
            operations=[operation_view(parts, operation) for operation in facts.past],
            lines=[
                activity_view(line) for line in read(lambda db: activity.latest(db, RECENT, host_id=host.id))
            ],
            installation=installation(plan, is_node=system is not None and system.online is not None),
            machine=machine_view(
                host,
                reported,
                read(lambda db: hardware.history(db, host.id)),
                read(lambda db: config_backup.history(db, host.id)),
            ),
            inventory=read(lambda db: inventory_status(db, host))
            if parts.config.infrastructure.base_url
            else "",
            clustered=parts.proxmox.access.exists,
            can_apply_profile=parts.proxmox.access.can_log_in(host),
            has_profile=parts.host_os.setup.may_differ(host),
            boot_progress=boot_progress_view(
                host,
                parts.baremetal.boot_tracker,
                parts.baremetal.boot.recorder,
                read(lambda db: last_attempt(db, host.id)),
                partial(operation_view, parts),
            ),
            discoveries=DISCOVERIES,
            local_boots=LOCAL_BOOTS,
            products=tuple(Product),
            type_names={key: choice.display_name for key, choice in parts.server_types.current.items()},
            certificates=certificates(parts, host.id),
            power_actions=power_actions(parts, host),
            power_drivers=POWER_DRIVERS,
            tools=parts.baremetal.image_jobs.library.tools.everything(),
            boot_once=boot_once_view(boot) if (boot := parts.baremetal.tool_starter.find(host.id)) else None,
            loaders=sorted(
                {*parts.baremetal.boot.loaders.by_name, *filter(None, [host.options.loader])} - {GRUB}
            ),
        )

    return routes


def power_actions(parts: Parts, host: Host) -> dict[PowerAction, str]:
    """Return the power actions that the host's drivers can try, with their labels."""
    drivers = parts.baremetal.power.drivers(host)
    if all(isinstance(driver, WakeOnLan) for driver in drivers):
        return {PowerAction.ON: POWER_ACTIONS[PowerAction.ON]} if drivers else {}
    return POWER_ACTIONS


def facts_of(parts: Parts, host: Host, plan: InstallPlan | NoPlan) -> StatusFacts:
    """Collect the facts from which the host's page derives its status line and its blocked actions."""
    past = parts.store.read(lambda db: operations.latest(db, RECENT, host_id=host.id))
    return StatusFacts(
        host=host,
        past=tuple(past),
        plan_problem=plan.reason if isinstance(plan, NoPlan) else "",
        protected=parts.baremetal.protection.reason(host),
        lacks_password=lacks_password(parts, host, past[0] if past and past[0].active else None),
        is_foreign_node=is_foreign_node(parts, host),
        has_joined=host.state is State.FAILED and parts.store.read(lambda db: has_joined(db, host.id)),
        way_back=parts.store.read(lambda db: way_back.of(db, host.id)),
    )


def plan_of(parts: Parts, host: Host) -> InstallPlan | NoPlan:
    """Return what a rebuild of the host would install, or the reason why it cannot be planned."""
    return plan_or_reason(parts.config, parts.server_types.of(host), host)


def is_foreign_node(parts: Parts, host: Host) -> bool:
    """Whether the host seems to be a cluster node that provd has not installed."""
    cluster = parts.monitoring.cluster_monitor.cluster
    return host.state is State.REGISTERED and cluster is not None and cluster.node(host.hostname) is not None


def note_of(db: Db, host: Host) -> str:
    """Return the note shown with a host: how its last operation ended, if the host has failed.

    For a host in the middle of an operation, it is the last warning in its current state. Otherwise it is
    empty.
    """
    if host.state is State.FAILED:
        return notes_of(db, [host]).get(host.id, "")
    return "" if host.state in SETTLED else activity.warnings(db, RECENT, [host.id]).get(host.id, "")


def notes_of(db: Db, everyone: Sequence[Host]) -> dict[HostId, str]:
    """Return the `note_of` each host that has one, with two queries for all of them."""
    ended = operations.latest_of_each(db, 1, [host.id for host in everyone if host.state is State.FAILED])
    under_way = [host.id for host in everyone if host.state not in SETTLED]
    failures = {}
    for host_id, [last] in ended.items():
        earlier = operations.last_effective(db, host_id) if last.kind is Kind.REHEARSAL else None
        failures[host_id] = _describe_ending(earlier or last)
    for host_id, record in way_back.everyone(db).items() if failures else ():
        if host_id in failures and record.is_back:
            failures[host_id] = "Its rebuild did not finish, and its old system is back."
    return failures | activity.warnings(db, RECENT, under_way)


def _describe_ending(operation: Operation) -> str:
    return f"{operation.noun} {ending(operation.outcome, lasting_detail(operation))}"
