"""A simulated cluster whose nodes serve their API over HTTPS."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import trio

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.state import Token
from provd.config.provisioning import ProxmoxSection
from provd.domain.text.secrets import Secret
from provd.proxmox.credentials.api_token import ApiToken
from support.timeouts import TIMEOUT

NET = "127.78.3"
PASSWORD = Secret("root's own password")
TOKEN = ApiToken.parse(Secret("provd@pve!reads=6650a1b2-0000-4000-8000-000000000001"))


@asynccontextmanager
async def served_cluster(
    directory: Path, size: int = 3, *, privileges: tuple[str, ...] = ("Sys.Audit",), **options: Any
) -> AsyncIterator[Cluster]:
    """`pve1` at 127.78.3.1 and so on. `privileges` are those of `TOKEN`."""
    cluster = Cluster.create(directory / "cluster", ip=f"{NET}.1", root_password=PASSWORD.reveal(), **options)
    for number in range(2, size + 1):
        cluster.add_cluster_node(f"pve{number}", f"{NET}.{number}", root_password=PASSWORD.reveal())
    with cluster.edit() as state:
        state.timings.auth_delay = 0
        state.tokens[TOKEN.name] = Token(secret=TOKEN.secret.reveal(), privs={"/": list(privileges)})
    with trio.fail_after(TIMEOUT):
        async with trio.open_nursery() as nursery:
            for number in range(1, size + 1):
                await nursery.start(serve_api, cluster, f"pve{number}")
            yield cluster
            nursery.cancel_scope.cancel(reason="the test is over")


def proxmox_section(cluster: Cluster) -> ProxmoxSection:
    """The configuration that names `pve1`."""
    return ProxmoxSection(
        existing_node=ip_address(f"{NET}.1"),
        join_fingerprint=cluster.fingerprint("pve1"),
        api_port=cluster.read().api_port,
    )
