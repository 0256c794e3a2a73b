"""How long a host may stay in each state, and how long a read may take: `deadlines` in the configuration."""

from collections.abc import Mapping
from typing import Annotated

import attrs
from attrs import frozen

from provd.config.fields import Duration, duration
from provd.domain.errors import Invalid
from provd.domain.lifecycle import State

SHORTEST_READ = 60.0
"""With less, a dead node could reach the limit before provd has recognized it, and count as slow."""


def read_limit(value: object) -> float:
    """Parse a duration of at least a minute."""
    if (seconds := duration(value)) < SHORTEST_READ:
        raise Invalid("must be at least 1m")
    return seconds


@frozen(kw_only=True)
class Deadlines:
    """Seconds that a host may stay in each state before its operation fails, and that a read may take.

    They are generous: a server's firmware can take ten minutes until it boots from the network, and an
    installation to slow disks half an hour.
    """

    pxe_ready: Duration = 30 * 60.0
    """The time until the machine boots by PXE. Someone may have to switch it on."""
    pxe_booted: Duration = 15 * 60.0
    """The time to download and start the installer."""
    installing: Duration = 45 * 60.0
    """The time from the answer file to the installer's report."""
    installed: Duration = 20 * 60.0
    """The time until the new system has booted and contacts provd."""
    first_boot: Duration = 45 * 60.0
    """The time to set up the new system, including the packages of its profile."""
    joining: Duration = 15 * 60.0
    """The time to join the cluster."""
    read: Annotated[float, read_limit] = 10 * 60.0
    """The time for each read of a node that answers, at least `1m`. A dead node is recognized sooner."""

    def of(self, state: State) -> float:
        """Return the seconds that a host may stay in `state`.

        Raises `KeyError` for a state without a deadline.
        """
        return float(attrs.asdict(self)[state])


DEADLINE_STATES = tuple(state for state in State if state in attrs.fields_dict(Deadlines))


def deadline_state(state: State) -> State:
    """Return the state if it has a deadline. Otherwise raise `Invalid`."""
    if state not in DEADLINE_STATES:
        raise Invalid(f"is not a state with a deadline; known here: {', '.join(DEADLINE_STATES)}")
    return state


DeadlineOverrides = Mapping[Annotated[State, deadline_state], Duration]
"""Deadlines by state, for some of the states."""
