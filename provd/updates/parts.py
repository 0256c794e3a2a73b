"""Builds the parts that update and reboot nodes, and that run rollouts."""

from attrs import frozen

from provd.baremetal.parts import BaremetalParts
from provd.domain.operations import Kind
from provd.operations.parts import Engine
from provd.provisioning.parts import ProvisioningParts
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts
from provd.updates.checks import NodeChecks
from provd.updates.pending import PendingUpdates
from provd.updates.restart_preview import RestartPreviews
from provd.updates.rollout import Rollouts
from provd.updates.schedule import UpdateScheduler
from provd.updates.start import RestartStarter, UpdateStarter


@frozen(kw_only=True, eq=False)
class UpdateParts:
    pending: PendingUpdates
    update_starter: UpdateStarter
    restart_starter: RestartStarter
    restart_previews: RestartPreviews
    rollouts: Rollouts
    scheduler: UpdateScheduler

    @classmethod
    def build(
        cls,
        core: CoreParts,
        proxmox: ProxmoxParts,
        engine: Engine,
        baremetal: BaremetalParts,
        provisioning: ProvisioningParts,
    ) -> UpdateParts:
        """Create the objects for updates, reboots and rollouts, and make `NodeChecks` available to steps."""
        app_state = core.app_state
        connection = proxmox.connection
        pending = PendingUpdates(app_state, proxmox.admin, connection)
        checks = NodeChecks(provisioning.preflight, pending, baremetal.loader_records)
        engine.services.add(checks)
        updates = UpdateStarter(checks, engine.operations)
        restarts = RestartStarter(checks, engine.operations)
        rollouts = Rollouts(
            app_state=app_state,
            starters={
                Kind.REBUILD: provisioning.rebuild_starter,
                Kind.UPDATE: updates,
                Kind.REBOOT: restarts,
            },
            download=pending.download,
            clock_doubt=connection.clock_doubt,
            passwords=proxmox.passwords,
            protection=baremetal.protection,
            survey=connection.survey,
        )
        return cls(
            pending=pending,
            update_starter=updates,
            restart_starter=restarts,
            restart_previews=RestartPreviews(checks.preview, app_state.page_signal.notify),
            rollouts=rollouts,
            scheduler=UpdateScheduler(
                app_state=app_state,
                rollout_runner=rollouts,
                pending=pending,
                find_nodes=connection.api_client,
            ),
        )
