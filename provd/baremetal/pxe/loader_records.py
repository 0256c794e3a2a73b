"""Keeps what provd knows about each host's boot loaders, across operations and restarts."""

from collections.abc import Mapping
from contextlib import suppress
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.baremetal.boot_loaders import LoaderRecord, Refusal
from provd.domain.baremetal.hardware import BootedHardware
from provd.domain.baremetal.live_attempt import LiveAttempt
from provd.domain.baremetal.machine_contacts import BootContact
from provd.domain.errors import StoreUnavailable
from provd.domain.hosts import Host, HostId, Mac
from provd.store import hosts
from provd.store.baremetal import boot_loaders, hardware, selftests
from provd.store.change_signal import ChangeSignal
from provd.store.database import Db, Store

WRITE_SECONDS = 1.0
"""The pause between writes, because anyone on the LAN can download loaders at any rate."""


@frozen(eq=False)
class LoaderRecords:
    """The `LoaderRecord` of each host. A change applies at once, and `serve` saves it."""

    _store: Store
    _unsaved: dict[tuple[HostId, Mac], LoaderRecord] = field(init=False, factory=dict)
    _changed: ChangeSignal = field(init=False, factory=ChangeSignal)

    def of(self, host: Host) -> LoaderRecord:
        """Return the record of the host's present machine."""
        return self._unsaved.get((host.id, host.mac)) or self._store.read(partial(_read, host))

    def on_contact(self, contact: BootContact) -> None:
        """Record a boot step, if the machine is registered. Never blocks."""
        with suppress(StoreUnavailable):
            for host in self._store.read(lambda db: hosts.find_by_mac(db, [contact.mac])):
                self._put(host, self.of(host).after(contact))

    def set_secure_boot(self, host: Host, is_on: bool) -> None:
        """Record the state of Secure Boot that the host's running system reports."""
        self._put(host, self.of(host).with_secure_boot(is_on))

    def set_live_attempt(self, host: Host, attempt: LiveAttempt | None) -> None:
        """Record how the machine's last boot of the live system has gone."""
        self._put(host, evolve(self.of(host), live_attempt=attempt))

    def set_refusal(self, host: Host, refusal: Refusal | None) -> None:
        """Record why the machine's installer got no answer file, or that it got one."""
        self._put(host, evolve(self.of(host), refusal=refusal))

    def set_hardware(self, host: Host, booted: BootedHardware) -> None:
        """Record what the machine has said about itself during its boot."""
        self._put(host, evolve(self.of(host), hardware=booted))

    def _put(self, host: Host, record: LoaderRecord) -> None:
        if record != self.of(host):
            self._unsaved[host.id, host.mac] = record
            self._changed.notify()

    async def serve(self) -> None:
        """Save the records that change, until cancelled."""
        while True:
            if not self._unsaved:
                await self._changed.next().wait()
            with suppress(StoreUnavailable):
                await self.save()
            await trio.sleep(WRITE_SECONDS)

    async def save(self) -> None:
        """Write the changed records. Raises `StoreUnavailable`, and keeps them then."""
        records = dict(self._unsaved)
        await self._store.write(partial(_write, records))
        for key, record in records.items():
            if self._unsaved.get(key) is record:
                del self._unsaved[key]


def _read(host: Host, db: Db) -> LoaderRecord:
    """Read a host's record. If it lacks the state of Secure Boot, add that of the last installation."""
    record = boot_loaders.get(db, host.id, host.mac)
    if record.secure_boot is not None:
        return record
    if host.is_test and (test := selftests.of_machine(db, host.mac)) is not None:
        return record.with_secure_boot(test.test.model.secure_boot)
    reported = hardware.get(db, host.id)
    if reported is None or reported.hardware.disks is None or not reported.hardware.identity:
        return record
    if not reported.hardware.may_have(host.mac):
        return record
    return evolve(record, secure_boot=reported.hardware.secure_boot)


def _write(records: Mapping[tuple[HostId, Mac], LoaderRecord], db: Db) -> None:
    for (host_id, mac), record in records.items():
        boot_loaders.put(db, host_id, mac, record)
