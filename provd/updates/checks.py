"""The checks before an update, a restart or a maintenance. None erases anything, and none can be forced."""

from collections.abc import Sequence

import trio
from attrs import evolve, frozen

from provd.baremetal.protection import runs_provd
from provd.cluster.drain.plan import GuestPlan, plan_guests
from provd.cluster.ok_to_stop import conditions
from provd.cluster.ok_to_stop.facts import Purpose, StopRequest
from provd.cluster.ok_to_stop.quorum import regain_quorum, unexpected_restart, unread_maintenance
from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import HostId
from provd.domain.operations import Guests
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import duration
from provd.domain.updates.packages import Outlook, Updates
from provd.host_os.apt.checks import apt_advice, check_updates
from provd.host_os.apt.commands import READ_SECONDS
from provd.host_os.kernels.pins import check_unpin
from provd.host_os.next_boot.checks import check_next_boot
from provd.host_os.next_boot.facts import read_next_boot
from provd.provisioning.preflight.checks.own_machine import check_provd
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import Facts
from provd.provisioning.preflight.run import PreflightReport
from provd.updates.pending import PendingUpdates

WITHOUT_RESTART = "Or install the updates without a restart (`--no-restart`)."


@frozen(kw_only=True)
class GuestChoice:
    """What the operator allows for guests that do not migrate live."""

    restart_guests: bool = False
    shut_down_guests: bool = False


@frozen(kw_only=True)
class CheckedNode:
    report: PreflightReport
    facts: Facts
    updates: Updates
    """Empty if the member did not answer."""
    choice: GuestChoice
    unpins: bool = False
    """`updates` is what the member would report without its pin."""

    @property
    def drains(self) -> bool:
        """Nothing moves the guests of the only member, or of one that is in maintenance."""
        return not self.facts.in_maintenance and self.facts.rest is not None and bool(self.facts.rest.nodes)

    def restart(self, *, is_updated: bool) -> StopRequest:
        return StopRequest(
            purpose=Purpose.RESTART,
            guests=Guests.chosen(move=self.drains, restart=self.choice.restart_guests),
            shuts_down=self.choice.shut_down_guests,
            is_updated=is_updated,
        )


