"""Tracks how far the PXE boot of each machine is, and warns when the next step is missing.

Anyone on the LAN can send packets at any rate. So `seen` only updates bounded data in memory, and other
tasks write the activity log. A repeated step is logged once. Steps beyond a limit are only counted, and the
count is logged.

The progress is in memory and starts again with the daemon. The activity log keeps the history.
"""

import logging
import math
from collections import OrderedDict, deque
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import datetime, timedelta

import trio
from attrs import Factory, define, evolve, frozen

from provd.baremetal.progress.diagnosis import LOOP_BOOTS, BootFacts, Diagnosis, Observed, diagnose
from provd.baremetal.progress.observation import observe
from provd.baremetal.progress.timeline import ExpectedContact, expected_after
from provd.baremetal.pxe.discovered_machines import DiscoveredMachines
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.machine_contacts import FIRST_HOPS, BootContact, Hop, TimedContact
from provd.domain.errors import StoreUnavailable
from provd.domain.hosts import Discovery, Host, HostId, Mac, OperationId
from provd.domain.lifecycle import Boots
from provd.domain.operations import Kind, Operation
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.text.untrusted_json import one_line
from provd.store import hosts, operations
from provd.store.baremetal import disk_selections
from provd.store.change_signal import ChangeSignal
from provd.store.database import now
from provd.store.host_changes import MESSAGE_LIMIT, AppState
from provd.system.rate_limit import RateLimit

log = logging.getLogger("provd.trail")

REPEATED_SECONDS = 60.0
"""A step that repeats within this time is not logged again, unless another step came in between."""
NEW_BOOT_SECONDS = 300.0
"""A machine that repeats a first step after a longer pause was rebooted."""

MACHINES = 512
"""The most machines to track."""
CONTACTS = 64
"""Logged steps to keep for each machine."""
# Activity rows of one host at once, and the time until the next one. A boot has about ten.
HOST_LINES = 40
HOST_LINE_SECONDS = 20.0

REPORTED_ELSEWHERE = frozenset({Hop.SCRIPT, Hop.ANSWER, Hop.REPORT, Hop.PHONE_HOME})
"""The steps that change the host's state. The code that changes it logs them in the same transaction."""

_WITHOUT_INSTALLER = (Kind.WIPE, Kind.DECOMMISSION, Kind.INSPECTION)

ORDER = {hop: place for place, hop in enumerate(Hop)}


@frozen(kw_only=True)
class BootStep:
    """A step of one boot, with when and how often it occurred."""

    message: str
    first: datetime
    last: datetime
    times: int = 1


@frozen(kw_only=True)
class MissingContact:
    """What should have followed a step, but did not."""

    after: Hop
    next: tuple[Hop, ...]
    message: str
    at: datetime


@frozen(kw_only=True)
class Watch:
    """A machine must take its next step before `due`, on Trio's clock."""

    after: Hop
    expectation: ExpectedContact
    since: datetime
    due: float

    @property
    def due_at(self) -> datetime:
        """The wall-clock time by which the next step is expected."""
        return self.since + timedelta(seconds=self.expectation.seconds)


@define
class Boot:
    """Everything from one power-on to the next. `Hop` limits its size."""

    stations: dict[Hop, BootStep] = Factory(dict)
    latest: Hop | None = None
    missing: dict[Hop, MissingContact] = Factory(dict)
    """The missing steps, by the step before each. Logged once, and kept even if the step comes later."""
    firmware: str = ""
    """The firmware's own report of its type. iPXE's is the fallback: it does not know of HTTP boot."""


@frozen(kw_only=True)
class CurrentBoot:
    """A copy of a machine's current boot."""

    stations: Mapping[Hop, BootStep]
    latest: Hop
    watch: Watch | None
    missing: MissingContact | None


