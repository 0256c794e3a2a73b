"""What can break. Each fault lasts for a block, and says what the owner has to learn."""

from contextlib import asynccontextmanager
from functools import partial

from deploy.lab.machine.packages import OFFER, lose_subscription
from provd.admin.self_backup.nodes import DIRECTORY
from provd.monitoring.health import pools
from provd.provisioning.rebuild.steps.restore import COMPARE
from provd.proxmox.read.node.machine import describe_command
from provd.store import unfinished_steps
from provd.store.host_os import config_backup
from scenarios.year.oracle import COPIES, NODE, POOLS, SETTINGS, UPDATES, Gap

COMMANDS = {
    SETTINGS: describe_command(),
    UPDATES: "dist-upgrade",
    COPIES: f" provd {DIRECTORY} ",
    POOLS: pools.COMMAND,
}
"""A part of a command that each duty needs."""


@asynccontextmanager
async def troubled_job(job, how, home, node):
    node.troubles[COMMANDS[job]] = how
    yield Gap(job, node.name)
    node.troubles.clear()


@asynccontextmanager
async def dead_node(home, node):
    await node.switch(on=False)
    yield Gap(NODE, node.name)
    await node.switch(on=True)


@asynccontextmanager
async def failing_repository(home, node):
    lose_subscription(node.root)
    yield Gap(UPDATES, node.name)
    (node.root / OFFER / "failure").unlink()


@asynccontextmanager
async def unfinished_step(home, node):
    """As a rebuild leaves it. That is no reason to skip a duty, so there is no gap."""
    host_id = home.host_ids[node.name]

    def leave(change):
        unfinished_steps.put(change.db, host_id, COMPARE.name, "a restored file differs")
        config_backup.pin(change.db, host_id, config_backup.latest(change.db, host_id).id)

    await home.parts.app_state.change(leave)
    yield None
    await home.call("DELETE", f"/api/hosts/{host_id}/leftovers/{COMPARE.name}")


@asynccontextmanager
async def hanging_nas(home):
    home.nas.hangs = True
    yield Gap(COPIES, str(home.nas.mount_point))
    home.nas.hangs = False
    home.nas.release()


@asynccontextmanager
async def unmounted_nas(home):
    home.nas.mount_point.unlink()
    home.nas.mount_point.mkdir()
    yield Gap(COPIES, str(home.nas.mount_point))
    home.nas.mount_point.rmdir()
    home.nas.mount_point.symlink_to(home.nas.disk)


@asynccontextmanager
async def working_nas(home):
    yield None


OF_NODES = {fault.__name__: fault for fault in (unfinished_step, dead_node, failing_repository)} | {
    f"{job}_{how}": partial(troubled_job, job, how) for job in COMMANDS for how in ("hangs", "fails")
}
OF_THE_NAS = (hanging_nas, unmounted_nas, working_nas)
