"""What `provd host recover` does with each guest, so that the owner needs no list of options."""

from collections.abc import Collection

from provd.cli.client import Json
from provd.cli.recovery import guests


def restorable(report: Json) -> list[int]:
    """Return the guests that a replacement can restore, except those whose other copies may be better."""
    return [
        guest["vmid"]
        for guest in report["guests"]
        if guest["restorable"]
        and (guest["backup"] or not guest["replica"])
        and not guest["had_no_backup"]
        and not guest.get("may_have_newer_data")
    ]


def stranded(report: Json, marks: list[Json], *, accepts_missing: bool) -> list[Json]:
    """Return the guests of a replacement with data that only the old system has, and that is not expendable.

    With `accepts_missing`, a guest does not count if it can come back without that data.
    """
    expendable = {(mark["vmid"], mark["key"]) for mark in marks}
    return [
        guest
        for guest in report["guests"]
        if any((guest["vmid"], key) not in expendable for key in guest.get("only_on_old_system", ()))
        and (guest["vmid"], "") not in expendable
        and not (accepts_missing and guest["partly_saved"])
    ]


def is_lost(guest: Json) -> bool:
    """Whether the plan of a replacement knows no copy of a guest's data outside the old system."""
    return guest["fate"] == "lost" or bool(guest.get("only_on_old_system") and not guest["partly_saved"])


def is_as_before(task: Json) -> bool:
    """Whether a guest was off before, and has all its data."""
    return bool(task.get("was_off")) and "start" in task["actions"] and not task["came_without"]


def is_elsewhere(task: Json, node: str) -> bool:
    """Whether the guest's configuration is on another node than `node`."""
    return bool(task["node"].lower() != node.lower())


def orders_for(
    tasks: list[Json], node: str, skipped: Collection[int], *, accepts_missing: bool
) -> list[tuple[Json, str]]:
    """Return an order that starts or restores each guest from its newest data, and a line that describes it.

    A guest on another node gets none, because `node` may still run it.
    """
    chosen = []
    for task in tasks:
        if task["vmid"] in skipped or is_elsewhere(task, node):
            continue
        starts = not task["template"] and not task.get("was_off")
        action = _best_action(task, starts)
        if action and (accepts_missing or not guests.lacking(task, action, start=starts)):
            order = guests.guest_order(task, action, starts, accept_missing=True)
            without = ", ".join(order["without"])
            warning = f" It starts without the data of {without}." if without else ""
            chosen.append((order, guests.task_line(task) + warning))
    return chosen


def _best_action(task: Json, starts: bool) -> str:
    """Return the offered action that gives a guest its newest data. Empty if there is none, or in doubt."""
    wanted = ("start", "restore", "replica") if starts else ("restore",)
    certain = set(task["actions"]) - set(task.get("doubtful_actions", ()))
    return next((action for action in wanted if action in certain), "")
