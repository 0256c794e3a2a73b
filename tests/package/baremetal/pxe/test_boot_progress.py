"""The boot trail: activity rows for network boots, missing steps, and limits; with a real database."""

from contextlib import suppress
from datetime import timedelta

import pytest
import trio
import trio.testing
from attrs import define, field

from provd.baremetal.pxe import boot_progress
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.domain.activity import Activity, Level, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import Reason, StoreError
from provd.domain.hosts import Host, HostId, HostOptions, Mac
from provd.domain.lifecycle import Fact
from provd.domain.operations import Kind, Outcome
from provd.store import activity, hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.store.host_changes import AppState, Change

MAC = Mac("52:54:00:00:00:01")
UNKNOWN_MACHINE = Mac("52:54:00:00:00:99")


@define
class World:
    """One host and its running boot tracker."""

    store: Store
    app_state: AppState
    boot_tracker: BootTracker
    host: Host
    downloading: set[HostId] = field(factory=set)

    def contact(
        self, *hops: Hop, mac: Mac = MAC, message: str = "", address: str = "", firmware: str = ""
    ) -> None:
        for hop in hops:
            said = message or f"was at {hop}"
            self.boot_tracker.on_contact(
                BootContact(mac=mac, hop=hop, message=said, address=address, firmware=firmware)
            )

    async def written(self) -> None:
        """Wait until all contacts are written and the trail is idle."""
        await trio.testing.wait_all_tasks_blocked(0.001)
        while self.store._committing:
            with suppress(StoreError):  # behind whoever writes now; a write that fails sends no signal
                await self.store.write(lambda db: None)
            await trio.testing.wait_all_tasks_blocked(0.001)
        await self.app_state.write_pending()
        await self.boot_tracker.discovered_machines.write()

    def lines(self, event: str = "boot.") -> list[Activity]:
        lines = self.store.read(lambda db: activity.after(db, 0, 10_000))
        return [line for line in lines if line.event.startswith(event)]

    def told(self) -> list[str]:
        return [line.event.removeprefix("boot.") for line in self.lines()]

    async def start_rebuild(self, *facts: Fact) -> None:
        """A rebuild without a running operation."""

        def begin(change: Change) -> None:
            operations.open_(change.db, self.host, Kind.REBUILD, "a test", change.at)
            change.offer_installer(self.host.id, change.at + timedelta(hours=1), "a test")
            for fact in facts:
                change.fact(self.host.id, fact, "a test")

        await self.app_state.change(begin)

    async def end(self) -> None:
        def close(change: Change) -> None:
            operation = operations.active_on(change.db, self.host.id)
            assert operation is not None
            change.fact(self.host.id, Fact.BROKEN_OFF, "a test")
            operations.close(change.db, operation.id, Outcome.CANCELLED, Reason(), change.at)

        await self.app_state.change(close)


@pytest.fixture
async def world(store: Store, nursery: trio.Nursery) -> World:
    app_state = AppState(store, ChangeSignal())
    host = await store.write(lambda db: hosts.register(db, "pve1", MAC, "nuc", HostOptions(), now()))
    downloading: set[HostId] = set()
    boot_tracker = BootTracker(
        app_state,
        public_url="http://provd:8080",
        installer_url="http://provd:8081/images",
        own_images=True,
        downloading=downloading.__contains__,
    )
    nursery.start_soon(boot_tracker.serve)
    return World(store, app_state, boot_tracker, host, downloading)


@pytest.fixture
def clock() -> trio.testing.MockClock:
    """Advanced only by tests, because the database threads need real time."""
    return trio.testing.MockClock()


pytestmark = pytest.mark.usefixtures("clock")


# --- told once ---


async def test_each_step_has_one_activity_row(world: World) -> None:
    """In order. During a rebuild they belong to the operation."""
    await world.start_rebuild()
    world.contact(Hop.DISCOVER, Hop.BOOT_SERVER, Hop.LOADER, Hop.IPXE, message="asked for something")
    await world.written()
    assert world.told() == ["discover", "boot_server", "loader", "ipxe"]
    [operation] = world.store.read(operations.active)
    assert {(line.host_id, line.operation_id, line.message) for line in world.lines()} == {
        (world.host.id, operation.id, "asked for something")
    }


