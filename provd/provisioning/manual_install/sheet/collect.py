"""Collects the facts of an installer sheet from stored data. It queries no node."""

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
from provd.host_os.config_backup.browse.diff_versions import machine_of
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network
from provd.host_os.restore.address import choose_address
from provd.provisioning.manual_install.releases import Releases
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.provisioning.preflight.first_network import simplest_uplinks
from provd.store import hosts
from provd.store.baremetal import hardware
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.host_os import config_backup


async def for_host(
    old_system: SystemReader, survey: Survey | None, host: Host, wanted: int | None
) -> SheetFacts:
    """Collect the facts for a host's installer sheet from its configuration backup.

    A host that was never a node gets those of a new node. `survey` is the last survey of the cluster. Raises
    `Invalid` if the host has no backup with the ID `wanted`.
    """
    if wanted is None and not old_system.store.read(partial(_was_node, host=host)):
        return evolve(await for_new_node(old_system, survey), node=host.hostname, macs=[str(host.mac)])
    backup, old, _ = await open_settings(old_system, host, wanted)
    node = survey.cluster.node(host.hostname) if survey and survey.cluster else None
    machine = machine_of(old) if old is not None else None
    facts = SheetFacts(
        node=node_name(host, old),
        is_online=node is not None and node.online,
        has_settings=old is not None,
        release=_release(old, survey),
        layout=(machine.layout if machine is not None else None) or host.layout or Layout(),
        address=choose_address(host, old, backup, node).address,
        macs=[str(host.mac)],
        disks=await _disks(old_system, host),
    )
    return facts if old is None else _with_uplink(facts, old, host)


def _with_uplink(facts: SheetFacts, old: SystemFiles, host: Host) -> SheetFacts:
    """Return the facts with the MAC addresses, VLAN tag and LACP use of the old system's management uplink.

    Of several uplinks, the simplest one counts.
    """
    uplinks = simplest_uplinks(network.management_uplinks(old, host.ip))
    tag, lacp = (uplinks[0].tag, uplinks[0].lacp) if uplinks else ("", False)
    names = {uplink.card for uplink in uplinks}
    macs = [mac for mac, name in network.nic_names(old).items() if name in names]
    return evolve(facts, macs=macs, tag=one_line(tag), lacp=lacp)


async def for_new_node(old_system: SystemReader, survey: Survey | None) -> SheetFacts:
    """Collect the facts for a new node's installer sheet, modeled on a node with the most common file system.

    That node's bond is not copied, because it belongs to its ports on the switch.
    """
    nodes = old_system.store.read(lambda db: [host for host in hosts.everyone(db) if _was_node(db, host)])
    if not nodes:
        return SheetFacts(is_new=True, release=_release(None, survey))
    counts = Counter(node.layout.filesystem for node in nodes if node.layout)
    model = max(nodes, key=lambda node: counts[node.layout.filesystem] if node.layout else 0)
    like = await for_host(old_system, survey, model, None)
    layout = evolve(like.layout, raid=None)
    return SheetFacts(is_new=True, release=like.release, layout=layout, address=like.address, tag=like.tag)


def _was_node(db: Db, host: Host) -> bool:
    """Whether the host is a node of the cluster, or has a configuration backup from when it was one."""
    return node_machines.is_node(db, host) or config_backup.latest(db, host.id) is not None


def _release(old: SystemFiles | None, survey: Survey | None) -> str:
    """Return the Proxmox VE release to install as text, or an empty text if it is unknown."""
    best = Releases.of(old, survey).best
    return wording.release(best) if best else ""


async def _disks(old_system: SystemReader, host: Host) -> Sequence[Disk]:
    """Return the host's disks from the newest configuration backup that lists any, or its hardware report.

    The newest list counts, whichever backup is restored. Only regular backups have one.
    """
    for backup in old_system.store.read(lambda db: config_backup.history(db, host.id)):
        if backup.is_regular and (disks := disks_of((await open_settings(old_system, host, backup.id))[1])):
            return disks
    reported = old_system.store.read(lambda db: hardware.get(db, host.id))
    return (reported.hardware.disks or ()) if reported is not None else ()
