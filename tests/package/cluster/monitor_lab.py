"""The cluster monitor with a simulated cluster."""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

from attrs import asdict, define, evolve

from deploy.lab.cluster import Cluster
from package.proxmox.served_cluster import TOKEN, proxmox_section, served_cluster
from provd.cluster.monitor import ClusterMonitor, ClusterReport
from provd.config.provisioning import SshSection
from provd.domain.checks import Check
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.files import ClusterCredentials
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.store import activity
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, open_store
from provd.store.host_changes import AppState
from support.example_config import cluster_access

CREDENTIALS = ClusterCredentials(token=TOKEN)


@define
class Lab:
    cluster: Cluster
    store: Store
    watch: ClusterMonitor
    open_watch: Callable[..., ClusterMonitor]

    @property
    def connection(self) -> ClusterConnection:
        return self.watch._connection

    def told(self) -> list[str]:
        return [line.message for line in self.store.read(lambda db: activity.after(db, 0, 100))]

    async def observe(self) -> ClusterReport:
        return await self.watch.observe()


@asynccontextmanager
async def open_lab(directory: Path) -> AsyncIterator[Lab]:
    """Three nodes, and a token with full read access."""
    privileges = ("Sys.Audit", "VM.Audit", "Datastore.Audit")
    with open_store(directory / "provd.db") as store:
        async with served_cluster(directory, privileges=privileges) as cluster, ApiLogins() as logins:

            def open_watch(
                credentials: ClusterCredentials = CREDENTIALS, ssh_port: int = 22, **changes: Any
            ) -> ClusterMonitor:
                app_state = AppState(store, ChangeSignal())
                section = evolve(proxmox_section(cluster), **changes)
                access = cluster_access(section, store, **asdict(credentials, recurse=False))
                connection = ClusterConnection(access, store, app_state, logins)
                ssh = SshSection(port=ssh_port)
                return ClusterMonitor(access, ssh, connection, NodeKeys(app_state, ssh), app_state)

            yield Lab(cluster, store, open_watch(), open_watch)


def of(look: ClusterReport, check: str) -> list[Check]:
    return [other for other in look.checks if other.name == check]
