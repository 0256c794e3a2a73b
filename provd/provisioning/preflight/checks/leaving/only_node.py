"""What the only node needs before its rebuild, because nothing else of its cluster is left then."""

from contextlib import suppress
from ipaddress import ip_address
from urllib.parse import urlsplit

from provd.cluster.drain.plan import plan_guests
from provd.cluster.ok_to_stop.data_locations import Places
from provd.domain.checks import Check, blocked, impossible, warning
from provd.domain.guests.infrastructure_guests import NETWORK, GuestRole, InfrastructureRole
from provd.domain.provisioning.restore import Restore
from provd.domain.text.wording import listed
from provd.provisioning.preflight.checks.leaving.ceph import runs_ceph
from provd.provisioning.preflight.facts import RebuildFacts


def cluster(facts: RebuildFacts) -> Check | None:
    """Check that provd can save and restore the cluster when it rebuilds the only node.

    None if nothing blocks.
    """
    name = "only node"
    if not facts.is_only_node or not facts.stop_request.restores_cluster:
        return None
    if not facts.credentials.ssh_key:
        message = "provd needs its SSH key to save the cluster's configuration."
        return impossible(name, message, advice="Run `provd cluster connect`.")
    if runs_ceph(facts):
        advice = "Move the data of Ceph to another storage, and remove Ceph first."
        return impossible(name, "provd cannot bring Ceph back without another node.", advice=advice)
    if facts.choices.keep_entry:
        return impossible(
            name, "No other node can keep its entry.", advice="Rebuild it without `keep_entry`."
        )
    if facts.restoration.restore is Restore.CLEAN and facts.guests:
        message = "A clean system may lack the bridges and mounts that its guests and their backups need."
        return blocked(name, message, advice="Let provd restore at least the essentials.")
    return None


def _servers_shut_down(facts: RebuildFacts) -> list[GuestRole]:
    """Return the running infrastructure guests that provd shuts down for their final backup.

    In a larger cluster, that is mostly a router with its own NIC.
    """
    guests = (
        plan_guests(facts.stop_request, facts).via_backup
        if facts.choices.final_backup_plan is not None
        else ()
    )
    places = Places(facts.stop_request, facts)
    return [
        server
        for guest in guests
        if guest.status == "running"
        for server in places.present_servers.of_guest(guest.vmid)
    ]


def routers_shut_down(facts: RebuildFacts) -> list[GuestRole]:
    """Return the routers among the guests that provd shuts down for their final backup."""
    return [server for server in _servers_shut_down(facts) if server.role is InfrastructureRole.GATEWAY]


def dhcp(facts: RebuildFacts) -> Check | None:
    """Warn if provd shuts down a router or DNS server that may be the DHCP server, which PXE boot needs.

    provd cannot see which machine hands out leases. A router usually does, and some DNS servers do.
    """
    if not (servers := [server for server in _servers_shut_down(facts) if server.role in NETWORK]):
        return None
    names = listed(list(dict.fromkeys(map(str, servers))))
    if facts.choices.is_move:
        message = f"Your network has to do without {names} until {facts.name} is back."
        advice = (
            "Write the USB stick now, because PXE boot needs DHCP. Give provd and your own computer "
            "static addresses."
        )
        return warning("dhcp", message, advice=advice)
    return warning(
        "dhcp",
        f"PXE boot needs a DHCP server, but provd shuts down {names}.",
        advice=f"If that is your DHCP server, run `provd host move {facts.name} --back-up-guests` instead, "
        "and install from a USB stick. Go on with the rebuild only if another machine hands out addresses.",
    )


def route_to_provd(facts: RebuildFacts) -> Check | None:
    """Check that provd can reach the host without a router that it shuts down for the rebuild.

    It blocks if provd is outside the node's subnet, and warns if that is unknown. Behind that router, provd
    could not even start it again.
    """
    if not (routers := routers_shut_down(facts)):
        return None
    name = "way to provd"
    own = urlsplit(facts.installer.public_url).hostname or ""
    message = f"provd at {own} may need {routers[0]} to reach {facts.name}, and shuts that guest down."
    advice = (
        f"Give provd an address in the network of {facts.name}. If that guest is no router, correct it as in "
        "`provd manual infrastructure-guests`."
    )
    with suppress(ValueError):
        if (address := facts.install_facts.address) is not None:
            return None if ip_address(own) in address.cidr.network else blocked(name, message, advice=advice)
    return warning(name, message, advice=advice)
