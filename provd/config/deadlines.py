"""How long a host may stay in each state: `deadlines` in provisioning.yaml and server-types.yaml."""

from collections.abc import Mapping
from typing import Annotated

import attrs
from attrs import frozen

from provd.config.fields import Duration
from provd.domain.errors import Invalid
from provd.domain.lifecycle import State


@frozen(kw_only=True)
class Deadlines:
    """Seconds that a host may stay in each state before its operation fails.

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

    def of(self, state: State) -> float:
        """Return the seconds that a host may stay in `state`.

        Raises `KeyError` for a state without a deadline.
        """
        return float(attrs.asdict(self)[state])


DEADLINE_STATES = tuple(State(attribute.name) for attribute in attrs.fields(Deadlines))


def deadline_state(state: State) -> State:
    """Return the state if it has a deadline. Otherwise raise `Invalid`."""
    if state not in DEADLINE_STATES:
        raise Invalid(f"is not a state with a deadline; known here: {', '.join(DEADLINE_STATES)}")
    return state


DeadlineOverrides = Mapping[Annotated[State, deadline_state], Duration]
"""Deadlines by state, for some of the states."""
