"""Why an operation failed: cause, evidence and advice."""

from datetime import UTC, datetime

import pytest

from provd.baremetal.progress.failures import FailureReport, explain
from provd.baremetal.progress.timeline import MILESTONES
from provd.domain.errors import DeadlinePassed, Reason
from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS, Kind, Operation, Outcome

START = datetime(2026, 3, 1, 12, tzinfo=UTC)


def an_operation(
    reason: Reason, outcome: Outcome | None = Outcome.FAILED, kind: Kind = Kind.REBUILD
) -> Operation:
    return Operation(
        id=OperationId(17),
        host_id=HostId(1),
        hostname="pve1",
        kind=kind,
        started_by="a test",
        started_at=START,
        outcome=outcome,
        reason=reason,
    )


def explained(operation: Operation, ended_in: State | None = None) -> FailureReport:
    failure = explain(operation, ended_in, ())
    assert failure is not None
    return failure


@pytest.mark.parametrize("state", MILESTONES)
def test_the_advice_has_the_state_of_the_host(state: State) -> None:
    """In every state in which an operation can fail."""
    reason = Reason("no quorum", evidence=["seen last: x"], advice=["Check the cluster."])
    failure = explained(an_operation(reason), state)
    assert failure.cause == "no quorum"
    assert failure.evidence == ("seen last: x",)
    left = [sentence.format(host="pve1") for sentence in MILESTONES[state].left]
    assert failure.advice == ["Check the cluster.", *left]


@pytest.mark.parametrize("kind", Kind)
def test_an_operation_that_changed_nothing_says_so(kind: Kind) -> None:
    """It ended before it changed its host's state."""
    failure = explained(an_operation(Reason("no luck"), kind=kind))
    assert failure.advice == [TRAITS[kind].stopped.format(host="pve1")]


def test_a_cause_is_never_empty() -> None:
    """The outcome takes its place."""
    assert explained(an_operation(Reason(), Outcome.CANCELLED)).cause == "cancelled"


@pytest.mark.parametrize("outcome", [None, Outcome.DONE])
def test_only_a_failure_is_explained(outcome: Outcome | None) -> None:
    """Neither an active nor a successful operation has one."""
    assert explain(an_operation(Reason(), outcome), None, ()) is None


def test_an_error_is_one_text_and_its_parts() -> None:
    """Each sentence ends with one period."""
    error = DeadlinePassed("Timed out.", evidence=["seen last: x"], advice=["Check the host."])
    assert str(error) == "Timed out. seen last: x. Check the host."
    assert error.reason.advice == ("Check the host.",)
    assert str(DeadlinePassed("no luck")) == "no luck"
