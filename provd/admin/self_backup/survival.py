"""Whether provd would survive its machine."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from provd import __version__
from provd.admin.self_backup.history import newer_places, newer_until
from provd.domain.checks import Check, warning
from provd.domain.text.wording import listed
from provd.store.admin.self_backup import Kind, Place, State

NAME = "Recovery"
TOO_OLD: Mapping[Kind, timedelta] = {
    Kind.NODE: timedelta(days=2),
    Kind.DIRECTORY: timedelta(days=2),
    Kind.FILE: timedelta(days=30),
}
WOULD_NOT = "provd would not survive its machine"
NEEDED_OFFLINE = (
    "The recovery key, and a copy that you can reach while the guests are off",
    f"A laptop or Raspberry Pi with provd {__version__} or later, if this provd runs on a node",
    "A free address in the network of the nodes for that machine, because DHCP may be gone",
    "A USB stick with the installer of the Proxmox VE release that the nodes run",
)
"""If the router dies with a node, nothing can be downloaded."""
OUTDATED_ADVICE = (
    "Recover the newer state with `provd recovery restore --replace`, or give it up with "
    "`provd recovery keep`. If a second provd runs from the same backup, shut one down first."
)


def outdated_message(state: State) -> str:
    where = listed(places) if (places := newer_places(state)) else "nodes that do not answer"
    return (
        f"provd runs with an older state: there are copies on {where} that it has not written. "
        f"The last one is named {newer_until(state):%Y-%m-%d %H:%M} UTC"
    )


def check_copies(state: State, places: Sequence[Place], at: datetime) -> Check | None:
    """While copies are on. None: all is well."""
    evidence = "; ".join(f"{one.name}: {one.problem}" for one in places if one.problem)
    failing = [one.name for one in places if one.has_failed]
    if message := overdue(state, places, at):
        message += f". The last one was not saved on {', '.join(failing)}" if failing else ""
        return warning(NAME, f"{message}.", evidence, "Run `provd recovery copy`, or download a copy.")
    if not any(_is_fresh(one, at) and not one.is_offline for one in places):
        return warning(
            NAME,
            f"{WOULD_NOT}: no other machine that is online has a copy.",
            evidence,
            "Name a directory on a NAS, or download a copy to another machine.",
        )
    if failing:
        message = f"The last copy of provd was not saved on {', '.join(failing)}."
        advice = "Correct that, and run `provd recovery copy`."
        if state.directory in failing:
            advice += ' To go without the directory, run `provd recovery directory ""`.'
        return warning(NAME, message, evidence, advice)
    return None


def overdue(state: State, places: Sequence[Place], at: datetime) -> str:
    """Empty unless all copies on other machines are too old. The text stays the same until there is one."""
    if any(_is_fresh(one, at) for one in places):
        return ""
    if times := [one.taken_at for one in places if one.is_elsewhere and one.taken_at is not None]:
        return f"The newest copy of provd on another machine is from {max(times):%Y-%m-%d}, which is too old"
    if state.keyed_at is not None and at - state.keyed_at > TOO_OLD[Kind.NODE]:
        return f"{WOULD_NOT}: no other machine has got a copy since {state.keyed_at:%Y-%m-%d}"
    return ""


def _is_fresh(place: Place, at: datetime) -> bool:
    return place.is_elsewhere and is_recent(place, at)


def is_recent(place: Place, at: datetime) -> bool:
    return place.taken_at is not None and abs(at - place.taken_at) <= TOO_OLD[place.kind]
