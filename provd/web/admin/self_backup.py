"""The API for backups of provd, the recovery key, and restoring provd from such a backup."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, Response, g, request

from provd.admin.self_backup.history import newer_places
from provd.admin.self_backup.key import FILE_NAME, KeyText, key_file, new_recovery_key, parse_recovery_key
from provd.admin.self_backup.nodes import DIRECTORY
from provd.admin.self_backup.restore import Restored, RestoreRequest
from provd.admin.self_backup.survival import NEEDED_OFFLINE
from provd.domain.checks import CheckView, check_view
from provd.domain.errors import ClusterFailed, Refused
from provd.domain.versions import version_of
from provd.parts import Parts
from provd.store.admin.self_backup import DestinationKind
from provd.store.database import timestamp
from provd.system.own_machine import is_own
from provd.web.admin.database_dump import TemporaryFileBody
from provd.web.admin.running import reload_blocker
from provd.web.http.endpoints import Accepted, Header, IfMatch, Media, endpoint, send_etag
from provd.web.http.request_security import BYTES


@frozen(kw_only=True)
class RecoveryKeyRequest:
    recovery_key: KeyText
    """The key that you have saved, or its whole file."""


@frozen(kw_only=True)
class CopyDirectoryRequest:
    directory: str = ""
    """On provd's machine. Empty: none."""


class CopyPlaceView(TypedDict):
    name: str
    kind: DestinationKind
    taken_at: Annotated[str, datetime] | None
    """Of its newest verified backup."""
    is_elsewhere: bool
    """Whether that backup is known to be on another machine than provd."""
    problem: str
    """Why the last attempt has failed."""


class RecoveryView(TypedDict):
    on: bool
    declined: bool
    check: CheckView | None
    """None: provd would survive its machine, or backups are declined."""
    directory: str
    places: Sequence[CopyPlaceView]
    outdated: bool
    """Whether provd has found backups that its state has not written. Recover them, or keep this state."""
    newer_copies: Sequence[str]
    """The places that have them."""
    other_copies: Sequence[str]
    """The nodes that had backups of another provd at the last search."""
    other_access: Sequence[str]
    """The users, tokens and SSH keys of another provd."""
    recovered_at: Annotated[str, datetime] | None
    notes: Sequence[str]
    """Of the last recovery."""
    handover_owed: bool
    """Whether the former provd is not locked out yet."""
    needed_offline: Sequence[str]
    """What to keep ready for a recovery without the internet. provd cannot check it."""


class RecoveryKeyView(TypedDict):
    recovery_key: str
    file_name: str
    file: str
    """The key with instructions."""


class NotRemovedView(TypedDict):
    left: Sequence[str]
    """What may remain on the nodes."""


class CopyUploadView(TypedDict):
    offset: int


class RestoredView(TypedDict):
    recovered_at: Annotated[str, datetime]
    """The takeover is done when `GET /api/recovery` has this value."""
    taken_at: Annotated[str, datetime]
    source: str
    notes: Sequence[str]


class BackupDownloadBody(TemporaryFileBody):
    """A response body that streams a backup of provd, and calls `sent` after its last byte."""

    def __init__(self, path: Path, sent: Callable[[], Awaitable[None]]) -> None:
        super().__init__(path)
        self._sent = sent

    async def __anext__(self) -> bytes:
        """Return the file's next chunk. At its end, call `sent` to record the download, and stop."""
        with suppress(StopAsyncIteration):
            return await super().__anext__()
        await self._sent()
        raise StopAsyncIteration


