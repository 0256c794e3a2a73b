"""The question about the subscription of a new cluster."""

import sys

import click

from provd.cli.client import Json

subscription_option = click.option(
    "--subscription/--no-subscription",
    default=None,
    help="Whether the new cluster keeps the enterprise repository. Default: ask; with --yes, no.",
)


def subscription_field(given: bool | None, yes: bool) -> Json:
    """Return the request field for a Proxmox subscription. If no option was given, ask on a terminal."""
    if given is None and not yes and sys.stdin.isatty():
        question = "Do you have a Proxmox subscription? If not, the nodes get the repository no-subscription."
        given = click.confirm(question, err=True)
    return {"subscription": bool(given)}
