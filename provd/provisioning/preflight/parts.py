"""Builds the reader of all facts that a preflight needs."""

from provd.baremetal.parts import BaremetalParts
from provd.cluster.parts import ClusterParts
from provd.host_os.parts import HostOsParts
from provd.provisioning.hosts.used_names import UsedNames
from provd.provisioning.preflight.address_conflicts import AddressConflicts
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.install_facts import InstallFactsReader
from provd.provisioning.preflight.new_node_facts import NewNodeReader
from provd.provisioning.preflight.node_reader import NodeReader
from provd.provisioning.preflight.other_boot_servers import OtherBootServers
from provd.provisioning.preflight.other_nodes import OtherNodesReader
from provd.provisioning.preflight.restore_facts import RestorationReader
from provd.provisioning.preflight.secure_boot_facts import SecureBootReader
from provd.provisioning.preflight.unfinished_systems import UnfinishedSystems
from provd.provisioning.preflight.unknown_systems import UnknownSystems
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


def build_preflight(
    core: CoreParts,
    proxmox: ProxmoxParts,
    baremetal: BaremetalParts,
    host_os: HostOsParts,
    cluster: ClusterParts,
) -> Preflight:
    config = core.config
    admin = proxmox.admin
    connection = proxmox.connection
    neighbours = baremetal.boot.neighbours
    return Preflight(
        config=config,
        store=core.store,
        server_types=core.server_types,
        survey=connection.survey,
        refusal=lambda: core.app_state.authority.refusal,
        announce=core.app_state.note_slow_read,
        machine_of=admin.machine_of,
        last_guests=connection.last_guests,
        stop_facts_reader=cluster.gate.reader,
        boot_mode=baremetal.installer_access.boot_mode,
        is_live_stuck=baremetal.installer_access.stuck_live_systems.is_stuck,
        last_refusal=lambda host: baremetal.loader_records.of(host).refusal,
        image_processor=baremetal.installer_access.processor,
        access=proxmox.access,
        protection=baremetal.protection,
        power=baremetal.power,
        install_facts=InstallFactsReader(
            config, admin, baremetal.image_samples, SecureBootReader(baremetal.boot, baremetal.loader_records)
        ),
        restoration=RestorationReader(config, host_os.system_reader),
        node_machines=proxmox.node_machines,
        reader=NodeReader(admin, connection),
        address_conflicts=AddressConflicts(config, admin, neighbours.by_arp),
        new_node=NewNodeReader(
            proxmox.access,
            host_os.system_reader,
            OtherNodesReader(admin, connection),
            UsedNames(proxmox.node_machines),
        ),
        other_boot_servers=OtherBootServers(config, baremetal.boot),
        unknown_systems=UnknownSystems(config, neighbours.addresses_of),
        unfinished_systems=UnfinishedSystems(core.store, proxmox.temporary_keys),
    )
