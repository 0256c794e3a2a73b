"""Builds the parts with which provd configures, checks and backs up itself."""

from collections.abc import Sequence
from functools import partial

from attrs import frozen

from provd.admin.doctor.addresses import check_node
from provd.admin.doctor.background import REQUEST_SECONDS, BackgroundChecks
from provd.admin.doctor.checks import REMOTE
from provd.admin.doctor.doctor import Doctor
from provd.admin.doctor.runner import DoctorProbe
from provd.admin.doctor.sealed_values import SealedValues
from provd.admin.self_backup.authority import CheckedAuthority
from provd.admin.self_backup.contents import Contents
from provd.admin.self_backup.parts import SelfBackup
from provd.admin.settings.settings import Settings
from provd.admin.upgrade import Conversions
from provd.baremetal.parts import BaremetalParts
from provd.cluster.monitor import ClusterMonitor
from provd.cluster.parts import ClusterParts
from provd.domain.checks import Check, Result
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.monitoring.notifications.notifier import Notifier
from provd.monitoring.parts import MonitoringParts
from provd.proxmox.parts import ProxmoxParts
from provd.store.database import now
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
        background_checks = BackgroundChecks(config, proxmox.connection.clock_difference)
        update_cluster = partial(_update_cluster, monitoring.cluster_monitor, proxmox)
        return cls(
            settings=settings,
            self_backup=self_backup,
            doctor=Doctor(
                config,
                core.environ,
                updates=[
                    DoctorProbe(
                        name="Public URL",
                        seconds=REQUEST_SECONDS + 1,
                        run=background_checks.update_public_url,
                    ),
                    DoctorProbe(name="Clock", seconds=REMOTE, run=background_checks.update_clock),
                    DoctorProbe(name="Cluster", seconds=REMOTE, run=update_cluster),
                ],
                loaders=boot.loaders if config.pxe.enabled else None,
                power=baremetal.power,
                loader_url=lambda: f"{boot.base_url(config.server)}/boot" if boot.address else "",
            ),
            background_checks=background_checks,
            sealed_values=SealedValues(core.seal),
            conversions=Conversions(backup_files, baremetal.image_jobs.library),
        )


async def _update_cluster(monitor: ClusterMonitor, proxmox: ProxmoxParts) -> Sequence[Check]:
    """Check the cluster now, if there is one. The monitor keeps the results.

    Return a wrong clock if provd has never logged in: the background check then has no node to compare with.
    """
    if not proxmox.access.exists:
        return ()
    report = await monitor.examine(is_routine=True)
    if report.worst is not None or proxmox.connection.remembered():
        return ()
    _, *clock = await check_node(proxmox.access.section, now())
    return [check for check in clock if check.result is not Result.OK]
