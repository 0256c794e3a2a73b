"""Keeps one entry for a host in an inventory with described requests, and never changes another one."""

from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.config.inventory import PLACEHOLDER, Create, Find, InfrastructureSection
from provd.domain.errors import BadDocument, InventoryFailed, RegistrationFailed
from provd.domain.hosts import Host
from provd.domain.text.untrusted_json import parse_json
from provd.inventory.client import GONE, InventoryClient
from provd.inventory.replies import EntryId, id_in
from provd.inventory.requests import Values, fill, fill_json, update_of
from provd.store import inventory_entries
from provd.store.database import Db, Store
from provd.store.inventory_entries import Entry, Origin


def service_of(section: InfrastructureSection) -> str:
    """Return the URL of the collection to which the IDs of entries belong."""
    assert section.create is not None
    return section.base_url + section.create.path.partition("?")[0].rstrip("/")


def identified(known: Entry | None, service: str, entry_id: EntryId, values: Values) -> Entry:
    """Return the entry with this ID. It counts as created by provd if `known` is that entry, or awaits it."""
    is_own = known is not None and known.origin is not Origin.FOUND
    is_same = known is not None and (known.id is None or str(known.id) == str(entry_id))
    origin = Origin.CREATED if is_own and is_same else Origin.FOUND
    return Entry(service=service, origin=origin, id=entry_id, values=values)


