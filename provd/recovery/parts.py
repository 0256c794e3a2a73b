"""Builds the parts that forecast the death of a node, and recover from it."""

from attrs import frozen

from provd.admin.parts import AdminParts
from provd.cluster.guests.task_list import TaskList
from provd.cluster.parts import ClusterParts
from provd.host_os.parts import HostOsParts
from provd.monitoring.parts import MonitoringParts
from provd.operations.parts import Engine
from provd.operations.registry import Registry
from provd.provisioning.parts import ProvisioningParts
from provd.proxmox.parts import ProxmoxParts
from provd.recovery.forecast.forecaster import Forecaster
from provd.recovery.forecast.service import Forecasts
from provd.recovery.move.start import MoveStarter
from provd.recovery.repair.mark_ready import ReadyMarker
from provd.recovery.replace.collect import ReplacementReader
from provd.recovery.replace.start import ReplaceStarter
from provd.recovery.rescue.collect import RescueReader
from provd.recovery.rescue.start import Rescues
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class RecoveryParts:
    """The long-lived objects that the API uses for forecasts, rescues, replacements and moves."""

    forecaster: Forecaster
    forecasts: Forecasts
    rescues: Rescues
    task_list: TaskList
    replace_starter: ReplaceStarter
    move_starter: MoveStarter
    ready_marker: ReadyMarker

    @classmethod
    def build(
        cls,
        core: CoreParts,
        proxmox: ProxmoxParts,
        engine: Engine,
        host_os: HostOsParts,
        cluster: ClusterParts,
        provisioning: ProvisioningParts,
        monitoring: MonitoringParts,
        admin: AdminParts,
    ) -> RecoveryParts:
        """Create the recovery objects from the lower layers, and register the rescue cache as a service."""
        app_state = core.app_state
        operations = engine.operations
        rescue_reader = RescueReader(host_os.system_reader, cluster.old_machines)
        engine.services.add(rescue_reader.cache)
        replacement_reader = ReplacementReader(
            config=core.config,
            preflight=provisioning.preflight,
            old_system=host_os.system_reader,
            old_machines=cluster.old_machines,
            manual_install_reader=provisioning.manual_install_reader,
        )
        forecaster = Forecaster(replacement_reader, rescue_reader, admin.self_backup.copies)
        return cls(
            forecaster=forecaster,
            forecasts=Forecasts(
                app_state=app_state,
                watch=monitoring.node_watch,
                config_backups=host_os.config_backups,
                observe=forecaster.observe,
            ),
            rescues=Rescues(app_state, rescue_reader, operations),
            task_list=TaskList(app_state, host_os.system_reader),
            replace_starter=ReplaceStarter(
                app_state=app_state,
                reader=replacement_reader,
                passwords=proxmox.passwords,
                operations=operations,
            ),
            move_starter=MoveStarter(core.store, provisioning.preflight, operations),
            ready_marker=ReadyMarker(
                access=proxmox.access,
                app_state=app_state,
                registry=engine.services[Registry],
                inventory=core.config.infrastructure,
                survey=proxmox.connection.survey,
            ),
        )
