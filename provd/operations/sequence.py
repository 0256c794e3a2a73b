"""Runs the steps of an operation of any kind, and undoes them. `runner.py` decides when.

The plan is saved when the operation starts. One transaction ends a step and starts the next, so after a
restart of provd exactly one step runs again.
"""

from collections.abc import Sequence
from functools import partial

from attrs import evolve, frozen

from provd.domain.errors import Incomplete, Reason
from provd.domain.hosts import Host
from provd.domain.operations import Kind, Operation, OperationOptions, Outcome
from provd.domain.steps import Idle, StepRow
from provd.operations import holds, undo
from provd.operations.context import Context, Services
from provd.operations.copy_first import copy_first
from provd.operations.registry import Registry
from provd.operations.step import Situation, Step
from provd.operations.unfinished import (
    failure_message,
    mark_steps_unfinished,
    record_result,
    unpin_if_restored,
)
from provd.store import hosts, operations, steps, unfinished_steps
from provd.store.cluster import baselines, departures, way_back
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.host_os import config_backup

NOT_ALL_STEPS = "these steps did not succeed"


@frozen(eq=False)
class Sequencer:
    """Plans, runs and undoes the steps of operations. It is the `Workflow` of `runner.py`."""

    services: Services

    @property
    def registry(self) -> Registry:
        return self.services[Registry]

    def plan(self, kind: Kind, host: Host, options: OperationOptions, **foreseen: bool) -> list[StepRow]:
        """Return the steps that an operation of this kind would have if it started now.

        `foreseen` are fields of the `Situation` that only its start would change.
        """
        situation = self.services.store.read(lambda db: self._situation(db, host, options))
        situation = evolve(situation, **foreseen)  # type: ignore[arg-type]
        return [row for row in self.registry.kinds[kind].plan(situation) if row.planned]

    def rows(self, operation: Operation) -> list[StepRow]:
        """Return the operation's planned steps with their progress."""
        return self.services.store.read(lambda db: steps.of(db, operation.id))

    def will_erase(self, operation: Operation) -> bool:
        """Whether the operation still has a step to run or finish that can erase disks."""
        known = self.registry.kinds[operation.kind].steps
        return any(known[row.name].erases for row in self.rows(operation) if row.outcome is None)

    def cancel_effects(self, operation: Operation) -> list[str]:
        """Return the sentences for the cancel dialog: what would be undone now, and what would stay."""
        context = self.services.context(operation)
        started = self._to_undo(operation)
        skipped = [step for step in started if undo.is_forbidden(context, step)]
        effects = [text for step in started if step not in skipped for text in undo.effects(context, step)]
        return [*undo.left_by(context, skipped), *dict.fromkeys(filter(None, effects))]

    async def run(self, operation: Operation) -> Reason | None:
        """Run the operation's remaining steps. Return a reason if some were incomplete or warn, or else None.

        A `strict` kind raises `Incomplete` instead if a step was incomplete.
        """
        app_state = self.services.app_state
        kind = self.registry.kinds[operation.kind]
        context = self.services.context(operation)
        kind.on_run(context)
        try:
            await self._take_steps(operation)
        finally:
            context.forget_logins()
        failed = app_state.store.read(lambda db: steps.not_done(db, operation.id))
        warning_steps = {
            name for name, step in kind.steps.items() if step.warns or (kind.warns and not failed)
        }
        warnings = [row.detail for row in self.rows(operation) if row.name in warning_steps and row.detail]
        if not failed:
            return Reason(" ".join(warnings)) if warnings else None
        cause = f"{NOT_ALL_STEPS}: {', '.join(row.title for row in failed)}"
        if kind.strict:
            raise Incomplete(failed[0].detail if len(failed) == 1 and failed[0].detail else cause)
        return Reason(cause, evidence=[*(row.detail for row in failed if row.detail), *warnings])

    async def undo(self, operation: Operation, outcome: Outcome, reason: Reason) -> Reason:
        """Undo all steps that have started, in reverse.

        Return `reason` with what is left, and with advice.
        """
        context = self.services.context(operation)
        left = []
        skipped = []
        if context.was_paused:
            await context.app_state.authority.check_after_pause()
        for step in self._to_undo(operation):
            if undo.is_forbidden(context, step):
                skipped.append(step)
            else:
                left += await undo.undo(context, step)
        left += undo.left_by(context, skipped)
        unfinished = context.store.read(lambda db: unfinished_steps.of(db, context.host_id))
        named = context.store.read(lambda db: _step_in_cause(db, operation, outcome))
        if self.registry.kinds[operation.kind].names_unfinished_steps:
            left += [entry.message for entry in unfinished if entry.step != named]
        advice = self.registry.retry_advice(context)
        reason = evolve(reason, evidence=[*reason.evidence, *left], advice=[*reason.advice, *advice])
        return self.registry.kinds[operation.kind].explain(context, reason)

    def on_start(
        self, change: Change, host: Host, operation: Operation, options: OperationOptions | None
    ) -> None:
        """Plan the steps of a new operation, run its kind's start hook, and mark the first step as started.

        It also saves the host's present state as the operation's baseline.
        """
        kind = self.registry.kinds[operation.kind]
        options = options or kind.options()
        assert isinstance(options, kind.options), f"a {operation.noun} has other options"
        kind.before_plan(self.services, change, host, options)
        rows = kind.plan(self._situation(change.db, host, options))
        baselines.put(change.db, operation.id, host)
        kind.on_start(self.services, change, host, operation, options)
        steps.put(change.db, operation.id, rows)
        steps.start_next(change.db, operation.id, change.at)

    async def before_resume(self, operation: Operation) -> None:
        """Compare a paused operation with the cluster. Raises `Conflict` if it must not go on."""
        await self.registry.before_resume(self.services.context(operation))

    async def before_cancel(self, operation: Operation) -> None:
        """Record the changes that a paused operation has made without knowing it, before it is cancelled."""
        await self.registry.before_cancel(self.services.context(operation))

    def on_resume(self, change: Change, host: Host) -> None:
        """Run the resume hook of the kind of the host's active operation."""
        operation = operations.active_on(change.db, host.id)
        assert operation is not None, "it is this one"
        self.registry.kinds[operation.kind].on_resume(self.services, change, host, operation)

    def on_success(self, change: Change, operation: Operation) -> None:
        """Complete a successful operation: list its incomplete steps as unfinished, and run its kind's hook.

        It also forgets the operation's password, and unpins the configuration backup of a restored host.
        """
        assert operation.host_id is not None, "a host with an operation is not removed"
        host = hosts.get(change.db, operation.host_id)
        self.services.passwords.forget(operation.id)
        mark_steps_unfinished(change.db, host.id, steps.not_done(change.db, operation.id))
        self.registry.kinds[operation.kind].on_success(self.services, change, host, operation)
        record_result(change.db, operation.id, host.id)
        unpin_if_restored(self.registry, change.db, host.id)

    def on_failure(self, change: Change, operation: Operation, host: Host, outcome: Outcome) -> None:
        """Complete a failed or cancelled operation: forget its password, and run the hook of its kind.

        It also unpins the configuration backup of a restored host.
        """
        self.services.passwords.forget(operation.id)
        decided = operations.get(change.db, operation.id)
        self.registry.kinds[operation.kind].on_failure(self.services, change, host, decided)
        record_result(change.db, operation.id, host.id)
        unpin_if_restored(self.registry, change.db, host.id)

    async def _take_steps(self, operation: Operation) -> None:
        """Run the operation's steps from the current one on, and save the outcome of each.

        `Incomplete` fails only that step, and any other error ends the run. A backup of provd precedes an
        irreversible step.
        """
        app_state = self.services.app_state
        kind = self.registry.kinds[operation.kind]
        known = kind.steps
        may_be_repeated = True  # provd may have stopped in the first step, after that had done its work.
        while row := next((row for row in self.rows(operation) if row.started and not row.outcome), None):
            step = known[row.name]
            context = self.services.context(operation)
            if step.keeps_login:
                context = evolve(context, keeps_login=True)
            elif context.has_temporary_key:
                context.forget_logins()  # The step can also change the host through `context.ssh`.
            if step.is_irreversible:
                await copy_first(context, step.title, is_urgent=kind.is_urgent)
                self.services.ssh_logins.forget()
            try:
                detail = await step.do(context) or ""
                outcome = Outcome.DONE
            except Incomplete as exc:
                detail = str(exc)
                outcome = Outcome.FAILED
            is_idle = isinstance(detail, Idle) and not may_be_repeated
            if is_idle or outcome is Outcome.FAILED:
                await app_state.write_pending()  # The step may have queued a warning.
            await app_state.change(partial(_finish, context, step, outcome, detail, is_idle))
            may_be_repeated = False

    def _to_undo(self, operation: Operation) -> Sequence[Step]:
        """Return the started steps that are not undone yet, in reverse, then those whose undo always runs."""
        known = self.registry.kinds[operation.kind].steps
        first = []
        last = []
        for row in reversed(self.rows(operation)):
            step = known[row.name]
            if row.undone:
                continue
            if step.undo is not None and step.undo.always:
                last.append(step)
            elif row.started:
                first.append(step)
        return first + last

    def _situation(self, db: Db, host: Host, options: OperationOptions) -> Situation:
        """Read the facts about the host that decide which steps an operation needs."""
        unfinished = options.steps_to_finish(unfinished_steps.steps(db, host.id))
        installation = steps.last_planned(db, host.id, *self.registry.installing_steps)
        pinned = config_backup.pinned(db, host.id)
        return Situation(
            options=options,
            joins=self.services.access.joins(host, db),
            is_single_node=self.services.access.first_node(db, host) == host,
            pinned=pinned is not None,
            continues_revival=pinned is not None and pinned.facts.revival is not None,
            unfinished=unfinished,
            has_other_holds=any(held.step in unfinished for held in holds.without_step(db, host.id)),
            done=steps.done_since(db, host.id, *self.registry.installing_steps),
            has_failed_early=way_back.has_failed_early(db, host),
            planned=frozenset(row.name for row in (steps.of(db, installation) if installation else ())),
        )


