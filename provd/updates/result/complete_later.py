"""Completes the result of an update that has ended while apt still ran, or while its node rebooted."""

from contextlib import suppress
from functools import partial

from attrs import evolve

from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import HostId, OperationId
from provd.domain.updates.observations import Awaited, Observation, with_boot, with_packages
from provd.host_os.scripts import Run
from provd.store.database import Db, Store
from provd.store.updates import results
from provd.updates.result.observe import observe_node


async def complete_results(store: Store, host_id: HostId, run: Run) -> None:
    """Observe the node again, and finalize the results that its ended updates have left open.

    A result stays open while its apt still runs, or if the node does not answer. What the owner has installed
    since then does not count for the update.
    """
    for number in store.read(lambda db: results.left_open(db, host_id)):
        if observed := store.read(partial(results.observations_of, operation_id=number)):
            with suppress(ClusterFailed, SshFailed):  # The next check for updates tries again.
                if not (latest := await observe_node(run, observed.run_name, after_apt=True)).is_busy:
                    await store.write(partial(_complete, number, latest))


def _complete(operation_id: OperationId, latest: Observation, db: Db) -> None:
    """Store the final result of an update, with the packages or the reboot that it was still waiting for."""
    if (observed := results.observations_of(db, operation_id)) is None:
        return
    result = results.of(db, operation_id)
    if observed.awaited is Awaited.APT and latest.versions is not None:
        result = with_boot(with_packages(result, observed.first, latest), observed.first, latest)
        result = evolve(result, is_partial=False)
    elif observed.awaited is Awaited.RESTART and latest.boot_id != observed.first.boot_id:
        result = with_boot(result, observed.first, latest)
    results.put(db, operation_id, result)
