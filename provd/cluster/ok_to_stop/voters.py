"""Which votes remain while the node is away. A QDevice or another node can depend on it, or on its guests."""

from collections.abc import Iterable

from attrs import evolve, frozen

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import plan_guests
from provd.cluster.ok_to_stop.data_locations import Dependency, Places
from provd.cluster.ok_to_stop.facts import StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import Votes
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.quorum import RequiredVotes
from provd.domain.guests.infrastructure_guests import InfrastructureRole


@frozen(kw_only=True)
class DependentVotes:
    """The votes that go away with the node."""

    qdevice: bool = False
    nodes: frozenset[str] = frozenset()
    reasons: tuple[str, ...] = ()
    """A clause for each of them that says how it depends on the node."""

    def taken_from(self, cluster: Cluster) -> Cluster:
        """Return the cluster with the dependent nodes and QDevice marked as offline."""
        has_qdevice = cluster.qdevice_online and not self.qdevice
        return evolve(cluster, qdevice_online=has_qdevice).with_off(self.nodes)


def dependent_votes(stop_request: StopRequest, facts: StopFacts) -> DependentVotes:
    """Return the votes that go away with the node: a QDevice on or behind it, and nodes that are its guests.

    A guest that migrates does not count. It runs again before the node goes, even if it restarts for that.
    """
    if facts.rest is None or not facts.is_online:
        return DependentVotes()
    places = Places(stop_request, facts)
    plan = plan_guests(stop_request, facts)
    moving = {move.guest.vmid for move in plan.moves if move.way is not MigrationMode.STAYS}
    moving |= {guest.vmid for guest in plan.busy}

    def stopping_guest(found: Iterable[Dependency]) -> str:
        """Describe the first guest behind these places that runs and stops with the node.

        Empty without one.
        """
        for guest in filter(None, (place.guest for place in found)):
            if guest.status != "stopped" and guest.vmid not in moving:
                return f"{guest.label}, which stops with {facts.name}"
        return ""

    votes = facts.votes if isinstance(facts.votes, Votes) else Votes(spare=0)
    route = [places.of_address(address, InfrastructureRole.QDEVICE) for address in votes.qdevice_route]
    route += [places.of_address(address, InfrastructureRole.GATEWAY) for address in votes.qdevice_routers]
    server = facts.name if any(place.on_node for place in route) else stopping_guest(route)
    nested = {
        node.name: guest
        for node in facts.rest.nodes
        if node.online
        and (guest := stopping_guest(places.of_address(address, None) for address in node.links.values()))
    }
    reasons = [f"{name} is {guest}" for name, guest in nested.items()]
    if server:
        reasons.append(f"the QDevice runs on or behind {server}")
    return DependentVotes(qdevice=bool(server), nodes=frozenset(nested), reasons=tuple(reasons))


def required(stop_request: StopRequest, facts: StopFacts) -> RequiredVotes:
    """Return the votes that must remain when the node stops, for facts that have passed the gate.

    In a cluster of two, that is less than the quorum.
    """
    assert facts.cluster is not None, "the gate has read it"
    lost = dependent_votes(stop_request, facts)
    cluster = lost.taken_from(facts.cluster)
    absent = {facts.name, *facts.others_away, *facts.others_off, *lost.nodes}
    return RequiredVotes(
        count=min(cluster.quorum, cluster.votes_without(absent)),
        absent=frozenset(node.nodeid for node in map(cluster.node, absent) if node is not None),
        qdevice=cluster.qdevice_votes if cluster.qdevice_online else 0,
    )
