"""The real service, store and API around an engine that says what the test wants."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.web.page_lab import app_of, register
from provd.cluster.monitor import ClusterMonitor
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Guest
from provd.domain.health import Contact, Reading
from provd.domain.recovery.forecast.result import (
    Cause,
    Failure,
    GapReason,
    GuestForecast,
    NodeForecast,
    Origin,
    Scenario,
    VolumeForecast,
    Way,
)
from provd.monitoring.health.watch import NodeWatch
from provd.monitoring.infrastructure_guests.recorder import InfrastructureRecorder
from provd.proxmox.admin import ClusterAdmin
from provd.store import activity
from provd.store.database import now
from provd.store.guests import known_guests
from provd.store.monitoring import node_readings

MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)
DAY = timedelta(days=1)
CAUSES = {
    Origin.NOTHING: Cause(GapReason.NO_JOB, storage="nas"),
    Origin.UNKNOWN: Cause(GapReason.UNREAD, "nas"),
}


def volume(origin, key="scsi0", name="local:disk-0"):
    at = now() - 9 * HOUR if origin is Origin.BACKUP else None
    return VolumeForecast(key=key, name=name, origin=origin, data_at=at, cause=CAUSES.get(origin))


def guest(origin, *more, **changes):
    way = Way.NONE if origin in CAUSES else Way.RESCUE
    backup = "nas:backup/b" if origin is Origin.BACKUP else ""
    found = GuestForecast(
        vmid=100, kind="qemu", name="web", node="pve1", identity="a", way=way, backup=backup
    )
    return evolve(found, volumes=(volume(origin), *more), **changes)


class Lab:
    def __init__(self, parts):
        self.parts = parts
        self.hosts = {}
        self.guests = []
        self.obstacles = ()
        self.calls = []
        self.error = None
        self.gate = None

    async def observe(self, hosts):
        self.calls.append("forecast")
        if self.gate is not None:
            await self.gate.wait()
        if self.error:
            raise self.error
        return [self._forecast(host.hostname) for host in hosts]

    def _forecast(self, node):
        guests = tuple(guest for guest in self.guests if guest.node == node)
        scenarios = tuple(
            Scenario(failure=failure, guests=guests, obstacles=self.obstacles) for failure in Failure
        )
        return NodeForecast(node=node, at=now(), scenarios=scenarios)

    @property
    def rounds(self):
        return self.calls.count("forecast")

    async def contacts(self, **changed):
        readings = {name: Reading(contact=changed.get(name, Contact.ONLINE)) for name in self.hosts}
        await self.parts.app_state.change(lambda change: node_readings.replace_all(change.db, readings))

    async def has(self, *guests):
        self.guests = guests
        listed = [
            Guest(vmid=guest.vmid, kind=guest.kind, node=guest.node, name=guest.name, status="running")
            for guest in guests
        ]
        await self.parts.store.write(lambda db: known_guests.remember(db, listed))

    async def check(self, *guests):
        await self.has(*guests)
        return await self.call("POST", "check")

    async def call(self, method, path, status=200, **options):
        response = (
            await app_of(self.parts).test_client().open(f"/api/recovery/{path}", method=method, **options)
        )
        assert response.status_code == status, await response.get_data()
        return await response.get_json()

    def said(self, event=Event.FORECAST_WORSE):
        return [
            line.message
            for line in self.parts.store.read(lambda db: activity.with_events(db, 0, [event], 99))
        ]


@pytest.fixture
async def lab(clock, parts, monkeypatch):
    lab = Lab(parts)

    def noting(name):
        async def note(*_, **__):
            lab.calls.append(name)

        return note

    monkeypatch.setattr(ClusterMonitor, "can_check", True)
    monkeypatch.setattr(ClusterAdmin, "key", "a key")
    monkeypatch.setattr(NodeWatch, "observe", noting("nodes"))
    monkeypatch.setattr(ClusterMonitor, "observe", noting("survey"))
    monkeypatch.setattr(InfrastructureRecorder, "read_now", noting("servers"))
    parts.recovery.forecasts.observe = lab.observe
    lab.hosts = {f"pve{number}": await register(parts, f"pve{number}", number) for number in (1, 2)}
    await lab.contacts()
    return lab
