"""Records the requests that a watched cluster gets."""

from contextlib import asynccontextmanager

from package.cluster.monitor_lab import open_lab
from package.proxmox.traffic import counting
from provd.monitoring.health import watch


@asynccontextmanager
async def watched(directory):
    """With `mock_clock`, no time limit passes on a slow machine, so no request is repeated."""
    async with open_lab(directory) as lab:
        nodes = watch.NodeWatch(
            app_state=lab.watch._app_state, connection=lab.connection, admin=None, monitor=lab.watch
        )
        await lab.observe()
        await nodes.observe()
        yield lab, nodes


async def requests_of(work):
    with counting() as traffic:
        await work
    return traffic.requests
