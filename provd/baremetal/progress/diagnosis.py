"""Says why the boot or installation of a machine is stuck, and what to do.

`diagnose` is the only place that names such a cause. Pages, alerts, the log and failures all show its answer.
A cause that provd has seen replaces every guess, and a guess fits the last step that the machine has reached.
The codes that firmware shows are those of EDK2 (PxeBcBoot.c) and Intel's boot ROMs.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime
from urllib.parse import urlsplit

from attrs import evolve, frozen

from provd.baremetal.installer import memory
from provd.domain.baremetal.machine_contacts import FIRST_HOPS, Hop
from provd.domain.hosts import Discovery, Mac, OperationId
from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootChoice, edit_command
from provd.domain.text.wording import capitalized

LOOP_BOOTS = 3
"""A second boot of the live system is normal after a reset, or after a choice of disks."""

REBOOT = "Then reboot the machine by PXE"
DECIDED_LATE = f"The installer was refused before you decided, and does not ask again. {REBOOT}"
OTHER_MAC = (
    "If Linux sees another MAC address than the firmware, turn off MAC address pass-through in the firmware, "
    "use another network card, or install from a USB stick"
)
_NETWORK_ERROR = re.compile("connection|unreachable|timeout|timed out", re.IGNORECASE)
_EDGE_PORT = "make the switch port an edge port (PortFast)"


@frozen(kw_only=True)
class BootFacts:
    """What provd offers a machine: the configuration and the options of its host."""

    hostname: str
    server_type: str
    mac: Mac
    public_url: str
    installer_url: str
    """Where the boot script sends machines for kernel, initrd and ISO."""
    own_images: bool = True
    """Whether provd serves these files, so that it sees each download."""
    hears_dhcp: bool = True
    """Whether provd answers DHCP. Otherwise it sees only HTTP requests."""
    pxe_trouble: str = ""
    """Why provd's DHCP and TFTP servers do not run."""
    discovery: Discovery = Discovery.OFFER
    loader: str | None = None
    memory_mib: int | None = None
    arguments: Sequence[str] = ()
    """The kernel arguments of the installer."""
    boot_choice: BootChoice = BootChoice.AUTO
    installs: bool = True
    """Whether the machine is to reach the installer. An inspection or erasure boots only the live system."""
    is_test: bool = False
    """Whether it is the virtual machine of a test installation."""


@frozen(kw_only=True)
class Observed:
    """What provd has seen of the machine during an operation."""

    offer: BootFacts
    operation_id: OperationId
    state: State
    """The state of the host, or the one in which a rebuild would be after the same steps."""
    reached: Hop | None = None
    """The last step of the machine since provd has waited for it."""
    at: datetime | None = None
    """The time of that step, or since when provd waits."""
    was_sent_to_disk: bool = False
    """Whether provd has answered its last boot with the local disk, because it had no offer yet."""
    refusal: str = ""
    """Why provd has refused the machine: a sentence, then the remedy, and perhaps `REBOOT`."""
    installer_error: str = ""
    """The error with which the installer's log ends."""
    lacks_answer: bool = False
    """Whether that error is that it got no answer file."""
    live_boots: int = 0
    has_run_ipxe: bool = False
    """Whether iPXE has started since the last boot script."""
    loader_boots: int = 0
    """How often it has downloaded iPXE since it last fetched a boot script."""
    runs_old_system: bool = False
    other_card: Mac | None = None
    """An unregistered network card that has tried a PXE boot since provd has waited."""
    has_other_card: bool = False
    """Whether the machine is known to have `other_card`."""
    other_change: str = ""
    """Another operation that is adding or removing a node, like `Operation 7 of pve2`."""
    cluster_trouble: str = ""
    """What was wrong with the cluster at the last check."""
    step_after_join: str = ""
    """The title of the running step, once the join has succeeded."""
    has_ended: bool = False
    """Whether the operation ends with this diagnosis, so that another boot would not help."""

    @property
    def is_booting(self) -> bool:
        """Whether the machine has yet to get its answer file."""
        return self.state in (State.PXE_READY, State.PXE_BOOTED)

    @property
    def loops_in_loader(self) -> bool:
        """Whether the machine keeps rebooting in its loader, although it has had each one by now."""
        return self.is_booting and self.loader_boots > LOOP_BOOTS


