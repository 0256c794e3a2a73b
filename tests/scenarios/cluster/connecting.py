"""A provd before and after it connects to its cluster."""

from contextlib import asynccontextmanager

import pytest

from deploy.lab.cluster.api.api_node import default_mac
from deploy.lab.cluster.state import Guest
from deploy.lab.homelab import CLUSTER_IP
from deploy.lab.machine.packages import KERNEL, offer_updates
from package.web.page_lab import host_in
from provd.config.provisioning import load_config
from provd.domain.lifecycle import State
from provd.wiring import open_parts
from support.daemon.world import open_world


@asynccontextmanager
async def connected(directory, size):
    """Each node is a host with a guest on a local disk, and needs a restart. provd has a token and a key."""
    async with open_world(directory, nodes=size, trusted=True) as world:
        world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
        world.proxy.open.set()  # No daemon runs, so a trial download fails at once.
        with world.cluster.edit() as state:
            state.storages[0].content += ",images"
            for vmid, name in enumerate(world.nodes, 101):
                disk = f"local:{vmid}/vm-{vmid}-disk-0.qcow2,size=1G"
                state.guests.append(Guest(vmid=vmid, node=name, config={"scsi0": disk}))
        async with open_parts(load_config(world.lab.configuration, {}), {}) as parts:
            for number, node in enumerate(world.nodes.values(), 1):
                offer_updates(node.root, KERNEL)
                await host_in(parts, State.READY, node.name, number, "nuc", default_mac(number))
            await parts.proxmox.connection.survey()
            yield parts


CONNECTION = "/api/cluster/connection"


def forget_cluster(document):
    del document["proxmox"]["existing_node"], document["proxmox"]["join_fingerprint"]
    del document["credentials"]["cluster_password_file"]


@pytest.fixture
async def unconnected(world):
    """Its configuration has neither a cluster nor server types."""
    world.configure(forget_cluster)
    (world.lab.directory / "server-types.yaml").unlink()
    await world.start()
    return world


async def connect(world, expect=201, **more):
    body = {
        "address": CLUSTER_IP,
        "fingerprint": world.cluster.fingerprint("pve1"),
        "password": world.password,
    }
    return await world.call("POST", CONNECTION, body | more, expect=expect)


def access_in(world):
    state = world.cluster.read()
    return sorted(state.users), sorted(state.tokens), world.cluster.authorized_keys()


async def hosts_of(world):
    return {host["hostname"]: host for host in (await world.call("GET", "/api/hosts"))["hosts"]}
