"""Space: neither provd's commands nor the jobs that it creates overfill a ZFS pool."""

from collections import Counter

from deploy.lab.cluster.storage import space, transfers


class PoolRule:
    def __init__(self):
        self._jobs = set()
        self._created_jobs = set()
        self._balances = {}

    def overfilled(self, state, *, is_by_provd):
        jobs_before = self._jobs
        self._jobs = {job.id for job in state.replication}
        self._created_jobs &= self._jobs
        if is_by_provd:
            self._created_jobs |= self._jobs - jobs_before
        before = self._balances
        self._balances = dict(self._balances_after_jobs(state))
        for (node, pool), balance in self._balances.items():
            if is_by_provd and balance < min(before.get((node, pool), balance), 0):
                yield f"Space: the volumes and new replicas do not fit into {pool} on {node}"

    def _balances_after_jobs(self, state):
        """Yield each node and pool, and its free bytes once the jobs that provd has created have run."""
        guests = {guest.vmid: guest for guest in state.guests}
        jobs = [job for job in state.replication if job.id in self._created_jobs and job.guest in guests]
        for node in state.nodes:
            coming = Counter()
            for job in jobs:
                if job.target == node and not (job.disable or job.removal):
                    coming += transfers.missing_bytes(state, guests[job.guest], node)
            for storage in state.storages:
                if pool := space.pool_of(storage):
                    yield (node, pool), space.balance(state, node, storage) - coming[pool]
