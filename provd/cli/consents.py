"""The consents that `--yes` does not give: their options, and those that a request lacks."""

from collections.abc import Iterable

import click

from provd.cli import views
from provd.cli.client import Json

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
subscription_option = click.option(
    "--subscription/--no-subscription",
    default=None,
    help="Whether the new cluster keeps the enterprise repository. Default: ask; with --yes, no.",
)


def open_choices(plan: views.OperationPlanView, request: Json) -> list[views.PlanChoiceView]:
    """Return the choices of a plan that the request does not answer. Only a yes answers a consent."""

    def is_open(choice: views.PlanChoiceView) -> bool:
        given = request.get(choice["field"])
        if choice["item"]:
            return choice["item"] not in (given or ())
        return not (given or choice["value"]) if choice["check"] else given is None

    return list(filter(is_open, plan["choices"]))


def open_consents(plan: views.OperationPlanView, request: Json) -> list[views.PlanChoiceView]:
    """Return the consents that a plan needs, and that its request lacks."""
    return [choice for choice in open_choices(plan, request) if choice["check"]]


def missing_options(plan: views.OperationPlanView, request: Json) -> list[str]:
    """Return the options for those consents. An option is named like its field, apart from `drain`."""

    def option(choice: views.PlanChoiceView) -> str:
        name = "migrate-guests" if choice["field"] == "drain" else choice["field"].replace("_", "-")
        value = choice["item"] or choice["yes"]
        return f"--{name}" if value is True else f"--{name} {value}"

    return list(map(option, open_consents(plan, request)))


def to_go_on(options: Iterable[str], blockers: Iterable[str] = ()) -> str:
    """Return the end of a refusal that names the missing options, or an empty text if there are none.

    `blockers` are the checks that block even with them.
    """
    named = " ".join(options)
    others = ", ".join(blockers)
    first = f"resolve what else blocks ({others}), and " if others else ""
    return f"\nTo go on, {first}add: {named}" if named else ""
