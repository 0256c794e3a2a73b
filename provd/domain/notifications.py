"""Which events provd notifies people and programs about."""

import re
from collections.abc import Mapping
from enum import StrEnum

from provd.domain.activity import Event
from provd.domain.errors import Invalid


class Topic(StrEnum):
    """What a target can subscribe to."""

    READY = "ready"
    """An operation succeeded."""
    FAILED = "failed"
    ATTENTION = "attention"
    """An operation or a node needs a person, or a node no longer does."""
    IDENTITY = "identity"
    """Another machine uses the MAC address of a host."""
    HARDWARE = "hardware"
    """The hardware of a machine has changed."""
    CERTIFICATE = "certificate"
    """A certificate expires soon."""
    UPDATES = "updates"
    """New updates are pending for the cluster."""


TOPICS: Mapping[Event, Topic] = {
    Event.OPERATION_DONE: Topic.READY,
    Event.CLUSTER_ROLLOUT_DONE: Topic.READY,
    Event.OPERATION_FAILED: Topic.FAILED,
    Event.CLUSTER_SCHEDULE_FAILED: Topic.FAILED,
    Event.OPERATION_STALLED: Topic.ATTENTION,
    Event.OPERATION_PAUSED: Topic.ATTENTION,
    Event.CLUSTER_ROLLOUT_PAUSED: Topic.ATTENTION,
    Event.CLUSTER_SCHEDULE_NOT_STARTED: Topic.ATTENTION,
    Event.CLUSTER_SCHEDULE_UNFINISHED: Topic.ATTENTION,
    Event.UPDATE_FELL_BACK: Topic.ATTENTION,
    Event.JOIN_NEEDS_LOGIN: Topic.ATTENTION,
    Event.HOST_MACHINE_NEW: Topic.ATTENTION,
    Event.HOST_POWER_OFF_NEEDED: Topic.ATTENTION,
    Event.HOST_OLD_SYSTEM_BOOTED: Topic.ATTENTION,
    Event.HOST_OLD_SYSTEM_WAITS: Topic.ATTENTION,
    Event.REHEARSAL_RESET_NEEDED: Topic.ATTENTION,
    Event.DISKS_UNDECIDED: Topic.ATTENTION,
    Event.WIPE_UNDECIDED: Topic.ATTENTION,
    Event.BOOT_MISSING_HOP: Topic.ATTENTION,
    Event.MACHINE_TURNED_AWAY: Topic.ATTENTION,
    Event.SELFTEST_MACHINE_LEFT: Topic.ATTENTION,
    Event.CONFIG_BACKUP_FAILS: Topic.ATTENTION,
    Event.NODE_OFFLINE: Topic.ATTENTION,
    Event.NODE_UNCHECKED: Topic.ATTENTION,
    Event.NODE_BACK: Topic.ATTENTION,
    Event.NODE_DEGRADED: Topic.ATTENTION,
    Event.NODE_WHOLE: Topic.ATTENTION,
    Event.CLUSTER_TOKEN_NOT_RENEWED: Topic.ATTENTION,
    Event.RECOVERY_OVERDUE: Topic.ATTENTION,
    Event.RECOVERY_LOCKED_OUT: Topic.ATTENTION,
    Event.FORECAST_WORSE: Topic.ATTENTION,
    Event.ALERT_BEGAN: Topic.ATTENTION,
    Event.ALERT_WORSE: Topic.ATTENTION,
    Event.ALERT_ENDED: Topic.ATTENTION,
    Event.HOST_OTHER_MACHINE: Topic.IDENTITY,
    Event.HOST_SECOND_MACHINE: Topic.IDENTITY,
    Event.HOST_HARDWARE_CHANGED: Topic.HARDWARE,
    Event.CERTIFICATE_EXPIRES: Topic.CERTIFICATE,
    Event.CLUSTER_UPDATES_PENDING: Topic.UPDATES,
}
"""The topic of each event that causes a notification. Other events cause none."""

ENDS = frozenset({Event.NODE_BACK, Event.NODE_WHOLE, Event.ALERT_ENDED})
_WITHOUT_ALERT = frozenset(
    {
        Event.CLUSTER_ROLLOUT_PAUSED,
        Event.CLUSTER_TOKEN_NOT_RENEWED,
        Event.FORECAST_WORSE,
        Event.HOST_POWER_OFF_NEEDED,
        Event.SELFTEST_MACHINE_LEFT,
        Event.UPDATE_FELL_BACK,
    }
)


def can_become_obsolete(event: Event) -> bool:
    """Whether a notification of this event becomes obsolete if it is delayed.

    That applies to a success, and to a problem for which an alert says whether it still exists.
    """
    return TOPICS[event] in (Topic.READY, Topic.ATTENTION) and event not in ENDS | _WITHOUT_ALERT


def target_name(text: str) -> str:
    """Return the text if it is a valid name for a notification target, or raise `Invalid`."""
    if not re.fullmatch(r"[a-z0-9][a-z0-9-]{0,31}", text):
        raise Invalid(f"{text[:40]!r} is not a name of 1 to 32 lower-case letters, digits and hyphens")
    return text
