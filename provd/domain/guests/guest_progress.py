"""How far an operation has come with each guest that it moves, restores or starts."""

from enum import StrEnum

from attrs import frozen

NOT_STARTED = "it was not started"
"""The detail of a guest that is done, and was not meant to run."""
NOT_RESCUED = "Not rescued: {}."


class GuestStage(StrEnum):
    WAITING = "waiting"
    MOVING = "moving"
    RESTORING = "restoring"
    STARTING = "starting"
    DONE = "done"
    FAILED = "failed"
    STAYS = "stays"
    """The confirmed plan has said that it cannot be rescued, or it runs on its own node again."""
    INTERRUPTED = "interrupted"
    """The operation has ended first."""

    @property
    def has_ended(self) -> bool:
        return self in (GuestStage.DONE, GuestStage.FAILED, GuestStage.STAYS, GuestStage.INTERRUPTED)


@frozen
class GuestProgress:
    vmid: int
    stage: GuestStage
    node: str = ""
    """The node on which it is to run. Empty: that is not known yet."""
    detail: str = ""
    """For people: what it waits for, how far its restore is, or why it has failed."""