@frozen
class Diagnosis:
    """Why a machine is stuck and what to do, in complete sentences."""

    cause: str
    next_step: str
    guesses: tuple[str, ...] = ()
    """What to try if the next step does not help, the most likely first. Empty if the cause is known."""

    @property
    def summary(self) -> str:
        return f"{self.cause} {self.next_step}"

    @property
    def advice(self) -> tuple[str, ...]:
        return self.next_step, *self.guesses

    def __str__(self) -> str:
        return " ".join([self.cause, *self.advice])


def diagnose(seen: Observed) -> Diagnosis:
    """Return the cause and the next step for a machine that does not go on."""
    diagnosis = next(_known_causes(seen), None) or _guess(seen)
    if not seen.runs_old_system or seen.has_ended:
        return diagnosis
    return evolve(
        diagnosis,
        cause=f"{diagnosis.cause} {seen.offer.hostname} runs its old system instead of the installer.",
        next_step=f"{diagnosis.next_step} Change nothing on the old system meanwhile: it will be erased. To "
        f"get it back with its guests instead, run `provd operation cancel {seen.operation_id}`.",
    )


def _fix(seen: Observed, cause: str, remedy: str, *guesses: str) -> Diagnosis:
    """Return a diagnosis whose remedy needs another boot. The arguments lack their full stops."""
    if not seen.is_booting and not seen.has_ended:
        return _fix_after_cancel(seen, cause, remedy, *guesses)
    again = "Then start again" if seen.has_ended or seen.offer.is_test else REBOOT
    if not remedy:
        again = capitalized(again.removeprefix("Then "))
    return _say(cause, ". ".join(filter(None, [remedy, again])), *guesses)


def _fix_after_cancel(seen: Observed, cause: str, remedy: str, *guesses: str) -> Diagnosis:
    """Return a diagnosis whose remedy needs another operation."""
    cancel = "" if seen.has_ended else f"Run `provd operation cancel {seen.operation_id}`"
    return _say(cause, ". ".join(filter(None, [cancel, remedy, "Then start again"])), *guesses)


def _say(cause: str, next_step: str, *guesses: str) -> Diagnosis:
    return Diagnosis(f"{cause}.", f"{next_step}.", tuple(f"{guess}." for guess in guesses if guess))


# --- causes that provd has seen -------------------------------------------------------------------


def _known_causes(seen: Observed) -> Iterator[Diagnosis]:
    offer = seen.offer
    if seen.refusal:
        cause, _, remedy = seen.refusal.removesuffix(f". {REBOOT}").partition(". ")
        is_complete = remedy and not seen.refusal.endswith(REBOOT)
        yield _say(capitalized(cause), remedy) if is_complete else _fix(seen, capitalized(cause), remedy)
    if seen.installer_error:
        yield _installer_failure(seen)
    if seen.was_sent_to_disk:
        yield _fix(
            seen, "The machine booted before provd was ready for it, and was sent to its local disk", ""
        )
    if seen.state is State.PXE_READY and seen.reached is None and offer.hears_dhcp:
        if offer.pxe_trouble:
            cause = f"provd answers no PXE boot: {offer.pxe_trouble.rstrip('.')}"
            yield _fix(seen, cause, "Run `provd doctor`, and follow its advice")
        if offer.discovery is Discovery.OFF:
            cause = "The host has the boot option discovery: off, so provd does not answer its DHCP requests"
            yield _fix(seen, cause, "Remove that option, or let your DHCP server send the machine to provd")
        if seen.has_other_card:
            cause = f"The machine PXE-boots from its network card {seen.other_card}, not from {offer.mac}"
            yield _fix_after_cancel(seen, cause, f"Run {_change_mac(seen)}")
    if seen.state is State.INSTALLING and seen.reached in FIRST_HOPS:
        yield _rebooted_early(seen)
    if seen.state is State.FIRST_BOOT and seen.other_change:
        yield _say(f"{seen.other_change} changes the cluster", "This one continues after it")
    if seen.state in (State.FIRST_BOOT, State.JOINING) and seen.cluster_trouble:
        yield _say(f"Cluster: {seen.cluster_trouble}", "Run `provd cluster check`, and follow its advice")


