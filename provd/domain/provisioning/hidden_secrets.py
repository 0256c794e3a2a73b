"""Hides the variables' values and the subscription key in a host's options from all but administrators."""

from collections.abc import Mapping
from typing import Any

from attrs import evolve

from provd.domain.errors import Invalid
from provd.domain.hosts import HostOptions
from provd.domain.provisioning.profile import NO_PROFILE
from provd.domain.text.secrets import MASK

SECRET_FIELDS = ("options.profile.variables.", "options.profile.subscription_key")


def has_hidden_values(options: HostOptions) -> bool:
    profile = options.profile or NO_PROFILE
    return bool(profile.variables or profile.subscription_key)


def hidden(options: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a host's options as JSON with `MASK` in place of each secret."""
    if "profile" not in options:
        return options
    profile = {**options["profile"]}
    if "variables" in profile:
        profile["variables"] = dict.fromkeys(profile["variables"], MASK)
    if "subscription_key" in profile:
        profile["subscription_key"] = MASK
    return {**options, "profile": profile}


def with_kept_values(options: HostOptions, stored: HostOptions) -> HostOptions:
    """Return the options with the `stored` value for each hidden one. Raises `Invalid` if there is none."""
    if (profile := options.profile) is None:
        return options
    known = stored.profile or NO_PROFILE
    if profile.subscription_key == MASK:
        profile = evolve(profile, subscription_key=_kept("subscription_key", known.subscription_key))
    if profile.variables:
        variables = {
            name: _kept(f"variables.{name}", (known.variables or {}).get(name)) if value == MASK else value
            for name, value in profile.variables.items()
        }
        profile = evolve(profile, variables=variables)
    return evolve(options, profile=profile)


def _kept(key: str, stored: str | None) -> str:
    if stored is None:
        raise Invalid(
            f"{key} is {MASK}, which keeps a value that this host does not have. Enter its value, or let "
            "an administrator export it",
            f"options.profile.{key}",
        )
    return stored
