"""The timeline is complete, and its steps have deadlines."""

import pytest

from provd.baremetal.progress.timeline import MILESTONES, expected_after
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.lifecycle import REBUILD_STATES, SETTLED, State
from provd.provisioning.progress.delays import FIRST_START

ORDER = list(Hop)


def test_every_state_of_an_operation_is_a_milestone() -> None:
    """In the order of the lifecycle, each leads to the next."""
    assert set(MILESTONES) == set(State) - SETTLED
    assert [milestone.next for milestone in MILESTONES.values()] == list(REBUILD_STATES[1:])


@pytest.mark.parametrize("hop", ORDER[: ORDER.index(Hop.ANSWER)])
@pytest.mark.parametrize("own_images", [True, False])
def test_steps_before_the_answer_have_deadlines(hop: Hop, own_images: bool) -> None:
    expectation = expected_after(hop, own_images=own_images)
    assert expectation is not None
    assert all(ORDER.index(later) > ORDER.index(hop) for later in expectation.next)
    assert 20 <= expectation.seconds <= 600


@pytest.mark.parametrize("hop", ORDER[ORDER.index(Hop.ANSWER) :])
def test_later_steps_have_no_deadlines(hop: Hop) -> None:
    """The states have their own, and warnings are not duplicated."""
    assert expected_after(hop, own_images=True) is None


def test_the_first_boot_may_take_longer_without_internet_access() -> None:
    """The page says for how long the host does not count as late."""
    assert f"({FIRST_START:.0f} s later without internet access)" in MILESTONES[State.INSTALLED].expected


def test_warnings_precede_the_timeout() -> None:
    """The first within a minute, the last before `pxe_booted` times out after 15 minutes."""
    first = expected_after(Hop.DISCOVER, own_images=True)
    booted = [expected_after(hop, own_images=True) for hop in (Hop.SCRIPT, Hop.KERNEL, Hop.INITRD)]
    assert first is not None
    assert first.seconds <= 60
    assert sum(step.seconds for step in booted if step is not None) < 15 * 60


def test_no_downloads_expected_with_another_web_server() -> None:
    """provd does not see them."""
    expectation = expected_after(Hop.SCRIPT, own_images=False)
    assert expectation is not None
    assert expectation.next == (Hop.ANSWER,)
    own = expected_after(Hop.SCRIPT, own_images=True)
    assert own is not None
    assert own.next == (Hop.KERNEL,)
