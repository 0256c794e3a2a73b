"""Which guests provd recommends to start or restore when their node is back."""

from collections.abc import Collection

from provd.domain.guests.guest_orders import GuestAction, GuestOrder, GuestTask


def is_as_before(task: GuestTask) -> bool:
    """Whether a guest was off before, and has all its data."""
    return task.finding.was_off and GuestAction.START in task.finding.actions and not task.came_without


def why_not_recommended(task: GuestTask, node: str, with_old_volumes: Collection[int]) -> str:
    """Return what the owner has to check before starting or restoring a guest of `node`, if anything."""
    finding = task.finding
    if set(finding.actions) <= {GuestAction.RESCUE} and not finding.is_start_blocked:
        return ""
    warnings = []
    if finding.node.lower() != node.lower():
        warnings.append(f"Before you start it on another node, make sure that {node} does not run it.")
    if task.vmid in with_old_volumes:
        warnings.append(f"Its old volume may have newer data. See `provd host volumes {node}`.")
    if finding.best_action is None and finding.doubts:
        warnings.append(finding.doubts)
    return " ".join(warnings)


def recommended_order(task: GuestTask, node: str, with_old_volumes: Collection[int]) -> GuestOrder | None:
    """Return the order that brings a guest back from its best source, or None if the owner has to decide.

    It starts only a guest that ran before. Its `without` names the data that such a guest would lack.
    """
    finding = task.finding
    action = finding.best_action
    if action is None or why_not_recommended(task, node, with_old_volumes):
        return None
    starts = not finding.is_template and not finding.was_off
    if action is GuestAction.RESTORE:
        lacks = finding.backup_lacks if starts else ()
        return GuestOrder(vmid=task.vmid, action=action, backup=finding.backup, start=starts, without=lacks)
    lacks = task.came_without if action is GuestAction.START else finding.replica_lacks
    return GuestOrder(vmid=task.vmid, action=action, start=True, without=lacks) if starts else None
