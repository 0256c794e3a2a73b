"""The manual page."""

from provd.cli.commands import provd
from provd.cli.man_page import render


def test_keeps_the_lines_of_a_list() -> None:
    """Paragraphs that `--help` does not wrap are not filled either."""
    assert ".PP\n.nf\npause   start with no further node\nresume  continue" in render(provd)
    assert "\b" not in render(provd)
