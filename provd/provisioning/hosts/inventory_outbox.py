"""Registers ready hosts in the inventory, with retries, and removes them. Errors never affect a host."""

import re
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager
from datetime import timedelta
from functools import partial

import trio
from attrs import asdict, field, frozen

from provd.config.inventory import InfrastructureSection
from provd.config.provisioning import Config
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import Identity
from provd.domain.errors import Conflict, Invalid, InventoryFailed, Problem
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Operation
from provd.inventory.client import InventoryClient, open_inventory
from provd.inventory.replies import EntryId, id_in
from provd.inventory.requests import Values, hardware_id_of, preview, values_of
from provd.provisioning.hosts.inventory_entry import HostEntry, identified, service_of, why_it_stays
from provd.provisioning.hosts.inventory_identity import hardware_id, read_machine
from provd.proxmox.admin import ClusterAdmin
from provd.store import hosts, inventory_entries, inventory_outbox, operations
from provd.store.baremetal import identities
from provd.store.database import Db, now
from provd.store.host_changes import AppState, Change
from provd.store.inventory_entries import Entry, Origin
from provd.store.inventory_outbox import PendingRegistration
from provd.store.retry import retry_delay

ATTEMPT_SECONDS = 60.0
"""Time limit for the requests about one host, so that a slow one does not delay the others."""


def put(change: Change, section: InfrastructureSection, host: Host, operation: Operation | None) -> None:
    """Queue the registration of a host in the inventory, in the same transaction that makes it ready.

    It does nothing without an inventory, and only logs a warning if the server type is not mapped.
    """
    if not section.base_url:
        return
    operation_id = operation.id if operation else None
    if not section.accepts(host.server_type):
        change.note(
            NewActivity(
                event=Event.INVENTORY_SKIPPED,
                message=f"not registered in the inventory: {_unmapped(host)}",
                level=Level.WARNING,
                host_id=host.id,
                operation_id=operation_id,
            )
        )
        return
    inventory_outbox.put(
        change.db,
        PendingRegistration(
            host_id=host.id,
            hardware_id=hardware_id(change.db, host, identities.get(change.db, host.id).known),
            hostname=host.hostname,
            ip=str(host.ip),
            mac=str(host.mac),
            server_type_id=str(section.server_type_map.get(host.server_type, "")),
            operation_id=operation_id,
            next_try_at=change.at,
        ),
    )


def _unmapped(host: Host) -> str:
    return f"infrastructure.server_type_map has no entry for {host.server_type!r}"


@frozen(kw_only=True)
class InventoryChoice:
    """What the owner knows about the entry of a host. Without either, provd uses what it knows itself."""

    id: str | None = None
    """The host has the entry with this ID. Only without `infrastructure.find`."""
    create: bool = False
    """Forget its entry, and create one unless `find` has a match."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason if both are given, or the ID is not valid."""
        if self.id is not None and self.create:
            yield ("id",), "contradicts create: send only one of them"
        if self.id is not None and id_in({"id": self.id}, "id") is None:
            yield ("id",), "must be the ID of an entry: text or a whole number"


