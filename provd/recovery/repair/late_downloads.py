"""Installs the packages that a node has missed without the internet, as soon as a repository answers."""

from datetime import timedelta
from functools import partial

from attrs import frozen

from provd.cluster.infrastructure_guests import uplink
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import Conflict
from provd.domain.hosts import Host
from provd.domain.operations import BY_PROVD, Kind
from provd.operations.runner import Operations
from provd.provisioning.rebuild.steps import offline_install
from provd.proxmox.admin import ClusterAdmin
from provd.recovery.repair.options import RepairOptions
from provd.store import hosts, unfinished_steps
from provd.store.background_jobs.deferrals import host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.cluster import maintenance, nodes
from provd.store.database import Db
from provd.store.host_changes import AppState, Change

DOWNLOADS = BackgroundJob(
    name="downloads",
    done="checked whether {subject} reaches a package repository again",
    every=timedelta(minutes=1),
    overdue_after=timedelta(days=1),
    of_nodes=True,
    advice="Make sure that provd can log in there.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)


@frozen(eq=False)
class LateDownloads:
    """The background job that repairs nodes which were installed offline, once they are online again."""

    app_state: AppState
    admin: ClusterAdmin
    operations: Operations

    @property
    def scheduled_job(self) -> ScheduledJob:
        """Return the job that checks each waiting node for a reachable package repository."""
        store = self.app_state.store
        subjects = partial(store.read_cached, _waiting)
        return ScheduledJob(
            DOWNLOADS, self._repair_if_online, subjects, partial(host_deferral, store), pause=5, at_start=True
        )

    async def _repair_if_online(self, name: str) -> None:
        """If the node reaches a package repository, start a repair of the steps that need downloads."""
        spelled = {node.name.lower(): node.name for node in self.app_state.store.read(nodes.everyone)}
        ask = partial(self.admin.ask, spelled.get(name, name), seconds=uplink.REPOSITORY_SECONDS)
        if await uplink.reaches_repository(ask):
            options = RepairOptions(only=offline_install.NEED_PACKAGES)
            await self.operations.start_on(partial(_end_wait, name), Kind.REPAIR, BY_PROVD, options)


def _waiting(db: Db) -> list[str]:
    """Return the names of the hosts whose unfinished downloads wait for the internet.

    Hosts are left out after a cancellation, and during maintenance, when the owner may switch them off.
    """
    found = hosts.some(db, unfinished_steps.hosts_failed_at(db, offline_install.AWAIT.name))
    return [
        host.hostname
        for host in found
        if unfinished_steps.steps(db, host.id) & offline_install.DOWNLOADS
        and not maintenance.is_on(db, host.id)
    ]


def _end_wait(name: str, change: Change) -> Host:
    """Resolve the host's wait for the internet, and return the host. Raises `Conflict` if it does not wait.

    This keeps a repair that fails for another reason from starting again and again.
    """
    if name not in _waiting(change.db):
        raise Conflict(f"{name} no longer waits for the internet")
    host = hosts.named(change.db, name)
    unfinished_steps.resolve(change.db, host.id, offline_install.AWAIT.name)
    return host
