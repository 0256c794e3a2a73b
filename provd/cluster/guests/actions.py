"""Moves one guest of a dead node to another node, restores it, and starts it.

Each action checks the cluster before it acts and afterwards, and can be repeated.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.cluster.dead_node import confirmation
from provd.cluster.dead_node.is_dead import is_dead
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.guests import ha, move_config, temporary_options, unfinished
from provd.cluster.guests.backup_age import planned_restore, require_planned_age, warn_of_unread_storages
from provd.cluster.guests.move_config import UnfinishedMove
from provd.cluster.guests.recheck import GuestObservation, GuestObserver, run_on_node
from provd.cluster.guests.restore import restore, settle
from provd.cluster.ok_to_stop.unavailable import why_takes_no_guest
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.old_volumes.records import record_ha_state
from provd.cluster.rescued_guests.record import record_rescue, restore_record
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import HaService
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.condition import Backup, Place, Replica, split_volumes
from provd.domain.guests.data_sources import rank_sources
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.guests.recovery_options import in_older_backups
from provd.domain.text.untrusted_json import one_line
from provd.operations.context import Context
from provd.proxmox.read import guests
from provd.proxmox.read.guests import StoredGuest
from provd.store import holds, unfinished_steps
from provd.store.database import now
from provd.store.guests import final_backup, guest_orders, guest_progress
from provd.store.host_changes import Change
from provd.store.recovery import discarded_old_data, failback


@frozen
class GuestActions:
    """Carries out the order for one guest. Its methods raise `ClusterFailed` and `SshFailed`."""

    context: Context
    observer: GuestObserver
    order: GuestOrder
    declared_off: bool

    @property
    def label(self) -> str:
        return self.observer.label(self.order.vmid)

    async def bring(self) -> GuestObservation:
        """Move or restore the guest as ordered, without starting it, and return its new state.

        Afterwards the guest is on a node that has all its disks.
        """
        await temporary_options.undo(self.context.app_state, self.context.services.admin, self.order.vmid)
        observed = await self._bring()
        service = self._service(observed)
        if service is not None and service.state == "disabled":
            await self._take_from_ha(observed, service)  # A start in Proxmox VE would enable the service.
            if (before := self.observer.first.view.service(service.vmid)) and before.state == "stopped":
                await self._record_ha_state("stopped")
        if observed.found.guest.runs or not self.order.starts:
            await self.keep_old_data()
        return observed

    async def keep_old_data(self) -> None:
        """Remove the job that points at the dead node, if HA or the owner has taken the guest from there.

        HA must not be starting the guest. The end of the rescue tries it again, and reports a failure.
        """
        guard = self.context.services[ReplicationGuard]
        vmid = self.order.vmid
        if self.order.target and self.observer.first.view.jobs_of(vmid) and not guard.has_paused_jobs(vmid):
            with suppress(ClusterFailed, SshFailed):
                await guard.keep_old_data(self.context.host, [vmid])

    async def _bring(self) -> GuestObservation:
        """Give the guest all its disks by a rescue, a restore or its replica, unless it has them already."""
        order = self.order
        observed = await self._observe()
        if order.action is GuestAction.RESTORE and observed.found.guest.is_node_online:
            notes = await settle(partial(run_on_node, self.context, observed.stored.node), order.vmid)
            await unfinished.report_notes(self.context, self.label, notes)
            observed = await self._observe() if observed.found.guest.is_unfinished else observed
        if order.target:
            return await self._rescue(observed)
        if observed.found.guest.is_whole:
            return observed
        if order.action is GuestAction.START or await self.observer.is_running(observed):
            raise ClusterFailed(f"provd has not found all its disks. {observed.found.message}")
        if order.action is GuestAction.RESTORE:
            return await self._restore_here(observed)
        return await self._use_replica(observed)

    def waits_for_consent(self) -> bool:
        """Whether a replacement has restored it without some data, and leaves its start to the owner."""
        context = self.context
        planned = planned_restore(context, self.order.vmid)
        if planned is None or not planned.needs_all_data:
            return False
        if self.order.vmid in context.store.read(lambda db: final_backup.of(db, context.host_id)):
            return False  # The step that brings such a guest back takes it off the list unless it fails.
        return bool(self._came_without())

    def _came_without(self) -> list[str]:
        tasks = self.context.store.read(lambda db: guest_orders.of(db, self.context.host_id, self.order.vmid))
        return [key for task in tasks for key in task.came_without]

    async def start(self, observed: GuestObservation) -> str:
        """Start the guest, through HA if that manages it, take it off the task list, and return its node."""
        context = self.context
        guest = observed.found.guest
        node = observed.stored.node
        if not guest.is_node_online:
            raise ClusterFailed(f"{node} is offline")
        await self.show(GuestStage.STARTING, node)
        if not await self.observer.is_running(observed):
            if not self.order.target:  # A rescue has the consent before it changes anything.
                self._require_consent(self._came_without())
            await self._require_needs(observed.stored, node)
            await self._require_home_off(observed)
            service = self._service(observed)
            if service is not None and not await self._take_from_ha(observed, service):
                node = await ha.start(self.observer, service, node)
            else:
                command = guests.guest_command(guest.kind, "start", guest.vmid)
                done = await self.observer.on(node)(command)
                # A start from before a restart of provd can have come first.
                if not await self.observer.is_running(observed):
                    refusal = one_line(done.stderr.strip()) if done.exit_status != 0 else ""
                    raise ClusterFailed(refusal or "it does not run after its start. See its task log")
        await self._record_ha_state("started")
        await self.remove_from_task_list()
        await context.report(Event.GUEST_STARTED, f"{guest.label} runs")
        return node

    async def _take_from_ha(self, observed: GuestObservation, service: HaService) -> bool:
        """Let HA ignore the guest if its replication is paused, and return whether it is."""
        guard = self.context.services[ReplicationGuard]
        if service.state == "error" and guard.has_paused_jobs(service.vmid):
            await ha.disable(self.context, service)  # HA leaves that state in no other way.
        return await guard.take_from_ha(observed.view, service)

    async def _record_ha_state(self, state: str) -> None:
        if self.order.vmid in self.context.services.admin.paused_replication:
            await self.context.app_state.change(partial(record_ha_state, self.order.vmid, state))

    async def remove_from_task_list(self) -> None:
        """Remove the guest from the host's list of guests that need action."""
        host_id = self.context.host_id
        vmid = self.order.vmid
        await self.context.app_state.change(lambda change: guest_orders.remove(change.db, host_id, vmid))

    async def show(self, stage: GuestStage, node: str = "", detail: str = "") -> None:
        """Save the guest's current stage, which the operation shows as its progress."""
        progress = GuestProgress(self.order.vmid, stage, node or self.order.target, detail)
        await self.context.app_state.change(
            lambda change: guest_progress.put(change.db, self.context.operation.id, progress)
        )

    def _service(self, observed: GuestObservation) -> HaService | None:
        """Return the guest's HA service.

        None if it has none, or if provd has taken it from HA for the time being.
        """
        context = self.context
        service = observed.view.service(self.order.vmid)
        held = partial(holds.select, host_id=context.host_id, step=unfinished_steps.RETURN_TO_HA)
        taken = {hold.subject for hold in context.store.read(held)}
        return None if service and service.state == "ignored" and service.sid in taken else service

    async def _observe(self) -> GuestObservation:
        """Read the guest's current state, and record a sign of life if its dead node is online again."""
        observed = await self.observer.at(self.order)
        await self._notice_return(observed)
        return observed

    @property
    def _leaves_dead_node(self) -> bool:
        """Whether the order takes the guest from a dead node, by a rescue or by using its replica."""
        was_offline = self.context.node not in self.observer.first.view.online
        return bool(self.order.target) or (self.order.action is GuestAction.REPLICA and was_offline)

    async def _notice_return(self, observed: GuestObservation) -> None:
        """Record a sign of life if the dead node that the guest leaves is online again."""
        if self._leaves_dead_node and self.context.node in observed.view.online:
            await confirmation.record_sign_of_life(self.context)

    async def _require_home_off(self, observed: GuestObservation) -> None:
        """Refuse to start a moved guest whose node has run again: it may have newer data, or run it."""
        await self._notice_return(observed)
        if self._leaves_dead_node and (reason := await confirmation.why_ended(self.context)):
            home = self.context.host.hostname
            node = observed.stored.node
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

    async def _rescue(self, observed: GuestObservation) -> GuestObservation:
        """Bring the guest to the order's target with its own disks, from a backup or from its replica.

        HA, the old node or an earlier attempt may have done some of it since the plan.
        """
        order = self.order
        guest = observed.found.guest
        if await self.observer.is_running(observed) or self._has_arrived(observed):
            return observed
        if guest.is_node_online and not guest.has_moved:
            raise ClusterFailed(f"{guest.node} is online again, so it stays there")
        if guest.is_node_online and await ha.disable(self.context, observed.view.service(order.vmid)):
            observed = (
                await self._observe()
            )  # HA tries a guest that does not start on one member after another.
        if self._has_own_disks(observed):
            await self._move(observed, order.target, order.without)
            return await self._require_arrival(order.target, "its own disks")
        if order.action is GuestAction.START:
            raise ClusterFailed(f"provd has not found all its disks. {observed.found.message}")
        if order.action is GuestAction.RESTORE:
            return await self._restore_on_target(observed)
        return await self._use_replica(observed)

    def _has_arrived(self, observed: GuestObservation) -> bool:
        """Whether the guest has already moved with all its disks to an acceptable online node, as ordered."""
        guest = observed.found.guest
        config = observed.stored.config
        if not (guest.is_whole and guest.has_moved and guest.is_node_online):
            return False
        is_chosen = (
            guest.node == self.order.target
            or guest.is_managed_by_ha
            or self.order.action is GuestAction.RESTORE  # An earlier rescue had another target.
        )
        return is_chosen and config.without(self.order.without) == config

    def _has_own_disks(self, observed: GuestObservation) -> bool:
        """Whether the target can use all disks that the guest keeps, so that no backup or replica is needed.

        A name on a local storage means another volume on each node.
        """
        guest = observed.found.guest
        return not guest.is_unfinished and all(
            volume.is_found if guest.node == self.order.target else volume.place is Place.SHARED
            for volume in guest.volumes
            if not volume.is_path and volume.key not in self.order.without
        )

    async def _use_replica(self, observed: GuestObservation) -> GuestObservation:
        """Move the guest's configuration to the node with its replica, and warn of disks that it lacks."""
        order = self.order
        guest = observed.found.guest
        replica = observed.found.replica
        if replica is None or order.target not in ("", replica.node):
            raise ClusterFailed(f"provd does not start it from a replica. {observed.found.message}")
        lacks = self._accepted(observed, guest.replica_lacks)
        await self._move(observed, replica.node, order.without if order.target else lacks, replica)
        after = await self._require_arrival(replica.node, f"its replica of {replica.at:%F %R} UTC")
        await self._report_losses(lacks, after, "replica")
        return after

    async def _restore_here(self, observed: GuestObservation) -> GuestObservation:
        """Restore the guest's lost volumes from its backup on its present node, and return its new state."""
        guest = observed.found.guest
        backup = observed.found.backup
        if backup is None or not guest.is_node_online:
            scope = f" provd has only looked for the backup {one_line(self.order.backup)}."
            raise ClusterFailed(
                f"provd does not restore it. {observed.found.message}{scope if self.order.backup else ''}"
            )
        require_planned_age(self.context, guest, backup)
        await warn_of_unread_storages(self.context, guest)
        parts = split_volumes(guest)
        await ha.disable(self.context, self._service(observed))
        await self._pause_replication(observed)
        await self._set_came_without(parts.lacking)
        await self._restore(observed.stored, backup, self._storages(observed, parts.restored), parts.lacking)
        after = await self._observe()
        restored = after.found.guest
        if restored.is_unfinished or any(
            not volume.is_path and not volume.is_found for volume in restored.volumes
        ):
            raise ClusterFailed(f"its disks are still missing after the restore. {after.found.message}")
        await self._report_losses(parts.lacking, after, "backup", *in_older_backups(guest.older))
        return after

    async def _restore_on_target(self, observed: GuestObservation) -> GuestObservation:
        """Move the guest's configuration to the order's target, and restore its lost volumes there.

        If the restore fails, the configuration goes back to the dead node.
        """
        context = self.context
        order = self.order
        guest = observed.found.guest
        parts = split_volumes(guest, elsewhere=True)
        # The plan may not have been able to read the backup, which can turn out to be missing, or older.
        ranking = rank_sources(guest, without=order.without)
        if guest.replica is not None and ranking.replica_supersedes_backup:
            raise ClusterFailed(
                f"provd has found no usable backup that is newer than its replica on {guest.replica.node}. "
                f"{observed.found.message} "
                f"The plan of `provd host rescue {context.host.hostname}` now offers the best "
                "backup or replica"
            )
        if not order.backup and ranking.needs_owner_for_backup(now()):
            raise ClusterFailed(
                f"its backup may not have its newest data. {observed.found.message} "
                f"The plan of `provd host rescue {context.host.hostname}` now offers the choice"
            )
        if guest.backup is None or set(parts.doubtful) - set(order.without):
            raise ClusterFailed(f"provd does not restore it. {observed.found.message}")
        local = (volume for volume in guest.volumes if volume.place is Place.PRESENT and not volume.is_path)
        if guest.node != order.target and any(volume.key not in order.without for volume in local):
            raise ClusterFailed(f"it is on {guest.node} now, which has some of its disks")
        lacks = self._accepted(observed, parts.lacking)
        # The plan may have had to assume that a backup which it could not open lacks them.
        restored = [key for key in parts.restored if key in order.storages or key not in order.without]
        dropped = [key for key in order.without if key not in restored]
        storages = self._storages(observed, restored)
        if not restored:
            raise ClusterFailed(f"{guest.backup.volume} has none of the disks that it needs")
        move = UnfinishedMove(evolve(observed.stored, node=context.node), order.target)
        failure = None
        try:
            await self._move(observed, order.target, dropped, guest.backup, restored)
            moved = await guests.read_guests(self.observer.on(order.target), "", [order.vmid])
            if [config.node for config in moved] != [order.target]:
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
        await self._report_losses(lacks, after, "backup", *in_older_backups(guest.older))
        return after

    def _storages(self, observed: GuestObservation, keys: Collection[str]) -> dict[str, str]:
        """Map each disk key to the storage to restore it to: the ordered one, or its present one."""
        return {
            disk.key: self.order.storages.get(disk.key, disk.storage)
            for disk in observed.stored.disks
            if disk.key in keys
        }

    async def _restore(
        self, guest: StoredGuest, backup: Backup, storages: Mapping[str, str], dropped: Collection[str] = ()
    ) -> None:
        """Restore volumes on the guest's node, and report the progress.

        It takes as long as the backup needs.
        """
        context = self.context
        await self.show(GuestStage.RESTORING, guest.node)
        await context.report(Event.GUEST_RESTORED, f"restoring {guest.label} from {backup.volume}")
        notes = await restore(
            partial(run_on_node, context, guest.node),
            guest,
            backup,
            storages=storages,
            dropped=dropped,
            is_home=guest.node == context.node,
            progress=partial(self.show, GuestStage.RESTORING, guest.node),
        )
        former = f"/etc/pve/nodes/{guest.node}/*/{guest.vmid}.conf.before-restore-*"
        await context.report(
            Event.GUEST_RESTORED, f"{guest.label} was restored. Its former configuration stays as {former}"
        )
        await unfinished.report_notes(context, guest.label, notes)

    async def _move(
        self,
        observed: GuestObservation,
        target: str,
        dropped: Collection[str],
        copy: Backup | Replica | None = None,
        restored: Collection[str] = (),
    ) -> None:
        """Move the guest's configuration to `target` without the lines of `dropped`, and record its old node.

        It first disables the guest in HA and, where needed, pauses its replication. `copy` is the backup or
        replica that provides its data. Without one, it keeps its own disks.
        """
        context = self.context
        stored = observed.stored
        guest = observed.found.guest
        await self.show(GuestStage.MOVING, target)
        await self._require_movable(observed)
        if closed := context.store.read(lambda db: why_takes_no_guest(db, target, context.operation)):
            raise ClusterFailed(closed)
        await self._require_needs(stored, target, [*dropped, *restored])
        await ha.disable(context, observed.view.service(guest.vmid))
        # A system disk survives if only the power supply has died.
        is_replica = isinstance(copy, Replica)
        places = {volume.place for volume in guest.volumes}
        has_old_data = bool(self.order.target or places - {Place.ABSENT, Place.SHARED})
        discarded = self._discarded_volumes(stored, copy)
        turns_home = any(job.involves(context.node) for job in observed.view.jobs_of(guest.vmid))
        if not is_replica or (has_old_data and not (discarded and turns_home)):
            await self._pause_replication(observed)
        leaves = [
            *dropped,
            *(() if is_replica or stored.node == target else self._unused_local_disks(stored)),
        ]

        def remember(change: Change) -> None:
            record_rescue(
                change, context.host_id, stored, guest, dropped=leaves, data_at=copy.at if copy else None
            )
            for name in discarded:
                failback.forget_volume(change.db, context.host_id, name)

        if restored:
            await unfinished.mark_cleanup_unfinished(context)
        await self._require_movable(observed)
        before = context.store.read(lambda db: failback.of(db, context.host_id)).get(guest.vmid)
        await context.app_state.change(remember)
        await self._set_came_without([disk.key for disk in stored.disks if disk.key in dropped])
        home = context.node if restored else ""
        command = move_config.take_over_command(stored, leaves, is_dead=not guest.is_node_online, home=home)
        if (done := await self.observer.on(target)(command)).exit_status != 0:
            await self._set_came_without(())
            if await self._has_stayed(stored, leaves):
                await context.app_state.change(
                    lambda change: restore_record(change.db, context.host_id, guest.vmid, before)
                )
            raise ClusterFailed(f"its configuration was not moved: {done.last_lines}")
        if dropped:
            message = f"{guest.label} moves to {target} without {', '.join(dropped)}"
            await context.report(Event.GUEST_MOVES, message, Level.WARNING)

    def _discarded_volumes(self, guest: StoredGuest, copy: Backup | Replica | None) -> list[str]:
        """Return the guest's volumes on the dead node that the owner lets replication overwrite."""
        choices = self.context.store.read(discarded_old_data.everyone)
        if not isinstance(copy, Replica) or (self.context.host.hostname, guest.vmid) not in choices:
            return []
        return [disk.name for disk in guest.disks if disk.key in copy.holds]

    async def _has_stayed(self, guest: StoredGuest, keys: Collection[str]) -> bool:
        """Whether the guest is still on its node with the lines of these keys. False if that cannot be read.

        A move that has failed halfway has taken these lines out, so its record is still needed.
        """
        lines = {line for line in (*guest.config.settings.items(), *guest.config.raw) if line[0] in keys}
        with suppress(ClusterFailed, SshFailed):
            return any(
                current.node == guest.node
                and lines <= {*current.config.settings.items(), *current.config.raw}
                for current in await guests.read_guests(self.context.services.admin.run, "", [guest.vmid])
            )
        return False

    def _unused_local_disks(self, guest: StoredGuest) -> list[str]:
        """Return the keys of the guest's `unused` disks that are not on a shared storage.

        Their names can mean other volumes on the target, and no migration works without them.
        """
        shared = {storage.storage for storage in self.observer.first.storages.values() if storage.is_shared}
        return [
            volume.key
            for volume in guest.config.volumes()
            if volume.key.startswith("unused") and volume.storage not in shared
        ]

    async def _require_movable(self, observed: GuestObservation) -> None:
        """Raise `ClusterFailed` unless the guest's configuration can safely move to another node.

        The cluster needs quorum, and neither the guest's old system nor HA may run it at the same time.
        """
        guest = observed.found.guest
        context = self.context
        machines = self.context.services[OldMachines]
        life = None
        if not guest.is_node_online:
            life = await (machines.recent_check if self.order.target else machines.observe)(context.host)
        cluster = await context.services.admin.cluster(None)
        if not cluster.quorate:
            raise ClusterFailed("the cluster has no quorum, so its configuration cannot move")
        if life is None:
            if await self.observer.is_running(observed):
                raise ClusterFailed(f"it runs on {guest.node}")
            return
        if guest.has_moved:
            raise ClusterFailed(
                f"it is on {guest.node}, which is offline too. Rescue the guests of that node"
            )
        node = cluster.node(guest.node)
        if life.answers or (node is not None and node.online):
            await confirmation.record_sign_of_life(context)
        elif reason := await confirmation.why_ended(context):
            raise ClusterFailed(f"{reason} Switch it off, and confirm that again")
        dead = is_dead(guest.node, node, life, declared_off=self.declared_off, other_machine=False)
        if dead.blocks:
            raise ClusterFailed(f"{dead.message} {dead.advice}")
        if (service := observed.view.service(guest.vmid)) is not None and service.state == ha.FROZEN:
            command = f"ha-manager set {service.sid} --state ignored"
            raise ClusterFailed(f"HA keeps it for {guest.node}. Run `{command}`, and try again")
        if guest.is_managed_by_ha:
            raise ClusterFailed(f"HA is about to recover it (state: {guest.ha_state}). Wait three minutes")

    async def _require_needs(self, guest: StoredGuest, node: str, without: Collection[str] = ()) -> None:
        """Raise `ClusterFailed` if the node lacks a bridge, device, directory or volume that the guest needs.

        The keys in `without` do not count. A container would start even on a share that is not mounted.
        """
        run = self.observer.on(node)
        guest = evolve(guest, config=guest.config.without(without))
        paths = dict(guests.needed_paths(guest))
        lacking = (
            [paths[path] for path in await guests.read_absent(run, paths) if path in paths] if paths else []
        )
        for storage in {disk.storage for disk in guest.disks if node != guest.node} - {""}:
            listed = await guests.read_volumes(run, storage)
            lacking += [
                disk.name for disk in guest.disks if disk.storage == storage and disk.name not in listed
            ]
        if lacking:
            raise ClusterFailed(f"{node} lacks {one_line(' and '.join(lacking))}")

    async def _require_arrival(self, target: str, data: str) -> GuestObservation:
        """Verify and report that the guest is on `target` with all its disks, and return its state.

        `data` says in the report where its data comes from.
        """
        after = await self.observer.at(self.order, has_arrived=True)
        if after.stored.node != target or not after.found.guest.is_whole:
            raise ClusterFailed(f"it is not complete on {target}. {after.found.message}")
        await self.context.report(Event.GUEST_RESTORED, f"{self.label} is on {target}, with {data}")
        return after

    def _accepted(self, observed: GuestObservation, lacks: Collection[str]) -> list[str]:
        """Return the keys in `lacks` whose data is lost, and raise unless the owner has accepted that.

        The plan of a rescue has already decided which bind mounts and devices its target has too.
        """
        paths = {disk.key for disk in observed.stored.disks if self.order.target and not disk.storage}
        lost = [key for key in lacks if key in self.order.without or key not in paths]
        self._require_consent(lost)
        return lost

    def _require_consent(self, lacks: Collection[str]) -> None:
        """Raise `ClusterFailed` unless the owner has accepted that the guest starts without these disks."""
        if keys := ", ".join(key for key in lacks if key not in self.order.without):
            refusal = f"provd does not start it without the data of {keys} unless you accept that"
            again = f". The plan of `provd host rescue {self.context.host.hostname}` now offers that"
            start = f"provd host guests {self.context.host.hostname} --start {self.order.vmid}"
            raise ClusterFailed(refusal + (again if self.order.target else f": `{start} --accept-missing`"))

    async def _pause_replication(self, observed: GuestObservation) -> None:
        """Pause and remove the guest's replication jobs.

        It happens before the guest moves, because nothing may depend on a step after that.
        """
        guard = self.context.services[ReplicationGuard]
        vmid = self.order.vmid
        await self._record_ha_state("stopped")  # It gets other data, on which only provd may start it.
        if jobs := [job.id for job in observed.view.jobs_of(vmid)]:
            await guard.pause(self.context.host, observed.stored, jobs)
            await guard.remove_jobs(vmid, is_leaving=True)

    async def _set_came_without(self, keys: Collection[str]) -> None:
        """Record the keys of the disks that the guest loses in its move or restore.

        Call it before the change, because afterwards the configuration no longer tells.
        """
        host_id = self.context.host_id
        vmid = self.order.vmid
        await self.context.app_state.change(
            lambda change: guest_orders.set_came_without(change.db, host_id, vmid, keys)
        )

    async def _report_losses(
        self, keys: Collection[str], after: GuestObservation, copy: str, *notes: str
    ) -> None:
        """Warn that these disks are empty or detached, because the backup or replica did not have them."""
        attached = {disk.key for disk in after.stored.disks}
        if losses := ", ".join(f"{key} is {'empty' if key in attached else 'detached'}" for key in keys):
            message = f"{self.label} lacks data that its {copy} did not have: {losses}"
            await self.context.report(Event.GUEST_WITHOUT_DISKS, ". ".join([message, *notes]), Level.WARNING)