def _rebooted_early(seen: Observed) -> Diagnosis:
    cause = "The machine has rebooted, but its installer did not report the end. Its disk may be half written"
    diagnosis = _fix(
        seen, cause, "Read the installer's log for an error, and check the machine's power supply"
    )
    wait = "If its screen shows that the new system starts, wait. Otherwise:"
    return diagnosis if seen.has_ended else evolve(diagnosis, next_step=f"{wait} {diagnosis.next_step}")


def _change_mac(seen: Observed) -> str:
    return f"`provd host edit {seen.offer.hostname} --mac {seen.other_card}`"


def _installer_failure(seen: Observed) -> Diagnosis:
    error = seen.installer_error.rstrip(".")
    cause = f"The installer {'got no answer file' if seen.lacks_answer else 'failed'}: {error}"
    if seen.lacks_answer and "network is unreachable" in error.lower():
        remedy = f"It got no address in time: {_EDGE_PORT}, and check the LAN's DHCP server"
    elif seen.lacks_answer or (seen.reached is not Hop.FIRST_BOOT_SCRIPT and _NETWORK_ERROR.search(error)):
        url = seen.offer.public_url
        remedy = f"Check that provd runs, and that each connected network card can reach {url}"
    else:
        remedy = "Read the installer's log on the operation's page, and fix the cause"
    return _fix(seen, cause, remedy)


# --- guesses, by the last step --------------------------------------------------------------------


def _guess(seen: Observed) -> Diagnosis:
    reached = seen.reached
    if seen.loops_in_loader:
        reached = Hop.IPXE if seen.has_run_ipxe else Hop.LOADER
    guess = _AFTER_STEP.get(reached, _silent_installer) if seen.is_booting else _IN_STATE[seen.state]
    diagnosis = guess(seen)
    if seen.offer.is_test and seen.state is State.PXE_READY:
        return _say(diagnosis.cause.removesuffix("."), *_TEST_MACHINE)
    return diagnosis


_TEST_MACHINE = (
    "Check that the test's bridge and VLAN are provd's network, and that its DHCP server serves new machines",
    "The switch port may allow only one MAC address, or a firewall may block UDP 67, 69 or 4011 to provd",
    "With Secure Boot, provd also needs shim: see `provd doctor`",
)


def _silent(seen: Observed) -> Diagnosis:
    offer = seen.offer
    cause = f"No PXE request has come from {offer.mac}"
    network = "a VLAN or a firewall hides it from provd: run `provd doctor`"
    if not offer.hears_dhcp:
        cause = "The machine has not fetched its boot script"
        network = f"make your DHCP server send it to {offer.public_url}, since pxe.enabled is false"
    cable = "this network card has a cable to provd's network"
    order = "PXE is first in its boot order, or choose that in its boot menu (F12 on most machines)"
    guesses = (
        "If its boot menu has no PXE entry, turn on “PXE” or “Network stack” in its firmware setup",
        f"If it tries PXE in vain, {network}",
    )
    if seen.runs_old_system:
        diagnosis = _fix(seen, cause, f"Check that {order}", f"Check that {cable}", *guesses)
    else:
        diagnosis = _fix(
            seen, cause, f"Check that the machine is on, that {cable}, and that {order}", *guesses
        )
    if seen.other_card is None:
        return diagnosis
    other_card = (
        f"The unregistered network card {seen.other_card} has tried a PXE boot meanwhile. Only if that is in "
        f"this machine, run {_change_mac(seen)} once the operation has ended, and start again."
    )
    return evolve(diagnosis, next_step=f"{diagnosis.next_step} {other_card}")


def _no_loader(seen: Observed) -> Diagnosis:
    other = Discovery.BOOT_SERVER if seen.offer.discovery is Discovery.OFFER else Discovery.OFFER
    return _fix(
        seen,
        "The machine was offered a boot loader, but did not download it",
        "Check that the LAN's DHCP server gives it an address (PXE-E16, E51 or E52 on its screen if not), "
        "and that no firewall blocks UDP 69 or 4011 to provd",
        "If it shows PXE-E53 or E55, another server sends a boot file: remove options 60, 66 and 67 there",
        f"Some firmware needs another form of the offer: set the host's boot option discovery: {other}",
    )


def _no_tftp(seen: Observed) -> Diagnosis:
    return _fix(
        seen,
        "The machine was told its boot loader on port 4011, but did not download it",
        "Allow TFTP in each firewall on the way: requests go to UDP 69, and provd answers from another port",
        "A tunnel on the way may drop large datagrams",
    )