@frozen(eq=False)
class InventoryOutbox:
    """Sends the requests about hosts to the inventory service of the configuration, one host at a time."""

    _config: Config
    _environ: Mapping[str, str] = field(repr=False)
    _app_state: AppState
    _admin: ClusterAdmin
    _lock: trio.Lock = field(factory=trio.Lock, init=False)

    async def serve(self) -> None:
        """Send due registrations until cancelled. It returns at once if no inventory is configured.

        Failed ones stay in the database. A start of provd retries all of them at once with short delays,
        because the cause is often fixed by then.
        """
        if not self._config.infrastructure.base_url:
            return
        store = self._app_state.store
        await store.write(lambda db: inventory_outbox.retry_all(db, now()))
        while True:
            async with self._lock:
                changed = self._app_state.change_signal.next()
                waiting = store.read(self._deliverable)
                if waiting and waiting[0].next_try_at <= now():
                    await self._deliver(waiting[0])
                    continue
            pause = max(0.0, (waiting[0].next_try_at - now()).total_seconds()) if waiting else float("inf")
            with trio.move_on_after(pause):
                await changed.wait()

    def _deliverable(self, db: Db) -> list[PendingRegistration]:
        """Return the pending registrations that need not wait for their host, by their next attempt."""
        return [
            pending
            for pending in inventory_outbox.everything(db)
            if not self._must_wait(db, hosts.get(db, pending.host_id))
        ]

    def _must_wait(self, db: Db, host: Host) -> bool:
        """Whether described requests could get values that are not final, as during a replacement."""
        if self._config.infrastructure.create is None:
            return False
        return host.state is not State.READY or operations.active_on(db, host.id) is not None

    async def preview(self, host_id: HostId, choice: InventoryChoice) -> Mapping[str, str]:
        """Return the requests about a host after this choice, by their key. It changes nothing.

        Raises `Conflict` if the host cannot be sent, and `Invalid` for an ID that provd must not use.
        """
        return self.requests(host_id, choice, await self._read_existing_node(host_id, choice))

    def requests(
        self, host_id: HostId, choice: InventoryChoice, machine: Identity | None = None
    ) -> Mapping[str, str]:
        """Return the result of `preview` for a host that runs on `machine`, or else on the known one."""
        section = self._config.infrastructure
        host = self._app_state.host(host_id)
        values = dict(self._values(host, machine))
        if host.hardware_id is None and host.state is not State.READY:
            del values["hardware_id"], values["ip"]
        store = self._app_state.store
        entry = None if choice.create else store.read(lambda db: inventory_entries.get(db, host_id))
        if (chosen := choice.id) is not None:
            entry = store.read(lambda db: self._chosen_entry(db, host, chosen))
        if section.create and entry and entry.id is not None and entry.service == service_of(section):
            values["id"] = entry.id
        return preview(section, values)

    async def send_now(self, host_id: HostId, choice: InventoryChoice, by: str) -> bool:
        """Queue the registration of a host, and make the first attempt.

        For a host that is not ready or cannot be read, it only saves the chosen ID, and returns False. Raises
        `Conflict` and `Invalid` before it changes anything, and `InventoryFailed` for the attempt.
        """
        section = self._config.infrastructure
        machine = await self._read_existing_node(host_id, choice)

        def write(change: Change) -> PendingRegistration | None:
            host = hosts.get(change.db, host_id)
            can_send = host.state is State.READY and (host.hardware_id is not None or machine is not None)
            if not can_send and choice.id is None:
                advice = "If it is a running node of the cluster, run `provd cluster import` first."
                raise Conflict(
                    f"provd registers {host.hostname} when it has installed or rebuilt it",
                    advice=[advice] if host.state is State.REGISTERED else [],
                )
            if can_send and (machine is not None or section.create is not None):
                if busy := operations.busy(change.db, host):
                    raise Conflict(busy)
                if machine is not None and machine.links:
                    identities.update(change.db, host_id, lambda known: known.before_rebuild(machine))
            if choice.id is not None:
                inventory_entries.put(change.db, host_id, self._chosen_entry(change.db, host, choice.id))
            elif choice.create and section.create is not None:
                absent = Entry(service=service_of(section), origin=Origin.ABSENT, values={})
                inventory_entries.put(change.db, host_id, absent)
            if choice != InventoryChoice():
                message = f"inventory entry set by {by}: {choice.id or 'a new one'}"
                change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))
            if not can_send:
                return None
            put(change, section, host, None)
            return inventory_outbox.of_host(change.db, host_id)

        async with self._lock:
            pending = await self._app_state.change(write)
            if pending is not None and (error := await self._deliver(pending)):
                raise InventoryFailed(error)
        return pending is not None

    async def _read_existing_node(self, host_id: HostId, choice: InventoryChoice) -> Identity | None:
        """Return the machine of a ready host that has reported no first boot, and None for other hosts.

        Raises `Conflict` if the inventory does not take the host. An unreadable node is None if `choice` has
        an ID, which the owner may have to name before a replacement.
        """
        section = self._config.infrastructure
        host = self._app_state.host(host_id)
        if not section.base_url:
            raise Conflict("no inventory is configured: set infrastructure.base_url")
        if not section.accepts(host.server_type):
            raise Conflict(f"{_unmapped(host)}. Add it, and restart provd")
        if host.state is not State.READY or host.hardware_id is not None:
            return None
        try:
            return await read_machine(self._app_state.store, self._admin, host)
        except Conflict:
            if choice.id is None:
                raise
            return None

    async def remove(self, host: Host) -> str:
        """Delete the host's entry from the inventory, if one is configured, and return a message for the log.

        Raises `InventoryFailed`.
        """
        if not self._config.infrastructure.base_url:
            return "no inventory is configured"
        async with self._lock:
            sent_id = self._app_state.store.read(lambda db: _last_sent_id(db, host))
            # A retry would create the entry again.
            await self._app_state.store.write(lambda db: inventory_outbox.delivered(db, host.id))
            async with self._attempt() as client:
                if self._config.infrastructure.create is not None:
                    return await self._entry(client, host, self._values(host)).remove()
                await client.unregister(sent_id)
        return f"removed {host.hostname} from the inventory"

    def _chosen_entry(self, db: Db, host: Host, text: str) -> Entry:
        """Return the entry whose ID the owner has looked up. Raises `Invalid` if provd must not use it."""
        section = self._config.infrastructure
        if section.create is None or section.find is not None:
            raise Invalid("is only for requests with infrastructure.create and without find", "id")
        entry_id: EntryId = int(text) if re.fullmatch("0|[1-9][0-9]{0,17}", text) else text
        service = service_of(section)
        for other in inventory_entries.other_hosts(db, host.id, service, entry_id).values():
            raise Invalid(f"the entry {text} belongs to the host {other}", "id")
        return identified(inventory_entries.get(db, host.id), service, entry_id, self._values(host))

    @asynccontextmanager
    async def _attempt(self) -> AsyncIterator[InventoryClient]:
        """Open a client for a limited time. Raises `InventoryFailed` when that is over."""
        with trio.move_on_after(ATTEMPT_SECONDS) as scope:
            async with open_inventory(self._config, self._environ) as client:
                yield client
        if scope.cancelled_caught:
            url = self._config.infrastructure.base_url
            raise InventoryFailed(
                f"the inventory at {url} took more than {round(ATTEMPT_SECONDS)} s to answer"
            )

    def _values(self, host: Host, machine: Identity | None = None) -> Values:
        """Return the values of the placeholders for a host on `machine`, or else on its known machine."""
        read = self._app_state.store.read
        machine = machine or read(lambda db: identities.get(db, host.id)).known
        values = values_of(self._config.infrastructure, host, machine)
        return {**values, "hardware_id": read(lambda db: hardware_id(db, host, machine))}

    def _entry(self, client: InventoryClient, host: Host, values: Values) -> HostEntry:
        return HostEntry(self._config.infrastructure, client, self._app_state.store, host, values)

    async def _deliver(self, pending: PendingRegistration) -> str:
        """Send one queued registration, and record the result. Return the error, or an empty text."""
        error = ""
        try:
            await self._register(pending)
        except InventoryFailed as exc:
            error = str(exc)
        await self._app_state.change(partial(_record, self._config.infrastructure, pending, error))
        return error

    async def _register(self, pending: PendingRegistration) -> None:
        """Send a registration. Described requests get the values that the host has now."""
        section = self._config.infrastructure
        host = self._app_state.host(pending.host_id)
        values = self._values(host)
        async with self._attempt() as client:
            if section.create is None:
                await client.register(asdict(pending))
            elif section.accepts(host.server_type):
                await self._entry(client, host, values).register()
            else:
                raise InventoryFailed(f"{_unmapped(host)}. Add it, and restart provd")


