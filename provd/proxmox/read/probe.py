"""Queries the running nodes. A query that hangs does not delay or break another."""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Hashable, Iterable, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any, Self, cast

import trio
from attrs import Factory, frozen

from provd.domain.cluster.cluster import Cluster, Guest, HaService, ReplicationJob, Survey
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.recovery.paused_replication import PausedReplication
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import Run
from provd.proxmox.read.paths import ApiReader
from provd.proxmox.read_limit import reading
from provd.store.database import now
from provd.store.guests.future_dates import FutureDates
from provd.system.ssh.ssh_client import Completed

AT_ONCE = 6
"""sshd drops connections while more than ten are logging in."""

RunOn = Callable[[str, str], Awaitable[Completed]]
"""Runs a command on the node with that name. Raises `SshFailed`."""


async def run_on(admin: ClusterAdmin, node: str, command: str) -> Completed:
    """Run a command on a node in an SSH session of its own. Raises `SshFailed`.

    Commands that run at once share no session, because cancelling one can close its connection.
    """
    async with admin.open_node(node) as session:
        return await session.run(command)


@frozen(kw_only=True)
class ClusterObservation:
    """The nodes, guests, HA services and replication jobs of the cluster at one moment."""

    at: datetime
    cluster: Cluster | None
    guests: Sequence[Guest] = ()
    services: Sequence[HaService] = ()
    jobs: Sequence[ReplicationJob] | None = ()
    """The replication jobs, or None if provd could not read them."""
    infrastructure_guests: InfrastructureGuests = Factory(InfrastructureGuests)
    paused: Mapping[int, PausedReplication] = Factory(dict)
    future_dates: FutureDates = Factory(FutureDates)

    @classmethod
    def of(cls, survey: Survey, future_dates: FutureDates) -> Self:
        """Build the view from a survey. Guests and HA services that it could not read count as none."""
        return cls(
            at=survey.at,
            cluster=survey.cluster,
            guests=survey.guests or (),
            services=survey.ha_services or (),
            jobs=survey.replication,
            infrastructure_guests=survey.infrastructure_guests,
            future_dates=future_dates,
        )

    @classmethod
    async def read(cls, admin: ClusterAdmin, avoid: Collection[str] = ()) -> Self:
        """Read the view through a node that is not in `avoid`. Raises `ClusterFailed`."""
        at = now()
        cluster, guests, services, jobs = await admin.overview(avoid)
        return cls(
            at=at,
            cluster=cluster,
            guests=guests,
            services=services,
            jobs=jobs,
            infrastructure_guests=admin.infrastructure_guests,
            paused=admin.paused_replication,
            future_dates=admin.future_dates,
        )

    @property
    def is_quorate(self) -> bool:
        return self.cluster is not None and self.cluster.quorate

    @property
    def online(self) -> list[str]:
        """The names of the online nodes."""
        return [node.name for node in self.cluster.nodes if node.online] if self.cluster is not None else []

    def service(self, vmid: int) -> HaService | None:
        """Return the guest's HA service, or None if it has none or HA ignores it."""
        return next(
            (service for service in self.services if service.vmid == vmid and service.state != "ignored"),
            None,
        )

    def jobs_of(self, vmid: int) -> list[ReplicationJob]:
        """Return the guest's replication jobs."""
        return [job for job in self.jobs or () if job.guest == vmid]

    def replica_nodes(self, vmid: int) -> set[str]:
        """Return the targets of the guest's jobs, also of those that provd has removed for now."""
        paused = self.paused[vmid].jobs if vmid in self.paused else ()
        return {job.target for job in self.jobs_of(vmid)} | {job.target for job in paused if job.is_removed}


class _NotReached(NoAnswer):
    """The node could not be reached over SSH, so another one may answer."""


@frozen(eq=False)
class Probe:
    """Runs queries on nodes over SSH for one observation of the cluster.

    It asks a node each query only once.
    """

    run_on: RunOn
    _api: ApiReader | None = None
    _answers: dict[Hashable, object] = Factory(dict)
    _asking: defaultdict[Hashable, trio.Lock] = Factory(lambda: defaultdict(trio.Lock))
    _logins: defaultdict[str, trio.Semaphore] = Factory(lambda: defaultdict(lambda: trio.Semaphore(AT_ONCE)))

    async def ask[T](
        self, nodes: Sequence[str], read: Callable[..., Awaitable[T]], *arguments: Hashable
    ) -> T | NoAnswer:
        """Return `read(run, *arguments)` from the first of `nodes` that can be reached, or a `NoAnswer`.

        Results and failures are cached per node.
        """
        answer: object = NoAnswer("no running node has it")
        for node in nodes:
            if (key := (node, read, arguments)) not in self._answers:
                async with self._asking[key]:
                    if key not in self._answers:
                        self._answers[key] = await self._read(node, lambda run: read(run, *arguments))
            if not isinstance(answer := self._answers[key], _NotReached):
                break
        return cast("T | NoAnswer", answer)

    async def ask_cluster[T](
        self, nodes: Sequence[str], read: Callable[..., Awaitable[T]], *arguments: Hashable
    ) -> T | NoAnswer:
        """Like `ask`, for a query whose last argument is an `ApiReader` that may answer instead."""
        return await self.ask(nodes, read, *arguments, self._api)

    def cached[T](self, node: str, read: Callable[..., Awaitable[T]], *arguments: Hashable) -> T | None:
        """Return the result that `ask` already has from this node, or None if it has none or a failure."""
        answer = self._answers.get((node, read, arguments))
        return None if isinstance(answer, NoAnswer) else cast("T | None", answer)

    async def _read[T](self, node: str, read: Callable[[Run], Awaitable[T]]) -> T | NoAnswer:
        """Run one query on a node with a time limit, and turn a failure into a `NoAnswer`."""
        try:
            async with self._logins[node]:
                with reading(node, "its guests, storages and backups", is_separate=True):
                    return await read(partial(self.run_on, node))
        except SshFailed as exc:
            return _NotReached(str(exc))
        except ClusterFailed as exc:
            return NoAnswer(f"{node}: {exc}")


async def each[T, U](work: Callable[[T], Awaitable[U]], items: Iterable[T]) -> list[U]:
    """Run `work` for all items at once, and return the results in the order of `items`."""
    results: dict[int, Any] = {}

    async def keep(number: int, item: T) -> None:
        results[number] = await work(item)

    async with trio.open_nursery() as nursery:
        for number, item in enumerate(items):
            nursery.start_soon(keep, number, item)
    return [results[number] for number in sorted(results)]
