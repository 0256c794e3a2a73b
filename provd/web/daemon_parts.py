"""The parts of the daemon that web requests can use."""

import time

from attrs import field, frozen

from provd.admin.doctor.background import BackgroundChecks
from provd.admin.doctor.doctor import Doctor
from provd.admin.doctor.sealed_values import SealedValues
from provd.admin.self_backup.parts import Recovery
from provd.admin.settings.settings import Settings
from provd.baremetal.images.downloads import Downloads
from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.images.jobs import ImageJobs
from provd.baremetal.images.samples import ImageSamples
from provd.baremetal.power.control import PowerControl
from provd.baremetal.protection import Protection
from provd.baremetal.pxe.boot_once import ToolStarter
from provd.baremetal.pxe.boot_progress import BootTrail
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.database_policy import HostBootPolicy
from provd.baremetal.pxe.shim_finder import ShimFinder
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.cluster.connect.connect import ClusterConnector
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.monitor import ClusterMonitor
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.config_backup.reading import SavedFiles
from provd.monitoring.health.alerting import Alerting
from provd.monitoring.health.watch import NodeWatch
from provd.monitoring.notifications.notifier import Notifier
from provd.operations.progress.deadlines import HostDeadlines
from provd.operations.progress.usual_times import UsualTimes
from provd.operations.runner import Operations
from provd.operations.sequence import Sequencer
from provd.provisioning.add.create_cluster import ClusterCreator
from provd.provisioning.add.start import MachineAdder
from provd.provisioning.callbacks.boot_scripts import BootScripts
from provd.provisioning.callbacks.installer_requests import InstallerRequests
from provd.provisioning.callbacks.live_reports import LiveReports
from provd.provisioning.hosts.import_nodes import NodeImporter
from provd.provisioning.hosts.mark_ready import ReadyMarker
from provd.provisioning.hosts.register import HostRegistry
from provd.provisioning.manual_install.start import SystemAdder
from provd.provisioning.rebuild.start import RebuildStarter
from provd.provisioning.remove.start import DecommissionStarter
from provd.provisioning.selftest.machines import SelftestMachines
from provd.provisioning.selftest.start import SelftestStarter
from provd.provisioning.wipe.start import WipeStarter
from provd.proxmox.access import ClusterAccess
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.own_token import OwnToken
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read.node_machines import NodeMachines
from provd.recovery.forecast.service import Forecasts
from provd.recovery.move.start import MoveStarter
from provd.recovery.replace.start import ReplaceStarter
from provd.recovery.rescue.start import Rescues
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store
from provd.store.host_changes import Fleet
from provd.system.keys import Seal
from provd.system.loop_delay import LoopDelay
from provd.updates.pending import PendingUpdates
from provd.updates.restart_preview import RestartPreviews
from provd.updates.rollout import Rollouts
from provd.updates.schedule import UpdateScheduler
from provd.updates.start import RestartStarter, UpdateStarter


@frozen(kw_only=True, eq=False)
class Parts:
    config: Config
    settings: Settings
    server_types: ServerTypes
    store: Store
    seal: Seal
    change_signal: ChangeSignal
    fleet: Fleet
    host_registry: HostRegistry
    deadlines: HostDeadlines
    usual_times: UsualTimes
    membership_lock: MembershipLock
    operations: Operations
    sequencer: Sequencer
    rebuild_starter: RebuildStarter
    update_starter: UpdateStarter
    move_starter: MoveStarter
    restart_starter: RestartStarter
    selftest_starter: SelftestStarter
    selftest_machines: SelftestMachines
    pending_updates: PendingUpdates
    restart_previews: RestartPreviews
    ready_marker: ReadyMarker
    cluster_creator: ClusterCreator
    cluster_connector: ClusterConnector
    node_importer: NodeImporter
    machine_adder: MachineAdder
    system_adder: SystemAdder
    rollouts: Rollouts
    update_scheduler: UpdateScheduler
    decommission_starter: DecommissionStarter
    replace_starter: ReplaceStarter
    rescues: Rescues
    snapshots: DailyConfigBackups
    wipe_starter: WipeStarter
    protection: Protection
    old_system: SystemReader
    saved_files: SavedFiles
    passwords: ClusterPasswords
    cluster_connection: ClusterConnection
    node_machines: NodeMachines
    cluster_monitor: ClusterMonitor
    node_watch: NodeWatch
    judge: Alerting
    forecasts: Forecasts
    cluster_access: ClusterAccess
    own_token: OwnToken
    recovery: Recovery
    boot_scripts: BootScripts
    installer_requests: InstallerRequests
    live_reports: LiveReports
    boot: NetworkBoot
    boot_policy: HostBootPolicy
    shim_finder: ShimFinder
    trail: BootTrail
    power: PowerControl
    network_start: NetworkStart
    tool_starter: ToolStarter
    installer_access: InstallerAccess
    downloads: Downloads
    image_samples: ImageSamples
    sealed_values: SealedValues
    image_jobs: ImageJobs
    doctor: Doctor
    notifier: Notifier
    loop_delay: LoopDelay
    background_checks: BackgroundChecks
    started: float = field(factory=time.monotonic)
    """When the daemon was started, on the monotonic clock."""
