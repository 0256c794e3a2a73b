"""The timeline of an operation: every milestone, what comes next, and what to do when it does not come.

Two tables, one for each kind of milestone:

- `MILESTONES`: the states that an operation leads a host through,
- `CONTACTS`: the steps of a PXE boot, as provd sees them.

Deadlines, delays, failures, the steps on an operation's page and the preview of a cancellation read them.
"""

from collections.abc import Callable, Mapping, Sequence

from attrs import frozen

from provd.baremetal.installer import memory
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.hosts import Discovery, Host
from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootChoice, edit_command

# --- states ---------------------------------------------------------------------------------------


@frozen(kw_only=True)
class Milestone:
    """A state of a host that an operation works on. In the sentences, `{host}` is the host's name."""

    title: str
    """What happens in this state."""
    next: State
    expected: str
    """What leads to the next state; completes “Waiting for …”. `deadlines` in the configuration limit it."""
    check: str
    """What to check when that does not come."""
    left: tuple[str, ...]
    """How the host is left if the operation fails or is cancelled here."""


NO_DISK = "No disk was touched."

MILESTONES: Mapping[State, Milestone] = {
    State.PXE_READY: Milestone(
        title="Boot from the network",
        next=State.PXE_BOOTED,
        expected="the machine to boot from the network and fetch its boot script",
        check="Check that the machine is on, connected to this LAN, and boots from the network first.",
        left=(NO_DISK,),
    ),
    State.PXE_BOOTED: Milestone(
        title="Start the installer",
        next=State.INSTALLING,
        expected="the installer to start and request its answer file",
        check="Check the machine's screen.",
        left=(
            NO_DISK,
            "An installer that is starting gets no answer file. Reboot the machine if it stays there.",
        ),
    ),
    State.INSTALLING: Milestone(
        title="Install the system",
        next=State.INSTALLED,
        expected="the installer to report that it is done",
        check="Check the machine's screen, or /tmp/auto_installer.log and /tmp/install-low-level.log on its "
        "third console.",
        left=(
            "The disk of {host} may be half written, and the installer may still be running. Check its "
            "screen before you rebuild it.",
        ),
    ),
    State.INSTALLED: Milestone(
        title="Reboot into the new system",
        next=State.FIRST_BOOT,
        expected="the new system to boot and contact provd (90 s later without internet access)",
        check="Check that the machine boots from that disk and can reach provd. On the host: "
        "`journalctl -u proxmox-first-boot`.",
        left=("The new system is on the disk of {host}, but has not contacted provd.",),
    ),
    State.FIRST_BOOT: Milestone(
        title="First boot",
        next=State.JOINING,
        expected="provd to set it up over SSH",
        check="Check that provd can reach the host's SSH port.",
        left=("The new system of {host} is running.",),
    ),
    State.JOINING: Milestone(
        title="Join the cluster",
        next=State.READY,
        expected="the host to become ready",
        check="Check `pvecm status` and `journalctl -u corosync` on the host, and that the nodes reach each "
        "other on UDP 5405 to 5412. Another change to the cluster during the join also causes this.",
        left=("The new system of {host} is running.",),
    ),
}

# --- the PXE boot ---------------------------------------------------------------------------------


@frozen(kw_only=True)
class BootFacts:
    """What the usual causes of a stalled PXE boot depend on: the configuration and the options of a host."""

    public_url: str
    installer_url: str
    """Where the boot script sends machines for kernel, initrd and ISO."""
    own_images: bool = True
    """Whether provd serves these files, so that it sees each download."""
    discovery: Discovery = Discovery.OFFER
    loader: str | None = None
    memory_mib: int | None = None
    arguments: Sequence[str] = ()
    """The kernel arguments of the installer."""
    way_out: str = ""
    """What `original_advice` says about the host."""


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
    missing: Callable[[BootFacts], str]
    """What to say if nothing follows: what is missing, then the usual causes, the most frequent first.

    Completes “The machine …”. The codes that firmware shows are those of EDK2 (PxeBcBoot.c) and Intel's boot
    ROMs.
    """


OTHER_MAC = (
    "If Linux sees another MAC address than the firmware, turn off MAC address pass-through in the firmware, "
    "use another network card, or install from a USB stick"
)
NEXT_LOADER = "At the next boot, provd offers another loader if it has one: shim, or ipxe.efi"
SILENT_LIVE_SYSTEM = (
    "“got no address from DHCP”: make the switch port an edge port. “found no network card”: the driver is "
    f"missing, or the address differs. {OTHER_MAC}"
)
"""What the screen of a live system that cannot reach provd says, and what to do."""
LOOPS = f"boots the live system again and again. Its screen says why for 30 seconds. {SILENT_LIVE_SYSTEM}"
"""The diagnosis for a machine whose live system ends before its task. Completes “The machine …”."""


