"""`ClusterAdmin` with simulated nodes: real HTTPS, real sshd, a real database."""

import getpass
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from ipaddress import ip_address
from pathlib import Path

import trio
from attrs import define

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.state import Token
from project.lab.cluster_lab import PASSWORD as ROOT
from project.lab.node_lab import ClusterNodes, open_nodes
from provd.config.provisioning import ProxmoxSection, SshSection
from provd.domain.activity import Activity
from provd.domain.text.secrets import Secret
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.store import activity
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, open_store
from provd.store.host_changes import AppState
from provd.system.keys import KeyPair
from support.example_config import cluster_access
from support.timeouts import TIMEOUT

PASSWORD = Secret(ROOT)
READS = ApiToken.parse(Secret("provd@pve!reads=6650a1b2-0000-4000-8000-000000000001"))

KILL_OWN_SSHD = """\
#!/bin/sh
p=$$
while [ "${p:-0}" -gt 1 ]; do
    case "$(cat "/proc/$p/comm")" in sshd*) kill -9 "$p"; sleep 10; exit;; esac
    p="$(cut -d ' ' -f 4 "/proc/$p/stat")"
done
"""
"""A program that breaks the connection over which it was started."""


@define
class Lab:
    """`admin` has an SSH key for the cluster, and the connection a read-only token."""

    admin: ClusterAdmin
    connection: ClusterConnection
    nodes: ClusterNodes
    store: Store
    app_state: AppState

    @property
    def cluster(self) -> Cluster:
        return self.nodes.cluster

    def activity(self) -> list[Activity]:
        return self.store.read(lambda db: activity.after(db, 0, 100))

    def told(self) -> list[str]:
        return [line.message for line in self.activity()]

    async def off(self, name: str) -> None:
        await self.nodes.nodes[name].power_off()

    def calls(self, name: str) -> list[str]:
        """Replaces programs of the node `name` by ones that only record their calls."""
        log = self.nodes.nodes[name].root / "var/log/programs.log"
        return log.read_text().splitlines() if log.exists() else []

    def admin_with(self, key: KeyPair | None) -> ClusterAdmin:
        ssh = SshSection(user=getpass.getuser(), port=self.cluster.read().ssh_port)
        access = cluster_access(self.connection.section, self.store, token=READS, key=key)
        return ClusterAdmin(self.connection, NodeKeys(self.app_state, ssh), ssh, access)


@asynccontextmanager
async def open_admin(directory: Path, size: int = 3) -> AsyncIterator[Lab]:
    """All nodes run, and the connection knows them."""
    with open_store(directory / "provd.db") as store, trio.fail_after(TIMEOUT):
        async with open_nodes(directory, size) as nodes, ApiLogins() as logins:
            cluster = nodes.cluster
            with cluster.edit() as state:
                state.timings.auth_delay = 0
                state.tokens[READS.name] = Token(
                    secret=READS.secret.reveal(), privs={"/": ["Sys.Audit", "VM.Audit"]}
                )
            app_state = AppState(store, ChangeSignal())
            section = ProxmoxSection(
                existing_node=ip_address(nodes.nodes["pve1"].ip),
                join_fingerprint=cluster.fingerprint("pve1"),
                api_port=cluster.read().api_port,
            )
            key = KeyPair.generate("provd's own")
            access = cluster_access(section, store, token=READS, key=key)
            connection = ClusterConnection(access, store, app_state, logins)
            cluster.authorize(key.public_line)
            ssh = SshSection(user=getpass.getuser(), port=cluster.read().ssh_port)
            admin = ClusterAdmin(connection, NodeKeys(app_state, ssh), ssh, access)
            await admin.cluster(None, avoid="nobody")
            async with connection.ssh_logins.keep():
                yield Lab(admin, connection, nodes, store, app_state)
