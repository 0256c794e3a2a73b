"""The states of a host, as tables without clock, database or network.

This module decides all state changes. `TRANSITIONS` has the facts that change a state. All others are only
logged, such as a repeated webhook, or a report from a cancelled installation.

`BOOTS` decides which hosts get the Proxmox installer, which erases disks: only those in two states. After the
answer file was sent, a host boots from its local disk, whatever fails later. A rehearsal boots the installer
without these states, so it never gets an answer file.
"""

from collections.abc import Mapping
from enum import StrEnum


class State(StrEnum):
    """The state of a host. Pages, the API and logs show these values."""

    REGISTERED = "registered"
    PXE_READY = "pxe_ready"
    PXE_BOOTED = "pxe_booted"
    INSTALLING = "installing"
    INSTALLED = "installed"
    FIRST_BOOT = "first_boot"
    JOINING = "joining"
    READY = "ready"
    FAILED = "failed"


class Fact(StrEnum):
    """An event. The first group comes from machines, the second one from operations."""

    SCRIPT_FETCHED = "script_fetched"
    ANSWER_SENT = "answer_sent"
    INSTALL_REPORTED = "install_reported"
    PHONED_HOME = "phoned_home"

    REBUILD_STARTED = "rebuild_started"
    REJOIN_STARTED = "rejoin_started"
    TAKEN_OVER = "taken_over"
    """The owner has installed the system, so no installer is offered."""
    JOIN_STARTED = "join_started"
    COMPLETED = "completed"
    BROKEN_OFF = "broken_off"

    MARKED_READY = "marked_ready"
    """An operator says that the host works."""
    IMPORTED = "imported"
    """It is a running node of the cluster, which somebody else has installed."""
    ERASED = "erased"
    """A wipe begins to erase its disks, so it has no system."""


class Boots(StrEnum):
    """What a machine gets at its PXE boot."""

    INSTALLER = "installer"
    LOCAL_DISK = "local_disk"
    NOTHING = "nothing"


S = State
F = Fact

TRANSITIONS: Mapping[tuple[State, Fact], State] = {
    (S.REGISTERED, F.REBUILD_STARTED): S.PXE_READY,
    (S.READY, F.REBUILD_STARTED): S.PXE_READY,
    (S.FAILED, F.REBUILD_STARTED): S.PXE_READY,
    (S.REGISTERED, F.TAKEN_OVER): S.FIRST_BOOT,
    (S.READY, F.TAKEN_OVER): S.FIRST_BOOT,
    (S.FAILED, F.TAKEN_OVER): S.FIRST_BOOT,
    # After a failed join the installed system is kept for a retry.
    (S.FAILED, F.REJOIN_STARTED): S.FIRST_BOOT,
    (S.FAILED, F.MARKED_READY): S.READY,
    (S.REGISTERED, F.IMPORTED): S.READY,
    (S.REGISTERED, F.ERASED): S.REGISTERED,
    (S.READY, F.ERASED): S.REGISTERED,
    (S.FAILED, F.ERASED): S.REGISTERED,
    #
    (S.PXE_READY, F.SCRIPT_FETCHED): S.PXE_BOOTED,
    (S.PXE_BOOTED, F.ANSWER_SENT): S.INSTALLING,
    (S.INSTALLING, F.INSTALL_REPORTED): S.INSTALLED,
    # The installer sends its report once. A report from the new system also implies a complete installation.
    (S.INSTALLING, F.PHONED_HOME): S.FIRST_BOOT,
    (S.INSTALLED, F.PHONED_HOME): S.FIRST_BOOT,
    (S.FIRST_BOOT, F.JOIN_STARTED): S.JOINING,
    # A standalone host is ready without a join.
    (S.FIRST_BOOT, F.COMPLETED): S.READY,
    (S.JOINING, F.COMPLETED): S.READY,
    #
    (S.PXE_READY, F.BROKEN_OFF): S.FAILED,
    (S.PXE_BOOTED, F.BROKEN_OFF): S.FAILED,
    (S.INSTALLING, F.BROKEN_OFF): S.FAILED,
    (S.INSTALLED, F.BROKEN_OFF): S.FAILED,
    (S.FIRST_BOOT, F.BROKEN_OFF): S.FAILED,
    (S.JOINING, F.BROKEN_OFF): S.FAILED,
}

BOOTS: Mapping[State, Boots] = {
    S.REGISTERED: Boots.LOCAL_DISK,
    S.PXE_READY: Boots.INSTALLER,
    S.PXE_BOOTED: Boots.INSTALLER,
    S.INSTALLING: Boots.LOCAL_DISK,
    S.INSTALLED: Boots.LOCAL_DISK,
    S.FIRST_BOOT: Boots.LOCAL_DISK,
    S.JOINING: Boots.LOCAL_DISK,
    S.READY: Boots.LOCAL_DISK,
    S.FAILED: Boots.LOCAL_DISK,
}

SETTLED: frozenset[State] = frozenset({S.REGISTERED, S.READY, S.FAILED})
"""The states in which no installation is under way.

In all other states, exactly one operation uses the host. In these states, an operation can have started, but
has not changed anything yet: a node waits to leave the cluster.
"""

ALL_STATES = frozenset(State)

ANSWERED: frozenset[State] = frozenset({S.INSTALLING, S.INSTALLED, S.FIRST_BOOT, S.JOINING})
"""The installer got its answer file: the operation erases nothing any more."""

REBUILD_STATES: tuple[State, ...] = (
    S.PXE_READY,
    S.PXE_BOOTED,
    S.INSTALLING,
    S.INSTALLED,
    S.FIRST_BOOT,
    S.JOINING,
    S.READY,
)
"""The states of a rebuild in order."""


def advance(state: State, fact: Fact) -> State:
    """Return the host's state after `fact`. A fact that does not apply leaves the state as it is."""
    return TRANSITIONS.get((state, fact), state)


def has_reached(state: State, goal: State) -> bool:
    """Whether a rebuild has reached `goal` or a later state. False outside a rebuild."""
    return state in REBUILD_STATES and REBUILD_STATES.index(state) >= REBUILD_STATES.index(goal)
