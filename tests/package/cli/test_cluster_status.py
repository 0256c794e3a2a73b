"""`provd cluster status` never shows an unread cluster as healthy."""

import json
from collections.abc import Sequence
from typing import Any

import pytest
from click.testing import CliRunner, Result

from provd.cli.client import Client, Json
from provd.cli.cluster.status import cluster_status

AT = "2026-01-01T00:00:00Z"
UNREAD: Json = {
    **dict.fromkeys(("asked_at", "asked", "name", "quorate", "votes", "expected_votes", "quorum")),
    **{key: [] for key in ("members", "remembered", "checks")},
    "failure": "",
}
READ = UNREAD | {
    "asked_at": AT,
    "name": "lab",
    "quorate": True,
    "members": [{"name": "pve1", "online": True, "release": "9.2.2"}],
    **dict.fromkeys(("votes", "expected_votes", "quorum"), 1),
}
WELL: Json = {
    "node": "pve1",
    "host_id": 1,
    "status": "well",
    "since": None,
    "online": True,
    "needs_attention": False,
    "pending_updates": 4,
    "needs_restart": True,
    "settings_saved_at": AT,
}
OFFLINE = WELL | {"status": "offline", "since": AT, "online": False, "needs_attention": True}
BLOCK = {"name": "ssh", "result": "blocked", "message": "It is broken.", "evidence": "", "advice": ""}


def run(cluster: Json, nodes: list[Json], *words: str, attention: Sequence[Json] = ()) -> Result:
    rollout = {"kind": "update", "hosts": [{"hostname": "pve1", "state": "waiting"}]}
    answers = {
        "/api/cluster": cluster,
        "/api/status": {
            "health": {"nodes": nodes, "attention": attention, "accepted": []},
            "renewal": rollout if nodes else None,
        },
        "/api/hosts/1/system": {"system": {"guests": [{"status": "running"}, {"status": "stopped"}]}},
        "/api/hosts/1/updates": {"restart_due": True, "checked_at": AT},
    }

    class Answering(Client):
        def get(self, path: str, /, **query: object) -> Any:
            return answers[path]

    return CliRunner().invoke(cluster_status, words, obj=Answering(), catch_exceptions=False)


@pytest.mark.parametrize(
    ("cluster", "nodes", "code", "texts"),
    [
        (READ, [WELL], 0, ["yes: 1 of 1", "9.2.2", "1 of 2 run", "4, reboot due", "update: pve1 waiting"]),
        (READ, [WELL | {"status": "maintenance"}], 0, ["in maintenance", " ago; updates "]),
        (READ, [OFFLINE], 3, ["offline for", "unknown: the cluster has changed", "2, state unknown"]),
        (READ, [WELL | {"status": "unknown"}], 0, ["pve1  unknown", "pools of pve1. `provd cluster check`"]),
        (READ, [WELL | {"status": "unknown", "needs_attention": True}], 3, ["pve1  unknown"]),
        (READ, [], 3, ["pve1  unknown"]),
        (READ | {"quorate": False, "expected_votes": 3, "quorum": 2}, [WELL], 3, ["no: 1 of 3"]),
        (READ | {"quorate": False, "frozen": True}, [OFFLINE], 3, [" no\n"]),
        (READ | {"checks": [BLOCK]}, [WELL], 3, ["It is broken."]),
        (READ | {"members": [{"name": "pve1", "online": False}]}, [WELL], 3, ["the cluster has changed"]),
        (UNREAD, [WELL], 3, ["has not read the cluster yet", "never"]),
        (
            UNREAD | {"asked_at": AT, "failure": "no route"},
            [WELL],
            3,
            ["could not read the cluster: no route"],
        ),
        (UNREAD, [], 3, ["provd cluster connect ADDRESS"]),
    ],
)
def test_says_what_is_known(cluster: Json, nodes: list[Json], code: int, texts: list[str]) -> None:
    ended = run(cluster, nodes)
    assert ended.exit_code == code
    assert [text for text in texts if text not in ended.output] == []
    assert json.loads(run(cluster, nodes, "-o", "json").output)["healthy"] is (code == 0)


@pytest.mark.parametrize(("name", "quorum"), [("quorum", "unknown"), ("outdated", "yes")])
def test_what_the_watch_has_seen_since_the_last_check_counts(name: str, quorum: str) -> None:
    alert = {"name": name, "urgent": True, "message": "", "advice": "", "action": {"command": ""}}
    ended = run(READ, [WELL], attention=[alert])
    assert ended.exit_code == 3
    assert f"{quorum}: " in ended.output


def test_names_a_lost_quorum_once_and_before_the_warnings() -> None:
    alerts = [
        {"name": name, "urgent": urgent, "message": "Seen.", "advice": "", "action": {"command": ""}}
        for name, urgent in (("quorum", True), ("recovery", False))
    ]
    lost = READ | {"quorate": False, "checks": [BLOCK | {"name": "quorum"}]}
    said = run(lost, [WELL], attention=alerts).output
    assert said.count("Seen.") == 1
    assert said.index("It is broken.") < said.index("Seen.")
