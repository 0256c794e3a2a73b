"""Whether a new node fits its cluster and its network. These checks only warn."""

from collections.abc import Iterator

from attrs import evolve

from provd.domain.checks import Check, ok, warning
from provd.domain.failures import NoPlan
from provd.domain.hosts import StaticAddress
from provd.domain.provisioning.network import is_on_the_node
from provd.domain.provisioning.node_settings import NodeSettings
from provd.domain.provisioning.profile import Repositories
from provd.domain.text.wording import listed
from provd.host_os.restore.interfaces import MAIN, stanzas
from provd.provisioning.preflight.facts import RebuildFacts

SUBNET = "subnet"
OTHER_NODES = "other nodes"


def compared_with_others(facts: RebuildFacts) -> Iterator[Check]:
    """Yield a check for each setting in which the host would differ from all other nodes."""
    others = facts.new_node.others
    if others is None or isinstance(facts.plan, NoPlan):
        return
    own = _planned_settings(facts, facts.plan.timezone)
    later = [
        subject for subject, value in (("repository", own.repository), ("DNS server", own.dns)) if not value
    ]
    compared = f"compared with {listed(sorted(others.settings))}"
    own = evolve(own, repository=own.repository or others.shared.repository)
    differences = list(others.differences(facts.name, own, facts.profile.repositories))
    for difference in differences:
        yield warning(difference.subject, difference.message, compared, difference.advice)
    if takes_repository(facts):
        unless = (
            ", unless it has a subscription key or the test repository"
            if facts.manual_install is not None
            else ""
        )
        message = f"{facts.name} gets the repository no-subscription, like the other nodes{unless}."
        yield warning("repositories", message, f"{compared}; `repositories` in its profile decides otherwise")
    if gap := others.gap(facts.name):
        yield warning(OTHER_NODES, gap)
    elif not differences:
        rest = f" provd compares its {' and '.join(later)} after the join." if later else ""
        yield ok(OTHER_NODES, f"{facts.name} gets the settings that the other nodes share.{rest}", compared)


def takes_repository(facts: RebuildFacts) -> bool:
    """Whether the host gets no-subscription because all other nodes have it, and nobody has chosen one."""
    new = facts.new_node
    is_chosen = facts.profile.repositories or facts.profile.subscription_key or new.gets_free_repository
    if is_chosen or new.others is None or not facts.is_first_system:
        return False
    return new.others.shared.repository == Repositories.NO_SUBSCRIPTION


def _planned_settings(facts: RebuildFacts, timezone: str) -> NodeSettings:
    """Return the settings that the host gets.

    Unknown are the DNS server from DHCP without an inspection, and the repository of a manual installation.
    """
    profile = facts.profile
    repository = Repositories.ENTERPRISE.value
    bridges = {"vmbr0"}
    if facts.manual_install is not None:
        repository = ""
        bridges = {stanza.name for stanza in stanzas(facts.manual_install.fresh.network.read(MAIN))}
    if facts.new_node.gets_free_repository or takes_repository(facts):
        repository = Repositories.NO_SUBSCRIPTION
    if profile.network is not None:
        bridges = {interface.name for interface in profile.network}
    inspection = facts.new_node.inspection
    address = facts.host.options.address or (inspection.lease if inspection is not None else None)
    servers = map(str, profile.dns or ([address.dns] if address is not None else []))
    return NodeSettings(
        repository=profile.repositories or repository,
        dns=next((server for server in servers if not is_on_the_node(server)), ""),
        timezone=timezone,
        bridges=frozenset(bridges),
    )


def former_node(facts: RebuildFacts) -> Check | None:
    """Warn if the cluster still has files of an earlier node with the host's name, and list its guests."""
    name = facts.name
    guests = facts.new_node.guests.inherited if facts.new_node.guests is not None else ()
    if not guests and not facts.new_node.has_directory:
        return None
    inheritance = "its firewall rules and certificate, if it had any"
    if guests:
        inheritance = (
            f"{listed(guests, 50)}. They lack what was on that node's disks, and those with `onboot` start "
            "at the next boot"
        )
    return warning(
        "former node",
        f"The cluster still has the files of an earlier {name}. The new node inherits {inheritance}.",
        f"/etc/pve/nodes/{name}",
        f"Choose another name, or move the files aside on any node: `mv /etc/pve/nodes/{name} "
        f"/root/former-{name}`. That deletes no volume.",
    )


def lease(facts: RebuildFacts) -> Check | None:
    """Warn if the host would keep a DHCP lease, and that of its inspection belongs to another machine."""
    conflict = facts.new_node.lease_conflict
    if conflict is None or facts.host.options.address is not None:
        return None
    stop = " If it gets that again, provd stops before anything is erased." if conflict.is_certain else ""
    return warning(
        "lease",
        f"DHCP has given {facts.name} {conflict.address}, which is the address of {conflict.who}.{stop}",
        advice=f"Give it a static address, or reserve a free one for {facts.host.mac} in your DHCP server.",
    )


def subnet(facts: RebuildFacts) -> Check | None:
    """Compare the static address of a host that was just inspected with the network that it was in."""
    inspection = facts.new_node.inspection
    return check_subnet(facts.host.options.address, inspection.lease) if inspection is not None else None


def check_subnet(address: StaticAddress | None, lease: StaticAddress | None) -> Check | None:
    """Return a warning if the static address or its gateway is outside the network of the DHCP lease.

    `lease` is what the machine got during its inspection. A missing lease is a warning too. Returns None if
    both are inside, or if there is no static address.
    """
    if address is None:
        return None
    advice = "If that is a mistake, provd cannot reach the new system, and the disks are erased by then."
    if lease is None:
        message = f"The inspection has reported no network to compare the address {address.cidr.ip} with."
        return warning(SUBNET, message, advice=advice)
    network = lease.cidr.network
    given = {"address": address.cidr.ip, "gateway": address.gateway}
    if not (outside := [f"{name} {ip}" for name, ip in given.items() if ip not in network]):
        return None
    subject = f"The {' and the '.join(outside)} {'are' if len(outside) > 1 else 'is'}"
    return warning(SUBNET, f"{subject} outside {network}, where the machine was inspected.", advice=advice)
