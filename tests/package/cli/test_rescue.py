"""What `provd host rescue` asks, what it then sends, and its exit code."""

from unittest.mock import Mock

import pytest

from package.cli.rescue_command import OFF, WHOLE, planned, run
from provd.domain.guests.data_sources import Source
from provd.domain.recovery.rescue import Loss, Verdict

PARTIAL = planned(102, Verdict.NEEDS_CONSENT, source=Source.SHARED, losses=(Loss("usb0", "it is in pve2"),))
LOST = planned(103, Verdict.CANNOT_COME)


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
