"""The saved files of a host, as the API and the page show them."""

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Literal, TypedDict
from urllib.parse import urlencode

from provd.domain.cluster.config_backup import Archive, FileOwner, RemovedHost
from provd.domain.errors import StoreError
from provd.domain.hosts import HostId, OperationId
from provd.domain.text.file_names import escaped, unescaped
from provd.host_os.config_backup.browse.browsing import (
    ListedFile,
    find,
    kind_of,
    name_of,
    other_copies,
    search,
    sources,
)
from provd.host_os.config_backup.browse.changes import changes, owner_of
from provd.host_os.config_backup.browse.reading import Saved, SavedFiles
from provd.host_os.config_backup.kept_copies import KeptCopies
from provd.web.json_views import Time, rfc3339


class FileSourceView(TypedDict):
    name: str
    """For the parameter `source`, such as `archive-3` or `snapshot-12`."""
    kind: Literal["archive", "snapshot"]
    taken_at: Time
    operation_id: OperationId | None
    """The operation that saved it. null: it is a regular configuration backup."""
    expires_at: Time | None
    """Of an archive with only logs and state, and of a removed host's configuration backup. Other archives
    stay until they are deleted."""
    files: int | None
    """Of an archive."""
    size: int | None
    """Of an archive, in bytes."""
    damaged: bool
    """Of a configuration backup, when it was read last."""


class FileSourceList(TypedDict):
    sources: Sequence[FileSourceView]
    """The archives, then the configuration backups, each newest first."""
    error: str | None
    """Why the archives cannot be listed."""


class FileOwnerView(TypedDict):
    id: HostId
    """It also works in `/api/hosts/{host_id}/files` if the host was removed."""
    hostname: str
    mac: str
    removed: bool


class KeptCopyView(TypedDict):
    source: FileSourceView
    host: FileOwnerView | None
    """null: provd's database is older than the host, so the archive can only be deleted."""


class KeptCopyList(TypedDict):
    copies: Sequence[KeptCopyView]
    """The archives, then the configuration backups of removed hosts."""
    error: str | None
    """Why the archives cannot be listed."""


class SavedFileView(TypedDict):
    path: str
    """Invisible characters, spaces at the ends of a name, and bytes that are not UTF-8 are written as `%0A`.
    The parameter `path` takes this form."""
    name: str
    type: Literal["file", "folder", "link"]
    size: int
    """In bytes. Of a folder: of all files below it."""
    files: int
    """Of a folder: the files and links below it."""
    mode: str | None
    """Such as `0644`. null: only the folder's content was saved."""
    owner: str | None
    modified_at: Time | None
    link: str | None


class OtherCopyView(TypedDict):
    source: FileSourceView
    entry: SavedFileView


class SavedFileListing(TypedDict):
    source: FileSourceView
    entry: SavedFileView
    """The path itself."""
    entries: Sequence[SavedFileView]
    """Directly in the folder, by name."""
    others: Sequence[OtherCopyView]
    """Other archives and the newest configuration backup that has the folder, or another version of the file.
    """
    next: str | None
    """The path of the next page."""


class FileMatchView(TypedDict):
    path: str
    source: FileSourceView
    """The newest one that has it. Its `taken_at` is when provd last saw the file."""
    href: str
    """Its page."""


class FileMatchList(TypedDict):
    matches: Sequence[FileMatchView]
    """By path."""
    has_more: bool
    unread: Sequence[str]
    """Why some configuration backups or archives could not be searched."""


class SavedFileChanges(TypedDict):
    source: FileSourceView
    against: FileSourceView | None
    """null: there is no other version to compare with."""
    differences: Sequence[str]
    """Such as `mode: 0644 → 0600`. Empty: the versions are equal."""
    diff: str
    """A unified diff for reading: control characters are escaped. Empty for binary and very large files."""


def source_view(saved: Saved, host: FileOwner | None) -> FileSourceView:
    """Return the API view of an archive or a configuration backup."""
    archive = saved if isinstance(saved, Archive) else None
    expiring = archive or (host if isinstance(host, RemovedHost) else None)
    return {
        "name": name_of(saved),
        "kind": kind_of(saved),
        "taken_at": rfc3339(saved.taken_at),
        "operation_id": saved.operation_id,
        "expires_at": rfc3339(expiring.expires_at) if expiring and expiring.expires_at else None,
        "files": archive.files if archive else None,
        "size": archive.size if archive else None,
        "damaged": not isinstance(saved, Archive) and saved.damaged,
    }


