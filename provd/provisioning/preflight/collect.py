"""Collects the facts for a preflight from the database, the configuration and the cluster."""

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import AbstractContextManager, suppress
from functools import partial
from typing import Protocol

import trio
from attrs import evolve, frozen

from provd.baremetal.installer.plan import plan_or_reason
from provd.baremetal.power.control import POWER_SECONDS, PowerControl
from provd.baremetal.protection import Protection
from provd.cluster.ok_to_stop.facts import Credentials
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.cluster.ok_to_stop.unavailable import Away
from provd.config.provisioning import Config, NewMachines
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.boot_loaders import Refusal
from provd.domain.baremetal.power import PowerDriver, PowerFailed
from provd.domain.baremetal.processors import Processor
from provd.domain.cluster.cluster import Guest, Survey
from provd.domain.cluster.recognition import Lookup
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.hosts import Host, HostId
from provd.domain.provisioning.boot_mode import BootChoice, BootMode
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.restore import Restore
from provd.domain.text.secrets import Secret
from provd.host_os.profile.apply import HostProfiles
from provd.provisioning.preflight.address_conflicts import AddressConflicts
from provd.provisioning.preflight.fact_groups import (
    AddressFacts,
    ExternalInstaller,
    HostGuards,
    InstallerFacts,
    OldSystemFacts,
    OtherHost,
    PxeFacts,
    RebuildChoices,
)
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.install_facts import InstallFactsReader
from provd.provisioning.preflight.known_system import known_system
from provd.provisioning.preflight.new_node_facts import NewNodeReader
from provd.provisioning.preflight.node_reader import NodeReader
from provd.provisioning.preflight.other_boot_servers import OtherBootServers
from provd.provisioning.preflight.restore_facts import RestorationReader
from provd.provisioning.preflight.unfinished_systems import UnfinishedSystems
from provd.provisioning.preflight.unknown_systems import UnknownSystems
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import LoginRefused
from provd.proxmox.read.node.machine import Machine
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.proxmox.read_limit import CLUSTER, SEARCH_SECONDS, ReadTimedOut, planning, reading
from provd.store import hosts, images, operations, unfinished_steps
from provd.store.baremetal import boot_consents, hardware, identities
from provd.store.cluster import nodes as stored_nodes
from provd.store.database import Db, Store, now
from provd.store.host_os import data_pools
from provd.store.images import Image


class Ask(Protocol):
    """A function that reads the state of the cluster, with the signature of `ClusterConnection.survey`."""

    def __call__(
        self, password: Secret | None = None, *, avoid: Collection[str] = (), node_details: bool = True
    ) -> Awaitable[Survey]: ...


MachineOf = Callable[[str], Awaitable[Machine | None]]
"""Reads the hardware and disk layout of a node, as `ClusterAdmin.machine_of` does."""

LastGuests = Callable[[str], Sequence[Guest] | None]
"""Returns the guests that a node was last seen with, as `ClusterConnection.last_guests` does."""