async def test_repeated_steps_have_one_row_per_minute(world: World, clock: trio.testing.MockClock) -> None:
    """Firmware sends each request four times."""
    for _ in range(4):
        world.contact(Hop.DISCOVER)
        clock.jump(14)
    await world.written()
    assert world.told() == ["discover"]
    clock.jump(10)
    world.contact(Hop.DISCOVER)
    await world.written()
    assert world.told() == ["discover", "discover"]
    boot = world.boot_tracker.boot_of(MAC)
    assert boot is not None
    assert boot.stations[Hop.DISCOVER].times == 5


async def test_a_second_boot_within_a_minute(world: World) -> None:
    """It is not a repetition."""
    world.contact(Hop.DISCOVER, Hop.LOADER, Hop.DISCOVER)
    await world.written()
    assert world.told() == ["discover", "loader", "discover"]


async def test_the_same_step_with_new_details(world: World) -> None:
    """Such as an interrupted download."""
    world.contact(Hop.KERNEL, message="read the kernel")
    world.contact(Hop.KERNEL, Hop.KERNEL, message="the connection was lost after 37 % of proxmox.iso")
    await world.written()
    assert world.told() == ["kernel", "kernel"]


async def test_state_changes_have_their_own_row(world: World) -> None:
    """The trail adds no second one for the script and the answer."""
    world.contact(Hop.SCRIPT, Hop.KERNEL, Hop.ANSWER)
    await world.written()
    assert world.told() == ["kernel"]
    boot = world.boot_tracker.boot_of(MAC)
    assert boot is not None
    assert list(boot.stations) == [Hop.SCRIPT, Hop.KERNEL, Hop.ANSWER]


async def test_an_unregistered_machine_is_listed_once(world: World) -> None:
    """With its last step and address."""
    world.contact(Hop.DISCOVER, mac=UNKNOWN_MACHINE)
    await world.written()
    world.contact(Hop.LOADER, mac=UNKNOWN_MACHINE, message="read snponly.efi\nand more", address="192.0.2.7")
    world.contact(Hop.IPXE, mac=UNKNOWN_MACHINE)
    await world.written()
    [seen] = world.store.read(hosts.sightings)
    assert seen.mac == UNKNOWN_MACHINE
    assert seen.address == "192.0.2.7"
    assert seen.via == "was at ipxe"
    assert seen.times == 3
    assert len(world.lines("machine.sighted")) == 1
    assert world.boot_tracker.contacts_of(UNKNOWN_MACHINE)[1].contact.message == r"read snponly.efi\nand more"
    assert [contact.contact.hop for contact in world.boot_tracker.contacts_of(UNKNOWN_MACHINE)] == [
        Hop.DISCOVER,
        Hop.LOADER,
        Hop.IPXE,
    ]


@pytest.mark.parametrize(
    ("said", "known"),
    [
        ([(Hop.DISCOVER, "BIOS"), (Hop.LOADER, "")], "BIOS"),
        ([(Hop.DISCOVER, "UEFI x64 by HTTP"), (Hop.IPXE, "UEFI x64"), (Hop.IPXE, "")], "UEFI x64 by HTTP"),
        ([(Hop.IPXE, "BIOS")], "BIOS"),
        ([(Hop.DISCOVER, "BIOS"), (Hop.IPXE, "BIOS"), (Hop.DISCOVER, "UEFI x64")], "UEFI x64"),
        ([(Hop.DISCOVER, ""), (Hop.IPXE, "")], ""),
    ],
)
async def test_an_unregistered_machine_is_listed_with_its_firmware(
    world: World, said: list[tuple[Hop, str]], known: str
) -> None:
    """Until its next boot. iPXE counts only if nothing else is known."""
    for hop, firmware in said:
        world.contact(hop, mac=UNKNOWN_MACHINE, firmware=firmware)
        await world.written()
    [seen] = world.store.read(hosts.sightings)
    assert seen.firmware == known


