"""Keeps the record of infrastructure guests current while the nodes run.

What cannot be read stays as it was.
"""

from collections.abc import Collection, Hashable, Mapping, Sequence
from contextlib import suppress
from datetime import timedelta
from functools import partial
from ipaddress import ip_address

import trio
from attrs import define, evolve, field

from provd.cluster.monitor import ClusterMonitor
from provd.domain.activity import Event, NewActivity
from provd.domain.background_jobs import Record
from provd.domain.cluster.cluster import Guest, Storage, Survey
from provd.domain.errors import ClusterFailed, SshFailed, StoreUnavailable
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import InfrastructureGuests, KnownGuest, RoleEvidence, Service
from provd.domain.text.wording import listed
from provd.monitoring.health.ssh_checks import AT_ONCE, POOLS, READ_SECONDS
from provd.monitoring.infrastructure_guests import probe
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read import backups
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.node import services
from provd.proxmox.read.probe import Probe, each, run_on
from provd.store import operations
from provd.store.background_jobs.deferrals import cluster_deferral, node_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.guests import infrastructure_guests, known_guests
from provd.store.host_changes import AppState, Change

GUEST_SECONDS = 5.0

RECORDING = evolve(
    POOLS,
    name="servers",
    done="looked for infrastructure guests",
    every=timedelta(days=1),
    retry=timedelta(hours=1),
    overdue_after=timedelta(days=2),
    of_nodes=False,
    can_accept=True,
    covered_by=("unknown", "survey"),
    advice="Make sure that provd can log in to the nodes.",
)


