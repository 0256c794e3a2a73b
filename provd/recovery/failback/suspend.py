"""Suspends HA, replication and the clients of a storage while a guest returns, and resumes them."""

from collections.abc import Sequence
from functools import partial

from attrs import evolve, frozen

from provd.cluster.drain.migrate import SHUTDOWN_SECONDS
from provd.cluster.drain.shutdown import HA_IGNORED
from provd.cluster.guests import temporary_options
from provd.cluster.infrastructure_guests.wait import wait_until_answers
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.replication import commands as replication
from provd.cluster.rescued_guests import commands
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.cluster.rescued_guests.rename_volumes import run_slow
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import HostId
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.text.wording import capitalized
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.proxmox.commands.leave import ignore_command
from provd.proxmox.read import guests
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.ssh.shell import shell
from provd.recovery.failback.plan import PlannedFailback
from provd.store import holds, unfinished_steps
from provd.store.database import Db
from provd.store.guests import infrastructure_guests, known_guests
from provd.store.recovery import failback
from provd.system.ssh.ssh_client import Completed

_STEP_PREFIX = "finish_return_"
_AT_REST = ("started", "stopped", "disabled")


@frozen
class GuestSuspension:
    """Suspends and resumes what would disturb a guest's failback: HA, replication and storage clients.

    Its methods raise `ClusterFailed` and `SshFailed`.
    """

    context: Context
    vmid: int

    @property
    def record(self) -> RescuedGuest:
        """Return the guest's current rescue record from the database."""
        return self.context.store.read(lambda db: failback.of(db, self.context.host_id))[self.vmid]

    async def clear(self, observation: HomeObservation, plan: PlannedFailback) -> None:
        """Prepare the failback: ready the replication, make HA ignore the guests, and shut the clients down.

        What must be undone is recorded first. HA would stop a guest hard, and drops the target storages of a
        migration. Nothing happens if the plan changes nothing.
        """
        if not (plan.placement or plan.moves or plan.devices.lines):
            return
        admin = self.context.services.admin
        node = observation.configs[self.vmid].node
        services = [
            service
            for service in map(observation.view.service, (self.vmid, *plan.clients))
            if service is not None
        ]
        states = {
            service.sid: "started" if service.state == "starting" else service.state for service in services
        }
        if busy := [
            f"{sid} is in the state {state}" for sid, state in states.items() if state not in _AT_REST
        ]:
            raise ClusterFailed(f"{' and '.join(busy)}: wait for HA, or disable the service there")
        if plan.placement:
            await self._prepare_job(observation)
        clients = [
            observation.configs[vmid] for vmid in plan.clients if await self._runs(observation.configs[vmid])
        ]
        comes_from = self.record.comes_from if node == observation.home.node else node
        await self._save(evolve(self.record, comes_from=comes_from))
        await SERVICE.take(self.context, states, step_of(self.vmid))
        await CLIENT.take(
            self.context, {str(client.vmid): "running" for client in clients}, step_of(self.vmid)
        )
        for sid in states:
            await admin.run(ignore_command(sid))
        for client in reversed(clients):
            message = (
                f"shutting {client.label} down while {plan.guest.label}, which serves its storage, restarts"
            )
            await self.context.report(Event.GUEST_MOVES, message)
            await self.output(client.node, commands.shutdown_command(client, SHUTDOWN_SECONDS))

    async def put_back(self) -> None:
        """Undo `clear`: start the storage clients again, and restore options, replication and HA states.

        It first waits for a migration or restart that has outlived its connection. What fails keeps its hold.
        """
        context = self.context
        admin = self.context.services.admin
        step = step_of(self.vmid)
        record = context.store.read(lambda db: failback.of(db, context.host_id)).get(self.vmid)
        places = (record.comes_from.lower() if record else "", context.host.hostname)
        for node in (await admin.cluster(None)).nodes:
            if node.online and node.name.lower() in places:
                await self.output(node.name, commands.wait_command(self.vmid))
        failure = None
        try:
            clients = context.store.read(
                partial(holds.select, host_id=context.host_id, kind=CLIENT.name, step=step)
            )
            await self._start_clients([int(client.subject) for client in clients])
            await temporary_options.undo(context.app_state, admin, self.vmid)
        except (ClusterFailed, SshFailed) as exc:
            failure = exc  # The guest itself still gets HA back.
        await self._return_to_ha(f":{self.vmid}" if failure else "")
        if failure is not None:
            raise failure
        await context.resolve(step)
        if record is not None and record.is_swap:
            await context.app_state.change(
                lambda change: failback.forget(change.db, context.host_id, self.vmid)
            )

    async def _return_to_ha(self, suffix: str) -> None:
        """Give each held service whose ID ends with `suffix` its former state."""
        context = self.context
        step = step_of(self.vmid)
        if states := {sid: state for sid, state in SERVICE.of(context, step).items() if sid.endswith(suffix)}:
            for service in await context.services.admin.services(None):
                # The owner may have changed or removed a service.
                if (state := states.get(service.sid)) and service.state in ("ignored", "ignore"):
                    await context.services.admin.run(
                        shell('ha-manager set "$1" --state "$2"', service.sid, state)
                    )
            await context.app_state.change(
                lambda change: SERVICE.drop(change.db, context.host_id, states, step)
            )

    async def wait_for_server(self, vmid: int, node: str) -> str:
        """Wait until the storages that guest `vmid` serves answer on `node`.

        Return why one does not answer, or an empty string.
        """
        roles = [
            role
            for role in self.context.store.read(infrastructure_guests.get).of_guest(vmid)
            if role.storage or role.path
        ]
        if roles and not ((guest := await self.stored(vmid)) and await self._runs(guest)):
            return f"{roles[0].label} does not run"
        for role in roles:
            if why := await wait_until_answers(partial(self.run, node), role):
                await self.context.report(Event.GUEST_NOT_STARTED, why, Level.WARNING)
                return why
        return ""

    async def _start_clients(self, vmids: Sequence[int]) -> None:
        """Start these storage clients again in order, each once the server before it answers.

        Raises `ClusterFailed` if one stays off.
        """
        server = self.vmid
        problems = []
        for vmid in vmids:
            if (guest := await self.stored(vmid)) is None:
                continue
            await self.output(guest.node, commands.wait_command(vmid))
            if not await self._runs(guest):
                if why := await self.wait_for_server(server, guest.node):
                    raise ClusterFailed(f"{guest.label} stays off: {why}")
                done = await self.run(guest.node, guests.guest_command(guest.kind, "start", vmid))
                if not await self._runs(guest):
                    problems.append(f"{guest.label} did not start again: {done.last_lines}")
            server = vmid
        if problems:
            raise ClusterFailed("; ".join(problems))

    async def _prepare_job(self, observation: HomeObservation) -> None:
        """Before the migration, run the guest's replication jobs to its home node, and remove disabled ones.

        A migration runs even a disabled job, and fails while the first run of a job copies the disks. The
        replication guard puts the removed jobs back.
        """
        context = self.context
        services = self.context.services
        for job in (
            job for job in observation.view.jobs_of(self.vmid) if job.target == observation.home.node
        ):
            if job.disabled:
                await services[ReplicationGuard].pause(context.host, observation.configs[self.vmid], [job.id])
                await services[ReplicationGuard].remove_jobs(self.vmid)
            else:
                await context.report(Event.CLUSTER_REPLICATION, f"replicating {job}")
                await replication.synchronize(services.admin, job)

    async def stored(self, vmid: int) -> StoredGuest | None:
        """Read a guest's current configuration from the cluster, or return None if it does not exist."""
        return next(iter(await guests.read_guests(self.context.services.admin.run, "", [vmid])), None)

    async def run(self, node: str, command: str) -> Completed:
        """Run a shell command that may take long on a node, and return its result."""
        return await run_slow(self.context, node, command)

    async def output(self, node: str, command: str) -> str:
        """Run a shell command on a node and return its output. Raises `ClusterFailed` if it fails."""
        return await guests.output_of(partial(self.run, node), command)

    async def _runs(self, guest: StoredGuest) -> bool:
        return await guests.is_running(partial(self.run, guest.node), guest.kind, guest.vmid)

    async def _save(self, record: RescuedGuest) -> None:
        await self.context.app_state.change(
            lambda change: failback.put(change.db, self.context.host_id, record)
        )


