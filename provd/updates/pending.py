"""Asks members for their pending updates, and keeps the answers for the pages."""

from collections.abc import Iterable
from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.background_jobs import BackgroundJob, Record
from provd.domain.checks import Check
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import Host
from provd.domain.text.wording import duration
from provd.domain.updates.packages import UpdateReport, Updates
from provd.host_os.apt import commands, download
from provd.host_os.apt.commands import READ_SECONDS
from provd.host_os.apt.replies import parse_updates
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.store import hosts, operations
from provd.store.background_jobs.deferrals import host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db, now
from provd.store.host_changes import Fleet
from provd.store.updates import pending
from provd.updates.failed_kernels import check_kernel
from provd.updates.result.complete_later import complete_results

LOOK_SECONDS = 120.0
"""Pause between two searches for members that are due."""
AGAIN_AFTER_FAILURE = timedelta(minutes=30)
AT_ONCE = 4
BEGIN_SECONDS = 20.0

UPDATES = BackgroundJob(
    name="updates",
    done="learned which updates {subject} needs",
    every=timedelta(hours=6),
    retry=timedelta(hours=6),  # This spares a failing repository. A silent member is asked sooner.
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
    fleet: Fleet
    admin: ClusterAdmin
    connection: ClusterConnection
    _limit: trio.CapacityLimiter = field(init=False, factory=lambda: trio.CapacityLimiter(AT_ONCE))

    def __attrs_post_init__(self) -> None:
        deferral = partial(host_deferral, self.fleet.store)
        self.fleet.background_jobs.add(
            ScheduledJob(
                UPDATES,
                self._check,
                self._subjects,
                deferral,
                self._is_wanted,
                pause=LOOK_SECONDS,
                at_once=AT_ONCE,
            )
        )

    def members(self) -> list[Host]:
        """The hosts that the cluster listed last time, by name."""
        names = {one.name.lower() for one in self.connection.remembered()}
        found = [
            host for host in self.fleet.store.read_cached(hosts.everyone) if host.hostname.lower() in names
        ]
        return sorted(found, key=lambda host: host.hostname)

    def last(self, host: Host) -> UpdateReport | None:
        return self.fleet.store.read(lambda db: pending.report_of(db, host.id))

    def check_kernel(self, name: str, found: Updates, *, unattended: bool = False) -> list[Check]:
        return check_kernel(name, found, self.fleet.store.read(pending.failed_kernels), unattended=unattended)

    async def ask(self, host: Host, *, refresh: bool = True) -> Updates | str:
        """Returns the reason if the member does not answer. `refresh`: download the package lists first."""
        found = await self._ask(host, refresh=refresh)
        if refresh:
            await self.fleet.background_jobs.report(UPDATES, host.hostname, error=_error(found))
        return found

    async def _ask(self, host: Host, *, refresh: bool) -> Updates | str:
        found: Updates | str = f"no response within {duration(READ_SECONDS)}"
        with trio.move_on_after(READ_SECONDS):
            try:
                async with self.admin.open_node(host.hostname) as session:
                    found = parse_updates(await session.run(commands.read_command(refresh=refresh)))
                    await complete_results(self.fleet.store, host.id, session.run)
            except (ClusterFailed, SshFailed) as exc:
                found = str(exc)
        last, kept = self.last(host), found
        if not refresh and isinstance(found, Updates) and last and isinstance(last.updates, Updates):
            kept = evolve(found, repository_errors=last.updates.repository_errors)
        report = UpdateReport(at=now(), updates=kept)
        await self.fleet.store.write(lambda db: pending.put_report(db, host.id, report))
        return found

    async def ask_all(self, chosen: Iterable[Host]) -> None:
        """Except those that are busy with an operation."""

        async def ask(host: Host) -> None:
            def busy(db: Db) -> bool:
                return operations.active_on(db, host.id) is not None

            async with self._limit:
                if not self.fleet.store.read(busy):
                    await self.ask(host)

        async with trio.open_nursery() as nursery:
            for host in chosen:
                nursery.start_soon(ask, host)

    async def download(self, chosen: Iterable[Host]) -> None:
        """Let them all begin to download their packages. The update of each one reports a failure."""

        async def begin(host: Host) -> None:
            with trio.move_on_after(BEGIN_SECONDS), suppress(ClusterFailed, SshFailed):
                async with self.admin.open_node(host.hostname) as session:
                    await download.begin(session.run)

        async with trio.open_nursery() as nursery:
            for host in chosen:
                nursery.start_soon(begin, host)

    def _subjects(self) -> dict[str, Host]:
        return {host.hostname: host for host in self.members()} if self.admin.key is not None else {}

    async def _check(self, name: str) -> str:
        return _error(await self._ask(self._subjects()[name], refresh=True))

    def _is_wanted(self, name: str, record: Record) -> bool:
        """The member was installed since its last answer, or it has given none."""
        if (last := self.fleet.store.read_cached(_reports)[name]) is None:
            return not record.failures
        return isinstance(last.updates, str) and abs(now() - last.at) >= AGAIN_AFTER_FAILURE


def _reports(db: Db) -> dict[str, UpdateReport | None]:
    return {host.hostname: pending.report_of(db, host.id) for host in hosts.everyone(db)}


def _error(found: Updates | str) -> str:
    return found if isinstance(found, str) else "; ".join((*found.repository_errors, *found.apt_errors))
