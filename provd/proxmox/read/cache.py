"""Lets the checks of one dry run share what they read about the whole cluster.

Only the task that enters `one_dry_run`, and those that it starts, see the answers. An operation that runs
at the same time, or afterwards, reads everything itself.
"""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Hashable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import cast

import trio
from attrs import define, field


@define(eq=False)
class SharedAnswers:
    """A cache of query results. Concurrent callers of the same query wait for one request."""

    is_open: bool = field(init=False, default=True)
    _found: dict[Hashable, object] = field(init=False, factory=dict)
    _asking: dict[Hashable, trio.Lock] = field(init=False, factory=lambda: defaultdict(trio.Lock))

    async def get[T](self, question: Hashable, ask: Callable[[], Awaitable[T]]) -> T:
        """Return the cached result for `question`, or call `ask` and cache its result.

        If `ask` raises or is cancelled, the next caller asks again.
        """
        async with self._asking[question]:
            if question not in self._found:
                self._found[question] = await ask()
            return cast("T", self._found[question])

    def setdefault[T](self, question: Hashable, value: T) -> T:
        return cast("T", self._found.setdefault(question, value))


_DRY_RUN: ContextVar[SharedAnswers | None] = ContextVar("answers of a dry run", default=None)


@contextmanager
def one_dry_run() -> Iterator[None]:
    """Cache the results of `once_per_dry_run` during this block.

    Nothing inside may change the cluster or start an operation.
    """
    answers = SharedAnswers()
    token = _DRY_RUN.set(answers)
    try:
        yield
    finally:
        answers.is_open = False  # A task in an outer nursery keeps its copy of the context.
        _DRY_RUN.reset(token)


def is_dry_run() -> bool:
    """Whether the current task is inside a `one_dry_run` block that has not ended."""
    return (answers := _DRY_RUN.get()) is not None and answers.is_open


async def once_per_dry_run[T](question: Hashable, ask: Callable[[], Awaitable[T]]) -> T:
    """Return the result of `ask`, which is cached during a dry run and never outside of one.

    `question` is the cache key, and must have everything on which the result depends.
    """
    answers = _DRY_RUN.get()
    return await (answers.get(question, ask) if answers is not None and answers.is_open else ask())


def shared_in_dry_run[T](key: Hashable, value: T) -> T:
    """Return `value`, or during a dry run the first one that was given with this key."""
    answers = _DRY_RUN.get()
    return answers.setdefault(key, value) if answers is not None and answers.is_open else value
