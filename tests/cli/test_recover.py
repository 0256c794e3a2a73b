"""What `provd host recover` decides by itself, with made-up answers of the daemon."""

from unittest.mock import Mock

import pytest

from provd.cli.errors import Blocked, Failed
from provd.cli.recovery import recover, replace

TASK = {"vmid": 100, "name": "wiki", "message": "", "template": False, "came_without": [], "backup": "nas:a"}
TASK |= {"backup_lacks": [], "replica_lacks": []}


def recovery(client, **more):
    unset = dict.fromkeys(("mac", "onto", "fingerprint", "password"))
    flags = dict.fromkeys(("accept_missing", "verbose", "dry_run", "waits"), False)
    return recover.Recovery(
        client=client,
        name="pve1",
        path="",
        consents={},
        keeps_password=True,
        yes=True,
        **unset,
        **flags | more,
    )


@pytest.mark.parametrize(
    ("actions", "was_off", "order"),
    [
        (["replica", "restore"], False, ("restore", True)),
        (["replica"], False, ("replica", True)),
        (["restore"], True, ("restore", False)),
        (["replica"], True, None),
        (["start"], True, None),
    ],
)
def test_a_guest_gets_its_best_data_and_only_starts_if_it_ran(monkeypatch, actions, was_off, order):
    monkeypatch.setattr(recover.Recovery, "_follow", Mock())
    post = Mock(return_value={"guests": [TASK | {"actions": actions, "was_off": was_off}]})
    recovery(Mock(post=post))._restore_guests()
    orders = post.call_args.args[1].get("guests", ())
    assert [(one["action"], one["start"]) for one in orders] == [order] * bool(order)


@pytest.mark.parametrize(("outages", "is_confirmed"), [("AAA", True), ("ABB", False), ("AAB", True)])
def test_a_confirmation_ends_when_the_node_was_online_meanwhile(monkeypatch, outages, is_confirmed):
    starts, since = Mock(), iter(outages)
    monkeypatch.setattr(recover.Recovery, "_outage_start", lambda _: next(since))
    monkeypatch.setattr(recover.Recovery, "_is_moving", lambda _: False)
    monkeypatch.setattr(recover.Recovery, "_cluster", lambda _: {"members": []})
    monkeypatch.setattr(recover.Recovery, "_follow", Mock())
    monkeypatch.setattr(replace, "check_replacement", lambda *_: {"guests": [], "hostname": "pve1"})
    monkeypatch.setattr(replace, "show_replacement", shown := Mock())
    monkeypatch.setattr(replace, "start_replacement", starts)
    run = recovery(Mock())
    run.consents["old_system_is_off"] = True
    run._was_back()
    if outages == "AAB":
        with pytest.raises(Blocked, match="was online meanwhile"):
            run._replace()
        starts.assert_not_called()
    else:
        run._replace()
    assert ("old_system_is_off" in shown.call_args.args[1]) == is_confirmed


@pytest.mark.parametrize("state", [{"quorate": False}, {"quorate": True, "frozen": True}])
def test_a_node_that_only_sees_itself_is_no_success(state):
    cluster = {"members": [{"name": "pve1", "online": True}], "remembered": []} | state
    with pytest.raises(Failed, match="provd cluster check"):
        recovery(Mock(post=lambda *_: cluster, get=lambda _: {}))._conclude()
