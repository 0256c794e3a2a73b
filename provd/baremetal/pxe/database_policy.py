"""Decides from the database what a MAC may boot from the network."""

from collections.abc import Callable

from attrs import field, frozen

from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.probe import PROBE_MAC
from provd.baremetal.pxe.ipxe.loaders import Loaders
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.baremetal.pxe.stalled_loaders import is_offered_anything
from provd.config.provisioning import Unknown
from provd.domain.baremetal.boot_loaders import SHIM
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import StoreUnavailable
from provd.domain.hosts import Discovery, Host, Mac
from provd.domain.lifecycle import Boots
from provd.store import hosts
from provd.store.baremetal import inspections
from provd.store.host_changes import AppState
from provd.system.rate_limit import RateLimit


@frozen(eq=False)
class HostBootPolicy:
    """The `BootPolicy` backed by the database."""

    _app_state: AppState
    _unknown: Unknown
    _tell: Callable[[BootContact], None]
    _loaders: Callable[[], Loaders]
    _records: LoaderRecords
    _loads: RateLimit = field(init=False, factory=lambda: RateLimit(burst=3, seconds=120))
    """Downloads of iPXE since the machine last ran it. DHCP requests do not count: they can be forged."""

    def policy(self, mac: Mac) -> Policy:
        """Return what the machine with this MAC may boot, and with which boot loader.

        `boots` is None for an unregistered MAC, and `NOTHING` while the database is unavailable.
        """
        if mac == PROBE_MAC:
            # `provd doctor` probes for DHCP servers and expects an answer from provd.
            return Policy(boots=Boots.LOCAL_DISK)
        try:
            found = self._app_state.store.read(lambda db: hosts.find_by_mac(db, [mac]))
        except StoreUnavailable:
            return Policy(boots=Boots.NOTHING)
        looping = self._loads.exhausted(mac)
        if not found:
            return Policy(boots=None, looping=looping)
        options = found[0].options
        return Policy(
            boots=self._app_state.boots(found[0]),
            discovery=options.discovery or Discovery.OFFER,
            loader=self._loader(found[0], by_http=False),
            http_loader=self._loader(found[0], by_http=True),
            looping=looping,
            hangs=self._hangs(found[0]),
        )

    def _hangs(self, host: Host) -> bool:
        """Whether the host is to boot from its disk, and no loader has worked since one has stalled."""
        return self._records.of(host).has_stalled and not is_offered_anything(self._app_state, host)

    def _loader(self, host: Host, *, by_http: bool) -> str | None:
        """Return the file name of the host's boot loader, or None for the default of its architecture."""
        loaders = self._loaders()
        wanted = host.options.loader
        if wanted and (wanted != SHIM or loaders.has_shim):
            return wanted
        inspection = self._app_state.store.read(lambda db: inspections.current(db, host.id))
        is_inspected = inspection is not None and inspection[0].active
        chosen = self._records.of(host).choose(
            loaders.x64_builds,
            has_shim=loaders.has_shim,
            by_http=by_http,
            has_task=is_inspected or self._app_state.boots(host) is Boots.INSTALLER,
        )
        return None if chosen in loaders.x64_builds[:1] else chosen

    def on_contact(self, contact: BootContact) -> None:
        """Follow a machine's boot loaders to detect stalls and boot loops, and pass the contact on.

        Contacts of provd's own DHCP probe are dropped. With `pxe.unknown: ignore`, those of unregistered
        machines are not passed on.
        """
        if contact.mac == PROBE_MAC:
            return
        if contact.hop is Hop.LOADER:
            self._loads.allows(contact.mac)
        elif contact.hop is Hop.IPXE:
            self._loads.reset(contact.mac)
        self._records.on_contact(contact)
        if self._unknown is not Unknown.IGNORE or self.policy(contact.mac).boots is not None:
            self._tell(contact)
