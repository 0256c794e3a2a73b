"""The exit code of a command that has waited for a rollout."""

import click
import pytest

from provd.cli.updates.rollout import finish_rollout

STEP = {"step": "profile", "message": "A package is missing."}


class Daemon:
    """The rebuild of pve1 has left a step."""

    def __init__(self, leftovers):
        self.leftovers = leftovers

    def get(self, path, returns):
        if path == "/api/hosts/1/leftovers":
            return {"leftovers": self.leftovers}
        return {"id": 7, "kind": "rebuild", "hostname": "pve1", "host_id": 1, "unfinished_steps": [STEP]}


@pytest.mark.parametrize(
    ("paused", "leftovers", "code"),
    [(None, [STEP], 6), (None, [], 0), ("its steps failed", [STEP], 6), ("by anna", [], 1)],
)
def test_steps_count_while_they_are_unfinished(paused, leftovers, code):
    rollout = {
        "started_at": "then",
        "ended_at": None if paused else "now",
        "paused": paused,
        "hosts": [{"host_id": 1, "hostname": "pve1", "state": "done", "operation_id": 7}],
    }
    try:
        finish_rollout(Daemon(leftovers), {"renewal": rollout}, True, "json")
        exit_code = 0
    except click.ClickException as exc:
        exit_code = exc.exit_code
    assert exit_code == code
