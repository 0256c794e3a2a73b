"""Starts the removal of a host: from the cluster, its HA rules, the inventory, and provd.

Its disks are left alone, unless an operator also wants them erased. With provd's own SSH key to the cluster,
the host is powered off at the end. Without it, the operator powers it off, and it is removed when the cluster
sees it offline.
"""

from contextlib import suppress

import trio
from attrs import evolve

from provd.cluster.access import ClusterAccess
from provd.cluster.connection import ClusterConnection
from provd.cluster.credentials.passwords import ClusterPasswords
from provd.cluster.status.survey import read_cluster
from provd.domain.cluster.cluster import FIELDS, Node, Survey
from provd.domain.cluster.recognition import Lookup
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Guests, Kind, Operation, OperationOptions, Safeguards
from provd.domain.text.secrets import Secret
from provd.operations.runner import Operations
from provd.operations.wipe import known_disks
from provd.preflight.checks.membership import other_member
from provd.preflight.collect import Preflight
from provd.store.host_changes import Fleet

LOOK_SECONDS = 5.0


class DecommissionStarter:
    """Looks up whether the host is a cluster member with guests before the operation starts."""

    def __init__(
        self,
        fleet: Fleet,
        access: ClusterAccess,
        connection: ClusterConnection,
        passwords: ClusterPasswords,
        operations: Operations,
        preflight: Preflight,
        *,
        drain: bool,
    ) -> None:
        self._fleet = fleet
        self._access = access
        self._connection = connection
        self._passwords = passwords
        self._operations = operations
        self._preflight = preflight
        self._drain = drain

    async def is_member(self, host: Host) -> bool:
        """Whether the cluster lists the host; if it does not answer in time, whether it did last time."""
        if self._connection.section.existing_node is None:
            return False
        with trio.move_on_after(LOOK_SECONDS), suppress(ClusterFailed):
            return await self.find_member(host) is not None
        return any(one.name.lower() == host.hostname.lower() for one in self._connection.remembered())

    async def start(self, host_id: HostId, password: Secret | None, by: str, *, wipe: bool) -> Operation:
        """`wipe`: erase all disks before the host is removed. Raises like `check`, and if it is busy."""
        options, _ = await self.check(self._fleet.host(host_id), password, wipe=wipe)
        operation = await self._operations.start(host_id, Kind.DECOMMISSION, by, options)
        if password is not None:
            self._passwords.give(operation.id, password)
        return operation

    async def check(
        self, host: Host, password: Secret | None, *, wipe: bool
    ) -> tuple[OperationOptions, Survey | None]:
        """Raises `ClusterFailed` if the cluster cannot be asked, and `Conflict` if the host cannot leave."""
        lookup = await self._preflight.look_up(host, password)
        survey, member = lookup.survey, lookup.node(host.hostname)
        if isinstance(survey, str):
            raise ClusterFailed(f"provd cannot ask the cluster: {survey}")
        _check_machine(host, lookup, wipe=wipe)
        if survey is not None and member is not None and member.online:
            _check_nothing_counts_on(member, survey)
        disks = self._fleet.store.read(lambda db: known_disks(db, host.id)) if wipe else None
        wanted = Safeguards(no_guests=wipe or (member is not None and member.online))
        options = OperationOptions(member=member, drain=self._drain, disks=disks, safeguards=wanted)
        if (
            survey is not None
            and member is not None
            and self._must_move_guests(host, member, survey, wipe=wipe)
        ):
            options = evolve(options, drain=True, guests=Guests.MOVE)
        return options, survey

    def _must_move_guests(self, host: Host, member: Node, survey: Survey, *, wipe: bool) -> bool:
        """Raises `Conflict` if they cannot move, or if Ceph needs the member."""
        if not member.online and not wipe:
            return False
        _check_can_leave(survey, member)
        guests = ", ".join(str(guest.vmid) for guest in survey.guests or () if guest.node == member.name)
        if guests and self._access.credentials.key is None:
            raise Conflict(f"{host.hostname} has guests: move {guests} to other members first")
        if guests and not member.online:
            raise Conflict(
                f"{host.hostname} is offline and has guests: {guests}. Start it, so that provd can move them"
                " to other members. Or remove it without erasing its disks"
            )
        return bool(guests)

    async def find_member(self, host: Host, password: Secret | None = None) -> Node | None:
        """The host's entry in the cluster, if there is one. Raises `ClusterFailed`."""
        if self._connection.section.existing_node is None:
            return None
        asked = await self._connection.member(password, avoid={host.hostname})
        cluster = await read_cluster(asked)
        return cluster.node(host.hostname) if cluster is not None else None


def _check_machine(host: Host, lookup: Lookup, *, wipe: bool) -> None:
    """Raises `Conflict` if the name of the host and its MAC address may mean two machines."""
    other = other_member(host.hostname, lookup)
    if other is not None and (other.blocks if wipe else other.final):
        raise Conflict(f"{other.message} {other.advice}")
    if wipe and lookup.namesake.links and not lookup.namesake.has(host.mac):
        raise Conflict(
            f"the member {host.hostname} has no network card {host.mac}, so provd would erase another "
            "machine. Remove it without erasing its disks, or register it with its own MAC address"
        )


def _check_nothing_counts_on(member: Node, survey: Survey) -> None:
    """Raises `Conflict`. Proxmox VE can only remove a QDevice or a replica while the member is online."""
    if survey.cluster is not None and survey.cluster.qdevice_votes:
        raise Conflict(
            f"the QDevice is set up for a cluster with {member.name}: run `pvecm qdevice remove` first"
        )
    if survey.replication is None:
        raise Conflict(f"provd could not read the replication jobs: {survey.unseen.get('replication')}")
    if jobs := ", ".join(job.id for job in survey.replication if job.involves(member.name)):
        raise Conflict(
            f"{member.name} has the replication jobs {jobs}: remove them first with `pvesr delete JOBID`"
        )


def _check_can_leave(survey: Survey, member: Node) -> None:
    """Raises `Conflict` if it runs Ceph, or if provd could not read what depends on it."""
    if survey.asked.partition(" ")[0] == member.name:
        raise Conflict(
            f"only {member.name} itself responds, and a node cannot remove itself from its cluster"
        )
    for field in ("guests", "qdevice_votes"):
        if field in survey.unseen:
            raise Conflict(f"provd could not read the cluster's {FIELDS[field]}: {survey.unseen[field]}")
    if survey.runs_ceph(member):
        raise Conflict(f"{member.name} runs Ceph: first remove its OSDs and services from Ceph")
    if reason := survey.why_ceph_is_unknown(member):
        raise Conflict(f"provd could not read whether {member.name} runs Ceph: {reason}. Nothing was changed")
