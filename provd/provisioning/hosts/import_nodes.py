"""Imports the cluster's nodes as ready hosts, with what they report about themselves. It changes no node."""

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
from provd.domain.hosts import Host, HostOptions, Mac, MachineNeeds, parse_hostname
from provd.domain.lifecycle import Fact, State
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.declared_options import declare, without_system
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.profile import Repositories
from provd.host_os.profile.current_settings import read_current_settings
from provd.host_os.restore.nics import read_nics
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.defaults import propose_defaults
from provd.provisioning.hosts.hardware_history import replace_hardware
from provd.provisioning.hosts.register import HostDefinition, HostRegistry
from provd.provisioning.hosts.server_type import awaits_type, choose_server_type, type_for_nodes
from provd.proxmox import read_limit
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.survey import read_disks, read_online_nodes
from provd.proxmox.read.node.machine import RUNNING_SYSTEM, Machine
from provd.proxmox.read.node.management_nic import find_management_nic, read_interfaces
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.store import hosts, operations
from provd.store.baremetal import identities
from provd.store.cluster import departures, imported_nodes, node_machines
from provd.store.database import Db
from provd.store.host_changes import AppState, Change

AT_ONCE = 4


@frozen(kw_only=True)
class ImportedNode:
    """What provd has read from a running node in order to import it."""

    node: Node
    mac: Mac
    """The MAC address of its management NIC."""
    hardware: Hardware
    machine: Identity | None
    """The machine's identity. It is None without SSH access, like the fields below."""
    layout: Layout | None
    repositories: Repositories | None
    kernel_arguments: Sequence[str] | None = None


