"""The checks before an update, a reboot or a maintenance. None erases anything, and none can be forced."""

from collections.abc import Awaitable, Callable, Sequence
from functools import wraps
from typing import Concatenate

import trio
from attrs import evolve, frozen

from provd.baremetal.protection import runs_provd
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.baremetal.pxe.stalled_loaders import check_local_boot
from provd.cluster.drain.plan import GuestPlan, plan_guests
from provd.cluster.ok_to_stop import conditions
from provd.cluster.ok_to_stop.facts import Purpose, StopRequest
from provd.cluster.ok_to_stop.quorum import regain_quorum, unexpected_restart, unread_maintenance
from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.hosts import HostId
from provd.domain.operations import Guests
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.channels import use_option
from provd.domain.updates.packages import UpdatePreview, Updates
from provd.host_os.apt.checks import apt_advice, check_updates
from provd.host_os.kernels.pins import check_unpin
from provd.host_os.next_boot.checks import check_next_boot
from provd.host_os.next_boot.facts import read_next_boot
from provd.provisioning.preflight.checks.leaving.own_machine import check_provd
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.slow_nodes import with_timeouts
from provd.proxmox.read_limit import reading
from provd.updates.pending import PendingUpdates

_NO_RESTART = use_option(
    "--no-restart", '"restart_hosts": false', "Reboot if the updates need it", clears=True
)
WITHOUT_RESTART = f"To install the updates without a reboot instead, {_NO_RESTART}."


@frozen(kw_only=True)
class GuestConsent:
    """What the operator allows for guests that do not migrate live."""

    restart_guests: bool = False
    shut_down_guests: bool = False


@frozen(kw_only=True)
class CheckedNode:
    """The result of checking a node, with the facts, updates and choices on which it is based."""

    report: PreflightReport
    facts: RebuildFacts
    updates: Updates
    """What the node reports as pending. Empty if it did not answer."""
    choice: GuestConsent
    unpins: bool = False
    """Whether the kernel pin is to be removed. `updates` is then what the node would report without it."""

    @property
    def drains(self) -> bool:
        """Whether the guests must move to other nodes first.

        Not so for the only node, or one in maintenance.
        """
        return not self.facts.in_maintenance and self.facts.rest is not None and bool(self.facts.rest.nodes)

    def restart(self, *, is_updated: bool) -> StopRequest:
        """Return the request for the ok-to-stop checks of a reboot, with the choices for the guests."""
        return StopRequest(
            purpose=Purpose.RESTART,
            guests=Guests.chosen(move=self.drains, restart=self.choice.restart_guests),
            shuts_down=self.choice.shut_down_guests,
            is_updated=is_updated,
        )


def _as_plan[**P](
    check: Callable[Concatenate[NodeChecks, HostId, P], Awaitable[CheckedNode]],
) -> Callable[Concatenate[NodeChecks, HostId, P], Awaitable[CheckedNode]]:
    """Make a method of `NodeChecks` log its long reads, and name a node that was too slow in its report."""

    @wraps(check)
    async def plan(self: NodeChecks, host_id: HostId, /, *args: P.args, **kwargs: P.kwargs) -> CheckedNode:
        with self.preflight.planning(host_id) as timeouts:
            checked = await check(self, host_id, *args, **kwargs)
        checks = with_timeouts(checked.report.checks, checked.report.hostname, timeouts)
        return evolve(checked, report=evolve(checked.report, checks=checks))

    return plan


