"""Collects the facts of an installer sheet. It asks no node."""

from collections import Counter
from collections.abc import Sequence
from functools import partial

from attrs import evolve

from provd.cluster.dead_node.disks import disks_of, node_name
from provd.cluster.dead_node.saved_config import open_settings
from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.cluster import Survey
from provd.domain.hosts import Host
from provd.domain.provisioning.layout import Layout
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.diff_versions import machine_of
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore import network
from provd.host_os.restore.address import choose_address
from provd.provisioning.manual_install.releases import Releases
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.provisioning.preflight.first_network import simplest
from provd.store import hosts
from provd.store.baremetal import hardware
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.host_os import config_backup


async def for_host(
    old_system: SystemReader, survey: Survey | None, host: Host, wanted: int | None
) -> SheetFacts:
    """`survey` is the last one. Raises `Invalid` if the host lacks the `wanted` snapshot."""
    if wanted is None and not old_system.store.read(partial(_was_node, host=host)):
        return evolve(await for_new_node(old_system, survey), node=host.hostname, macs=[str(host.mac)])
    snapshot, old, _ = await open_settings(old_system, host, wanted)
    member = survey.cluster.node(host.hostname) if survey and survey.cluster else None
    machine = machine_of(old) if old is not None else None
    facts = SheetFacts(
        node=node_name(host, old),
        is_online=member is not None and member.online,
        has_settings=old is not None,
        release=_release(old, survey),
        layout=(machine.layout if machine is not None else None) or host.layout or Layout(),
        address=choose_address(host, old, snapshot, member).address,
        macs=[str(host.mac)],
        disks=await _disks(old_system, host),
    )
    return facts if old is None else _with_uplink(facts, old, host)


def _with_uplink(facts: SheetFacts, old: Settings, host: Host) -> SheetFacts:
    """Of several ways to the switch, the simplest one counts."""
    way = simplest(network.management_uplinks(old, host.ip))
    tag, lacp = (way[0].tag, way[0].lacp) if way else ("", False)
    names = {one.card for one in way}
    macs = [mac for mac, name in network.cards(old).items() if name in names]
    return evolve(facts, macs=macs, tag=one_line(tag), lacp=lacp)


async def for_new_node(old_system: SystemReader, survey: Survey | None) -> SheetFacts:
    """Like a node with the most common file system. A bond belongs to that node's ports of the switch."""
    nodes = old_system.store.read(lambda db: [one for one in hosts.everyone(db) if _was_node(db, one)])
    if not nodes:
        return SheetFacts(is_new=True, release=_release(None, survey))
    counts = Counter(one.layout.filesystem for one in nodes if one.layout)
    model = max(nodes, key=lambda one: counts[one.layout.filesystem] if one.layout else 0)
    like = await for_host(old_system, survey, model, None)
    layout = evolve(like.layout, raid=None)
    return SheetFacts(is_new=True, release=like.release, layout=layout, address=like.address, tag=like.tag)


def _was_node(db: Db, host: Host) -> bool:
    return node_machines.is_member(db, host) or config_backup.latest(db, host.id) is not None


def _release(old: Settings | None, survey: Survey | None) -> str:
    best = Releases.of(old, survey).best
    return wording.release(best) if best else ""


async def _disks(old_system: SystemReader, host: Host) -> Sequence[Disk]:
    """The newest list counts, whichever settings come back. Only regular snapshots have one."""
    for one in old_system.store.read(lambda db: config_backup.history(db, host.id)):
        if one.is_regular and (disks := disks_of((await open_settings(old_system, host, one.id))[1])):
            return disks
    told = old_system.store.read(lambda db: hardware.get(db, host.id))
    return (told.hardware.disks or ()) if told is not None else ()
