"""Reads what Proxmox VE says about the migration of guests, which only root can ask on their node.

A drain plans the rest again after each move. It reuses the reply for a guest that has not changed, which
saves a start of Perl. All else is read anew, and Proxmox VE checks the same again in the migration.
"""

from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar

import trio
from attrs import Factory, evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import HA_STATUS
from provd.proxmox.read.guests import Run, StoredGuest, read_guests
from provd.proxmox.read.paths import Answers, ApiReader, read_paths
from provd.proxmox.read.placement.affinity import StatusRow

REUSE_SECONDS = 600.0


@frozen
class _Reply:
    text: str
    status: str
    checksum: str
    until: float


@frozen
class KnownPreconditions:
    ahead: Sequence[Guest]
    """The guests that will be asked for later. A node is asked for all of its own at once."""
    _by_path: dict[str, _Reply] = Factory(dict)

    @property
    def has_replies(self) -> bool:
        return bool(self._by_path)

    def forget(self) -> None:
        self._by_path.clear()

    def keep(self, answers: Answers, guests: Collection[Guest], checksums: Mapping[int, str]) -> None:
        """Keep the replies for the guests in `checksums`, except errors."""
        until = trio.current_time() + REUSE_SECONDS
        for guest in guests:
            text = answers.text(path := preconditions_path(guest))
            if guest.vmid in checksums and (text.startswith("{") or answers.is_unsupported(path)):
                self._by_path[path] = _Reply(text, guest.status, checksums[guest.vmid], until)

    def of(self, guests: Collection[Guest], checksums: Mapping[int, str]) -> dict[str, str] | None:
        """Return the replies by their paths, or None unless each of these guests is as it was."""
        texts = {}
        for guest in guests:
            reply = self._by_path.get(path := preconditions_path(guest))
            if reply is None or reply.until < trio.current_time():
                return None
            if (reply.status, reply.checksum) != (guest.status, checksums.get(guest.vmid)):
                return None
            texts[path] = reply.text
        return texts


_KNOWN = ContextVar[KnownPreconditions | None]("known preconditions", default=None)


@contextmanager
def reusing_preconditions(ahead: Sequence[Guest] = ()) -> Iterator[KnownPreconditions]:
    """Let `read_with_preconditions` reuse its replies during this block."""
    token = _KNOWN.set(known := KnownPreconditions(ahead))
    try:
        yield known
    finally:
        _KNOWN.reset(token)


async def afresh_if_refused[T](plan: Callable[[], Awaitable[T]]) -> T:
    """Return the result of `plan`. If it raises `ClusterFailed`, it runs again without the kept replies."""
    known = _KNOWN.get()
    may_reuse = known is not None and known.has_replies
    try:
        return await plan()
    except ClusterFailed:
        if known is None or not may_reuse:
            raise
    known.forget()
    return await plan()


def is_reusing_preconditions() -> bool:
    return _KNOWN.get() is not None


def preconditions_path(guest: Guest) -> str:
    """Return the API path that tells whether and where the guest can migrate."""
    return f"/nodes/{guest.node}/{guest.kind}/{guest.vmid}/migrate"


async def read_with_preconditions(
    run: Run, node: str, guests: Sequence[Guest], paths: Sequence[str], api: ApiReader | None
) -> tuple[Answers, Sequence[StoredGuest]]:
    """Return the replies for `paths` and for these guests, and all guests of `node`. Raises `ClusterFailed`.

    `paths` has to include the HA status.
    """
    asked = {guest.vmid: guest for guest in guests}
    before: Mapping[int, str] = {}
    if (known := _KNOWN.get()) is not None and api is not None:
        stored = await read_guests(run, node)
        before = _checksums(stored)
        texts = known.of(guests, before)
        answers = await api.read(paths) if texts is not None else None
        if texts is not None and answers is not None and not _has_ha_service(answers, guests):
            return evolve(answers, texts={**answers.texts, **texts}), stored
        asked = {
            guest.vmid: guest for guest in known.ahead if guest.node == node and guest.vmid in before
        } | asked
    answers = await read_paths(run, [*paths, *map(preconditions_path, asked.values())], asked=node)
    # The files come last, so that the error for a guest that has just left is understood.
    stored = await read_guests(run, node)
    if known is not None:
        known.keep(answers, asked.values(), dict(before.items() & _checksums(stored).items()))
    return answers, stored


def _checksums(stored: Sequence[StoredGuest]) -> Mapping[int, str]:
    return {guest.vmid: guest.checksum for guest in stored}


def _has_ha_service(answers: Answers, guests: Sequence[Guest]) -> bool:
    """Whether HA has one of the guests. The reply for such a guest depends on where the others are."""
    managed = {row.sid.rpartition(":")[2] for row in answers.table(StatusRow, HA_STATUS)}
    return any(str(guest.vmid) in managed for guest in guests)
