"""Makes the members of the cluster ready hosts, with what they report about themselves. Changes no member."""

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from urllib.parse import quote

import trio
from attrs import evolve, field, frozen

from provd.admin.settings.settings import Settings
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.hardware import Disk, Hardware, Link
from provd.domain.baremetal.identity import Identity, Match, compare
from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.errors import ClusterFailed, Conflict, Invalid, OutsideFailed, Refused
from provd.domain.hosts import Host, HostOptions, Mac, parse_hostname
from provd.domain.lifecycle import Fact, State
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.profile import Repositories
from provd.host_os.profile.current_settings import read_current_settings
from provd.host_os.restore.nics import read_nics
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.defaults import propose_defaults
from provd.provisioning.hosts.hardware_history import replace_hardware
from provd.provisioning.hosts.register import HostDefinition, HostRegistry
from provd.provisioning.hosts.server_type import awaits_type, choose_server_type, type_for_nodes
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.machine import RUNNING_SYSTEM, Machine
from provd.proxmox.read.management_nic import find_management_nic, read_interfaces
from provd.proxmox.read.node_machines import NodeMachines
from provd.proxmox.read.survey import read_disks, read_online_nodes
from provd.store import hosts, operations
from provd.store.baremetal import identities
from provd.store.cluster import departures, imported_nodes, node_machines
from provd.store.database import Db
from provd.store.host_changes import Change, Fleet

READ_SECONDS = 45.0
"""For each member."""
AT_ONCE = 4


@frozen(kw_only=True)
class Found:
    """What a running member reports."""

    node: Node
    mac: Mac
    """Of its management card."""
    hardware: Hardware
    machine: Identity | None
    """None without SSH, like the rest."""
    layout: Layout | None
    repositories: Repositories | None


