"""Checks whether provd has a recent backup on another machine, so that it would survive its own."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from provd import __version__
from provd.admin.self_backup.history import newer_places, newer_until
from provd.domain.checks import Check, warning
from provd.domain.text.wording import listed
from provd.store.admin.self_backup import BackupState, DestinationKind, Place

NAME = "Recovery"
TOO_OLD: Mapping[DestinationKind, timedelta] = {
    DestinationKind.NODE: timedelta(days=2),
    DestinationKind.DIRECTORY: timedelta(days=2),
    DestinationKind.FILE: timedelta(days=30),
}
WOULD_NOT = "provd has no backup on another machine"
NEEDED_OFFLINE = (
    "The recovery key, and a backup that you can reach while the guests are off",
    f"A laptop or 64-bit Raspberry Pi with provd {__version__} or later, if this provd runs on a node",
    "A free address in the network of the nodes for that machine, because DHCP may be gone",
    "A USB stick with the installer of the Proxmox VE release that the nodes run",
)
"""What the owner needs for a recovery without the internet.

If the router dies with a node, nothing can be downloaded.
"""
OUTDATED_ADVICE = (
    "Recover the newer state with `provd recovery restore --replace`, or discard it with "
    "`provd recovery keep`. If a second provd runs from the same backup, shut one down first."
)


def outdated_message(state: BackupState) -> str:
    """Return the message that provd runs with an older state, with the newer backups' place and time."""
    where = listed(places) if (places := newer_places(state)) else "nodes that do not answer"
    return (
        f"provd runs with an older state: there are backups on {where} that it has not written. "
        f"The last one is named {newer_until(state):%Y-%m-%d %H:%M} UTC"
    )


def check_copies(state: BackupState, places: Sequence[Place], at: datetime) -> Check | None:
    """Return a warning if backups are overdue, failing somewhere or on no other online machine, else None.

    It assumes that backups are on.
    """
    evidence = "; ".join(f"{place.name}: {place.problem}" for place in places if place.problem)
    failing = [place.name for place in places if place.has_failed]
    if message := overdue(state, places, at):
        message += f". The last one was not saved on {', '.join(failing)}" if failing else ""
        return warning(NAME, f"{message}.", evidence, "Run `provd recovery copy`, or download a backup.")
    if not any(_is_safe(place, at) and not place.is_offline for place in places):
        return warning(
            NAME,
            f"{WOULD_NOT} that is online.",
            evidence,
            "Name a directory on a NAS, or download a backup to another machine.",
        )
    if failing:
        message = f"The last backup of provd was not saved on {', '.join(failing)}."
        advice = "Correct that, and run `provd recovery copy`."
        if state.directory in failing:
            advice += ' To go without the directory, run `provd recovery directory ""`.'
        return warning(NAME, message, evidence, advice)
    return None


def overdue(state: BackupState, places: Sequence[Place], at: datetime) -> str:
    """Return a message if all backups on other machines are too old, or none was made in time, else "".

    The text stays the same until there is a new one.
    """
    if any(_is_safe(place, at) for place in places):
        return ""
    if times := [place.taken_at for place in places if place.is_elsewhere and place.taken_at is not None]:
        return (
            f"The newest backup of provd on another machine is from {max(times):%Y-%m-%d}, which is too old"
        )
    if state.keyed_at is not None and at - state.keyed_at > TOO_OLD[DestinationKind.NODE]:
        return f"{WOULD_NOT} since {state.keyed_at:%Y-%m-%d}"
    return ""


def _is_safe(place: Place, at: datetime) -> bool:
    return place.is_elsewhere and is_recent(place, at)


def is_recent(place: Place, at: datetime) -> bool:
    """Whether the place has a backup that is not older than `TOO_OLD` allows for its kind."""
    return place.taken_at is not None and abs(at - place.taken_at) <= TOO_OLD[place.kind]