@frozen(eq=False)
class NodeChecks:
    """Checks whether a node can be updated, rebooted, put into maintenance or returned to service."""

    preflight: Preflight
    pending: PendingUpdates
    loader_records: LoaderRecords

    @_as_plan
    async def update(self, host_id: HostId, choice: GuestConsent, *, restart: bool) -> CheckedNode:
        """Check whether the node can be updated, and say whether it will reboot.

        With `restart`, a reboot that is expected is checked too. It downloads the package lists on the node.
        Raises `NotFound` for an unknown host.
        """
        checked = await self._check_and_read_updates(host_id, "updated", choice, refresh=True)
        if checked.report.blockers:
            return checked
        name = checked.facts.name
        why = checked.updates.restart_expected
        checks = [*check_updates(name, checked.updates), *self.pending.check_kernel(name, checked.updates)]
        if why and restart:
            checks.append(ok("restart", f"provd reboots {name}, because {why}."))
            return await self._add_reboot_checks(
                _with_checks(checked, checks), WITHOUT_RESTART, is_updated=True
            )
        if why:
            checks.append(warning("restart", f"{name} needs a reboot later, because {why}."))
        elif checked.updates.packages and restart:
            checked = evolve(
                checked, report=evolve(checked.report, update_preview=UpdatePreview(may_restart=True))
            )
            checks.append(ok("restart", "provd expects no reboot, unless a package requests one."))
            checks += filter(
                None, [unexpected_restart(checked.facts, f"Choose a quiet time. {WITHOUT_RESTART}")]
            )
        elif checked.updates.packages:
            checks.append(ok("restart", f"provd does not reboot {name}, even if a package requests it."))
        return _with_checks(checked, checks)

    @_as_plan
    async def restart(self, host_id: HostId, choice: GuestConsent, *, unpin: bool = False) -> CheckedNode:
        """Check whether the node can reboot: its kernel, unfinished packages, and whether it is ok to stop.

        With `unpin`, it checks the reboot as if the kernel were not pinned. Raises `NotFound` for an unknown
        host.
        """
        checked = await self._check_and_read_updates(host_id, "rebooted", choice, refresh=False)
        if unpin and not checked.report.blockers:
            checked = _without_pin(checked)
        checked = _with_checks(
            checked, self.pending.check_kernel(checked.facts.name, evolve(checked.updates, packages=()))
        )
        if checked.updates.is_unfinished:
            message = f"dpkg has not finished an installation on {checked.facts.name}."
            checked = _with_checks(
                checked, [impossible("packages", message, advice=apt_advice(checked.updates))]
            )
        return checked if checked.report.blockers else await self._add_reboot_checks(checked)

    async def check_restart_now(
        self, host_id: HostId, updates: Updates, choice: GuestConsent, *, unpin: bool = False
    ) -> PreflightReport:
        """Check for a running operation whether its node can reboot now, and return the report.

        The operation itself does not count as a blocker, and the node is not asked for its `updates` again.
        """
        facts = await self.preflight.collect_node(host_id)
        facts = evolve(facts, guards=evolve(facts.guards, busy=None))
        checked = _with_basic_checks(facts, "rebooted", updates, choice)
        if unpin:
            checked = _without_pin(checked)
        return (checked if checked.report.blockers else await self._add_reboot_checks(checked)).report

    async def preview(self, host_id: HostId) -> GuestPlan | NoPlan:
        """Return what a reboot for an update would do to the node's guests, or why that is unknown.

        It assumes that guests may be restarted and shut down, and changes nothing.
        """
        choice = GuestConsent(restart_guests=True, shut_down_guests=True)
        checked = _with_basic_checks(await self.preflight.collect_node(host_id), "updated", Updates(), choice)
        if checked.report.blockers:
            return NoPlan(checked.report.blockers[0].message)
        stop_request = checked.restart(is_updated=True)
        facts = await self.preflight.stop_facts_reader.add_to(checked.facts, stop_request)
        if not facts.knows_guests:
            return NoPlan("The cluster did not list them.")
        unread = [
            part for part in (facts.migrations, facts.configs, facts.view) if isinstance(part, NoAnswer)
        ]
        return (
            NoPlan(f"provd could not read them: {unread[0]}.") if unread else plan_guests(stop_request, facts)
        )

    @_as_plan
    async def start_maintenance(self, host_id: HostId, *, restart_guests: bool) -> CheckedNode:
        """Check whether the node can go into maintenance, with all its guests moved away.

        It starts nothing.
        """
        choice = GuestConsent(restart_guests=restart_guests)
        checked = await self._check_and_read_updates(host_id, "put into maintenance", choice, refresh=False)
        facts = checked.facts
        if facts.name in facts.away.in_maintenance:
            return _with_checks(
                checked, [impossible("maintenance", f"{facts.name} is in maintenance already.")]
            )
        if checked.report.blockers:
            return checked
        stop_request = StopRequest(
            purpose=Purpose.MAINTENANCE, guests=Guests.chosen(move=True, restart=restart_guests)
        )
        stop_facts = await self.preflight.stop_facts_reader.add_to(facts, stop_request)
        checks = conditions.check(stop_request, stop_facts)
        restarted = tuple(plan_guests(stop_request, stop_facts).restarted)
        checked = evolve(checked, report=evolve(checked.report, interrupted=restarted))
        if facts.guards.own_guest:
            checks.append(warning("provd", f"{facts.guards.own_guest}. It migrates to another node first."))
        if runs_provd(facts.host):
            checks.append(warning("provd", f"provd runs on {facts.name}, and stops when you switch it off."))
        return _with_checks(checked, checks)

    @_as_plan
    async def end_maintenance(self, host_id: HostId) -> CheckedNode:
        """Check whether the node can return to service from a maintenance. It starts nothing."""
        checked = await self._check_and_read_updates(
            host_id, "returned to service", GuestConsent(), refresh=False
        )
        name = checked.facts.name
        if checked.facts.in_maintenance or name in checked.facts.away.closed:
            return checked
        return _with_checks(checked, [impossible("maintenance", f"{name} is not in maintenance.")])

    async def _check_and_read_updates(
        self, host_id: HostId, participle: str, choice: GuestConsent, *, refresh: bool
    ) -> CheckedNode:
        """Check that the host is a running node, and then read its pending updates over a new SSH login.

        A failure is a check in the report. `participle` names the action in messages, like `updated`. With
        `refresh`, the node downloads its package lists first.
        """
        self.pending.admin.forget_logins()
        checked = _with_basic_checks(
            await self.preflight.collect_node(host_id), participle, Updates(), choice
        )
        facts = checked.facts
        if checked.report.blockers:
            return checked
        updates = await self.pending.ask(facts.host, refresh=refresh)
        if isinstance(updates, Updates):
            return evolve(checked, updates=updates)
        advice = f"Make sure that provd can log in to {facts.name} over SSH: `provd cluster check`."
        return _with_checks(
            checked, [unknown("ssh", f"provd could not ask {facts.name}: {updates}.", advice=advice)]
        )

    async def _add_reboot_checks(
        self, checked: CheckedNode, alternative: str = "", *, is_updated: bool = False
    ) -> CheckedNode:
        """Return `checked` with the checks of a reboot added, and with what it would do to the guests.

        They cover whether the node is ok to stop, its next boot, and provd's own guest. `alternative` is
        added to the advice of each check that blocks.
        """
        stop_request = checked.restart(is_updated=is_updated)
        boot = list(filter(None, [check_local_boot(self.loader_records, checked.facts.host)]))

        async def check_boot() -> None:
            kernel = checked.updates.next_kernel if checked.unpins else ""
            boot.extend(await self._check_next_boot(checked.facts.name, kernel))

        async with trio.open_nursery() as nursery:
            nursery.start_soon(check_boot)
            facts = await self.preflight.stop_facts_reader.add_to(checked.facts, stop_request)
        plan = plan_guests(stop_request, facts)
        own = self.pending.connection.own_guest.last
        checks = [*conditions.check(stop_request, facts), *boot, *check_provd(facts, plan, own)]
        update_preview = UpdatePreview(
            restarts=True,
            moved_with_restart=tuple(plan.restarted),
            shut_down=tuple(plan.shut_down),
        )
        interrupted = (*plan.restarted, *plan.shut_down)
        report = evolve(checked.report, update_preview=update_preview, interrupted=interrupted)
        checked = evolve(checked, report=report)
        advised = [
            evolve(check, advice=f"{check.advice} {alternative}".strip()) if check.blocks else check
            for check in checks
        ]
        return _with_checks(checked, advised)

    async def _check_next_boot(self, name: str, kernel: str) -> list[Check]:
        """Read over SSH what the node's next boot needs, and return the checks of that.

        `kernel` is the kernel to check, or empty for the one that boots by default. If the node does not
        answer, the result is one check with an unknown result.
        """
        try:
            with reading(name, "what its next boot needs"):
                async with self.pending.admin.open_node(name) as session:
                    return check_next_boot(name, await read_next_boot(session.run, kernel))
        except (ClusterFailed, SshFailed) as exc:
            why = str(exc)
        return [
            unknown(
                "next boot", f"provd could not read what the next boot of {name} needs.", why, "Check again."
            )
        ]


