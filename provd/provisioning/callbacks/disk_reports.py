"""Decides which disks the installer erases, from what the machine reports before it gets its answer file.

The live system (its `tasks/inspect.sh`) repeats its inspection until it is clear which disks to erase. The
relay sends the installer's own list. If provd would have to guess, it asks an operator.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import timedelta
from functools import partial
from uuid import uuid4

import trio
from attrs import Factory, evolve, frozen

from provd.baremetal.installer.disk_setup import serial_filter
from provd.baremetal.installer.reports import LiveInfo, UdevInfo, parse_live_info
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.progress.observation import NOT_ERASED_YET
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.hardware import Disk, hardware_name
from provd.domain.baremetal.identity import Match, compare
from provd.domain.disks.contents import installer_pools, may_have_zfs
from provd.domain.disks.kept import NewSystem
from provd.domain.disks.names import family
from provd.domain.disks.selection import DECISION_SECONDS, DiskList, DiskSelection
from provd.domain.errors import CannotInstall, Conflict, Invalid, MachineRefused
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.recovery.failback import UnusedVolume
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.store import hosts, operations, unfinished_steps
from provd.store.baremetal import disk_selections, hardware, identities
from provd.store.database import Db
from provd.store.guests import final_backup, known_guests
from provd.store.host_changes import AppState, Change
from provd.store.recovery import failback
from provd.system.rate_limit import RateLimit

LIST_SECONDS = 20.0
QUESTION_SECONDS = 25.0
"""How long provd holds the answer file for the installer's list, and then for an operator. The installer
waits 60 s in all."""

ERASE = "erase"
INSTALL = "install"
WAIT = "wait"


@frozen(eq=False)
class DiskReports:
    """Updates each installation's disk selection from the machine's reports and the operator's choice."""

    app_state: AppState
    deadlines: HostDeadlines
    plan_of: Callable[[Host], InstallPlan | NoPlan]
    _lists: RateLimit = Factory(lambda: RateLimit(burst=20, seconds=5))
    """Limits the writes, because machines can send any number of lists."""
    _warnings: RateLimit = Factory(lambda: RateLimit(burst=5, seconds=600))
    _withheld: dict[HostId, str] = Factory(dict)
    """The last logged reason why the present boot of each host gets no order to erase."""

    def selection(self, db: Db, active: ActiveHost) -> DiskSelection:
        """Return the operation's stored selection of disks to erase, or derive one from the install plan."""
        if (stored := disk_selections.find(db, active.operation.id)) is not None:
            return stored
        plan = self.plan_of(active.host)
        machine = identities.get(db, active.host.id).known
        reported = hardware.get(db, active.host.id)
        known = (machine.disks if machine else None) or (reported.hardware.disks if reported else None)
        return DiskSelection.shown(() if isinstance(plan, NoPlan) else plan.disks, known)

    def _read(self, active: ActiveHost) -> DiskSelection:
        return self.app_state.store.read(lambda db: self.selection(db, active))

    def network_entries(self, active: ActiveHost) -> tuple[int, ...]:
        """Return the numbers of the UEFI entries for PXE boot that led the boot order before installing."""
        return self._read(active).network_entries

    async def restarted(self, active: ActiveHost) -> None:
        """Mark the reported disk lists as outdated after a reboot, because kernel names can change."""
        self._withheld.pop(active.host.id, None)
        await self._update(active, DiskSelection.after_restart)

    async def inspected(self, active: ActiveHost, body: bytes) -> str:
        """Update the disk selection from the live system's inspection report, and return its next command.

        That is `wait`, `erase` with the devices that it must erase itself, or `install` with those that the
        installer will erase.
        """
        info = parse_live_info(body)
        disk_list = disk_list_of(info)
        known = self.app_state.store.read(lambda db: identities.get(db, active.host.id)).known
        stored = self._read(active)
        plan = self.plan_of(active.host)
        # The request for the answer file decides about another machine, and about disks without a driver.
        if (
            compare(known, info.identity) is Match.OTHER
            or not disk_list.disks
            or stored.needs_installer(disk_list)
        ):
            return INSTALL

        step = partial(after_inspection, info=info, plan=plan)
        if step(stored) != stored and not self._lists.allows(active.host.id):
            return WAIT
        selection = await self._update(active, step, info.described)
        if selection.question:
            return WAIT
        if selection.pending and info.read_only:
            return INSTALL
        if selection.pending and (problem := _missing_card(plan, info)):
            await self.withhold(active, problem)
            return WAIT
        order, disks = (ERASE, selection.pending) if selection.pending else (INSTALL, selection.erased)
        return " ".join([order, *(disk.device for disk in disks)])

    async def withhold(self, active: ActiveHost, problem: str) -> None:
        """Log why the live system gets no order to erase, once in each boot: it keeps asking."""
        message = f"{NOT_ERASED_YET}: {problem.removesuffix('.')}"
        if self._withheld.get(active.host.id) != problem and self._warnings.allows(active.operation.id):
            self._withheld[active.host.id] = problem
            await self.app_state.change(
                lambda change: _note(change, active.host, Event.MACHINE_TURNED_AWAY, message, Level.WARNING)
            )

    async def listed(self, active: ActiveHost, udev: UdevInfo) -> None:
        """Store the installer's own list of disks, for use when it requests the answer file. Rate-limited."""
        if self._lists.allows(active.host.id):
            await self._update(
                active,
                lambda before: evolve(
                    before, installer_disks=udev.disks, network_entries=udev.network_entries
                ),
            )

    async def selection_for_answer(self, active: ActiveHost) -> DiskSelection:
        """Return the answer file's disk selection, after a short wait for the disk list and the operator.

        Both waits together are shorter than the installer waits for its answer file.
        """

        def is_complete(now: DiskSelection) -> bool:
            """Whether the selection needs no further disk list from the installer."""
            inspected = now.current and bool(serial_filter(now)) and not now.is_provisional
            return inspected or now.installer_disks is not None or not now.expects_list

        await self._wait(active, is_complete, LIST_SECONDS)
        boot = str(uuid4())
        await self._update(active, lambda before: before.after_answer_request(boot))
        await self._wait(active, lambda now: not now.question, QUESTION_SECONDS)
        return self._read(active)

    async def _wait(self, active: ActiveHost, done: Callable[[DiskSelection], bool], seconds: float) -> None:
        with trio.move_on_after(seconds):
            while not done(self._read(active)):
                await self.app_state.change_signal.next().wait()

    async def select(
        self,
        operation_id: OperationId,
        hostname: str,
        keys: Sequence[str],
        by: str,
        erase_too: Sequence[str] = (),
        keep: Sequence[str] = (),
    ) -> None:
        """Apply the operator's choice of the disks to install on (`keys`), to erase too, and to keep.

        Raises `Conflict` if provd did not ask, or if the choice may erase protected volumes or final backups.
        Raises `Invalid` for a wrong `hostname` or choice.
        """
        operation = self.app_state.store.read(lambda db: operations.get(db, operation_id))
        if hostname != operation.hostname:
            raise Invalid(f"must be the name of the host, {operation.hostname}", "hostname")
        active = ActiveHost(self.app_state.host(operation.host_id), operation)
        paused = self.app_state.store.read(unfinished_steps.guests_with_paused_replication)
        vmids = sorted(vmid for name, vmid in paused if name == active.host.hostname)
        old = self.app_state.store.read(lambda db: failback.old_volumes(db, active.host.id))
        labels = self.app_state.store.read(lambda db: {vmid: known_guests.label(db, vmid) for vmid in vmids})
        waiting = self.app_state.store.read(
            lambda db: known_guests.labels(db, final_backup.of(db, active.host.id))
        )
        attempts = self.app_state.store.read(
            lambda db: disk_selections.of_failed_installations(db, active.host.id)
        )

        def decide(before: DiskSelection) -> DiskSelection:
            """Return the selection with the operator's choice.

            Raises `Conflict` if that may erase protected data.
            """
            after = before.decided(keys, erase_too, keep)
            # Such a disk had no volumes then, and the system on it has never been in the cluster.
            own = [
                disk
                for attempt in attempts
                for disk in after.latest.find_all(attempt.erased_unused, attempt.latest)
            ]
            erased = [disk for disk in after.added_to(before) if disk not in own]
            if losses := [
                *_lost_copies(active.host, labels, erased),
                *_lost_old_volumes(active.host, old, before.with_old_data(erased)),
                *_lost_final_backups(waiting, before.with_old_data(erased)),
            ]:
                raise Conflict(". Also, ".join(losses))
            return after

        try:
            await self._update(active, decide, by=by)
        except MachineRefused as exc:
            raise Conflict(str(exc)) from exc

    async def _update(
        self,
        active: ActiveHost,
        step: Callable[[DiskSelection], DiskSelection],
        machine: str = "",
        by: str = "",
    ) -> DiskSelection:
        """Apply `step` to the stored disk selection, log what changed, and return the result.

        Raises `MachineRefused` for a change after the answer file was sent. `machine` and `by` are for the
        log.
        """

        def write(change: Change) -> DiskSelection:
            """Store the new selection, extend the deadline at the first operator prompt, and log changes."""
            host = hosts.get(change.db, active.host.id)
            if (
                not self.app_state.offers_installer(host)
                or not operations.get(change.db, active.operation.id).active
            ):
                raise MachineRefused(f"{host.hostname} is not waiting for an installation")
            before = self.selection(change.db, active)
            after = step(before)
            disk_selections.put(change.db, active.operation.id, after)
            if after.asked and not before.asked and host.armed_until is not None:
                hosts.arm(change.db, host.id, host.armed_until + timedelta(seconds=DECISION_SECONDS))
            if machine and after.seen != before.seen:
                _note(change, host, Event.HOST_INSPECTED, f"{machine}; disks: {_listed(after.latest.disks)}")
            if after.question and after.question != before.question:
                _note(change, host, Event.DISKS_UNDECIDED, _question_message(active, after), Level.WARNING)
            elif after.erased and (before.question or (after.current and not before.current)):
                _note_selected(change, host, after, by)
            for disk in after.latest.find_all(before.erase_too, before.chosen_from):
                if disk.blank:
                    _note(change, host, Event.DISKS_ERASED, f"the live system has erased {disk.described}")
            return after

        selection = self._read(active)
        if step(selection) != selection:
            selection = await self.app_state.change(write)
            self.deadlines.update()
        return selection


