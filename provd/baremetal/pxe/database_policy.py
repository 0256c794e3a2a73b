"""Decides from the database what a MAC may boot from the network."""

from collections.abc import Callable

from attrs import field, frozen

from provd.baremetal.images.signed_loaders import SHIM
from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.probe import PROBE_MAC
from provd.config.provisioning import Unknown
from provd.domain.baremetal.machine_contacts import Contact, Hop
from provd.domain.errors import StoreUnavailable
from provd.domain.hosts import Discovery, Host, Mac
from provd.domain.lifecycle import Boots
from provd.store import hosts
from provd.store.baremetal import hardware, inspections, selftests
from provd.store.host_changes import Fleet
from provd.system.rate_limit import RateLimit


@frozen(eq=False)
class HostBootPolicy:
    """The `BootPolicy` backed by the database."""

    _fleet: Fleet
    _unknown: Unknown
    _tell: Callable[[Contact], None]
    _has_shim: Callable[[], bool] = lambda: False
    """Whether provd has shim and GRUB for Secure Boot."""
    _loads: RateLimit = field(init=False, factory=lambda: RateLimit(burst=3, seconds=120))
    """Downloads of iPXE since the machine last ran it. DHCP requests do not count: they can be forged."""
    _not_started: RateLimit = field(init=False, factory=lambda: RateLimit(burst=1, seconds=3600))
    """Machines that have downloaded iPXE, but not run it. Secure Boot may have refused it."""

    def policy(self, mac: Mac) -> Policy:
        """Return what the machine with this MAC may boot, and with which boot loader.

        `boots` is None for an unregistered MAC, and `NOTHING` while the database is unavailable.
        """
        if mac == PROBE_MAC:
            # `provd doctor` probes for DHCP servers and expects an answer from provd.
            return Policy(boots=Boots.LOCAL_DISK)
        try:
            found = self._fleet.store.read(lambda db: hosts.find_by_mac(db, [mac]))
        except StoreUnavailable:
            return Policy(boots=Boots.NOTHING)
        looping = self._loads.exhausted(mac)
        if not found:
            return Policy(boots=None, looping=looping)
        options = found[0].options
        return Policy(
            boots=self._fleet.boots(found[0]),
            discovery=options.discovery or Discovery.OFFER,
            loader=options.loader or (SHIM if self._has_shim() and self._needs_shim(found[0]) else None),
            looping=looping,
        )

    def _needs_shim(self, host: Host) -> bool:
        """Whether the host needs shim, because Secure Boot is or may be on. Otherwise iPXE is faster.

        It may be on if the machine has downloaded iPXE without running it, or at its first installation or
        inspection.
        """
        if self._not_started.exhausted(host.mac):
            return True
        test = self._fleet.store.read(lambda db: selftests.of_machine(db, host.mac)) if host.is_test else None
        if test is not None and test.test.model.secure_boot:
            return True
        # Otherwise a test machine gets the boot loader of its model.
        like = test.test.model.host_id if test is not None else host.id
        reported = self._fleet.store.read(lambda db: hardware.get(db, like))
        if reported is None or reported.hardware.disks is None or not reported.hardware.identity:
            inspection = self._fleet.store.read(lambda db: inspections.current(db, host.id))
            is_inspected = inspection is not None and inspection[0].active
            return is_inspected or self._fleet.boots(host) is Boots.INSTALLER
        return reported.hardware.secure_boot

    def heard(self, contact: Contact) -> None:
        """Count a machine's downloads of iPXE to detect boot loops and Secure Boot, and pass the contact on.

        Contacts of provd's own DHCP probe are dropped. With `pxe.unknown: ignore`, those of unregistered
        machines are not passed on.
        """
        if contact.mac == PROBE_MAC:
            return
        if contact.hop is Hop.LOADER:
            self._loads.allows(contact.mac)
            self._not_started.allows(contact.mac)
        elif contact.hop is Hop.IPXE:
            self._loads.reset(contact.mac)
            self._not_started.reset(contact.mac)
        if self._unknown is not Unknown.IGNORE or self.policy(contact.mac).boots is not None:
            self._tell(contact)
