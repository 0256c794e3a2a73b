"""The status line of a host's page: its current state, the next step, and why actions are blocked."""

from collections.abc import Mapping
from datetime import datetime

from attrs import evolve, frozen

from provd.domain.cluster.way_back import WayBack
from provd.domain.hosts import Host
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import BUILDS, TRAITS, Kind, Operation, Outcome
from provd.domain.text.wording import ending
from provd.provisioning.rebuild.steps.join import MARK_AS_READY
from provd.web.operations.aftermath import about_erasing
from provd.web.rendering import duration


@frozen(kw_only=True)
class StatusFacts:
    """What the status line of a host's page is derived from."""

    host: Host
    past: tuple[Operation, ...] = ()
    """The host's latest operations, newest first. The first may be running."""
    plan_problem: str = ""
    """Why it cannot be installed as configured."""
    protected: str = ""
    """Why it must not be erased."""
    lacks_password: bool = False
    """Whether its operation needs the cluster's root password."""
    is_foreign_node: bool = False
    """Whether it is a cluster node that provd has not installed."""
    has_joined: bool = False
    """Whether it has failed after its latest system had joined the cluster."""
    way_back: WayBack | None = None

    @property
    def running(self) -> Operation | None:
        """The host's active operation, or None."""
        return self.past[0] if self.past and self.past[0].active else None

    @property
    def ended(self) -> Operation | None:
        """The host's newest operation that has ended, or None. A rehearsal does not explain its state."""
        return next((past for past in self.past if not past.active and past.kind is not Kind.REHEARSAL), None)

    @property
    def built_by(self) -> Operation | None:
        """The newest successful operation that installed the host or added it to the cluster, or None."""
        return next((op for op in self.past if op.kind in BUILDS and op.outcome is Outcome.DONE), None)


@frozen(kw_only=True)
class StatusLine:
    """The status line of a host's page. `text` completes the name of `operation`, if any, to a sentence."""

    text: str
    operation: Operation | None = None
    at: datetime | None = None
    why: str = ""
    """The error of the last attempt."""
    next: str = ""
    """What to do now."""


def status_line(facts: StatusFacts) -> StatusLine:
    """Return the status line of a host's page: its current state, the last error, and what to do next."""
    host = facts.host
    running = facts.running
    if running is not None:
        return StatusLine(
            text=f"in progress, started by {running.started_by}",
            operation=running,
            at=running.started_at,
            next=_hint_while_running(facts, running),
        )
    match host.state:
        case State.FAILED:
            return _failed_status(facts)
        case State.READY:
            return _ready_status(facts)
    ended = facts.ended
    ahead = "" if facts.plan_problem else "Press Install to set up this host."
    if ended is not None and ended.kind is Kind.WIPE and ended.outcome is Outcome.DONE:
        return StatusLine(text="erased its disks", operation=ended, at=ended.finished_at, next=ahead)
    if facts.is_foreign_node:
        again = ahead and "A rebuild installs it anew, and joins it again."
        return StatusLine(
            text="A node of the cluster. provd has not installed it.", why=_last_failure(ended), next=again
        )
    text = "Not installed by provd yet." if facts.built_by is None else "Its disks were erased."
    return StatusLine(text=text, why=_last_failure(ended), next=ahead)


def _hint_while_running(facts: StatusFacts, running: Operation) -> str:
    """Return the hint for a running operation: why it is paused, what it does, or a password request."""
    if running.paused:
        return f"It is paused: {running.paused}. {running.after_pause.capitalize()} it on its page."
    unchanged = TRAITS[running.kind].running if facts.host.state in SETTLED else ""
    asks = f"Enter the cluster's root password on the page of {running.noun} {running.id}."
    return " ".join(filter(None, [unchanged, asks if facts.lacks_password else ""]))


def _failed_status(facts: StatusFacts) -> StatusLine:
    """Return the status line of a failed host: the operation that failed, why, and what to press next."""
    ended = facts.ended
    if facts.way_back is not None:
        ended = next((past for past in facts.past if past.id == facts.way_back.operation_id), ended)
        ahead = "Its old system is not back yet: see the unfinished steps."
        if facts.way_back.is_back:
            ahead = "Its old system is back. Mark it as ready to keep it, or press Rebuild to try again."
    elif facts.host.retry_until is not None:
        ahead = "“Finish the setup” joins the installed system without reinstalling it."
    elif ended is not None and ended.kind is Kind.ADD and facts.has_joined:
        ahead = f"It has joined the cluster. {MARK_AS_READY}"
    elif ended is not None and ended.kind is Kind.ADD:
        ahead = "Fix the cause, then press “Add again”. You do not have to install it again."
    else:
        button = "Replace" if ended is not None and ended.kind is Kind.REPLACE else "Rebuild"
        is_cancelled = ended is not None and ended.outcome is Outcome.CANCELLED
        first = "To start again," if is_cancelled else "Fix the cause, then"
        ahead = f"The host boots from its local disk. {first} press {button}."
        if facts.has_joined:
            ahead += " If it works in the cluster as it should, press “Mark as ready” instead."
    if ended is None:
        return StatusLine(text="Failed. The operation is no longer in the database.", next=ahead)
    return StatusLine(
        text="was cancelled" if ended.outcome is Outcome.CANCELLED else "failed",
        operation=ended,
        at=ended.finished_at,
        why=lasting_detail(ended) if facts.way_back is None else ended.reason.cause,
        next=ahead,
    )


def _ready_status(facts: StatusFacts) -> StatusLine:
    """Return the status line of a ready host: how long its installation took, and a later failed attempt."""
    built = facts.built_by
    ended = facts.ended
    if built is None:
        return StatusLine(text="")
    took = duration((built.finished_at - built.started_at).total_seconds()) if built.finished_at else ""
    return StatusLine(
        text=f"completed in {took}",
        operation=built,
        at=built.finished_at,
        why=_last_failure(ended) if ended is not built else "",
    )


def lasting_detail(operation: Operation) -> str:
    """Return an operation's cause, advice and evidence of erasing. Its other evidence can pass."""
    return str(evolve(operation.reason, evidence=about_erasing(operation.reason.evidence)))


def _last_failure(operation: Operation | None) -> str:
    """Return a line about a failed or cancelled attempt that changed nothing. Empty if there was none."""
    if operation is None or operation.outcome is Outcome.DONE:
        return ""
    end = ending(operation.outcome, lasting_detail(operation))
    return f"Last attempt: {operation.noun} {operation.id} {end}"


def blocked_actions(facts: StatusFacts) -> Mapping[str, str]:
    """Return why actions on the host are not possible now, under the keys `busy` and `rebuild`.

    `busy` blocks all actions that need the host for themselves.
    """
    reasons = {}
    if (running := facts.running) is not None:
        reasons["busy"] = f"{running.noun} {running.id} is in progress. Cancel it, or wait until it ends."
    if facts.protected:
        reasons["rebuild"] = f"{facts.protected}."
    elif facts.plan_problem:
        reasons["rebuild"] = f"cannot be installed as configured: {facts.plan_problem}"
    return reasons