@frozen(kw_only=True, eq=False)
class NodeImporter:
    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    machines: NodeMachines
    server_types: ServerTypes
    registry: HostRegistry
    fleet: Fleet
    settings: Settings
    skipped: dict[str, str] = field(init=False, factory=dict)
    """Why the last attempt has not imported a member."""
    _lock: trio.Lock = field(init=False, factory=trio.Lock)

    async def follow(self, cluster: Cluster) -> None:
        """After each check of the cluster. Those of a cluster that is not connected wait for `run`."""
        unread = await self.machines.learn(cluster)
        if self.access.created is not None:
            await self._import(
                cluster, unread, None, "provd", leave_out=self.fleet.store.read(imported_nodes.names)
            )

    async def run(self, server_type: str | None, by: str) -> Mapping[str, str]:
        """Import all members. Returns why some were skipped. Raises `Conflict` and `ClusterFailed`."""
        if not self.access.exists:
            raise Conflict("provd has no cluster: connect one first")
        if server_type:
            choose_server_type(self.server_types, server_type)
        cluster = await self.admin.cluster(None)
        return await self._import(
            cluster, await self.machines.learn(cluster), server_type, by, leave_out=set()
        )

    async def _import(
        self,
        cluster: Cluster,
        unread: Mapping[str, str],
        server_type: str | None,
        by: str,
        leave_out: set[str],
    ) -> Mapping[str, str]:
        found: dict[str, Found] = {}
        skipped: dict[str, str] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read(node: Node) -> None:
            try:
                async with limit:
                    with trio.fail_after(READ_SECONDS):
                        found[node.name] = await self._read(node, unread)
            except (OutsideFailed, trio.TooSlowError) as exc:
                skipped[node.name] = str(exc) or f"no response within {READ_SECONDS:.0f} s"

        async with self._lock:
            if server_type:
                await self.fleet.change(partial(self._give_type, server_type=server_type, by=by))
            async with trio.open_nursery() as nursery:
                for node in cluster.nodes:
                    is_missing = self.fleet.store.read(partial(_is_missing, name=node.name))
                    if is_missing and node.name.lower() not in leave_out:
                        nursery.start_soon(read, node)
            for name, one in sorted(found.items()):
                try:
                    if not server_type and name.lower() not in self.fleet.store.read(hosts.hostnames):
                        server_type = await type_for_nodes(self.server_types, self.settings)
                    await self.fleet.change(partial(self._save, found=one, server_type=server_type, by=by))
                    await propose_defaults(self.settings, one.layout, one.repositories, by)
                except Refused as exc:
                    skipped[name] = str(exc)
                    if isinstance(exc, Invalid) and exc.field == "server_type":
                        skipped[name] += ". Run `provd cluster import --type KEY`"
            await self._remember_hosted(cluster)
        self.skipped.clear()
        self.skipped.update(skipped)
        return skipped

    def _give_type(self, change: Change, *, server_type: str, by: str) -> None:
        has_raid = bool(self.server_types.current[server_type].disks)
        for host in hosts.everyone(change.db):
            if awaits_type(change.db, self.server_types, host):
                if has_raid and len(host.options.disks or ()) == 1:
                    hosts.set_options(change.db, host.id, evolve(host.options, disks=None))
                now = hosts.get(change.db, host.id)
                wanted = HostDefinition(mac=now.mac, server_type=server_type, options=now.options)
                self.registry.update(change, now, wanted, by)

    async def _remember_hosted(self, cluster: Cluster) -> None:
        def hosted(db: Db) -> set[str]:
            ready = {one.hostname for one in hosts.everyone(db) if one.state is not State.REGISTERED}
            return {node.name.lower() for node in cluster.nodes} & (imported_nodes.names(db) | ready)

        if cluster.quorate and self.fleet.store.read(lambda db: hosted(db) != imported_nodes.names(db)):
            await self.fleet.store.write(lambda db: imported_nodes.replace_all(db, hosted(db)))

    async def _read(self, node: Node, unread: Mapping[str, str]) -> Found:
        """Raises `OutsideFailed`."""
        known = next(
            (one for one in self.fleet.store.read(node_machines.current) if one.is_called(node.name)), None
        )
        if not node.online:
            raise ClusterFailed("it is offline")
        if known is None or not known.machine.links:
            raise ClusterFailed(f"its network cards are unknown: {unread.get(node.name, 'it is changing')}")
        member, running = await self.connection.member(), await self.admin.machine_of(node.name)
        if running is None and self.admin.key is not None:
            raise ClusterFailed("provd could not log in with its SSH key")
        if running is not None and not running.identity.links:
            running = None
        if running is not None and running.unread:
            raise ClusterFailed(f"provd could not read its disks: {running.unread}")
        links = running.identity.links if running is not None else known.machine.links
        registered = self.fleet.store.read(lambda db: hosts.find_by_mac(db, [one.mac for one in links]))
        card = (
            registered[0]
            if registered
            else find_management_nic(await read_interfaces(member, node.name), links, str(node.address))
        )
        if card is None:
            raise ClusterFailed(
                "its management network card is unclear: register it by the MAC address of that card"
            )
        repositories = None
        if running is not None:
            async with self.admin.open_node(node.name) as session:
                # A hardware report has the names of a new installation.
                links = tuple(Link(one.new_name or one.name, one.mac) for one in await read_nics(session.run))
                with suppress(OutsideFailed):
                    profile = (await read_current_settings(session.run, HostOptions())).options.profile
                    repositories = profile.repositories if profile is not None else None
        memory = {row.node: row.maxmem >> 20 for row in await read_online_nodes(member)}
        return Found(
            node=node,
            mac=card.mac,
            hardware=Hardware(
                identity="",
                product=running.identity.product if running is not None else "",
                installer=_release(await member.get(f"/nodes/{quote(node.name, safe='')}/version")),
                links=links,
                disks=_disks(running) if running is not None else await read_disks(member, node.name),
                memory_mib=memory.get(node.name) or None,
            ),
            machine=running.identity if running is not None else None,
            layout=running.layout if running is not None else None,
            repositories=repositories,
        )

    def _save(self, change: Change, *, found: Found, server_type: str | None, by: str) -> None:
        """Raises `Refused`."""
        db, name = change.db, parse_hostname(found.node.name)
        if not _is_missing(db, name) or not any(one.is_called(name) for one in node_machines.current(db)):
            return
        if name in hosts.hostnames(db):
            host = hosts.named(db, name)
            known = identities.get(db, host.id).known
            is_other = found.machine is not None and compare(known, found.machine) is Match.OTHER
            if is_other or all(link.mac != host.mac for link in found.hardware.links):
                raise Conflict(f"the host {name} ({host.mac}) is another machine: rename or remove it")
        else:
            host = self._register(change, found, name, choose_server_type(self.server_types, server_type), by)
        identities.update(db, host.id, lambda known: known.before_rebuild(found.machine))
        hosts.set_layout(db, host.id, found.layout)
        hosts.set_found(db, host.id, found.node.address, found.hardware.memory_mib)
        replace_hardware(change, host.id, found.hardware)
        change.fact(host.id, Fact.IMPORTED, f"{name} is a running node of the cluster, imported by {by}")

    def _register(self, change: Change, found: Found, name: str, server_type: str, by: str) -> Host:
        """A rebuild takes its system disk and its address, whatever the server type has for new machines."""
        wanted = HostDefinition(mac=found.mac, server_type=server_type, hostname=name)
        host = self.registry.add(change, wanted, by, Allocator(change.db))
        system: Sequence[str] = found.layout.disks if found.layout is not None else ()
        has_raid = bool(self.server_types.current[server_type].disks)
        disks = tuple(system) if len(system) == 1 and not has_raid else None
        hosts.set_options(change.db, host.id, evolve(host.options, address=None, disks=disks))
        return host


def _is_missing(db: Db, name: str) -> bool:
    """Whether the member has no host, or one that is only registered. No operation may be changing it."""
    name = name.lower()
    if name in {one.lower() for one in departures.changing(db)}:
        return False
    if name not in hosts.hostnames(db):
        return True
    host = hosts.named(db, name)
    return host.state is State.REGISTERED and operations.active_on(db, host.id) is None


def _disks(running: Machine) -> tuple[Disk, ...]:
    """Without their contents, which change."""
    return tuple(
        evolve(disk, system=RUNNING_SYSTEM in running.contents.get(disk.device, ()))
        for disk in running.identity.disks
    )


def _release(data: object) -> tuple[int, int]:
    """From `/nodes/NAME/version`. Raises `ClusterFailed`."""
    found = re.match(
        r"([0-9]{1,3})\.([0-9]{1,3})", str(data.get("version")) if isinstance(data, dict) else ""
    )
    if found is None:
        raise ClusterFailed("it did not report its release")
    return int(found[1]), int(found[2])
