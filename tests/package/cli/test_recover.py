"""What `provd host recover` decides by itself, with made-up answers of the daemon."""

from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from provd.cli.errors import Blocked, Failed
from provd.cli.recovery import replace
from provd.cli.recovery.recovery_run import Recovery
from provd.provisioning.preflight.plan import plan_view

TASK = {"label": "VM 100", "vmid": 100, "name": "wiki", "message": "", "came_without": []}
PLAN = plan_view([], "") | {"guests": [], "recommended_guests": [], "hostname": "pve1"}


def answer(step, presence="online", **more):
    """Return the daemon's answer on the next step."""
    empty = {"message": "", "failed": None, "unrescuable": [], "failback": {"guests": []}}
    return {"step": step, "presence": presence} | empty | more


def recovery(client, **more):
    unset = dict.fromkeys(("mac", "onto", "fingerprint", "password"))
    flags = dict.fromkeys(("accept_missing", "verbose", "dry_run", "waits"), False)
    return Recovery(
        client=client,
        name="pve1",
        path="",
        consents={},
        keeps_password=True,
        yes=True,
        **unset,
        **flags | more,
    )


@pytest.mark.parametrize("outcome", ["failed", "cancelled"])
def test_a_guest_is_tried_once_and_only_a_cancellation_stops_the_return(monkeypatch, outcome):
    monkeypatch.setattr(Recovery, "_follow", Mock(side_effect=Failed("it does not start")))
    monkeypatch.setattr(Recovery, "_return_guests", returns := Mock())
    monkeypatch.setattr(Recovery, "_conclude", Mock())
    offer = answer("guests", guests=[TASK], orders=[{"vmid": 100, "without": []}])
    post = Mock(side_effect=[offer, {"id": 7}, answer("return"), answer("none")])
    with pytest.raises(Failed) if outcome == "cancelled" else nullcontext():
        recovery(Mock(post=post, get=lambda *_, **__: {"outcome": outcome})).run()
    assert returns.called == (outcome == "failed")
    assert post.call_args.args[1].get("skip_guests") == ([100] if outcome == "failed" else None)


def test_a_node_that_fails_again_is_not_rescued_with_the_old_confirmation(monkeypatch):
    monkeypatch.setattr(Recovery, "_return_guests", Mock())
    post = Mock(side_effect=[answer("return"), answer("blocked", "offline", message="pve1 is not online")])
    with pytest.raises(Failed, match="pve1 is not online"):
        recovery(Mock(post=post)).run()
    assert {"rescue", "replace"} <= set(post.call_args.args[1]["skip"])


def test_a_script_learns_of_a_failed_step_unless_it_tries_again(monkeypatch):
    monkeypatch.setattr(Recovery, "_conclude", concludes := Mock())
    failed = {"id": 7, "kind": "guests", "hostname": "pve1", "outcome": "failed", "cause": "a damaged backup"}
    client = Mock(post=lambda *_, **__: answer("none", failed=failed | {"evidence": [], "advice": []}))
    with pytest.raises(Failed, match="a damaged backup"):
        recovery(client).run()
    recovery(client, waits=True).run()
    concludes.assert_called_once()


@pytest.mark.parametrize(
    ("before", "after", "was_back"),
    [(("A", None), ("A", "B"), False), (("A", None), ("B", "B"), True), (("A", "A"), ("A", "B"), True)],
)
def test_each_answer_of_the_node_counts_as_a_return(before, after, was_back):
    hosts = [{"health": {"since": since, "silent_since": silent}} for since, silent in (before, after)]
    run = recovery(Mock(get=Mock(side_effect=hosts)))
    assert run._was_back() is False
    assert run._was_back() == was_back


@pytest.mark.parametrize(("outages", "is_confirmed"), [("AAA", True), ("ABB", False), ("AAB", True)])
def test_a_confirmation_ends_when_the_node_was_online_meanwhile(monkeypatch, outages, is_confirmed):
    starts = Mock()
    shown = {}
    since = iter(outages)
    monkeypatch.setattr(Recovery, "_outage_start", lambda _: (next(since), None))
    monkeypatch.setattr(Recovery, "_next_step", lambda _: answer("blocked", "offline"))
    monkeypatch.setattr(Recovery, "_follow", Mock())
    monkeypatch.setattr(replace.Replacement, "show", lambda draft: shown.update(draft.request))
    monkeypatch.setattr(replace.Replacement, "start", starts)
    run = recovery(Mock(get=lambda *_, **__: {"off_at": None}, request=lambda *_, **__: PLAN))
    run.consents["old_system_is_off"] = True
    run._was_back()
    if outages == "AAB":
        with pytest.raises(Blocked, match="was online meanwhile"):
            run._replace(answer("replace", "offline"))
        starts.assert_not_called()
    else:
        run._replace(answer("replace", "offline"))
    assert ("old_system_is_off" in shown) == is_confirmed


def test_it_declines_no_replica_for_the_guests_that_it_has_chosen(monkeypatch):
    report = PLAN | {"recommended_guests": [100], "newer_replicas": {"100": 5}}
    monkeypatch.setattr(Recovery, "_was_back", lambda _: False)
    monkeypatch.setattr(Recovery, "_next_step", lambda _: answer("replace", "offline"))
    monkeypatch.setattr(Recovery, "_follow", Mock())
    monkeypatch.setattr(replace.Replacement, "show", Mock())
    client = Mock(get=lambda *_, **__: {"off_at": None}, request=Mock(return_value=report))
    recovery(client)._replace(answer("replace", "offline"))
    assert client.request.call_args.args[2]["newer_replicas"] == {}


@pytest.mark.parametrize(
    ("planned", "options", "stops"),
    [
        ({}, {}, True),
        ({"leaves_data": False}, {}, False),
        ({}, {"abandoned": (100,)}, False),
        ({}, {"abandoned": (101,)}, True),
        ({}, {"accept_missing": True}, True),
        ({"partly_saved": True}, {}, True),
        ({"partly_saved": True}, {"accept_missing": True}, False),
    ],
)
def test_a_script_stops_for_data_whose_loss_nobody_has_accepted(planned, options, stops):
    guest = TASK | {"leaves_data": True, "partly_saved": False, "only_on_old_system": ["mp0"]} | planned
    with pytest.raises(Blocked, match="add: --abandon-guest 100") if stops else nullcontext():
        recovery(Mock(), **options)._warn_of_unsaved({"hostname": "pve1", "guests": [guest], "lockout": ""})