@define(eq=False)
class InfrastructureRecorder:
    """The background job that finds out which guests the nodes depend on, and saves that."""

    app_state: AppState
    connection: ClusterConnection
    admin: ClusterAdmin
    monitor: ClusterMonitor
    _seen: Hashable = field(init=False, default=None)
    """The guests and storages at the last attempt."""
    _reading: trio.Lock = field(init=False, factory=trio.Lock)

    def __attrs_post_init__(self) -> None:
        self.app_state.background_jobs.add(
            ScheduledJob(RECORDING, self._attempt, self._subjects, self._deferral, self._is_wanted)
        )

    async def read_now(self) -> str:
        """Update the record of infrastructure guests now, after a new survey.

        Return why it is not complete, or an empty text.
        """
        error = ""
        if self._subjects():
            error = await self._attempt()
            await self.app_state.background_jobs.report(RECORDING, error=error)
        return error

    @property
    def _survey(self) -> Survey | None:
        return self.monitor.last.survey if self.monitor.last is not None else None

    def _subjects(self) -> Sequence[str]:
        """Return the job's single subject (an empty text) if there are guests and provd has an SSH key, else
        none, so that it does not run.
        """
        has_guests = (
            self.app_state.store.read_cached(known_guests.everyone)
            or self.connection.infrastructure_guests.candidates
        )
        return ("",) if has_guests and self.admin.key is not None else ()

    def _deferral(self, subject: str) -> str:
        """Return why the job has to wait (an operation runs, or the cluster's state forbids it), or ""."""
        if any(not operation.paused for operation in self.app_state.store.read_cached(operations.active)):
            return "an operation runs"
        return cluster_deferral(self.app_state.store, subject)

    def _is_wanted(self, _subject: str, _record: Record) -> bool:
        """Whether the job should run early, because guests or storages changed since the last attempt."""
        return self._survey is not None and _outline(self._survey) != self._seen

    async def _attempt(self, _subject: str = "") -> str:
        """Read and save the record of infrastructure guests once.

        Return the error or why a part is missing, or an empty text.
        """
        async with self._reading:
            if (survey := self._survey) is None:
                return "the cluster does not respond"
            self._seen = _outline(survey)
            gaps: list[str] = []
            try:
                await self._save(await self._read(survey, gaps))
            except (ClusterFailed, StoreUnavailable) as exc:
                return str(exc)
            return min(gaps, default="")

    async def _read(self, survey: Survey, gaps: list[str]) -> InfrastructureGuests:
        """Return the record of infrastructure guests, updated from the guests' configurations, the nodes'
        services and the backups.

        It adds to `gaps` why a part is missing. Raises `ClusterFailed`.
        """
        if survey.cluster is None or survey.guests is None or survey.storages is None:
            raise ClusterFailed("the cluster does not list its guests and storages")
        online = survey.online
        probe = Probe(partial(run_on, self.admin))
        stored = await probe.ask(
            online, guest_reader.read_guests, "", tuple(guest.vmid for guest in survey.guests)
        )
        if isinstance(stored, NoAnswer):
            raise ClusterFailed(stored.reason)
        configs = {guest.vmid: guest.config for guest in stored}
        record = self.connection.infrastructure_guests
        present = {guest.vmid: guest for guest in services.candidates(survey.guests, configs, record)}
        record = record.seeing(present.values())
        if not self.app_state.store.read_cached(operations.active):  # A restore moves a configuration aside.
            record = record.only(present)
        seen = await self._read_services(online, survey.storages, gaps)
        record = merge_services(record, seen, [node.name for node in survey.cluster.nodes], survey.storages)
        record = await self._with_addresses(record, survey.guests, configs)
        return await _with_backups(record, probe, survey, gaps)

    async def _read_services(
        self, online: Sequence[str], storages: Collection[Storage], gaps: list[str]
    ) -> dict[str, list[Service]]:
        """Read over SSH which services each online node uses, by node. The key "" has those of provd and the
        storages.

        A node that refuses SSH has an alert of its own, so only a failure of all raises `ClusterFailed`.
        """
        seen = dict[str, list[Service]]()
        errors = list[str]()
        limit = trio.CapacityLimiter(AT_ONCE)

        async def visit(node: str) -> None:
            """Read the services of one node over SSH, or record its error."""
            async with limit:
                try:
                    with trio.fail_after(READ_SECONDS):
                        async with self.admin.open_node(node) as session:
                            seen[node.lower()] = await probe.read_services(session.run, node, storages)
                except (ClusterFailed, SshFailed, trio.TooSlowError) as exc:
                    errors.append(f"{node}: {str(exc) or 'no response in time'}")
                    if isinstance(exc, ClusterFailed):
                        gaps.append(errors[-1])

        await each(visit, [node for node in online if not node_deferral(self.app_state.store, node)])
        if errors and not seen:
            raise ClusterFailed(min(errors))
        return {"": services.of_provd() + services.of_storages(storages), **dict(sorted(seen.items()))}

    async def _with_addresses(
        self, record: InfrastructureGuests, guests: Sequence[Guest], configs: Mapping[int, GuestConfig]
    ) -> InfrastructureGuests:
        """Return the record with the addresses that running guests report, asking only if a local service
        matches no guest's configuration.

        A guest behind a router, or with a NIC of its own, is only recognized by what it reports.
        """
        configured = {address for guest in record.candidates.values() for address in guest.configured}
        local = [
            service
            for service in record.services
            if any(ip_address(ip).is_private for ip in service.addresses)
        ]
        unknown = [
            service
            for service in local
            if service.node and configured.isdisjoint(service.addresses | service.macs)
        ]
        candidates = dict(record.candidates)
        limit = trio.CapacityLimiter(AT_ONCE)

        def may_tell(guest: Guest) -> bool:
            """Whether to ask the guest for its addresses: a container if an unknown service is behind a
            router, a VM with an agent if any is unknown.
            """
            if guest.kind == "lxc":
                return any(service.via for service in unknown)
            return bool(unknown) and guest.vmid in configs and "agent" in configs[guest.vmid].settings

        async def ask(guest: Guest) -> None:
            """Store the addresses that the guest reports. A failure or timeout is ignored."""
            async with limit:
                with suppress(ClusterFailed), trio.move_on_after(GUEST_SECONDS):
                    reported = await probe.read_addresses(api, guest)
                    candidates[guest.vmid] = evolve(candidates[guest.vmid], reported=reported)

        if asked := [
            guest
            for guest in guests
            if guest.status == "running" and guest.vmid in candidates and may_tell(guest)
        ]:
            api = await self.connection.api_client()
            await each(ask, asked)
        return evolve(record, candidates=candidates)

    async def _save(self, record: InfrastructureGuests) -> None:
        """Store the record with the owner's current corrections, and log it if the guests that the nodes
        depend on have changed.
        """

        def write(change: Change) -> None:
            old = infrastructure_guests.get(change.db)  # The owner may have corrected it meanwhile.
            new = evolve(record, corrections=old.corrections, read_at=change.at)
            infrastructure_guests.put(change.db, new)
            if (names := _names(new)) != _names(old):
                message = f"The nodes depend on {listed(names, 20) if names else 'no guest'}."
                change.note(NewActivity(event=Event.INFRASTRUCTURE_GUESTS_CHANGED, message=message))

        if self.admin.has_cluster:
            await self.app_state.change(write)


