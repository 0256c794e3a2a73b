"""Moves one guest of a dead member to another member, restores it, and starts it.

Each action looks at the cluster before it acts and afterwards, and can be repeated.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.cluster.dead_node import confirmation
from provd.cluster.dead_node.is_dead import is_dead
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.guests import ha, move_config, temporary_options, unfinished
from provd.cluster.guests.backup_age import require_planned_age
from provd.cluster.guests.move_config import UnfinishedMove
from provd.cluster.guests.recheck import GuestObservation, GuestObserver, run_on_node
from provd.cluster.guests.restore import restore, settle
from provd.cluster.ok_to_stop.unavailable import why_takes_no_guest
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.rescued_guests.record import remember_home, restore_record
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import HaService
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.guests.recovery_options import (
    Backup,
    Place,
    Replica,
    better_replica,
    in_older_backups,
    split_volumes,
)
from provd.domain.text.untrusted_json import one_line
from provd.operations.context import Context
from provd.proxmox.read import guests
from provd.proxmox.read.guests import StoredGuest
from provd.store import unfinished_steps
from provd.store.guests import guest_orders, guest_progress
from provd.store.host_changes import Change
from provd.store.recovery import failback


@frozen
class GuestActions:
    """Its methods raise `ClusterFailed` and `SshFailed`."""

    context: Context
    looks: GuestObserver
    order: GuestOrder
    declared_off: bool

    async def bring(self) -> GuestObservation:
        """Afterwards the guest is on a member that has all its disks, and no job points at a dead node."""
        await temporary_options.undo(self.context.fleet, self.context.services.admin, self.order.vmid)
        look = await self._bring()
        if jobs := look.view.jobs_of(self.order.vmid):
            with suppress(ClusterFailed):  # The background job repeats it. The guest must not stay down.
                await self.context.services[ReplicationGuard].check_jobs(evolve(look.view, jobs=jobs))
        return look

    async def _bring(self) -> GuestObservation:
        order, look = self.order, await self._look()
        if order.action is GuestAction.RESTORE and look.found.guest.is_node_online:
            notes = await settle(partial(run_on_node, self.context, look.stored.node), order.vmid)
            await unfinished.report_notes(self.context, order.vmid, notes)
            look = await self._look() if look.found.guest.is_unfinished else look
        if order.target:
            return await self._rescue(look)
        if look.found.guest.is_whole:
            return look
        if order.action is GuestAction.START or await self.looks.is_running(look):
            raise ClusterFailed(f"provd has not found all its disks. {look.found.message}")
        return await (self._restore_here if order.action is GuestAction.RESTORE else self._use_replica)(look)

    async def start(self, look: GuestObservation) -> str:
        """Returns where it runs."""
        context, guest, node = self.context, look.found.guest, look.stored.node
        if not guest.is_node_online:
            raise ClusterFailed(f"{node} is offline")
        await self.show(GuestStage.STARTING, node)
        if not await self.looks.is_running(look):
            if not self.order.target:  # A rescue has the consent before it changes anything.
                tasks = context.store.read(lambda db: guest_orders.of(db, context.host_id, guest.vmid))
                self._require_consent([key for one in tasks for key in one.came_without])
            await self._require_needs(look.stored, node)
            await self._require_home_off(look)
            if (service := self._service(look)) is not None:
                node = await ha.start(self.looks, service, node)
            else:
                command = guests.guest_command(guest.kind, "start", guest.vmid)
                done = await self.looks.on(node)(command)
                # A start from before a restart of provd can have come first.
                if not await self.looks.is_running(look):
                    refusal = one_line(done.stderr.strip()) if done.exit_status != 0 else ""
                    raise ClusterFailed(refusal or "it does not run after its start. See its task log")
        await self.take_off_the_list()
        await context.report(Event.GUEST_STARTED, f"guest {guest.vmid} runs")
        return node

    async def take_off_the_list(self) -> None:
        host_id, vmid = self.context.host_id, self.order.vmid
        await self.context.fleet.change(lambda change: guest_orders.remove(change.db, host_id, vmid))

    async def show(self, stage: GuestStage, node: str = "", detail: str = "") -> None:
        progress = GuestProgress(self.order.vmid, stage, node or self.order.target, detail)
        await self.context.fleet.change(
            lambda it: guest_progress.put(it.db, self.context.operation.id, progress)
        )

    def _service(self, look: GuestObservation) -> HaService | None:
        """None also if provd has taken it from HA, and gives it back later."""
        context, service = self.context, look.view.service(self.order.vmid)
        taken = context.store.read(
            lambda db: unfinished_steps.unfinished_guests(db, context.host_id, unfinished_steps.RETURN_TO_HA)
        )
        return None if service and service.state == "ignored" and service.sid in taken else service

    async def _look(self) -> GuestObservation:
        look = await self.looks.at(self.order)
        await self._notice_return(look)
        return look

    @property
    def _leaves_dead_node(self) -> bool:
        was_offline = self.context.node not in self.looks.first.view.online
        return bool(self.order.target) or (self.order.action is GuestAction.REPLICA and was_offline)

    async def _notice_return(self, look: GuestObservation) -> None:
        if self._leaves_dead_node and self.context.node in look.view.online:
            await confirmation.record_sign_of_life(self.context)

    async def _require_home_off(self, look: GuestObservation) -> None:
        """Refuse to start a moved guest whose node has run again: it may have newer data, or run it."""
        await self._notice_return(look)
        if self._leaves_dead_node and (reason := await confirmation.why_ended(self.context)):
            home, node = self.context.host.hostname, look.stored.node
            old_disks = (
                f"To use its newer disks on {home}, run `provd host return {home}`, and then see "
                f"`provd host volumes {home}`. "
            )
            raise ClusterFailed(
                f"it is on {node}, but provd has not started it. {reason} "
                f"{'' if self.order.action is GuestAction.START else old_disks}"
                f"To start it on {node}, make sure that {home} does not run it, and run "
                f"`provd host guests {home} --start {self.order.vmid}`"
            )

    async def _rescue(self, look: GuestObservation) -> GuestObservation:
        """HA, the old node or an earlier attempt may have done some of it since the plan."""
        order, guest = self.order, look.found.guest
        if await self.looks.is_running(look) or self._has_arrived(look):
            return look
        if guest.is_node_online and not guest.has_moved:
            raise ClusterFailed(f"{guest.node} is online again, so it stays there")
        if guest.is_node_online and await ha.disable(self.context, look.view.service(order.vmid)):
            look = await self._look()  # HA tries a guest that does not start on one member after another.
        if self._has_own_disks(look):
            await self._move(look, order.target, order.without)
            return await self._require_arrival(order.target, "its own disks")
        if order.action is GuestAction.START:
            raise ClusterFailed(f"provd has not found all its disks. {look.found.message}")
        return await (self._restore_on_target if order.action is GuestAction.RESTORE else self._use_replica)(
            look
        )

    def _has_arrived(self, look: GuestObservation) -> bool:
        guest, config = look.found.guest, look.stored.config
        if not (guest.is_whole and guest.has_moved and guest.is_node_online):
            return False
        is_chosen = (
            guest.node == self.order.target
            or guest.is_managed_by_ha
            or self.order.action is GuestAction.RESTORE  # An earlier rescue had another target.
        )
        return is_chosen and config.without(self.order.without) == config

    def _has_own_disks(self, look: GuestObservation) -> bool:
        """On the target. A name on a local storage means another volume on each node."""
        guest = look.found.guest
        return not guest.is_unfinished and all(
            one.is_found if guest.node == self.order.target else one.place is Place.SHARED
            for one in guest.volumes
            if not one.is_path and one.key not in self.order.without
        )

    async def _use_replica(self, look: GuestObservation) -> GuestObservation:
        order, guest, replica = self.order, look.found.guest, look.found.replica
        if replica is None or order.target not in ("", replica.node):
            raise ClusterFailed(f"provd does not start it from a replica. {look.found.message}")
        lacks = self._accepted(look, guest.replica_lacks)
        await self._move(look, replica.node, order.without if order.target else lacks, replica)
        after = await self._require_arrival(replica.node, f"its replica of {replica.at:%F %R} UTC")
        await self._name_losses(lacks, after, "replica")
        return after

    async def _restore_here(self, look: GuestObservation) -> GuestObservation:
        guest, backup = look.found.guest, look.found.backup
        if backup is None or not guest.is_node_online:
            scope = f" provd has only looked for the backup {one_line(self.order.backup)}."
            raise ClusterFailed(
                f"provd does not restore it. {look.found.message}{scope if self.order.backup else ''}"
            )
        require_planned_age(self.context, guest.vmid, backup)
        parts = split_volumes(guest)
        await ha.disable(self.context, self._service(look))
        await self._pause_replication(look)
        await self._set_came_without(parts.lacking)
        await self._restore(look.stored, backup, self._storages(look, parts.restored), parts.lacking)
        after = await self._look()
        found = after.found.guest
        if found.is_unfinished or any(not one.is_path and not one.is_found for one in found.volumes):
            raise ClusterFailed(f"its disks are still missing after the restore. {after.found.message}")
        await self._name_losses(parts.lacking, after, "backup", *in_older_backups(guest.older))
        return after

    async def _restore_on_target(self, look: GuestObservation) -> GuestObservation:
        context, order, guest = self.context, self.order, look.found.guest
        parts = split_volumes(guest, elsewhere=True)
        if (replica := better_replica(guest, order.without)) is not None:
            raise ClusterFailed(
                f"provd has found no usable backup that is newer than its replica on {replica.node}. "
                f"{look.found.message} "
                f"The plan of `provd host rescue {context.host.hostname}` now offers the best copy"
            )
        if guest.backup is None or set(parts.doubtful) - set(order.without):
            raise ClusterFailed(f"provd does not restore it. {look.found.message}")
        local = (one for one in guest.volumes if one.place is Place.PRESENT and not one.is_path)
        if guest.node != order.target and any(one.key not in order.without for one in local):
            raise ClusterFailed(f"it is on {guest.node} now, which has some of its disks")
        lacks = self._accepted(look, parts.lacking)
        # The plan may have had to assume that a backup which it could not open lacks them.
        restored = [key for key in parts.restored if key in order.storages or key not in order.without]
        dropped, storages = (
            [key for key in order.without if key not in restored],
            self._storages(look, restored),
        )
        if not restored:
            raise ClusterFailed(f"{guest.backup.volume} has none of the disks that it needs")
        move = UnfinishedMove(evolve(look.stored, node=context.node), order.target)
        failure = None
        try:
            await self._move(look, order.target, dropped, guest.backup, restored)
            moved = await guests.read_guests(self.looks.on(order.target), "", [order.vmid])
            if [one.node for one in moved] != [order.target]:
                raise ClusterFailed(f"its configuration has not arrived on {order.target}")
            await self._restore(moved[0], guest.backup, storages)
        except (ClusterFailed, SshFailed) as exc:
            failure = exc
        if failure is not None:
            with suppress(ClusterFailed, SshFailed):  # The end of the operation tries it again.
                await unfinished.settle(context, move)
            raise failure
        await unfinished.settle(context, move)
        after = await self._require_arrival(order.target, f"its backup of {guest.backup.at:%F %R} UTC")
        await self._name_losses(lacks, after, "backup", *in_older_backups(guest.older))
        return after

    def _storages(self, look: GuestObservation, keys: Collection[str]) -> dict[str, str]:
        return {
            one.key: self.order.storages.get(one.key, one.storage)
            for one in look.stored.disks
            if one.key in keys
        }

    async def _restore(
        self, guest: StoredGuest, backup: Backup, storages: Mapping[str, str], dropped: Collection[str] = ()
    ) -> None:
        """It takes as long as the backup needs."""
        context = self.context
        await self.show(GuestStage.RESTORING, guest.node)
        await context.report(Event.GUEST_RESTORED, f"restoring guest {guest.vmid} from {backup.volume}")
        notes = await restore(
            partial(run_on_node, context, guest.node),
            guest,
            backup,
            storages=storages,
            dropped=dropped,
            is_home=guest.node == context.node,
            progress=partial(self.show, GuestStage.RESTORING, guest.node),
        )
        await context.report(Event.GUEST_RESTORED, f"guest {guest.vmid} was restored")
        await unfinished.report_notes(context, guest.vmid, notes)

    async def _move(
        self,
        look: GuestObservation,
        target: str,
        dropped: Collection[str],
        copy: Backup | Replica | None = None,
        restored: Collection[str] = (),
    ) -> None:
        """Its configuration, without the lines of `dropped`. Without a `copy`, it keeps its own disks."""
        context, stored, guest = self.context, look.stored, look.found.guest
        await self.show(GuestStage.MOVING, target)
        await self._require_free(look)
        if closed := context.store.read(lambda db: why_takes_no_guest(db, target, context.operation)):
            raise ClusterFailed(closed)
        await self._require_needs(stored, target, [*dropped, *restored])
        await ha.disable(context, look.view.service(guest.vmid))
        # A system disk survives if only the power supply has died.
        is_replica = isinstance(copy, Replica)
        if not is_replica or any(one.place not in (Place.ABSENT, Place.SHARED) for one in guest.volumes):
            await self._pause_replication(look)
        leaves = [
            *dropped,
            *(() if is_replica or stored.node == target else self._unused_local_disks(stored)),
        ]

        def remember(change: Change) -> None:
            remember_home(
                change, context.host_id, stored, guest, dropped=leaves, data_at=copy.at if copy else None
            )

        if restored:
            await unfinished.announce(context)
        await self._require_free(look)
        before = context.store.read(lambda db: failback.of(db, context.host_id)).get(guest.vmid)
        await context.fleet.change(remember)
        await self._set_came_without([one.key for one in stored.disks if one.key in dropped])
        home = context.node if restored else ""
        command = move_config.take_over_command(stored, leaves, is_dead=not guest.is_node_online, home=home)
        if (done := await self.looks.on(target)(command)).exit_status != 0:
            await self._set_came_without(())
            if await self._has_stayed(stored, leaves):
                await context.fleet.change(
                    lambda it: restore_record(it.db, context.host_id, guest.vmid, before)
                )
            raise ClusterFailed(f"its configuration was not moved: {done.last_lines}")
        if dropped:
            message = f"guest {guest.vmid} moves to {target} without {', '.join(dropped)}"
            await context.report(Event.GUEST_MOVES, message, Level.WARNING)

    async def _has_stayed(self, guest: StoredGuest, keys: Collection[str]) -> bool:
        """A move that has failed halfway has taken these lines out, so its record is still needed."""
        lines = {one for one in (*guest.config.settings.items(), *guest.config.raw) if one[0] in keys}
        with suppress(ClusterFailed, SshFailed):
            return any(
                one.node == guest.node and lines <= {*one.config.settings.items(), *one.config.raw}
                for one in await guests.read_guests(self.context.services.admin.run, "", [guest.vmid])
            )
        return False

    def _unused_local_disks(self, guest: StoredGuest) -> list[str]:
        """Their names can mean other volumes on the target, and no migration works without them."""
        shared = {one.storage for one in self.looks.first.storages.values() if one.is_shared}
        return [
            one.key
            for one in guest.config.volumes()
            if one.key.startswith("unused") and one.storage not in shared
        ]

    async def _require_free(self, look: GuestObservation) -> None:
        """Neither its old system nor HA may run the guest at the same time."""
        guest, context, machines = look.found.guest, self.context, self.context.services[OldMachines]
        life = None
        if not guest.is_node_online:
            life = await (machines.recent_check if self.order.target else machines.look)(context.host)
        cluster = await context.services.admin.cluster(None)
        if not cluster.quorate:
            raise ClusterFailed("the cluster has no quorum, so its configuration cannot move")
        if life is None:
            if await self.looks.is_running(look):
                raise ClusterFailed(f"it runs on {guest.node}")
            return
        if guest.has_moved:
            raise ClusterFailed(
                f"it is on {guest.node}, which is offline too. Rescue the guests of that node"
            )
        member = cluster.node(guest.node)
        if life.answers or (member is not None and member.online):
            await confirmation.record_sign_of_life(context)
        elif reason := await confirmation.why_ended(context):
            raise ClusterFailed(f"{reason} Switch it off, and confirm that again")
        dead = is_dead(guest.node, member, life, declared_off=self.declared_off, other_machine=False)
        if dead.blocks:
            raise ClusterFailed(f"{dead.message} {dead.advice}")
        if (service := look.view.service(guest.vmid)) is not None and service.state == ha.FROZEN:
            command = f"ha-manager set {service.sid} --state ignored"
            raise ClusterFailed(f"HA keeps it for {guest.node}. Run `{command}`, and try again")
        if guest.is_managed_by_ha:
            raise ClusterFailed(f"HA is about to recover it (state: {guest.ha_state}). Wait three minutes")

    async def _require_needs(self, guest: StoredGuest, node: str, without: Collection[str] = ()) -> None:
        """A container would start on a share that is not mounted."""
        run, guest = self.looks.on(node), evolve(guest, config=guest.config.without(without))
        paths = dict(guests.needed_paths(guest))
        lacking = (
            [paths[one] for one in await guests.read_absent(run, paths) if one in paths] if paths else []
        )
        for storage in {one.storage for one in guest.disks if node != guest.node} - {""}:
            listed = await guests.read_volumes(run, storage)
            lacking += [one.name for one in guest.disks if one.storage == storage and one.name not in listed]
        if lacking:
            raise ClusterFailed(f"{node} lacks {one_line(' and '.join(lacking))}")

    async def _require_arrival(self, target: str, data: str) -> GuestObservation:
        after = await self.looks.at(self.order, has_arrived=True)
        if after.stored.node != target or not after.found.guest.is_whole:
            raise ClusterFailed(f"it is not complete on {target}. {after.found.message}")
        await self.context.report(
            Event.GUEST_RESTORED, f"guest {self.order.vmid} is on {target}, with {data}"
        )
        return after

    def _accepted(self, look: GuestObservation, lacks: Collection[str]) -> list[str]:
        """The plan of a rescue has judged which bind mounts and devices its target has too."""
        paths = {one.key for one in look.stored.disks if self.order.target and not one.storage}
        lost = [key for key in lacks if key in self.order.without or key not in paths]
        self._require_consent(lost)
        return lost

    def _require_consent(self, lacks: Collection[str]) -> None:
        if keys := ", ".join(key for key in lacks if key not in self.order.without):
            refusal = f"provd does not start it without the data of {keys} unless you accept that"
            again = f". The plan of `provd host rescue {self.context.host.hostname}` now offers that"
            start = f"provd host guests {self.context.host.hostname} --start {self.order.vmid}"
            raise ClusterFailed(refusal + (again if self.order.target else f": `{start} --accept-missing`"))

    async def _pause_replication(self, look: GuestObservation) -> None:
        """Remove the guest's jobs before it moves, because nothing may depend on a step after that."""
        guard, vmid = self.context.services[ReplicationGuard], self.order.vmid
        if jobs := [job.id for job in look.view.jobs_of(vmid)]:
            await guard.pause(self.context.host, look.stored, jobs)
            await guard.remove_jobs(vmid, is_leaving=True)

    async def _set_came_without(self, keys: Collection[str]) -> None:
        """Before the change, because afterwards the configuration no longer tells."""
        host_id, vmid = self.context.host_id, self.order.vmid
        await self.context.fleet.change(lambda it: guest_orders.set_came_without(it.db, host_id, vmid, keys))

    async def _name_losses(
        self, keys: Collection[str], after: GuestObservation, copy: str, *notes: str
    ) -> None:
        attached = {one.key for one in after.stored.disks}
        if losses := ", ".join(f"{key} is {'empty' if key in attached else 'detached'}" for key in keys):
            message = f"guest {self.order.vmid} lacks data that its {copy} did not have: {losses}"
            await self.context.report(Event.GUEST_WITHOUT_DISKS, ". ".join([message, *notes]), Level.WARNING)
