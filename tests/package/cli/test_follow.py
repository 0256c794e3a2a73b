"""How the command line reports the end of an operation."""

import pytest

from provd.cli.errors import Failed
from provd.cli.follow import check_outcome


def test_reports_why_an_operation_failed() -> None:
    """The texts keep their capital letters."""
    operation = {
        "id": 17,
        "kind": "rebuild",
        "hostname": "pve3",
        "outcome": "failed",
        "cause": "No answer over SSH",
        "detail": "",
        "evidence": ["DHCP request from 52:54:00:AA:BB:CC"],
        "advice": ["Check the BIOS"],
    }
    with pytest.raises(Failed) as failed:
        check_outcome(operation)
    assert failed.value.message == (
        "Rebuild 17 of pve3 failed:\n"
        "  No answer over SSH\n"
        "  DHCP request from 52:54:00:AA:BB:CC\n"
        "  Check the BIOS"
    )