def _with_basic_checks(
    facts: RebuildFacts, participle: str, updates: Updates, choice: GuestConsent
) -> CheckedNode:
    """Begin a report with the basic checks: the host is a running node, and HA maintenance was read."""
    report = PreflightReport(
        host_id=facts.host.id, hostname=facts.name, at=facts.at, checks=(), participle=participle
    )
    checks = [check_running_node(facts), *filter(None, [unread_maintenance(facts)])]
    return _with_checks(CheckedNode(report=report, facts=facts, updates=updates, choice=choice), checks)


def _without_pin(checked: CheckedNode) -> CheckedNode:
    """Return `checked` as if its kernel were not pinned, with the check whether the pin can be removed."""
    check = check_unpin(checked.facts.name, checked.updates)
    return _with_checks(
        evolve(checked, updates=checked.updates.unpinned, unpins=checked.updates.can_unpin), [check]
    )


def check_running_node(facts: RebuildFacts) -> Check:
    """Check that the host is not busy, and is an online node of a cluster with quorum and an SSH key."""
    name = facts.name
    if facts.guards.busy is not None:
        return impossible("member", f"{facts.guards.busy}.")
    if isinstance(facts.survey, NoAnswer):
        return unknown(
            "member", "provd could not ask the cluster.", facts.survey.reason, "Run `provd cluster check`."
        )
    if facts.cluster is None or facts.cluster_node is None:
        return impossible("member", f"{name} is not in the cluster.")
    if not facts.credentials.ssh_key:
        advice = "Run `provd cluster connect`."
        return impossible("member", "provd has no SSH key for the cluster.", advice=advice)
    if not facts.cluster_node.online:
        return impossible(
            "member",
            f"{name} is offline.",
            advice=f"Start it, and check again. If it is dead, replace it. {MAY_STAY_OFF}.",
        )
    if not facts.cluster.quorate:
        return impossible("member", "The cluster has no quorum.", advice=regain_quorum(facts.cluster))
    where = "standalone node" if facts.cluster.is_standalone else "node of the cluster"
    return ok("member", f"{name} is an online {where}.")


def _with_checks(checked: CheckedNode, checks: Sequence[Check]) -> CheckedNode:
    """Return `checked` with these checks added to its report. Those that block cannot be forced."""
    final = (evolve(check, final=check.blocks) for check in checks)
    return evolve(checked, report=evolve(checked.report, checks=(*checked.report.checks, *final)))
