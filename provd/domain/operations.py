"""Operations on hosts. A host has one operation at a time, which holds its lock."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Node
from provd.domain.errors import Reason
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import REBUILD_STATES, State
from provd.domain.provisioning.restore import Restore

BY_PROVD = "provd"
"""`started_by` of the repairs that provd starts by itself."""


class Kind(StrEnum):
    REBUILD = "rebuild"
    REJOIN = "rejoin"
    """Repeats the join of a rebuild whose join failed, without a new installation."""
    DECOMMISSION = "decommission"
    """Removes the host from the cluster and from provd, and erases its disks if an operator wants that."""
    PROFILE = "profile"
    """Applies the profile of a running node again."""
    WIPE = "wipe"
    """Erases disks."""
    REPLACE = "replacement"
    """Rebuilds a dead node from its configuration backup, on a new disk or another machine."""
    ADD = "addition"
    """Adds a system that the owner has installed as a new node. It erases nothing."""
    MOVE = "move"
    """Drains a running node and switches it off, so that a replacement gives it new hardware."""
    INSPECTION = "inspection"
    """Reads the hardware and disks of a machine with the live system."""
    REPAIR = "repair"
    """Repeats the unfinished steps of earlier operations."""
    UPDATE = "update"
    """Installs the updates of a running node, and reboots it if they need that."""
    REBOOT = "restart"
    """Reboots a running node as an update would."""
    MAINTENANCE = "maintenance"
    """Drains a node for work on its hardware."""
    END_MAINTENANCE = "return"
    """Ends that maintenance."""
    RESCUE = "guests"
    """Starts or restores guests of a node that has died."""
    FAILBACK = "homecoming"
    """Failback: returns the guests that were rescued from the node."""
    SELFTEST = "selftest"
    """Installs a throwaway virtual machine like one of the hosts."""
    REHEARSAL = "rehearsal"
    """Boots the installer, gives it no answer file, and brings the host back."""


_WORDS: Mapping[str, str] = {
    Kind.REJOIN: "join",
    Kind.DECOMMISSION: "removal",
    Kind.RESCUE: "guest rescue",
    Kind.FAILBACK: "return of guests",
    Kind.MOVE: "move preparation",
    Kind.PROFILE: "profile change",
    Kind.REBOOT: "reboot",
    Kind.END_MAINTENANCE: "end of maintenance",
    Kind.SELFTEST: "test installation",
    Kind.WIPE: "disk erasure",
}


def kind_words(kind: str) -> str:
    """Return the name that people read for a kind of operation, like `removal` for `decommission`."""
    return _WORDS.get(kind, kind)


@frozen(kw_only=True)
class Traits:
    """What pages and notifications say about a kind of operation. `{host}` is the host's name."""

    done: str
    """The title of the notification."""
    running: str
    """The text while the operation runs and has not changed the state of its host."""
    stopped: str
    """The text after it has stopped without changing the state of its host."""
    again: str
    """The part of the host's page that starts it again."""
    again_label: str
    states: Sequence[State] = ()
    """The states that the operation leads its host through."""
    locks: str = "leaving the cluster"
    """What its host does while it holds the membership lock and does not join."""


_REBUILD = Traits(
    done="{host} is ready",
    running="Nothing was erased yet. The host is preparing for its reboot.",
    stopped="{host} keeps its system and stays in the cluster.",
    again="rebuild",
    again_label="Rebuild again",
    states=REBUILD_STATES,
)

