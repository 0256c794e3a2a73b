"""What `provd host rescue` asks, what it then sends, and its exit code."""

from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import cattrs
import click
import pytest

from provd.cli.recovery.rescue import rescue
from provd.domain.checks import impossible
from provd.domain.guests.data_sources import Source
from provd.domain.recovery.rescue import Loss, PlannedGuest, RescuePlan, RescueRequest, Verdict
from provd.web.recovery.rescue import rescue_view

AT = datetime(2026, 5, 1, tzinfo=UTC)
OFF = "--old-system-is-off"


def planned(vmid, verdict, **more):
    target = "pve1" if "source" in more else ""
    return PlannedGuest(vmid=vmid, kind="lxc", name="", verdict=verdict, message="", target=target, **more)


WHOLE = planned(101, Verdict.COMES, source=Source.BACKUP, backup="nas:b", data_at=AT - timedelta(hours=9))
PARTIAL = planned(102, Verdict.NEEDS_CONSENT, source=Source.SHARED, losses=(Loss("usb0", "it is in pve2"),))
LOST = planned(103, Verdict.CANNOT_COME)


def run(guests, *words, lowers_votes=False):
    """The exit code, and the request that has started a rescue."""
    started = []

    def post(_path, body, dry_run=None, returns=None):
        request = cattrs.structure(body, RescueRequest)
        if not dry_run:
            started.append(request)
            return {"id": 1, "kind": "guests", "hostname": "pve2"}
        may = request.old_system_is_off and request.lower_expected_votes >= lowers_votes
        checks = () if may else (impossible("old system", "It may run."),)
        facts = {"checks": checks, "guests": guests, "needs_confirmation": True, "lowers_votes": lowers_votes}
        return rescue_view(RescuePlan(node="pve2", at=AT, request=request, **facts))

    try:
        rescue.main(["pve2", *words], obj=Mock(post=post, host=lambda _: {"id": 1}), standalone_mode=False)
    except click.ClickException as exc:
        return exc.exit_code, next(iter(started), None)
    return 0, next(iter(started), None)


@pytest.mark.parametrize(
    ("guests", "words", "code", "accepted"),
    [
        ([WHOLE], ["-y"], 3, None),
        ([WHOLE], [OFF], 2, None),
        ([WHOLE, LOST], [OFF, "-y", "--dry-run"], 0, None),
        ([WHOLE, PARTIAL], [OFF, "-y"], 1, [(), ()]),
        ([WHOLE, PARTIAL], [OFF, "-y", "--accept-missing"], 0, [(), ("usb0",)]),
        ([WHOLE, LOST], [OFF, "-y"], 1, [()]),
        ([PARTIAL, LOST], [OFF, "-y"], 1, None),
        ([planned(101, Verdict.DONE), planned(102, Verdict.LEFT_OUT)], [OFF, "-y"], 0, None),
        ([WHOLE], [OFF, "-y", "--target", "pve1"], 2, None),
        ([WHOLE], [OFF, "-y", "--target", "101=pve1", "--target", "101=pve3"], 2, None),
        ([WHOLE], [OFF, "-y", "--backup", "101=nas:a", "--leave-out", "101"], 2, None),
    ],
)
def test_a_script_accepts_only_what_it_names(guests, words, code, accepted):
    status, request = run(guests, *words)
    assert status == code
    assert (request and [guest.without for guest in request.guests]) == accepted


def test_the_votes_are_lowered_again_when_no_guest_is_left():
    assert run([], OFF, "-y", lowers_votes=True) == (3, None)
    assert run([], OFF, "-y", "--lower-expected-votes", lowers_votes=True)[1].lower_expected_votes


def test_one_question_names_each_consent_and_confirms_the_shown_plan(monkeypatch, capsys):
    monkeypatch.setattr("sys.stdin", Mock(isatty=lambda: True))
    monkeypatch.setattr("click.confirm", asked := Mock())
    status, request = run([WHOLE, PARTIAL], lowers_votes=True)
    [question] = (call.args[0] for call in asked.call_args_list)
    assert all(phrase in question for phrase in ("Is pve2 off", "lowers the expected votes", "without usb0"))
    assert "101: to pve1, from a backup, 9 h old" in capsys.readouterr().err
    assert status == 0
    assert request.only_chosen is True
    assert request.choice(102).without == ("usb0",)
    assert request.choice(101).target == "pve1"
    assert request.choice(101).backup == "nas:b"
