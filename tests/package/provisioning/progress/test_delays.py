"""When a host is late."""

from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from package.baremetal.progress.boots import observed
from provd.baremetal.progress.timeline import CONTACTS
from provd.baremetal.pxe.boot_progress import CurrentBoot, MissingContact, Watch
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.lifecycle import State
from provd.provisioning.progress.delays import Timing, assess_delay
from provd.provisioning.progress.usual_times import Usual

START = datetime(2026, 3, 1, 14, 2, tzinfo=UTC)
USUAL = Usual(samples=3, state_seconds=100, before_seconds=0, total_seconds=900)
REBOOTED = {"state": State.INSTALLING, "at": START + timedelta(seconds=100)}


def after(seconds, **more):
    return evolve(
        Timing(since=START, now=START + timedelta(seconds=seconds), usual=USUAL, allowed=1800), **more
    )


def waiting_after(hop):
    watch = Watch(after=hop, expectation=CONTACTS[hop], since=START, due=0)
    return CurrentBoot(stations={}, latest=hop, watch=watch, missing=None)


def stopped_after(hop):
    missing = MissingContact(after=hop, next=(), message="", at=START)
    return CurrentBoot(stations={}, latest=hop, watch=None, missing=missing)


@pytest.mark.parametrize(
    ("seen", "timing", "late"),
    [
        # Earlier boots can have been faster, because they had no system to shut down.
        (observed(), after(300), False),
        (observed(), after(301), True),
        (observed(), after(400, usual=evolve(USUAL, state_seconds=200)), False),
        (observed(), after(401, usual=evolve(USUAL, state_seconds=200)), True),
        # The time counts from the reboot.
        (observed(at=START + timedelta(seconds=100)), after(400), False),
        (observed(at=START + timedelta(seconds=100)), after(401), True),
        (observed(), after(300, usual=None), False),
        (observed(), after(301, usual=None), True),
        (observed(Hop.ANSWER, state=State.INSTALLING), after(900, usual=None), False),
        (observed(Hop.ANSWER, state=State.INSTALLING), after(901, usual=None), True),
        # What usually takes two seconds is not late after five.
        (
            observed(Hop.ANSWER, state=State.INSTALLING),
            after(60, usual=evolve(USUAL, state_seconds=2)),
            False,
        ),
        (observed(Hop.ANSWER, state=State.INSTALLING), after(61, usual=evolve(USUAL, state_seconds=2)), True),
        # A new system without internet access calls home 90 s later than usual.
        (observed(state=State.INSTALLED), after(290), False),
        (observed(state=State.INSTALLED), after(291), True),
        (observed(Hop.KERNEL), after(9999, is_downloading=True), False),
        # A boot that goes on is not late, also after a long hardware test or as the second attempt.
        (observed(Hop.INITRD), after(9999, boot=waiting_after(Hop.INITRD)), False),
        # After a restart of provd, its time counts from the last step.
        (observed(Hop.INITRD, at=START + timedelta(hours=1)), after(3900), False),
        (observed(Hop.INITRD, at=START + timedelta(hours=1)), after(3901), True),
        (observed(Hop.LIVE_SYSTEM, at=START - timedelta(hours=1)), after(240), False),
        # A machine that reboots during its installation has lost power.
        (observed(Hop.SCRIPT, **REBOOTED), after(400), False),
        (observed(Hop.SCRIPT, **REBOOTED), after(401, usual=None), True),
        (observed(Hop.FIRST_BOOT_SCRIPT, **REBOOTED), after(401, usual=None), False),
        (observed(Hop.DISCOVER), after(40, boot=stopped_after(Hop.DISCOVER)), True),
        (observed(Hop.LIVE_SYSTEM, live_boots=3), after(1), True),
        (observed(Hop.DISCOVER, loader_boots=3), after(1, boot=waiting_after(Hop.DISCOVER)), False),
        (observed(Hop.DISCOVER, loader_boots=4), after(1, boot=waiting_after(Hop.DISCOVER)), True),
        (observed(Hop.SCRIPT, state=State.INSTALLING, at=START + timedelta(seconds=1200)), after(1201), True),
        (observed(state=State.PXE_BOOTED, was_sent_to_disk=True), after(61, usual=None), True),
        (observed(Hop.INITRD, refusal="no"), after(1), True),
        (observed(runs_old_system=True), after(1), True),
        # The host of a rehearsal keeps its state.
        (observed(), after(10**6, allowed=None), False),
        (observed(Hop.LOADER), after(1, allowed=None, boot=stopped_after(Hop.LOADER)), True),
    ],
)
def test_when_it_is_late(seen, timing, late):
    assert assess_delay(seen, timing).late is late
