"""Which activity rows are logged."""

import logging

import pytest

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.journal import OMITTED
from provd.domain.steps import Idle
from provd.store import activity


@pytest.mark.parametrize("level", Level)
async def test_only_plain_information_is_left_out_of_the_journal(parts, caplog, level):
    rows = [NewActivity(event=event, message=event, level=level) for event in sorted(OMITTED)]
    rows.append(NewActivity(event=Event.PROFILE_APPLIED, message=Idle("no change needed"), level=level))
    messages = [row.message for row in rows]
    with caplog.at_level(logging.DEBUG, "provd.fleet"):
        for row in rows:
            await parts.app_state.note(row)
    assert caplog.messages == ([] if level is Level.INFO else messages)
    stored = parts.store.read(lambda db: activity.latest(db, len(rows)))
    assert [row.message for row in reversed(stored)] == messages
