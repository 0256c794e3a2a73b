"""Builds the parts that change the cluster for several kinds of operations."""

from attrs import frozen

from provd.baremetal.power.control import PowerControl
from provd.cluster.connect.connect import ClusterConnector, SshPortSetting
from provd.cluster.create.create import ClusterCreation
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.join.join import ClusterJoin
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.old_volumes.watch import OldVolumeWatch
from provd.operations.parts import Engine
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class ClusterParts:
    """The long-lived objects of the `cluster` package that other packages use."""

    connector: ClusterConnector
    membership_lock: MembershipLock
    gate: Gate
    old_machines: OldMachines

    @classmethod
    def build(
        cls,
        core: CoreParts,
        proxmox: ProxmoxParts,
        engine: Engine,
        power: PowerControl,
        settings: SshPortSetting,
    ) -> ClusterParts:
        """Create the package's objects, register them as services for steps, and add its background jobs."""
        config = core.config
        admin = proxmox.admin
        lock = MembershipLock(core.app_state)
        gate = Gate(proxmox.connection, StopFactsReader(admin), lock)
        old_machines = OldMachines(
            proxmox.node_machines, power, lambda: (config.proxmox.api_port, config.ssh.port)
        )
        guard = ReplicationGuard(core.app_state, admin)
        for scheduled_job in OldVolumeWatch(core.app_state, guard).scheduled_jobs:
            core.app_state.background_jobs.add(scheduled_job)
        engine.services.add(
            lock,
            gate,
            old_machines,
            guard,
            ClusterLeave(lock, admin),
            ClusterJoin(lock, admin, gate.may_be_off),
            ClusterCreation(proxmox.access, lock, admin),
        )
        connector = ClusterConnector(
            config=config,
            access=proxmox.access,
            connection=proxmox.connection,
            admin=admin,
            node_keys=proxmox.node_keys,
            app_state=core.app_state,
            settings=settings,
        )
        return cls(connector=connector, membership_lock=lock, gate=gate, old_machines=old_machines)
