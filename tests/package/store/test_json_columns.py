"""The format of JSON columns."""

from datetime import UTC, datetime, timedelta, timezone

import pytest
from attrs import evolve, frozen

from provd.domain.text.input_parser import MAX_TEXT
from provd.store.json_columns import from_json, to_json


@frozen
class Note:
    text: str
    at: datetime
    count: int = 0


NOTE = Note("Zoë", datetime(2026, 3, 4, 5, 6, 7, 891234, timezone(timedelta(hours=2))))
IN_MILLISECONDS = evolve(NOTE, at=datetime(2026, 3, 4, 3, 6, 7, 891000, UTC))


def test_writes_ascii_and_utc():
    assert to_json(NOTE) == r'{"text": "Zo\u00eb", "at": "2026-03-04T03:06:07.891+00:00", "count": 0}'


@pytest.mark.parametrize(
    ("text", "at", "expected"),
    [
        ("Zoë", "03:06:07.891+00:00", IN_MILLISECONDS),
        (r"Zo\u00eb", "03:06:07.891+00:00", IN_MILLISECONDS),
        (r"Zo\u00eb", "05:06:07.891234+02:00", NOTE),
    ],
)
def test_reads_what_each_release_has_written(text, at, expected):
    assert from_json(f'{{"text": "{text}", "at": "2026-03-04T{at}", "added_later": 1}}', Note) == expected


def test_reads_a_text_of_any_length_that_it_has_written():
    """The record of a rescued VM has its `sshkeys`, and two RSA keys are longer than a machine may send."""
    note = evolve(IN_MILLISECONDS, text="ssh-rsa%20" + "A" * MAX_TEXT)
    assert from_json(to_json(note), Note) == note
