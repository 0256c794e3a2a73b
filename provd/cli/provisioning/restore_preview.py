"""The choice of what a rebuild restores, and the lists of what that means."""

from collections.abc import Mapping, Sequence
from typing import Any, Literal

import click

from provd.cli import views
from provd.cli.client import Json, chosen_fields
from provd.domain.cluster.untested import Untested
from provd.domain.provisioning.restore import Restore

restore_option = click.option(
    "--restore",
    type=click.Choice([mode.value for mode in Restore]),
    help="What a node gets back. everything (default): also added packages, users and files. essentials: "
    "only what the cluster and the guests need. clean: no old file.",
)

untested_option = click.option(
    "--accept-untested",
    type=click.Choice([part.value for part in Untested]),
    multiple=True,
    help="Accept a part that was not tested on real systems. Repeat it for each one.",
)

keep_password_option = click.option(
    "--keep-root-password/--new-root-password",
    default=None,
    help="Whether root keeps its password. Default: yes, unless provd has installed that one.",
)

_LISTS: Sequence[tuple[Literal["comes_back", "changes", "archived", "lost"], str, str]] = (
    ("comes_back", "Comes back", "green"),
    ("changes", "Changes", "yellow"),
    ("archived", "Is kept in the archive, for download", "yellow"),
    ("lost", "Is lost", "red"),
)


def print_restore_preview(report: views.PreflightView, *, err: bool = False) -> None:
    """Print a report's restore preview, if it has one: what comes back, changes, is archived and is lost."""
    if not (forecast := report.get("forecast")):
        return
    for key, title, colour in _LISTS:
        texts = [item["text"] for item in forecast.get(key, ())]
        if key == "archived" and not texts:
            continue
        click.secho(f"{title}:", fg=colour, bold=True, err=err)
        for text in texts or ["Nothing"]:
            click.echo(f"  {text}", err=err)


def rebuild_fields(options: Mapping[str, Any]) -> Json:
    """Return the options that are set, for a request. `--new-root-password` sets its field to false."""
    return chosen_fields(options) | {"keep_root_password": options["keep_root_password"]}


def ask_root_password(
    report: views.PreflightView | views.ReplacementView, options: Mapping[str, Any]
) -> dict[str, bool]:
    """Ask whether root keeps its password, if that is possible and open. Returns the request field."""
    password = report["root_password"]
    if not password["can_keep"] or options["keep_root_password"] is not None:
        return {}
    question = f"Keep the root password of {report['hostname']}?"
    keeps = click.confirm(question, default=password["is_kept"], err=True)
    return {} if keeps == password["is_kept"] else {"keep_root_password": keeps}


def root_password(report: views.PreflightView | views.ReplacementView) -> dict[str, list[str]]:
    """Return the section of a summary that says which password root gets."""
    password = report["root_password"]
    offer = password["can_keep"] and not password["is_kept"]
    return {
        "Password": [
            password["message"] + (" To keep the old one, use --keep-root-password." if offer else "")
        ]
    }
