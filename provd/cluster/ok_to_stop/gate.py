"""Applies the conditions to a running operation. Each check reads all facts again."""

import math
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial

import trio
from attrs import evolve, frozen

from provd.cluster.drain.placement import Placement, Refusals
from provd.cluster.drain.plan import plan_guests
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.ok_to_stop import ceph, conditions, protected_volumes, tasks, voters
from provd.cluster.ok_to_stop.facts import Credentials, Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.guests import guests
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.cluster.ok_to_stop.unavailable import Away, without
from provd.domain.activity import Event, Level
from provd.domain.checks import Check
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.quorum import NO_VOTES, RequiredVotes, quorum_without
from provd.domain.errors import ClusterFailed, DeadlinePassed
from provd.domain.failures import NoAnswer
from provd.domain.operations import Guests, Kind, Operation
from provd.domain.text.wording import duration, listed
from provd.proxmox.api.client import LoginRefused
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.context import OperationContext
from provd.proxmox.read.cluster.survey import read_ha_maintenance
from provd.store import steps
from provd.store.baremetal import disk_selections, wipes
from provd.store.cluster import safeguards
from provd.store.database import Db
from provd.store.guests import guests_away
from provd.store.host_changes import Change
from provd.store.updates import pending
from provd.system.polling import Pauses

POLL_SECONDS = 10.0
FRESH_SECONDS = 5.0
"""The final check is repeated if anything after it has taken longer than this."""
CEPH_SECONDS = 1800.0
"""How long Ceph may recover before the node can stop: another node may just be back from its own rebuild."""
MIGRATION_SECONDS = 2 * 3600.0
"""How long a guest may be locked by a migration of which the cluster lists no task."""

SAVE_CLUSTER = "save_cluster"
"""The step in which the only node passes the gate of its rebuild."""

PURPOSES = {
    Kind.UPDATE: Purpose.RESTART,
    Kind.REBOOT: Purpose.RESTART,
    Kind.REHEARSAL: Purpose.RESTART,
    Kind.MAINTENANCE: Purpose.MAINTENANCE,
    Kind.REBUILD: Purpose.REBUILD,
    Kind.MOVE: Purpose.REBUILD,
    Kind.DECOMMISSION: Purpose.REMOVAL,
}


def stop_request_of(context: OperationContext) -> StopRequest:
    """Return how the operation's node goes away, as it was decided when the operation started."""
    departure = context.departure
    wanted = context.safeguards
    read = context.store.read
    assert departure is not None, "only a node goes away"
    purpose = PURPOSES[context.operation.kind]
    selection = read(lambda db: disk_selections.find(db, context.operation.id))
    stop_request = StopRequest(
        purpose=purpose,
        guests=departure.guests,
        shuts_down=read(lambda db: pending.progress(db, context.operation.id)).shut_down_guests,
        is_updated=context.operation.kind is Kind.UPDATE,
        keep_entry=departure.keep_entry,
        erases=purpose is Purpose.REBUILD
        or read(lambda db: wipes.find(db, context.operation.id)) is not None,
        erased_disks=selection.chosen if selection is not None else (),
        is_move=context.operation.kind is Kind.MOVE,
        restores_cluster=_restores_cluster(context),
        discarded=wanted.discarded,
        final_backup_plan=wanted.final_backup_plan,
    )
    if stop_request.leaves and not wanted.no_guests:
        return evolve(stop_request, discarded=None)
    return stop_request


def _restores_cluster(context: OperationContext) -> bool:
    """Whether the operation restores the cluster configuration: a move, or the only node's rebuild."""
    rows = context.store.read(lambda db: steps.of(db, context.operation.id))
    return context.operation.kind is Kind.MOVE or any(row.name == SAVE_CLUSTER for row in rows)


def _without_stale_discards(stop_request: StopRequest, facts: StopFacts) -> StopRequest:
    """Return the request without discarded guests if a node that is being removed is online again.

    It was offline when its removal began, so nobody has discarded its guests.
    """
    is_back = stop_request.purpose is Purpose.REMOVAL and stop_request.discarded is None and facts.is_online
    return evolve(stop_request, discarded=frozenset()) if is_back else stop_request


@frozen
class FinalCheck:
    """The checks with which a node has passed the gate, and the votes that must remain when it stops."""

    checks: Sequence[Check] = ()
    votes: RequiredVotes = NO_VOTES


