"""Logs in to the nodes for what their API does not tell: pools, the vote of the QDevice, and boot disks."""

from collections.abc import Awaitable, Callable, Mapping
from datetime import timedelta
from functools import partial

import trio
from attrs import define, evolve, field

from provd.domain.background_jobs import BackgroundJob, Record
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.health import Reading
from provd.monitoring.health import boot_disks, pools, qdevice
from provd.monitoring.health.alerts import CHECK_CLUSTER
from provd.proxmox.admin import ClusterAdmin
from provd.store.background_jobs.deferrals import node_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState

READ_SECONDS = 30.0
PAUSE_SECONDS = 20.0
"""A new node is read within this time."""
AT_ONCE = 4

POOLS = BackgroundJob(
    name="pools",
    done="read the pools of {subject}",
    every=timedelta(minutes=10),
    overdue_after=timedelta(hours=1),
    of_nodes=True,
    covered_by=("unknown",),
    advice="Make sure that provd can log in there.",
    label=CHECK_CLUSTER.label,
    command=CHECK_CLUSTER.command,
    href=CHECK_CLUSTER.href,
)
# It is rarer, because it mounts the boot partitions.
BOOT_CHECK = evolve(
    POOLS,
    name="boot_check",
    done="learned which disks can boot {subject}",
    every=timedelta(hours=6),
    retry=timedelta(hours=1),
    overdue_after=timedelta(days=1),
    advice="Make sure that `lsblk` works there, and with ZFS also `zpool list -v`.",
)

Update = Callable[[Reading], Reading]


@define(eq=False)
class SshChecks:
    """The background jobs that read the pools, the QDevice vote and the boot disks of each node over SSH."""

    app_state: AppState
    admin: ClusterAdmin
    readings: Callable[[], Mapping[str, Reading]]
    keep: Callable[[str, Update], Awaitable[None]]
    """Changes the reading of a node."""
    on_new_votes: Callable[[], None]
    _outdated: set[str] = field(init=False, factory=set)
    """The nodes to read again: the vote of another node has changed, so theirs has probably changed too."""

    def __attrs_post_init__(self) -> None:
        add = self.app_state.background_jobs.add
        deferral = partial(node_deferral, self.app_state.store)
        add(
            ScheduledJob(
                POOLS, self._read_pools, self._nodes, deferral, self._wants_pools, pause=PAUSE_SECONDS
            )
        )
        add(
            ScheduledJob(BOOT_CHECK, self._read_boot, self._with_pools, self._boot_deferral, self._wants_boot)
        )

    async def read_all(self) -> None:
        """Read the pools and boot disks now, on all online nodes on which no operation runs."""
        limit = trio.CapacityLimiter(AT_ONCE)
        background_jobs = self.app_state.background_jobs

        async def read(name: str) -> None:
            """Read a node's pools, then its boot disks, unless deferred, and report to their jobs."""
            async with limit:
                if not node_deferral(self.app_state.store, name):
                    await background_jobs.report(POOLS, name, error=await self._read_pools(name))
                if name in self._with_pools() and not self._boot_deferral(name):
                    await background_jobs.report(BOOT_CHECK, name, error=await self._read_boot(name))

        async with trio.open_nursery() as nursery:
            for name in self._nodes():
                nursery.start_soon(read, name)

    def _nodes(self) -> Mapping[str, Reading]:
        """Return the reading of each node by name, or nothing if provd has no SSH key."""
        return self.readings() if self.admin.key is not None else {}

    def _last(self, name: str) -> Reading:
        """Return the last reading of the node, or an empty one."""
        return self._nodes().get(name, Reading())

    def _with_pools(self) -> list[str]:
        """Return the names of the nodes that have a pool or RAID."""
        return [name for name, reading in self._nodes().items() if reading.has_pools]

    def _wants_pools(self, name: str, record: Record) -> bool:
        """Whether to read the node's pools early: its QDevice vote is outdated, or they were never read and
        no attempt has failed.
        """
        return name in self._outdated or (self._last(name).pools_at is None and not record.failures)

    def _wants_boot(self, name: str, record: Record) -> bool:
        """Whether to read a node's boot disks early: too few could boot, and the last try is `AGAIN` old."""
        is_old = now() - (record.tried_at or record.due_since) >= boot_disks.AGAIN
        return is_old and self._last(name).boot_gap is not None

    def _boot_deferral(self, name: str) -> str:
        """Return why the node's boot disks are not read now, or an empty text.

        Unhealthy pools are a reason, because zpool can hang with them.
        """
        if self._last(name).degraded or self._last(name).pools_error:
            return "its pools are not healthy"
        return node_deferral(self.app_state.store, name)

    async def _read_pools(self, name: str) -> str:
        """Read the node's pools and QDevice vote over SSH into its reading. Return the error, or an empty
        text.

        A single failure does not change the health of the node.
        """
        self._outdated.discard(name)
        try:
            done = await self.admin.ask(name, pools.COMMAND, seconds=READ_SECONDS)
            degraded = pools.parse_degraded(done)
            vote = qdevice.parse_qdevice(done)
        except (ClusterFailed, SshFailed) as exc:
            reason = str(exc)
            record = self.app_state.background_jobs.record(POOLS, name)
            if record is not None and record.failures and not node_deferral(self.app_state.store, name):
                await self.keep(name, lambda old: evolve(old, pools_error=reason))
            return reason
        before = self._last(name)
        has_pools = pools.has_any(done)
        await self.keep(
            name,
            lambda old: evolve(
                old,
                degraded=degraded,
                has_pools=has_pools,
                pools_at=now(),
                pools_error="",
                qdevice=vote,
                boot_gap=old.boot_gap if has_pools else None,
            ),
        )
        if vote != before.qdevice:
            self._outdated = {other for other, reading in self._nodes().items() if reading.qdevice != vote}
            self.on_new_votes()
        return ""

    async def _read_boot(self, name: str) -> str:
        """Read over SSH whether enough disks of the node can boot, into its reading.

        Return the error, or an empty text.
        """
        try:
            done = await self.admin.ask(name, boot_disks.COMMAND, seconds=READ_SECONDS)
            gap = boot_disks.parse_boot_gap(done)
        except (ClusterFailed, SshFailed) as exc:
            return str(exc)
        await self.keep(name, lambda old: evolve(old, boot_gap=gap))
        return ""