def _no_grub(seen: Observed) -> Diagnosis:
    return _fix(
        seen,
        "The machine downloaded shim, but GRUB did not continue",
        "Some firmware stops in shim: disable Secure Boot, and provd offers iPXE",
    )


def _no_ipxe(seen: Observed) -> Diagnosis:
    loader = seen.offer.loader
    other = "snponly.efi" if loader == "ipxe.efi" else "ipxe.efi"
    diagnosis = _fix(
        seen,
        "The machine downloaded iPXE, but did not start it",
        f"Remove the host's boot option loader, or set loader: {other}" if loader else "",
        "If each loader ends with “Access Denied” or “Security Violation”, disable Secure Boot",
    )
    if loader:
        return diagnosis
    others = "Each boot gets the next loader that provd has, so try up to three times."
    return evolve(diagnosis, next_step=f"{diagnosis.next_step} {others}")


def _allow(url: str) -> str:
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    return f"Allow TCP port {port} in each firewall between the machine and provd"


def _no_script(seen: Observed) -> Diagnosis:
    return _fix(
        seen,
        f"The machine runs iPXE, but did not fetch its boot script from {seen.offer.public_url}",
        f"{_allow(seen.offer.public_url)}, and check that server.public_url is right for the LAN",
        "If it shows “No configuration methods succeeded”, the LAN's DHCP server gave iPXE no address",
        "If it shows “Nothing to boot”, that server sent a boot file of its own: remove it there",
    )


def _no_kernel(seen: Observed) -> Diagnosis:
    offer = seen.offer
    if not offer.own_images:
        return _fix(
            seen,
            "The machine has its boot script, but no installer has requested its answer file",
            f"provd does not see the downloads: check that the machine can reach {offer.installer_url}, and "
            "that the ISO there was prepared for this provd",
            *(f"Or {remedy}" for remedy in _installer_remedies(offer)),
        )
    return _fix(
        seen,
        f"The machine has its boot script, but did not fetch the kernel from {offer.installer_url}",
        f"{_allow(offer.installer_url)} (server.image_listen, not the dashboard's port)",
        "If the port is open, check that server.image_url is right for the LAN",
    )


def _no_initrd(seen: Observed) -> Diagnosis:
    remedies = _with_memory(
        seen.offer,
        "check its cable and switch port",
        "boot it by UEFI if it shows “No space left on device”: with BIOS, iPXE uses only the first 4 GiB",
        "try another build of iPXE, with the host's boot option loader",
    )
    return _try(seen, "The machine has the kernel, but did not finish the download that follows", remedies)


def _silent_live_system(seen: Observed) -> Diagnosis:
    offer = seen.offer
    network = f"its screen shows “got no address from DHCP”, {_EDGE_PORT}"
    guesses = (
        f"If it shows “found no network card”, the driver is missing or the address differs. {OTHER_MAC}",
        f"If its screen is frozen, {_add_argument(offer)}",
        _original_mode(offer),
    )
    if seen.live_boots >= LOOP_BOOTS:
        cause = "The machine boots the live system again and again. Its screen says why for 30 seconds"
        return _fix(seen, cause, f"If {network}", *guesses)
    cause = "The machine has downloaded the live system, but that did not go on"
    if not offer.installs:
        return _fix(seen, cause, f"If {network}", *guesses)
    diagnosis = _fix(seen, cause, "", f"If {network}", *guesses)
    skipped = "Unless it is to test the hardware, the next boot can start the installer directly."
    return evolve(diagnosis, next_step=f"{diagnosis.next_step} {skipped}")


def _silent_installer(seen: Observed) -> Diagnosis:
    cause = "The machine has downloaded the installer, but no request for the answer file has come"
    diagnosis = _try(seen, cause, _installer_remedies(seen.offer))
    way_out = _original_mode(seen.offer)
    return evolve(diagnosis, guesses=(*diagnosis.guesses, f"{way_out}.")) if way_out else diagnosis


def _try(seen: Observed, cause: str, remedies: Sequence[str]) -> Diagnosis:
    """Return a diagnosis with the first remedy as its next step, and the others as guesses."""
    return _fix(seen, cause, capitalized(remedies[0]), *(f"Or {remedy}" for remedy in remedies[1:]))


