"""Commands with a daemon of an older release."""

import json
from pathlib import Path
from unittest.mock import Mock

import click
import pytest
from werkzeug.exceptions import MethodNotAllowed, NotFound

from package.cli.rescue_command import AT, OFF, WHOLE
from provd import __version__
from provd.cli.client import error_of_response
from provd.cli.commands import find
from provd.domain.recovery.rescue import RescuePlan, RescueRequest
from provd.domain.text.input_parser import UNKNOWN_KEY
from provd.web.recovery.rescue import rescue_view

OLDER = f"The running provd (0.8.0) is older than this command ({__version__})"
DECLARED = Path(__file__).parents[2] / "scenarios/compat/releases/0.8.0/declared.txt"


def run(typed: str, version: str, post: Mock) -> None:
    client = Mock(post=post, host=lambda _: {"id": 1}, get=Mock(return_value={"version": version}))
    find(f"host {typed.split()[0]}").main(typed.split()[1:], obj=client, standalone_mode=False)


@pytest.mark.parametrize("version", ["0.8.0", __version__, "10.0.0"])
@pytest.mark.parametrize(
    ("status", "detail", "exit_code"),
    [
        (404, NotFound.description, 1),
        (405, MethodNotAllowed.description, 1),
        (422, f"disks: {UNKNOWN_KEY}; known here: drain", 2),
        (422, "'dry_run' is not a query parameter of this URL; known here: none", 2),
    ],
)
def test_only_an_older_daemon_is_blamed_for_what_it_does_not_know(
    version: str, status: int, detail: str, exit_code: int
) -> None:
    error = error_of_response(status, "application/problem+json", json.dumps({"detail": detail}).encode())
    with pytest.raises(click.ClickException) as raised:
        run("rebuild pve3 --rehearse", version, Mock(side_effect=error))
    assert raised.value.exit_code == exit_code
    assert raised.value.message.startswith(OLDER) == (version == "0.8.0")


@pytest.mark.parametrize(("version", "error"), [("0.8.0", click.ClickException), (__version__, KeyError)])
def test_a_missing_field_is_a_bug_unless_the_daemon_is_older(version: str, error: type[Exception]) -> None:
    with pytest.raises(error, match="verdict"):
        run("rebuild pve3 --rehearse", version, Mock(return_value={}))


def test_a_rescue_needs_only_the_fields_of_an_older_daemon() -> None:
    known = DECLARED.read_text()
    plan = rescue_view(RescuePlan(node="pve2", at=AT, request=RescueRequest(), checks=(), guests=[WHOLE]))
    old_plan = {key: value for key, value in plan.items() if f"type Rescue.{key}:" in known}
    post = Mock(side_effect=[old_plan, {"id": 1, "kind": "guests", "hostname": "pve2"}])
    run(f"rescue pve2 {OFF} --yes", "0.8.0", post)
    dry_run, start = (call.args[1] for call in post.call_args_list)
    assert [key for key in dry_run if f"type RescueRequest.{key}:" not in known] == []
    assert [guest["vmid"] for guest in start["guests"]] == [WHOLE.vmid]
