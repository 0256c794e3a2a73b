"""Unregistered machines are recorded in batches."""

from pathlib import Path

import trio
from trio.testing import MockClock

from provd.baremetal.pxe.discovered_machines import DiscoveredMachines
from provd.domain.activity import NewActivity
from provd.domain.hosts import HostOptions, Mac
from provd.store import activity, hosts
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now, open_store
from provd.store.host_changes import AppState
from provd.wiring import open_parts
from support.disk_trouble import locked
from support.example_config import example_config


def mac(number: int) -> Mac:
    return Mac(f"02:00:00:00:00:{number:02x}")


def told(store: Store) -> list[str]:
    return [line.message for line in store.read(lambda db: activity.after(db, 0, 100))]


async def test_writes_many_machines_in_one_transaction(store: Store) -> None:
    """One activity row lists the first five. Each machine keeps its last contact."""
    discovered_machines = DiscoveredMachines(AppState(store, ChangeSignal()))
    for _ in range(3):
        for number in range(7):
            discovered_machines.sighted(mac(number), "192.0.2.7", f"asked {number}", "BIOS" if number else "")
    commits: list[str] = []
    await store.write(lambda db: db.set_trace_callback(commits.append))
    assert await discovered_machines.write()
    assert await discovered_machines.write()
    assert commits.count("BEGIN IMMEDIATE") == 1
    seen = {
        sighting.mac: (sighting.times, sighting.via, sighting.firmware)
        for sighting in store.read(hosts.sightings)
    }
    assert seen == {mac(number): (3, f"asked {number}", "BIOS" if number else "") for number in range(7)}
    assert told(store) == [f"7 unknown machines: {', '.join(str(mac(n)) for n in range(5))} and others"]


async def test_collects_machines_for_a_second(store: Store, autojump_clock: MockClock) -> None:
    """Each commit takes as long as the disk needs."""
    discovered_machines = DiscoveredMachines(AppState(store, ChangeSignal()))
    commits: list[str] = []
    await store.write(lambda db: db.set_trace_callback(commits.append))
    async with trio.open_nursery() as nursery:
        nursery.start_soon(discovered_machines.serve)
        for number in range(7):
            discovered_machines.sighted(mac(number), "192.0.2.7", "asked")
            await trio.sleep(0.1)
        await trio.sleep(0.5)
        nursery.cancel_scope.cancel()
    assert commits.count("BEGIN IMMEDIATE") == 1
    assert len(store.read(hosts.sightings)) == 7


async def test_keeps_the_batch_while_the_database_is_locked(store: Store) -> None:
    """Contacts from before and during the lock are written afterwards."""
    discovered_machines = DiscoveredMachines(AppState(store, ChangeSignal()))
    discovered_machines.sighted(mac(1), "192.0.2.7", "first")
    await store.write(lambda db: db.execute("PRAGMA busy_timeout = 0"))
    with locked(store.path):
        assert not await discovered_machines.write()
        discovered_machines.sighted(mac(1), "192.0.2.7", "again")
        discovered_machines.sighted(mac(2), "192.0.2.7", "second")
    assert await discovered_machines.write()
    assert {sighting.mac: sighting.via for sighting in store.read(hosts.sightings)} == {
        mac(1): "again",
        mac(2): "second",
    }


async def test_skips_machines_that_were_registered_in_the_meantime(store: Store) -> None:
    """A machine that is registered between its contact and the write is not recorded."""
    discovered_machines = DiscoveredMachines(AppState(store, ChangeSignal()))
    discovered_machines.sighted(mac(1), "192.0.2.7", "first")
    await store.write(lambda db: hosts.register(db, "pve1", mac(1), "nuc", HostOptions(), now()))
    assert await discovered_machines.write()
    assert store.read(hosts.sightings) == []
    assert told(store) == []


async def test_shutdown_writes_pending_contacts(tmp_path: Path) -> None:
    """Contacts and activity rows that are still pending are on disk after a clean shutdown."""
    config = example_config(tmp_path)
    async with open_parts(config, {}) as parts:
        parts.baremetal.boot_tracker.discovered_machines.sighted(mac(1), "192.0.2.7", "first")
        parts.app_state.note_soon(NewActivity(event="x", message="last words"))
    with open_store(config.paths.database) as store:
        assert [sighting.mac for sighting in store.read(hosts.sightings)] == [mac(1)]
        assert "last words" in told(store)
