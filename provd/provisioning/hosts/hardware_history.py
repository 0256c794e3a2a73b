"""Keeps the hardware of each machine, and reports changes.

Each installation reports it. For running members, provd also asks the cluster, because memory and disks can
fail at any time.
"""

from collections.abc import Callable
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.baremetal.hardware import Disk, Hardware, with_listed
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.survey import read_disks, read_online_nodes
from provd.store import hosts
from provd.store.background_jobs.deferrals import cluster_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.baremetal import hardware
from provd.store.host_changes import Change, Fleet
from provd.store.monitoring import node_readings

EVERY = 600.0
"""Seconds between checks for restarted members."""
LONGEST = 24 * 3600.0
"""A member that does not restart is asked after this time."""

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
    """Save a report. `step` adds it to the earlier ones, because each has only a part of the hardware."""
    hardware.update(change.db, host_id, step, change.at)
    if changes := hardware.remember(change.db, host_id, change.at):
        change.note(
            NewActivity(
                event=Event.HOST_HARDWARE_CHANGED, message=changes, level=Level.WARNING, host_id=host_id
            )
        )


def replace_hardware(change: Change, host_id: HostId, found: Hardware) -> None:
    """Save a complete report that does not come from an installer."""
    hardware.keep(change.db, host_id, found, change.at)
    record_hardware(change, host_id, lambda _: found)


class NodeHardware:
    def __init__(self, fleet: Fleet, connection: ClusterConnection) -> None:
        self._fleet = fleet
        self._connection = connection
        self._asked: dict[HostId, float] = {}
        """When each host was asked last."""

    @property
    def scheduled_job(self) -> ScheduledJob:
        def subjects() -> list[str]:
            return [""] if store.read_cached(node_readings.everyone) else []

        store = self._fleet.store
        return ScheduledJob(
            HARDWARE, lambda _: self.look(), subjects, partial(cluster_deferral, store), pause=EVERY / 2
        )

    async def look(self) -> str:
        """Ask the cluster about members that have restarted since the last time, and about all once a day.

        Returns the errors of single members.
        """
        ready = [host for host in self._fleet.store.read(hosts.everyone) if host.state is State.READY]
        if not ready:
            return ""
        errors = []
        member = await self._connection.member()
        nodes = {node.node.lower(): node for node in await read_online_nodes(member)}
        for host in ready:
            node = nodes.get(host.hostname.lower())
            since = trio.current_time() - self._asked.get(host.id, -LONGEST)
            if node is None or since < min(node.uptime, LONGEST):
                continue
            try:
                await self._record(host, node.maxmem >> 20, await read_disks(member, node.node))
                self._asked[host.id] = trio.current_time()
            except ClusterFailed as exc:
                errors.append(f"{host.hostname}: {exc}")
        return "; ".join(errors)

    async def _record(self, host: Host, memory_mib: int, disks: tuple[Disk, ...]) -> None:
        def write(change: Change) -> None:
            if [one.state for one in hosts.some(change.db, [host.id])] == [State.READY]:
                record_hardware(
                    change,
                    host.id,
                    lambda known: evolve(known, memory_mib=memory_mib, disks=with_listed(known.disks, disks)),
                )

        await self._fleet.change(write)
