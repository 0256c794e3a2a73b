"""What `provd host recover` decides by itself, with made-up answers of the daemon."""

from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from provd.cli.errors import Blocked, Failed
from provd.cli.recovery import guest_choices, recover, replace

TASK = {"vmid": 100, "name": "wiki", "message": "", "template": False, "came_without": [], "backup": "nas:a"}
TASK |= {"backup_lacks": [], "replica_lacks": [], "node": "pve1"}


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


def daemon_with(task, volumes=()):
    return Mock(return_value={"guests": [task], "volumes": volumes, "id": 7})


def orders_of(post):
    return [
        order for call in post.call_args_list if call.args[0] == "/guests" for order in call.args[1]["guests"]
    ]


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
    post = daemon_with(TASK | {"actions": actions, "was_off": was_off})
    recovery(Mock(post=post))._restore_guests()
    assert [(one["action"], one["start"]) for one in orders_of(post)] == [order] * bool(order)


@pytest.mark.parametrize(
    ("task", "volumes"),
    [
        ({"actions": ["start"], "node": "pve2"}, []),
        ({"actions": ["restore"], "node": "pve2"}, []),
        ({"actions": ["start"]}, [{"vmid": 100}]),
        ({"actions": ["replica"], "doubtful_actions": ["replica"]}, []),
        ({"actions": ["restore"], "doubtful_actions": ["restore"]}, []),
    ],
)
def test_no_guest_starts_that_may_run_elsewhere_or_have_newer_data(task, volumes):
    post = daemon_with(TASK | task, volumes=volumes)
    assert (recovery(Mock(post=post))._restore_guests(), orders_of(post)) == (False, [])


@pytest.mark.parametrize("outcome", ["failed", "cancelled"])
def test_a_guest_is_tried_once_and_only_a_cancellation_stops_the_return(monkeypatch, outcome):
    monkeypatch.setattr(recover.Recovery, "_follow", Mock(side_effect=Failed("it does not start")))
    monkeypatch.setattr(recover.Recovery, "_return_guests", returns := Mock())
    for step in ("_finish_begun", "_cluster", "_is_online", "_repair", "_conclude"):
        monkeypatch.setattr(recover.Recovery, step, Mock())
    post = daemon_with(TASK | {"actions": ["start"]})
    with pytest.raises(Failed) if outcome == "cancelled" else nullcontext():
        recovery(Mock(post=post, get=lambda _: {"outcome": outcome})).run()
    assert (len(orders_of(post)), returns.called) == (1, outcome == "failed")


@pytest.mark.parametrize(
    ("health", "guests", "is_reported"),
    [
        ({"online": False, "since": "2026-01-01T00:00:00Z"}, [], True),
        ({"online": False, "since": "2026-03-01T00:00:00Z"}, [], False),
        ({"online": True}, [TASK], True),
        ({"online": True}, [], False),
    ],
)
def test_a_script_learns_of_a_failed_step_while_that_matters(health, guests, is_reported):
    failed = {"id": 7, "kind": "guests", "hostname": "pve1", "outcome": "failed", "cause": "a damaged backup"}
    failed |= {"evidence": [], "advice": [], "title": "rescue", "finished_at": "2026-02-01T00:00:00Z"}
    host = {"id": 1, "operation_id": None, "retry_until": None, "attention": None, "health": health}
    client = Mock(
        get=Mock(return_value=host | {"operations": [failed]}), post=lambda *_, **__: {"guests": guests}
    )
    with pytest.raises(Failed, match="a damaged backup") if is_reported else nullcontext():
        recovery(client)._finish_begun()
    recovery(client, waits=True)._finish_begun()


@pytest.mark.parametrize(
    ("before", "after", "was_back"),
    [(("A", None), ("A", "B"), False), (("A", None), ("B", "B"), True), (("A", "A"), ("A", "B"), True)],
)
def test_each_answer_of_the_node_counts_as_a_return(before, after, was_back):
    hosts = [{"health": {"since": since, "silent_since": silent}} for since, silent in (before, after)]
    run = recovery(Mock(get=Mock(side_effect=hosts)))
    assert [run._was_back(), run._was_back()] == [False, was_back]


@pytest.mark.parametrize(("outages", "is_confirmed"), [("AAA", True), ("ABB", False), ("AAB", True)])
def test_a_confirmation_ends_when_the_node_was_online_meanwhile(monkeypatch, outages, is_confirmed):
    starts, since = Mock(), iter(outages)
    monkeypatch.setattr(recover.Recovery, "_outage_start", lambda _: (next(since), None))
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


def test_the_replacement_leaves_out_a_guest_that_may_have_newer_data():
    guest = {"restorable": True, "backup": "nas:a", "replica": None, "had_no_backup": False}
    guests = [guest | {"vmid": 100 + doubt, "may_have_newer_data": doubt} for doubt in (False, True)]
    assert guest_choices.restorable({"guests": guests}) == [100]


@pytest.mark.parametrize(
    ("backup", "marked", "options", "stops"),
    [
        (None, [], {}, True),
        (None, [""], {}, False),
        (None, ["mp0"], {}, True),
        (None, ["mp0", "mp1"], {}, False),
        (None, [], {"abandoned": (100,)}, False),
        (None, [], {"abandoned": (101,)}, True),
        (None, [], {"accept_missing": True}, True),
        ("nas:a", [], {}, True),
        ("nas:a", [], {"accept_missing": True}, False),
    ],
)
def test_a_script_stops_for_data_whose_loss_nobody_has_accepted(backup, marked, options, stops):
    guest = TASK | {"partly_saved": bool(backup), "only_on_old_system": ["mp0", "mp1"]}
    client = Mock(get=lambda _: {"expendable": [{"vmid": 100, "key": key} for key in marked]})
    with pytest.raises(Blocked, match="add: --abandon-guest 100") if stops else nullcontext():
        recovery(client, **options)._warn_of_stranded({"hostname": "pve1", "guests": [guest]})
