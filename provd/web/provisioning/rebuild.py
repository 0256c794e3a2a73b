"""The API that rebuilds one host or several, and the plans of all ways to install a host."""

from collections.abc import Callable, Iterable, Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.checks import Result
from provd.domain.errors import Conflict
from provd.domain.hosts import HostId
from provd.domain.operations import Kind, Operation
from provd.domain.text.printable import AnyText
from provd.domain.text.secrets import Secret
from provd.domain.text.wording import counted
from provd.parts import Parts
from provd.provisioning.preflight.choices import choices_of, password_choice
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    PreflightCheckView,
    blocking,
    merged_plan,
    merged_sections,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.view import PreflightView, report_view, uses_for_pools
from provd.provisioning.rebuild.start import RebuildRequest, check_selection, options_of
from provd.proxmox.read.cache import one_dry_run
from provd.store import operations
from provd.store.baremetal import identities
from provd.store.host_os import config_backup
from provd.web.hosts.host_views import check_password
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.plans import DryRun, show_plan, started

Checked = tuple[PreflightReport, RebuildFacts]


class CheckedHosts(OperationPlanView):
    hosts: Sequence[PreflightView]
    whole_cluster: str | None
    """The name of the cluster, if these are all its hosts. A person types it to confirm."""


class StartedHosts(TypedDict):
    operations: Sequence[OperationView]
    message: str
    """For people. It says why the others have not started."""


@frozen(kw_only=True)
class RebuildsRequest:
    hosts: tuple[HostId, ...]
    cluster_password: Secret | None = None
    test_minutes: int = 0
    """This field and the following ones are those of a single rebuild."""
    trust_first_machine: bool = False
    pool_disks: tuple[str, ...] = ()
    shown_losses: tuple[AnyText, ...] | None = None


def rebuild_plan(parts: Parts, request: RebuildRequest, checked: Checked) -> PreflightView:
    """Return the plan for the installation of a host, in whichever way that is requested."""
    report, facts = checked
    is_named = bool(facts.choices.new_cluster)
    foreseen = (
        {"joins": True, "is_single_node": not is_named} if is_named or facts.becomes_single_node else {}
    )
    steps = parts.sequencer.plan(Kind.REBUILD, facts.host, options_of(request, report, facts), **foreseen)
    return report_view(report, facts, [row.title for row in steps])


def plan_of_hosts(
    hosts: Sequence[PreflightView],
    passed: str,
    choices: Callable[[Sequence[PreflightCheckView]], Iterable[PlanChoiceView]],
    whole_cluster: str | None,
) -> CheckedHosts:
    """Return one plan for the installation of several hosts. The other arguments are as in `merged_plan`."""
    by_host = {host["hostname"]: host for host in hosts}
    plan = merged_plan(by_host, passed, choices)
    disks = (f"{', '.join(host['disks']) or 'the disk'} of {name}" for name, host in by_host.items())
    return {
        **plan,
        "changes": merged_sections({name: host["changes"] for name, host in by_host.items()}),
        "effect": f"This erases {'; '.join(disks)}.{uses_for_pools(plan['as_shown'].get('pool_disks', ()))}",
        "typed_name": whole_cluster,
        "hosts": hosts,
        "whole_cluster": whole_cluster,
    }


def whole_cluster(checked: Sequence[Checked]) -> str | None:
    """Return the name of the cluster, if these hosts are all its nodes."""
    names = {report.hostname.lower() for report, _ in checked}
    cluster = next((facts.cluster for _, facts in checked if facts.cluster is not None), None)
    return cluster.name if cluster and all(node.name.lower() in names for node in cluster.nodes) else None


