"""The parts of the running daemon, one object for each package. `wiring.py` builds them."""

import trio
from attrs import field, frozen

from provd.admin.parts import AdminParts
from provd.baremetal.parts import BaremetalParts
from provd.cluster.parts import ClusterParts
from provd.host_os.parts import HostOsParts
from provd.monitoring.parts import MonitoringParts
from provd.operations.runner import Operations
from provd.operations.sequence import Sequencer
from provd.provisioning.parts import ProvisioningParts
from provd.proxmox.parts import ProxmoxParts
from provd.recovery.parts import RecoveryParts
from provd.rehearsal.start import RehearsalStarter
from provd.store.parts import CoreParts
from provd.system.loop_delay import LoopDelay
from provd.updates.parts import UpdateParts


@frozen(kw_only=True, eq=False)
class Parts(CoreParts):
    """The core, the engine, and the parts of each package."""

    operations: Operations
    sequencer: Sequencer
    proxmox: ProxmoxParts
    baremetal: BaremetalParts
    host_os: HostOsParts
    cluster: ClusterParts
    monitoring: MonitoringParts
    admin: AdminParts
    provisioning: ProvisioningParts
    updates: UpdateParts
    recovery: RecoveryParts
    rehearsal_starter: RehearsalStarter
    loop_delay: LoopDelay = field(factory=LoopDelay)
    started: float = field(factory=trio.current_time)
    """When the daemon was started, on Trio's clock."""
