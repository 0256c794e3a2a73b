"""The one line about all forecasts tells current results from old and missing ones."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.web.recovery.made_up import homelab
from provd.domain.recovery.forecast.words import overall


@pytest.mark.parametrize(
    ("changes", "summary"),
    [
        ({}, "pve3 is at risk"),
        ({"problem": "it is offline"}, "pve3 was at risk 2 h ago; pve3 needs a new check"),
        ({"problem": "it is offline", "scenarios": ()}, "pve3 has not been checked"),
    ],
)
def test_only_a_current_result_says_that_a_node_is_at_risk(changes, summary):
    forecast = evolve(homelab()[2], **changes)
    assert overall([forecast], forecast.at + timedelta(hours=2)) == summary


def test_several_old_results_are_counted():
    old = [evolve(forecast, problem="pve3 went offline") for forecast in homelab()]
    assert overall(old, old[2].at + timedelta(hours=2)).endswith(" ago; 3 nodes need a new check")
