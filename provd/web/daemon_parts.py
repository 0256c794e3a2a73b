"""The parts of the daemon that web requests can use."""

import time

from attrs import field, frozen

from provd.cluster.access import ClusterAccess
from provd.cluster.connection import ClusterConnection
from provd.cluster.credentials.own_token import OwnToken
from provd.cluster.credentials.passwords import ClusterPasswords
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.status.member_machines import MemberMachines
from provd.cluster.status.monitor import ClusterMonitor
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.doctor.background import BackgroundChecks
from provd.doctor.doctor import Doctor
from provd.doctor.sealed_values import SealedValues
from provd.forecast.service import Forecasts
from provd.health.judge import Judge
from provd.health.watch import NodeWatch
from provd.images.downloads import Downloads
from provd.images.installer_access import InstallerAccess
from provd.images.jobs import ImageJobs
from provd.images.samples import ImageSamples
from provd.netboot.boot_servers import NetworkBoot
from provd.netboot.database_policy import HostBootPolicy
from provd.netboot.power.control import PowerControl
from provd.netboot.shim_finder import ShimFinder
from provd.notifications.notifier import Notifier
from provd.operations.boot_once import ToolStarter
from provd.operations.create_cluster import ClusterCreator
from provd.operations.decommission import DecommissionStarter
from provd.operations.machines.boot_scripts import BootScripts
from provd.operations.machines.installer_requests import InstallerRequests
from provd.operations.machines.live_reports import LiveReports
from provd.operations.mark_ready import ReadyMarker
from provd.operations.move import MoveStarter
from provd.operations.network_start import NetworkStart
from provd.operations.onboarding.add_machine import MachineAdder
from provd.operations.onboarding.add_system import SystemAdder
from provd.operations.onboarding.connect_cluster import ClusterConnector
from provd.operations.onboarding.import_members import MemberImporter
from provd.operations.rebuild import RebuildStarter
from provd.operations.registration import HostRegistry
from provd.operations.renew_cluster import ClusterRenewer
from provd.operations.replace import ReplaceStarter
from provd.operations.rescue import Rescues
from provd.operations.runner import Operations
from provd.operations.scheduled_updates import UpdateScheduler
from provd.operations.sequence import Sequencer
from provd.operations.snapshots import RegularSnapshots
from provd.operations.start_selftest import SelftestStarter
from provd.operations.start_update import RestartStarter, UpdateStarter
from provd.operations.start_wipe import WipeStarter
from provd.preflight.protection import Protection
from provd.preflight.restart_preview import RestartPreviews
from provd.profile.old_system import OldSystem
from provd.profile.saved.reading import SavedFiles
from provd.progress.boot_trail import BootTrail
from provd.progress.deadlines import HostDeadlines
from provd.progress.usual_times import UsualTimes
from provd.recovery.recovery import Recovery
from provd.selftest.machines import SelftestMachines
from provd.settings.settings import Settings
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store
from provd.store.host_changes import Fleet
from provd.system.keys import Seal
from provd.system.loop_delay import LoopDelay
from provd.updates.pending import PendingUpdates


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
    member_importer: MemberImporter
    machine_adder: MachineAdder
    system_adder: SystemAdder
    cluster_renewer: ClusterRenewer
    update_scheduler: UpdateScheduler
    decommission_starter: DecommissionStarter
    replace_starter: ReplaceStarter
    rescues: Rescues
    snapshots: RegularSnapshots
    wipe_starter: WipeStarter
    protection: Protection
    old_system: OldSystem
    saved_files: SavedFiles
    passwords: ClusterPasswords
    cluster_connection: ClusterConnection
    member_machines: MemberMachines
    cluster_monitor: ClusterMonitor
    node_watch: NodeWatch
    judge: Judge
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
