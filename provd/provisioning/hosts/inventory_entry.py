"""Keeps one entry for a host in an inventory with described requests, and never changes another one.

Two rules decide each doubt. An entry is provd's only with proof that its own `create` has made it. And
`create` is sent only with proof that the host has no entry, or on the owner's word.
"""

import re
from contextlib import suppress
from datetime import timedelta
from functools import partial
from http import HTTPStatus

from attrs import evolve, frozen

from provd.config.inventory import (
    IDENTIFYING,
    PLACEHOLDER,
    Create,
    Find,
    InfrastructureSection,
    Update,
    placeholders_in,
)
from provd.domain.errors import BadDocument, InventoryFailed, RegistrationFailed
from provd.domain.hosts import Host
from provd.domain.text.untrusted_json import parse_json
from provd.inventory.client import GONE, Found, InventoryClient
from provd.inventory.replies import EntryId, id_in, texts_in
from provd.inventory.requests import Values, fill, fill_json, update_of
from provd.store import inventory_entries
from provd.store.database import Db, Store, now
from provd.store.inventory_entries import Entry, Origin
from provd.system.http.http_client import Response

SETTLING_TIME = timedelta(minutes=5)
"""How long a `create` without a clear reply can still take effect."""


def service_of(section: InfrastructureSection) -> str:
    """Return the URL of the collection to which the IDs of entries belong."""
    assert section.create is not None
    return section.base_url + section.create.path.partition("?")[0].rstrip("/")


def identified(known: Entry | None, service: str, entry_id: EntryId, values: Values) -> Entry:
    """Return `known` if it is the entry with this ID at this service, and otherwise a found entry."""
    is_settled = known is not None and known.origin in (Origin.CREATED, Origin.FOUND)
    if known is not None and is_settled and (known.service, str(known.id)) == (service, str(entry_id)):
        return evolve(known, id=entry_id)
    return Entry(service=service, origin=Origin.FOUND, id=entry_id, values=values)


def why_it_stays(section: InfrastructureSection, entry: Entry | None) -> str:
    """Return why `remove` spares this result of provd's `create`, and what allows it. Empty: it does not."""
    if section.create is None or section.remove is None or section.create.never_updates:
        return ""
    if entry is None or entry.origin is not Origin.CREATED or not entry.may_be_older:
        return ""
    return (
        "create did not get the status 201, so it may have updated an entry of yours. If your service never "
        "does that, set infrastructure.create.never_updates to true, and restart provd"
    )


def _collection(path: str) -> str:
    """Return a path without its query, and without a placeholder as its last segment."""
    return re.sub(r"(?<=/)\{\w+\}/$|/\{\w+\}$", "", path.partition("?")[0])


