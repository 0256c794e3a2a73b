"""The API and the page for the files in the archives and configuration backups of a host."""

from contextlib import suppress
from typing import Annotated

from quart import Blueprint, Response, g, request

from provd.domain.cluster.config_backup import FileOwner, RemovedHost
from provd.domain.errors import NotFound, StoreError
from provd.domain.hosts import HostId
from provd.domain.text.file_names import unescaped
from provd.host_os.config_backup.browse.browsing import explain_read_errors, find, sources
from provd.host_os.config_backup.browse.reading import SavedFiles
from provd.parts import Parts
from provd.store.host_os import removed_hosts
from provd.web.downloads import streamed
from provd.web.host_os.saved_file_views import (
    FileMatchList,
    FileSourceList,
    KeptCopyList,
    SavedFileChanges,
    SavedFileListing,
    changes_view,
    kept_copies_view,
    listing_view,
    matches_view,
    sources_view,
)
from provd.web.http.endpoints import ROWS, Limit, Media, endpoint
from provd.web.http.request_security import BYTES
from provd.web.rendering import Pages, wants_fragment

PAGE_ROWS = 200
OPEN_PAGES = 4
"""The number of results that are cached for the refreshes of open pages."""

FilePath = Annotated[str, "Such as `/opt/app/config.yml`, in the form in which it is listed."]
Source = Annotated[
    str | None,
    "A name such as `snapshot-12`, or `archive` or `snapshot` for the newest one that has the path. "
    "Default: the newest archive that has it, else the newest configuration backup.",
]


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes that list, search, compare, download and delete saved files, and their page."""
    routes = Blueprint("saved_files", __name__)
    recent: dict[str, dict[str, object]] = {}
    files = parts.host_os.saved_files

    def owner(host_id: HostId) -> FileOwner:
        return parts.store.read(lambda db: removed_hosts.host_or_removed(db, host_id))

    @routes.get("/api/saved-files")
    @endpoint
    async def list_kept_copies() -> KeptCopyList:
        """List the archives of all hosts, and the configuration backups of removed hosts."""
        return kept_copies_view(parts.host_os.kept_copies)

    @routes.delete("/api/saved-files/<name>")
    @endpoint
    async def delete_kept_copy(name: str) -> None:
        """Delete an archive, or a configuration backup of a removed host.

        The name is one such as `archive-3`. It is refused while an operation of the host runs.
        """
        await parts.host_os.kept_copies.delete(name, g.actor)

    @routes.get("/api/hosts/<id:host_id>/files/sources")
    @endpoint
    async def list_file_sources(host_id: HostId) -> FileSourceList:
        """List the configuration backups and archives that have files of a host."""
        return sources_view(files, owner(host_id))

    @routes.get("/api/hosts/<id:host_id>/files")
    @endpoint
    async def list_saved_files(
        host_id: HostId,
        *,
        path: FilePath = "/",
        source: Source = None,
        after: Annotated[str, "The last name of the page before."] = "",
        limit: Limit = ROWS,
    ) -> SavedFileListing:
        """Show a saved file, or list one level of a saved folder."""
        return await listing_view(files, owner(host_id), path, source, after, limit)

    @routes.get("/api/hosts/<id:host_id>/files/search")
    @endpoint
    async def search_saved_files(
        host_id: HostId,
        *,
        name: Annotated[
            str, "A name, a part of one or a pattern, in any case. Of a path, only its last name."
        ],
        source: Annotated[str | None, "Such as `snapshot-12`, `snapshot` or `archive`. Default: all."] = None,
        limit: Limit = ROWS,
    ) -> FileMatchList:
        """Find files in all configuration backups and archives, also deleted ones. Whole names come first."""
        return await matches_view(files, owner(host_id), name, source, limit)

    @routes.get("/api/hosts/<id:host_id>/files/changes")
    @endpoint
    async def show_file_changes(
        host_id: HostId,
        *,
        path: FilePath,
        source: Source = None,
        against: Annotated[str | None, "The old version. Default: the one before `source`."] = None,
    ) -> SavedFileChanges:
        """Compare two saved versions of a file.

        Without `source` and `against`, it shows the last change.
        """
        return await changes_view(files, owner(host_id), path, source, against)

    @routes.get("/api/hosts/<id:host_id>/files/download")
    @endpoint
    async def download_saved_files(
        host_id: HostId, *, path: FilePath = "/", source: Source = None
    ) -> Annotated[Response, Media("application/gzip")]:
        """Download a saved file as it is, or a folder or link as a tar.gz file.

        It can contain secrets. provd verifies the content first, so a large download takes time to start.
        """
        host = owner(host_id)
        found = await find(files, sources(files, host, source), unescaped(path))
        saved = found.saved
        item = found.item
        name = item.path.rpartition("/")[2] or host.hostname
        with explain_read_errors(saved):
            await files.verify(saved, item.path)
        if item.file is None:
            return streamed(
                await files.tar(saved, item.path, gzip=True), "application/gzip", f"{name}.tar.gz"
            )
        response = streamed(files.content(item.file), BYTES, name)
        response.content_length = item.size
        return response

    @routes.get("/hosts/<id:host_id>/files")
    async def show_saved_files(host_id: HostId) -> Response:
        page = pages.open("hosts/files.html")
        try:
            host = owner(host_id)
        except NotFound as exc:
            return await pages.missing(exc)
        asked = [request.args.get(name) or None for name in ("path", "source", "after", "against")]
        kept = sources_view(files, host)
        key = repr((host.id, asked, kept))
        # An open page asks after each change in provd, and an archive can have a million files.
        shown = recent.get(key) if wants_fragment() else None
        if shown is None:
            shown = recent[key] = await _page_context(files, host, *asked)
            if len(recent) > OPEN_PAGES:
                del recent[next(iter(recent))]
        return page.draw(host=host, is_removed=isinstance(host, RemovedHost), kept=kept, **shown)

    return routes


async def _page_context(
    files: SavedFiles,
    host: FileOwner,
    path: str | None,
    source: str | None,
    after: str | None,
    against: str | None,
) -> dict[str, object]:
    """Return the variables of the page of saved files: the listing of `path` and, for a file, its changes.

    If the path cannot be listed, it is searched for as a name. An error is returned as text.
    """
    listing = None
    changes = None
    found = None
    error = ""
    try:
        if path or source:
            listing = await listing_view(
                files, host, path or "/", source, after or "", PAGE_ROWS, hints=False
            )
        if path and listing and listing["entry"]["type"] != "folder":
            changes = await changes_view(files, host, path, source and listing["source"]["name"], against)
    except (NotFound, StoreError) as exc:
        error = str(exc)
    if path and listing is None:
        with suppress(NotFound):  # The error says that there is no such source.
            found = await matches_view(files, host, path, source, PAGE_ROWS)
            error = "" if found["matches"] and "/" not in path else error
    return {
        "path": path or "",
        "chosen": source,
        "listing": listing,
        "changes": changes,
        "found": found,
        "error": error,
    }
