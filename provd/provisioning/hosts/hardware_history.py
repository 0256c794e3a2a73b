"""Stores the hardware of each machine, and logs changes.

Each installation reports it. For running nodes, provd also queries the cluster, because memory and disks can
fail at any time.
"""

from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.baremetal.gpus import Gpu, parse_gpus
from provd.domain.baremetal.hardware import Disk, Hardware, with_listed
from provd.domain.errors import ClusterFailed, HostKeyMismatch
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.survey import read_disks, read_online_nodes
from provd.proxmox.read.node.machine import DESCRIBE_GPUS
from provd.proxmox.ssh.shell import shell
from provd.store import hosts
from provd.store.background_jobs.deferrals import cluster_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.baremetal import hardware
from provd.store.host_changes import AppState, Change
from provd.store.monitoring import node_readings

EVERY = 600.0
"""Seconds between checks for rebooted nodes."""
LONGEST = 24 * 3600.0
"""Seconds after which a node is queried again even if it has not rebooted."""
SSH_SECONDS = 10.0

HARDWARE = BackgroundJob(
    name="hardware",
    done="read the memory and the disks of all nodes",
    every=timedelta(seconds=EVERY),
    deadline=timedelta(minutes=5),
    overdue_after=timedelta(days=1),
    can_accept=True,
    covered_by=("survey",),
    advice="It would miss a lost disk. Make sure that Proxmox VE can show the page Disks of each node.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)


def record_hardware(change: Change, host_id: HostId, step: Callable[[Hardware], Hardware]) -> None:
    """Update the host's stored hardware with `step`, and log a warning if the hardware has changed.

    `step` adds a report to the earlier ones, because each has only a part of the hardware.
    """
    hardware.update(change.db, host_id, step, change.at)
    if changes := hardware.remember(change.db, host_id, change.at):
        change.note(
            NewActivity(
                event=Event.HOST_HARDWARE_CHANGED, message=changes, level=Level.WARNING, host_id=host_id
            )
        )


def replace_hardware(change: Change, host_id: HostId, found: Hardware) -> None:
    """Replace the host's stored hardware with a complete report, and log a warning if it has changed.

    This is for reports that do not come from an installer.
    """
    hardware.keep(change.db, host_id, found, change.at)
    record_hardware(change, host_id, lambda _: found)


@frozen(eq=False)
class NodeHardware:
    """The background job that reads the memory, disks and GPUs of running nodes."""

    _app_state: AppState
    _connection: ClusterConnection
    _admin: ClusterAdmin
    _asked: dict[HostId, float] = field(init=False, factory=dict)
    """When each host was last queried, on Trio's clock."""

    @property
    def scheduled_job(self) -> ScheduledJob:
        """The background job that regularly reads the hardware of the nodes."""

        def subjects() -> list[str]:
            """Return the job's single, unnamed subject, or none while provd has no readings of any node."""
            return [""] if store.read_cached(node_readings.everyone) else []

        store = self._app_state.store
        return ScheduledJob(
            HARDWARE, lambda _: self.observe(), subjects, partial(cluster_deferral, store), pause=EVERY / 2
        )

    async def observe(self) -> str:
        """Read and store the hardware of ready nodes that have rebooted, and of all once a day.

        Returns the errors of single nodes as one text, which is empty if there were none.
        """
        ready = [host for host in self._app_state.store.read(hosts.everyone) if host.state is State.READY]
        if not ready:
            return ""
        errors = []
        client = await self._connection.api_client()
        nodes = {node.node.lower(): node for node in await read_online_nodes(client)}
        for host in ready:
            node = nodes.get(host.hostname.lower())
            since = trio.current_time() - self._asked.get(host.id, -LONGEST)
            if node is None or since < min(node.uptime, LONGEST):
                continue
            try:
                disks = await read_disks(client, node.node)
                await self._record(host, node.maxmem >> 20, disks, await self._read_gpus(node.node))
                self._asked[host.id] = trio.current_time()
            except ClusterFailed as exc:
                errors.append(f"{host.hostname}: {exc}")
        return "; ".join(errors)

    async def _read_gpus(self, node: str) -> tuple[Gpu, ...] | None:
        """Read a node's GPUs over SSH. Returns None if provd cannot log in: it can work without a key."""
        with suppress(ClusterFailed, HostKeyMismatch):
            done = await self._admin.ask(node, shell(DESCRIBE_GPUS + "describe_gpus"), seconds=SSH_SECONDS)
            return parse_gpus(done.stdout)
        return None

    async def _record(
        self, host: Host, memory_mib: int, disks: tuple[Disk, ...], gpus: tuple[Gpu, ...] | None
    ) -> None:
        """Store what the node has reported, if its host is still ready. Unknown GPUs keep the known ones."""

        def update(known: Hardware) -> Hardware:
            return evolve(
                known,
                memory_mib=memory_mib,
                disks=with_listed(known.disks, disks),
                gpus=known.gpus if gpus is None else gpus,
            )

        def write(change: Change) -> None:
            if [current.state for current in hosts.some(change.db, [host.id])] == [State.READY]:
                record_hardware(change, host.id, update)

        await self._app_state.change(write)
