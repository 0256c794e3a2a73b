"""The options for the time window of a rollout, and times with their zone."""

from collections.abc import Callable
from datetime import datetime

import click

from provd.cli.client import Json
from provd.cli.errors import WrongUse
from provd.cli.output import minute
from provd.system import clock
lazy from provd.system.time_zone import local_zone_name


def window_options[F: Callable[..., object]](command: F) -> F:
    between = click.option("--between", "window", metavar="22:00-06:00", help="Begin with a node only then.")
    zone = click.option("--timezone", metavar="Europe/Vienna", help="Of --between. Default: this machine's.")
    return between(zone(command))


def window_fields(window: str | None, timezone: str | None) -> Json:
    """Return the fields of a request for `window_options`. Raises `WrongUse`."""
    if timezone and not window:
        raise WrongUse("--timezone needs --between")
    return {"window": window, "timezone": timezone or own_zone()} if window else {}


def own_zone() -> str:
    """Return the name of this machine's time zone. Raises `WrongUse` if it has none."""
    if (name := local_zone_name(clock.now())) is None:
        raise WrongUse("This machine's time zone has no name. Add one, like --timezone Europe/Vienna")
    return name


def with_zone(at: str) -> str:
    """Format a timestamp as local time with the zone's abbreviation, because a window may have another."""
    return f"{minute(at)} {datetime.fromisoformat(at).astimezone():%Z}"
