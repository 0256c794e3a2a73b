"""Joins the observations of the nodes into spans of time, for the timeline."""

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial

from attrs import evolve

from provd.domain.errors import StoreError
from provd.domain.health import Contact, Reading
from provd.store.database import Store
from provd.store.monitoring import node_history
from provd.store.monitoring.node_history import Presence, Span

LONGEST_PAUSE = timedelta(minutes=3)
"""The longest gap between two observations that a span bridges. Of a longer one, provd knows nothing."""
SAVE_EVERY = timedelta(minutes=15)
"""How often the spans are saved, since each write is an fsync.

After a restart, unsaved time counts as not watched.
"""


class NodeHistory:
    """Records for which spans of time each node was online, away or down."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._open: dict[str, Span] = {}
        self._unsaved: dict[tuple[str, datetime], Span] = {}
        self._observed_at: datetime | None = None
        self._saved_at: datetime | None = None

    def is_watching(self, at: datetime) -> bool:
        """Whether the nodes were observed shortly before `at`.

        Otherwise their stored health is old, as after a start of provd.
        """
        return self._observed_at is not None and timedelta() <= at - self._observed_at <= LONGEST_PAUSE

    def after(self, start: datetime) -> list[Span]:
        """Return the saved and unsaved spans that end after `start`, the oldest first."""
        saved = {(span.name, span.since): span for span in self._store.read_cached(node_history.after, start)}
        spans = (span for span in (saved | self._unsaved).values() if span.until > start)
        return sorted(spans, key=lambda span: span.since)

    def note(self, readings: Mapping[str, Reading], at: datetime) -> None:
        """Record an observation in memory: extend each node's open span; begin one if presence changes."""
        at = at.replace(microsecond=at.microsecond // 1000 * 1000)  # The database keeps milliseconds.
        before = self._open if self.is_watching(at) else {}
        self._open = {}
        self._observed_at = at
        for name, reading in readings.items():
            if (presence := _presence(reading)) is None:
                continue
            if (span := before.get(name)) is not None:
                span = self._unsaved[name, span.since] = evolve(span, until=at)
            if span is None or span.presence is not presence:
                span = self._unsaved[name, at] = Span(name, at, at, presence)
                self._saved_at = None
            self._open[name] = span

    async def save_if_due(self, at: datetime) -> None:
        """Save the unsaved spans if a new one has begun or `SAVE_EVERY` has passed.

        What cannot be written stays in memory until the next time.
        """
        if not self._unsaved or (self._saved_at is not None and abs(at - self._saved_at) < SAVE_EVERY):
            return
        spans = list(self._unsaved.values())
        self._saved_at = at
        with suppress(StoreError):
            await self._store.write(partial(node_history.put, spans=spans))
            self._unsaved = {key: span for key, span in self._unsaved.items() if span not in spans}


def _presence(reading: Reading) -> Presence | None:
    """Classify a reading for the timeline: online, away as planned, silent or an outage.

    Return None for an unknown or unlisted node.
    """
    if reading.contact is Contact.ONLINE:
        return Presence.ONLINE
    if reading.expected:
        return Presence.AWAY
    if reading.contact is Contact.SILENT:
        return Presence.SILENT
    return None if reading.contact in (Contact.UNKNOWN, Contact.UNLISTED) else Presence.OUTAGE
