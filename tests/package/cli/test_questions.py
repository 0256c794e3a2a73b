"""What commands print before they ask, and what they ask again."""

import sys
from contextlib import nullcontext
from unittest.mock import Mock

import click
import pytest

from provd.cli.client import Json
from provd.cli.cluster.root_login import retry_login
from provd.cli.confirmation import Draft, Flags, print_findings
from provd.cli.consents import to_go_on
from provd.cli.errors import Blocked, Outdated, WrongUse
from provd.cluster.ok_to_stop.guests import ALLOW_RESTART
from provd.domain.checks import Check, Result, blocked, ok, warning
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.choices import guest_consents
from provd.provisioning.preflight.plan import (
    check_views,
    merged_plan,
    plan_view,
    restore_losses,
)


def plan_of(hostname, size, *lost):
    checks = [
        ok("image", "It passed."),
        Check("rules", Result.WARNING, "A mere note.", routine=True),
        warning("boot", f"An old system of {hostname} restarts."),
        warning("quorum", "A warning."),
        blocked("backups", "An overridden block."),
    ]
    items = [PreviewItem("caches", size=size, is_usual=True), *lost]
    losses = {"Interrupted": [f"guest of {hostname}"], **restore_losses(RestorePreview(lost=items))}
    return plan_view(check_views(checks), "", losses=losses, as_shown={"shown_losses": [hostname]})


DATA = PreviewItem("other data", ("/srv",), 3 << 30)
BOTH = merged_plan({"pve1": plan_of("pve1", 1536), "pve2": plan_of("pve2", 2 << 20, DATA)}, "")


def test_counts_only_what_needs_no_attention(capsys: pytest.CaptureFixture[str]) -> None:
    print_findings(BOTH, verbose=False)
    said = capsys.readouterr().err
    texts = (
        "It passed",
        "A mere note",
        "A warning",
        "An overridden block",
        "restarts",
        "1 check passed, 1 note",
    )
    assert [said.count(text) for text in texts] == [0, 0, 1, 1, 2, 1]
    print_findings(BOTH, verbose=True)
    assert "A mere note" in capsys.readouterr().err


def test_names_each_loss_once() -> None:
    """What each system has is only in the details."""
    assert BOTH["losses"]["Lost"] == ["pve2: Other data (3 GiB): /srv"]
    assert BOTH["losses"]["Interrupted"] == ["pve1: guest of pve1", "pve2: guest of pve2"]
    assert BOTH["as_shown"] == {"shown_losses": ["pve1", "pve2"]}


def test_several_hosts_cannot_be_overridden():
    assert plan_of("pve1", 1)["overridable"]
    assert not BOTH["overridable"]


def test_a_wrong_password_is_asked_again_on_a_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    login = {"password": "typo"}
    typed = ["right", "123456"]

    def send() -> Json:
        if login["password"] != "right":
            raise WrongUse("Rejected", field="password")
        if "second_factor" not in login:
            raise WrongUse("Enter a code", [{"path": ["second_factor"]}], "second_factor")
        return dict(login)

    monkeypatch.setattr(click, "prompt", lambda *_, **__: typed.pop(0))
    monkeypatch.setattr(sys.stdin, "isatty", lambda: False)
    with pytest.raises(WrongUse, match="Rejected"):
        retry_login(login, send)
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True)
    assert retry_login(login, send) == {"password": "right", "second_factor": "123456"}


def test_a_refusal_names_what_blocks_each_node():
    def node(name, *checks):
        return plan_view(check_views(checks), f"{name}.", as_shown={"shown_losses": []})

    quorum = blocked("quorum", "No quorum.")
    plans = {
        "pve1": node("pve1", quorum),
        "pve2": node("pve2", ok("ha", "No HA.")),
        "pve3": node("pve3", quorum, blocked("guests", "A guest.")),
    }
    client = Mock(request=lambda *_, **__: merged_plan(plans, "All pass."))
    with pytest.raises(Blocked, match=r"^pve1\. pve3\.$") as raised:
        Draft(client, "", {}, Flags(), returns=dict).run(dict)
    blockers = [check["message"] for check in raised.value.checks if check["result"] == "blocked"]
    assert blockers == ["pve1, pve3: No quorum.", "pve3: A guest."]


@pytest.mark.parametrize(("yes", "question", "plans"), [(False, "Go?", 2), (True, "Go?", 1), (False, "", 1)])
def test_a_new_plan_starts_only_after_a_new_answer(monkeypatch, yes, question, plans):
    sent = []
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True)
    monkeypatch.setattr(click, "confirm", asked := Mock())

    def post(_method, _path, request, dry_run=None, returns=None):
        if dry_run:
            return plan_view([], "", question=question, as_shown={"shown_losses": [len(sent)]})
        sent.append(request["shown_losses"])
        if len(sent) == 1:
            raise Outdated("The plan has changed.")
        return {"id": 1}

    with pytest.raises(Outdated) if plans == 1 else nullcontext():
        Draft(Mock(request=post), "", {}, Flags(yes=yes), returns=dict).run(dict)
    assert sent == [[number] for number in range(plans)]
    assert asked.call_count == (2 if plans == 2 else 0)


def test_a_consent_is_not_offered_as_the_way_past_another_check():
    checks = check_views([blocked("guests", "CT 101.", advice=ALLOW_RESTART), blocked("quorum", "No vote.")])
    plan = plan_view(
        checks, "Blocked.", choices=guest_consents(checks, Mock(restart_guests=False), "restart_guests")
    )
    with pytest.raises(Blocked, match=r"what else blocks \(quorum\), and add: --restart-guests$"):
        Draft(Mock(request=lambda *_, **__: plan), "", {}, Flags(yes=True), returns=dict).run(dict)


def test_a_refusal_does_not_present_options_as_enough_while_other_checks_block():
    assert to_go_on(["--restart-guests"]) == "\nTo go on, add: --restart-guests"
    assert to_go_on(["--restart-guests"], ["network card"]) == (
        "\nTo go on, resolve what else blocks (network card), and add: --restart-guests"
    )