def _last_sent_id(db: Db, host: Host) -> str:
    """Return the hardware ID with which the host was last sent. A pending request may have arrived."""
    sent = inventory_outbox.of_host(db, host.id) or inventory_outbox.last_delivery(db, host.id)
    return sent.hardware_id if sent is not None else hardware_id_of(host)


def _record(section: InfrastructureSection, pending: PendingRegistration, error: str, change: Change) -> None:
    """Record and log the result of an attempt, unless the queued entry has changed meanwhile."""
    if inventory_outbox.of_host(change.db, pending.host_id) != pending:
        return  # the host was removed, or queued again, in the meantime
    if not error:
        inventory_outbox.record_delivery(change.db, pending, change.at)
        message = f"{pending.hostname} is in the inventory"
        if reason := why_it_stays(section, inventory_entries.get(change.db, pending.host_id)):
            message += f". A removal would leave it there: {reason}"
        event = Event.INVENTORY_TOLD
        level = Level.INFO
    else:
        delay = timedelta(seconds=retry_delay(pending.attempts + 1))
        inventory_outbox.failed(change.db, pending.host_id, error, change.at + delay)
        message = (
            f"not registered in the inventory yet, next attempt in {round(delay.total_seconds())} s: {error}"
        )
        event = Event.INVENTORY_PENDING
        level = Level.WARNING
    # Log each error once. The outbox has the number of attempts.
    if error != pending.last_error or not error:
        change.note(
            NewActivity(
                event=event,
                message=message,
                level=level,
                host_id=pending.host_id,
                operation_id=pending.operation_id,
            )
        )