def sources_view(files: SavedFiles, host: FileOwner) -> FileSourceList:
    """Return a host's archives and configuration backups.

    If the archives cannot be listed, `error` says why.
    """
    try:
        archives = files.archives(host)
        error = None
    except StoreError as exc:
        error = str(exc)
        archives = []
    everything: list[Saved] = [*archives, *files.config_backups(host)]
    return {"sources": [source_view(saved, host) for saved in everything], "error": error}


def kept_copies_view(copies: KeptCopies) -> KeptCopyList:
    """Return the archives of all hosts, and the configuration backups of removed hosts."""
    try:
        archives = copies.archives()
        error = None
    except StoreError as exc:
        error = str(exc)
        archives = []
    everything: list[tuple[Saved, FileOwner | None]] = [*archives, *copies.config_backups()]
    views: list[KeptCopyView] = [
        {"source": source_view(saved, host), "host": _owner_view(host) if host else None}
        for saved, host in everything
    ]
    return {"copies": views, "error": error}


def removed_owners_view(copies: KeptCopies) -> list[FileOwnerView]:
    """Return the removed hosts that still have saved files."""
    owners = (copy["host"] for copy in kept_copies_view(copies)["copies"])
    return list({owner["id"]: owner for owner in owners if owner and owner["removed"]}.values())


def _owner_view(host: FileOwner) -> FileOwnerView:
    is_removed = isinstance(host, RemovedHost)
    return {"id": host.id, "hostname": host.hostname, "mac": str(host.mac), "removed": is_removed}


def file_view(item: ListedFile) -> SavedFileView:
    """Return the API view of a saved file, link or folder."""
    entry = item.entry
    path = f"/{escaped(item.path)}"
    modified = datetime.fromtimestamp(entry.modified, UTC) if entry and entry.modified else None
    return {
        "path": path,
        "name": path.rpartition("/")[2],
        "type": "file" if item.file else "link" if entry and entry.link else "folder",
        "size": item.size,
        "files": item.files,
        "mode": f"{entry.mode:04o}" if entry else None,
        "owner": owner_of(entry) if entry else None,
        "modified_at": rfc3339(modified) if modified else None,
        "link": escaped(entry.link) if entry and entry.link else None,
    }


async def listing_view(
    files: SavedFiles,
    host: FileOwner,
    path: str,
    source: str | None,
    after: str,
    limit: int,
    *,
    hints: bool = True,
) -> SavedFileListing:
    """Return a saved file, or one page of a saved folder's entries: up to `limit`, after the name `after`.

    `source` names the archive or configuration backup. The first page also lists other copies of the path.
    """
    listing = await find(
        files, sources(files, host, source), unescaped(path), unescaped(after), limit, hints=hints
    )
    entry = file_view(listing.item)
    entries = [file_view(child) for child in listing.children]
    following = None
    if listing.has_more:
        query = {"source": name_of(listing.saved), "path": entry["path"], "after": entries[-1]["name"]}
        following = f"/api/hosts/{host.id}/files?{urlencode(query)}&limit={limit}"
    others = [] if after else await other_copies(files, host, listing)
    return {
        "source": source_view(listing.saved, host),
        "entry": entry,
        "entries": entries,
        "others": [
            {"source": source_view(other.saved, host), "entry": file_view(other.item)} for other in others
        ],
        "next": following,
    }


async def matches_view(
    files: SavedFiles, host: FileOwner, name: str, source: str | None, limit: int
) -> FileMatchList:
    """Search a host's archives and configuration backups for files with this name or pattern.

    `source` limits the search. Sources that cannot be read are reported in `unread`.
    """
    try:
        among = sources(files, host, source)
        unread = []
    except StoreError as exc:
        among = [] if source else [*files.config_backups(host)]
        unread = [str(exc)]
    found = await search(files, among, unescaped(name), limit)
    matches = [_match_view(host, f"/{escaped(path)}", saved) for path, saved in found.paths.items()]
    return {"matches": matches, "has_more": found.has_more, "unread": [*unread, *found.unread]}


def _match_view(host: FileOwner, path: str, saved: Saved) -> FileMatchView:
    query = urlencode({"source": name_of(saved), "path": path})
    return {"path": path, "source": source_view(saved, host), "href": f"/hosts/{host.id}/files?{query}"}


async def changes_view(
    files: SavedFiles, host: FileOwner, path: str, source: str | None, against: str | None
) -> SavedFileChanges:
    """Return the differences between two saved versions of a file: `against` (old) and `source` (new)."""
    comparison = await changes(files, host, unescaped(path), source, against)
    return {
        "source": source_view(comparison.new, host),
        "against": source_view(comparison.old, host) if comparison.old else None,
        "differences": comparison.differences,
        "diff": comparison.diff,
    }
