"""Decides which disks a machine erases, and records what it reports about them.

The machine runs the live system (its `tasks/wipe.sh`). It repeats its hardware report until provd names the
disks to erase. **Record first, answer second**: the order to erase is saved before it is sent. Only the same
boot of the live system gets it again, in case the response was lost.
"""

from datetime import datetime, timedelta

from attrs import Factory, evolve, frozen

from provd import __version__
from provd.baremetal.installer.reports import LiveInfo, parse_live_info
from provd.baremetal.progress.diagnosis import OTHER_MAC
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import Match, compare
from provd.domain.baremetal.wipe import DiskState, Wipe, WipedDisk
from provd.domain.errors import MachineRefused
from provd.domain.hosts import Host
from provd.domain.lifecycle import Fact
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.provisioning.callbacks.erase_check import EraseCheck
from provd.provisioning.callbacks.identity_check import MachineIdentity
from provd.store import hosts, operations
from provd.store.baremetal import identities, wipes
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.system.rate_limit import RateLimit

WAIT = "wait\n"
WRITE_EVERY = timedelta(seconds=30)
LOG_EVERY = 10
"""The progress of a disk is logged in steps of this many percent."""
REPORTED = {
    str(state): state
    for state in (
        DiskState.WAITING,
        DiskState.ERASING,
        DiskState.VERIFYING,
        DiskState.ERASED,
        DiskState.FAILED,
    )
}
"""The disk states that the live system may report, by their names."""


@frozen(eq=False)
class WipeReports:
    app_state: AppState
    identity: MachineIdentity
    erase_check: EraseCheck
    _refusals: RateLimit = Factory(lambda: RateLimit(burst=5, seconds=60))

    async def report(self, active: ActiveHost, kind: str, body: bytes, address: str) -> str:
        """Handle a wipe's report of its disks or of its progress, and return the response to the live system.

        Raises `MachineRefused`, which ends its task.
        """
        match kind:
            case "disks":
                return await self._order(active, parse_live_info(body), address)
            case "erasing":
                await self._progress(active, body.decode(errors="replace"))
                return "noted\n"
        raise MachineRefused(f"{kind!r} is not a report of a disk erasure")

    # --- before anything is erased ---

    async def _order(self, active: ActiveHost, info: LiveInfo, address: str) -> str:
        """Verify the machine and its disks, and return the order to erase them, or `wait`.

        The machine waits while the operation is paused or the operator has to decide. The order is saved
        before it is returned. Raises `MachineRefused` for another machine, or if the order must not be
        repeated.
        """
        host = active.host
        operation = active.operation
        if operation.paused or self.app_state.authority.refusal:
            return WAIT
        self.check_machine(host, info, address)
        wipe = self.app_state.store.read(lambda db: wipes.get(db, operation.id))
        if wipe.ordered_at is not None:
            # The order has the names of the disks, which can change, for example when one is plugged in.
            same = wipe == wipe.met(info.identity, info.boot, info.wiped_disks)
            if not same or any(disk.started_at for disk in wipe.disks):
                raise MachineRefused("it was told to erase its disks, or had other disks then")
            return erase_command(wipe)
        await self.identity.check_not_another_node(host, info.identity, address)
        try:
            verdict = await self.erase_check.may_erase(active)
        except MachineRefused:  # all operations are paused now
            return WAIT
        if not verdict:
            message = f"{host.hostname} gets no order to erase: {verdict.objection}"
            await self.app_state.note_once(
                NewActivity(
                    event=Event.OPERATION_WAITS, message=message, level=Level.WARNING, host_id=host.id
                )
            )
            return WAIT

        def write(change: Change) -> str:
            """Store the reported disks, and return `wait`, or record and return the order to erase."""
            current = operations.active_on(change.db, host.id)
            if current is None or current.id != operation.id or current.paused or current.cleaning_up:
                return WAIT
            before = wipes.get(change.db, operation.id)
            after = before.met(info.identity, info.boot, info.wiped_disks)
            if before.boot != after.boot:
                change.note(_describe_machine(host, after))
            if after.needs_decision or host.id in self.app_state.starting:
                if after != before:
                    wipes.put(change.db, operation.id, after)
                    if after.needs_decision:
                        change.note(_question_entry(host, after))
                return WAIT
            after = evolve(after, ordered_at=change.at, last_contact_at=change.at, provd=__version__)
            wipes.put(change.db, operation.id, after)
            named = after.described(DiskState.WAITING)
            hosts.set_layout(change.db, host.id, None)
            change.fact(host.id, Fact.ERASED, f"the machine was told to erase {named}")
            return erase_command(after)

        answer = await self.app_state.change(write)
        if host.id in self.app_state.disarmed:  # cancelled or paused meanwhile
            raise MachineRefused(f"{operation.noun} {operation.id} has ended")
        return answer

    def check_machine(self, host: Host, info: LiveInfo, address: str) -> None:
        """Raise `MachineRefused` and log a warning if the live system does not run on the machine of `host`.

        Anyone can use its MAC address.
        """
        links = [link.mac for link in info.links]
        known = self.app_state.store.read(lambda db: identities.get(db, host.id)).known
        advice = "Start the right machine"
        if host.mac not in links:
            problem = f"has no network card {host.mac}, only {listed(list(map(str, links)))}"
            advice = OTHER_MAC
        elif sender := self.identity.foreign_sender(host, links, address):
            problem = f"sent its request from the network card {sender}, which is not in {host.hostname}"
        elif compare(known, info.identity) is Match.OTHER and known is not None:
            problem = f"is another machine: {info.identity.described}, not {known.described}"
        else:
            return
        if self._refusals.allows(host.id):
            message = (
                f"{address} runs the live system, but {problem}; none of its disks was changed. {advice}"
            )
            self.app_state.note_soon(
                NewActivity(
                    event=Event.HOST_OTHER_MACHINE, message=message, level=Level.WARNING, host_id=host.id
                )
            )
        raise MachineRefused(problem)

    # --- while the disks are erased ---

    async def _progress(self, active: ActiveHost, text: str) -> None:
        """Store and log the progress of a wipe.

        `text` has one line for each disk, such as `sda erasing 37 overwrite`. Raises `MachineRefused` if the
        machine got no order to erase.
        """
        operation_id = active.operation.id
        reported = dict(line.split(" ", 1) for line in text.splitlines() if " " in line)

        def after(wipe: Wipe) -> Wipe:
            """Return the wipe with the reported progress.

            Without any, `last_contact_at` advances only every `WRITE_EVERY`.
            """
            at = now()
            disks = tuple(_with_progress(disk, reported.get(disk.kernel_name, ""), at) for disk in wipe.disks)
            is_news = (
                disks != wipe.disks or wipe.last_contact_at is None or at - wipe.last_contact_at > WRITE_EVERY
            )
            return evolve(wipe, disks=disks, last_contact_at=at) if is_news else wipe

        before = self.app_state.store.read(lambda db: wipes.get(db, operation_id))
        if before.ordered_at is None:
            raise MachineRefused("it was not told to erase a disk")
        if after(before) == before:
            return

        def write(change: Change) -> None:
            """Store the new progress, and log each disk's notable change."""
            before = wipes.get(change.db, operation_id)
            wipes.put(change.db, operation_id, updated := after(before))
            for old, new in zip(before.disks, updated.disks, strict=True):
                if (message := _progress_message(old, new)) is not None:
                    failed = new.state is DiskState.FAILED
                    change.note(
                        NewActivity(
                            event=Event.WIPE_DISK_FAILED if failed else Event.WIPE_DISK,
                            message=message,
                            level=Level.ERROR if failed else Level.INFO,
                            host_id=active.host.id,
                            operation_id=operation_id,
                        )
                    )

        await self.app_state.change(write)


