"""The choice of what a rebuild restores, and the lists of what that means."""

from collections.abc import Mapping
from typing import Any

import click

from provd.domain.cluster.untested import Untested
from provd.domain.provisioning.restore import Restore

restore_option = click.option(
    "--restore",
    type=click.Choice([mode.value for mode in Restore]),
    help="What a node gets back. essentials (default): what the cluster and the guests need. everything: "
    "also added packages, users and files. clean: no old file.",
)

untested_option = click.option(
    "--accept-untested",
    type=click.Choice([part.value for part in Untested]),
    multiple=True,
    help="Accept a part that was not tested on real systems. Repeat it for each one.",
)

_LISTS = (
    ("comes_back", "Comes back", "green"),
    ("changes", "Changes", "yellow"),
    ("archived", "Is kept in the archive for 30 days, for download", "yellow"),
    ("lost", "Is lost", "red"),
)


def print_restore_preview(report: Mapping[str, Any], *, err: bool = False) -> None:
    """Print a report's restore preview, if it has one: what comes back, changes, is archived and is lost."""
    if not report.get("forecast"):
        return
    for key, title, colour in _LISTS:
        texts = [item["text"] for item in report["forecast"].get(key, ())]
        if key == "archived" and not texts:
            continue
        click.secho(f"{title}:", fg=colour, bold=True, err=err)
        for text in texts or ["Nothing"]:
            click.echo(f"  {text}", err=err)