def step_of(vmid: int) -> str:
    """Return the name of the unfinished step that lists the holds of a guest's failback."""
    return f"{_STEP_PREFIX}{vmid}"


def pending(db: Db, host_id: HostId) -> dict[int, str]:
    """Return a sentence about what each guest's failback has not undone."""
    return {
        int(entry.step.removeprefix(_STEP_PREFIX)): f"A return has not ended: {entry.message}"
        for entry in unfinished_steps.of(db, host_id)
        if entry.step.startswith(_STEP_PREFIX)
    }


async def _put_back(context: Context, held: Holds) -> None:
    await GuestSuspension(context, int(held.step.removeprefix(_STEP_PREFIX))).put_back()


def _start_commands(db: Db, held: Holds) -> str:
    clients = [guest for guest in known_guests.everyone(db) if str(guest.vmid) in held.originals]
    starts = [f"pvesh create /nodes/{one.node}/{one.kind}/{one.vmid}/status/start" for one in clients]
    return f"To start the guests that a return has shut down, run `{'; '.join(starts)}`" if starts else ""


CLIENT = HoldKind(
    name="storage_client_stopped",
    describe=lambda db, held: f"{capitalized(known_guests.labels(db, map(int, held.originals)))} may be off.",
    command=_start_commands,
    release=_put_back,
    seconds=120,
    order=60,
)
SERVICE = HoldKind(
    name="ha_ignored_for_return",
    describe=lambda _, held: f"HA ignores {held.subjects}.",
    command=HA_IGNORED.command,
    release=_put_back,
    seconds=120,
    order=65,
    takes_from_ha=True,
)
