"""Finds a path among the archives and configuration backups of a host, and lists one level of it."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from fnmatch import translate
from itertools import islice
from typing import Literal

from attrs import define, frozen

from provd.domain.cluster.config_backup import Archive, FileOwner
from provd.domain.errors import ContentDamaged, NotFound, OtherSealingKey, StoreError
from provd.domain.text.file_names import escaped
from provd.domain.text.labels import source_label
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.browse.reading import Saved, SavedFiles
from provd.host_os.config_backup.storage.tar import Entry

MOST_SIMILAR = 5


@define
class ListedFile:
    """A file or link, or a folder with the sums of all that is below it."""

    path: str
    entry: Entry | None = None
    """Its attributes and content, or None for a folder that has no entry of its own."""
    files: int = 0
    size: int = 0

    @property
    def file(self) -> Entry | None:
        """The entry if this is a regular file, or None for a folder or link."""
        return self.entry if self.entry and not self.entry.is_directory and not self.entry.link else None

    def add(self, path: str, entry: Entry) -> None:
        """Add an entry at or below this path to the file count and size. Keep it if it is the item's own."""
        if path == self.path:
            self.entry = entry
        self.files += not entry.is_directory
        self.size += entry.size


@frozen
class FolderListing:
    """A path in one archive or configuration backup, with one page of its direct children."""

    saved: Saved
    item: ListedFile
    children: Sequence[ListedFile]
    """The items directly below it, sorted by name."""
    has_more: bool


@frozen
class Matches:
    """The result of a search by file name."""

    paths: Mapping[str, Saved]
    """The matching paths, each with the newest archive or configuration backup that has it."""
    unread: Sequence[str]
    """A message for each archive or configuration backup that could not be searched."""
    has_more: bool = False


def kind_of(saved: Saved) -> Literal["archive", "snapshot"]:
    """Return `archive` for an archive, and `snapshot` for a configuration backup."""
    return "archive" if isinstance(saved, Archive) else "snapshot"


def name_of(saved: Saved) -> str:
    """Return the name of an archive or configuration backup in the API, like `archive-3` or `snapshot-12`."""
    return f"{kind_of(saved)}-{saved.id}"


def label_of(saved: Saved) -> str:
    """Return the name that people read and type, like `archive-3` or `settings-12`."""
    return source_label(name_of(saved))


def from_label(name: str | None) -> str | None:
    """Turn a name that a user has typed, like `settings-12`, into that of the API, `snapshot-12`."""
    return name and name.replace("settings", "snapshot")


def sources(files: SavedFiles, host: FileOwner, name: str | None) -> list[Saved]:
    """Return the host's archives and configuration backups that `name` selects. Raises `NotFound` if none.

    `name` is one such as `archive-3`, a kind such as `snapshot`, or None for all. Archives come first: a
    later configuration backup can have the new system's default in the place of a forgotten file.
    """
    wanted = from_label(name)
    kind = wanted and wanted.partition("-")[0]
    candidates: list[Saved] = [
        *(files.archives(host) if kind in (None, "archive") else ()),
        *(files.config_backups(host) if kind in (None, "snapshot") else ()),
    ]
    if chosen := [saved for saved in candidates if wanted in (kind, name_of(saved))]:
        return chosen
    missing = f"{host.hostname} has no {one_line(name or 'saved files')}"
    raise NotFound(missing + (f". `provd host files {host.hostname}` lists names and dates" if name else ""))


