"""Adds a new machine: inspects it, then installs exactly what an operator has seen."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Annotated

import trio
from attrs import evolve, frozen

from provd.baremetal.installer.plan import Draft, draft_plan, make_plan
from provd.baremetal.installer.type_problems import problems_in_words, where_to_correct
from provd.config.provisioning import Config
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.baremetal.inspection import Inspection
from provd.domain.checks import Check, Result, impossible
from provd.domain.cluster.cluster import parse_cluster_name
from provd.domain.cluster.untested import Untested
from provd.domain.disks.names import SYSTEM_DISK
from provd.domain.errors import Conflict, Invalid, NotFound, ProvdError
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import Host, HostId, HostOptions, Mac, OperationId, StaticAddress, parse_hostname
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation, Outcome
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.install_plan import InstallPlan, parse_filesystem, parse_raid
from provd.domain.provisioning.root_system import RootSystem
from provd.domain.text.printable import AnyText, Prose
from provd.domain.versions import check_version
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.operations.runner import Operations
from provd.provisioning.add.create_cluster import ClusterCreator, ClusterRequest
from provd.provisioning.add.install_choices import (
    layouts_to_follow,
    options_with_root_system,
    with_sources_of,
)
from provd.provisioning.add.network_proposal import NetworkProposal, propose_network
from provd.provisioning.hosts.host_check import host_version, name_taken
from provd.provisioning.hosts.register import HostDefinition, HostRegistry
from provd.provisioning.hosts.server_type import choose_server_type
from provd.provisioning.needs_live_system import LiveImages, without_inspection
from provd.provisioning.preflight.checks.joining.membership import other_node
from provd.provisioning.preflight.checks.networking.traffic import asks_for_network
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.rebuild.start import RebuildRequest, RebuildStarter
from provd.proxmox.access import ClusterAccess
from provd.store import hosts, operations
from provd.store.baremetal import identities, inspections
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.host_changes import AppState, Change

WRITE_SECONDS = 20.0


@frozen(kw_only=True)
class InstallRequest:
    inspection: OperationId
    """The inspection that has shown the machine and its disks."""
    hostname: Annotated[str, parse_hostname]
    disks: tuple[str, ...]
    """The keys of the disks to erase and install on."""
    filesystem: Annotated[str, parse_filesystem] | None = None
    """Default: the configured one, not the proposed one."""
    raid: Annotated[str, parse_raid] | None = None
    """`raid1` is a mirror. One disk needs none."""
    address: StaticAddress | None = None
    """Default: the host's own, such as one from its server type. Without one, as with `dhcp`."""
    dhcp: bool = False
    """Without `address`: the installer keeps its DHCP lease."""
    new_cluster: str | None = None
    """The name of a cluster that the host creates, if provd has none."""
    subscription: bool = False
    """The new cluster keeps the enterprise repository. Otherwise its nodes get no-subscription."""
    force: str | None = None
    """The new name, typed to continue although a check blocks the rebuild. Not for a new cluster."""
    force_only: tuple[str, ...] = ()
    """As for a rebuild."""
    accept_untested: tuple[Untested, ...] = ()
    """Your consent to the parts that were not tested on real systems, as for a rebuild."""
    network_like: str = ""
    """The node whose network the host gets in its profile, as a dry run has proposed in `network`."""
    pool_disks: tuple[str, ...] = ()
    """Your consent to data pools on these blank disks, as a dry run has listed them."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""

    @property
    def as_rebuild(self) -> RebuildRequest:
        """The request that installs the host once it has its name and options."""
        return RebuildRequest(
            force=self.force,
            force_only=self.force_only,
            disks=self.disks,
            accept_untested=self.accept_untested,
            pool_disks=self.pool_disks,
            shown_losses=self.shown_losses,
        )


@frozen
class InstallCheck:
    """What an installation would do."""

    report: PreflightReport
    facts: RebuildFacts
    inspection: Inspection
    system: RootSystem
    """The requested one, also if it does not fit the disks."""
    network: NetworkProposal | None
    """What the host lacks to join, or gets with `network_like`."""


@frozen(kw_only=True, eq=False)
class MachineAdder:
    """Inspects a new machine, and installs it as the operator requests."""

    config: Config
    server_types: ServerTypes
    access: ClusterAccess
    app_state: AppState
    registry: HostRegistry
    operations: Operations
    live_images: LiveImages
    rebuilds: RebuildStarter
    creator: ClusterCreator
    systems: SystemReader

    async def inspect_discovered(self, mac: Mac, server_type: str | None, by: str) -> Operation:
        """Register a discovered machine under a free name, and start its inspection.

        Raises `Refused`, and then leaves no host registered.
        """
        if all(sighting.mac != mac for sighting in self.app_state.store.read(hosts.sightings)):
            raise NotFound(f"no machine {mac} was discovered: boot it from the network, or register it")
        seen = [sighting for sighting in self.app_state.store.read(hosts.sightings) if sighting.mac == mac]
        wanted = HostDefinition(mac=mac, server_type=choose_server_type(self.server_types, server_type))
        instead = without_inspection(str(mac), registration=f"--type {wanted.server_type}")
        if self.server_types.current[wanted.server_type].boot_mode is BootChoice.ORIGINAL:
            raise Conflict(
                f"the server type {wanted.server_type} has the boot mode original, which has no live system",
                advice=[instead],
            )
        if problems := problems_in_words(self.config, self.server_types, wanted.server_type):
            raise Conflict(problems, advice=[where_to_correct(self.server_types, wanted.server_type)])
        self.app_state.store.read(lambda db: self.live_images.require_any(db, instead))
        host = await self.registry.register(wanted, by)
        try:
            return await self.inspect(host.id, by)
        except ProvdError:
            with trio.move_on_after(WRITE_SECONDS, shield=True):
                await self.registry.remove(host.id, by)
                await self.app_state.store.write(lambda db: hosts.note_sightings(db, seen))
            raise

    async def inspect(self, host_id: HostId, by: str) -> Operation:
        """Start an inspection, which boots the host into the live system to read its hardware and disks."""
        await self.require_unused(self.app_state.host(host_id))
        return await self.operations.start(host_id, Kind.INSPECTION, by)

    async def require_unused(self, host: Host) -> None:
        """Raise `Conflict` for a machine that may be in use, because a power driver would reset it."""
        lookup = await self.rebuilds.preflight.look_up(host, None)
        if host.state is State.READY or lookup.node(host.hostname) is not None:
            raise Conflict(
                f"{host.hostname} is in use, and an inspection would reboot it. `provd host hardware "
                f"{host.hostname}` shows what provd knows"
            )
        other = other_node(host.hostname, lookup)
        if other is not None and other.result in (Result.BLOCKED, Result.UNKNOWN):
            raise Conflict(other.message, advice=[other.advice])
        if isinstance(lookup.survey, NoAnswer):
            raise Conflict(f"provd cannot check whether {host.hostname} is in the cluster: {lookup.survey}")

    def draft(self, host: Host, inspection: Inspection, *, follows_nodes: bool) -> Draft:
        """Return the plan that provd proposes for the inspected machine.

        Unless it `follows_nodes`, it has the file system that a request without `filesystem` installs.
        """
        server_type = self.server_types.of(host) or _removed_type(host)
        if not (follows_nodes and self.access.joins(host)):
            return draft_plan(self.config, server_type, host, inspection, ())
        others = self.app_state.store.read(lambda db: layouts_to_follow(db, self.config, server_type, host))
        return draft_plan(self.config, server_type, host, inspection, others)

    async def check(self, host_id: HostId, request: InstallRequest) -> InstallCheck:
        """Check the rebuild that `install` would start. It changes nothing. Raises `Refused`.

        A request without disks gets a report that asks for them.
        """
        host = self.app_state.host(host_id)
        inspection = self.app_state.store.read(lambda db: _current_inspection(db, host, request.inspection))
        _check_disks(inspection, request.disks)
        future = evolve(host, hostname=request.hostname, options=self._options(host, request))
        # The first check avoids contacting a node of that name. The second uses the cluster's newest list.
        self.app_state.store.read(lambda db: self._check_values(db, host, request))
        report, facts = await self._check_rebuild(future, request)
        self.app_state.store.read(lambda db: self._check_values(db, host, request))
        network = await self._network_like(facts, request)
        if network is not None:
            future = evolve(future, options=network.given_to(future.options))
            report, facts = await self._check_rebuild(future, request)
        checks = tuple(check for check in report.checks if not _is_answered(check))
        if facts.profile.network is None and any(map(asks_for_network, checks)):
            with suppress(Invalid):  # The check has other advice.
                network = await propose_network(self.systems, facts)
        draft = self.draft(host, inspection, follows_nodes=request.filesystem is not None)
        if not request.disks:
            checks = (impossible("disks", f"{draft.note} Select the disks to erase.".lstrip()),)
        elif isinstance(facts.plan, InstallPlan):
            facts = evolve(facts, plan=with_sources_of(draft.plan, facts.plan))
        system = RootSystem.of(
            draft_plan(self.config, self.server_types.of(host) or _removed_type(host), future).plan
        )
        return InstallCheck(evolve(report, checks=checks), facts, inspection, system, network)

    async def _check_rebuild(
        self, future: Host, request: InstallRequest
    ) -> tuple[PreflightReport, RebuildFacts]:
        if (cluster := _new_cluster(future.id, request)) is None:
            return await self.rebuilds.check(future.id, request.as_rebuild, confirmed=future)
        return (await self.creator.check(cluster, request.as_rebuild, future))[0]

    def _check_values(self, db: Db, host: Host, request: InstallRequest) -> None:
        """Raise `Invalid` for a wrong name or address. A new node cannot have the name of any node.

        The plan checks the selected disks, and asks the cluster for the addresses of its guests.
        """
        if any(node.is_called(request.hostname) for node in node_machines.current(db)):
            raise name_taken(request.hostname)
        rules = evolve(self.registry.check_in(db), guests=InfrastructureGuests())
        rules.check_identity(evolve(host, hostname=request.hostname, options=self._options(host, request)))

    async def _network_like(self, facts: RebuildFacts, request: InstallRequest) -> NetworkProposal | None:
        """Return the network that the request asks for. Raises `Invalid` if the host cannot get it."""
        if not request.network_like:
            return None
        try:
            return await propose_network(self.systems, facts, request.network_like)
        except Invalid as exc:
            raise Invalid(
                f"provd cannot give {request.hostname} the network of {request.network_like[:80]!r}: {exc}. "
                "`provd manual profile` shows how to write one",
                "network_like",
            ) from exc

    def _options(self, host: Host, request: InstallRequest) -> HostOptions:
        """Return the host's options with the address, disks, file system and RAID level of the request."""
        address = request.address or (None if request.dhcp else host.options.address)
        dhcp = address is None and host.options.dhcp
        chosen = evolve(host, options=evolve(host.options, address=address, dhcp=dhcp, disks=request.disks))
        return options_with_root_system(
            self.config, self.server_types.of(host), chosen, request.filesystem, request.raid
        )

    async def install(
        self, host_id: HostId, request: InstallRequest, by: str, if_match: str | None = None
    ) -> Operation:
        """Confirm the inspected machine, apply the request to the host, and start its installation.

        With `new_cluster`, the host creates that cluster. Raises `Refused`, and then the host stays as it
        was.
        """
        cluster = _new_cluster(host_id, request)
        if not request.disks:
            raise Invalid("select the disk to install on", "disks")
        # A rebuild under the name of a node would remove that node, so the list must be current.
        lookup = await self.rebuilds.preflight.look_up(self.app_state.host(host_id), None)
        if lookup.node(request.hostname) is not None:
            raise name_taken(request.hostname)
        network = (await self.check(host_id, request)).network if request.network_like else None

        def prepare(change: Change) -> tuple[Host, HostIdentity]:
            check_version(if_match, host_version(change.db, hosts.get(change.db, host_id)))
            return self._prepare(change, host_id, request, network, by)

        host, identity = await self.app_state.change(prepare)
        try:
            if cluster is None:
                return await self.rebuilds.start(host_id, request.as_rebuild, by)
            started, _ = await self.creator.start(cluster, request.as_rebuild, by)
            return started[0]
        except ProvdError:
            with trio.move_on_after(WRITE_SECONDS, shield=True):
                await self.app_state.change(lambda change: _restore(change, host, identity))
            raise

    def _prepare(
        self,
        change: Change,
        host_id: HostId,
        request: InstallRequest,
        network: NetworkProposal | None,
        by: str,
    ) -> tuple[Host, HostIdentity]:
        """Validate the request, store its name and options, and confirm the inspected machine as the host.

        Returns the host and its identity as they were before, so that the change can be undone.
        """
        db = change.db
        before = hosts.get(db, host_id)
        identity = identities.get(db, host_id)
        inspection = _current_inspection(db, before, request.inspection)
        assert inspection.machine is not None
        _check_disks(inspection, request.disks)
        self._check_values(db, before, request)
        hosts.rename(db, host_id, request.hostname)
        options = self._options(before, request)
        hosts.set_options(db, host_id, network.given_to(options) if network else options)
        if (server_type := self.server_types.of(before)) is not None:
            make_plan(self.config, server_type, hosts.get(db, host_id))
        identities.put(db, host_id, HostIdentity(known=inspection.machine, confirmed=True))
        message = (
            f"{by} confirmed the inspected machine as {request.hostname}: {inspection.machine.described}"
        )
        change.note(NewActivity(event=Event.HOST_MACHINE_CONFIRMED, message=message, host_id=host_id))
        return before, identity


