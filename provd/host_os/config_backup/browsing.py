"""Finds a path among the archives and snapshots of a host, and lists one level of it."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Literal

from attrs import define, frozen

from provd.domain.cluster.config_backup import Archive
from provd.domain.errors import ContentDamaged, NotFound, OtherSealingKey, ProfileFailed, StoreError
from provd.domain.hosts import Host
from provd.domain.text.file_names import escaped
from provd.domain.text.labels import source_label
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.reading import Saved, SavedFiles
from provd.host_os.config_backup.tar import Entry

MOST_SIMILAR = 5


@define
class Item:
    """A file or link, or a folder with the sums of all that is below it."""

    path: str
    entry: Entry | None = None
    """None: a folder that has no entry of its own."""
    files: int = 0
    size: int = 0

    @property
    def file(self) -> Entry | None:
        """None for folders and links."""
        return self.entry if self.entry and not self.entry.is_directory and not self.entry.link else None

    def add(self, path: str, entry: Entry) -> None:
        if path == self.path:
            self.entry = entry
        self.files += not entry.is_directory
        self.size += entry.size


@frozen
class Listing:
    saved: Saved
    item: Item
    children: Sequence[Item]
    """Sorted by name."""
    has_more: bool


@frozen
class Matches:
    paths: Mapping[str, Saved]
    """Each with the newest version that has it."""
    unread: Sequence[str]
    """Why some versions may have more."""
    has_more: bool = False


def kind_of(saved: Saved) -> Literal["archive", "snapshot"]:
    return "archive" if isinstance(saved, Archive) else "snapshot"


def name_of(saved: Saved) -> str:
    return f"{kind_of(saved)}-{saved.id}"


def label_of(saved: Saved) -> str:
    """The name that people read and type."""
    return source_label(name_of(saved))


def from_label(name: str | None) -> str | None:
    return name and name.replace("settings", "snapshot")


def sources(files: SavedFiles, host: Host, name: str | None) -> list[Saved]:
    """`name` is one such as `archive-3`, a kind such as `snapshot`, or None for all. Raises `NotFound`.

    Archives come first: a later snapshot can have the new system's default in the place of a forgotten file.
    """
    wanted = from_label(name)
    kind = wanted and wanted.partition("-")[0]
    found: list[Saved] = [
        *(files.archives(host) if kind in (None, "archive") else ()),
        *(files.snapshots(host) if kind in (None, "snapshot") else ()),
    ]
    if chosen := [one for one in found if wanted in (kind, name_of(one))]:
        return chosen
    missing = f"{host.hostname} has no {one_line(name or 'saved files')}"
    raise NotFound(missing + (f". `provd host files {host.hostname}` lists names and dates" if name else ""))


@contextmanager
def naming_damage(saved: Saved) -> Iterator[None]:
    try:
        yield
    except OtherSealingKey as exc:
        raise OtherSealingKey(f"{label_of(saved)} cannot be read: {exc}. Put that key back") from exc
    except (ContentDamaged, ProfileFailed) as exc:
        message = (
            f"{label_of(saved)} cannot be read: {exc}. Download its other files, or choose another source"
        )
        raise ContentDamaged(message) from exc


async def find(
    files: SavedFiles,
    among: Sequence[Saved],
    path: str,
    after: str = "",
    limit: int = 0,
    *,
    hints: bool = True,
) -> Listing:
    """In the first that has the path, with `limit` children after the name `after`.

    Raises `NotFound`, which with `hints` lists the files of that name.
    """
    lacking = set[bytes]()
    for saved in among:
        with naming_damage(saved):
            listing = await _list(files, saved, path, after, limit, lacking)
        if listing.item.entry or listing.children or listing.has_more or listing.item.files:
            return listing
    where = label_of(among[0]) if len(among) == 1 else "the saved files"
    matches = await search(files, among, path, MOST_SIMILAR) if hints else Matches({}, [])
    similar = ", ".join(f"/{escaped(one)}" for one in matches.paths) + " and more" * matches.has_more
    hint = similar and f". These have its name: {similar}"
    if not hint and path.partition("/")[0] != "etc" and "archive" not in map(kind_of, among):
        hint = ". Saved settings have the configuration. Other files are only in the archive of a rebuild"
    raise NotFound(f"/{escaped(path)} is not in {where}{hint}")


async def search(files: SavedFiles, among: Sequence[Saved], path: str, limit: int) -> Matches:
    """By the last name of the path, because the owner may not know the folder. It can be a pattern."""
    found, unread, seen = dict[str, Saved](), list[str](), set[bytes]()
    for saved in sorted(among, key=lambda one: one.taken_at, reverse=True):
        try:
            async for one in files.named(saved, path.rpartition("/")[2], seen):
                if one not in found and len(found) == limit:
                    return Matches(found, unread, has_more=True)
                found.setdefault(one, saved)
        except (StoreError, ProfileFailed) as exc:
            unread.append(f"{label_of(saved)} could not be searched: {exc}")
    return Matches(found, unread)


async def other_copies(files: SavedFiles, host: Host, shown: Listing) -> list[Listing]:
    """The path in the other archives and in the newest snapshot, unless it is the same file there.

    An archive has only a part of a folder, and a later rebuild archives what has taken the place of a file.
    """
    found = []
    with suppress(StoreError):
        for saved in _archives_and_newest(sources(files, host, None)):
            if saved != shown.saved:
                with suppress(StoreError, ProfileFailed):
                    found.append(await _list(files, saved, shown.item.path, "", 0))
    own = shown.item.file
    return [one for one in found if one.item.files and (own is None or one.item.file != own)]


def _archives_and_newest(among: Sequence[Saved]) -> Sequence[Saved]:
    snapshots = [one for one in among if not isinstance(one, Archive)]
    return [*(one for one in among if isinstance(one, Archive)), *snapshots[:1]]


async def _list(
    files: SavedFiles, saved: Saved, path: str, after: str, limit: int, lacking: set[bytes] | None = None
) -> Listing:
    """Keeps only the names of one page in memory. `lacking`: the lists of versions without the path."""
    item, prefix = Item(path), f"{path}/" if path else ""
    children: dict[str, Item] = {}
    async for batch in files.entries(saved, path, lacking):
        for below, entry in batch:
            item.add(below, entry)
            if (name := below[len(prefix) :].partition("/")[0]) > after:
                children.setdefault(name, Item(prefix + name)).add(below, entry)
        children = {name: children[name] for name in sorted(children)[: limit + 1]}
    return Listing(saved, item, list(children.values())[:limit], len(children) > limit)
