"""Which storages have died with a guest. A question to one of them would hang."""

from collections.abc import Collection, Iterable, Sequence

from attrs import Factory, evolve, frozen

from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import locate
from provd.domain.cluster.cluster import Guest
from provd.domain.guests.infrastructure_guests import HOLD_DATA, Proof, Server, Servers
from provd.domain.guests.recovery_options import GuestCondition, Place
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore.services import of_settings
from provd.proxmox.read import guests as remains
from provd.proxmox.read import services as uses
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import ClusterView, Probe, each


def known_servers(
    record: Servers,
    guests: Sequence[StoredGuest],
    storages: Iterable[StorageDefinition],
    node: str,
    old: Settings | None,
) -> Servers:
    """The record, with the present configurations. The saved settings stand in if it lacks the node."""
    parsed = [one.parsed() for one in storages]
    services = uses.of_storages(parsed)
    if old is not None and not any(one.node == node.lower() for one in record.services):
        services += of_settings(node, old, parsed)
    configs = {one.vmid: one.config for one in guests}
    return record.seeing(uses.candidates(map(_unlisted, guests), configs, record), services)


def _unlisted(guest: StoredGuest) -> Guest:
    return Guest(vmid=guest.vmid, kind=guest.kind, node=guest.node, name=guest.name, status="unknown")


async def stopped_servers(
    probe: Probe, view: ClusterView, servers: Servers, stored: Sequence[StoredGuest]
) -> frozenset[int]:
    """Return the guests that are servers, and are known not to run.

    The cluster lists a start some seconds late, and can still have the status from an old system.
    """

    async def is_down(guest: Guest) -> bool:
        if guest.node not in view.online:
            return True
        if guest.status == "running":
            return False
        return await probe.ask([guest.node], remains.is_running, guest.kind, guest.vmid) is False

    every = {one.vmid: one for one in (*view.guests, *map(_unlisted, stored))}
    asked = [one for one in every.values() if servers.of_guest(one.vmid)]
    answers = zip(asked, await each(is_down, asked), strict=True)
    return frozenset(one.vmid for one, answer in answers if answer)


@frozen
class Outage:
    servers: Servers
    down: Collection[int] = ()
    """The servers that are known not to run."""
    layout: ClusterLayout = Factory(ClusterLayout)
    """It shows which shares a node only passes on."""

    def why_dead(self, place: str, node: str) -> str:
        """For a storage, a volume or a path. Empty: it may answer. A guess from a name is not enough."""
        found = self.serving(place, node)
        is_dead = found and all(one.vmid in self.down and one.proof is not Proof.NAME for one in found)
        return f"its server, guest {found[0].label}, does not run" if is_dead else ""

    def explain(self, guest: GuestCondition) -> GuestCondition:
        """Add what it serves, and the servers for which it waits."""
        disks = [one.name for one in guest.volumes if one.place is Place.UNREACHABLE]
        known = self.servers.candidates.get(guest.vmid)
        # Two servers would wait for each other, if each storage could have a backup of each.
        likely = [one for one in guest.unsearched if known is not None and one in known.backups_on]
        return evolve(
            guest,
            serves=self.servers.of_guest(guest.vmid),
            disks_wait_for=self._awaited(disks, guest.node),
            backups_wait_for=self._awaited(likely or guest.unsearched, guest.node),
        )

    def _awaited(self, places: Iterable[str], node: str) -> tuple[Server, ...]:
        found: list[Server] = []
        for place in places:
            found += [*self.servers.on_the_way_to(place.partition(":")[0]), *self.serving(place, node)]
        return tuple(one for one in dict.fromkeys(found) if one.vmid in self.down)

    def serving(self, place: str, node: str) -> tuple[Server, ...]:
        """Return the guests that serve a storage, a volume or a path, also through another node."""
        if place.startswith("/"):
            direct = self.servers.of_path(place, node)
        else:
            direct = self.servers.of_storage(place.partition(":")[0], node)
        if direct or not (location := locate(place, node, self.layout)).exported_by:
            return direct
        roles = [server for vmid in location.guests for server in self.servers.of_guest(vmid)]
        # Of a guest with several roles, the one with the strongest proof stays.
        roles.sort(key=lambda server: list(Proof).index(server.proof), reverse=True)
        return tuple({server.vmid: server for server in roles if server.role in HOLD_DATA}.values())
