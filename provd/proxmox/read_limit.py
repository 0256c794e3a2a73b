"""The one time limit for reading a node that answers: `deadlines.read`.

Dead nodes are recognized below it. A login has a short limit of its own, and TCP ends an SSH connection 30
seconds after its node has died. So a read that reaches this limit has a slow node.
"""

import logging
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from math import inf

import trio
from attrs import Factory, define, frozen

from provd.config.deadlines import Deadlines
from provd.domain.errors import ClusterFailed
from provd.domain.text.wording import duration

log = logging.getLogger("provd.cluster")

READ_LIMIT = ContextVar("deadlines.read", default=Deadlines().read)

ANNOUNCE_SECONDS = 15.0
"""After this time, provd says what it waits for."""
SEARCH_SECONDS = 19.0
"""How long a plan waits for any node to respond to an API request."""
RETRY_LOGIN_SECONDS = 60.0
"""How long a step tries to log in to its host for a read."""

CLUSTER = "the cluster"
"""In place of a node's name, if any node may answer."""


class ReadTimedOut(ClusterFailed):
    """A read has not finished in time, because its node is slow or has stopped responding."""


@frozen(eq=False)
class _Watch:
    announce: Callable[[str], None]
    timeouts: dict[str, str] | None
    """For a plan: the message of each node's read that has reached the limit."""


@define(eq=False)
class _Read:
    ends_at: float
    silence: float
    scope: trio.CancelScope = Factory(trio.CancelScope)

    @property
    def is_silent(self) -> bool:
        return self.scope.deadline < self.ends_at


_WATCH: ContextVar[_Watch | None] = ContextVar("who waits for reads", default=None)
_READS: ContextVar[tuple[_Read, ...]] = ContextVar("running reads", default=())


@contextmanager
def reading(node: str, what: str, *, silence: float = inf, is_separate: bool = False) -> Iterator[None]:
    """Limit the block, which reads `what` from `node`, to `deadlines.read`. Raises `ReadTimedOut`.

    A block that tries again or tries several nodes needs `silence`. It then ends if no node has responded for
    so many seconds. A plan waits for a node only once, except for reads that are `is_separate`: one storage
    that hangs says nothing about the others.
    """
    watch = _WATCH.get()
    timeouts = watch.timeouts if watch is not None and watch.timeouts is not None else {}
    if node in timeouts and not is_separate:
        raise ReadTimedOut(timeouts[node])
    limit = READ_LIMIT.get()
    began = trio.current_time()
    read = _Read(began + limit, silence)
    read.scope.deadline = began + min(limit, silence)
    announcement = trio.CancelScope()
    if watch is not None:
        message = f"waiting for {node} to report {what}, for at most {duration(limit)} (`deadlines.read`)"
        trio.lowlevel.spawn_system_task(_announce_later, watch, read, message, announcement)
    token = _READS.set((*_READS.get(), read))
    try:
        with read.scope:
            yield
    finally:
        _READS.reset(token)
        announcement.cancel()
    if not read.scope.cancelled_caught:
        return
    if read.is_silent:
        raise ReadTimedOut(f"no response within {duration(silence)}")
    timeouts[node] = (
        f"{node} is slow: it answers, but has not reported {what} within {duration(limit)} (`deadlines.read`)"
    )
    raise ReadTimedOut(timeouts[node])


def note_response() -> None:
    """Give the running reads their whole time, because a node has just responded."""
    for read in _READS.get():
        if not read.scope.cancel_called:
            read.scope.deadline = read.ends_at


def note_silence(since: float) -> None:
    """Shorten the running reads that have a `silence`, because their node has not responded `since` then."""
    for read in _READS.get():
        read.scope.deadline = min(read.scope.deadline, since + read.silence)


@contextmanager
def announcing_reads(announce: Callable[[str], None]) -> Iterator[None]:
    """Call `announce` with a message for each read of this block that takes long."""
    with _watching(_Watch(announce, None)):
        yield


@contextmanager
def planning(announce: Callable[[str], None]) -> Iterator[dict[str, str]]:
    """Announce the long reads of a plan, and yield the messages of those that reach the limit, by node.

    A plan inside another one shares them.
    """
    outer = _WATCH.get()
    timeouts = outer.timeouts if outer is not None and outer.timeouts is not None else {}
    with _watching(_Watch(announce, timeouts)):
        yield timeouts


@contextmanager
def _watching(watch: _Watch) -> Iterator[None]:
    token = _WATCH.set(watch)
    try:
        yield
    finally:
        _WATCH.reset(token)


async def _announce_later(watch: _Watch, read: _Read, message: str, scope: trio.CancelScope) -> None:
    """A system task, because a nursery around the read would wrap its errors in a group."""
    with scope:
        await trio.sleep(ANNOUNCE_SECONDS)
        if not read.is_silent:
            try:
                watch.announce(message)
            except Exception:  # An error in a system task would end the daemon.
                log.exception("cannot log that provd is %s", message)
