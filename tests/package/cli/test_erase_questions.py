"""A command that lets an erasure continue asks at a terminal, and not in a script."""

from unittest.mock import Mock

import pytest
from click import testing

from provd.cli.baremetal.discovered import confirm
from provd.cli.cluster.cluster import rollout

HOSTS = [
    {"host_id": number, "hostname": f"pve{number}", "state": state, "operation_id": None}
    for number, state in enumerate(("done", "failed", "waiting", "waiting"), 1)
]
ROLLOUT = {"hosts": HOSTS, "paused": "pve2 failed", "ended_at": None, "window": None, "expected_end": None}
MACHINE = {"key": "k", "host_id": 1, "hostname": "pve1", "mac": "02:00:00:00:00:01"}
MACHINE |= {"machine": {"model": "NUC", "serial": "G6", "disks": ["/dev/sda"]}}

pytestmark = pytest.mark.parametrize(
    ("erases", "is_terminal", "options", "answer"),
    [
        (True, True, [], "y"),
        (True, True, [], "n"),
        (True, True, ["--yes"], ""),
        (True, False, [], ""),
        (False, True, [], ""),
    ],
)


@pytest.fixture
def run(monkeypatch, is_terminal, options, answer):
    """Return a function that runs a command, checks that only a "no" stops it, and returns its output."""
    monkeypatch.setattr("provd.cli.output.sys", Mock(stdin=Mock(isatty=lambda: is_terminal)))

    def invoke(command, words, found):
        client = Mock(get=lambda *_, **__: found, host=lambda _: {"id": 3})
        result = testing.CliRunner().invoke(command, [*words, *options], input=answer, obj=client)
        assert (result.exit_code == 0) == (answer != "n")
        assert bool(client.method_calls) == (answer != "n")
        return result.output

    return invoke


def test_a_rollout_names_the_hosts_that_it_goes_on_to_erase(run, erases, answer):
    paused = ROLLOUT | {"kind": "rebuild" if erases else "update"}
    said = run(rollout, ["resume", "--leave-out", "pve3"], {"renewal": paused})
    assert ("This erases the system disks of pve2, pve4." in said) == bool(answer)


def test_the_confirmation_of_other_hardware_names_the_erasure(run, erases, answer):
    said = run(confirm, ["k"], {"machines": [MACHINE | {"question": "other" if erases else "new"}]})
    assert ("its disk will be erased" in said) == bool(answer)