def erase_command(wipe: Wipe) -> str:
    """Return the `erase` command for the live system, with the waiting disks' kernel names in that boot."""
    chosen = wipe.in_state(DiskState.WAITING)
    return " ".join(["erase", *(disk.kernel_name for disk in chosen)]) + "\n"


def _with_progress(disk: WipedDisk, line: str, at: datetime) -> WipedDisk:
    """Return the disk updated from a progress line (`STATE PERCENT TEXT`).

    It is unchanged if it is to be kept, or if the line is not valid.
    """
    state, _, rest = line.partition(" ")
    percent, _, text = rest.partition(" ")
    if disk.state is DiskState.KEPT or state not in REPORTED or not percent.isdecimal():
        return disk
    if REPORTED[state] is DiskState.ERASED and not text:  # The certificate would make up a method.
        return disk
    return disk.after(REPORTED[state], min(int(percent[:4]), 100), one_line(text, 200), at)


def _progress_message(old: WipedDisk, new: WipedDisk) -> str | None:
    """Return the log message for a disk's new state or next 10 percent, or None if it has neither."""
    if old.state is new.state and old.percent // LOG_EVERY == new.percent // LOG_EVERY:
        return None
    match new.state:
        case DiskState.ERASING if old.state is new.state:
            return f"{new.device}: {new.percent}% erased"
        case DiskState.ERASING:
            return f"erasing {new.described}: {new.method}"
        case DiskState.VERIFYING:
            return f"verifying {new.device}"
        case DiskState.ERASED:
            doubt = f", but {new.detail}" if new.detail else ""
            return f"erased {new.described}: {new.method}, verified by samples{doubt}"
        case DiskState.FAILED:
            return f"{new.described} was not erased: {new.detail}"
    return None


def _describe_machine(host: Host, wipe: Wipe) -> NewActivity:
    machine = wipe.machine.described if wipe.machine is not None else "unknown"
    disks = wipe.described(*DiskState) or "none"
    message = f"the machine runs the live system: {machine}; disks: {disks}"
    return NewActivity(event=Event.WIPE_MACHINE, message=message, host_id=host.id)


def _question_entry(host: Host, wipe: Wipe) -> NewActivity:
    """Build the warning that asks the operator to select the disks to erase."""
    new = wipe.described(DiskState.UNDECIDED)
    message = (
        f"{host.hostname} has disks that are not confirmed yet: {new}"
        if new
        else f"{host.hostname} has none of the disks to erase"
    )
    advice = "Select the disks to erase on the page of the operation. Nothing is erased until then"
    return NewActivity(
        event=Event.WIPE_UNDECIDED, message=f"{message}. {advice}", level=Level.WARNING, host_id=host.id
    )