def _finish(
    context: Context, step: Step, outcome: Outcome, detail: str, is_idle: bool, change: Change
) -> None:
    """Save the outcome of the current step, start the next one, and update the host's unfinished steps.

    After a step that `commits`, the operation counts as done and releases the membership lock.
    """
    db = change.db
    operation = context.operation
    steps.end_current(db, operation.id, outcome, detail, change.at)
    if is_idle:
        steps.set_idle(db, operation.id, step.name)
    steps.start_next(db, operation.id, change.at)
    if outcome is Outcome.DONE:
        unfinished_steps.resolve(db, context.host_id, step.name)
    elif step.stays_unfinished:
        failure = failure_message(step.title, detail)
        unfinished_steps.put_failure(db, context.host_id, step.name, failure, operation.id)
    if step.commits is not None:
        operations.decide(db, operation, Outcome.DONE, step.commits)
        departures.release_lock(db, operation.id)


def _step_in_cause(db: Db, operation: Operation, outcome: Outcome) -> str | None:
    """Return the name of the only incomplete step of a failed operation, or else None.

    Its error is the cause of the failure, so listing it as an unfinished step would repeat that.
    """
    failed = [row.name for row in steps.not_done(db, operation.id)]
    if (
        outcome is Outcome.FAILED
        and len(failed) == 1
        and failed[0] in unfinished_steps.failed_in(db, operation.id)
    ):
        return failed[0]
    return None
