"""Hides the values of a host's variables from all but administrators, who may keep secrets in them."""

from collections.abc import Mapping
from typing import Any

from attrs import evolve

from provd.domain.errors import Invalid
from provd.domain.hosts import HostOptions

HIDDEN = "***"


def variables_of(options: HostOptions) -> Mapping[str, str]:
    return (options.profile and options.profile.variables) or {}


def hidden(options: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a host's options as JSON with `HIDDEN` as the value of each variable."""
    if not (variables := options.get("profile", {}).get("variables")):
        return options
    return {**options, "profile": {**options["profile"], "variables": dict.fromkeys(variables, HIDDEN)}}


def with_kept_values(options: HostOptions, stored: HostOptions) -> HostOptions:
    """Return the options with the `stored` value for each hidden one. Raises `Invalid` if there is none."""
    names = [name for name, value in variables_of(options).items() if value == HIDDEN]
    if not names or options.profile is None:
        return options
    known = variables_of(stored)
    if unknown := [name for name in names if name not in known]:
        raise Invalid(
            f"the variable {unknown[0]} is {HIDDEN}, which keeps a value that this host does not have. "
            "Enter its value, or let an administrator export it",
            "options.profile.variables",
        )
    variables = {**variables_of(options), **{name: known[name] for name in names}}
    return evolve(options, profile=evolve(options.profile, variables=variables))
