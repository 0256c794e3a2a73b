"""Asks nodes for their pending updates, and stores the answers for the pages."""

from collections.abc import Iterable
from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.background_jobs import BackgroundJob, Record
from provd.domain.checks import Check
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host
from provd.domain.updates.packages import UpdateReport, Updates
from provd.host_os.apt import commands, download
from provd.host_os.apt.replies import parse_updates
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read_limit import reading
from provd.store import hosts, operations
from provd.store.background_jobs.deferrals import host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db, now
from provd.store.host_changes import AppState
from provd.store.updates import pending
from provd.updates.failed_kernels import check_kernel
from provd.updates.result.complete_later import complete_results

POLL_SECONDS = 120.0
"""The pause between two searches for nodes that are due for a check."""
AGAIN_AFTER_FAILURE = timedelta(minutes=30)
"""How soon a node that did not answer is asked again."""
AT_ONCE = 4
"""How many nodes are asked at the same time."""
BEGIN_SECONDS = 20.0
"""The time limit for starting the download of packages on a node."""

UPDATES = BackgroundJob(
    name="updates",
    done="learned which updates {subject} needs",
    every=timedelta(hours=6),
    retry=timedelta(hours=6),  # This spares a failing repository. A silent node is asked sooner.
    overdue_after=timedelta(days=2),
    of_nodes=True,
    covered_by=("no_updates",),
    advice="Make sure that provd can log in, and that `apt-get update` works there.",
    label="Check for updates",
    command="provd cluster updates --refresh",
    href="/updates",
)


@frozen(eq=False)
class PendingUpdates:
    """Reads and stores the pending updates of nodes, on request and as a background job."""

    app_state: AppState
    admin: ClusterAdmin
    connection: ClusterConnection
    _limit: trio.CapacityLimiter = field(init=False, factory=lambda: trio.CapacityLimiter(AT_ONCE))

    def __attrs_post_init__(self) -> None:
        """Register the background job that checks each node for updates."""
        deferral = partial(host_deferral, self.app_state.store)
        self.app_state.background_jobs.add(
            ScheduledJob(
                UPDATES,
                self._check,
                self._subjects,
                deferral,
                self._is_wanted,
                pause=POLL_SECONDS,
                at_once=AT_ONCE,
            )
        )

    def nodes(self) -> list[Host]:
        """Return the hosts that were nodes of the cluster when it was last read, sorted by name."""
        names = {node.name.lower() for node in self.connection.remembered()}
        nodes = [
            host
            for host in self.app_state.store.read_cached(hosts.everyone)
            if host.hostname.lower() in names
        ]
        return sorted(nodes, key=lambda host: host.hostname)

    def last(self, host: Host) -> UpdateReport | None:
        """Return the host's stored report of pending updates. None if it has none, or was installed since."""
        return self.app_state.store.read(lambda db: pending.report_of(db, host.id))

    def check_kernel(self, name: str, found: Updates, *, unattended: bool = False) -> list[Check]:
        """Return a check if the node would boot a new kernel whose trial has failed before, or else none.

        The check is a warning, but blocks an `unattended` update.
        """
        return check_kernel(
            name, found, self.app_state.store.read(pending.failed_kernels), unattended=unattended
        )

    async def ask(self, host: Host, *, refresh: bool = True) -> Updates | NoAnswer:
        """Read and store the node's pending updates. Return them, or the reason why it did not answer.

        With `refresh`, it downloads the package lists first, and counts as a run of the background job.
        """
        updates = await self._ask(host, refresh=refresh)
        if refresh:
            await self.app_state.background_jobs.report(UPDATES, host.hostname, error=_error(updates))
        return updates

    async def _ask(self, host: Host, *, refresh: bool) -> Updates | NoAnswer:
        """Read the node's pending updates over SSH, store the report, and return them or why that failed.

        It also completes the open results of earlier updates. Without `refresh`, the stored report keeps the
        repository errors of the previous one.
        """
        updates: Updates | NoAnswer
        try:
            with reading(host.hostname, "its pending updates"):
                async with self.admin.open_node(host.hostname) as session:
                    updates = parse_updates(await session.run(commands.read_command(refresh=refresh)))
                    await complete_results(self.app_state.store, host.id, session.run)
        except (ClusterFailed, SshFailed) as exc:
            updates = NoAnswer(str(exc))
        last = self.last(host)
        kept = updates
        if not refresh and isinstance(updates, Updates) and last and isinstance(last.updates, Updates):
            kept = evolve(updates, repository_errors=last.updates.repository_errors)
        report = UpdateReport(at=now(), updates=kept)
        await self.app_state.store.write(lambda db: pending.put_report(db, host.id, report))
        return updates

    async def ask_all(self, chosen: Iterable[Host]) -> None:
        """Refresh the pending updates of these hosts, a few at a time, except those in an operation."""

        async def ask(host: Host) -> None:
            def busy(db: Db) -> bool:
                return operations.active_on(db, host.id) is not None

            async with self._limit:
                if not self.app_state.store.read(busy):
                    await self.ask(host)

        async with trio.open_nursery() as nursery:
            for host in chosen:
                nursery.start_soon(ask, host)

    async def download(self, chosen: Iterable[Host]) -> None:
        """Start the download of pending packages on all these hosts, without waiting for its end.

        Errors are ignored here, because the update of each host reports them.
        """

        async def begin(host: Host) -> None:
            with trio.move_on_after(BEGIN_SECONDS), suppress(ClusterFailed, SshFailed):
                async with self.admin.open_node(host.hostname) as session:
                    await download.begin(session.run)

        async with trio.open_nursery() as nursery:
            for host in chosen:
                nursery.start_soon(begin, host)

    def _subjects(self) -> dict[str, Host]:
        """Return the nodes that the background job checks, by name. There are none without an SSH key."""
        return {host.hostname: host for host in self.nodes()} if self.admin.key is not None else {}

    async def _check(self, name: str) -> str:
        """Refresh the pending updates of this node for the background job.

        Return the error, or an empty text.
        """
        return _error(await self._ask(self._subjects()[name], refresh=True))

    def _is_wanted(self, name: str, record: Record) -> bool:
        """Whether the node is to be checked for updates ahead of its regular time.

        It is if it has no report, as after an installation, and no attempt has failed. It also is if it did
        not answer last time, at least `AGAIN_AFTER_FAILURE` ago.
        """
        if (last := self.app_state.store.read_cached(_reports)[name]) is None:
            return not record.failures
        return isinstance(last.updates, NoAnswer) and abs(now() - last.at) >= AGAIN_AFTER_FAILURE


def _reports(db: Db) -> dict[str, UpdateReport | None]:
    """Return the stored report of pending updates of each host by name, with None for a host without one."""
    return {host.hostname: pending.report_of(db, host.id) for host in hosts.everyone(db)}


def _error(updates: Updates | NoAnswer) -> str:
    """Return why a node did not answer, or its repository and apt errors. Empty if there are none."""
    return (
        updates.reason
        if isinstance(updates, NoAnswer)
        else "; ".join((*updates.repository_errors, *updates.apt_errors))
    )
