"""The checks before an update or a maintenance. Neither erases anything, and none can be forced."""

from collections.abc import Sequence

import trio
from attrs import evolve, frozen

from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.placement import Way, plan
from provd.domain.cluster.updates import Updates
from provd.domain.errors import ProfileFailed, SshFailed
from provd.domain.hosts import HostId
from provd.preflight.checks import absence
from provd.preflight.collect import Preflight
from provd.preflight.facts import Facts, listed
from provd.preflight.preflight import PreflightReport
from provd.preflight.protection import runs_provd
from provd.profile import ceph
from provd.store.cluster import maintenance
from provd.updates.checks import check_updates
from provd.updates.pending import PendingUpdates

CEPH_SECONDS = 60.0
WITHOUT_RESTART = "Or install the updates without a restart (`--no-restart`)."


@frozen(kw_only=True)
class CheckedMember:
    report: PreflightReport
    facts: Facts
    updates: Updates
    """Empty if the member did not answer."""
    in_maintenance: bool
    """An operator has put it there, with provd or with HA."""


@frozen(eq=False)
class MemberChecks:
    preflight: Preflight
    pending: PendingUpdates

    async def update(self, host_id: HostId, *, restart: bool, restart_guests: bool) -> CheckedMember:
        """Downloads the package lists. Raises `NotFound`."""
        found = await self._ask(host_id, "updated", restart_guests=restart_guests, refresh=True)
        if found.report.blockers:
            return found
        name, why = found.facts.name, found.updates.restart_expected
        checks = check_updates(name, found.updates)
        if why and restart:
            checks.append(warning("restart", f"provd restarts {name}, because {why}."))
            checks += await self._restart(found)
        elif why:
            checks.append(warning("restart", f"{name} needs a restart later, because {why}."))
        elif found.updates.packages:
            checks.append(ok("restart", "provd expects no restart, unless a package requests one."))
        return _with(found, checks)

    async def restart(self, host_id: HostId, updates: Updates, *, restart_guests: bool) -> PreflightReport:
        """For the operation that has just installed the updates."""
        facts = evolve(await self.preflight.collect_member(host_id, restart_guests=restart_guests), busy=None)
        found = self._checked(facts, "restarted", updates)
        return (found if found.report.blockers else _with(found, await self._restart(found))).report

    async def start_maintenance(self, host_id: HostId, *, restart_guests: bool) -> CheckedMember:
        found = await self._ask(host_id, "put into maintenance", restart_guests=restart_guests, refresh=False)
        facts, store = found.facts, self.pending.fleet.store
        if store.read(lambda db: maintenance.is_on(db, host_id)):
            return _with(found, [impossible("maintenance", f"{facts.name} is in maintenance already.")])
        if found.report.blockers:
            return found
        quorum = self._quorum(found)
        if quorum.blocks:  # provd does not switch it off.
            quorum = warning(quorum.name, quorum.message, advice=f"{quorum.advice} Until then, keep it on.")
        stuck = _stopped(facts) & _unmovable(facts)
        checks = [quorum, *absence.guests(facts, stuck), *await self._storage(found)]
        if runs_provd(facts.host):
            checks.append(warning("provd", f"provd runs on {facts.name}, and stops when you switch it off."))
        return _with(found, checks)

    async def end_maintenance(self, host_id: HostId) -> CheckedMember:
        found = await self._ask(host_id, "returned to service", restart_guests=False, refresh=False)
        name = found.facts.name
        if found.in_maintenance or name in self.pending.fleet.store.read(maintenance.closed):
            return found
        return _with(found, [impossible("maintenance", f"{name} is not in maintenance.")])

    async def _ask(
        self, host_id: HostId, participle: str, *, restart_guests: bool, refresh: bool
    ) -> CheckedMember:
        facts = await self.preflight.collect_member(host_id, restart_guests=restart_guests)
        found = self._checked(facts, participle, Updates())
        if found.report.blockers:
            return found
        updates = await self.pending.ask(facts.host, refresh=refresh)
        if isinstance(updates, Updates):
            return evolve(found, updates=updates)
        advice = f"Make sure that provd can log in to {facts.name} over SSH: `provd cluster check`."
        return _with(found, [unknown("ssh", f"provd could not ask {facts.name}: {updates}.", advice=advice)])

    def _checked(self, facts: Facts, participle: str, updates: Updates) -> CheckedMember:
        read, host, survey = self.pending.fleet.store.read, facts.host, facts.survey
        closed, in_maintenance = read(maintenance.closed), read(lambda db: maintenance.is_on(db, host.id))
        checks = [absence.running_member(facts)]
        if isinstance(survey, Survey) and survey.ha_maintenance is not None:
            in_maintenance |= any(map(facts.is_this_host, survey.ha_maintenance)) and facts.name not in closed
            facts = evolve(facts, survey=evolve(survey, ha_maintenance=survey.ha_maintenance | closed))
        elif isinstance(survey, Survey):
            message = "provd could not read which members are in HA maintenance."
            checks.append(facts.unreadable("maintenance", message, "ha_maintenance"))
        report = PreflightReport(
            host_id=host.id, hostname=facts.name, at=facts.at, checks=(), participle=participle
        )
        empty = CheckedMember(report=report, facts=facts, updates=updates, in_maintenance=in_maintenance)
        return _with(empty, checks)

    async def _restart(self, found: CheckedMember) -> list[Check]:
        facts, stopped = found.facts, _stopped(found.facts)
        checks = [self._quorum(found), *await self._storage(found)]
        running = [str(one.vmid) for one in facts.guests if one.vmid not in stopped]
        if found.in_maintenance and running:
            message = f"{facts.name} is in maintenance, but these guests run on it: {listed(running)}."
            checks.append(impossible("guests", message, advice="Move them, or end the maintenance."))
        else:
            checks += absence.guests(facts, stopped)
        if runs_provd(facts.host):
            message = f"provd runs on {facts.name}. After the restart, the update waits until you resume it."
            checks.append(warning("provd", message))
        return [
            evolve(one, advice=f"{one.advice} {WITHOUT_RESTART}") if one.blocks else one for one in checks
        ]

    def _quorum(self, found: CheckedMember) -> Check:
        may_be_off = self.pending.fleet.store.read(maintenance.may_be_off)
        return absence.quorum(found.facts, may_be_off, has_qdevice=found.updates.qdevice)

    async def _storage(self, found: CheckedMember) -> list[Check]:
        checks = list(absence.replication(found.facts))
        if found.updates.ceph:
            checks.append(absence.ceph(found.facts, await self.ceph_objection(found.facts.name)))
        return checks

    async def ceph_objection(self, node: str) -> str:
        """Why Ceph cannot do without the member now. Empty: it can."""
        with trio.move_on_after(CEPH_SECONDS):
            try:
                async with self.pending.admin.open_node(node) as session:
                    await ceph.check_safe(session.run, keeps_monitor=True)
            except (ProfileFailed, SshFailed) as exc:
                return str(exc)
            return ""
        return "it did not answer in time"


def _with(found: CheckedMember, checks: Sequence[Check]) -> CheckedMember:
    final = (evolve(one, final=one.blocks) for one in checks)
    return evolve(found, report=evolve(found.report, checks=(*found.report.checks, *final)))


def _stopped(facts: Facts) -> frozenset[int]:
    return frozenset(one.vmid for one in facts.guests if one.status == "stopped")


def _unmovable(facts: Facts) -> frozenset[int]:
    if isinstance(facts.migrations, str) or facts.rest is None or not isinstance(facts.survey, Survey):
        return frozenset()
    members = {one.name for one in facts.rest.nodes if one.online} - (facts.survey.ha_maintenance or set())
    return frozenset(one.guest.vmid for one in plan(facts.migrations, [*members]) if one.way is Way.STAYS)
