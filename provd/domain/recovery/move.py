"""The move of a running node to a new disk or machine: provd switches it off, and a replacement follows."""

from datetime import datetime

from attrs import frozen

from provd.domain.hosts import OperationId


@frozen(kw_only=True)
class Move:
    """A move that is prepared, and whose new system has not joined yet."""

    prepared_by: OperationId
    off_at: datetime
    has_run_again: bool = False
    """provd has seen the old system since, so guests may have newer data than their backups."""


def cancel_move_advice(name: str) -> str:
    """Return the advice on how to cancel the prepared move of the node `name`."""
    return (
        "Until you start the replacement, you can go back: start the node from its old disk, and run "
        f"`provd host move {name} --back`."
    )


def prepare_again(name: str) -> str:
    """Return the advice to cancel the move while the node runs from its old disk, and to prepare it again."""
    return f"While it runs from its old disk, use `provd host move {name} --back`. You can then move it anew."


def next_steps(name: str) -> list[str]:
    """Return the instructions for the owner after the node was shut down for its move."""
    return [
        f"{name} was shut down for its move.",
        "When its power is off, take the old system disk out and keep it. Put the new one in, or move the "
        "data disks to the new machine.",
        f"For PXE boot, run `provd host replace {name}`, or on another machine "
        f"`provd host replace {name} --mac MAC`.",
        f"For a USB stick, install Proxmox VE as `provd host sheet {name}` shows, and run "
        f"`provd host replace {name} --onto ADDRESS`.",
        cancel_move_advice(name),
    ]
