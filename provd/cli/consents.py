"""The confirmations that `--yes` does not give: asks for them at a terminal, or names their options."""

from collections.abc import Iterable
from typing import NamedTuple, cast

import click

from provd.cli import views
from provd.cli.client import Json
from provd.cli.confirmation import DryRun


class Consent(NamedTuple):
    """A confirmation about a dead node."""

    field: str
    """Its name in a request."""
    need: str
    """The field of a dry run that says whether it is needed."""
    check: str
    """The check that blocks without it."""
    question: str


CONSENTS = (
    Consent("old_system_is_off", "needs_word", "old system", "Is the old system off, and does it stay off?"),
    Consent("all_nodes_are_off", "last_node", "last node", "Are all old nodes off, and do they stay off?"),
    Consent("lower_expected_votes", "needs_lower_votes", "quorum", "Lower the expected votes?"),
)

old_system_option = click.option(
    "--old-system-is-off", is_flag=True, help="Your confirmation that the old system is off and stays off."
)
all_nodes_option = click.option(
    "--all-nodes-are-off",
    is_flag=True,
    help="If no node is left: your confirmation that all are off and stay off.",
)
lower_votes_option = click.option(
    "--lower-expected-votes", is_flag=True, help="Give quorum back to the other one of two nodes."
)


def open_consents(report: DryRun, body: Json) -> list[Consent]:
    """Return the confirmations about a dead node that a dry run needs, and that its request lacks."""
    return [consent for consent in CONSENTS if report.get(consent.need) and not body.get(consent.field)]


def _unaccepted(report: DryRun, body: Json) -> list[str]:
    """Return the untested parts that a dry run needs, and that its request does not accept."""
    untested = cast("views.ReplacementView", report).get("untested", ())
    return [part for part in untested if part not in body.get("accept_untested", ())]


def missing_options(report: DryRun, body: Json) -> list[str]:
    """Return the options for all confirmations that a dry run needs, and that its request lacks."""
    options = [f"--{consent.field.replace('_', '-')}" for consent in open_consents(report, body)]
    return options + [f"--accept-untested {part}" for part in _unaccepted(report, body)]


def to_go_on(options: Iterable[str], blockers: Iterable[str] = ()) -> str:
    """Return the end of a refusal that names the missing options, or an empty text if there are none.

    `blockers` are the checks that block even with them.
    """
    named = " ".join(options)
    others = ", ".join(blockers)
    first = f"resolve what else blocks ({others}), and " if others else ""
    return f"\nTo go on, {first}add: {named}" if named else ""


def ask_consents(report: DryRun, body: Json) -> Json:
    """Ask for the confirmations that block a dry run, and return the request fields of those given."""
    blockers = [check for check in report["checks"] if check["result"] == "blocked"]
    messages = {check["name"]: check["message"] for check in blockers}
    given: Json = {}
    for consent in open_consents(report, body):
        if consent.check in messages and click.confirm(
            f"{messages[consent.check]}\n{consent.question}", err=True
        ):
            given[consent.field] = True
    for part in _unaccepted(report, body):
        option = f"--accept-untested {part}"
        why = "".join(f"{check['message']}\n" for check in blockers if option in check["advice"])
        if click.confirm(f"{why}Accept the untested part “{part}”?", err=True):
            given["accept_untested"] = [*(body | given).get("accept_untested", ()), part]
    return given
