"""Whether the new system has an address in the cluster's networks for migration and replication."""

from contextlib import suppress
from ipaddress import ip_address

from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.cluster.traffic_networks import TrafficNetwork
from provd.domain.errors import Invalid
from provd.domain.failures import NoAnswer
from provd.domain.hosts import IPAddress
from provd.domain.provisioning.restore import Restore
from provd.domain.text.channels import use_option
from provd.domain.text.wording import listed
from provd.host_os.restore import network as old_network
from provd.provisioning.preflight.checks.networking.network import planned_addresses
from provd.provisioning.preflight.facts import RebuildFacts

MIGRATION_NETWORK = "migration network"


def migration_network(facts: RebuildFacts) -> Check | None:
    """Warn if guests could not migrate or be replicated to the host. Block if a running node loses that."""
    networks = facts.new_node.networks
    if isinstance(networks, NoAnswer):
        message = "provd could not read the cluster's network for migrations, and checks it after the join."
        return warning(MIGRATION_NETWORK, message, networks.reason)
    try:
        addresses = _new_addresses(facts)
    except Invalid:  # The check `links` reports it.
        return None
    old = facts.restoration.newest
    had = {interface.ip for interface in old_network.addresses(old)} if old is not None else set()
    plan = facts.restoration.plan
    # A restored network can get more addresses from SDN or a script. They are checked after the join.
    is_restored = plan is not None and plan.has_network
    known = [
        network
        for network in networks
        if network.own(had | addresses) or not (is_restored or _is_left_to_dhcp(facts, network))
    ]
    if wrong := [network for network in known if network.problem(addresses)]:
        problems = " It will have ".join(f"{network.problem(addresses)}." for network in wrong)
        is_lost = facts.is_running_node and any(not network.problem(had) for network in wrong)
        has = listed(sorted(map(str, addresses))) or "one from DHCP"
        return (blocked if is_lost and not facts.profile.script else warning)(
            MIGRATION_NETWORK,
            f"{facts.name} will have {problems}",
            f"datacenter.cfg; addresses of the host: {has}",
            _advice(facts, is_lost=is_lost),
        )
    if not known:
        return None
    return ok(MIGRATION_NETWORK, f"{facts.name} has an address in {listed(list(map(str, known)))}.")


def _advice(facts: RebuildFacts, *, is_lost: bool) -> str:
    """Return how to give the host its address, with the shortest way that this request has."""
    advice = "Give it one address there with `network` in its profile, as `provd manual profile` shows."
    if facts.profile.network is not None:
        return advice
    if is_lost and facts.restoration.restore is Restore.CLEAN:
        essentials = use_option("--restore essentials", '"restore": "essentials"')
        return f"{advice} Or {essentials}, which keeps its network."
    peer = next((node.name for node in (facts.rest.nodes if facts.rest else ()) if node.online), "")
    if facts.choices.chooses_system and peer and facts.host.options.address is not None:
        like = use_option(f"--network-like {peer}", f'"network_like": "{peer}"')
        return f"{advice} Or, to take the network of {peer}, {like}."
    return advice


def asks_for_network(check: Check) -> bool:
    """Whether the network of another node may remove the cause of this result."""
    return bool(check.advice) if check.name == MIGRATION_NETWORK else check.name == "links" and check.blocks


def _new_addresses(facts: RebuildFacts) -> set[IPAddress]:
    """Return the addresses that the new system is expected to have. Raises `Invalid`."""
    planned = list(planned_addresses(facts)[0])
    if facts.manual_install is not None and facts.profile.network is None and facts.restoration.plan is None:
        planned += old_network.addresses(facts.manual_install.fresh.network)
    addresses: set[IPAddress] = {interface.ip for interface in planned}
    return addresses | ({lease} if not _is_static(facts) and (lease := _likely_lease(facts)) else set())


def _likely_lease(facts: RebuildFacts) -> IPAddress | None:
    """Return the address that DHCP has given the host last, if provd knows it."""
    inspection = facts.new_node.inspection
    return inspection.lease.cidr.ip if inspection is not None and inspection.lease else facts.host.ip


def _is_static(facts: RebuildFacts) -> bool:
    return bool(facts.host.options.address or facts.install_facts.address)


def _is_left_to_dhcp(facts: RebuildFacts, network: TrafficNetwork) -> bool:
    """Whether the host's address from DHCP is unknown, and the nodes have their own in this network."""
    if _is_static(facts) or _likely_lease(facts):
        return False
    nodes = facts.rest.nodes if facts.rest is not None else ()
    with suppress(ValueError):
        return any(node.address and ip_address(node.address) in network.network for node in nodes)
    return False