TRAITS: Mapping[Kind, Traits] = {
    Kind.REBUILD: _REBUILD,
    Kind.REJOIN: evolve(_REBUILD, states=REBUILD_STATES[REBUILD_STATES.index(State.FIRST_BOOT) :]),
    Kind.REPLACE: evolve(
        _REBUILD,
        done="{host} was replaced",
        running="Nothing was changed yet. provd makes sure that the old system is off.",
        stopped="No disk was erased.",
        again="replace",
        again_label="Replace again",
    ),
    Kind.ADD: evolve(
        _REBUILD,
        running="provd checks the installed system once more.",
        stopped="The installed system is unchanged.",
        again="join",
        again_label="Add again",
    ),
    Kind.MOVE: Traits(
        done="{host} is ready for its new disk or machine",
        running="provd saves the host, and then switches it off. Nothing is erased.",
        stopped="{host} keeps its system and stays in the cluster. Its page lists what is left.",
        again="move",
        again_label="Move again",
        locks="being switched off",
    ),
    Kind.DECOMMISSION: Traits(
        done="{host} was removed",
        running="The host leaves the cluster, then provd forgets it.",
        stopped="{host} stays registered.",
        again="remove",
        again_label="Remove again",
    ),
    Kind.PROFILE: Traits(
        done="The profile change of {host} is done",
        running="The host works as before.",
        stopped="{host} works as before. Settings that were already applied stay.",
        again="profile",
        again_label="Apply again",
    ),
    Kind.WIPE: Traits(
        done="{host} was erased",
        running="The page of the operation shows the disks.",
        stopped="{host} stays registered.",
        again="wipe",
        again_label="Erase again",
    ),
    Kind.INSPECTION: Traits(
        done="{host} was inspected",
        running="The live system only reads. Nothing is erased.",
        stopped="{host} stays registered. No disk was changed.",
        again="inspect",
        again_label="Inspect again",
    ),
    Kind.REPAIR: Traits(
        done="{host} was repaired",
        running="The host works as before.",
        stopped="{host} works as before. Its page lists what is left.",
        again="leftovers",
        again_label="Repair again",
    ),
    Kind.UPDATE: Traits(
        done="{host} was updated",
        running="The host stays in the cluster. It only reboots if its updates need that.",
        stopped="{host} stays in the cluster. Updates that were installed stay.",
        again="update",
        again_label="Update again",
        locks="being updated",
    ),
    Kind.REBOOT: Traits(
        done="{host} was rebooted",
        running="The host stays in the cluster.",
        stopped="{host} stays in the cluster. Its page lists what is left.",
        again="restart",
        again_label="Reboot again",
        locks="rebooting",
    ),
    Kind.MAINTENANCE: Traits(
        done="{host} is in maintenance",
        running="Its guests migrate to other nodes. Do not switch it off yet.",
        stopped="{host} is not in maintenance. Its page lists the guests that have migrated.",
        again="maintenance",
        again_label="Start maintenance again",
        locks="entering maintenance",
    ),
    Kind.END_MAINTENANCE: Traits(
        done="{host} is back in service",
        running="provd verifies the host, and brings its guests back.",
        stopped="{host} stays in the cluster. Its page lists what is left.",
        again="leftovers",
        again_label="See what is left",
    ),
    Kind.RESCUE: Traits(
        done="Guests of {host} were started or restored",
        running="provd starts or restores the guests that you have chosen. It overwrites no disk.",
        stopped="The page of {host} lists the guests that still need attention.",
        again="guest-tasks",
        again_label="See its guests",
    ),
    Kind.FAILBACK: Traits(
        done="Rescued guests have returned to {host}",
        running="provd returns its rescued guests. It overwrites no old volume.",
        stopped="The page of {host} offers the return of the remaining guests.",
        again="return",
        again_label="Return again",
    ),
    Kind.REHEARSAL: Traits(
        done="{host} has reached the installer",
        running="The installer gets no answer file. Nothing is erased.",
        stopped="No disk of {host} was erased.",
        again="rehearse",
        again_label="Rehearse again",
        locks="rehearsing its rebuild",
    ),
    Kind.SELFTEST: Traits(
        done="The test installation has passed",
        running="provd prepares the virtual machine.",
        stopped="No host was changed.",
        again="selftest",
        again_label="Test again",
        states=REBUILD_STATES[: REBUILD_STATES.index(State.JOINING)],
    ),
}

BUILDS = frozenset(kind for kind, traits in TRAITS.items() if State.JOINING in traits.states)
"""The kinds that set up a new system."""


class Guests(StrEnum):
    """What provd does with the guests of a node that leaves."""

    STAY = "stay"
    """Nothing. HA can move its services."""
    MOVE = "move"
    """It migrates them to other nodes while they run, and back after a rebuild."""
    RESTART = "restart"
    """Like `MOVE`, and shuts down those that cannot migrate live, like containers. They start again."""

    @classmethod
    def chosen(cls, *, move: bool, restart: bool) -> Guests:
        """Return the value for the operator's two options. `restart` only counts together with `move`."""
        return cls.STAY if not move else cls.RESTART if restart else cls.MOVE


@frozen(kw_only=True)
class Safeguards:
    """What must hold before a node leaves. The checks decide it when the operation starts."""

    ceph: bool = False
    """It runs Ceph, which must be able to do without it."""
    saved_settings: bool = False
    """Whether its configuration must have been backed up."""
    archive_room: int = 0
    """So many bytes of its other files must have been archived."""
    unarchived: frozenset[str] | None = None
    """Only these paths may lack room in the archive. None: no archive was promised."""
    no_guests: bool = False
    """No guest may be lost, except those in `discarded`. False: the operator has discarded them all."""
    discarded: frozenset[int] = frozenset()
    """The guests that the overridden checks have named."""
    final_backup_plan: FinalBackupPlan | None = None
    """The guests that stay on the node, and need a verified backup first."""
    overridden: tuple[str, ...] = ()
    """The names of the checks that need not pass again."""
    unread: tuple[str, ...] = ()
    """The overridden checks that could not read their data."""
    stayed: frozenset[int] | None = None
    """The guests that were on the node when it passed the last checks before leaving. None: not yet."""

    @property
    def guests_at_gate(self) -> frozenset[int] | None:
        """The only guests that the node may have when it is erased: each is safe elsewhere, or discarded.

        None: it may have any, because it has not passed the gate yet, or the operator has discarded them all.
        """
        return self.stayed | self.discarded if self.no_guests and self.stayed is not None else None


