"""Gives a new node the repository of the others, and names what is still different after its join."""

import trio

from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.provisioning.profile import Repositories
from provd.domain.steps import Idle
from provd.domain.text.wording import listed
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.steps import free_repository_step
from provd.host_os.scripts import SOURCES, run_script
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.preflight.address_conflicts import known_conflict
from provd.provisioning.preflight.other_nodes import OtherNodesReader
from provd.provisioning.rebuild.options import if_announced
from provd.provisioning.rebuild.steps.clock import difference_from_cluster
from provd.proxmox.read.node.settings import read_own_settings
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading
from provd.store.guests import found_guests

# Only a system that the owner has installed can have one.
_SUBSCRIPTION_KEY = "pvesubscription get | grep -o '^key:' || true"
_TAKE_OVER = SOURCES + "active | grep -o pve-no-subscription || true"


async def _take_repository(context: Context) -> str:
    """Switch the host to the no-subscription repository, unless the owner has made another choice.

    Raises `Incomplete`, because the node works without it.
    """
    profile = context.services[HostProfiles].of(context.host)
    if profile.repositories or profile.subscription_key:
        return Idle("its profile decides")
    step = free_repository_step()
    try:
        with trio.fail_after(step.seconds):
            if await run_script(context.run, _SUBSCRIPTION_KEY):
                return "it has a subscription key"
            if not await run_script(context.run, _TAKE_OVER, Repositories.NO_SUBSCRIPTION):
                return "it keeps the test repository"
    except (ProfileFailed, trio.TooSlowError) as exc:
        why = str(exc) or "it took too long"
        message = f"could not give {context.node} the repository no-subscription: {why}. {step.advice}"
        raise context.incomplete(Event.PROFILE_FAILED, message) from exc
    message = f"{context.node} has the repository no-subscription, like the other nodes"
    await context.report(Event.PROFILE_APPLIED, message)
    return "no-subscription"


async def _differences(context: Context) -> list[str]:
    """Return a sentence with its advice for each setting that the node lacks. Raises `ClusterFailed`."""
    admin = context.services.admin
    reader = context.services[OtherNodesReader]
    name = context.node
    cluster = await admin.cluster(context.password, avoid=context.avoided_node)
    if not (nodes := cluster.without_node(name).nodes):
        return []
    # The other nodes need a minute until they pass requests on to a new one.
    own = await read_own_settings(context.run, name)
    guests = await admin.guests(context.password, avoid=name)
    configs = await reader.guest_configs(name, guests, context.password)
    others = await reader.read(name, nodes, guests, configs, context.password)
    differences = others.differences(name, own, context.services[HostProfiles].of(context.host).repositories)
    found = [f"{difference.message} {difference.later}" for difference in differences]
    found += await difference_from_cluster(context)
    # An offline node has an alert of its own.
    is_complete = others.settings and others.unread.keys() <= {node.name for node in nodes if not node.online}
    return found if is_complete else [*found, others.gap(name)]


def _shared_with_others(context: Context) -> list[str]:
    """Return a sentence for the guests that the node has inherited, and for an address that is taken."""
    host = context.host
    sentences = []
    found = context.store.read(lambda db: found_guests.of(db, host.id))
    if found is not None and found.inherited:
        sentences.append(
            f"{context.node} has inherited {listed(found.inherited, 20)} from an earlier node. Check them "
            "before it reboots, because that starts those with `onboot`."
        )
    address = host.ip
    conflict = address and context.store.read(lambda db: known_conflict(db, host, address, [host.mac]))
    if conflict and conflict.is_certain:
        sentences.append(
            f"{context.node} has {address}, which is also the address of {conflict.who}. "
            "Give one of them another address."
        )
    elif conflict:
        sentences.append(
            f"{context.node} has {address}, which {conflict.who} may have too. "
            "If so, and they are in the same network, give one of them another address."
        )
    return sentences


async def _compare(context: Context) -> str:
    """Compare the new node with the others, and return a warning with the differences."""
    try:
        with reading(context.node, "its settings", silence=RETRY_LOGIN_SECONDS):
            sentences = await _differences(context)
    except (ClusterFailed, SshFailed) as exc:
        sentences = [f"provd could not compare {context.node} with the other nodes: {exc}."]
    sentences += _shared_with_others(context)
    for sentence in sentences:
        await context.report(Event.HOST_DIFFERS, sentence, Level.WARNING)
    return " ".join(sentences)


TAKE_REPOSITORY = Step(
    name="take_repository",
    title="Use the repository of the other nodes",
    do=_take_repository,
    when=if_announced("take_repository", lambda options: options.takes_repository),
)
COMPARE_NODES = Step(
    name="compare_nodes",
    title="Compare with the other nodes",
    do=_compare,
    when=if_announced("compare_nodes", lambda options: options.compares_nodes),
    keeps_login=True,
    warns=True,
)