async def test_a_removed_host_is_listed_as_discovered(world: World) -> None:
    """Also if it is removed between the contact and the write."""
    world.contact(Hop.DISCOVER)
    await world.store.write(lambda db: hosts.remove(db, world.host.id))
    world.contact(Hop.LOADER)
    await world.written()
    [seen] = world.store.read(hosts.sightings)
    assert seen.mac == MAC


async def test_a_full_disk_does_not_stop_the_boot_servers(world: World) -> None:
    """Rows of hosts are written later."""
    # No more pages than there are, and the free space inside them used up.
    await world.store.write(lambda db: db.execute("PRAGMA max_page_count = 1").fetchone())
    for size in (400, 40, 4):
        with suppress(StoreError):
            while True:
                await world.app_state.change(
                    lambda change, size=size: change.note(NewActivity(event="filler", message="x" * size))
                )
    world.contact(Hop.DISCOVER, message="x" * 400)
    world.contact(Hop.DISCOVER, mac=UNKNOWN_MACHINE, message="x" * 190)
    await world.written()
    await world.store.write(lambda db: db.execute("PRAGMA max_page_count = 100000").fetchone())
    world.contact(Hop.LOADER)
    await world.written()
    assert world.told() == ["discover", "loader"]


# --- bounded ---


async def test_limits_forged_macs(world: World) -> None:
    """Of ten thousand machines only the last few are stored, with one activity row."""
    world.contact(Hop.DISCOVER)
    count = 10_000
    for number in range(count):
        world.contact(Hop.DISCOVER, mac=Mac(f"02:00:00:00:{number >> 8:02x}:{number & 255:02x}"))
    assert len(world.boot_tracker._machines) == boot_progress.MACHINES
    assert world.boot_tracker.contacts_of(MAC), "a registered host is not forgotten for strangers"
    await world.written()
    assert len(world.store.read(hosts.sightings)) == hosts.SIGHTINGS_KEPT
    [line] = world.lines("machine.")
    assert line.message.startswith(f"{hosts.SIGHTINGS_KEPT} unknown machines: 02:00:00:00:26:10, ")


async def test_limits_the_rows_of_each_host(world: World) -> None:
    """One host's alternating steps do not affect others."""
    other = Mac("52:54:00:00:00:02")
    await world.store.write(lambda db: hosts.register(db, "pve2", other, "nuc", HostOptions(), now()))
    for _ in range(500):
        world.contact(Hop.DISCOVER, Hop.LOADER)
    world.contact(Hop.DISCOVER, mac=other)
    await world.written()
    assert len([line for line in world.lines() if line.hostname == "pve1"]) == boot_progress.HOST_LINES
    assert len([line for line in world.lines() if line.hostname == "pve2"]) == 1
    assert world.boot_tracker.lost == 1000 - boot_progress.HOST_LINES
    assert len(world.boot_tracker.contacts_of(MAC)) == boot_progress.CONTACTS


# --- missed once ---

REBUILD_STATES = [Hop.DISCOVER, Hop.BOOT_SERVER, Hop.LOADER, Hop.IPXE, Hop.SCRIPT, Hop.KERNEL, Hop.INITRD]


@pytest.mark.parametrize("hop", REBUILD_STATES)
async def test_warns_once_about_a_missing_step(world: World, clock: trio.testing.MockClock, hop: Hop) -> None:
    """After its deadline, as a warning of the operation, once per boot."""
    await world.start_rebuild()
    world.contact(*REBUILD_STATES[: REBUILD_STATES.index(hop) + 1])
    await world.written()
    boot = world.boot_tracker.boot_of(MAC)
    assert boot is not None
    assert boot.watch is not None
    seconds = boot.watch.expectation.seconds
    clock.jump(seconds - 1)
    await world.written()
    assert world.lines("boot.missing_hop") == []
    clock.jump(2)
    await world.written()
    [line] = world.lines("boot.missing_hop")
    assert line.level == Level.WARNING
    assert line.host_id == world.host.id
    assert line.operation_id is not None
    boot = world.boot_tracker.boot_of(MAC)
    assert boot is not None
    assert boot.missing is not None
    assert line.message == boot.missing.message
    assert boot.missing.after == hop
    assert boot.watch is None
    for _ in range(3):
        world.contact(hop)
        clock.jump(250)
        await world.written()
    assert len(world.lines("boot.missing_hop")) == 1