@frozen(eq=False)
class HostEntry:
    """Creates, updates and removes the entry of one host.

    Its methods raise `InventoryFailed`, and are safe to cancel and to repeat. Run only one at a time.
    """

    section: InfrastructureSection
    client: InventoryClient
    store: Store
    host: Host
    values: Values

    async def register(self) -> None:
        """Update the host's entry, or create one if it provably has none."""
        if self.section.find is not None:
            await self._register_by_search(self.section.find)
            return
        known = self._stored()
        if known is None:
            self._check_known(await self._create())
        else:
            self._check_known(known)
            await self._update(known)

    async def remove(self) -> str:
        """Remove the host's entry if provd has created it, and return a message for the log."""
        name = self.host.hostname
        known = self._stored()
        if self.section.remove is None:
            return f"{name} stays in the inventory, because infrastructure.remove is not set"
        if known is None or known.origin is Origin.FOUND:
            return f"removed nothing from the inventory, because provd has created no entry for {name}"
        if known.service != service_of(self.section):
            raise InventoryFailed(f"provd has created its entry at {known.service}, which it no longer uses")
        if self.section.find is not None:
            entry = await self._search(self.section.find, known.values, known)
            if entry is None or entry.origin is Origin.FOUND:
                entry = await self._search(self.section.find, self.values, known)
            if entry is None or entry.origin is Origin.FOUND:
                return f"removed nothing from the inventory, because no entry of provd matches {name}"
            known = entry
        if known.id is None:
            raise InventoryFailed("provd may have created an entry, but does not know its ID")
        response = await self.client.send(fill(self.section.remove, {**self.values, "id": known.id}))
        # An entry that was just found is not gone, so there the path is wrong.
        is_gone = response.status_code in GONE and self.section.find is None
        if not response.is_success and not is_gone:
            raise self.client.error(response)
        await self._save(None)
        if is_gone:
            return f"removed nothing from the inventory, because it has no entry {known.id} for {name}"
        return f"removed {name} from the inventory"

    async def _register_by_search(self, find: Find) -> None:
        """Update the entry that matches the host, or that matched before it changed. Else create one."""
        known = self._stored()
        if known is not None and known.service != service_of(self.section):
            known = None
        if entry := await self._search(find, self.values, known):
            await self._save(entry)
            await self._update(entry)
            return
        if known is not None and fill_json(find.match, known.values) != fill_json(find.match, self.values):
            # The host has another name or machine. An entry of the owner may describe the old one.
            entry = await self._search(find, known.values, known)
            if entry is not None and entry.origin is Origin.CREATED:
                await self._save(entry)
                await self._update(entry)
                # The update need not have changed the fields that are searched.
                await self._save(await self._search(find, self.values, entry) or entry)
                return
        if known is not None and known.origin is not Origin.SENT:
            label = "its entry" if known.id is None else f"its entry {known.id}"
            raise InventoryFailed(
                f"{label} does not match {self._wanted(find, self.values)}. Correct the entry in the "
                f"inventory. If the host needs a new one, run {self._create_command}"
            )
        created = await self._create()
        if created.id is None:
            await self._save(await self._search(find, self.values, created) or created)

    async def _search(self, find: Find, values: Values, known: Entry | None) -> Entry | None:
        """Return the only entry with these values, or None. Raises if it is not only this host's."""
        ids = (await self.client.find(find, values)).ids
        if len(ids) > 1:
            raise InventoryFailed(
                f"{len(ids)} entries match {self._wanted(find, values)}, so provd changes none. Correct them "
                "in the inventory, or add a field to infrastructure.find.match"
            )
        if not ids:
            return None
        service = service_of(self.section)
        others = self.store.read(lambda db: inventory_entries.other_hosts(db, self.host.id, service, ids[0]))
        for other in others.values():
            raise InventoryFailed(
                f"the entry {ids[0]} matches {self._wanted(find, values)}, but belongs to the host {other}. "
                f"Update that with `provd host inventory {other}`, or search for a value that only one has"
            )
        return identified(known, service, ids[0], values)

    async def _create(self) -> Entry:
        """Send `create`, and return the new entry. The database knows of the attempt before the service."""
        create = self.section.create
        assert create is not None
        request = fill(create, self.values)
        sent = Entry(service=service_of(self.section), origin=Origin.SENT, values=self.values)
        before = self._stored()
        await self._save(sent)
        try:
            response = await self.client.send(request)
            if response.is_success:
                created = evolve(sent, origin=Origin.CREATED, id=self._new_id(create, response.content))
                await self.store.write(partial(self._save_created, created))
                return created
            failure = self.client.error(response)
        except RegistrationFailed as exc:
            failure = exc
        if not failure.may_have_acted:
            await self._save(before)
        elif self.section.find is None:
            raise InventoryFailed(f"{failure}. {self._uncertain()}") from failure
        raise failure

    def _new_id(self, create: Create, reply: bytes) -> EntryId | None:
        """Return the ID of the entry that was created, or None if the reply does not have it."""
        if placeholder := PLACEHOLDER.fullmatch(create.id):
            return self.values[placeholder[1]] or None
        with suppress(BadDocument):
            return id_in(parse_json(reply), create.id)
        return None

    def _save_created(self, entry: Entry, db: Db) -> None:
        """Save a new entry. If the service has reused its ID, the host that had it loses its entry."""
        if entry.id is not None:
            for other in inventory_entries.other_hosts(db, self.host.id, entry.service, entry.id):
                inventory_entries.put(db, other, None)
        inventory_entries.put(db, self.host.id, entry)

    async def _update(self, entry: Entry) -> None:
        """Send `update` for the entry, if that request is described."""
        if (update := update_of(self.section)) is None:
            return
        assert entry.id is not None
        response = await self.client.send(fill(update, {**self.values, "id": entry.id}))
        # A wrong path gives 404 too, so that does not justify a new entry.
        if response.status_code in GONE and self.section.find is None:
            advice = f"If the entry was deleted, run {self._create_command}"
            raise InventoryFailed(f"{self.client.error(response)}. {advice}")
        if not response.is_success:
            raise self.client.error(response)

    def _check_known(self, entry: Entry) -> None:
        """Raise `InventoryFailed` unless the entry exists at this service, with its ID if that is needed."""
        if entry.service != service_of(self.section):
            raise InventoryFailed(f"provd has registered it at {entry.service}. {self._uncertain()}")
        if entry.origin is Origin.SENT:
            raise InventoryFailed(f"the request to create its entry may have arrived. {self._uncertain()}")
        if entry.id is None and (self.section.update or self.section.remove):
            raise InventoryFailed(
                "the reply to create had no ID in the field that infrastructure.create.id names. "
                + self._uncertain()
            )

    def _uncertain(self) -> str:
        """Return the advice for an entry that may exist, and that provd cannot search for."""
        return (
            "provd creates no second entry. If the inventory has one, run "
            f"`provd host inventory {self.host.hostname} --id ID`. "
            f"If not, run {self._create_command}"
        )

    @property
    def _create_command(self) -> str:
        return f"`provd host inventory {self.host.hostname} --create`"

    def _wanted(self, find: Find, values: Values) -> str:
        """Describe what is searched, like `name 'pve1'`."""
        return " and ".join(f"{name} {fill_json(value, values)!r}" for name, value in find.match.items())

    def _stored(self) -> Entry | None:
        return self.store.read(lambda db: inventory_entries.get(db, self.host.id))

    async def _save(self, entry: Entry | None) -> None:
        await self.store.write(lambda db: inventory_entries.put(db, self.host.id, entry))
