"""Keeps the record current while the nodes run. What cannot be read now stays as it was."""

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
from provd.domain.guests.infrastructure_guests import Candidate, Proof, Servers, Service
from provd.domain.text.wording import listed
from provd.monitoring.health.ssh_checks import AT_ONCE, POOLS, READ_SECONDS
from provd.monitoring.infrastructure_guests import probe
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read import backups, services
from provd.proxmox.read import guests as remains
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.probe import ClusterView, NoAnswer, Probe, each, run_on
from provd.store import operations
from provd.store.background_jobs.deferrals import cluster_deferral, node_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.guests import infrastructure_guests, known_guests
from provd.store.host_changes import Change, Fleet

GUEST_SECONDS = 5.0

RECORDING = evolve(
    POOLS,
    name="servers",
    done="learned which guests are servers",
    every=timedelta(days=1),
    retry=timedelta(hours=1),
    overdue_after=timedelta(days=2),
    of_nodes=False,
    can_accept=True,
    covered_by=("unknown", "survey"),
    advice="Make sure that provd can log in to the nodes.",
)


@define(eq=False)
class ServerRecorder:
    fleet: Fleet
    connection: ClusterConnection
    admin: ClusterAdmin
    monitor: ClusterMonitor
    _seen: Hashable = field(init=False, default=None)
    """The guests and storages at the last attempt."""
    _reading: trio.Lock = field(init=False, factory=trio.Lock)

    def __attrs_post_init__(self) -> None:
        self.fleet.background_jobs.add(
            ScheduledJob(RECORDING, self._attempt, self._subjects, self._deferral, self._is_wanted)
        )

    async def read_now(self) -> str:
        """After a new survey. Returns why the record is not complete."""
        error = ""
        if self._subjects():
            error = await self._attempt()
            await self.fleet.background_jobs.report(RECORDING, error=error)
        return error

    @property
    def _survey(self) -> Survey | None:
        return self.monitor.last.survey if self.monitor.last is not None else None

    def _subjects(self) -> Sequence[str]:
        has_guests = self.fleet.store.read_cached(known_guests.everyone) or self.connection.servers.candidates
        return ("",) if has_guests and self.admin.key is not None else ()

    def _deferral(self, subject: str) -> str:
        if any(not one.paused for one in self.fleet.store.read_cached(operations.active)):
            return "an operation runs"
        return cluster_deferral(self.fleet.store, subject)

    def _is_wanted(self, _subject: str, _record: Record) -> bool:
        return self._survey is not None and _outline(self._survey) != self._seen

    async def _attempt(self, _subject: str = "") -> str:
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

    async def _read(self, survey: Survey, gaps: list[str]) -> Servers:
        """It adds to `gaps` why a part is missing. Raises `ClusterFailed`."""
        if survey.cluster is None or survey.guests is None or survey.storages is None:
            raise ClusterFailed("the cluster does not list its guests and storages")
        online, probe = ClusterView.of(survey).online, Probe(partial(run_on, self.admin))
        stored = await probe.ask(online, remains.read_guests, "", tuple(one.vmid for one in survey.guests))
        if isinstance(stored, NoAnswer):
            raise ClusterFailed(stored.reason)
        configs, record = {one.vmid: one.config for one in stored}, self.connection.servers
        present = {one.vmid: one for one in services.candidates(survey.guests, configs, record)}
        record = record.seeing(present.values())
        if not self.fleet.store.read_cached(operations.active):  # A restore moves a configuration aside.
            record = record.only(present)
        seen = await self._visit(online, survey.storages, gaps)
        record = after_visits(record, seen, [one.name for one in survey.cluster.nodes], survey.storages)
        record = await self._with_addresses(record, survey.guests, configs)
        return await _with_backups(record, probe, survey, gaps)

    async def _visit(
        self, online: Sequence[str], storages: Collection[Storage], gaps: list[str]
    ) -> dict[str, list[Service]]:
        """By node. One that refuses SSH is a concern of its own, so only a failure of all is an error."""
        seen, errors, limit = dict[str, list[Service]](), list[str](), trio.CapacityLimiter(AT_ONCE)

        async def visit(node: str) -> None:
            async with limit:
                try:
                    with trio.fail_after(READ_SECONDS):
                        async with self.admin.open_node(node) as session:
                            seen[node.lower()] = await probe.read_services(session.run, node, storages)
                except (ClusterFailed, SshFailed, trio.TooSlowError) as exc:
                    errors.append(f"{node}: {str(exc) or 'no response in time'}")
                    if isinstance(exc, ClusterFailed):
                        gaps.append(errors[-1])

        await each(visit, [one for one in online if not node_deferral(self.fleet.store, one)])
        if errors and not seen:
            raise ClusterFailed(min(errors))
        return {"": services.of_provd() + services.of_storages(storages), **dict(sorted(seen.items()))}

    async def _with_addresses(
        self, record: Servers, guests: Sequence[Guest], configs: Mapping[int, GuestConfig]
    ) -> Servers:
        """A guest behind a router, or with a card of its own, is only recognized by what it reports."""
        configured = {address for one in record.candidates.values() for address in one.configured}
        local = [one for one in record.services if any(ip_address(it).is_private for it in one.addresses)]
        unknown = [one for one in local if one.node and configured.isdisjoint(one.addresses | one.macs)]
        found, limit = dict(record.candidates), trio.CapacityLimiter(AT_ONCE)

        def may_tell(guest: Guest) -> bool:
            if guest.kind == "lxc":
                return any(one.via for one in unknown)
            return bool(unknown) and guest.vmid in configs and "agent" in configs[guest.vmid].settings

        async def ask(guest: Guest) -> None:
            async with limit:
                with suppress(ClusterFailed), trio.move_on_after(GUEST_SECONDS):
                    reported = await probe.read_addresses(member, guest)
                    found[guest.vmid] = evolve(found[guest.vmid], reported=reported)

        if asked := [
            one for one in guests if one.status == "running" and one.vmid in found and may_tell(one)
        ]:
            member = await self.connection.member()
            await each(ask, asked)
        return evolve(record, candidates=found)

    async def _save(self, record: Servers) -> None:
        def write(change: Change) -> None:
            old = infrastructure_guests.get(change.db)  # The owner may have corrected it meanwhile.
            new = evolve(record, corrections=old.corrections, read_at=change.at)
            infrastructure_guests.put(change.db, new)
            if (names := _names(new)) != _names(old):
                message = f"The nodes depend on {listed(names, 20) if names else 'no guest'}."
                change.note(NewActivity(event=Event.CLUSTER_SERVERS_CHANGED, message=message))

        if self.admin.has_cluster:
            await self.fleet.change(write)


