"""After a stall in a boot loader, a machine gets one only if provd has something for it to boot."""

from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.domain.checks import Check, warning
from provd.domain.hosts import Discovery, Host, LocalBoot
from provd.store import operations
from provd.store.baremetal import boot_once, inspections, wipes
from provd.store.database import Db, now
from provd.store.host_changes import AppState


def is_offered_anything(app_state: AppState, host: Host) -> bool:
    """Whether the host's next PXE boot is for the installer, an inspection, an erasure or a tool."""

    def has_other_offer(db: Db) -> bool:
        operation = operations.active_on(db, host.id)
        tasks = [wipes.find(db, operation.id), inspections.find(db, operation.id)] if operation else []
        offers = [*tasks, boot_once.find(db, host.id)]
        return any(offer is not None and offer.is_offered(now()) for offer in offers)

    if app_state.withholds(host.id):
        return False
    return app_state.offers_installer(host) or app_state.store.read(has_other_offer)


def check_local_boot(records: LoaderRecords, host: Host) -> Check | None:
    """Warn if the host needs a loader to reach its disk, and gets none after a stall. Otherwise None."""
    needs_loader = (
        host.options.local_boot is LocalBoot.SANBOOT and host.options.discovery is not Discovery.OFF
    )
    if not needs_loader or not records.of(host).has_stalled:
        return None
    name = host.hostname
    return warning(
        "boot loader",
        f"{name} may not reach its disk at its next boot. It needs provd's boot loader for that "
        "(`local_boot: sanboot`), but gets none, because the last one has stalled.",
        advice="Put its disk first in the boot order, and remove that option. Or start it from its disk in "
        f"the boot menu, and let a loader prove that it works, with `provd host rebuild {name} --rehearse`.",
    )