@frozen(eq=False)
class NodeChecks:
    preflight: Preflight
    pending: PendingUpdates

    async def update(self, host_id: HostId, choice: GuestChoice, *, restart: bool) -> CheckedNode:
        """Downloads the package lists. Raises `NotFound`."""
        found = await self._ask(host_id, "updated", choice, refresh=True)
        if found.report.blockers:
            return found
        name, why = found.facts.name, found.updates.restart_expected
        checks = [*check_updates(name, found.updates), *self.pending.check_kernel(name, found.updates)]
        if why and restart:
            checks.append(ok("restart", f"provd restarts {name}, because {why}."))
            return await self._restart(_with(found, checks), WITHOUT_RESTART, is_updated=True)
        if why:
            checks.append(warning("restart", f"{name} needs a restart later, because {why}."))
        elif found.updates.packages and restart:
            found = evolve(found, report=evolve(found.report, outlook=Outlook(may_restart=True)))
            checks.append(ok("restart", "provd expects no restart, unless a package requests one."))
            checks += filter(
                None, [unexpected_restart(found.facts, f"Choose a quiet time. {WITHOUT_RESTART}")]
            )
        elif found.updates.packages:
            checks.append(ok("restart", f"provd does not restart {name}, even if a package requests it."))
        return _with(found, checks)

    async def restart(self, host_id: HostId, choice: GuestChoice, *, unpin: bool = False) -> CheckedNode:
        """Raises `NotFound`."""
        found = await self._ask(host_id, "restarted", choice, refresh=False)
        if unpin and not found.report.blockers:
            found = _without_pin(found)
        found = _with(found, self.pending.check_kernel(found.facts.name, evolve(found.updates, packages=())))
        if found.updates.is_unfinished:
            message = f"dpkg has not finished an installation on {found.facts.name}."
            found = _with(found, [impossible("packages", message, advice=apt_advice(found.updates))])
        return found if found.report.blockers else await self._restart(found)

    async def restart_now(
        self, host_id: HostId, updates: Updates, choice: GuestChoice, *, unpin: bool = False
    ) -> PreflightReport:
        """For the running operation."""
        facts = evolve(await self.preflight.collect_node(host_id), busy=None)
        found = _checked(facts, "restarted", updates, choice)
        if unpin:
            found = _without_pin(found)
        return (found if found.report.blockers else await self._restart(found)).report

    async def preview(self, host_id: HostId) -> GuestPlan | str:
        """The plan of an update that may restart and shut down guests, or why there is none. Only reads."""
        choice = GuestChoice(restart_guests=True, shut_down_guests=True)
        found = _checked(await self.preflight.collect_node(host_id), "updated", Updates(), choice)
        if found.report.blockers:
            return found.report.blockers[0].message
        stop_request = found.restart(is_updated=True)
        facts = await self.preflight.stop_facts_reader.add_to(found.facts, stop_request)
        if not facts.knows_guests:
            return "The cluster did not list them."
        unread = [one for one in (facts.migrations, facts.configs, facts.view) if isinstance(one, str)]
        return f"provd could not read them: {unread[0]}." if unread else plan_guests(stop_request, facts)

    async def start_maintenance(self, host_id: HostId, *, restart_guests: bool) -> CheckedNode:
        choice = GuestChoice(restart_guests=restart_guests)
        found = await self._ask(host_id, "put into maintenance", choice, refresh=False)
        facts = found.facts
        if facts.name in facts.away.in_maintenance:
            return _with(found, [impossible("maintenance", f"{facts.name} is in maintenance already.")])
        if found.report.blockers:
            return found
        stop_request = StopRequest(
            purpose=Purpose.MAINTENANCE, guests=Guests.chosen(move=True, restart=restart_guests)
        )
        checks = conditions.check(
            stop_request, await self.preflight.stop_facts_reader.add_to(facts, stop_request)
        )
        if facts.own_guest:
            checks.append(warning("provd", f"{facts.own_guest}. It migrates to another node first."))
        if runs_provd(facts.host):
            checks.append(warning("provd", f"provd runs on {facts.name}, and stops when you switch it off."))
        return _with(found, checks)

    async def end_maintenance(self, host_id: HostId) -> CheckedNode:
        found = await self._ask(host_id, "returned to service", GuestChoice(), refresh=False)
        name = found.facts.name
        if found.facts.in_maintenance or name in found.facts.away.closed:
            return found
        return _with(found, [impossible("maintenance", f"{name} is not in maintenance.")])

    async def _ask(
        self, host_id: HostId, participle: str, choice: GuestChoice, *, refresh: bool
    ) -> CheckedNode:
        self.pending.admin.forget_logins()
        found = _checked(await self.preflight.collect_node(host_id), participle, Updates(), choice)
        facts = found.facts
        if found.report.blockers:
            return found
        updates = await self.pending.ask(facts.host, refresh=refresh)
        if isinstance(updates, Updates):
            return evolve(found, updates=updates)
        advice = f"Make sure that provd can log in to {facts.name} over SSH: `provd cluster check`."
        return _with(found, [unknown("ssh", f"provd could not ask {facts.name}: {updates}.", advice=advice)])

    async def _restart(
        self, found: CheckedNode, alternative: str = "", *, is_updated: bool = False
    ) -> CheckedNode:
        """`alternative` is added to the advice of each check that blocks."""
        stop_request, boot = found.restart(is_updated=is_updated), list[Check]()

        async def look_at_boot() -> None:
            kernel = found.updates.next_kernel if found.unpins else ""
            boot.extend(await self._next_boot(found.facts.name, kernel))

        async with trio.open_nursery() as nursery:
            nursery.start_soon(look_at_boot)
            facts = await self.preflight.stop_facts_reader.add_to(found.facts, stop_request)
        plan = plan_guests(stop_request, facts)
        own = self.pending.connection.own_guest.last
        checks = [*conditions.check(stop_request, facts), *boot, *check_provd(facts, plan, own)]
        outlook = Outlook(
            restarts=True,
            moved_with_restart=tuple(plan.restarted),
            shut_down=tuple(plan.shut_down),
        )
        return _with(
            evolve(found, report=evolve(found.report, outlook=outlook)),
            [
                evolve(one, advice=f"{one.advice} {alternative}".strip()) if one.blocks else one
                for one in checks
            ],
        )

    async def _next_boot(self, name: str, kernel: str) -> list[Check]:
        why = f"no response within {duration(READ_SECONDS)}"
        with trio.move_on_after(READ_SECONDS):
            try:
                async with self.pending.admin.open_node(name) as session:
                    return check_next_boot(name, await read_next_boot(session.run, kernel))
            except (ClusterFailed, SshFailed) as exc:
                why = str(exc)
        return [
            unknown(
                "next boot", f"provd could not read what the next boot of {name} needs.", why, "Check again."
            )
        ]


def _checked(facts: Facts, participle: str, updates: Updates, choice: GuestChoice) -> CheckedNode:
    report = PreflightReport(
        host_id=facts.host.id, hostname=facts.name, at=facts.at, checks=(), participle=participle
    )
    checks = [running_member(facts), *filter(None, [unread_maintenance(facts)])]
    return _with(CheckedNode(report=report, facts=facts, updates=updates, choice=choice), checks)


def _without_pin(found: CheckedNode) -> CheckedNode:
    check = check_unpin(found.facts.name, found.updates)
    return _with(evolve(found, updates=found.updates.unpinned, unpins=found.updates.can_unpin), [check])


def running_member(facts: Facts) -> Check:
    name = facts.name
    if facts.busy is not None:
        return impossible("member", f"{facts.busy}.")
    if isinstance(facts.survey, str):
        return unknown(
            "member", "provd could not ask the cluster.", facts.survey, "Run `provd cluster check`."
        )
    if facts.cluster is None or facts.member is None:
        return impossible("member", f"{name} is not in the cluster.")
    if not facts.credentials.ssh_key:
        advice = "Run `provd cluster connect`."
        return impossible("member", "provd has no SSH key for the cluster.", advice=advice)
    if not facts.member.online:
        return impossible(
            "member",
            f"{name} is offline.",
            advice=f"Start it, and check again. If it is dead, replace it. {MAY_STAY_OFF}.",
        )
    if not facts.cluster.quorate:
        return impossible("member", "The cluster has no quorum.", advice=regain_quorum(facts.cluster))
    return ok("member", f"{name} is an online node of the cluster.")


def _with(found: CheckedNode, checks: Sequence[Check]) -> CheckedNode:
    final = (evolve(one, final=one.blocks) for one in checks)
    return evolve(found, report=evolve(found.report, checks=(*found.report.checks, *final)))