def _json_of(response: Response) -> object:
    """Return the body of a response, or None if it is not JSON."""
    with suppress(BadDocument):
        return parse_json(response.content)
    return None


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
        if known is None or known.origin is Origin.ABSENT:
            self._check_known(await self._create())
        else:
            self._check_known(known)
            await self._update(known)

    async def remove(self) -> str:
        """Remove the host's entry if provd has created it, and return a message for the log."""
        name = self.host.hostname
        find = self.section.find
        known = self._stored()
        if self.section.remove is None:
            return f"{name} stays in the inventory, because infrastructure.remove is not set"
        if known is not None and known.origin in (Origin.SENT, Origin.CREATED):
            if known.service != self._service:
                raise InventoryFailed(f"provd has registered it at {known.service}, which it no longer uses")
            if find is not None:
                known = await self._settle(find, known)
            elif known.id is None:
                raise InventoryFailed("provd may have created an entry, but does not know its ID")
        if known is None or known.origin is not Origin.CREATED:
            return (
                f"removed nothing from the inventory. If {name} has an entry, it stays, because provd "
                "cannot prove that it has created it"
            )
        if reason := why_it_stays(self.section, known):
            return f"the entry {known.id} of {name} stays in the inventory, so remove it there: {reason}"
        if find is not None and not await self._is_still_there(find, known):
            return (
                f"removed nothing from the inventory, because find does not return the entry {known.id} of "
                f"{name}. If it still exists, remove it there"
            )
        assert known.id is not None
        request = fill(self.section.remove, {**self.values, "id": known.id})
        response = await self.client.send(request)
        # An entry that was just found is not gone, so there the path is wrong.
        if response.status_code in GONE and find is None:
            return (
                f"removed nothing from the inventory: {request.method} {request.target} got "
                f"{response.status_code}. Either the entry of {name} was gone, or "
                "infrastructure.remove.path is wrong and the entry stays"
            )
        if not response.is_success:
            raise self.client.error(response)
        await self._save(None)
        return f"removed {name} from the inventory"

    async def _register_by_search(self, find: Find) -> None:
        """Update the entry that matches the host, or that matched before it changed. Else create one."""
        known = self._stored()
        if known is not None and known.service != self._service:
            known = None
        if known is not None:
            known = await self._settle(find, known)
        found = await self.client.find(find, self.values)
        if entry := self._only_match(find, self.values, found, known):
            await self._save(entry)
            await self._update(entry)
            return
        if known is not None and known.origin is Origin.ABSENT:
            await self._create_and_search(find, is_repeat=False)
            return
        if known is not None and self._wanted(find, known.values) != self._wanted(find, self.values):
            # The host has another name or machine. An entry of the owner may describe the old one.
            entry = await self._search(find, known.values, known)
            if entry is not None and entry.origin is Origin.CREATED:
                await self._update(entry)
                return
            known = entry or known
        if known is not None:
            self._check_repeat(find, known)
        await self._check_absence(find, found)
        await self._create_and_search(find, is_repeat=known is not None)

    def _check_repeat(self, find: Find, known: Entry) -> None:
        """Raise `InventoryFailed` unless the host has no entry that `find` misses, and none is on its way."""
        if not known.may_repeat:
            raise self._missed(find, known)
        if known.since is not None and now() < known.since + SETTLING_TIME:
            raise InventoryFailed(
                "the request to create its entry may have arrived. provd searches for the entry for "
                f"{SETTLING_TIME.seconds // 60} min, and then repeats the request once"
            )

    async def _check_absence(self, find: Find, found: Found) -> None:
        """Raise `InventoryFailed` unless a search without a match proves that there is no entry."""
        if found.may_be_cut_off:
            doubt = f"{found.others} other entries, which may be only the first page"
        elif found.blank_reply and not await self._is_path_proven(find):
            doubt = f"{found.blank_reply}, which means no match or a wrong path"
        else:
            return
        raise InventoryFailed(
            f"the search for {self._wanted(find, self.values)} got {doubt}. If the host has an entry, "
            f"correct infrastructure.find.path, and restart provd. If not, run {self._create_command}"
        )

    async def _is_path_proven(self, find: Find) -> bool:
        """Whether `find` has the path of `create`, which a typo would break too, or finds a known entry."""
        assert self.section.create is not None
        if _collection(find.path) == _collection(self.section.create.path):
            return True
        for entry in self.store.read(lambda db: inventory_entries.of_service(db, self._service))[:3]:
            with suppress(RegistrationFailed):
                if (await self.client.find(find, entry.values)).ids:
                    return True
        return False

    async def _create_and_search(self, find: Find, *, is_repeat: bool) -> None:
        """Send `create`, and check that `find` returns the new entry."""
        failure = None
        try:
            entry = await self._create(may_repeat=not is_repeat)
        except RegistrationFailed as exc:
            failure = exc
        if failure is not None:
            if failure.may_have_acted and (sent := self._stored()):
                with suppress(InventoryFailed):
                    if (await self._settle(find, sent)).origin is Origin.CREATED:
                        return
            raise failure
        if entry.origin is Origin.SENT:
            entry = await self._settle(find, entry)
            if entry.origin is not Origin.UNKNOWN:
                return
        elif match := await self._search(find, self.values, entry):
            await self._save(match)
            return
        raise self._missed(find, entry)

    async def _settle(self, find: Find, entry: Entry) -> Entry:
        """Search for an entry that is `SENT`, and save and return the result. Return any other as it is.

        A match is provd's only in the first search that gets an answer, and only soon after `create` or with
        the ID from its reply. A later one may be the owner's work.
        """
        if entry.origin is not Origin.SENT:
            return entry
        found = await self.client.find(find, entry.values)
        unknown = evolve(entry, origin=Origin.UNKNOWN, id=None, since=now())
        await self._save(unknown)
        if (match := self._only_match(find, entry.values, found, None)) is None:
            return unknown
        is_recent = entry.since is not None and now() < entry.since + SETTLING_TIME
        is_own = is_recent if entry.id is None else str(entry.id) == str(match.id)
        if is_own:
            match = evolve(match, origin=Origin.CREATED, may_be_older=entry.may_be_older)
        await self._save(match)
        return match

    async def _is_still_there(self, find: Find, known: Entry) -> bool:
        """Whether `find` returns provd's entry, by its stored values or else by those of the host."""
        for values in (known.values, self.values):
            entry = await self._search(find, values, known)
            if entry is not None and entry.origin is Origin.CREATED:
                return True
        return False

    async def _search(self, find: Find, values: Values, known: Entry | None) -> Entry | None:
        """Send `find`, and return the result like `_only_match`."""
        return self._only_match(find, values, await self.client.find(find, values), known)

    def _only_match(self, find: Find, values: Values, found: Found, known: Entry | None) -> Entry | None:
        """Return the only entry with these values, or None. Raises if it is not only this host's."""
        ids = found.ids
        if len(ids) > 1:
            raise InventoryFailed(
                f"{len(ids)} entries match {self._wanted(find, values)}, so provd changes none. Correct them "
                "in the inventory, or add a field to infrastructure.find.match"
            )
        if not ids:
            return None
        service = self._service
        others = self.store.read(lambda db: inventory_entries.other_hosts(db, self.host.id, service, ids[0]))
        for other in others.values():
            raise InventoryFailed(
                f"the entry {ids[0]} matches {self._wanted(find, values)}, but belongs to the host {other}. "
                f"Update that with `provd host inventory {other}`, or search for a value that only one has"
            )
        return identified(known, service, ids[0], values)

    async def _create(self, *, may_repeat: bool = False) -> Entry:
        """Send `create`, and return what its reply proves. The database knows of it before the service."""
        create = self.section.create
        find = self.section.find
        assert create is not None
        request = fill(create, self.values)
        sent = Entry(
            service=self._service,
            origin=Origin.UNKNOWN if self._may_overwrite(create) else Origin.SENT,
            values=self.values,
            since=now(),
            may_repeat=may_repeat,
            may_be_older=True,
        )
        before = self._stored()
        await self._save(sent)
        try:
            response = await self.client.send(request)
            if response.is_success:
                created = self._created(create, evolve(sent, may_repeat=False), response)
                await self.store.write(partial(self._save_created, created))
                return created
            failure = self.client.error(response)
        except RegistrationFailed as exc:
            failure = exc
        status = failure.status
        if status == HTTPStatus.CONFLICT and find is None:
            await self._save(evolve(sent, origin=Origin.UNKNOWN))
        elif not failure.may_have_acted:
            await self._save(before)
            # Many services refuse a duplicate with 400 or 422.
            if status in (HTTPStatus.BAD_REQUEST, HTTPStatus.CONFLICT, HTTPStatus.UNPROCESSABLE_ENTITY):
                advice = "make it match infrastructure.find" if find else f"run {self._id_command}"
                raise InventoryFailed(f"{failure}. If the host already has an entry, {advice}") from failure
            raise failure
        if find is None:
            raise InventoryFailed(f"{failure}. {self._uncertain()}") from failure
        raise failure

    def _may_overwrite(self, create: Create) -> bool:
        """Whether `create` could reach an existing entry: a PUT or PATCH whose target was not searched."""
        find = self.section.find
        if create.method == "POST":
            return False
        # An entry that differs in a constant of `match` is not found, but the path still reaches it.
        if find is None or not all(map(placeholders_in, find.match.values())):
            return True
        return not placeholders_in(find.match) <= placeholders_in(create.path)

    def _created(self, create: Create, sent: Entry, response: Response) -> Entry:
        """Return the entry after a successful reply. Any but 201 can also mean an update or an error."""
        is_new = response.status_code == HTTPStatus.CREATED
        sent = evolve(sent, may_be_older=not is_new)
        placeholder = PLACEHOLDER.fullmatch(create.id)
        reply_id = None if placeholder else id_in(_json_of(response), create.id)
        if self.section.find is None:
            is_own = is_new or (sent.origin is Origin.SENT and reply_id is not None)
            entry_id = (self.values[placeholder[1]] or None) if placeholder else reply_id
            return evolve(sent, origin=Origin.CREATED if is_own else Origin.FOUND, id=entry_id)
        if is_new:
            return evolve(sent, origin=Origin.SENT if reply_id is None else Origin.CREATED, id=reply_id)
        return evolve(sent, id=reply_id)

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
        request = fill(update, {**self.values, "id": entry.id})
        new_id = self._id_after(update, entry)
        if new_id is not None:
            # From here on, the old ID may be free for another entry.
            await self._save(evolve(entry, origin=Origin.UNKNOWN, id=None, values=self.values))
        try:
            response = await self.client.send(request)
            failure = None if response.is_success else self.client.error(response)
        except RegistrationFailed as exc:
            failure = exc
        if failure is None:
            await self._follow(entry, new_id, response)
            return
        if not failure.may_have_acted:
            await self._save(entry)
        # A wrong path gives 404 too, so that does not justify a new entry.
        if failure.status in GONE and self.section.find is None:
            advice = f"If the ID is wrong, run {self._id_command}. If the entry was deleted, run"
            raise InventoryFailed(f"{failure}. {advice} {self._create_command}") from failure
        raise failure

    def _id_after(self, update: Update, entry: Entry) -> EntryId | None:
        """Return the new value if the entry's ID is a value of the host that this update changes."""
        for name in placeholders_in(update.body).intersection(IDENTIFYING):
            old = str(entry.values[name]).lower()
            if old == str(entry.id).lower() and old != str(self.values[name]).lower():
                return self.values[name]
        return None

    async def _follow(self, entry: Entry, new_id: EntryId | None, response: Response) -> None:
        """Save the values and the ID that the entry has after its update."""
        updated = evolve(entry, values=self.values)
        if (find := self.section.find) is not None:
            if new_id is None and self._wanted(find, entry.values) == self._wanted(find, self.values):
                await self._save(updated)
            # The update need not have changed the fields that are searched.
            elif match := await self._search(find, self.values, None):
                is_same = new_id is not None or str(match.id) == str(entry.id)
                await self._save(evolve(updated, id=match.id) if is_same else match)
        elif new_id is None:
            await self._save(updated)
        else:
            # Some services keep the first name as the ID.
            shown = texts_in(_json_of(response))
            if str(new_id).lower() not in shown or str(entry.id).lower() in shown:
                raise InventoryFailed(
                    f"its entry {entry.id} was updated, and may now have the ID {new_id}. "
                    f"Look it up, and run {self._id_command}"
                )
            await self._save(evolve(updated, id=new_id))

    def _check_known(self, entry: Entry) -> None:
        """Raise `InventoryFailed` unless the entry exists at this service, with its ID if that is needed."""
        if entry.origin is Origin.UNKNOWN:
            raise InventoryFailed(f"it may have an entry whose ID provd does not know. {self._uncertain()}")
        if entry.service != self._service:
            raise InventoryFailed(f"provd has registered it at {entry.service}. {self._uncertain()}")
        if entry.origin is Origin.SENT:
            raise InventoryFailed(f"the request to create its entry may have arrived. {self._uncertain()}")
        if entry.id is None and (self.section.update or self.section.remove):
            raise InventoryFailed(
                "the reply to create had no ID in the field that infrastructure.create.id names. "
                + self._uncertain()
            )

    def _missed(self, find: Find, entry: Entry) -> InventoryFailed:
        """Build the error for an entry that exists or may exist, and that `find` does not return."""
        wanted = self._wanted(find, self.values)
        if entry.id is None:
            problem = f"find returns no entry for {wanted}, although provd has sent one"
        else:
            problem = f"find does not return its entry {entry.id} for {wanted}"
        return InventoryFailed(
            f"{problem}. If the entry exists, correct it, or correct infrastructure.find and restart provd. "
            f"If not, check infrastructure.create, and run {self._create_command}"
        )

    def _uncertain(self) -> str:
        """Return the advice for an entry that may exist, and that provd cannot search for."""
        return (
            f"provd creates no second entry. If the inventory has one, run {self._id_command}. "
            f"If not, run {self._create_command}"
        )

    @property
    def _service(self) -> str:
        return service_of(self.section)

    @property
    def _id_command(self) -> str:
        return f"`provd host inventory {self.host.hostname} --id ID`"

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
