"""The one line about all forecasts tells current results from old and missing ones."""

import pytest
from attrs import evolve

from package.web.recovery.made_up import homelab
from provd.domain.recovery.forecast.words import overall


@pytest.mark.parametrize(
    ("changes", "summary"),
    [
        ({}, "pve3 is at risk"),
        ({"problem": "it is offline"}, "pve3 was at risk at the last check; pve3 needs a new check"),
        ({"problem": "it is offline", "scenarios": ()}, "pve3 has not been checked"),
    ],
)
def test_only_a_current_result_says_that_a_node_is_at_risk(changes, summary):
    assert overall([evolve(homelab()[2], **changes)]) == summary
