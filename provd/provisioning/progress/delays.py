"""Decides whether a host takes so long in its state that the operator gets the diagnosis.

A deadline ends an operation. Long before it, the operator wants to know whether to check the machine.
"""

from datetime import datetime

from attrs import frozen

from provd.baremetal.progress.diagnosis import LOOP_BOOTS, Diagnosis, Observed, diagnose
from provd.baremetal.progress.timeline import expected_after
from provd.baremetal.pxe.boot_progress import CurrentBoot
from provd.baremetal.pxe.start_machine import CONTACT_SECONDS
from provd.domain.baremetal.machine_contacts import FIRST_HOPS, Hop
from provd.domain.lifecycle import State
from provd.provisioning.progress.usual_times import Usual

MANY_TIMES_USUAL = 2.0
SHORTEST = 60.0
"""The number of seconds in a state before which no host is late."""
FIRST_START = 90.0
"""Extra seconds for the first boot.

Without internet access, the first start of pveproxy searches for updates that long, and the first-boot script
runs after it (pve-manager 9.2).
"""
INTERRUPTED = 300.0
"""Seconds after a reboot during the installation until the host is late.

If only the installer's report was lost, the new system contacts provd sooner.
"""


@frozen(kw_only=True)
class Timing:
    """How long a host has been in its state, and may stay there."""

    since: datetime
    """When provd began to wait in this state. A pause or a restart of provd begins that again."""
    now: datetime
    usual: Usual | None
    allowed: float | None
    """Seconds until its deadline. None for a rehearsal or an erasure, which is only late if it is stuck."""
    boot: CurrentBoot | None = None
    """Its PXE boot, if that belongs to this operation and has not reached the answer file."""
    is_downloading: bool = False


@frozen(kw_only=True)
class Delay:
    """Why a host is late, if it is."""

    diagnosis: Diagnosis | None = None
    at: datetime | None = None
    """When provd has last seen something of the machine, or since when it waits."""
    is_refused: bool = False
    """Whether provd has refused the machine, which then waits for the operator."""
    runs_old_system: bool = False
    """Whether the machine has booted its old system instead of the installer, so that it needs a reboot."""
    is_logged: bool = False
    """Whether the part of provd that has noticed the delay logs the diagnosis."""

    @property
    def late(self) -> bool:
        return self.diagnosis is not None


ON_TIME = Delay()


def assess_delay(seen: Observed, timing: Timing) -> Delay:
    """Return the diagnosis if the host is late in its current state."""
    is_stuck = _is_stuck(seen, timing)
    if not is_stuck and not _is_overdue(seen, timing):
        return ON_TIME
    return Delay(
        diagnosis=diagnose(seen),
        at=seen.at,
        is_refused=bool(seen.refusal),
        runs_old_system=seen.runs_old_system,
        is_logged=is_stuck,
    )


def _is_stuck(seen: Observed, timing: Timing) -> bool:
    """Whether provd has seen that the boot does not go on."""
    is_step_missing = timing.boot is not None and timing.boot.missing is not None
    loops = seen.reached is Hop.LIVE_SYSTEM and seen.live_boots >= LOOP_BOOTS
    return (
        bool(seen.refusal)
        or seen.runs_old_system
        or ((is_step_missing or loops) and not timing.is_downloading)
    )


def _is_overdue(seen: Observed, timing: Timing) -> bool:
    """Whether the host has taken twice its usual time, or without one, half the time to its deadline.

    A machine that has sent nothing gets the time that firmware needs, from its reboot on. Its history can
    only add to that, because an earlier boot may have had no system to shut down. One that is in its PXE boot
    gets the time for its next step, however long the earlier ones or the operator have taken.
    """
    if timing.allowed is None or timing.is_downloading:
        return False
    silent_seconds = (timing.now - max(timing.since, seen.at or timing.since)).total_seconds()
    waited_seconds = (timing.now - timing.since).total_seconds()
    if seen.loops_in_loader:
        return True
    if seen.state is State.PXE_BOOTED and seen.was_sent_to_disk:  # during a pause
        return silent_seconds > SHORTEST
    if seen.is_booting and seen.reached is not None:
        # `BootTracker` watches that step, unless provd was restarted since.
        expected = expected_after(seen.reached, own_images=seen.offer.own_images)
        is_watched = timing.boot is not None and timing.boot.watch is not None
        return not is_watched and expected is not None and silent_seconds > expected.seconds + SHORTEST
    if seen.state is State.INSTALLING and seen.reached in FIRST_HOPS:
        return silent_seconds > INTERRUPTED or waited_seconds > timing.allowed / 2 + INTERRUPTED
    usual = MANY_TIMES_USUAL * timing.usual.state_seconds if timing.usual is not None else None
    if seen.state is State.PXE_READY:
        return silent_seconds > max(SHORTEST, min(timing.allowed / 2, CONTACT_SECONDS), usual or 0)
    limit = usual if usual is not None else timing.allowed / 2
    return waited_seconds > max(SHORTEST, limit) + (FIRST_START if seen.state is State.INSTALLED else 0)
