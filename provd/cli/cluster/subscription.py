"""The option for the subscription of a new cluster."""

import click

subscription_option = click.option(
    "--subscription/--no-subscription",
    default=None,
    help="Whether the new cluster keeps the enterprise repository. Default: ask; with --yes, no.",
)
