"""Derives from the guests' forecasts what else stops with a node."""

from collections.abc import Iterator, Mapping, Sequence

from provd.baremetal.protection import runs_provd
from provd.domain.hosts import Host
from provd.domain.recovery.forecast.result import Effect, GuestForecast, Origin, Severity, Way
from provd.domain.text.wording import listed
from provd.host_os.restore.network import uses_open_vswitch
from provd.recovery.forecast.assume_dead import AssumedDeath
from provd.recovery.forecast.side_effects.alert_delivery import of_alarm
from provd.recovery.forecast.side_effects.downtime import Downtime
from provd.recovery.forecast.side_effects.network import of_download, of_network
from provd.recovery.forecast.side_effects.own_facts import OwnFacts
from provd.recovery.forecast.side_effects.own_service import (
    of_own_replica,
    of_provd,
)
from provd.recovery.forecast.side_effects.unknown_servers import of_hidden_servers, of_unknown_types


def what_else_stops(
    own: OwnFacts | None, host: Host, death: AssumedDeath, guests: Mapping[int, GuestForecast]
) -> Iterator[Effect]:
    """Yield the side effects of a node's death on HA replicas, the network, provd itself and its alerts.

    `own` is None if provd is not installed.
    """
    cluster = death.survey.cluster
    assert cluster is not None, "a node is in a cluster"
    restarted = _restarted(death, guests)
    from_replicas = [vmid for vmid in restarted if guests[vmid].origin is Origin.REPLICA]
    astray = tuple(vmid for vmid in sorted(restarted) if _may_miss_replica(death, guests[vmid]))
    restarted = restarted.difference(astray)
    downtime = Downtime(
        node=death.node,
        addresses=death.today.dead.addresses,
        others=cluster.without_node(death.node).nodes,
        infrastructure_guests=death.today.infrastructure_guests,
        off=frozenset(death.affected_guests) - death.stopped - restarted,
        restarted=restarted,
        saved=frozenset(vmid for vmid, guest in guests.items() if guest.way is not Way.NONE),
        runs_provd=runs_provd(host),
    )
    others = {vmid for vmid in from_replicas if own is None or own.guest is None or vmid != own.guest.vmid}
    if missed := [guests[vmid] for vmid in astray if vmid in others]:
        yield _of_missed_replicas(missed)
    yield from of_network(downtime)
    yield from _of_downloads(death, downtime, guests)
    yield from of_hidden_servers(downtime, guests.values())
    storages = {name: storage.parsed() for name, storage in death.today.storages.items()}
    yield from of_unknown_types(downtime, guests.values(), storages)
    if own is None:
        return
    yield from of_provd(own, downtime)
    yield from of_own_replica(own, downtime, from_replicas)
    yield from of_alarm(own, downtime)


def _of_missed_replicas(guests: Sequence[GuestForecast]) -> Effect:
    """Return the note that HA may pick a node without a replica for these guests."""
    advice = (
        "Replicate it to each other node, or keep it on the nodes with a replica under "
        "Datacenter > HA in Proxmox VE."
    )
    vmids = tuple(guest.vmid for guest in guests)
    return Effect(
        name="ha replica",
        severity=Severity.NOTE,
        message=f"HA can choose a node without a replica for {listed([guest.label for guest in guests])}. "
        "Such a guest stays off until a rescue.",
        advice=advice,
        guests=vmids,
    )


def _of_downloads(
    death: AssumedDeath, downtime: Downtime, guests: Mapping[int, GuestForecast]
) -> Iterator[Effect]:
    """Yield notes on the packages that the node's new system could not download without its router or DNS.

    These are Open vSwitch and the QDevice client. The node needs its bridges before it can start a router.
    """
    advice = "Keep a spare router or DNS server at hand."
    if death.survivors:
        advice += " Or give that guest a backup or replica from which another node can run it."
    if (settings := death.today.dead.settings) is not None and uses_open_vswitch(settings):
        rescued = [vmid for vmid, guest in guests.items() if guest.way is Way.RESCUE]
        yield from of_download(downtime, "its network with Open vSwitch", rescued, advice)
    if death.survey.cluster is not None and death.survey.cluster.qdevice_votes:
        yield from of_download(downtime, "its QDevice client", downtime.saved, advice)


def _restarted(death: AssumedDeath, guests: Mapping[int, GuestForecast]) -> frozenset[int]:
    """Return the IDs of the guests that HA would restart on another node by itself.

    HA needs quorum, restores no backup, drops no device, and does not wait for a storage server.
    """
    cluster = death.afterwards.cluster
    rules = death.survey.ha_rules
    if cluster is None or not cluster.quorate or rules is None:
        return frozenset()
    return frozenset(
        service.vmid
        for service in death.survey.ha_services or ()
        if service.state == "started"
        and (guest := guests.get(service.vmid)) is not None
        and guest.way is Way.RESCUE
        and not (guest.backup or guest.without or guest.after)
        and all(rule.allows(guest.target) for rule in rules if service.sid in rule.binds)
    )


def _may_miss_replica(death: AssumedDeath, guest: GuestForecast) -> bool:
    """Whether HA could move a guest that needs its replica to a surviving node that has none.

    HA does not know of replicas. Only a strict rule names its guests here, so any other one may count.
    """
    bare = set(death.survivors) - {job.target for job in death.today.view.jobs_of(guest.vmid)}
    if guest.origin is not Origin.REPLICA or not bare:
        return False
    sids = {f"{kind}:{guest.vmid}" for kind in ("vm", "ct")}
    rules = (rule for rule in death.survey.ha_rules or () if not rule.binds or sids.intersection(rule.binds))
    return not any(rule.allows(guest.target) and not any(map(rule.allows, bare)) for rule in rules)
