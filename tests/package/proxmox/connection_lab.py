"""provd's connection to a simulated cluster."""

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

from attrs import define, evolve

from deploy.lab.cluster import Cluster
from package.proxmox.served_cluster import PASSWORD, proxmox_section, served_cluster
from provd.domain.text.secrets import Secret
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.api_token import ApiToken
from provd.store import activity
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, open_store
from provd.store.host_changes import AppState
from support.example_config import cluster_access


@define
class Lab:
    cluster: Cluster
    store: Store
    connection: ClusterConnection
    open_link: Callable[..., ClusterConnection]

    async def served_by(self, *, avoid: tuple[str, ...] = ()) -> str:
        node = await self.connection.api_client(PASSWORD, avoid=avoid)
        return node.node_name

    def remembered(self) -> dict[str, tuple[str, str]]:
        return {node.name: (node.address, node.fingerprint) for node in self.connection.remembered()}

    def told(self) -> list[str]:
        return [line.message for line in self.store.read(lambda db: activity.after(db, 0, 100))]


@asynccontextmanager
async def open_lab(directory: Path, size: int = 3) -> AsyncIterator[Lab]:
    """pve1, which is the configured node, and other online nodes."""
    with open_store(directory / "provd.db") as store:
        async with served_cluster(directory, size) as cluster, AsyncExitStack() as stack:

            def open_link(
                token: ApiToken | None = None, password: Secret | None = None, **changes: object
            ) -> ClusterConnection:
                section = evolve(proxmox_section(cluster), **changes)
                access = cluster_access(section, store, token=token, password=password)
                logins = ApiLogins()
                stack.push_async_exit(logins)
                return ClusterConnection(access, store, AppState(store, ChangeSignal()), logins)

            yield Lab(cluster, store, open_link(), open_link)