@frozen(kw_only=True)
class OperationOptions:
    """What every operation can be told at its start: the host's place in the cluster, and how it goes away.

    A kind that needs more has a subclass in its `options.py`.
    """

    cluster_node: Node | None = None
    """The host's entry in the cluster. None if it has none, or if the cluster is unavailable."""
    drain: bool = False
    """Whether the node goes into HA maintenance first."""
    guests: Guests = Guests.STAY
    keep_entry: bool = False
    """Whether the node keeps its entry in the cluster, and joins again under it."""
    safeguards: Safeguards = Safeguards()
    qdevice: bool = False
    """Whether the cluster has a QDevice."""
    replication: bool = False
    """Whether provd suspends and completes the replication jobs of the node."""
    restore: Restore = Restore.ESSENTIALS
    test_minutes: int = 0
    """How long the machine tests its memory before anything is erased. 0 means no hardware test."""
    is_first_installation: bool = False

    def steps_to_finish(self, unfinished: frozenset[str]) -> frozenset[str]:
        """Return those of a host's unfinished steps that this operation may take up."""
        return unfinished


class Stage(StrEnum):
    """How far a node has left its cluster."""

    ASKED = "asked"
    """It works as before."""
    RELEASED = "released"
    """It may go offline at any time, so its votes do not count."""
    LEFT = "left"
    """It was removed."""


@frozen(kw_only=True)
class Departure:
    """A node that an operation removes from its cluster."""

    node: str
    nodeid: int
    votes: int
    drain: bool
    guests: Guests = Guests.STAY
    keep_entry: bool
    """Its entry is kept for the next join."""
    stage: Stage

    @classmethod
    def of(cls, node: Node, options: OperationOptions) -> Departure:
        """Return the departure of this node in its first stage, with the options of the operation."""
        return cls(
            node=node.name,
            nodeid=node.nodeid,
            votes=node.votes,
            drain=options.drain,
            guests=options.guests,
            keep_entry=options.keep_entry,
            stage=Stage.ASKED,
        )


class Outcome(StrEnum):
    """The result of an operation; active ones have none. Stopping the daemon is no result: the next start
    resumes the operation."""

    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"


@frozen(kw_only=True)
class UnfinishedStep:
    """Something that stays wrong with a host until a step succeeds, in whichever operation."""

    step: str
    """The name of that step."""
    message: str
    """What is wrong, in whole sentences."""


UNEXPLAINED = Reason()
LONGEST_TEST_MINUTES = 24 * 60
DISK_TEST_MINUTES = 10


@frozen(kw_only=True, cache_hash=True)
class Operation:
    id: OperationId
    host_id: HostId | None
    """None after the host was removed."""
    hostname: str
    """The name when the operation started. The host may have been removed since."""
    kind: Kind
    started_by: str
    started_at: datetime
    outcome: Outcome | None = None
    reason: Reason = UNEXPLAINED
    """Why it failed or was cancelled."""
    finished_at: datetime | None = None
    ending: Outcome | None = None
    """What the outcome of an active operation will be, if that is decided already."""
    paused: str = ""
    """Why it waits until an operator resumes or cancels it. Empty: it does not."""
    can_resume: bool = True
    """False: it is from before 0.9.0, so it stays paused until an operator cancels it."""
    test_minutes: int = 0
    """The length of the memory test. 0: no hardware test."""
    is_first_installation: bool = False
    """It is of the kind `rebuild`, but provd knew no earlier system of the host."""
    unfinished_steps: tuple[UnfinishedStep, ...] = ()
    """What it left unfinished at its end. A later repair does not change this."""

    @property
    def noun(self) -> str:
        """The kind of the operation as people read it, like `removal`."""
        return "installation" if self.is_first_installation else kind_words(self.kind)

    @property
    def active(self) -> bool:
        """Whether the operation has no outcome yet."""
        return self.outcome is None

    @property
    def after_pause(self) -> str:
        """What an operator can do with it while it is paused, as verbs."""
        return "resume or cancel" if self.can_resume else "cancel"

    @property
    def cleaning_up(self) -> Outcome | None:
        """The outcome, if it has failed or was cancelled and only its clean-up is left."""
        return self.ending if self.active and self.ending is not Outcome.DONE else None

    @property
    def detail(self) -> str:
        """Why the operation failed or was cancelled, as one text with evidence and advice."""
        return str(self.reason)

    @property
    def test_seconds(self) -> float:
        """The longest time for the whole hardware test, with the disks."""
        return 60 * (self.test_minutes + DISK_TEST_MINUTES) if self.test_minutes else 0