@frozen(kw_only=True, eq=False)
class NodeImporter:
    """Registers the nodes of the cluster as hosts."""

    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    machines: NodeMachines
    server_types: ServerTypes
    registry: HostRegistry
    app_state: AppState
    settings: Settings
    skipped: dict[str, str] = field(init=False, factory=dict)
    """Why the last attempt did not import a node, by node name."""
    _lock: trio.Lock = field(init=False, factory=trio.Lock)

    async def follow(self, cluster: Cluster) -> None:
        """Update the nodes' stored identities after a cluster check, and import the nodes that are new.

        It imports only if provd has created or connected the cluster. Otherwise the nodes wait for `run`.
        """
        unread = await self.machines.learn(cluster)
        if self.access.created is not None:
            await self._import(
                cluster, unread, None, "provd", leave_out=self.app_state.store.read(imported_nodes.names)
            )

    async def run(self, server_type: str | None, by: str) -> Mapping[str, str]:
        """Import all nodes that have no ready host, and return the reason for each one that was skipped.

        Raises `Conflict` and `ClusterFailed`.
        """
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
        """Read the nodes to import in parallel, save them as hosts, and return why any were skipped.

        `unread` says why the NICs of a node are unknown. The nodes in `leave_out` are ignored. A given
        `server_type` also goes to the hosts that still have the placeholder type.
        """
        readings: dict[str, ImportedNode] = {}
        skipped: dict[str, str] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read(node: Node) -> None:
            """Read one node within the time limit, or record why it is skipped."""
            try:
                async with limit:
                    with read_limit.reading(node.name, "its hardware and settings"):
                        readings[node.name] = await self._read(node, unread)
            except OutsideFailed as exc:
                skipped[node.name] = str(exc)

        async with self._lock:
            if server_type:
                await self.app_state.change(
                    partial(self._replace_placeholder_type, server_type=server_type, by=by)
                )
            async with trio.open_nursery() as nursery:
                for node in cluster.nodes:
                    is_missing = self.app_state.store.read(partial(_is_missing, name=node.name))
                    if is_missing and node.name.lower() not in leave_out:
                        nursery.start_soon(read, node)
            for name, reading in sorted(readings.items()):
                try:
                    key = server_type
                    if not key and name.lower() not in self.app_state.store.read(hosts.hostnames):
                        key = await type_for_nodes(
                            self.server_types, self.settings, reading.hardware.links, reading.mac
                        )
                    await self.app_state.change(partial(self._save, found=reading, server_type=key, by=by))
                    await propose_defaults(self.settings, reading.layout, reading.repositories, by)
                except Refused as exc:
                    skipped[name] = str(exc)
                    if isinstance(exc, Invalid) and exc.field == "server_type":
                        skipped[name] += ". Run `provd cluster import --type KEY`"
            await self._remember_imported(cluster)
        self.skipped.clear()
        self.skipped.update(skipped)
        return skipped

    def _replace_placeholder_type(self, change: Change, *, server_type: str, by: str) -> None:
        """Give `server_type` to each imported host that still has the placeholder type and was never used.

        If the type names disks, they replace a single system disk that provd has found.
        """
        has_raid = self.server_types.current[server_type].has_raid
        for host in hosts.everyone(change.db):
            if awaits_type(change.db, self.server_types, host):
                is_found = (
                    not host.declared.disks or (host.layout and host.layout.disks) == host.declared.disks
                )
                if has_raid and is_found and len(host.options.disks or ()) == 1:
                    hosts.save_declared(change.db, without_system(declare(host, {"disks": None})))
                current = hosts.get(change.db, host.id)
                wanted = HostDefinition(mac=host.mac, server_type=server_type, options=current.declared)
                self.registry.update(change, current, wanted, by, Allocator(change.db))

    async def _remember_imported(self, cluster: Cluster) -> None:
        """Store which current nodes have or had a host, so that a removed host is not imported automatically.

        It stores nothing while the cluster has no quorum.
        """

        def hosted(db: Db) -> set[str]:
            """Return the nodes that were imported before, or whose host is past the state `registered`."""
            ready = {host.hostname for host in hosts.everyone(db) if host.state is not State.REGISTERED}
            return {node.name.lower() for node in cluster.nodes} & (imported_nodes.names(db) | ready)

        if cluster.quorate and self.app_state.store.read(lambda db: hosted(db) != imported_nodes.names(db)):
            await self.app_state.store.write(lambda db: imported_nodes.replace_all(db, hosted(db)))

    async def _read(self, node: Node, unread: Mapping[str, str]) -> ImportedNode:
        """Read a node's management NIC, hardware and release, and over SSH its layout and repositories.

        Raises `OutsideFailed` if it is offline or cannot be read.
        """
        known = next(
            (
                machine
                for machine in self.app_state.store.read(node_machines.current)
                if machine.is_called(node.name)
            ),
            None,
        )
        if not node.online:
            raise ClusterFailed("it is offline")
        if known is None or not known.machine.links:
            raise ClusterFailed(f"its network cards are unknown: {unread.get(node.name, 'it is changing')}")
        client = await self.connection.api_client()
        running = await self.admin.machine_of(node.name)
        if running is None and self.admin.key is not None:
            raise ClusterFailed("provd could not log in with its SSH key")
        if running is not None and not running.identity.links:
            running = None
        if running is not None and running.unread:
            raise ClusterFailed(f"provd could not read its disks: {running.unread}")
        links = running.identity.links if running is not None else known.machine.links
        registered = self.app_state.store.read(lambda db: hosts.find_by_mac(db, [link.mac for link in links]))
        management = (
            registered[0]
            if registered
            else find_management_nic(await read_interfaces(client, node.name), links, str(node.address))
        )
        if management is None:
            raise ClusterFailed(
                "its management network card is unclear: register it by the MAC address of that card"
            )
        profile = None
        if running is not None:
            volatile = {link.mac for link in links if link.is_volatile}
            async with self.admin.open_node(node.name) as session:
                # A hardware report has the names of a new installation.
                links = tuple(
                    Link(nic.new_name or nic.name, nic.mac, nic.mac in volatile)
                    for nic in await read_nics(session.run)
                )
                with suppress(OutsideFailed):
                    profile = (await read_current_settings(session.run, HostOptions())).options.profile
        memory = {row.node: row.maxmem >> 20 for row in await read_online_nodes(client)}
        return ImportedNode(
            node=node,
            mac=management.mac,
            hardware=Hardware(
                identity="",
                product=running.identity.product if running is not None else "",
                installer=_release(await client.get(f"/nodes/{quote(node.name, safe='')}/version")),
                links=links,
                disks=_disks(running) if running is not None else await read_disks(client, node.name),
                memory_mib=memory.get(node.name) or None,
                gpus=running.gpus if running is not None else None,
            ),
            machine=running.identity if running is not None else None,
            layout=running.layout if running is not None else None,
            repositories=profile.repositories if profile is not None else None,
            kernel_arguments=profile.kernel_arguments if profile is not None else None,
        )

    def _save(self, change: Change, *, found: ImportedNode, server_type: str | None, by: str) -> None:
        """Register the node's host if needed, store what was read, and mark the host as ready.

        It does nothing if the node no longer needs importing. Raises `Refused`, for example if a host of that
        name is another machine.
        """
        db = change.db
        name = parse_hostname(found.node.name)
        if not _is_missing(db, name) or not any(node.is_called(name) for node in node_machines.current(db)):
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
        workarounds = kernel_workarounds.for_installer(found.kernel_arguments or ())
        hosts.set_needs(db, host.id, MachineNeeds(kernel_arguments=workarounds))
        hosts.set_found(db, host.id, found.node.address, found.hardware.memory_mib)
        replace_hardware(change, host.id, found.hardware)
        change.fact(host.id, Fact.IMPORTED, f"{name} is a running node of the cluster, imported by {by}")

    def _register(self, change: Change, found: ImportedNode, name: str, server_type: str, by: str) -> Host:
        """Register a host for an imported node, with options that keep its system disk and its address.

        A rebuild then uses those, whatever the server type has for new machines.
        """
        wanted = HostDefinition(mac=found.mac, server_type=server_type, hostname=name)
        host = self.registry.add(change, wanted, by, Allocator(change.db))
        system: Sequence[str] = found.layout.disks if found.layout is not None else ()
        has_raid = self.server_types.current[server_type].has_raid
        disks = tuple(system) if len(system) == 1 and not has_raid else None
        hosts.set_options(change.db, host.id, evolve(host.options, address=None, disks=disks))
        return host


def _is_missing(db: Db, name: str) -> bool:
    """Whether the node needs importing: it has no host, or one that is only registered.

    False while an operation is changing it.
    """
    name = name.lower()
    if name in {node.lower() for node in departures.changing(db)}:
        return False
    if name not in hosts.hostnames(db):
        return True
    host = hosts.named(db, name)
    return host.state is State.REGISTERED and operations.active_on(db, host.id) is None


def _disks(running: Machine) -> tuple[Disk, ...]:
    """Return the machine's disks with the system disks marked.

    Their contents are left out, as they change.
    """
    return tuple(
        evolve(disk, system=RUNNING_SYSTEM in running.contents.get(disk.device, ()))
        for disk in running.identity.disks
    )


def _release(data: object) -> tuple[int, int]:
    """Return the major and minor release from the response of `/nodes/NAME/version`.

    Raises `ClusterFailed`.
    """
    parsed = re.match(
        r"([0-9]{1,3})\.([0-9]{1,3})", str(data.get("version")) if isinstance(data, dict) else ""
    )
    if parsed is None:
        raise ClusterFailed("it did not report its release")
    return int(parsed[1]), int(parsed[2])
