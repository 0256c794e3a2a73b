"""Builds the parts that register, install, rebuild and remove hosts."""

from attrs import frozen

from provd.admin.settings.settings import Settings
from provd.baremetal.parts import BaremetalParts
from provd.cluster.parts import ClusterParts
from provd.host_os.parts import HostOsParts
from provd.operations.parts import Engine
from provd.provisioning.add.create_cluster import ClusterCreator
from provd.provisioning.add.start import MachineAdder
from provd.provisioning.callbacks.parts import Callbacks
from provd.provisioning.hosts.import_nodes import NodeImporter
from provd.provisioning.hosts.inventory_outbox import InventoryOutbox
from provd.provisioning.hosts.register import HostRegistry
from provd.provisioning.hosts.used_names import UsedNames
from provd.provisioning.manual_install.start import SystemAdder
from provd.provisioning.manual_install.target import ManualInstallReader
from provd.provisioning.needs_live_system import LiveImages
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.last_check import LastCheck
from provd.provisioning.preflight.other_nodes import OtherNodesReader
from provd.provisioning.preflight.parts import build_preflight
from provd.provisioning.progress.usual_times import UsualTimes
from provd.provisioning.rebuild.start import RebuildStarter
from provd.provisioning.remove.start import DecommissionStarter
from provd.provisioning.selftest.checks import SelftestChecks
from provd.provisioning.selftest.machines import SelftestMachines
from provd.provisioning.selftest.start import SelftestStarter
from provd.provisioning.wipe.disks import DiskWipe
from provd.provisioning.wipe.start import WipeStarter
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class ProvisioningParts:
    """The long-lived objects of the provisioning package."""

    registry: HostRegistry
    node_importer: NodeImporter
    inventory: InventoryOutbox
    preflight: Preflight
    callbacks: Callbacks
    manual_install_reader: ManualInstallReader
    rebuild_starter: RebuildStarter
    cluster_creator: ClusterCreator
    machine_adder: MachineAdder
    system_adder: SystemAdder
    decommission_starter: DecommissionStarter
    wipe_starter: WipeStarter
    selftest_starter: SelftestStarter
    selftest_machines: SelftestMachines
    usual_times: UsualTimes

    @classmethod
    def build(
        cls,
        core: CoreParts,
        proxmox: ProxmoxParts,
        engine: Engine,
        baremetal: BaremetalParts,
        host_os: HostOsParts,
        cluster: ClusterParts,
        settings: Settings,
    ) -> ProvisioningParts:
        """Create the provisioning objects, and add those that steps need to the engine's services."""
        config = core.config
        server_types = core.server_types
        app_state = core.app_state
        operations = engine.operations
        access = proxmox.access
        passwords = proxmox.passwords
        installer_access = baremetal.installer_access
        live_images = LiveImages(server_types, installer_access)
        preflight = build_preflight(core, proxmox, baremetal, host_os, cluster)
        registry = HostRegistry(
            config, server_types, app_state, baremetal.power_passwords, UsedNames(proxmox.node_machines)
        )
        manual_install_reader = ManualInstallReader(config, server_types, core.store)
        selftest_machines = SelftestMachines(app_state, proxmox.admin, proxmox.connection)
        disk_wipe = DiskWipe(
            app_state=app_state,
            network_start=baremetal.network_start,
            deadlines=baremetal.deadlines,
            installer_access=installer_access,
            live_images=live_images,
        )
        inventory = InventoryOutbox(config, core.environ, app_state, proxmox.admin)
        engine.services.add(LastCheck(preflight), disk_wipe, selftest_machines, inventory)
        engine.services.add(OtherNodesReader(proxmox.admin, proxmox.connection))
        rebuilds = RebuildStarter(
            access=access,
            admin=proxmox.admin,
            app_state=app_state,
            preflight=preflight,
            passwords=passwords,
            operations=operations,
            live_images=live_images,
        )
        creator = ClusterCreator(
            access=access, server_types=server_types, app_state=app_state, rebuilds=rebuilds
        )
        return cls(
            registry=registry,
            node_importer=NodeImporter(
                access=access,
                connection=proxmox.connection,
                admin=proxmox.admin,
                machines=proxmox.node_machines,
                server_types=server_types,
                registry=registry,
                app_state=app_state,
                settings=settings,
            ),
            inventory=inventory,
            preflight=preflight,
            callbacks=Callbacks.build(core, proxmox, operations, baremetal),
            manual_install_reader=manual_install_reader,
            rebuild_starter=rebuilds,
            cluster_creator=creator,
            machine_adder=MachineAdder(
                config=config,
                server_types=server_types,
                access=access,
                app_state=app_state,
                registry=registry,
                operations=operations,
                live_images=live_images,
                rebuilds=rebuilds,
                creator=creator,
                systems=host_os.system_reader,
            ),
            system_adder=SystemAdder(
                store=core.store,
                server_types=server_types,
                access=access,
                reader=manual_install_reader,
                preflight=preflight,
                registry=registry,
                passwords=passwords,
                operations=operations,
            ),
            decommission_starter=DecommissionStarter(
                app_state,
                proxmox.connection,
                passwords,
                operations,
                preflight,
                live_images,
            ),
            wipe_starter=WipeStarter(
                app_state=app_state,
                protection=baremetal.protection,
                preflight=preflight,
                operations=operations,
                live_images=live_images,
            ),
            selftest_starter=SelftestStarter(
                SelftestChecks(
                    config, app_state.store, server_types, selftest_machines, installer_access, baremetal.boot
                ),
                operations,
            ),
            selftest_machines=selftest_machines,
            usual_times=UsualTimes(core.store),
        )
