"""When a host is late, and the most likely reasons."""

from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from provd.baremetal.progress.timeline import MILESTONES
from provd.baremetal.pxe.boot_progress import BootStep, CurrentBoot, MissingContact, TimedContact
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import Mac, OperationId
from provd.domain.lifecycle import SETTLED, State
from provd.provisioning.progress.delays import Evidence, assess_delay
from provd.provisioning.progress.usual_times import Usual
from provd.store.cluster.departures import LockHolder

START = datetime(2026, 3, 1, 14, 2, tzinfo=UTC)
MAC = Mac.parse("52:54:00:12:34:56")
USUAL = Usual(samples=3, state_seconds=100, before_seconds=0, total_seconds=900)

IN_STATE = Evidence(
    state=State.PXE_READY,
    since=START,
    now=START,
    usual=USUAL,
    allowed=1800,
    boot=None,
    last=None,
    downloading=False,
    hears_dhcp=True,
    own_images=True,
    left_alone=False,
    public_url="http://192.0.2.5:8080",
    other_change=None,
    cluster_trouble="",
)


def after(seconds: float, **more: object) -> Evidence:
    return evolve(IN_STATE, now=START + timedelta(seconds=seconds), **more)


def seen(hop: Hop, seconds: float, message: str = "x") -> TimedContact:
    return TimedContact(
        contact=BootContact(mac=MAC, hop=hop, message=message), at=START + timedelta(seconds=seconds)
    )


def boot(*passed: Hop, missing: str = "", at: float = 30) -> CurrentBoot:
    """A boot that passed these steps one second after the host entered its state."""
    first = START + timedelta(seconds=1)
    return CurrentBoot(
        stations={hop: BootStep(message=f"passed {hop}", first=first, last=first) for hop in passed},
        latest=passed[-1],
        watch=None,
        missing=MissingContact(after=passed[-1], next=(), message=missing, at=START + timedelta(seconds=at))
        if missing
        else None,
    )


@pytest.mark.parametrize(
    ("evidence", "late"),
    [
        (after(200), False),
        (after(201), True),
        (after(900, usual=None), False),
        (after(901, usual=None), True),
        # What usually takes two seconds is not late after five.
        (after(60, usual=evolve(USUAL, state_seconds=2)), False),
        (after(61, usual=evolve(USUAL, state_seconds=2)), True),
        # A new system without internet access calls home 90 s later than usual.
        (after(290, state=State.INSTALLED), False),
        (after(291, state=State.INSTALLED), True),
        (after(9999, downloading=True), False),
        # A machine that restarts during its installation has lost power.
        (after(400, state=State.INSTALLING, usual=None, last=seen(Hop.SCRIPT, 100)), False),
        (after(401, state=State.INSTALLING, usual=None, last=seen(Hop.SCRIPT, 100)), True),
        (after(401, state=State.INSTALLING, usual=None, last=seen(Hop.FIRST_BOOT_SCRIPT, 100)), False),
        # A station that did not come is known to be missing long before the state is.
        (after(40, boot=boot(Hop.DISCOVER, missing="was not")), True),
        # That of an earlier state says nothing of this one.
        (after(40, boot=boot(Hop.DISCOVER, missing="was not", at=-30)), False),
    ],
)
def test_when_it_is_late(evidence: Evidence, late: bool) -> None:
    """After twice its usual time or half its deadline, or a missing step. Not during a download."""
    found = assess_delay(evidence)
    assert found.late is late
    assert bool(found.reasons) is late


@pytest.mark.parametrize("state", sorted(SETTLED))
def test_settled_hosts_are_never_late(state: State) -> None:
    """They wait for nothing."""
    assert not assess_delay(after(10**6, state=state)).late


@pytest.mark.parametrize("state", MILESTONES)
def test_every_state_has_reasons(state: State) -> None:
    """One or two, also without evidence."""
    reasons = assess_delay(after(10**4, state=state)).reasons
    assert 1 <= len(reasons) <= 2
    assert all(reason.message for reason in reasons)


@pytest.mark.parametrize(
    ("evidence", "words", "seen_at"),
    [
        (after(999), ["No DHCP packet came from this MAC", "another network card"], 0),
        (after(999, hears_dhcp=False), ["pxe.enabled is false", "Check that the machine is on"], 0),
        (
            after(999, last=seen(Hop.LOADER, 5, "read snponly.efi")),
            ["read snponly.efi, but did not fetch its boot script", "Check that the machine is on"],
            5,
        ),
        (after(999, last=seen(Hop.LOADER, -5)), ["No DHCP packet came", "still runs the system"], 0),
        (after(999, left_alone=True), ["discovery: off", "No DHCP packet came"], None),
        (
            after(99, boot=boot(Hop.LOADER, missing="was served iPXE, which was not heard")),
            ["The machine was served iPXE, which was not heard.", "No DHCP packet came"],
            1,
        ),
        (
            after(999, state=State.PXE_BOOTED, boot=boot(Hop.SCRIPT, Hop.KERNEL, Hop.INITRD)),
            ["did not request its answer file", "Check the machine's screen"],
            1,
        ),
        (
            after(999, state=State.PXE_BOOTED, boot=boot(Hop.SCRIPT)),
            ["did not fetch the kernel", "Check the machine's screen"],
            0,
        ),
        (
            after(999, state=State.INSTALLING, last=seen(Hop.DISCOVER, 700)),
            ["booted from the network again", "able to reach http://192.0.2.5:8080"],
            700,
        ),
        (
            after(999, state=State.INSTALLING, last=seen(Hop.ANSWER, 0)),
            ["did not fetch the first-boot script", "to report"],
            0,
        ),
        (
            after(999, state=State.INSTALLING, last=seen(Hop.FIRST_BOOT_SCRIPT, 20)),
            ["fetched the first-boot script", "to report"],
            20,
        ),
        (after(999, state=State.INSTALLING), ["since provd started", "to report"], None),
        (
            after(999, state=State.PXE_BOOTED, own_images=False),
            ["from another web server", "Check the machine's screen"],
            0,
        ),
        (
            after(999, state=State.INSTALLED, last=seen(Hop.SCRIPT, 60)),
            ["its local disk, which does not start", "may not be able to reach"],
            60,
        ),
        (after(999, state=State.INSTALLED), ["did not reboot", "may not be able to reach"], 0),
        (
            after(
                999,
                state=State.FIRST_BOOT,
                other_change=LockHolder(operation_id=OperationId(7), hostname="pve2", since=START),
            ),
            ["Operation 7 of pve2", "SSH port"],
            0,
        ),
        (
            after(999, state=State.JOINING, cluster_trouble="it has no quorum"),
            ["Cluster: it has no quorum", "pvecm status"],
            None,
        ),
    ],
)
def test_reasons(evidence: Evidence, words: list[str], seen_at: float | None) -> None:
    """The two most likely ones in order, the first with its time."""
    reasons = assess_delay(evidence).reasons
    assert len(reasons) == len(words)
    for reason, part in zip(reasons, words, strict=True):
        assert part in reason.message
    assert reasons[0].at == (None if seen_at is None else START + timedelta(seconds=seen_at))
