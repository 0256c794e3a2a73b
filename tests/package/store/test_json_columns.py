"""The stored formats of JSON columns, which must stay as they were released."""

from datetime import UTC, datetime, timedelta, timezone

import pytest
from attrs import evolve, frozen

from provd.domain.text.input_parser import MAX_TEXT
from provd.store.json_columns import from_json, from_plain_json, to_ascii_json, to_json, to_plain_json


@frozen
class Note:
    text: str
    at: datetime
    count: int = 0


NOTE = Note("Zoë", datetime(2026, 3, 4, 5, 6, 7, 891234, timezone(timedelta(hours=2))))
IN_MILLISECONDS = evolve(NOTE, at=datetime(2026, 3, 4, 3, 6, 7, 891000, UTC))


@pytest.mark.parametrize(
    ("write", "read", "text", "at", "expected"),
    [
        (to_json, from_json, "Zoë", "03:06:07.891+00:00", IN_MILLISECONDS),
        (to_ascii_json, from_json, r"Zo\u00eb", "03:06:07.891+00:00", IN_MILLISECONDS),
        (to_plain_json, from_plain_json, r"Zo\u00eb", "05:06:07.891234+02:00", NOTE),
    ],
)
def test_each_format_writes_its_released_text(write, read, text, at, expected):
    stored = f'{{"text": "{text}", "at": "2026-03-04T{at}", "count": 0}}'
    assert write(NOTE) == stored
    assert read(stored, Note) == expected


@pytest.mark.parametrize("read", [from_json, from_plain_json])
def test_ignores_unknown_keys_and_fills_in_defaults(read):
    stored = '{"text": "Zoë", "at": "2026-03-04T03:06:07.891+00:00", "added_later": 1}'
    assert read(stored, Note) == IN_MILLISECONDS


@pytest.mark.parametrize("write", [to_json, to_ascii_json])
def test_reads_a_text_of_any_length_that_it_has_written(write):
    """The record of a rescued VM has its `sshkeys`, and two RSA keys are longer than a machine may send."""
    note = evolve(IN_MILLISECONDS, text="ssh-rsa%20" + "A" * MAX_TEXT)
    assert from_json(write(note), Note) == note
