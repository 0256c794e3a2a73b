"""Adds what an update or a reboot has changed to the notification about its end."""

from collections.abc import Sequence
from itertools import accumulate

from attrs import evolve

from provd.domain.activity import Event
from provd.domain.text.wording import capitalized
from provd.domain.updates.results import RECORDED_KINDS, Interruption, UpdateAttempt
from provd.monitoring.notifications.messages import News
from provd.store import operations
from provd.store.database import Db
from provd.store.updates import history, results

LONGEST_LIST = 1200
"""The most characters in the list of results. Discord accepts 2000 in a message."""

_ROLLOUT_ENDS = (Event.CLUSTER_ROLLOUT_DONE, Event.CLUSTER_SCHEDULE_FAILED, Event.CLUSTER_SCHEDULE_UNFINISHED)


def with_result(db: Db, news: News) -> News:
    """Return the item with results in its text if it reports the end of an update, reboot or rollout."""
    number = news.line.operation_id
    lines = []
    if news.event in (Event.OPERATION_DONE, Event.OPERATION_FAILED) and number is not None:
        if operations.get(db, number).kind in RECORDED_KINDS:
            lines = [f"{capitalized(results.of(db, number).summary)}."]
    elif news.event in _ROLLOUT_ENDS and (run := history.rollout_ended_at(db, news.at)):
        lines = _listed(run.attempts)
    return evolve(news, text="\n".join([news.text, *lines]))


def _listed(attempts: Sequence[UpdateAttempt]) -> list[str]:
    """Return one line with the result of each host, up to `LONGEST_LIST` characters, and a count of the rest.

    A host with a guest that is not back comes first, so that it is not cut off.
    """

    def are_back(attempt: UpdateAttempt) -> bool:
        return all(guest.interruption is not Interruption.NOT_BACK for guest in attempt.result.guests or ())

    lines = [
        f"{attempt.operation.hostname}: {attempt.summary}." for attempt in sorted(attempts, key=are_back)
    ]
    count = sum(length <= LONGEST_LIST for length in accumulate(map(len, lines)))
    return lines if count == len(lines) else [*lines[:count], f"And {len(lines) - count} more."]
