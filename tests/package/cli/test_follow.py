"""How the command line reports the end of an operation."""

import pytest

from provd.cli.errors import Failed, Unfinished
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


def test_unfinished_steps_have_their_own_exit_code() -> None:
    operation = {"id": 17, "kind": "rebuild", "hostname": "pve3", "outcome": "done", "unfinished_steps": []}
    operation["host_id"] = 3
    check_outcome(operation)
    with pytest.raises(Unfinished) as unfinished:
        check_outcome(operation | {"unfinished_steps": [{"step": "profile", "message": "No package."}]})
    assert unfinished.value.exit_code == 6
    assert "No package." in unfinished.value.message
    assert "provd host unfinished pve3" in unfinished.value.message


def test_the_steps_of_a_removed_host_name_no_command() -> None:
    operation = {"id": 17, "kind": "decommission", "hostname": "pve3", "host_id": None, "outcome": "done"}
    with pytest.raises(Unfinished, match="finish them by hand") as unfinished:
        check_outcome(operation | {"unfinished_steps": [{"step": "leave_inventory", "message": "Down."}]})
    assert "provd host" not in unfinished.value.message
