"""The output of `provd recovery check`."""

import pytest

from provd.cli.recovery.forecast import _print_details
from provd.domain.recovery.forecast.result import Failure, NodeForecast, Scenario
from provd.system import clock


def test_a_node_without_details_gets_no_heading(capsys: pytest.CaptureFixture[str]) -> None:
    scenarios = tuple(Scenario(failure=failure) for failure in Failure)
    _print_details(NodeForecast(node="pve1", at=clock.now(), scenarios=scenarios))
    assert capsys.readouterr().out == ""
