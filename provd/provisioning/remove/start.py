"""Starts the removal of a host: from the cluster, its HA rules, the inventory, and provd.

Its disks are left alone, unless an operator also wants them erased. With provd's own SSH key to the cluster,
the host is powered off at the end. Without it, the operator powers it off, and it is removed when the cluster
sees it offline.
"""

from collections.abc import Collection
from contextlib import suppress

import trio
from attrs import evolve, frozen

from provd.cluster.ok_to_stop import conditions, protected_volumes
from provd.cluster.ok_to_stop.facts import Purpose, StopRequest
from provd.domain.cluster.cluster import Node, Survey
from provd.domain.cluster.recognition import Lookup
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Guests, Kind, Operation, OperationOptions, Safeguards
from provd.domain.text.secrets import Secret
from provd.operations.runner import Operations
from provd.provisioning.needs_live_system import LiveImages
from provd.provisioning.preflight.checks.joining.membership import other_node
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.run import raise_if_grown
from provd.provisioning.wipe.disks import known_disks
from provd.provisioning.wipe.options import WipeOptions
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read.cluster.survey import read_cluster
from provd.store.host_changes import AppState

QUERY_SECONDS = 5.0


@frozen(eq=False)
class DecommissionStarter:
    """Starts the removal of a host, after checking that the cluster can do without it."""

    _app_state: AppState
    _connection: ClusterConnection
    _passwords: ClusterPasswords
    _operations: Operations
    _preflight: Preflight
    _live_images: LiveImages

    async def is_node(self, host: Host) -> bool:
        """Whether the cluster lists the host; if it does not answer in time, whether it did last time."""
        if self._connection.section.existing_node is None:
            return False
        with trio.move_on_after(QUERY_SECONDS), suppress(ClusterFailed):
            return await self.find_node(host) is not None
        return any(node.name.lower() == host.hostname.lower() for node in self._connection.remembered())

    async def start(
        self,
        host_id: HostId,
        password: Secret | None,
        by: str,
        *,
        wipe: bool,
        shown_losses: Collection[str] | None = None,
    ) -> Operation:
        """Run the checks, and start the operation that removes the host from the cluster and from provd.

        With `wipe`, it also erases all disks. Raises like `check`, `OutdatedPlan`, and `Conflict` if the host
        is busy.
        """
        host = self._app_state.host(host_id)
        options, survey = await self.check(host, password, wipe=wipe)
        raise_if_grown(losses_of(host, options, survey), shown_losses)
        operation = await self._operations.start(host_id, Kind.DECOMMISSION, by, options)
        if password is not None:
            self._passwords.give(operation.id, password)
        return operation

    async def check(
        self, host: Host, password: Secret | None, *, wipe: bool
    ) -> tuple[OperationOptions, Survey | None]:
        """Check that the host can be removed, and return the operation's options and the cluster survey.

        Raises `ClusterFailed` if the cluster cannot be queried, and `Conflict` if the host cannot leave.
        """
        self._connection.ssh_logins.forget()
        facts = await self._preflight.collect_node(host.id, password)
        survey = facts.survey
        node = facts.cluster_node
        if isinstance(survey, NoAnswer):
            raise ClusterFailed(f"provd cannot ask the cluster: {survey}")
        _check_machine(host, await self._preflight.recognize(host, survey, password), wipe=wipe)
        options = OperationOptions(cluster_node=node)
        if wipe:
            instead = "Or remove it without erasing its disks."
            self._app_state.store.read(lambda db: self._live_images.require(db, host, instead))
            disks = self._app_state.store.read(lambda db: known_disks(db, host.id))
            options = WipeOptions(cluster_node=node, disks=disks)
        if survey is None or node is None:
            if wipe:
                copies = protected_volumes.copies_on(host.hostname, survey, facts.away)
                if kept := protected_volumes.erased(copies):
                    raise Conflict(conditions.explained(kept))
            return options, survey
        # The guests of an offline node stay on its disks, unless those are erased.
        keeps_guests = wipe or node.online
        if keeps_guests and survey.asked.partition(" ")[0] == node.name and facts.rest and facts.rest.nodes:
            raise Conflict(
                f"only {node.name} itself responds, and a node cannot remove itself from its cluster"
            )
        stop_request = StopRequest(
            purpose=Purpose.REMOVAL,
            guests=Guests.MOVE if keeps_guests and facts.guests else Guests.STAY,
            erases=wipe,
            discarded=frozenset() if keeps_guests else None,
        )
        checks = conditions.check(
            stop_request, await self._preflight.stop_facts_reader.add_to(facts, stop_request)
        )
        if blockers := [check for check in checks if check.blocks]:
            raise Conflict(" ".join(map(conditions.explained, blockers)))
        drain = stop_request.guests is Guests.MOVE
        wanted = Safeguards(no_guests=keeps_guests)
        return evolve(options, drain=drain, guests=stop_request.guests, safeguards=wanted), survey

    async def find_node(self, host: Host, password: Secret | None = None) -> Node | None:
        """Return the host's entry in the cluster, or None if it has none. Raises `ClusterFailed`."""
        if self._connection.section.existing_node is None:
            return None
        client = await self._connection.api_client(password, avoid={host.hostname})
        cluster = await read_cluster(client)
        return cluster.node(host.hostname) if cluster is not None else None


def guests_of(options: OperationOptions, survey: Survey | None) -> dict[str, str]:
    """Return the label of each guest of the node that leaves, by its ID and name."""
    node = options.cluster_node
    if node is None or survey is None:
        return {}
    if survey.guests is None:
        return dict.fromkeys(["All guests that provd could not read"], "All guests that provd could not read")
    return {guest.id_and_name: guest.label for guest in survey.guests if guest.node == node.name}


def losses_of(host: Host, options: OperationOptions, survey: Survey | None) -> list[str]:
    """Return a line for each guest that a checked removal leaves behind, and each disk that it erases."""
    guests = guests_of(options, survey).values() if options.guests is Guests.STAY else ()
    disks = options.disks if isinstance(options, WipeOptions) else ()
    return [
        *(f"{host.hostname} discards {label}" for label in guests),
        *(f"{host.hostname} loses: {disk.described}" for disk in disks),
    ]


def _check_machine(host: Host, lookup: Lookup, *, wipe: bool) -> None:
    """Raise `Conflict` if the host's name and its MAC address may belong to two different machines."""
    other = other_node(host.hostname, lookup)
    if other is not None and (other.blocks if wipe else other.final):
        raise Conflict(f"{other.message} {other.advice}")
    if wipe and lookup.namesake.links and not lookup.namesake.has(host.mac):
        raise Conflict(
            f"the node {host.hostname} has no network card {host.mac}, so provd would erase another "
            "machine. Remove it without erasing its disks, or register it with its own MAC address"
        )