def blueprint(parts: Parts) -> Blueprint:
    """Return the routes below `/api/recovery` that set up, make, download and restore backups of provd."""
    routes = Blueprint("recovery", __name__)
    recovery = parts.admin.self_backup
    copies = parts.admin.self_backup.copies

    @routes.get("/api/recovery")
    @endpoint
    async def show_recovery() -> RecoveryView:
        """Show whether provd would survive its machine, and where its backups are."""
        return recovery_view(parts)

    @routes.post("/api/recovery/key")
    @endpoint
    async def create_recovery_key() -> RecoveryKeyView:
        """Create a recovery key. provd does not keep it. Save it, and then turn backups on with it."""
        key = new_recovery_key()
        return {"recovery_key": key.reveal(), "file_name": FILE_NAME, "file": key_file(key)}

    @routes.put("/api/recovery")
    @endpoint
    async def turn_on_copies(body: RecoveryKeyRequest) -> RecoveryView:
        """Turn backups on with this recovery key, and make one. It replaces those with a former key."""
        await copies.turn_on(parse_recovery_key(body.recovery_key), g.actor)
        return recovery_view(parts)

    @routes.delete("/api/recovery")
    @endpoint
    async def decline_copies() -> NotRemovedView:
        """Turn backups and their warning off, and remove them from the nodes."""
        return not_removed_view(await copies.decline(g.actor))

    @routes.put("/api/recovery/directory")
    @endpoint
    async def set_copy_directory(body: CopyDirectoryRequest, *, if_match: IfMatch = None) -> RecoveryView:
        """Also write backups to this directory, such as the mount of a NAS."""
        await copies.set_directory(body.directory.strip(), g.actor, if_match)
        send_etag(version_of(body.directory.strip()))
        return recovery_view(parts)

    @routes.post("/api/recovery/copies")
    @endpoint
    async def make_copy() -> RecoveryView:
        """Make a backup now."""
        await copies.make()
        return recovery_view(parts)

    @routes.post("/api/recovery/keep")
    @endpoint
    async def keep_outdated_state() -> RecoveryView:
        """Go on with this state, although there are newer backups. Its own backups then replace them."""
        await copies.keep_state(g.actor)
        return recovery_view(parts)

    @routes.get("/api/recovery/file")
    @endpoint
    async def download_copy() -> Annotated[Response, Media(BYTES)]:
        """Download a new backup."""
        path = await copies.export()
        sent = partial(copies.exported, g.actor, is_elsewhere=is_other_machine(request.remote_addr))
        response = Response(BackupDownloadBody(path, sent), content_type=BYTES)
        response.headers["Content-Disposition"] = f'attachment; filename="{path.name}"'
        response.timeout = None
        return response

    @routes.patch("/api/recovery/upload")
    @endpoint
    async def upload_copy(
        body: bytes, *, offset: Annotated[int, Header("Upload-Offset"), "0 begins a new file."]
    ) -> CopyUploadView:
        """Send a piece of a backup, of up to 1 MiB."""
        return {"offset": await recovery.restorer.receive(offset, body)}

    @routes.post("/api/recovery/restore")
    @endpoint
    async def restore_from_copy(body: RestoreRequest) -> Accepted[RestoredView]:
        """Take over from the newest good backup on the nodes, or from the uploaded file."""
        done: Restored | Refused
        # An outdated state must not have to resume or cancel its operations first.
        busy = partial(reload_blocker, parts, with_paused=not copies.state.is_outdated)
        try:
            done = await recovery.restorer.restore(body, g.actor, busy)
        except Refused as exc:
            done = exc
        if isinstance(done, Refused):
            with suppress(ClusterFailed):  # A new connection remains, and the former provd with it.
                await recovery.search.observe()
            raise done
        return Accepted(
            {
                "recovered_at": timestamp(done.at),
                "taken_at": timestamp(done.taken_at),
                "source": done.source,
                "notes": done.notes,
            }
        )

    @routes.post("/api/recovery/others")
    @endpoint
    async def search_other_provds() -> RecoveryView:
        """Look for backups, users and SSH keys of another provd in the cluster."""
        await recovery.search.observe()
        return recovery_view(parts)

    @routes.delete("/api/recovery/others")
    @endpoint
    async def remove_other_provds(
        *, with_copies: Annotated[bool, "Also delete their backups on the nodes."] = False
    ) -> NotRemovedView:
        """Remove the users, tokens and SSH keys of other provds from the cluster."""
        return not_removed_view(await recovery.search.remove(g.actor, with_copies=with_copies))

    return routes


def recovery_view(parts: Parts) -> RecoveryView:
    """Return the state of provd's own backups as JSON: where they are, other provds, and the last restore."""
    copies = parts.admin.self_backup.copies
    check = parts.admin.self_backup.check()
    state = copies.state
    return {
        "on": copies.key is not None,
        "declined": state.declined,
        "check": check_view(check) if check is not None else None,
        "directory": state.directory,
        "places": [
            {
                "name": place.name,
                "kind": place.kind,
                "taken_at": timestamp(place.taken_at) if place.taken_at else None,
                "is_elsewhere": place.is_elsewhere,
                "problem": place.problem,
            }
            for place in copies.places
        ],
        "outdated": state.is_outdated,
        "newer_copies": newer_places(state),
        "other_copies": state.other_copies,
        "other_access": state.other_access,
        "recovered_at": timestamp(state.recovered_at) if state.recovered_at else None,
        "notes": state.notes,
        "handover_owed": parts.admin.self_backup.handover.is_due,
        "needed_offline": NEEDED_OFFLINE,
    }


def not_removed_view(problems: Mapping[str, str]) -> NotRemovedView:
    """Return the JSON that says on which nodes backups of provd may remain, from the error of each node."""
    return {"left": [f"Backups may remain in {DIRECTORY} on {node}: {why}" for node, why in problems.items()]}


def is_other_machine(address: str | None) -> bool:
    """Whether the client at this IP address is another machine than provd's.

    False without a valid address.
    """
    try:
        client = ip_address(address or "")
    except ValueError:  # The Unix socket has no address.
        return False
    return not client.is_loopback and not is_own(client)