def disk_list_of(info: LiveInfo) -> DiskList:
    return DiskList(tuple(disk.disk for disk in info.disks if family(disk.device)), hardware_name(info.boot))


def after_inspection(before: DiskSelection, info: LiveInfo, plan: InstallPlan | NoPlan) -> DiskSelection:
    """Return the selection updated with the reported disks, boot entries and planned system."""
    if not isinstance(plan, NoPlan):
        system = NewSystem.of(plan, info.bios, before.chosen, before.chosen_from.disks)
        before = evolve(before, system=system)
    return evolve(before.after_list(disk_list_of(info)), network_entries=info.network_entries)


def wrong_disks(selection: DiskSelection, reported: tuple[Disk, ...]) -> CannotInstall | None:
    """Return an error if the installer's report names other disks than the selected ones, else None."""
    if selection.is_confirmed_by(reported):
        return None
    used = ", ".join(disk.described for disk in reported if disk.system)
    wanted = ", ".join([disk.described for disk in selection.erased] or selection.names)
    return CannotInstall(
        f"The installer reports that it has erased {used}, but the rebuild had selected {wanted}.",
        advice=["Check the data on the disks before you write anything to them. Then rebuild the host."],
    )


def _missing_card(plan: InstallPlan | NoPlan, info: LiveInfo) -> str:
    """Return a message if the machine lacks the plan's management NIC, without which it gets no answer file.

    `management_nic` cannot be checked, because the installer has other names for the NICs.
    """
    mac = None if isinstance(plan, NoPlan) or plan.management_nic else plan.management_mac
    if mac is None or any(link.mac == mac for link in info.links):
        return ""
    return (
        f"the live system finds no management NIC {mac}. Connect that card and "
        "reboot the machine, or cancel and name a NIC as management_nic in its server type"
    )