def _new_cluster(host_id: HostId, request: InstallRequest) -> ClusterRequest | None:
    """Return the cluster that the request names, if any. Raises `Invalid`."""
    if request.new_cluster is None:
        if request.subscription:
            raise Invalid(
                "is only for a new cluster: set `repositories` in the profile instead", "subscription"
            )
        return None
    try:
        parse_cluster_name(request.new_cluster)
    except Invalid as exc:
        raise Invalid(str(exc), "new_cluster") from exc
    return ClusterRequest(name=request.new_cluster, hosts=(host_id,), subscription=request.subscription)


def _removed_type(host: Host) -> ServerType:
    """Return a type without settings in place of the host's removed one. A check blocks that host."""
    return ServerType(
        key=host.server_type, display_name=Prose(host.server_type), boot_disk=SYSTEM_DISK, hostname_prefix=""
    )


def _is_answered(check: Check) -> bool:
    """Whether an `InstallRequest` already answers this check of a rebuild, so that it is not shown."""
    return check.name == "identity" or (check.name in ("address", "name") and not check.blocks)


def _current_inspection(db: Db, host: Host, operation_id: OperationId) -> Inspection:
    """Return the result of the inspection `operation_id`.

    Raises `Conflict` if the host is busy, or unless that inspection has succeeded and is the latest knowledge
    about the machine.
    """
    if (busy := operations.busy(db, host)) is not None:
        raise Conflict(busy)
    current = inspections.current(db, host.id)
    if current is None or current[0].id != operation_id or current[0].outcome is not Outcome.DONE:
        raise Conflict(
            f"operation {operation_id} is not the last inspection of {host.hostname}: inspect it again"
        )
    return current[1]


def _check_disks(inspection: Inspection, keys: Sequence[str]) -> None:
    """Raise `Invalid` if a key names a disk that the inspection did not find."""
    known = [inspection.key(disk) for disk in inspection.disks]
    if unknown := [key for key in keys if key not in known]:
        raise Invalid(
            f"the machine has no disk {unknown[0][:80]!r}; it has {', '.join(known) or 'none'}", "disks"
        )


def _restore(change: Change, host: Host, identity: HostIdentity) -> None:
    """Put back the host's earlier name, options and identity after its installation did not start.

    It does nothing if the host has an active operation or was removed.
    """
    if operations.active_on(change.db, host.id) is None and hosts.some(change.db, [host.id]):
        hosts.rename(change.db, host.id, host.hostname)
        hosts.set_options(change.db, host.id, host.options)
        identities.put(change.db, host.id, identity)
        message = f"the installation did not start: {host.hostname} keeps its name and options"
        change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host.id))
