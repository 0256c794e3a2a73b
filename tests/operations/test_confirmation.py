"""How long the owner's confirmation that a node is off lasts for an operation that resumes."""

from datetime import timedelta
from types import SimpleNamespace

import pytest

from provd.operations.steps.confirmation import is_recent
from provd.store.database import now


@pytest.mark.parametrize(("hours_ago", "counts"), [(0, True), (11, True), (13, False), (-1, False)])
def test_it_ends_after_twelve_hours_or_if_the_clock_was_set_back(hours_ago, counts):
    assert is_recent(SimpleNamespace(started_at=now() - timedelta(hours=hours_ago))) == counts
