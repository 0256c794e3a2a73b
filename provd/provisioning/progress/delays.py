"""Decides whether a host takes longer than usual in its state, and names the two most likely causes.

A deadline ends an operation. Long before it, the operator wants to know whether to check the machine.
"""

from collections.abc import Callable, Iterator, Mapping
from datetime import datetime, timedelta
from itertools import islice

from attrs import frozen

from provd.baremetal.progress.timeline import MILESTONES
from provd.baremetal.pxe.boot_progress import FIRST_HOPS, CurrentBoot, TimedContact
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.lifecycle import State
from provd.provisioning.progress.usual_times import Usual
from provd.store.cluster.departures import LockHolder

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
MOST_REASONS = 2


@frozen(kw_only=True)
class Evidence:
    """What is known about a host that an operation works on."""

    state: State
    since: datetime
    now: datetime
    usual: Usual | None
    allowed: float
    """Seconds until its deadline."""
    boot: CurrentBoot | None
    last: TimedContact | None
    downloading: bool
    hears_dhcp: bool
    """Whether provd answers DHCP. Otherwise it sees only HTTP requests."""
    own_images: bool
    """Whether provd serves the kernel, initrd and ISO itself."""
    left_alone: bool
    """Whether the host has the option `discovery: off`."""
    public_url: str
    other_change: LockHolder | None
    """Another operation that is adding or removing a node."""
    cluster_trouble: str
    """What was wrong with the cluster at the last check. Empty if nothing was."""
    advice: str = ""
    """What to check on this host. Default: the general advice for the state."""

    @property
    def contact_in_state(self) -> TimedContact | None:
        """The machine's last contact if that came after the host entered its current state, else None."""
        return self.last if self.last is not None and self.last.at > self.since else None

    @property
    def restarted_at(self) -> datetime | None:
        """When the machine booted again although its installer had not reported the end.

        None if it did not.
        """
        seen = self.contact_in_state if self.state is State.INSTALLING else None
        return seen.at if seen is not None and seen.contact.hop in FIRST_HOPS else None


@frozen
class LikelyCause:
    """A possible reason for a delay, as a message for the operator."""

    message: str
    at: datetime | None = None
    """When it was seen, or since when it is missing."""


@frozen(kw_only=True)
class Delay:
    """Whether a host is late, and the likely causes."""

    late: bool
    reasons: tuple[LikelyCause, ...] = ()
    """The likely causes, the most likely first."""


ON_TIME = Delay(late=False)


def assess_delay(evidence: Evidence) -> Delay:
    """Return whether the host is late in its current state, and if so, the two most likely causes."""
    if not _is_late(evidence):
        return ON_TIME
    reasons = islice(_reasons(evidence), MOST_REASONS)
    return Delay(late=True, reasons=tuple(reasons))


def _is_late(evidence: Evidence) -> bool:
    """Whether the host is overdue in its state.

    That is after twice its usual time, or without one, after half the time to its deadline. It is also late
    if an expected boot request is missing, or some minutes after a reboot during the installation.
    """
    # A download in progress is not late, however slow.
    if evidence.state not in MILESTONES or evidence.downloading:
        return False
    if evidence.boot is not None and evidence.boot.missing is not None:
        return evidence.boot.missing.at > evidence.since
    if evidence.restarted_at and evidence.now - evidence.restarted_at > timedelta(seconds=INTERRUPTED):
        return True
    limit = MANY_TIMES_USUAL * evidence.usual.state_seconds if evidence.usual else evidence.allowed / 2
    seconds = max(SHORTEST, limit) + (FIRST_START if evidence.state is State.INSTALLED else 0)
    return evidence.now - evidence.since > timedelta(seconds=seconds)


