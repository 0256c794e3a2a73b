"""What commands print before they ask, and what they ask again."""

import sys

import click
import pytest

from provd.cli.client import Json
from provd.cli.cluster.root_login import retry_login
from provd.cli.confirmation import losses, print_findings
from provd.cli.consents import to_go_on
from provd.cli.errors import Blocked, WrongUse, raise_if_blocked


def report(hostname: str, size: str, *lost: str) -> Json:
    checks = [
        ("image", "ok", False, "It passed."),
        ("rules", "warning", True, "A mere note."),
        ("boot", "warning", False, f"An old system of {hostname} restarts."),
        ("quorum", "warning", False, "A warning."),
        ("backups", "blocked", False, "An overridden block."),
    ]
    items = [{"text": f"Caches ({size})", "usual": True}, *({"text": text, "usual": False} for text in lost)]
    return {
        "hostname": hostname,
        "checks": [
            {
                "name": name,
                "result": result,
                "routine": note,
                "message": message,
                "evidence": "",
                "advice": "",
            }
            for name, result, note, message in checks
        ],
        "forecast": {"lost": items},
        "drain": True,
        "interrupted": [f"guest of {hostname}"],
    }


REPORTS = [report("pve1", "1.5 KiB"), report("pve2", "2 MiB", "Other data (3 GiB): /srv")]


def test_counts_only_what_needs_no_attention(capsys: pytest.CaptureFixture[str]) -> None:
    print_findings(REPORTS, verbose=False)
    said = capsys.readouterr().err
    texts = (
        "It passed",
        "A mere note",
        "A warning",
        "An overridden block",
        "restarts",
        "2 checks passed, 2 notes",
    )
    assert [said.count(text) for text in texts] == [0, 0, 1, 1, 2, 1]
    print_findings(REPORTS, verbose=True)
    assert capsys.readouterr().err.count("A mere note") == 2


def test_names_each_loss_once() -> None:
    assert losses(REPORTS)["Lost"] == ["Caches", "pve2: Other data (3 GiB): /srv"]
    assert losses(REPORTS)["Interrupted"] == ["guest of pve1, guest of pve2"]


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
    def node(name, verdict, **results):
        checks = [{"name": check, "result": result} for check, result in results.items()]
        return {"verdict": verdict, "message": f"{name}.", "checks": checks}

    first = node("pve1", "blocked", image="ok", quorum="blocked")
    last = node("pve3", "blocked", boot="warning", quorum="blocked", guests="blocked")
    with pytest.raises(Blocked, match=r"^pve1\. pve3\.$") as raised:
        raise_if_blocked([first, node("pve2", "ok", ha="ok"), last])
    assert [check["name"] for check in raised.value.checks] == ["image", "quorum", "guests"]


def test_a_refusal_does_not_present_options_as_enough_while_other_checks_block():
    assert to_go_on(["--restart-guests"]) == "\nTo go on, add: --restart-guests"
    assert to_go_on(["--restart-guests"], ["network card"]) == (
        "\nTo go on, resolve what else blocks (network card), and add: --restart-guests"
    )
