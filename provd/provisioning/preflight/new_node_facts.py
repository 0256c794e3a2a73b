"""Adds what a new node has to fit to the facts of a preflight."""

from collections.abc import Collection

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Survey
from provd.domain.guests.infrastructure_guests import KnownGuest
from provd.domain.provisioning.found_guests import FoundGuests
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.provisioning.hosts.used_names import UsedNames
from provd.provisioning.preflight.address_conflicts import known_conflict
from provd.provisioning.preflight.fact_groups import NewNodeFacts
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.other_nodes import OtherNodesReader
from provd.proxmox.access import ClusterAccess
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.node.services import candidates
from provd.store.baremetal import inspections


@frozen(eq=False)
class NewNodeReader:
    access: ClusterAccess
    systems: SystemReader
    other_nodes: OtherNodesReader
    used_names: UsedNames

    async def add_to(self, facts: RebuildFacts, password: Secret | None) -> RebuildFacts:
        """Return `facts` with `new_node`. A node, or a host with an old system, only gets its `networks`."""
        host = facts.host
        new = NewNodeFacts()
        if facts.cluster_node is None and facts.restoration.plan is None:
            joins = self.access.joins(host) or bool(facts.choices.new_cluster)
            new = NewNodeFacts(compares=joins, gets_free_repository=self.systems.needs_free_repository(host))
            # A host that stays out of the cluster needs a free address too.
            if isinstance(survey := facts.lookup.survey, Survey):
                new = await self._with_cluster(new, facts, survey, password)
        if facts.rest is not None and facts.rest.nodes and not facts.choices.is_move:
            new = evolve(new, networks=await self.other_nodes.traffic_networks(facts.name, password))
        read = self.systems.store.read
        if current := read(lambda db: inspections.current(db, host.id)):
            new = evolve(new, inspection=current[1])
            lease = current[1].lease
            if lease is not None and (facts.is_first_installation or lease.cidr.ip != host.ip):
                conflict = read(lambda db: known_conflict(db, host, lease.cidr.ip, [host.mac], new.guests))
                new = evolve(new, lease_conflict=conflict)
        return evolve(facts, new_node=new)

    async def _with_cluster(
        self, new: NewNodeFacts, facts: RebuildFacts, survey: Survey, password: Secret | None
    ) -> NewNodeFacts:
        """Return `new` with the guests. For a host that joins, add the nodes and the files of its name."""
        name = facts.name
        configs = await self.other_nodes.guest_configs(name, survey.guests or (), password)
        inherits = facts.cluster is not None and facts.is_first_system
        if facts.cluster is not None:
            others = await self.other_nodes.read(name, facts.cluster.nodes, survey.guests, configs, password)
            has_directory = inherits and name in await self.used_names.directories()
            new = evolve(new, others=others, has_directory=has_directory)
        if survey.guests is None:
            return new
        record = survey.infrastructure_guests
        record = record.seeing(candidates(survey.guests, configs, record))
        known = record.only({guest.vmid for guest in survey.guests}).candidates
        left = (guest for guest in survey.guests if inherits and facts.is_this_host(guest.node))
        nodes = new.others.settings.values() if new.others is not None else ()
        networks = {node.management for node in nodes if node.management} if nodes else {"vmbr0"}
        found = FoundGuests(
            everyone=tuple(_seen_from(networks, guest, configs.get(vmid)) for vmid, guest in known.items()),
            unread=tuple(guest.label for guest in survey.guests if guest.vmid not in configs),
            # Only its configuration has the name of such a guest.
            inherited=tuple(known.get(guest.vmid, guest).label for guest in left),
        )
        return evolve(new, guests=found)


def _seen_from(networks: Collection[str], guest: KnownGuest, config: GuestConfig | None) -> KnownGuest:
    """Return the guest with its addresses outside the management `networks` as reported, and so uncertain."""
    outside = config.addresses_outside(networks) if config is not None else frozenset()
    return evolve(guest, configured=guest.configured - outside, reported=guest.reported | outside)