@define
class BootingMachine:
    """What provd has observed of the PXE boots of one MAC address."""

    registered: bool = False
    boot: Boot = Factory(Boot)
    contacts: deque[TimedContact] = Factory(lambda: deque(maxlen=CONTACTS))
    last: TimedContact | None = None
    address: str = ""
    last_contact_at: float = -math.inf
    logged_at: float = -math.inf
    watch: Watch | None = None
    live_operation: OperationId | None = None
    live_boots: int = 0
    """How often it has loaded the live system for `live_operation`."""

    def note(self, seen: TimedContact, at: float) -> bool:
        """Record a boot step of this machine, and return whether to log it: False for a recent repetition.

        An early step after a later one or after a long pause begins a new boot. `at` is Trio's clock.
        """
        hop = seen.contact.hop
        if hop in FIRST_HOPS and (
            at - self.last_contact_at > NEW_BOOT_SECONDS or self._is_before_latest(hop)
        ):
            self.boot = Boot()
            self.watch = None
        same = self.boot.latest is hop and self.last is not None and self.last.contact == seen.contact
        repeated = same and at - self.logged_at < REPEATED_SECONDS
        before = self.boot.stations.get(hop, BootStep(message="", first=seen.at, last=seen.at, times=0))
        self.boot.stations[hop] = evolve(
            before, message=seen.contact.message, last=seen.at, times=before.times + 1
        )
        self.boot.latest = hop
        self.last = seen
        self.last_contact_at = at
        self.address = seen.contact.address or self.address
        if seen.contact.firmware and (hop is not Hop.IPXE or not self.boot.firmware):
            self.boot.firmware = seen.contact.firmware
        if not repeated:
            self.logged_at = at
            self.contacts.append(seen)
        return not repeated

    def _is_before_latest(self, hop: Hop) -> bool:
        return self.boot.latest is not None and ORDER[hop] < ORDER[self.boot.latest]