def after_visits(
    record: Servers,
    seen: Mapping[str, Sequence[Service]],
    nodes: Collection[str],
    storages: Collection[Storage],
) -> Servers:
    """A member that was not seen keeps its services, unless the others have found them somewhere else."""
    fresh = Servers(services=tuple(one for found in seen.values() for one in found))
    unseen, enabled = (
        {one.lower() for one in nodes} - seen.keys(),
        {one.id for one in storages if not one.disabled},
    )
    kept = [
        evolve(one, resolved=frozenset(), macs=frozenset())
        for one in record.seeing(services=fresh.services).services
        if one.node in unseen and one.storage in ("", *enabled)
    ]
    return evolve(
        record, services=tuple(record.completed(fresh.completed(one)) for one in (*fresh.services, *kept))
    )


async def _with_backups(record: Servers, probe: Probe, survey: Survey, gaps: list[str]) -> Servers:
    """Only for guests that a storage for backups needs, because a listing can wake disks up."""
    storages = [one for one in survey.storages or () if "backup" in one.content and not one.disabled]
    vmids = tuple(sorted({vmid for one in storages for vmid in record.needed_for(one.id)}))
    homes, online = {one.vmid: one.node for one in survey.guests or ()}, ClusterView.of(survey).online
    running = {one.vmid for one in survey.guests or () if one.status == "running" and one.node in online}

    async def holds(guest: Candidate, storage: Storage) -> bool:
        nodes = [one for one in online if not storage.nodes or one in storage.nodes]
        nodes = [one for one in nodes if storage.shared or one == homes.get(guest.vmid)]
        if record.needed_for(storage.id) <= running:
            found = await probe.ask(nodes, backups.read_backups, storage.id, vmids)
            if not isinstance(found, NoAnswer):
                return any(one.vmid == guest.vmid and not one.defect for one in found)
            if nodes and not guest.backups_on and guest.vmid in record.needed_for(storage.id):
                gaps.append(f"{storage.id} does not list its backups ({found.reason})")
        return storage.id in guest.backups_on

    async def read(guest: Candidate) -> Candidate:
        asked = storages if guest.vmid in vmids else []
        answers = zip(asked, await each(partial(holds, guest), asked), strict=True)
        return evolve(guest, backups_on=frozenset(one.id for one, answer in answers if answer))

    return evolve(record, candidates={one.vmid: one for one in await each(read, record.candidates.values())})


def _outline(survey: Survey) -> Hashable:
    guests = frozenset((one.vmid, one.status == "running") for one in survey.guests or ())
    return guests, frozenset((one.id, one.server, one.path, one.disabled) for one in survey.storages or ())


def _names(record: Servers) -> list[str]:
    return sorted({str(one) for one in record.all if one.proof is not Proof.NAME})
