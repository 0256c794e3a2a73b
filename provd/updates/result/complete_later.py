"""Completes the result of an update that has ended while apt still ran, or while its node restarted."""

from contextlib import suppress
from functools import partial

from attrs import evolve

from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import HostId, OperationId
from provd.domain.updates.observations import Awaited, Observation, with_boot, with_packages
from provd.host_os.scripts import Run
from provd.store.database import Db, Store
from provd.store.updates import results
from provd.updates.result.observe import look


async def complete_results(store: Store, host_id: HostId, run: Run) -> None:
    """What the owner has installed since then does not count for the update."""
    for number in store.read(lambda db: results.left_open(db, host_id)):
        if looks := store.read(partial(results.observations_of, operation_id=number)):
            with suppress(ClusterFailed, SshFailed):  # The next check for updates tries again.
                if not (found := await look(run, looks.run_name, after_apt=True)).is_busy:
                    await store.write(partial(_complete, number, found))


def _complete(operation_id: OperationId, found: Observation, db: Db) -> None:
    if (looks := results.observations_of(db, operation_id)) is None:
        return
    result = results.of(db, operation_id)
    if looks.awaited is Awaited.APT and found.versions is not None:
        result = with_boot(with_packages(result, looks.first, found), looks.first, found)
        result = evolve(result, is_partial=False)
    elif looks.awaited is Awaited.RESTART and found.boot_id != looks.first.boot_id:
        result = with_boot(result, looks.first, found)
    results.put(db, operation_id, result)