class BootTracker:
    """Tracks the PXE boot of all machines.

    Call `seen` for each step of a machine, and run `serve` in one task.
    """

    def __init__(
        self,
        app_state: AppState,
        *,
        public_url: str,
        installer_url: str,
        own_images: bool,
        pxe: bool = True,
        pxe_trouble: Callable[[], str] = str,
        downloading: Callable[[HostId], bool] = lambda host_id: False,
        kernel_arguments: Callable[[Host], tuple[str, ...]] = lambda host: (),
        boot_choice: Callable[[Host], BootChoice] = lambda host: BootChoice.AUTO,
    ) -> None:
        """`own_images`: provd serves kernel, initrd and ISO. `pxe`: it answers DHCP and TFTP.

        `pxe_trouble`: why it cannot answer them now. `downloading`: whether a host downloads a file now.
        """
        self.expected_hops: tuple[Hop, ...] = (
            *((Hop.DISCOVER, Hop.LOADER, Hop.IPXE) if pxe else ()),
            Hop.SCRIPT,
            *((Hop.KERNEL, Hop.INITRD) if own_images else ()),
            Hop.ANSWER,
        )
        """The steps of a network installation that provd must see."""
        self.discovered_machines = DiscoveredMachines(app_state)
        self._app_state = app_state
        self._public_url = public_url
        self._installer_url = installer_url
        self._own_images = own_images
        self._pxe = pxe
        self._pxe_trouble = pxe_trouble
        self._kernel_arguments = kernel_arguments
        self._boot_choice = boot_choice
        self._downloading = downloading
        self._stopped, self.stopped = trio.open_memory_channel[Host](MACHINES)
        """Hosts whose boot did not go on, while the installer is offered."""
        self._machines: OrderedDict[Mac, BootingMachine] = OrderedDict()
        self._lines = RateLimit(HOST_LINES, HOST_LINE_SECONDS)
        self._work = ChangeSignal()
        self._lost_due = math.inf
        self._lost_logged = 0
        self.lost = 0
        """Steps that were not logged because there were too many."""

    def on_contact(self, contact: BootContact) -> None:
        """Record a step of a machine. Never blocks, and uses bounded memory."""
        with suppress(StoreUnavailable):  # the machine gets its answer anyway
            self._record_step(contact)

    def _record_step(self, contact: BootContact) -> None:
        """Record a boot step, start the timer for the next one, and log it unless it is a repetition.

        An unregistered machine is added to the discovered machines instead. Steps above a host's rate limit
        are only counted.
        """
        contact = evolve(contact, message=one_line(contact.message, MESSAGE_LIMIT))
        at = trio.current_time()
        seen = TimedContact(contact=contact, at=now())
        host = self._host_of(contact.mac)
        machine = self._machine(contact.mac, registered=host is not None)
        is_new = machine.note(seen, at)
        self._expect(machine, host, seen, at)
        if (
            host is not None
            and contact.hop is Hop.LIVE_SYSTEM
            and machine.boot.stations[contact.hop].times == 1
        ):
            self._count_live_boot(machine, host)
        if is_new and host is None:
            self.discovered_machines.sighted(
                contact.mac,
                machine.address or "an unknown address",
                contact.message,
                machine.boot.firmware or contact.firmware,
                contact.label,
                contact.model,
            )
        elif is_new and host is not None and contact.hop not in REPORTED_ELSEWHERE:
            if self._lines.allows(contact.mac):
                self._app_state.note_soon(
                    NewActivity(event=Event(f"boot.{contact.hop}"), message=contact.message, host_id=host.id)
                )
            else:
                self.lost += 1
                self._lost_due = min(self._lost_due, at + 60.0)
        self._work.notify()

    async def serve(self) -> None:
        """Log unknown machines and missing steps, until cancelled."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self.discovered_machines.serve)
            await self._watch()

    async def _watch(self) -> None:
        """Log overdue boot steps and the count of unlogged steps when they are due, until cancelled."""
        while True:
            changed = self._work.next()
            due, late = min(
                ((machine.watch.due, mac) for mac, machine in self._machines.items() if machine.watch),
                default=(math.inf, None),
            )
            if late is not None and due <= trio.current_time():
                await self._report_missing(late)
            elif self._lost_due <= trio.current_time():
                await self._report_omitted()
            else:
                with trio.move_on_at(min(due, self._lost_due)):
                    await changed.wait()

    # --- reading ---

    def has_contacted(self, mac: Mac, since: float) -> bool:
        """Whether the machine took a boot step after `since`, on Trio's clock."""
        machine = self._machines.get(mac)
        return machine is not None and machine.last_contact_at > since

    async def wait_for_contact(self, mac: Mac, since: float) -> None:
        """Wait until the machine has taken a boot step after `since`, on Trio's clock."""
        while not self.has_contacted(mac, since):
            await self._work.next().wait()

    def contacts_of(self, mac: Mac) -> list[TimedContact]:
        """Return the logged boot steps of a machine, registered or not, oldest first."""
        machine = self._machines.get(mac)
        return list(machine.contacts) if machine else []

    def last_of(self, mac: Mac) -> TimedContact | None:
        """Return the machine's last boot step, logged or not, or None if there is none."""
        machine = self._machines.get(mac)
        return machine.last if machine else None

    def boot_of(self, mac: Mac) -> CurrentBoot | None:
        """Return a copy of the state of the machine's current boot, or None if it has taken no step."""
        machine = self._machines.get(mac)
        if machine is None or machine.boot.latest is None:
            return None
        return CurrentBoot(
            stations=dict(machine.boot.stations),
            latest=machine.boot.latest,
            watch=machine.watch,
            missing=machine.boot.missing.get(machine.boot.latest),
        )

    def observed(self, host: Host, operation: Operation) -> Observed:
        """Return what provd has offered the host's machine in this operation, and has seen of it."""
        offer = BootFacts(
            hostname=host.hostname,
            server_type=host.server_type,
            mac=host.mac,
            public_url=self._public_url,
            installer_url=self._installer_url,
            own_images=self._own_images or operation.kind in _WITHOUT_INSTALLER,
            hears_dhcp=self._pxe,
            pxe_trouble=self._pxe_trouble(),
            discovery=host.options.discovery or Discovery.OFFER,
            loader=host.options.loader,
            memory_mib=host.memory_mib,
            arguments=self._kernel_arguments(host),
            boot_choice=self._boot_choice(host),
            installs=operation.kind not in _WITHOUT_INSTALLER,
            is_test=host.is_test,
        )
        return observe(self._app_state.store, host, operation, offer, self.last_of(host.mac))

    def final_diagnosis(
        self, host: Host, operation: Operation, *, runs_old_system: bool = False
    ) -> Diagnosis:
        """Return why the machine is stuck, for the failure that ends its operation."""
        seen = self.observed(host, operation)
        return diagnose(evolve(seen, has_ended=True, runs_old_system=runs_old_system or seen.runs_old_system))

    # --- recording ---

    def _host_of(self, mac: Mac) -> Host | None:
        found = self._app_state.store.read(lambda db: hosts.find_by_mac(db, [mac]))
        return found[0] if found else None

    def _machine(self, mac: Mac, *, registered: bool) -> BootingMachine:
        """Return the record of a MAC, created if needed, and mark it as the most recently seen.

        Above the limit, drops the machine that has been silent longest, unregistered ones first.
        """
        machine = self._machines.setdefault(mac, BootingMachine())
        machine.registered = registered
        self._machines.move_to_end(mac)
        if len(self._machines) > MACHINES:
            oldest = next(iter(self._machines))
            unregistered = (key for key, known in self._machines.items() if not known.registered)
            del self._machines[next(unregistered, oldest)]
        return machine

    def _expect(self, machine: BootingMachine, host: Host | None, seen: TimedContact, at: float) -> None:
        """Set the deadline for the next boot step if the host is offered the installer, else clear it."""
        before = machine.watch
        machine.watch = None
        hop = seen.contact.hop
        if host is None or not self._is_offered_installer(host) or hop in machine.boot.missing:
            return
        expectation = expected_after(hop, own_images=self._own_images)
        if expectation is None:
            return
        if before is not None and before.after is hop and expectation.from_first:
            machine.watch = before
        else:
            machine.watch = Watch(
                after=hop, expectation=expectation, since=seen.at, due=at + expectation.seconds
            )

    def _count_live_boot(self, machine: BootingMachine, host: Host) -> None:
        """Count a boot of the live system, and warn once if the same operation has needed `LOOP_BOOTS`."""
        if (operation := self._app_state.store.read(lambda db: operations.active_on(db, host.id))) is None:
            return
        machine.live_boots = machine.live_boots + 1 if machine.live_operation == operation.id else 1
        machine.live_operation = operation.id
        if machine.live_boots == LOOP_BOOTS:
            seen = evolve(self.observed(host, operation), live_boots=LOOP_BOOTS)
            self._app_state.note_soon(_warning(host, diagnose(seen)))

    def _is_offered_installer(self, host: Host) -> bool:
        """Whether the host would boot the installer now, and has an active operation."""
        return (
            self._app_state.boots(host) is Boots.INSTALLER
            and self._app_state.store.read(lambda db: operations.active_on(db, host.id)) is not None
        )

    # --- logging ---

    async def _report_missing(self, mac: Mac) -> None:
        """Log a warning that a machine's next boot step is overdue, and send its host to `stopped`.

        Does nothing if the installer is withdrawn, or if provd has refused the machine. Extends the deadline
        while the machine downloads, or waits for an operator to select a disk.
        """
        machine = self._machines[mac]
        watch = machine.watch
        machine.watch = None
        host = self._host_of(mac)
        if watch is None or host is None or not self._is_offered_installer(host):
            return
        waits = self._app_state.store.read(lambda db: disk_selections.is_asking(db, host.id))
        if waits or self._downloading(host.id):
            machine.watch = evolve(watch, due=trio.current_time() + watch.expectation.seconds, since=now())
            return
        operation = self._app_state.store.read(lambda db: operations.active_on(db, host.id))
        assert operation is not None, "the installer is offered"
        seen = self.observed(host, operation)
        if seen.refusal:
            return
        diagnosis = diagnose(seen)
        machine.boot.missing[watch.after] = MissingContact(
            after=watch.after, next=watch.expectation.next, message=str(diagnosis), at=now()
        )
        if not seen.runs_old_system:  # That was logged with the same diagnosis.
            await self._app_state.note(_warning(host, diagnosis))
        with suppress(trio.WouldBlock):
            self._stopped.send_nowait(host)

    async def _report_omitted(self) -> None:
        """Log how many boot steps the rate limit has dropped since the last such warning."""
        count = self.lost - self._lost_logged
        self._lost_logged = self.lost
        self._lost_due = math.inf
        await self._app_state.note(
            NewActivity(
                event=Event.BOOT_FLOOD,
                message=f"{count} requests of booting machines were not logged, because there were too many "
                "within a minute. Check the LAN for a device that sends them continuously",
                level=Level.WARNING,
            )
        )


def _warning(host: Host, diagnosis: Diagnosis) -> NewActivity:
    return NewActivity(
        event=Event.BOOT_MISSING_HOP, message=str(diagnosis), level=Level.WARNING, host_id=host.id
    )
