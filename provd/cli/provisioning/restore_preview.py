"""The options that choose what a rebuild restores."""

from collections.abc import Mapping
from typing import Any

import click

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


def rebuild_fields(options: Mapping[str, Any]) -> Json:
    """Return the options that are set, for a request. `--new-root-password` sets its field to false."""
    return chosen_fields(options) | {"keep_root_password": options["keep_root_password"]}
