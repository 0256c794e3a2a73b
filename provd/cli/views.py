"""The API's own types of its responses, for mypy.

Importing them would load the daemon, which takes seconds. So at run time, each name here stands for `dict`.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from provd.cluster.monitor import MemberView as MemberView
    from provd.domain.checks import CheckView as CheckView
    from provd.domain.provisioning.plan_rows import PlanRowView as PlanRowView
    from provd.provisioning.manual_install.sheet.sheet import InstallerSheet as InstallerSheet
    from provd.provisioning.preflight.plan import OperationPlanView as OperationPlanView
    from provd.provisioning.preflight.plan import PlanChoiceView as PlanChoiceView
    from provd.provisioning.preflight.view import PreflightView as PreflightView
    from provd.recovery.runbook.sheet import RecoverySheet as RecoverySheet
    from provd.recovery.runbook.sheet import RecoverySheetNode as RecoverySheetNode
    from provd.web.admin.access import LinkView as LinkView
    from provd.web.admin.access import NewTokenView as NewTokenView
    from provd.web.admin.access import SessionList as SessionList
    from provd.web.admin.access import TokenList as TokenList
    from provd.web.admin.accounts import AccountList as AccountList
    from provd.web.admin.command_logins import LoginSecretView as LoginSecretView
    from provd.web.admin.command_logins import PickUpView as PickUpView
    from provd.web.admin.doctor import DoctorView as DoctorView
    from provd.web.admin.doctor import RouterList as RouterList
    from provd.web.admin.first_steps import FirstStepsView as FirstStepsView
    from provd.web.admin.self_backup import CopyUploadView as CopyUploadView
    from provd.web.admin.self_backup import NotRemovedView as NotRemovedView
    from provd.web.admin.self_backup import RecoveryKeyView as RecoveryKeyView
    from provd.web.admin.self_backup import RecoveryView as RecoveryView
    from provd.web.admin.self_backup import RestoredView as RestoredView
    from provd.web.admin.status import StatusView as StatusView
    from provd.web.baremetal.boot_once import BootOnceResult as BootOnceResult
    from provd.web.baremetal.image_downloads import MirrorView as MirrorView
    from provd.web.baremetal.images import ImageList as ImageList
    from provd.web.baremetal.images import ImageView as ImageView
    from provd.web.baremetal.images import JobView as JobView
    from provd.web.baremetal.images import UploadList as UploadList
    from provd.web.baremetal.images import UploadView as UploadView
    from provd.web.baremetal.power import PowerResultView as PowerResultView
    from provd.web.baremetal.power import PowerView as PowerView
    from provd.web.cluster.cluster import ClusterView as ClusterView
    from provd.web.cluster.connection import DisconnectedView as DisconnectedView
    from provd.web.cluster.connection import FingerprintView as FingerprintView
    from provd.web.cluster.connection import ImportView as ImportView
    from provd.web.cluster.connection import UnfinishedChangesView as UnfinishedChangesView
    from provd.web.cluster.infrastructure_guests import ServerGuestList as ServerGuestList
    from provd.web.host_os.config_backup import SavedSnapshotList as SavedSnapshotList
    from provd.web.host_os.saved_file_views import FileMatchList as FileMatchList
    from provd.web.host_os.saved_file_views import FileSourceList as FileSourceList
    from provd.web.host_os.saved_file_views import FileSourceView as FileSourceView
    from provd.web.host_os.saved_file_views import KeptCopyList as KeptCopyList
    from provd.web.host_os.saved_file_views import KeptCopyView as KeptCopyView
    from provd.web.host_os.saved_file_views import SavedFileChanges as SavedFileChanges
    from provd.web.host_os.saved_file_views import SavedFileListing as SavedFileListing
    from provd.web.hosts.api import HardwareList as HardwareList
    from provd.web.hosts.api import HostList as HostList
    from provd.web.hosts.api import MachineList as MachineList
    from provd.web.hosts.api import PresentView as PresentView
    from provd.web.hosts.api import ServerTypeList as ServerTypeList
    from provd.web.hosts.api import SightingList as SightingList
    from provd.web.hosts.declared_hosts import HostChangeView as HostChangeView
    from provd.web.hosts.declared_hosts import PlanView as PlanView
    from provd.web.hosts.host_views import DelayView as DelayView
    from provd.web.hosts.inventory import InventoryRequestsView as InventoryRequestsView
    from provd.web.hosts.machine_questions import MachineView as MachineView
    from provd.web.hosts.profile import DriftList as DriftList
    from provd.web.hosts.profile import DriftView as DriftView
    from provd.web.hosts.profile import ScriptOutputView as ScriptOutputView
    from provd.web.hosts.running_system import GuestView as GuestView
    from provd.web.hosts.running_system import SystemStatus as SystemStatus
    from provd.web.hosts.running_system import SystemView as SystemView
    from provd.web.json_views import ActivityView as ActivityView
    from provd.web.json_views import BuildView as BuildView
    from provd.web.json_views import HostView as HostView
    from provd.web.json_views import LeftoverView as LeftoverView
    from provd.web.json_views import NodeHealthView as NodeHealthView
    from provd.web.json_views import OperationView as OperationView
    from provd.web.json_views import SightingView as SightingView
    from provd.web.monitoring.health import ClusterHealthView as ClusterHealthView
    from provd.web.monitoring.health import ConcernView as ConcernView
    from provd.web.operations.api import ActivityList as ActivityList
    from provd.web.operations.api import OperationList as OperationList
    from provd.web.operations.operation_status import GuestProgressView as GuestProgressView
    from provd.web.operations.operation_status import ProgressView as ProgressView
    from provd.web.operations.operation_steps import StepView as StepView
    from provd.web.operations.unfinished_steps import LeftoverList as LeftoverList
    from provd.web.provisioning.add import InspectionView as InspectionView
    from provd.web.provisioning.add import InstallCheckView as InstallCheckView
    from provd.web.provisioning.add import NetworkProposalView as NetworkProposalView
    from provd.web.provisioning.manual_install import JoinView as JoinView
    from provd.web.provisioning.manual_install import SystemFingerprintView as SystemFingerprintView
    from provd.web.provisioning.rebuild import CheckedHosts as CheckedHosts
    from provd.web.provisioning.rebuild import StartedHosts as StartedHosts
    from provd.web.provisioning.rehearsal import RehearsalCheckView as RehearsalCheckView
    from provd.web.provisioning.remove import RemovalView as RemovalView
    from provd.web.provisioning.selftest import SelftestCheckView as SelftestCheckView
    from provd.web.provisioning.selftest import SelftestList as SelftestList
    from provd.web.provisioning.selftest import SelftestView as SelftestView
    from provd.web.provisioning.system_disks import InspectedDiskView as InspectedDiskView
    from provd.web.provisioning.system_disks import SystemDisksView as SystemDisksView
    from provd.web.provisioning.wipe import CertificateList as CertificateList
    from provd.web.provisioning.wipe import CertificateView as CertificateView
    from provd.web.provisioning.wipe import WipeChecksView as WipeChecksView
    from provd.web.provisioning.wipe import WipedDiskView as WipedDiskView
    from provd.web.recovery.failback import OldVolumeView as OldVolumeView
    from provd.web.recovery.failback import ReturningGuestView as ReturningGuestView
    from provd.web.recovery.failback import ReturnPlanView as ReturnPlanView
    from provd.web.recovery.failback import ReturnView as ReturnView
    from provd.web.recovery.forecast_views import GapView as GapView
    from provd.web.recovery.forecast_views import NodeForecastView as NodeForecastView
    from provd.web.recovery.forecast_views import RecoveryForecastView as RecoveryForecastView
    from provd.web.recovery.forecast_views import RecoverySummaryView as RecoverySummaryView
    from provd.web.recovery.guests import GuestTaskList as GuestTaskList
    from provd.web.recovery.guests import GuestTaskView as GuestTaskView
    from provd.web.recovery.move import MoveCheckView as MoveCheckView
    from provd.web.recovery.move import MoveView as MoveView
    from provd.web.recovery.next_step import NextStepView as NextStepView
    from provd.web.recovery.next_step import RecommendedOrderView as RecommendedOrderView
    from provd.web.recovery.replace import GuestFateView as GuestFateView
    from provd.web.recovery.replace import ReplacementView as ReplacementView
    from provd.web.recovery.rescue import ConfirmationView as ConfirmationView
    from provd.web.recovery.rescue import PlannedGuestView as PlannedGuestView
    from provd.web.recovery.rescue import RescueView as RescueView
    from provd.web.settings.views import SettingsView as SettingsView
    from provd.web.updates.api import MemberCheckList as MemberCheckList
    from provd.web.updates.api import MemberCheckView as MemberCheckView
    from provd.web.updates.api import PendingList as PendingList
    from provd.web.updates.api import PendingView as PendingView
    from provd.web.updates.history_api import UpdateHistoryView as UpdateHistoryView
    from provd.web.updates.history_api import UpdateResultView as UpdateResultView
    from provd.web.updates.history_api import UpdateRunView as UpdateRunView
    from provd.web.updates.rollout import RenewalStatus as RenewalStatus
    from provd.web.updates.rollout import RenewalView as RenewalView
    from provd.web.updates.rollout import RenewedHostView as RenewedHostView
    from provd.web.updates.schedule import ScheduleStatus as ScheduleStatus
else:

    def __getattr__(name: str) -> type:
        if name.startswith("_"):
            raise AttributeError(name)
        return dict