@frozen(eq=False)
class Gate:
    """Holds an operation back until the cluster can do without its node, and guests can move safely."""

    connection: ClusterConnection
    reader: StopFactsReader
    lock: MembershipLock

    async def wait(
        self,
        context: OperationContext,
        begin: Callable[[Change], None] = lambda change: None,
        *,
        also: Callable[[], Awaitable[str | None]] | None = None,
        seconds: float = math.inf,
    ) -> FinalCheck:
        """Wait until the node may stop, then take the membership lock and run `begin`.

        This is the final check. `also` returns another reason to wait. Raises `DeadlinePassed` after
        `seconds`, which begin again as long as a task runs.
        """
        stop_request = evolve(stop_request_of(context), is_due=True)
        last = FinalCheck()
        reason = "another operation changes the cluster"
        stayed: list[int] | None = None

        async def observe() -> str:
            """Read all facts, evaluate the conditions, and return the obstacles as a text.

            Empty without any.
            """
            nonlocal last, reason, stayed
            self.connection.ssh_logins.forget()
            try:
                facts = await self._survey(context)
                due = _without_stale_discards(stop_request, facts)
                facts = await self.reader.add_to(facts, due)
            except ClusterFailed as exc:
                reason = str(exc)
                raise
            stayed = [guest.vmid for guest in facts.guests] if facts.knows_guests else None
            last = FinalCheck(conditions.check(due, facts), voters.required(due, facts))
            obstacles = conditions.obstacles(last.checks, context.safeguards)
            if any(check.name == tasks.NAME and check.waits for check in obstacles):
                timeout.deadline = trio.current_time() + seconds
            await _announce_blockers(context, obstacles)
            return " ".join(map(conditions.explained, obstacles))

        async def obstacle(changing: frozenset[str]) -> str | None:
            """Return why the node has to wait, or None.

            If `also` took long, the conditions are checked again.
            """
            nonlocal reason
            if not (reason := await observe()) and also is not None:
                stale_at = trio.current_time() + FRESH_SECONDS
                if not (reason := await also() or "") and trio.current_time() > stale_at:
                    reason = await observe()
            return reason or None

        def passed(change: Change) -> None:
            """Record the guests that stay on the node, and run `begin`."""
            if stayed is not None:
                safeguards.set_stayed(change.db, context.operation.id, stayed)
            begin(change)

        try:
            with trio.move_on_after(seconds) as timeout:
                await self.lock.acquire(context.operation, obstacle, passed)
                return last
        finally:
            context.app_state.blockers.pop(context.operation.id, None)
        raise DeadlinePassed(
            f"The cluster could not do without {context.node} within {duration(seconds)}: {reason}"
        )

    async def wait_for_turn(self, context: OperationContext, earlier: Callable[[Db, Operation], str]) -> None:
        """Wait until no other operation comes first.

        `earlier` returns the reason to wait, or an empty string.
        """
        reported = ""
        while True:
            changed = context.app_state.change_signal.next()
            if not (reason := context.store.read(lambda db: earlier(db, context.operation))):
                return
            if reason != reported:
                reported = reason
                await context.report(Event.OPERATION_WAITS, reason)
            await changed.wait()

    async def wait_for_tasks(self, context: OperationContext) -> None:
        """Wait until no backup, other task or rescue needs the node. Raises `ClusterFailed`.

        A backup locks its guests, so that neither HA nor provd can move them.
        """
        stop_request = evolve(stop_request_of(context), guests=Guests.STAY)
        pauses = Pauses(POLL_SECONDS)
        reported = ""
        while True:
            try:
                facts = await self._survey(context)
            except ClusterFailed as exc:
                if not reported or isinstance(exc, LoginRefused):
                    raise
                await pauses.wait()  # One failed read does not end a wait of hours.
                continue
            if facts.node_survey is None or not (facts.node_survey.tasks or facts.away.receiving):
                return
            check = tasks.tasks(stop_request, await self.reader.add_to(facts, stop_request))
            if check is None or not check.waits:
                return
            if check.message != reported:
                reported = check.message
                await context.report(Event.OPERATION_WAITS, reported)
            await pauses.wait()

    async def require_safe_drain(self, context: OperationContext) -> None:
        """Raise `ClusterFailed` if HA could overwrite a protected volume by moving services off the node."""
        if await self._copies(context, avoid=context.node) or context.store.read(Away.read).old_volumes:
            stop_request = stop_request_of(context)
            facts = await self.reader.add_to(await self._survey(context), stop_request)
            # By now, HA ignores the services that are to be shut down.
            if check := protected_volumes.moved_by_ha(evolve(stop_request, shuts_down=False), facts):
                raise ClusterFailed(check.message, advice=[check.advice])

    async def require_safe_return(self, context: OperationContext) -> None:
        """Raise `ClusterFailed` if HA would move a service onto its protected volume on this node.

        HA moves services back after a maintenance, and to the node that their rule prefers.
        """
        admin = self.reader.admin
        node = context.node
        password = context.password
        copies = await self._copies(context, avoid=node)
        if not (here := [copy for copy in copies if copy.node.lower() == node.lower()]):
            return
        started = {
            service.vmid: service.node for service in await admin.services(password) if not service.stays
        }
        coming = started.keys() & await admin.displaced_from(node, password)
        if endangered := [copy for copy in here if copy.vmid in coming]:
            raise ClusterFailed(conditions.explained(protected_volumes.overwritten_by_ha(endangered)))
        await self._require_no_failback(context, here, started)

    async def require_safe_start(self, context: OperationContext, vmid: int, node: str) -> None:
        """Raise `ClusterFailed` if HA would start the guest on `node`, then move it onto its copy.

        That is a protected replica. One on a dead node counts too, because the node may return.
        """
        await self._require_no_failback(context, await self._copies(context, avoid=""), {vmid: node})

    async def _require_no_failback(
        self,
        context: OperationContext,
        copies: Sequence[protected_volumes.ProtectedCopy],
        homes: Mapping[int, str],
    ) -> None:
        """Raise `ClusterFailed` if an HA rule would move a guest from its node in `homes` onto its copy."""
        if copies := [copy for copy in copies if copy.vmid in homes]:
            rules = await self.reader.admin.affinities(context.password)
            if check := protected_volumes.preferred_by_ha(copies, homes, rules):
                raise ClusterFailed(conditions.explained(check))

    async def _copies(
        self, context: OperationContext, *, avoid: str
    ) -> Sequence[protected_volumes.ProtectedCopy]:
        """Return the protected replicas on the targets of disabled replication jobs.

        If the jobs cannot be read, there are none, because an operator can override that. It raises
        `ClusterFailed` instead if provd itself has protected a copy.
        """
        before = context.store.read(Away.read)
        try:
            jobs = await self.reader.admin.replication_jobs(context.password, avoid=avoid)
        except ClusterFailed:
            if before.set_aside:
                raise
            return ()
        return protected_volumes.replicas_of_disabled_jobs(jobs, before | context.store.read(Away.read))

    async def wait_for_ceph(self, context: OperationContext) -> Sequence[str]:
        """Wait until Ceph can do without the node, and return the node's OSDs. Raises `DeadlinePassed`.

        Call it before provd changes Ceph.
        """
        stop_request = evolve(stop_request_of(context), is_due=True)
        pauses = Pauses(POLL_SECONDS)
        reason = ""
        with trio.move_on_after(CEPH_SECONDS):
            while True:
                try:
                    facts = await self._survey(context)
                    answer = await self.reader.ceph(facts, stop_request)
                    if not answer.objection:
                        return answer.osds
                    problem = ceph.objection(facts, answer)
                except LoginRefused:
                    raise
                except ClusterFailed as exc:
                    problem = str(exc)
                if not reason:  # Later ones only have other numbers.
                    await context.report(Event.OPERATION_WAITS, f"waiting for Ceph: {problem}")
                reason = problem
                await pauses.wait()
        raise DeadlinePassed(
            f"Timed out after {duration(CEPH_SECONDS)}. {reason}", advice=["Check `ceph status`."]
        )

    async def next_moves(self, context: OperationContext, refusals: Refusals) -> Sequence[Placement]:
        """Wait until no guest of the node is busy, and return the moves that remain.

        Raises `ClusterFailed`.
        """
        stop_request = stop_request_of(context)
        pauses = Pauses(POLL_SECONDS)
        reported = ""
        deadline = trio.current_time() + MIGRATION_SECONDS
        while True:
            facts = await self._survey(context)
            check = None if facts.knows_guests else guests(stop_request, facts)
            if check is not None and not conditions.is_overridden(check, context.safeguards):
                raise ClusterFailed(check.message, evidence=[check.evidence], advice=[check.advice])
            if all(stop_request.discards(guest.vmid) for guest in facts.guests):
                return ()
            facts = await self.reader.add_to(facts, stop_request)
            plan = plan_guests(stop_request, facts, refusals, after_ha=True)
            running = tasks.tasks(stop_request, facts)
            unread = [reason for reason in (facts.configs, facts.view) if isinstance(reason, NoAnswer)]
            if plan.left and (check := guests(stop_request, facts)) is not None:
                raise ClusterFailed(check.message, evidence=[check.evidence], advice=[check.advice])
            if unread:
                raise ClusterFailed(f"provd could not read where the guests have their disks: {unread[0]}")
            busy = listed([guest.label for guest in plan.busy])
            if running is not None and running.waits and (busy or plan.moves):
                event = Event.OPERATION_WAITS
                reason = running.message
                deadline = trio.current_time() + MIGRATION_SECONDS
            elif not busy:
                return plan.moves
            elif trio.current_time() < deadline:
                event = Event.GUEST_MOVES
                reason = f"waiting for the migration of {busy} to end"
            else:
                raise ClusterFailed(f"These guests are still locked: {busy}")
            if reason != reported:
                reported = reason
                await context.report(event, reason)
            await pauses.wait()

    async def guests_to_shut_down(self, context: OperationContext) -> Sequence[Guest]:
        """Return the guests that cannot migrate, and are to be shut down. Call it before any guest has moved.

        Raises `ClusterFailed`, also if the check of the guests blocks.
        """
        stop_request = stop_request_of(context)
        departure = context.departure
        if departure is not None and not departure.drain:
            stop_request = evolve(stop_request, guests=Guests.STAY)
        facts = await self.reader.add_to(await self._survey(context), stop_request)
        if (check := guests(stop_request, facts)) is not None and check.blocks:
            raise ClusterFailed(check.message, evidence=[check.evidence], advice=[check.advice])
        return plan_guests(stop_request, facts).shut_down

    async def may_be_off(self, context: OperationContext) -> frozenset[str]:
        """Return the other nodes that are in maintenance. Raises `ClusterFailed`."""
        read = partial(context.store.read, partial(Away.read, except_for=context.operation.id))
        before = read()
        node = await self.connection.api_client(context.password, avoid={context.node})
        listed_by_ha = await read_ha_maintenance(node)
        return without((before | read()).may_be_off(listed_by_ha), [context.node])

    async def has_vote_to_spare(self, context: OperationContext) -> bool:
        """Whether the others keep their quorum if the node drops out now. Raises `ClusterFailed`."""
        off = await self.may_be_off(context)
        changing = context.store.read(partial(Away.read, except_for=context.operation.id)).changing
        cluster = await self.reader.admin.cluster(context.password)
        return quorum_without(cluster, context.node, changing, off, can_lower_expected=False).allows_change

    async def _survey(self, context: OperationContext) -> StopFacts:
        """Read the node's facts from the API and the database, without SSH. Raises `ClusterFailed`."""
        read = context.store.read
        away = partial(Away.read, except_for=context.operation.id)
        before = read(away)
        may_be_alone = PURPOSES.get(context.operation.kind) is Purpose.RESTART or _restores_cluster(context)
        avoid = self.reader.admin.node_to_avoid(context.node) if may_be_alone else context.node
        survey = await self.connection.survey(context.password, avoid={avoid}, node_details=False)
        facts = StopFacts(
            name=context.node,
            survey=survey,
            credentials=Credentials(
                password=context.password is not None, token=True, ssh_key=self.reader.admin.key is not None
            ),
            away=before | read(away),
            in_transit=read(guests_away.in_transit),
        )
        if facts.cluster_node is None:
            raise ClusterFailed(f"the cluster no longer lists {context.node}: cancel this, and start again")
        return facts


async def _announce_blockers(context: OperationContext, obstacles: Sequence[Check]) -> None:
    """Show the obstacles that do not end by themselves as the operation's wait, and warn when that begins."""
    blockers = context.app_state.blockers
    was_blocked = bool(blockers.get(context.operation.id))
    text = " ".join(conditions.explained(check) for check in obstacles if check.blocks)
    blockers[context.operation.id] = text
    if text and not was_blocked:
        await context.report(
            Event.OPERATION_BLOCKED, f"a check blocks, so the operation waits: {text}", Level.WARNING
        )
