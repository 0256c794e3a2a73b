"""Names what keeps a new system from holding guests: unused space, a missing network, a failing storage."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial

import trio

from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Storage
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.provisioning.local_storage import restriction
from provd.domain.steps import Idle
from provd.domain.text.wording import listed
from provd.host_os.system_disk import read_volume_group, size, unused_space
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.read.cluster import traffic
from provd.proxmox.read.node.machine import describe_command, parse_machine
from provd.proxmox.read.paths import BY_API, read_paths
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading

MOUNT_SECONDS = (2, 8, 20, 30)
"""The pauses between attempts to use a storage that works on the other nodes."""

_ON_OWN_DISKS = ("lvm", "lvmthin", "zfspool")
"""The types of storage that need no time, unless they are shared."""

_FIND_FIRST = (
    "Its disks may still hold data: import or mount what `zpool import`, `vgs` and `lsblk -f` show. "
    "Only if the node has never had it, create it there"
)


async def _get(context: Context, path: str) -> object:
    """Return the current data of an API path of the cluster, or of the new node."""
    api = await context.services.admin.api_reader(context.password) if path in BY_API else None
    return (await read_paths(context.run, [path], api, context.node)).data(path)


async def _own_storages(context: Context) -> Sequence[Storage]:
    if not context.services.access.joins(context.host):
        return []
    storages = await context.services.admin.storages(context.password)
    return [storage for storage in storages if storage.is_on(context.node) and not storage.disabled]


async def _disk(context: Context) -> list[str]:
    """Log the sizes on the system disk, and return a sentence if much of it is unused."""
    machine = parse_machine(await context.run(describe_command()))
    if machine.layout is None:
        raise ProfileFailed(machine.unread or "it found no system disk")
    free = 0.0
    if (lvm := machine.layout.lvm).maxroot:
        free = (await read_volume_group(context.run)).free
        volumes = {"root": lvm.maxroot, "swap": lvm.swapsize, "the thin pool": lvm.maxvz}
        sizes = listed([f"{size(gib)} for {name}" for name, gib in volumes.items() if gib])
        await context.report(Event.PROFILE_APPLIED, Idle(f"the system disk of {context.node} has {sizes}"))
    if not any(unused_space(context.node, machine, free, ())):  # The usual case needs no request.
        return []
    return list(unused_space(context.node, machine, free, await _own_storages(context)))


async def _networks(context: Context) -> list[str]:
    """Return a sentence for each network of the datacenter's options in which the node is not reachable."""
    networks = await traffic.read_traffic_networks(partial(_get, context))
    addresses = await traffic.read_addresses(context.run) if networks else set()
    return [
        f"{context.node} has {problem}. Give it one address there: in Proxmox VE, select the node, then "
        "System → Network. If its profile has a `network`, add it there too."
        for network in networks
        if (problem := network.problem(addresses))
    ]


async def _storages(context: Context) -> list[str]:
    """Return a sentence for each storage that works on other nodes, but not on this one."""
    node = context.node
    get = partial(_get, context)
    for pause in (0, *MOUNT_SECONDS):
        await trio.sleep(pause)
        inactive = await traffic.read_inactive_storages(get, node)
        users = await traffic.read_storage_users(get) if inactive else {}
        failing = {state.storage: state for state in inactive if users.get(state.storage, set()) - {node}}
        if not any(state.shared or state.type not in _ON_OWN_DISKS for state in failing.values()):
            break
    if not failing:
        return []
    nodes = [other.name for other in (await context.services.admin.cluster(context.password)).nodes]
    sentences = []
    for storage in (storage for storage in await _own_storages(context) if storage.id in failing):
        remedy = "Let its server accept this node" if failing[storage.id].shared else _FIND_FIRST
        others = listed(sorted(users[storage.id] - {node}))
        sentences.append(
            f"The storage {storage.id} works on {others}, but is inactive on {node}, so guests and jobs that "
            f"need it cannot run there. `pvesm status` on {node} shows why. {remedy}, or take it away from "
            f"{node}: `{restriction(storage, node, nodes).command}`."
        )
    return sentences


async def _check(context: Context) -> str:
    """Check the new system, and return a warning with what is wrong or could not be read."""
    subjects: dict[str, Callable[[Context], Awaitable[list[str]]]] = {"system disk": _disk}
    if context.services.access.joins(context.host):
        subjects |= {"networks": _networks, "storages": _storages}
    sentences = []
    for subject, check in subjects.items():
        try:
            with reading(context.node, f"its {subject}", silence=RETRY_LOGIN_SECONDS):
                sentences += await check(context)
        except (ClusterFailed, ProfileFailed, SshFailed) as exc:
            sentences.append(f"provd could not check the {subject} of {context.node}: {exc}.")
    for sentence in sentences:
        await context.report(Event.HOST_DIFFERS, sentence, Level.WARNING)
    return " ".join(sentences)


CHECK_READINESS = Step(
    name="check_readiness",
    title="Check its disk, networks and storages",
    do=_check,
    keeps_login=True,
    warns=True,
)
