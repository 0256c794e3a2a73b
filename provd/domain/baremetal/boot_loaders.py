"""What a machine's PXE boots show about its boot loaders, and which one it gets next."""

from collections.abc import Sequence
from typing import Self

from attrs import Factory, evolve, frozen

from provd.domain.baremetal.hardware import BootedHardware, Link
from provd.domain.baremetal.live_attempt import LiveAttempt
from provd.domain.baremetal.machine_contacts import BootContact, Hop

# shim loads GRUB by this name, from its own directory.
SHIM = "shimx64.efi"
GRUB = "grubx64.efi"


@frozen(kw_only=True)
class Refusal:
    """Why the machine's installer got no answer file, with the network cards that it has reported."""

    reason: str
    links: tuple[Link, ...]


@frozen(kw_only=True)
class LoaderRecord:
    """What provd knows about the boot loaders of one machine. shim stands for both shim and GRUB."""

    secure_boot: bool | None = None
    """Whether Secure Boot was on when provd last saw it. None: unknown."""
    is_current: bool = False
    """Whether provd has seen that since the machine last downloaded a loader."""
    used: tuple[str, ...] = ()
    """The file names of the loaders that the last boot downloaded, in order."""
    is_loading: bool = False
    """Whether that boot may still reach its script."""
    stalled: tuple[str, ...] = ()
    """The loaders that have not fetched a boot script since their last download, oldest first."""
    working_build: str = ""
    """The build of iPXE that has last fetched a boot script."""
    live_attempt: LiveAttempt | None = None
    refusal: Refusal | None = None
    """The result of its last request for an answer file, unless it got one."""
    hardware: BootedHardware = Factory(BootedHardware)
    """For reports of faults."""

    @property
    def description(self) -> str:
        """The loaders of the last boot in words. Empty if it got none from provd, as with iPXE in a ROM."""
        return ", then ".join("shim and GRUB" if name == SHIM else f"iPXE ({name})" for name in self.used)

    @property
    def has_stalled(self) -> bool:
        """Whether the last boot that got a loader has fetched no boot script with it."""
        return not set(self.used).isdisjoint(self.stalled)

    def with_secure_boot(self, is_on: bool) -> Self:
        """Return the record with the present state of Secure Boot. A change clears the stalls."""
        has_changed = self.secure_boot not in (None, is_on)
        return evolve(self, secure_boot=is_on, is_current=True, stalled=() if has_changed else self.stalled)

    def after(self, contact: BootContact) -> Self:
        """Return the record after a step of a PXE boot."""
        match contact.hop:
            case Hop.DISCOVER | Hop.BOOT_SERVER if not contact.loader:
                return evolve(self, is_loading=False)
            case Hop.SHIM | Hop.LOADER if contact.loader not in ("", GRUB):
                return self._after_download(contact.loader)
            case Hop.IPXE if self.is_loading and self.used != (SHIM,):
                return self.with_secure_boot(False)
            case Hop.IPXE:
                return evolve(self, used=(), is_loading=False)
            case Hop.SCRIPT if self.is_loading and (contact.loader == GRUB) == (self.used == (SHIM,)):
                # GRUB asks for the script only with Secure Boot. Otherwise it starts iPXE.
                return self._after_script().with_secure_boot(contact.loader == GRUB)
        return self

    def _after_script(self) -> Self:
        """Remember the build that works, and forget the stalls of all builds."""
        build = next((name for name in reversed(self.used) if name != SHIM), self.working_build)
        # Ordinary reboots can get shim, so its stall counts until it has worked.
        stalled = (SHIM,) if SHIM in self.stalled and SHIM not in self.used else ()
        return evolve(self, is_loading=False, stalled=stalled, working_build=build)

    def _after_download(self, loader: str) -> Self:
        """Count the loader as stalled until it fetches the script: a machine that hangs reports nothing."""
        earlier = self.used if self.is_loading and loader not in self.used else ()
        stalled = (*(name for name in self.stalled if name != loader), loader)
        return evolve(self, used=(*earlier, loader), stalled=stalled, is_loading=True, is_current=False)

    def choose(self, builds: Sequence[str], *, has_shim: bool, by_http: bool, has_task: bool) -> str | None:
        """Return the best loader for UEFI x64 that has not stalled, or None if provd has no loader.

        `builds` are those of iPXE, the default first. `has_task`: the machine is to boot an installer or the
        live system. Only then does it try other builds, and get the loaders in turn if all have stalled.
        """
        builds = sorted(builds, key=lambda name: name != self.working_build)
        if not has_task:
            builds = builds[:1]
        candidates = self._with_shim(builds, by_http=by_http, has_task=has_task) if has_shim else builds
        preferred = [name for name in candidates if name not in self.stalled]
        if has_task:
            preferred += [name for name in self.stalled if name in candidates]
        return next(iter(preferred or candidates), None)

    def _with_shim(self, builds: Sequence[str], *, by_http: bool, has_task: bool) -> Sequence[str]:
        """Return the loaders that can work, best first. The owner may have switched Secure Boot meanwhile."""
        if self.secure_boot:
            return [SHIM] if self.is_current and has_task else [SHIM, *builds[:1]]
        # After PXE, GRUB works with and without Secure Boot. After HTTP boot, it crashes when it starts iPXE.
        if self.secure_boot is not None:
            return builds if self.is_current or by_http else [*builds, SHIM]
        if has_task and not by_http:
            return [SHIM, *builds]
        return [*builds[:1], SHIM, *builds[1:]]