def original_advice(host: Host, choice: BootChoice) -> str:
    """Return the sentence that names the boot mode `original`, without its full stop.

    Empty if the host has that mode already, or is the machine of a test.
    """
    if choice is BootChoice.ORIGINAL or host.is_test:
        return ""
    return (
        "If the kernel panics or the live system keeps failing, use Proxmox's own way to boot: once the "
        f"operation has ended, run {edit_command(host.hostname, BootChoice.ORIGINAL)}, and install again"
    )


def _with_way_out(diagnosis: str, setting: BootFacts) -> str:
    """Add the advice about the boot mode `original`, unless another server has the installer."""
    return f"{diagnosis}. {setting.way_out}" if setting.way_out and setting.own_images else diagnosis


def _no_loader(setting: BootFacts) -> str:
    """Return the diagnosis for a machine that was offered iPXE, but did not download it."""
    other = Discovery.BOOT_SERVER if setting.discovery is Discovery.OFFER else Discovery.OFFER
    return (
        "was offered iPXE, but did not download it. Usual causes: the LAN's DHCP server gave it no address "
        "(PXE-E16, E51 or E52 on its screen); another server sends options 60, 66 or 67 or a boot file of "
        "its own (PXE-E53, E55); a firewall blocks UDP 69 or 4011 in either direction; or the firmware needs "
        f"the other form of the offer (PXE-E18, E55): set the host's option discovery: {other}"
    )


def _no_loader_from_boot_server(_: BootFacts) -> str:
    """Return the diagnosis for a machine that was told its boot file on port 4011, but did not fetch it."""
    return (
        "was told on port 4011 which file to load, but did not download it. Something blocks TFTP (PXE-E18, "
        "E23 or E32 on its screen). Requests go to UDP 69, and provd answers from another port: check the "
        "firewall of this machine and those in between. A tunnel may drop large datagrams"
    )


def _no_grub(_: BootFacts) -> str:
    """Return the diagnosis for a machine that downloaded shim, but did not continue in GRUB."""
    return (
        "downloaded shim, but GRUB did not continue. Some firmware stops in shim: disable Secure Boot, and "
        "provd offers iPXE at the next boot"
    )


def _no_ipxe(setting: BootFacts) -> str:
    """Return the diagnosis for a machine that downloaded iPXE, but did not start it."""
    other = "snponly.efi" if setting.loader == "ipxe.efi" else "ipxe.efi"
    return (
        "downloaded iPXE, but did not start it. Usual causes: Secure Boot refuses unsigned builds (“Access "
        "Denied”, “Security Violation” or an empty screen); or the screen stops at “initialising devices”, "
        "because the drivers of this build do not fit the machine. "
        + (f"Remove the host's option loader, or set loader: {other}" if setting.loader else NEXT_LOADER)
    )


def _no_script(setting: BootFacts) -> str:
    """Return the diagnosis for a machine that runs iPXE, but did not fetch its boot script."""
    return (
        f"runs iPXE, but did not fetch its boot script from {setting.public_url}. Check that the machine can "
        "reach this address and port, and that it is server.public_url as seen from the LAN. “No "
        "configuration methods succeeded” on its screen: the LAN's DHCP server gave iPXE no address. "
        "“Nothing to boot”: that server sent a boot file of its own"
    )


def _no_kernel(setting: BootFacts) -> str:
    """Return the diagnosis for a machine that has its boot script, but did not fetch the kernel."""
    return (
        f"has its boot script, but did not fetch the kernel from {setting.installer_url}. Check that the "
        "machine can reach this address and port, which are not those of the dashboard "
        "(server.image_listen), and that it is server.image_url as seen from the LAN. iPXE "
        "shows the reason on the machine's screen"
    )


def _no_initrd(setting: BootFacts) -> str:
    """Return the diagnosis for a machine that has the kernel, but did not download all of initrd and ISO."""
    too_little = "" if memory.fits_every_release(setting.memory_mib) else "too little memory, or "
    return (
        "has the kernel, but did not download initrd and ISO completely. “No space left on device” on its "
        f"screen: {too_little}iPXE was started by BIOS and uses only memory below 4 GiB: boot by "
        "UEFI. If the download stopped halfway, check cable and switch port, or try another iPXE build with "
        "the host's option loader"
    )