def merge_services(
    record: InfrastructureGuests,
    seen: Mapping[str, Sequence[Service]],
    nodes: Collection[str],
    storages: Collection[Storage],
) -> InfrastructureGuests:
    """Return the record with the services that were just `seen` on the nodes.

    A node that was not seen keeps its services, unless the others have found them somewhere else.
    """
    current = InfrastructureGuests(services=tuple(service for found in seen.values() for service in found))
    unseen = {node.lower() for node in nodes} - seen.keys()
    enabled = {storage.id for storage in storages if not storage.disabled}
    kept = [
        evolve(service, resolved=frozenset(), macs=frozenset())
        for service in record.seeing(services=current.services).services
        if service.node in unseen and service.storage in ("", *enabled)
    ]
    return evolve(
        record,
        services=tuple(
            record.completed(current.completed(service)) for service in (*current.services, *kept)
        ),
    )


async def _with_backups(
    record: InfrastructureGuests, probe: Probe, survey: Survey, gaps: list[str]
) -> InfrastructureGuests:
    """Return the record with the storages that hold a backup of each guest.

    It checks only guests that a backup storage needs, because a listing can wake disks up.
    """
    storages = [
        storage for storage in survey.storages or () if "backup" in storage.content and not storage.disabled
    ]
    vmids = tuple(sorted({vmid for storage in storages for vmid in record.needed_for(storage.id)}))
    homes = {guest.vmid: guest.node for guest in survey.guests or ()}
    online = survey.online
    running = {
        guest.vmid for guest in survey.guests or () if guest.status == "running" and guest.node in online
    }

    async def holds(guest: KnownGuest, storage: Storage) -> bool:
        """Whether the storage has an intact backup of the guest.

        If it cannot be listed now, the recorded answer stays.
        """
        nodes = [node for node in online if not storage.nodes or node in storage.nodes]
        nodes = [node for node in nodes if storage.shared or node == homes.get(guest.vmid)]
        if record.needed_for(storage.id) <= running:
            found = await probe.ask(nodes, backups.list_backups, storage.id, vmids)
            if not isinstance(found, NoAnswer):
                return any(backup.vmid == guest.vmid and not backup.defect for backup in found)
            if nodes and not guest.backups_on and guest.vmid in record.needed_for(storage.id):
                gaps.append(f"{storage.id} does not list its backups ({found.reason})")
        return storage.id in guest.backups_on

    async def read(guest: KnownGuest) -> KnownGuest:
        """Return the guest with the IDs of the storages that hold a backup of it."""
        asked = storages if guest.vmid in vmids else []
        answers = zip(asked, await each(partial(holds, guest), asked), strict=True)
        return evolve(guest, backups_on=frozenset(storage.id for storage, answer in answers if answer))

    return evolve(
        record, candidates={guest.vmid: guest for guest in await each(read, record.candidates.values())}
    )


def _outline(survey: Survey) -> Hashable:
    """Return a comparable summary of the survey's guests and storages, to notice when they change."""
    guests = frozenset((guest.vmid, guest.status == "running") for guest in survey.guests or ())
    return guests, frozenset(
        (storage.id, storage.server, storage.path, storage.disabled) for storage in survey.storages or ()
    )


def _names(record: InfrastructureGuests) -> list[str]:
    """Return the sorted descriptions of the infrastructure guests, without those only guessed by name."""
    return sorted({str(server) for server in record.all if server.proof is not RoleEvidence.NAME})