async def test_no_warning_if_steps_are_in_time(world: World, clock: trio.testing.MockClock) -> None:
    """Even one second before their deadline."""
    await world.start_rebuild()
    for hop in REBUILD_STATES:
        world.contact(hop)
        await world.written()
        boot = world.boot_tracker.boot_of(MAC)
        assert boot is not None
        assert boot.watch is not None
        clock.jump(boot.watch.expectation.seconds - 1)
        await world.written()
    world.contact(Hop.ANSWER)
    clock.jump(10_000)
    await world.written()
    assert world.lines("boot.missing_hop") == []


async def test_repetitions_do_not_extend_the_deadline(world: World, clock: trio.testing.MockClock) -> None:
    """Firmware can repeat its request for ever."""
    await world.start_rebuild()
    for _ in range(4):
        world.contact(Hop.DISCOVER)
        await world.written()
        clock.jump(8)
    await world.written()
    assert len(world.lines("boot.missing_hop")) == 1


async def test_every_boot_has_its_own_warnings(world: World, clock: trio.testing.MockClock) -> None:
    """Missing the same step after a restart causes another warning."""
    await world.start_rebuild()
    for _ in range(2):
        world.contact(Hop.DISCOVER, Hop.LOADER)
        await world.written()
        clock.jump(61)
        await world.written()
    assert len(world.lines("boot.missing_hop")) == 2
    world.contact(Hop.IPXE)
    boot = world.boot_tracker.boot_of(MAC)
    assert boot is not None
    assert boot.missing is None
    assert boot.latest == Hop.IPXE


async def test_no_warnings_outside_an_installation(world: World, clock: trio.testing.MockClock) -> None:
    """For settled hosts, hosts with their answer, and unregistered machines."""
    world.contact(Hop.DISCOVER)
    world.contact(Hop.DISCOVER, mac=UNKNOWN_MACHINE)
    await world.written()
    clock.jump(1000)
    await world.start_rebuild(Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT)
    world.contact(Hop.DISCOVER)
    await world.written()
    clock.jump(1000)
    await world.written()
    assert world.lines("boot.missing_hop") == []


async def test_no_warning_after_a_cancel(world: World, clock: trio.testing.MockClock) -> None:
    """If the operation ends before the deadline."""
    await world.start_rebuild()
    world.contact(Hop.LOADER)
    await world.written()
    await world.end()
    clock.jump(1000)
    await world.written()
    assert world.lines("boot.missing_hop") == []


async def test_waits_for_running_downloads(world: World, clock: trio.testing.MockClock) -> None:
    """A slow connection causes no warning, an interrupted download does."""
    await world.start_rebuild(Fact.SCRIPT_FETCHED)
    world.downloading.add(world.host.id)
    world.contact(Hop.KERNEL)
    await world.written()
    for _ in range(5):
        clock.jump(121)
        await world.written()
    assert world.lines("boot.missing_hop") == []
    world.downloading.clear()
    clock.jump(121)
    await world.written()
    assert len(world.lines("boot.missing_hop")) == 1


async def test_a_machine_that_boots_the_live_system_in_a_loop_is_reported_once(world: World) -> None:
    await world.start_rebuild()
    warnings = []
    for _ in range(boot_progress.LOOP_BOOTS + 1):
        world.contact(Hop.SCRIPT, Hop.KERNEL, Hop.LIVE_SYSTEM)
        await world.written()
        warnings.append(sum("found no network card" in line.message for line in world.lines()))
    assert warnings == [0, 0, 1, 1]
