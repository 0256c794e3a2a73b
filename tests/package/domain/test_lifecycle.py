from hypothesis import given
from hypothesis import strategies as st

from provd.domain.lifecycle import (
    BOOTS,
    REBUILD_STATES,
    SETTLED,
    TRANSITIONS,
    Boots,
    Fact,
    State,
    advance,
    has_reached,
)

FACTS = st.lists(st.sampled_from(Fact), max_size=60)


def test_every_state_can_be_reached() -> None:
    """From `registered`."""
    reached = {State.REGISTERED}
    while more := {after for (before, _), after in TRANSITIONS.items() if before in reached} - reached:
        reached |= more
    assert reached == set(State)


def test_every_fact_changes_something() -> None:
    """In at least one state."""
    assert {fact for _, fact in TRANSITIONS} == set(Fact)


def test_the_installer_is_offered_in_two_states() -> None:
    """Every other state boots the local disk."""
    assert set(BOOTS) == set(State)
    assert {state for state, boots in BOOTS.items() if boots is Boots.INSTALLER} == {
        State.PXE_READY,
        State.PXE_BOOTED,
    }


def test_only_a_rebuild_enables_the_installer() -> None:
    """No other fact leads to a state that boots the installer."""
    arming = {
        fact
        for (before, fact), after in TRANSITIONS.items()
        if BOOTS[after] is Boots.INSTALLER and BOOTS[before] is not Boots.INSTALLER
    }
    assert arming == {Fact.REBUILD_STARTED}


@given(FACTS)
def test_nothing_is_wiped_twice(facts: list[Fact]) -> None:
    """After the answer file was sent, only a new rebuild can start the installer again."""
    state = advance(State.PXE_BOOTED, Fact.ANSWER_SENT)
    for fact in facts:
        if fact is Fact.REBUILD_STARTED and state in SETTLED:
            return
        state = advance(state, fact)
        assert BOOTS[state] is not Boots.INSTALLER


@given(FACTS)
def test_facts_are_idempotent(facts: list[Fact]) -> None:
    """Repeating a fact does not change the state again."""
    state = State.REGISTERED
    for fact in facts:
        state = advance(state, fact)
        assert advance(state, fact) is state


@given(FACTS)
def test_any_order_of_facts_is_valid(facts: list[Fact]) -> None:
    """A host only moves forward, fails, or starts a new rebuild."""
    state = State.REGISTERED
    for fact in facts:
        before = state
        state = advance(state, fact)
        if before is state:
            continue
        assert (
            state is State.FAILED
            or (before in SETTLED and state in (*SETTLED, State.PXE_READY, State.FIRST_BOOT))
            or REBUILD_STATES.index(before) < REBUILD_STATES.index(state)
        )


def test_a_successful_rebuild_ends_in_ready() -> None:
    """It passes all states in order."""
    state = State.REGISTERED
    visited = []
    for fact in (
        Fact.REBUILD_STARTED,
        Fact.SCRIPT_FETCHED,
        Fact.ANSWER_SENT,
        Fact.INSTALL_REPORTED,
        Fact.PHONED_HOME,
        Fact.JOIN_STARTED,
        Fact.COMPLETED,
    ):
        state = advance(state, fact)
        visited.append(state)
    assert tuple(visited) == REBUILD_STATES


def test_a_lost_webhook_does_not_stop_a_host() -> None:
    """A report from the new system implies that the installation is complete."""
    assert advance(State.INSTALLING, Fact.PHONED_HOME) is State.FIRST_BOOT


def test_has_reached() -> None:
    """True for the current and all earlier states of a rebuild."""
    assert has_reached(State.INSTALLED, State.INSTALLING)
    assert has_reached(State.INSTALLED, State.INSTALLED)
    assert not has_reached(State.INSTALLED, State.FIRST_BOOT)
    assert not any(has_reached(State.FAILED, goal) for goal in REBUILD_STATES)


def test_settled_states() -> None:
    """A rebuild can start only in these, and be interrupted only in the others."""
    assert {state for state, fact in TRANSITIONS if fact is Fact.REBUILD_STARTED} == SETTLED
    assert {state for state, fact in TRANSITIONS if fact is Fact.BROKEN_OFF} == set(State) - SETTLED
