"""Keeps HA, replication and the clients of a storage out of the way while a guest returns."""

from functools import partial

from attrs import evolve, frozen

from provd.cluster.drain.migrate import SHUTDOWN_SECONDS
from provd.cluster.guests import temporary_options
from provd.cluster.infrastructure_guests.wait import wait_until_answers
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.replication import commands as replication
from provd.cluster.rescued_guests import commands
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.cluster.rescued_guests.rename_volumes import run_slow
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.recovery.failback import PendingUndo, RemovedJob, RescuedGuest
from provd.domain.recovery.paused_replication import PausedJob
from provd.operations.context import Context
from provd.proxmox.commands.leave import ignore_command
from provd.proxmox.read import guests
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.ssh.shell import shell
from provd.recovery.failback.plan import PlannedFailback
from provd.store import unfinished_steps
from provd.store.guests import infrastructure_guests
from provd.store.recovery import failback
from provd.system.ssh import Completed

_AT_REST = ("started", "stopped", "disabled")


@frozen
class Surroundings:
    """Its methods raise `ClusterFailed` and `SshFailed`."""

    context: Context
    vmid: int

    @property
    def record(self) -> RescuedGuest:
        return self.context.store.read(lambda db: failback.of(db, self.context.host_id))[self.vmid]

    async def clear(self, look: HomeObservation, planned_failback: PlannedFailback) -> None:
        """HA would stop a guest hard, and drops the storages of a migration."""
        if not (planned_failback.placement or planned_failback.moves or planned_failback.belongings.lines):
            return
        admin, node = self.context.services.admin, look.configs[self.vmid].node
        services = [
            one for one in map(look.view.service, (self.vmid, *planned_failback.clients)) if one is not None
        ]
        states = {one.sid: "started" if one.state == "starting" else one.state for one in services}
        if busy := [f"{sid} is in the state {it}" for sid, it in states.items() if it not in _AT_REST]:
            raise ClusterFailed(f"{' and '.join(busy)}: wait for HA, or disable the service there")
        if planned_failback.placement:
            await self._prepare_job(look)
        clients = [
            look.configs[vmid] for vmid in planned_failback.clients if await self._runs(look.configs[vmid])
        ]
        owed = PendingUndo(services=tuple(states.items()), clients=tuple(one.vmid for one in clients))
        comes_from = self.record.comes_from if node == look.home.node else node
        await self._save(evolve(self.record, owed=owed, comes_from=comes_from))
        for sid in states:
            await admin.run(ignore_command(sid))
        for one in reversed(clients):
            message = f"shutting guest {one.vmid} down while its storage server {self.vmid} restarts"
            await self.context.report(Event.GUEST_MOVES, message)
            await self.output(one.node, commands.shutdown_command(one, SHUTDOWN_SECONDS))

    async def put_back(self) -> None:
        """It first waits for a migration or restart that has outlived its connection."""
        context, admin, record = self.context, self.context.services.admin, self.record
        for node in (await admin.cluster(None)).nodes:
            if node.online and node.name.lower() in (record.comes_from.lower(), context.host.hostname):
                await self.output(node.name, commands.wait_command(self.vmid))
        failure = None
        try:
            await self._start_clients(record.owed.clients)
            await temporary_options.undo(context.fleet, admin, self.vmid)
        except (ClusterFailed, SshFailed) as exc:
            failure = exc  # The guest itself still gets its replication and HA back.
        if record.owed.job is not None:
            await self._hand_over(record.owed.job, record.comes_from)
        later = tuple(it for it in record.owed.services if failure and not it[0].endswith(f":{self.vmid}"))
        if services := [one for one in record.owed.services if one not in later]:
            known = {one.sid for one in await admin.services(None)}
            for sid, state in (one for one in services if one[0] in known):
                await admin.run(shell('ha-manager set "$1" --state "$2"', sid, state))
        if failure is not None:
            await self._save(evolve(self.record, owed=evolve(record.owed, services=later, job=None)))
            raise failure
        if record.is_swap:
            await context.fleet.change(lambda it: failback.forget(it.db, context.host_id, self.vmid))
        elif record.owed != PendingUndo():
            await self._save(evolve(self.record, owed=PendingUndo()))

    async def wait_for_server(self, vmid: int, node: str) -> str:
        """Returns why a storage that this guest serves does not answer on `node`."""
        roles = [
            it
            for it in self.context.store.read(infrastructure_guests.get).of_guest(vmid)
            if it.storage or it.path
        ]
        if roles and not ((guest := await self.stored(vmid)) and await self._runs(guest)):
            return f"guest {vmid} does not run"
        for one in roles:
            if why := await wait_until_answers(partial(self.run, node), one):
                await self.context.report(Event.GUEST_NOT_STARTED, why, Level.WARNING)
                return why
        return ""

    async def _start_clients(self, vmids: tuple[int, ...]) -> None:
        server, problems = self.vmid, []
        for vmid in vmids:
            if (guest := await self.stored(vmid)) is None:
                continue
            await self.output(guest.node, commands.wait_command(vmid))
            if not await self._runs(guest):
                if why := await self.wait_for_server(server, guest.node):
                    raise ClusterFailed(f"guest {vmid} stays off: {why}")
                done = await self.run(guest.node, guests.guest_command(guest.kind, "start", vmid))
                if not await self._runs(guest):
                    problems.append(f"guest {vmid} did not start again: {done.last_lines}")
            server = vmid
        if problems:
            raise ClusterFailed("; ".join(problems))

    async def _prepare_job(self, look: HomeObservation) -> None:
        """A migration runs even a disabled job, and fails while the first run of a job copies the disks."""
        context, services = self.context, self.context.services
        for job in (job for job in look.view.jobs_of(self.vmid) if job.target == look.home.node):
            if job.disabled:
                await services[ReplicationGuard].pause(context.host, look.configs[self.vmid], [job.id])
                await services[ReplicationGuard].remove_jobs(self.vmid)
            else:
                await context.report(Event.CLUSTER_REPLICATION, f"replicating {job}")
                await replication.synchronize(services.admin, job)

    async def _hand_over(self, job: RemovedJob, former_node: str) -> None:
        context = self.context
        home = (await context.services.admin.cluster(None)).node(context.host.hostname)
        if home is not None and (guest := await self.stored(self.vmid)) is not None:
            was_enabled = context.has_unfinished(unfinished_steps.paused_replication_step(self.vmid))
            paused = PausedJob(
                id=job.next_id,
                target=home.name,
                was_enabled=was_enabled,
                is_removed=True,
                options=job.options,
            )
            await context.services[ReplicationGuard].take_over(context.host, guest, paused, former_node)

    async def stored(self, vmid: int) -> StoredGuest | None:
        return next(iter(await guests.read_guests(self.context.services.admin.run, "", [vmid])), None)

    async def run(self, node: str, command: str) -> Completed:
        return await run_slow(self.context, node, command)

    async def output(self, node: str, command: str) -> str:
        return await guests.output_of(partial(self.run, node), command)

    async def _runs(self, guest: StoredGuest) -> bool:
        return await guests.is_running(partial(self.run, guest.node), guest.kind, guest.vmid)

    async def _save(self, record: RescuedGuest) -> None:
        await self.context.fleet.change(lambda it: failback.put(it.db, self.context.host_id, record))
