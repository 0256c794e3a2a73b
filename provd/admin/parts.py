"""Builds the parts with which provd configures, checks and backs up itself."""

from functools import partial

from attrs import frozen

from provd.admin.doctor.background import BackgroundChecks
from provd.admin.doctor.doctor import Doctor
from provd.admin.doctor.sealed_values import SealedValues
from provd.admin.doctor.storage import KnownImage
from provd.admin.self_backup.authority import CheckedAuthority
from provd.admin.self_backup.contents import Contents
from provd.admin.self_backup.parts import SelfBackup
from provd.admin.settings.settings import Settings
from provd.admin.upgrade import Conversions
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL
from provd.baremetal.images.library import ImageLibrary
from provd.baremetal.parts import BaremetalParts
from provd.cluster.parts import ClusterParts
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.monitoring.notifications.notifier import Notifier
from provd.monitoring.parts import MonitoringParts
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


async def open_settings(core: CoreParts, notifier: Notifier) -> Settings:
    """Return the stored settings, after saving what a start changes about them."""
    settings = Settings(core.config, core.server_types, core.app_state, core.seal, notifier, core.environ)
    await settings.add_default_type()
    await settings.end_account_sessions()
    return settings


@frozen(kw_only=True, eq=False)
class AdminParts:
    settings: Settings
    self_backup: SelfBackup
    doctor: Doctor
    background_checks: BackgroundChecks
    sealed_values: SealedValues
    conversions: Conversions

    @classmethod
    def build(
        cls,
        core: CoreParts,
        proxmox: ProxmoxParts,
        baremetal: BaremetalParts,
        cluster: ClusterParts,
        monitoring: MonitoringParts,
        settings: Settings,
        backup_files: ConfigBackupFiles,
    ) -> AdminParts:
        """Create the objects for provd's own backups and checks.

        It also gives `AppState` the authority that stops an outdated or locked-out provd.
        """
        config = core.config
        boot = baremetal.boot
        contents = Contents(
            config,
            core.environ,
            settings,
            core.server_types,
            monitoring.notifier,
            proxmox.access,
            core.store,
            core.seal,
        )
        self_backup = SelfBackup.build(contents, cluster.connector, proxmox.admin, monitoring.cluster_monitor)
        core.app_state.authority = CheckedAuthority(self_backup.copies)
        return cls(
            settings=settings,
            self_backup=self_backup,
            doctor=Doctor(
                config,
                core.environ,
                images=partial(known_images, baremetal.image_jobs.library),
                loaders=boot.loaders if config.pxe.enabled else None,
                power=baremetal.power,
                loader_url=lambda: f"{boot.base_url(config.server)}/boot" if boot.address else "",
                cluster=lambda: proxmox.connection.confirmed_section,
            ),
            background_checks=BackgroundChecks(config, proxmox.connection.clock_difference),
            sealed_values=SealedValues(core.seal),
            conversions=Conversions(backup_files, baremetal.image_jobs.library),
        )


def known_images(library: ImageLibrary) -> list[KnownImage]:
    """Return the image files that `provd doctor` checks."""
    return [
        KnownImage(
            name=image.name,
            default=image.is_default,
            files={library.files.of(image.name) / file: None for file in (KERNEL, INITRD, ISO)},
        )
        for image in library.everything()
    ]
