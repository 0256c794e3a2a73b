"""The table of events."""

from provd.baremetal.images.jobs import JobKind, JobState
from provd.domain.activity import Event
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.lifecycle import Fact
from provd.domain.operations import Outcome


def test_every_derived_event_is_in_the_table() -> None:
    """Names that are put together at run time exist."""
    derived = {f"host.{fact}" for fact in Fact} | {f"boot.{hop}" for hop in Hop}
    derived |= {f"operation.{outcome}" for outcome in Outcome}
    derived |= {
        f"image.{kind}_{state}" for kind in JobKind for state in (JobState.FAILED, JobState.CANCELLED)
    }
    assert derived <= set(Event)