def _no_download(setting: BootFacts) -> str:
    """Return the diagnosis for a machine that loaded the live system, but did not continue."""
    diagnosis = (
        "loaded the live system, but it did not continue. Usual causes: no driver for the network card, "
        "or the link came up slowly: make the switch port an edge port. Reboot the machine: the next time, "
        "a rebuild without hardware test starts the installer directly. "
        f"Another cause: {_hanging_kernel(setting)}"
    )
    return _with_way_out(diagnosis, setting)


def _no_answer(setting: BootFacts) -> str:
    """Return the diagnosis for a machine whose installer did not request its answer file."""
    diagnosis = (
        "loaded the installer, but the installer did not request its answer file. "
        f"Usual causes: {_installer_causes(setting)}. It has touched no disk"
    )
    return _with_way_out(diagnosis, setting)


def what_to_check(state: State, setting: BootFacts) -> str:
    """Return the advice for a host that has stayed in `state` for too long."""
    check = MILESTONES[state].check
    if state is not State.PXE_BOOTED:
        return check
    return _with_way_out(f"{check} Usual causes: {_installer_causes(setting)}", setting) + "."


def _installer_causes(setting: BootFacts) -> str:
    """List why an installer does not request its answer file, without the causes that provd has ruled out."""
    causes = []
    if not memory.fits_every_release(setting.memory_mib):
        known = f"it has {setting.memory_mib} MiB; " if setting.memory_mib else ""
        causes.append(f"less than 8 GiB of memory ({known}“no device with valid ISO found”)")
    causes.append(_hanging_kernel(setting))
    causes.append("no DHCP lease in time (“Network is unreachable”): make the switch port an edge port")
    if not setting.own_images:
        causes.append("an installer_url that it cannot reach, or whose ISO was not prepared for this provd")
    return "; ".join(causes)


def _hanging_kernel(setting: BootFacts) -> str:
    """Return the cause and the remedy for a kernel that hangs on the machine's hardware."""
    argument = "what its hardware needs" if "nomodeset" in setting.arguments else "nomodeset"
    return f"the kernel hangs (a frozen screen): add {argument} to installer_arguments in its server type"


CONTACTS: Mapping[Hop, ExpectedContact] = {
    # EDK2 asks at 0, 4, 12 and 28 s until the LAN has given it an address.
    Hop.DISCOVER: ExpectedContact(
        next=(Hop.BOOT_SERVER, Hop.SHIM, Hop.LOADER), seconds=30, from_first=True, missing=_no_loader
    ),
    # Four times again, within 10 s; then the file takes a second, or some with small blocks.
    Hop.BOOT_SERVER: ExpectedContact(
        next=(Hop.SHIM, Hop.LOADER), seconds=30, from_first=True, missing=_no_loader_from_boot_server
    ),
    Hop.SHIM: ExpectedContact(next=(Hop.LOADER, Hop.SCRIPT), seconds=60, missing=_no_grub),
    # iPXE opens the network 7 s after it was read, builds of 2019 after 15 s.
    Hop.LOADER: ExpectedContact(next=(Hop.IPXE, Hop.SCRIPT), seconds=60, missing=_no_ipxe),
    Hop.IPXE: ExpectedContact(next=(Hop.SCRIPT,), seconds=60, missing=_no_script),
    Hop.SCRIPT: ExpectedContact(next=(Hop.KERNEL,), seconds=60, missing=_no_kernel),
    Hop.KERNEL: ExpectedContact(next=(Hop.LIVE_SYSTEM, Hop.INITRD), seconds=120, missing=_no_initrd),
    # It loads its drivers and waits for the LAN's DHCP server. Tasks report each minute.
    Hop.LIVE_SYSTEM: ExpectedContact(next=(Hop.INITRD,), seconds=180, missing=_no_download),
    # Unpacking two gigabytes, waiting for the NICs, the LAN's DHCP server.
    Hop.INITRD: ExpectedContact(next=(Hop.ANSWER,), seconds=240, missing=_no_answer),
}
"""What must follow each step of a PXE boot. From the answer file on, the host's states have deadlines."""

SCRIPT_WITH_EXTERNAL_IMAGES = ExpectedContact(next=(Hop.ANSWER,), seconds=600, missing=_no_answer)
"""What must follow the boot script if another web server has the installer, whose downloads provd does not
see.
"""


def expected_after(hop: Hop, setting: BootFacts) -> ExpectedContact | None:
    """Return which step of the PXE boot must follow `hop` while the installer is offered, and how soon.

    None if a deadline of the host's state applies instead.
    """
    if hop is Hop.SCRIPT and not setting.own_images:
        return SCRIPT_WITH_EXTERNAL_IMAGES
    return CONTACTS.get(hop)