@frozen(eq=False)
class Preflight:
    """Collects the `RebuildFacts` about a host from the database, configuration, cluster and its node."""

    _config: Config
    _store: Store
    _server_types: ServerTypes
    _survey: Ask
    _machine_of: MachineOf
    last_guests: LastGuests
    stop_facts_reader: StopFactsReader
    _access: ClusterAccess
    _protection: Protection
    _power: PowerControl
    install_facts: InstallFactsReader
    _restoration: RestorationReader
    _node_machines: NodeMachines
    _reader: NodeReader
    _boot_mode: Callable[[Image | None, BootChoice], BootMode] = lambda image, choice: BootMode.PLAIN
    _is_live_stuck: Callable[[Host, Image], bool] = lambda host, image: False
    _last_refusal: Callable[[Host], Refusal | None] = lambda host: None
    _image_processor: Callable[[Image | None], Processor | None] = lambda image: None
    _unknown_systems: UnknownSystems | None = None
    _unfinished_systems: UnfinishedSystems | None = None
    _refusal: Callable[[], str] = str
    """Returns why provd changes no machine at all, or an empty text."""
    _other_boot_servers: OtherBootServers | None = None
    _address_conflicts: AddressConflicts | None = None
    _new_node: NewNodeReader | None = None
    _announce: Callable[[HostId, str], None] = lambda host_id, message: None
    """Logs which read a plan waits for."""

    def planning(self, host_id: HostId) -> AbstractContextManager[Mapping[str, str]]:
        """Log the long reads of the block, and yield the messages of those that time out, by node."""
        return planning(partial(self._announce, host_id))

    async def collect(
        self,
        host_id: HostId,
        password: Secret | None = None,
        *,
        drain: bool | None = None,
        restart_guests: bool = False,
        final_backup_plan: FinalBackupPlan | None = None,
        keep_entry: bool = False,
        is_move: bool = False,
        is_addition: bool = False,
        new_cluster: str = "",
        disks: tuple[str, ...] = (),
        restore: Restore | None = None,
        keep_root_password: bool | None = None,
        future: Host | None = None,
        reads_offline_node: bool = True,
    ) -> RebuildFacts:
        """Collect all facts that `run_checks` needs to decide whether the host can be rebuilt.

        It queries the cluster, the host's running node, its power driver and the database. If `drain` is
        None, the configuration decides. `new_cluster` is the name of a cluster that is not planned yet.
        `disks` replace the configured ones, and `future` the stored host. Raises `NotFound`.
        """
        with self.planning(host_id) as timeouts:
            search = self._other_boot_servers
            boot_servers = () if search is None or is_move else await search.find()
            self.stop_facts_reader.admin.forget_logins()
            host = future or self._store.read(lambda db: hosts.get(db, host_id))
            before = self._store.read(Away.read)
            lookup = await self.look_up(host, password)
            survey = lookup.survey
            is_still_node = False
            if self._server_types.is_standalone(host):
                is_still_node = lookup.node(host.hostname) is not None or self._access.joins(host)
                survey = None
            # Read the database last, so that none of its facts is older than the cluster's response.
            facts = self._store.read(
                lambda db: self._basic_facts(db, host_id, survey, password, drain, disks, future)
            )
            node = facts.cluster_node
            machine = await self._read_machine(facts, reads_offline_node=reads_offline_node)
            if machine is not None and not facts.is_online:
                facts = evolve(facts, old_system=evolve(facts.old_system, answers_offline=True))
            if machine is not None and machine.layout is not None and machine.identity.has(host.mac):
                current_host = evolve(facts.host, layout=machine.layout)
                facts = evolve(
                    facts,
                    host=current_host,
                    plan=plan_or_reason(self._config, facts.server_type, current_host),
                )
            if node is not None and facts.is_running_node and facts.credentials.ssh_key:
                facts = evolve(
                    facts, old_system=evolve(facts.old_system, risks=await self._reader.risks(node.name))
                )
            elif node is not None and node.online:
                facts = evolve(
                    facts,
                    old_system=evolve(
                        facts.old_system,
                        listed_backups=await self._reader.backups(node.name, password),
                        unsaved=await self._reader.owner_data(node.name, password),
                    ),
                )
            default = self._store.read(lambda db: images.default(db, facts.product))
            planned = self._access.created
            if planned is not None and not planned.exists and self._access.joins(host):
                new_cluster = planned.name
            if self._access.single_node == host.id and isinstance(survey, Survey) and survey.guests == ():
                # A rebuild of the only node needs this consent, which costs nothing without guests.
                final_backup_plan = FinalBackupPlan.asked("", is_allowed=True)
            facts = evolve(
                facts,
                machine=machine.identity if machine is not None else None,
                contents=machine.contents if machine is not None else {},
                lookup=lookup,
                install_facts=await self.install_facts.read(host, facts.cluster, default, password),
                away=before | facts.away,
                old_system=evolve(
                    facts.old_system,
                    disks_unread=machine.unread if machine is not None else "",
                    backups=machine.backups if machine is not None else 0,
                    is_still_node=is_still_node,
                    unknown_system_address=await self._find_unknown_system(facts, lookup),
                ),
                pxe=evolve(facts.pxe, other_boot_servers=boot_servers, power=await self._find_power(host)),
                choices=evolve(
                    facts.choices,
                    restart_guests=restart_guests,
                    final_backup_plan=final_backup_plan,
                    keep_entry=keep_entry,
                    is_move=is_move,
                    is_addition=is_addition,
                    new_cluster=new_cluster,
                ),
            )
            if self._unfinished_systems is not None:
                facts = await self._unfinished_systems.add_to(facts)
            facts = await self.stop_facts_reader.add_to(facts, facts.stop_request)
            facts = await self._restoration.add_to(facts, restore, password, keep_root_password)
            if self._new_node is not None:
                facts = await self._new_node.add_to(facts, password)
            facts = await self._with_address_conflicts(facts)
        return evolve(facts, timeouts=dict(timeouts))

    async def _read_machine(self, facts: RebuildFacts, *, reads_offline_node: bool) -> Machine | None:
        """Read the hardware and disks of the host's node over SSH. None if it is no node, or does not answer.

        A node that is offline counts only if it has the host's MAC address.
        """
        node = facts.cluster_node
        is_disabled = facts.old_system.awaits_old_system
        if node is None or not (node.online or (reads_offline_node and not is_disabled)):
            return None
        machine = await self._machine_of(node.name)
        return machine if node.online or (machine and machine.identity.has(facts.host.mac)) else None

    async def foresee(self, host: Host, survey: Survey | NoAnswer) -> RebuildFacts:
        """Collect the facts for a what-if rebuild of a host that `survey` assumes to be dead.

        Its power control and conflicts over its address are not checked.
        """
        facts = self._store.read(lambda db: self._basic_facts(db, host.id, survey, None, False, (), host))
        image = self._store.read(lambda db: images.default(db, facts.product))
        facts = evolve(
            facts,
            lookup=await self.recognize(host, survey, None),
            install_facts=await self.install_facts.read(host, facts.cluster, image, None),
        )
        return await self._restoration.add_to(facts, None, None)

    async def collect_node(self, host_id: HostId, password: Secret | None = None) -> RebuildFacts:
        """Collect only the facts from the Proxmox VE API and the database, for a node that is not rebuilt.

        Raises `NotFound`.
        """
        host = self._store.read(lambda db: hosts.get(db, host_id))
        before = self._store.read(Away.read)
        survey = await self._survey_cluster(host, password, node_details=False)
        facts = self._store.read(lambda db: self._basic_facts(db, host_id, survey, password, True, ()))
        return evolve(facts, away=before | facts.away)

    async def look_up(self, host: Host, password: Secret | None) -> Lookup:
        """Query the cluster, and search for the machine of `host` among its nodes."""
        return await self.recognize(host, await self._survey_cluster(host, password), password)

    async def recognize(
        self, host: Host, survey: Survey | NoAnswer | None, password: Secret | None
    ) -> Lookup:
        """Search for the machine of `host` among the nodes of an existing `survey`, under any name."""
        return await self._node_machines.look_up(host, survey, password)

    async def collect_install_facts(
        self, host: Host, password: Secret | None, image: Image | None
    ) -> RebuildFacts:
        """Collect only the facts that `LastCheck` needs before a node leaves its cluster.

        `image` is that of the running rebuild.
        """
        survey = await self._survey_cluster(host, password, node_details=False)
        facts = self._store.read(lambda db: self._basic_facts(db, host.id, survey, password, None, ()))
        facts = await self._restoration.add_config_backup_to(facts)
        return evolve(
            facts, install_facts=await self.install_facts.read(host, facts.cluster, image, password)
        )

    async def count_backups(self, facts: RebuildFacts, password: Secret | None) -> int | NoAnswer:
        """Count the backups of guests on the system disk of a running node, or return why that failed."""
        name = facts.cluster_node.name if facts.cluster_node is not None else facts.name
        if not facts.credentials.ssh_key:
            return await self._reader.backups(name, password)
        machine = await self._machine_of(name)
        if machine is None or machine.unread:
            return NoAnswer(machine.unread if machine is not None else "it does not answer over SSH")
        return machine.backups

    def _basic_facts(
        self,
        db: Db,
        host_id: HostId,
        survey: Survey | NoAnswer | None,
        password: Secret | None,
        drain: bool | None,
        disks: tuple[str, ...],
        future: Host | None = None,
    ) -> RebuildFacts:
        """Build a host's basic `RebuildFacts` from the database, the configuration and a finished `survey`.

        `future` replaces the stored host, and `disks` its configured disks. If `drain` is None, the
        configuration decides.
        """
        host = future or hosts.get(db, host_id)
        if disks:
            host = evolve(host, options=evolve(host.options, disks=disks))
        server_type = self._server_types.of(host)
        product = self._server_types.product_of(host)
        image = images.default(db, product)
        installer_url = self._config.proxmox.installer_url
        release = image.release if image else None
        boot_mode = self._boot_mode(image, self._server_types.boot_choice(host))
        is_live_stuck = boot_mode is BootMode.LIVE and image is not None and self._is_live_stuck(host, image)
        plan = plan_or_reason(self._config, server_type, host)
        names = plan.disks if isinstance(plan, InstallPlan) else ()
        known = known_system(db, host, names, is_read=boot_mode is BootMode.LIVE)
        machine = report.hardware if (report := hardware.get(db, host_id)) is not None else None
        if machine is not None and known.disks is not None and future is None:
            machine = evolve(machine, disks=known.disks)
        credentials = self._access.credentials
        profiles = HostProfiles(self._server_types)
        return RebuildFacts(
            at=now(),
            host=host,
            server_type=server_type,
            product=product,
            plan=plan,
            profile=profiles.of(host),
            earlier_profiles=profiles.earlier(db, host),
            had_pools=data_pools.had_by(db, host_id),
            ssh=self._config.ssh,
            inventory=self._config.infrastructure,
            known_machine=identities.get(db, host_id).known,
            is_machine_confirmed=identities.get(db, host_id).confirmed,
            confirms_new_machines=self._config.identity is NewMachines.CONFIRM,
            first_node=self._access.first_node(db, host),
            hardware=machine,
            survey=survey,
            away=Away.read(db),
            last_guests=self.last_guests(host.hostname),
            credentials=Credentials(
                password=(password or credentials.password) is not None,
                token=credentials.token is not None,
                ssh_key=credentials.key is not None,
            ),
            guards=HostGuards(
                busy=self._refusal() or operations.busy(db, host),
                protected=self._protection.permanent(host),
                own_guest=self._protection.own_guest_reason(host),
                own_vmid=own.vmid if (own := self._protection.own_guest.last) else 0,
                own_doubt=self._protection.own_guest.doubt,
            ),
            installer=InstallerFacts(
                image=ExternalInstaller(installer_url) if installer_url else release,
                image_is_new=not installer_url and image is not None and image.proven_by is None,
                image_refuted_by=image.refuted_by if image is not None and not installer_url else None,
                boot_mode=boot_mode,
                is_live_stuck=is_live_stuck,
                refusal=self._last_refusal(host),
                image_processor=self._image_processor(image),
                public_url=self._config.server.public_url,
            ),
            old_system=OldSystemFacts(
                awaits_old_system=unfinished_steps.RETURN_OLD_SYSTEM in unfinished_steps.steps(db, host_id),
                has_only_failed_installations=operations.has_only_failed_installations(db, host_id),
                known=known,
            ),
            pxe=PxeFacts(
                network_confirmed=self._config.network_confirmed,
                accepted_boot_doubts=boot_consents.of(db, host),
                has_network_booted=hosts.has_network_booted(db, host.mac),
                booted_nics=hosts.booted_nics(db),
            ),
            addressing=AddressFacts(
                others=tuple(_as_other_host(other) for other in hosts.everyone(db) if other.id != host_id)
            ),
            choices=RebuildChoices(drain=self._config.proxmox.drain if drain is None else drain, disks=disks),
        )

    async def _find_unknown_system(self, facts: RebuildFacts, lookup: Lookup) -> str:
        """Return the address at which the host runs a Proxmox system that provd does not know.

        Empty if there is none. A host with a known IP address or a node is not probed, nor one whose
        unfinished system the live system would recognize. A configuration backup says nothing: the machine
        may have got another system while its host was removed.
        """
        is_known = facts.host.ip is not None or facts.cluster_node is not None or lookup.found is not None
        is_recognized = bool(facts.old_system.known.clearance.own_tables) and facts.boots_live_system
        if self._unknown_systems is None or is_known or is_recognized:
            return ""
        known = {str(address) for other in facts.addressing.others for address in other.addresses}
        known |= {node.address for node in self._store.read(stored_nodes.everyone)}
        return await self._unknown_systems.find(facts.host, known)

    async def _with_address_conflicts(self, facts: RebuildFacts) -> RebuildFacts:
        """Return `facts` with the conflicts over each IP address that is new to the host."""
        if self._address_conflicts is None:
            return facts
        own = {facts.host.mac, *(nic.mac for nic in facts.install_facts.cards)}
        ask_node = facts.cluster is not None and facts.credentials.ssh_key
        conflicts = [
            await self._address_conflicts.find(address, own, ask_node=ask_node, found=facts.new_node.guests)
            for address in facts.new_addresses
        ]
        return evolve(
            facts, addressing=evolve(facts.addressing, address_conflicts=tuple(filter(None, conflicts)))
        )

    async def _find_power(self, host: Host) -> PowerDriver | NoAnswer | None:
        """Return a working power driver of the host, the reason why none works, or None if none is set up."""
        with trio.move_on_after(POWER_SECONDS):
            try:
                return await self._power.find_working(host)
            except PowerFailed as exc:
                return NoAnswer(str(exc))
        return NoAnswer("its power driver did not answer in time")

    async def _survey_cluster(
        self, host: Host, password: Secret | None, *, node_details: bool = True
    ) -> Survey | NoAnswer | None:
        """Read the state of the cluster, preferably through another node than the host.

        An isolated node only sees itself, so the host is asked only if no other node answers. Returns the
        reason if nobody answers, and None if provd has no cluster, or only another host as its single node.
        """
        if not self._access.exists or self._access.single_node not in (None, host.id):
            return None
        survey = partial(self._survey, password, node_details=node_details)
        try:
            with reading(CLUSTER, "its nodes and guests", silence=SEARCH_SECONDS):
                return await _survey_beside(survey, host.hostname)
        except ReadTimedOut as exc:
            return NoAnswer(str(exc))


async def _survey_beside(survey: Callable[..., Awaitable[Survey]], name: str) -> Survey | NoAnswer:
    """Read the cluster through another node than `name`, or else through that one."""
    try:
        return await survey(avoid={name})
    except LoginRefused as exc:
        return NoAnswer(str(exc))
    except ClusterFailed as exc:
        failure = str(exc)
    try:
        by_itself = await survey()
    except ClusterFailed:
        return NoAnswer(failure)
    with suppress(ClusterFailed):  # the nodes that it has just listed
        return await survey(avoid={name})
    return by_itself


def _as_other_host(host: Host) -> OtherHost:
    """Return the name and the addresses of a host: its static or last known one, and its corosync links."""
    wanted = host.options.address
    known = (wanted.cidr.ip if wanted is not None else host.ip, *(host.options.links or ()))
    return OtherHost(
        hostname=host.hostname, addresses=tuple(address for address in known if address is not None)
    )