def _lost_copies(host: Host, labels: Mapping[int, str], erased: Sequence[Disk]) -> Iterator[str]:
    """Yield an objection if a disk in `erased` may hold a protected replica of one of the guests in `labels`.

    The preflight checks have not seen these disks.
    """
    if labels and (disks := [disk for disk in erased if may_have_zfs(disk.contents)]):
        copies = " and ".join(f"the volumes of {label}" for label in labels.values())
        commands = " and ".join(
            f"`provd host unfinished {host.hostname} "
            f"--dismiss {unfinished_steps.paused_replication_step(vmid)}`"
            for vmid in labels
        )
        yield (
            f"this data is protected, and may be on {_listed(disks)}: {copies}. It can have newer data. "
            f"Keep that disk, or give the data up for good with {commands}. "
            "That does not enable the replication again"
        )


def _lost_old_volumes(host: Host, old: Sequence[UnusedVolume], erased: Sequence[Disk]) -> Iterator[str]:
    """Yield an objection if the disks in `erased` may hold old volumes of rescued guests.

    Volumes on the dead system disk do not count: replacing the node has discarded them.
    """
    if erased and (names := [unused.volume.name for unused in old if not unused.volume.may_be_dead]):
        commands = " and ".join(f"`provd host volumes {host.hostname} --give-up {name}`" for name in names)
        yield (
            f"old volumes of rescued guests may be on {_listed(erased)}. They can have data that no backup "
            f"has. Keep that disk, or discard them with {commands}"
        )