def _reasons(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the possible causes of the delay, the most likely first, and then general advice."""
    if evidence.boot is not None and evidence.boot.missing is not None:
        missing = evidence.boot.missing
        yield LikelyCause(f"The machine {missing.message}.", evidence.boot.stations[missing.after].last)
    yield from CAUSES_BY_STATE[evidence.state](evidence)
    yield LikelyCause(evidence.advice or MILESTONES[evidence.state].check)


def _not_booted(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the likely reasons why the machine has not fetched its boot script."""
    seen = evidence.contact_in_state
    last = evidence.last
    if seen is not None:
        yield LikelyCause(f"The machine {seen.contact.message}, but did not fetch its boot script.", seen.at)
        return
    if evidence.hears_dhcp and evidence.left_alone:
        yield LikelyCause(
            "The host has the option discovery: off, so provd does not answer its DHCP requests."
        )
    if evidence.hears_dhcp:
        yield LikelyCause(
            "No DHCP packet came from this MAC address. The machine is off, on another network, or does not "
            "boot from the network first.",
            evidence.since,
        )
    else:
        yield LikelyCause(
            "The machine did not fetch its boot script. pxe.enabled is false, so another DHCP server must "
            "send it to provd.",
            evidence.since,
        )
    if last is not None:
        yield LikelyCause(
            "The machine still runs the system that it booted before the rebuild. Reboot it, to boot from "
            "the network.",
            last.at,
        )
    elif evidence.hears_dhcp:
        yield LikelyCause(
            "The machine may boot from another network card. If it is listed under “Discovered machines” "
            "on the page Add a machine, register the host with that MAC address. For a node, the plan of "
            "its next rebuild names that card."
        )


def _no_installer(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the likely reason why the installer has not requested its answer file, from the last download."""
    passed = evidence.boot.stations if evidence.boot is not None else {}
    if Hop.INITRD in passed:
        yield LikelyCause(
            "The machine has kernel, initrd and ISO, but the installer did not request its answer file.",
            passed[Hop.INITRD].last,
        )
    elif Hop.LIVE_SYSTEM in passed:
        yield LikelyCause(
            "The machine has the live system, but did not download the ISO.", passed[Hop.LIVE_SYSTEM].last
        )
    elif Hop.KERNEL in passed:
        yield LikelyCause(
            "The machine has the kernel, but did not download the whole initrd.", passed[Hop.KERNEL].last
        )
    elif evidence.own_images:
        yield LikelyCause("The machine has its boot script, but did not fetch the kernel.", evidence.since)
    else:
        yield LikelyCause(
            "The machine has its boot script, but the installer did not request its answer file. provd does "
            "not see its downloads from another web server.",
            evidence.since,
        )


def _not_installed(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the likely reasons why the installer has its answer file, but has not reported its end."""
    seen = evidence.contact_in_state
    if evidence.restarted_at is not None:
        yield LikelyCause(
            "The machine booted from the network again before the installer was done: the installer stopped, "
            "or somebody reset the machine. It now boots from its local disk, which may be half written.",
            evidence.restarted_at,
        )
    elif seen is not None and seen.contact.hop is Hop.FIRST_BOOT_SCRIPT:
        yield LikelyCause(
            "The installer fetched the first-boot script and is writing the disk. A slow or failing disk "
            "takes long. Or the installer stopped with an error on the machine's screen.",
            seen.at,
        )
    elif evidence.last is None:
        yield LikelyCause("The machine has sent nothing since provd started. It may be writing its disk.")
    else:
        yield LikelyCause(
            "The installer has its answer file, but did not fetch the first-boot script, which it does "
            "before it touches a disk. Check the machine's screen.",
            evidence.since,
        )
    yield LikelyCause(f"The installer may not be able to reach {evidence.public_url} to report.")


def _not_come_up(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the likely reasons why the installed system has not reported its first boot."""
    seen = evidence.contact_in_state
    if seen is not None and seen.contact.hop in FIRST_HOPS:
        yield LikelyCause(
            "The machine booted from the network and was sent to its local disk, which does not start. Check "
            "that the disk is in the firmware's boot order. If UEFI stops there, set the host's option "
            "local_boot: sanboot.",
            seen.at,
        )
    else:
        yield LikelyCause(
            "The machine has sent nothing since the installation. It did not reboot, or its local disk does "
            "not start.",
            evidence.since,
        )
    yield LikelyCause(
        f"The new system may not be able to reach {evidence.public_url}: check network, VLAN and firewall."
    )


def _not_joining(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the likely reasons why the join has not begun: another operation, or a problem of the cluster."""
    if (lock := evidence.other_change) is not None:
        yield LikelyCause(
            f"Operation {lock.operation_id} of {lock.hostname} changes the cluster. This one "
            "continues after it.",
            lock.since,
        )
    yield from _cluster(evidence)


def _cluster(evidence: Evidence) -> Iterator[LikelyCause]:
    """Yield the problem that the last check of the cluster found, if any, as a likely cause."""
    if evidence.cluster_trouble:
        yield LikelyCause(f"Cluster: {evidence.cluster_trouble}.")


CAUSES_BY_STATE: Mapping[State, Callable[[Evidence], Iterator[LikelyCause]]] = {
    State.PXE_READY: _not_booted,
    State.PXE_BOOTED: _no_installer,
    State.INSTALLING: _not_installed,
    State.INSTALLED: _not_come_up,
    State.FIRST_BOOT: _not_joining,
    State.JOINING: _cluster,
}
"""The causes that the evidence suggests in each state, the most likely first."""
