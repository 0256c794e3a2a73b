"""The boot policy on a real database."""

from collections.abc import Callable
from pathlib import Path

from provd.baremetal.pxe.database_policy import HostBootPolicy
from provd.baremetal.pxe.ipxe.loaders import Loader, Loaders
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.config.provisioning import Unknown
from provd.domain.baremetal.architectures import Architecture
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.domain.baremetal.machine_contacts import BootContact
from provd.domain.hosts import Mac
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store
from provd.store.host_changes import AppState

MAC = Mac("02:00:00:00:00:01")
UNKNOWN_MACHINE = Mac("02:00:00:00:00:02")


def policy_of(
    store: Store,
    unknown: Unknown = Unknown.LOG,
    tell: Callable[[BootContact], None] = lambda _: None,
    *,
    records: LoaderRecords | None = None,
    has_shim: bool = True,
) -> HostBootPolicy:
    by_name = {
        name: Loader(name=name, path=Path(name), architecture=Architecture.X64, version=None, signed=False)
        for name in ("snponly.efi", "ipxe.efi", *((SHIM, GRUB) if has_shim else ()))
    }
    loaders = Loaders(directory=Path(), by_name=by_name, usual={Architecture.X64: by_name["snponly.efi"]})
    app_state = AppState(store, ChangeSignal())
    return HostBootPolicy(app_state, unknown, tell, lambda: loaders, records or LoaderRecords(store))