def started_hosts(
    parts: Parts, begun: Sequence[Operation], refusals: Sequence[str]
) -> Accepted[StartedHosts]:
    """Return the response to a request that has started these rebuilds, and could not start the others."""
    sentences = [f"{counted(begun, begun[0].noun)} started.", *(f"Not started: {why}" for why in refusals)]
    return Accepted(
        {
            "operations": [operation_view(parts, operation) for operation in begun],
            "message": " ".join(sentences),
        }
    )


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that rebuild hosts."""
    api = Blueprint("rebuild", __name__, url_prefix="/api")
    starter = parts.provisioning.rebuild_starter
    access = parts.proxmox.access
    read = parts.store.read

    def own_choices(request: RebuildRequest, checked: Sequence[Checked]) -> list[PlanChoiceView]:
        """Return the choices that only these routes have."""
        hosts = [facts.host for _, facts in checked]
        needs_trust = [
            facts.host
            for _, facts in checked
            if access.must_confirm(facts.host) or facts.first_node == facts.host
        ]
        is_unconfirmed = read(
            lambda db: any(not identities.get(db, host.id).confirmed for host in needs_trust)
        )
        return [
            *password_choice(parts.proxmox.passwords.is_asked_for and any(map(access.joins, hosts))),
            *choices_of(request, *["trust_first_machine"] * is_unconfirmed, "test_minutes"),
        ]

    @api.post("/hosts/<id:host_id>/rebuild")
    @endpoint
    async def rebuild_host(
        host_id: HostId, body: RebuildRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | PreflightView | Response:
        """Erase a host and install it again.

        A rebuild that is blocked gets status 409 with the blocking `checks`.
        """
        await check_password(parts, host_id, body.cluster_password)
        if not dry_run:
            return started(parts, await starter.start(host_id, body, g.actor))
        checked = await starter.check(host_id, body)
        plan = rebuild_plan(parts, body, checked)
        plan["choices"] = [*plan["choices"], *own_choices(body, [checked])]
        verb = "Install" if plan["first_installation"] else "Rebuild"
        return await show_plan(
            plan,
            f"{verb} {plan['hostname']}?",
            f"Erase and {verb.lower()}",
            "rebuild",
            typed=plan["hostname"],
            manual="rebuild" if plan["member"] else "add-machine",
            facts=checked[1],
            pinned=read(lambda db: config_backup.pinned(db, host_id)),
            was_replaced=read(lambda db: operations.last_kind(db, host_id)) is Kind.REPLACE,
        )

    @api.post("/hosts/rebuild")
    @endpoint
    async def rebuild_hosts(
        body: RebuildsRequest, *, dry_run: DryRun = False
    ) -> Accepted[StartedHosts] | CheckedHosts | Response:
        """Erase several hosts and install them again. A dry run leaves out those that are blocked."""
        check_selection(body.hosts)
        await check_password(parts, body.hosts[0], body.cluster_password)
        request = RebuildRequest(
            cluster_password=body.cluster_password,
            test_minutes=body.test_minutes,
            trust_first_machine=body.trust_first_machine,
            pool_disks=body.pool_disks,
            shown_losses=body.shown_losses,
        )
        if not dry_run:
            return started_hosts(parts, *await starter.start_each(body.hosts, request, g.actor))
        checked: list[Checked] = []
        left_out = []
        with one_dry_run():
            for host_id in body.hosts:
                earlier = next(
                    (
                        facts.first_node
                        for report, facts in checked
                        if facts.first_node and not report.blockers
                    ),
                    None,
                )
                try:
                    checked.append(await starter.check(host_id, request, after=earlier))
                except Conflict as refusal:
                    left_out.append(str(refusal))
        views = [rebuild_plan(parts, request, each) for each in checked]
        hosts = [view for view in views if view["verdict"] is not Result.BLOCKED]
        left_out += [
            f"{view['hostname']}: {check['message']}" for view in views for check in blocking(view["checks"])
        ]
        skipped = len(body.hosts) - len(hosts)
        plan = plan_of_hosts(
            hosts,
            f"{counted(hosts, 'host')} will be rebuilt{f', {skipped} left out' if skipped else ''}.",
            lambda _: own_choices(request, checked),
            whole_cluster([each for each in checked if not each[0].blockers]),
        )
        plan["as_shown"] = {**plan["as_shown"], "hosts": [host["host_id"] for host in hosts]}
        if left_out:
            plan["losses"] = {
                "Left out": [*left_out, "The page of each host has more choices."],
                **plan["losses"],
            }
        if not hosts:
            plan |= {"verdict": Result.BLOCKED, "effect": ""}
        return await show_plan(
            plan,
            f"Rebuild {counted(body.hosts, 'host')}?",
            "Erase and rebuild",
            typed=plan["whole_cluster"] or f"rebuild {len(hosts)}",
            keeps=["hosts"],
        )

    return api
