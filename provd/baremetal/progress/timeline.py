"""The timeline of an operation: every milestone, and what comes next.

Two tables, one for each kind of milestone:

- `MILESTONES`: the states that an operation leads a host through,
- `CONTACTS`: the steps of a PXE boot, as provd sees them.

Deadlines, delays, failures, the steps on an operation's page and the preview of a cancellation read them.
"""

from collections.abc import Mapping

from attrs import frozen

from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.lifecycle import State

# --- states ---------------------------------------------------------------------------------------


@frozen(kw_only=True)
class Milestone:
    """A state of a host that an operation works on. In the sentences, `{host}` is the host's name."""

    title: str
    """What happens in this state."""
    next: State
    expected: str
    """What leads to the next state; completes “Waiting for …”. `deadlines` in the configuration limit it."""
    left: tuple[str, ...]
    """How the host is left if the operation fails or is cancelled here."""


NO_DISK = "No disk was touched."

MILESTONES: Mapping[State, Milestone] = {
    State.PXE_READY: Milestone(
        title="Boot from the network",
        next=State.PXE_BOOTED,
        expected="the machine to boot from the network and fetch its boot script",
        left=(NO_DISK,),
    ),
    State.PXE_BOOTED: Milestone(
        title="Start the installer",
        next=State.INSTALLING,
        expected="the installer to start and request its answer file",
        left=(
            NO_DISK,
            "An installer that is starting gets no answer file. Reboot the machine if it stays there.",
        ),
    ),
    State.INSTALLING: Milestone(
        title="Install the system",
        next=State.INSTALLED,
        expected="the installer to report that it is done",
        left=(
            "The disk of {host} may be half written.",
            "The installer may still be running. Check its screen before you rebuild it.",
        ),
    ),
    State.INSTALLED: Milestone(
        title="Reboot into the new system",
        next=State.FIRST_BOOT,
        expected="the new system to boot and contact provd (90 s later without internet access)",
        left=("The new system is on the disk of {host}, but has not contacted provd.",),
    ),
    State.FIRST_BOOT: Milestone(
        title="First boot",
        next=State.JOINING,
        expected="provd to set it up over SSH",
        left=("The new system of {host} is running.",),
    ),
    State.JOINING: Milestone(
        title="Join the cluster",
        next=State.READY,
        expected="the host to become ready",
        left=("The new system of {host} is running.",),
    ),
}

# --- the PXE boot ---------------------------------------------------------------------------------


@frozen(kw_only=True)
class ExpectedContact:
    """What must follow a step of the PXE boot, while the installer is offered."""

    next: tuple[Hop, ...]
    """The steps of which one must follow."""
    seconds: float
    from_first: bool = False
    """Whether the time counts since the step came first in this boot, because the firmware repeats it by
    itself. Otherwise it counts since the step came last.
    """


CONTACTS: Mapping[Hop, ExpectedContact] = {
    # EDK2 asks at 0, 4, 12 and 28 s until the LAN has given it an address.
    Hop.DISCOVER: ExpectedContact(next=(Hop.BOOT_SERVER, Hop.SHIM, Hop.LOADER), seconds=30, from_first=True),
    # Four times again, within 10 s; then the file takes a second, or some with small blocks.
    Hop.BOOT_SERVER: ExpectedContact(next=(Hop.SHIM, Hop.LOADER), seconds=30, from_first=True),
    Hop.SHIM: ExpectedContact(next=(Hop.LOADER, Hop.SCRIPT), seconds=60),
    # iPXE opens the network 7 s after it was read, builds of 2019 after 15 s.
    Hop.LOADER: ExpectedContact(next=(Hop.IPXE, Hop.SCRIPT), seconds=60),
    Hop.IPXE: ExpectedContact(next=(Hop.SCRIPT,), seconds=60),
    Hop.SCRIPT: ExpectedContact(next=(Hop.KERNEL,), seconds=60),
    Hop.KERNEL: ExpectedContact(next=(Hop.LIVE_SYSTEM, Hop.INITRD), seconds=120),
    # It loads its drivers and waits for the LAN's DHCP server. Tasks report each minute.
    Hop.LIVE_SYSTEM: ExpectedContact(next=(Hop.INITRD,), seconds=180),
    # Unpacking two gigabytes, waiting for the NICs, the LAN's DHCP server.
    Hop.INITRD: ExpectedContact(next=(Hop.ANSWER,), seconds=240),
}
"""What must follow each step of a PXE boot. From the answer file on, the host's states have deadlines."""

SCRIPT_WITH_EXTERNAL_IMAGES = ExpectedContact(next=(Hop.ANSWER,), seconds=600)
"""What must follow the boot script if another web server has the installer, whose downloads provd does not
see.
"""


def expected_after(hop: Hop, *, own_images: bool) -> ExpectedContact | None:
    """Return which step of the PXE boot must follow `hop` while the installer is offered, and how soon.

    None if a deadline of the host's state applies instead.
    """
    if hop is Hop.SCRIPT and not own_images:
        return SCRIPT_WITH_EXTERNAL_IMAGES
    return CONTACTS.get(hop)