def _lost_final_backups(guests: str, erased: Sequence[Disk]) -> Iterator[str]:
    """Yield an objection if a disk in `erased` may hold the final backups or volumes of `guests`.

    These guests need nothing on the old system disk.
    """
    disks = [disk for disk in erased if not installer_pools(disk.contents)]
    if guests and disks:
        yield (
            f"{_listed(disks)} may have the final backups or volumes of these guests: "
            f"{guests}. Keep that disk, or cancel and name it when you start again"
        )


def _question_message(active: ActiveHost, selection: DiskSelection) -> str:
    """Return the log message that asks the operator to decide about the disks, and says where to answer."""
    restart = ", then reboot the machine" if selection.needs_restart else ""
    answer = "Answer" if selection.obstacles else "Select the disk to erase"
    return (
        f"nothing is erased yet: {selection.question}. {answer} on the page of the "
        f"operation, or with `provd operation disks {active.operation.id}`{restart}"
    )


def _note_selected(change: Change, host: Host, selection: DiskSelection, by: str) -> None:
    """Log which disks will be erased and kept, and warn of what the new system changes on the kept ones."""
    who = f"{by} selected" if by else "the installer will erase"
    too = f". The live system will erase {_listed(selection.pending)}" if selection.pending else ""
    keep = f". Kept although it is in the way: {_listed(selection.keep)}" if selection.keep else ""
    _note(change, host, Event.DISKS_SELECTED, f"{who} {_listed(selection.erased)}{too}{keep}")
    erased = (*selection.erased, *selection.pending)
    kept = [disk for disk in selection.latest.disks if disk not in erased]
    for sentence in selection.system.changes(erased, kept):
        _note(change, host, Event.DISKS_RENAMED, sentence, Level.WARNING)


def _listed(disks: Sequence[Disk]) -> str:
    """Describe the disks in one line, and mark those that are blank."""
    return "; ".join(disk.detailed + (": blank" if disk.blank else "") for disk in disks)


def _note(change: Change, host: Host, event: Event, message: str, level: Level = Level.INFO) -> None:
    change.note(NewActivity(event=event, message=message, level=level, host_id=host.id))
