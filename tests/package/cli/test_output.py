"""How the command line prints tables and the results of checks."""

import click
import pytest

from provd.cli.output import check_lines, print_table
from provd.domain.checks import blocked, check_view, ok, unknown, warning


def test_prints_every_check_with_its_evidence_and_advice() -> None:
    """Long sentences are wrapped and aligned."""
    checks = [
        ok("disk", "3 GiB free"),
        warning("clock", "not synchronized", "adjtimex", "timedatectl"),
        blocked("DHCP", "nobody " * 12, advice="switch it on"),
        unknown("images", "elsewhere"),
        ok("ports", "free"),
    ]
    lines = check_lines([check_view(check) for check in checks], 50)
    assert [click.unstyle(line) for line in lines] == [
        "✓ disk    3 GiB free",
        "! clock   not synchronized",
        "          (adjtimex)",
        "          → timedatectl",
        "✗ DHCP    nobody nobody nobody nobody nobody\n"
        "          nobody nobody nobody nobody nobody\n"
        "          nobody nobody",
        "          → switch it on",
        "? images  elsewhere",
        "✓ ports   free",
    ]


def test_aligns_coloured_cells(capsys: pytest.CaptureFixture[str]) -> None:
    """Without a terminal there are no colours."""
    rows = [(click.style("ready", fg="green"), 1), ("x", 22)]
    print_table(("state", "count"), rows, none="")
    assert capsys.readouterr().out == "STATE  COUNT\nready  1\nx      22\n"
    print_table(("state",), [], none="nothing")
    assert capsys.readouterr() == ("", "nothing\n")
