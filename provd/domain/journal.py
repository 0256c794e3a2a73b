"""Decides which activity rows the journal shows, and with which text. The activity log has them all."""

from provd.domain.activity import Activity, Event, Level

_RAW_OUTPUT = (
    Event.INSTALLER_PROGRESS,
    Event.JOIN_PROGRESS,
    Event.JOIN_WAITS_FOR_QUORUM,
    Event.UPDATE_OUTPUT,
)
# Not `boot.kernel` and `boot.live_system`: they also say that a download broke off, or why a machine waits.
_BOOT_DETAILS = (
    Event.BOOT_BOOT_SERVER,
    Event.BOOT_SHIM,
    Event.BOOT_LOADER,
    Event.BOOT_IPXE,
    Event.BOOT_INITRD,
    Event.BOOT_FIRST_BOOT_SCRIPT,
    Event.HOST_INSPECTED,
)
_PARTS_OF_A_STEP = (
    Event.REBUILD_PREPARES,
    Event.ARCHIVE_PROGRESS,
    Event.MAINTENANCE_PROGRESS,
    Event.CLUSTER_RELEASED,
    Event.CLUSTER_FILES_REMOVED,
    Event.CLUSTER_LEFT,
    Event.PROFILE_STARTED,
    Event.JOIN_STARTED,
    Event.JOIN_CERTIFICATE,
)

OMITTED = frozenset({*_RAW_OUTPUT, *_BOOT_DETAILS, *_PARTS_OF_A_STEP})
"""The events that reach the journal only as a warning or an error."""


def journal_text(row: Activity, *, is_idle: bool) -> str | None:
    """Return the journal's line for an activity row, or None if it has none.

    `is_idle`: the row only says that a step had nothing to do.
    """
    if row.after is not row.before:
        return f"state {row.after}: {row.message}"
    is_omitted = row.level is Level.INFO and (is_idle or row.event in OMITTED)
    return None if is_omitted else row.message