@contextmanager
def explain_read_errors(saved: Saved) -> Iterator[None]:
    """Re-raise read errors of the block with the name of the archive or backup, and with what to do."""
    try:
        yield
    except OtherSealingKey as exc:
        raise OtherSealingKey(f"{label_of(saved)} cannot be read: {exc}. Put that key back") from exc
    except ContentDamaged as exc:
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
) -> FolderListing:
    """Return the listing of a path in the first archive or configuration backup of `among` that has it.

    It has up to `limit` children, which follow the name `after`. Raises `NotFound`, whose message with
    `hints` lists the files of the same name in other folders.
    """
    lacking = set[bytes]()
    for saved in among:
        with explain_read_errors(saved):
            listing = await _list(files, saved, path, after, limit, lacking)
        if listing.item.entry or listing.children or listing.has_more or listing.item.files:
            return listing
    where = label_of(among[0]) if len(among) == 1 else "the saved files"
    matches = await search(files, among, path, MOST_SIMILAR) if hints else Matches({}, [])
    similar = ", ".join(f"/{escaped(other)}" for other in matches.paths) + (
        " and more" if matches.has_more else ""
    )
    hint = similar and f". These have its name: {similar}"
    if not hint and path.partition("/")[0] != "etc" and "archive" not in map(kind_of, among):
        hint = ". Files outside the configuration are only in the archive of a rebuild"
    raise NotFound(f"/{escaped(path)} is not in {where}{hint}")


async def search(files: SavedFiles, among: Sequence[Saved], path: str, limit: int) -> Matches:
    """Search `among`, newest first, for up to `limit` paths whose file name contains that of `path`.

    The folder and the letter case are ignored, because the owner may not know them. The name can be a shell
    pattern. Whole names come first, and no number of longer ones displaces them.
    """
    wanted = path.rpartition("/")[2].casefold()
    fits = re.compile(translate(wanted)).match
    whole = dict[str, Saved]()
    longer = dict[str, Saved]()
    unread = list[str]()
    seen = set[bytes]()

    def is_whole(name: str) -> bool:
        return name.casefold() == wanted or bool(fits(name.casefold()))

    def is_wanted(name: str) -> bool:
        return is_whole(name) or (bool(wanted) and len(longer) <= limit and wanted in name.casefold())

    for saved in sorted(among, key=lambda source: source.taken_at, reverse=True):
        try:
            async for hit in files.named(saved, is_wanted, seen):
                (whole if is_whole(hit.rpartition("/")[2]) else longer).setdefault(hit, saved)
                if len(whole) > limit:
                    return Matches(dict(sorted(islice(whole.items(), limit))), unread, has_more=True)
        except StoreError as exc:
            unread.append(f"{label_of(saved)} could not be searched: {exc}")
    found = [*sorted(whole.items()), *sorted(longer.items())]
    return Matches(dict(found[:limit]), unread, has_more=len(found) > limit)


async def other_copies(files: SavedFiles, host: FileOwner, shown: FolderListing) -> list[FolderListing]:
    """List the shown path in the host's other archives and newest configuration backup, where they have it.

    An identical file is left out. An archive has only a part of a folder, and a later rebuild archives what
    has taken the place of a file.
    """
    listings = []
    with suppress(StoreError):
        for saved in _archives_and_newest(sources(files, host, None)):
            if saved != shown.saved:
                with suppress(StoreError):
                    listings.append(await _list(files, saved, shown.item.path, "", 0))
    own = shown.item.file
    return [
        listing for listing in listings if listing.item.files and (own is None or listing.item.file != own)
    ]


def _archives_and_newest(among: Sequence[Saved]) -> Sequence[Saved]:
    """Return all archives, followed by the first configuration backup, which is the newest."""
    backups = [saved for saved in among if not isinstance(saved, Archive)]
    return [*(saved for saved in among if isinstance(saved, Archive)), *backups[:1]]


async def _list(
    files: SavedFiles, saved: Saved, path: str, after: str, limit: int, lacking: set[bytes] | None = None
) -> FolderListing:
    """List a path in one archive or configuration backup, with up to `limit` children after the name `after`.

    It keeps only the names of one page in memory. `lacking` has the list chunks of versions without the path,
    which are skipped.
    """
    item = ListedFile(path)
    prefix = f"{path}/" if path else ""
    children: dict[str, ListedFile] = {}
    async for batch in files.entries(saved, path, lacking):
        for below, entry in batch:
            item.add(below, entry)
            if (name := below[len(prefix) :].partition("/")[0]) > after:
                children.setdefault(name, ListedFile(prefix + name)).add(below, entry)
        children = {name: children[name] for name in sorted(children)[: limit + 1]}
    return FolderListing(saved, item, list(children.values())[:limit], len(children) > limit)