def _installer_remedies(offer: BootFacts) -> list[str]:
    return _with_memory(
        offer,
        f"look at its screen. If that is frozen, {_add_argument(offer)}",
        f"if it shows “Network is unreachable”, {_EDGE_PORT}",
    )


def _with_memory(offer: BootFacts, *remedies: str) -> list[str]:
    """Add the remedy for too little memory: first if the machine has that, and last if it may have."""
    if memory.fits_every_release(offer.memory_mib):
        return list(remedies)
    if offer.memory_mib is None:
        return [*remedies, "give it 8 GiB of memory, if it has less (“no device with valid ISO found”)"]
    return [f"give it 8 GiB of memory: it has only {offer.memory_mib} MiB", *remedies]


def _add_argument(offer: BootFacts) -> str:
    argument = "what its hardware needs" if "nomodeset" in offer.arguments else "nomodeset"
    return f"add {argument} to installer_arguments of the server type {offer.server_type}"


def _original_mode(offer: BootFacts) -> str:
    """Return the advice that names the boot mode `original`. Empty if that mode would not help."""
    if offer.boot_choice is BootChoice.ORIGINAL or offer.is_test or not (offer.own_images and offer.installs):
        return ""
    return (
        "If the kernel panics or the live system keeps failing, use Proxmox's own way to boot: once the "
        f"operation has ended, run {edit_command(offer.hostname, BootChoice.ORIGINAL)}, and install again"
    )


_AFTER_STEP: Mapping[Hop | None, Callable[[Observed], Diagnosis]] = {
    None: _silent,
    Hop.DISCOVER: _no_loader,
    Hop.BOOT_SERVER: _no_tftp,
    Hop.SHIM: _no_grub,
    Hop.LOADER: _no_ipxe,
    Hop.IPXE: _no_script,
    Hop.SCRIPT: _no_kernel,
    Hop.KERNEL: _no_initrd,
    Hop.LIVE_SYSTEM: _silent_live_system,
    Hop.INITRD: _silent_installer,
}
"""The guess for each last step before the answer file."""


def _not_installed(seen: Observed) -> Diagnosis:
    url = seen.offer.public_url
    if seen.reached is not Hop.FIRST_BOOT_SCRIPT:
        return _fix(
            seen,
            "The installer has its answer file, but did not fetch the first-boot script, which it does "
            "before it touches a disk",
            f"Read the error on the machine's screen, and check that the machine can reach {url}",
        )
    return _say(
        "The installer has begun to write the disk, but has not reported its end",
        "Check the machine's screen. If the installer goes on, wait: a slow or failing disk takes long",
        "If it has stopped, read /tmp/auto_installer.log and /tmp/install-low-level.log on its third console",
        f"If it is done, it could not reach {url} to report",
    )


def _not_come_up(seen: Observed) -> Diagnosis:
    network = (
        f"If the new system runs, it cannot reach {seen.offer.public_url}: check its network, VLAN and "
        "firewall, and `journalctl -u proxmox-first-boot` there"
    )
    order = "Check on the machine's screen that it boots from the new disk. If not, fix the boot order"
    if seen.reached in FIRST_HOPS:
        return _say(
            "provd has sent the installed machine to its local disk, but the new system has not called",
            f"{order}. If UEFI stops after iPXE, set the host's boot option local_boot: sanboot",
            network,
        )
    return _say("The installer has finished, but the new system has not called", order, network)


def _not_set_up(_: Observed) -> Diagnosis:
    return _say(
        "The new system has called, but provd has not finished setting it up",
        "Check that provd can reach the host's SSH port",
    )


def _not_joined(seen: Observed) -> Diagnosis:
    if seen.step_after_join:
        return _say(
            f"The host has joined, and provd is at the step “{seen.step_after_join}”",
            "Check that the host answers over SSH, and how busy it is",
        )
    return _say(
        "The join has not finished",
        "Check `pvecm status` and `journalctl -u corosync` on the host, and that the nodes reach each other "
        "on UDP 5405 to 5412",
        "Another change to the cluster during the join also causes this",
    )


_IN_STATE: Mapping[State, Callable[[Observed], Diagnosis]] = {
    State.INSTALLING: _not_installed,
    State.INSTALLED: _not_come_up,
    State.FIRST_BOOT: _not_set_up,
    State.JOINING: _not_joined,
}
"""The guess for each state from the answer file on."""
