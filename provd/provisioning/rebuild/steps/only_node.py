"""Releases the only node for its rebuild.

It has no cluster to leave, and `cluster/last_node` brings it back.
"""

from collections.abc import Iterator

from attrs import evolve

from provd.baremetal.boot_steps import offer_installer
from provd.cluster.final_backup.back_up import require_guests_off
from provd.cluster.last_node.steps import old_system_runs
from provd.cluster.ok_to_stop.gate import SAVE_CLUSTER, Gate
from provd.cluster.way_back import disable
from provd.cluster.way_back.record import own_record
from provd.domain.errors import CannotInstall
from provd.domain.lifecycle import ANSWERED, State
from provd.domain.operations import Stage
from provd.domain.recovery.last_node import Revival
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.preflight.last_check import LastCheck
from provd.provisioning.rebuild.options import is_only_node
from provd.provisioning.rebuild.steps.last_state import save_last_state
from provd.store.cluster import departures, way_back
from provd.store.host_changes import Change
from provd.store.host_os import config_backup


async def _release(context: Context) -> None:
    """Wait until the only node is ok to stop, save its cluster's configuration, and offer the installer."""
    services = context.services
    host = context.host
    revival = None

    async def save() -> None:
        """Repeat the last checks and back up /etc/pve. Raises `CannotInstall` if another node has joined."""
        nonlocal revival
        await services[LastCheck].run(context)
        saved_id, saved = await save_last_state(context)
        if len(saved.nodes) > 1:
            raise CannotInstall(f"{context.node} is no longer the only node.", advice=["Rebuild it again."])
        revival = Revival(cluster=saved.name, config_backup_id=saved_id, others={})

    def begin(change: Change) -> None:
        """Record the cluster to restore in the pinned backup, and offer the installer."""
        pinned = config_backup.pinned(change.db, host.id)
        assert pinned is not None, "a rebuild pins one when it starts"
        config_backup.set_facts(change.db, pinned.id, evolve(pinned.facts, revival=revival))
        departures.set_stage(change.db, context.operation.id, Stage.RELEASED)
        way_back.update(change.db, host.id, watched_at=change.at)
        offer_installer(services, change, host, context.operation)

    if context.departure is not None and context.departure.stage is Stage.ASKED:
        await disable.hold_guests(context)
        await services[Gate].wait(context, begin, also=save)


async def _reboot(context: Context) -> None:
    """Reboot the only node into PXE boot if its old system still runs. The guests must be off."""
    is_waiting = context.host.state is State.PXE_READY
    if is_waiting and await old_system_runs(context) and await disable.must_reboot(context):
        await require_guests_off(context)
        await disable.reboot(context)


def advice_after_failure(context: Context) -> Iterator[str]:
    """Yield the advice on how to continue after the rebuild of the only node has failed or was cancelled."""
    name = context.operation.hostname
    if context.host.state in ANSWERED and not context.has_done("join"):
        yield (
            "provd still has the cluster's configuration, and knows the backups. To install it anew, switch "
            f"it off and run `provd host replace {name} --all-nodes-are-off`."
        )
    elif context.host.state in (State.PXE_READY, State.PXE_BOOTED) and own_record(context) is not None:
        yield (
            f"With its old system, `provd host move {name}` works without PXE boot. If that is gone, "
            f"switch it off, and run `provd host replace {name} --all-nodes-are-off`."
        )
    elif context.host.state in (State.PXE_READY, State.PXE_BOOTED):
        yield (
            "Its old system is intact. When that runs, press “Mark as ready” on its page, and repair the "
            f"host if steps are unfinished. `provd host move {name}` works without PXE boot."
        )


RELEASE = Step(
    name=SAVE_CLUSTER,
    title="Save and verify the cluster's configuration",
    do=_release,
    when=is_only_node,
    on_cancel=lambda context: () if own_record(context) else advice_after_failure(context),
)
RESTART = Step(name="restart_only_node", title="Reboot", do=_reboot, is_irreversible=True, when=RELEASE.when)
