"""Reads where provd, its backups and the receivers of its alerts are."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path

from attrs import Factory, frozen

from provd.admin.self_backup import directory
from provd.admin.self_backup.survival import is_recent
from provd.admin.self_backup.write import BackupWriter
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import StoreError
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import InfrastructureRole, Service, canonical_ip
from provd.domain.notifications import Topic
from provd.monitoring.infrastructure_guests.probe import locate
from provd.monitoring.notifications.destinations import server_in
from provd.proxmox.read.probe import Probe
from provd.recovery.forecast.side_effects.downtime import Downtime
from provd.store.admin.self_backup import DestinationKind, Place
from provd.store.database import now
from provd.system.own_machine import is_own


@frozen
class Destination:
    """A place to which provd sends alerts, heartbeats or backups.

    Without a server, it is a service on the internet. No message names the server: it can be a secret.
    """

    server: Service | None = None
    is_beside_provd: bool = False


@frozen(kw_only=True)
class OwnFacts:
    """Where provd runs, where its backups are, and where its alerts and heartbeats go."""

    guest: Guest | None = None
    doubt: str = ""
    """Why provd cannot tell whether it runs in a guest, as in `OwnGuest`."""
    makes_copies: bool = False
    has_declined: bool = False
    copies: Sequence[Place] = ()
    """The recent backups of provd that are on a node or otherwise outside provd's own machine."""
    share: Destination = Destination()
    """The server of the backup directory, if one is among `copies`."""
    targets: Mapping[str, Destination] = Factory(dict)
    """The notification targets that get alerts, by name."""
    heartbeat: Destination | None = None

    def stops_in(self, downtime: Downtime) -> bool:
        """Whether provd stops during this downtime, because it runs on the node or in a guest that is off."""
        return downtime.runs_provd or (self.guest is not None and self.guest.vmid in downtime.off)


async def read_own_facts(copies: BackupWriter, probe: Probe, online: Sequence[str]) -> OwnFacts:
    """Find out where provd runs, and locate the servers for its backups, alerts and heartbeat.

    One node resolves all names, because it also sees which NICs have those addresses.
    """
    notifier = copies.contents.notifier
    beat = copies.contents.config.heartbeat.url
    targets = {
        name: server_in(target.url)
        for name, target in notifier.targets.items()
        if Topic.ATTENTION in target.topics
    }
    heartbeat = server_in(beat) if beat is not None else None
    places = [place for place in copies.places if is_recent(place, now()) and not place.is_offline]
    places = [place for place in places if place.is_elsewhere or place.kind is DestinationKind.NODE]
    share = None
    if any(place.kind is DestinationKind.DIRECTORY for place in places):
        with suppress(StoreError):
            share = await directory.read_server(Path(copies.state.directory))
    hosts = sorted({host for host in (*targets.values(), heartbeat, share) if host and not _is_own(host)})
    asked = tuple(
        Service(role=InfrastructureRole.STORAGE if host == share else None, host=host) for host in hosts
    )
    found = await probe.ask(online, locate, "", asked)
    located = dict(zip(hosts, asked if isinstance(found, NoAnswer) else found, strict=False))

    def destination(host: str | None) -> Destination:
        """Return the destination for a server's name. An empty name means a service on the internet."""
        if host == "":
            return Destination()
        server = located.get(host or "") or Service(role=None, host=host or "")
        return Destination(server, is_beside_provd=any(map(_is_own, server.names)))

    return OwnFacts(
        guest=copies.connection.own_guest.last,
        doubt=copies.connection.own_guest.doubt,
        makes_copies=copies.key is not None,
        has_declined=copies.state.declined,
        copies=places if copies.key is not None else (),
        share=destination(share),
        targets={name: destination(host) for name, host in targets.items()},
        heartbeat=destination(heartbeat) if beat is not None else None,
    )


def _is_own(host: str) -> bool:
    """Whether this name or IP address is localhost or an address of provd's own machine."""
    address = canonical_ip(host)
    return host in ("localhost", "127.0.0.1", "::1") or bool(address and is_own(ip_address(address)))
